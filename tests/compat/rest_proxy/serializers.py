"""The other side, with confluent-kafka's serializers: serializers.py BROKERS REGISTRY TOPIC FORMAT SCHEMA

Prints the topic's first value as JSON, and produces it again twice: with the schema's id in its prefix, and in a header.
"""

import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.serialization import MessageField, SerializationContext

brokers, url, topic, kind, schema = sys.argv[1:]
registry = SchemaRegistryClient({'url': url})
consumer = Consumer({'bootstrap.servers': brokers, 'group.id': 'serializers'})
consumer.assign([TopicPartition(topic, 0, 0)])
data, context = consumer.poll(120).value(), SerializationContext(topic, MessageField.VALUE)

if kind == 'avro':
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer

    value = shown = AvroDeserializer(registry)(data, context)
    serializers = [
        AvroSerializer(registry, schema, conf=conf)
        for conf in ({}, {'schema.id.serializer': header_schema_id_serializer})
    ]
elif kind == 'jsonschema':
    from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer

    value = shown = JSONDeserializer(None, schema_registry_client=registry)(data, context)
    serializers = [
        JSONSerializer(schema, registry, conf=conf)
        for conf in ({}, {'schema.id.serializer': header_schema_id_serializer})
    ]
else:
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
    from google.protobuf import descriptor_pb2, message_factory

    fields = [{'name': 'id', 'number': 1, 'type': 'TYPE_INT64'}, {'name': 'name', 'number': 2, 'type': 'TYPE_STRING'}]
    file = descriptor_pb2.FileDescriptorProto(
        name='order.proto', syntax='proto3', message_type=[{'name': 'Order', 'field': fields}]
    )
    order = message_factory.GetMessages([file])['Order']
    value = ProtobufDeserializer(order)(data, context)
    shown = {'id': value.id, 'name': value.name}
    serializers = [
        ProtobufSerializer(order, registry, conf)
        for conf in ({}, {'schema.id.serializer': header_schema_id_serializer})
    ]

producer = Producer({'bootstrap.servers': brokers})
for serializer in serializers:
    context = SerializationContext(topic, MessageField.VALUE, [])
    producer.produce(topic, serializer(value, context), headers=context.headers)
assert producer.flush(120) == 0
print(json.dumps(shown))
