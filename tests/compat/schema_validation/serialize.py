"""Prints a record from each of confluent-kafka's serializers, with each strategy and place of the id, as JSON: serialize.py REGISTRY_URL."""

import itertools
import json
import sys

from confluent_kafka import schema_registry as registry
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

STRATEGIES = {
    'TopicNameStrategy': registry.topic_subject_name_strategy,
    'RecordNameStrategy': registry.record_subject_name_strategy,
    'TopicRecordNameStrategy': registry.topic_record_subject_name_strategy,
}
PLACES = {'prefix': registry.prefix_schema_id_serializer, 'header': registry.header_schema_id_serializer}
client = registry.SchemaRegistryClient({'url': sys.argv[1]})


def avro(name, config):
    schema = {'type': 'record', 'namespace': 'shop', 'name': name, 'fields': [{'name': 'note', 'type': 'string'}]}
    return AvroSerializer(client, json.dumps(schema), conf=config), {'note': '커피'}


def json_schema(name, config):
    schema = {'title': name, 'type': 'object', 'properties': {'note': {'type': 'string'}}}
    return JSONSerializer(json.dumps(schema), client, conf=config), {'note': '커피'}


def protobuf(name, config):
    """The record is the second message of its file, so that its name depends on the message indexes."""
    file = descriptor_pb2.FileDescriptorProto(name=f'{name}.proto', package='shop', syntax='proto3')
    file.message_type.add(name='First')
    field = descriptor_pb2.FieldDescriptorProto
    file.message_type.add(name=name).field.add(
        name='note', number=1, type=field.TYPE_STRING, label=field.LABEL_OPTIONAL
    )
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName(f'shop.{name}'))
    return ProtobufSerializer(message, client, config), message(note='커피')


records = []
for make, strategy, place in itertools.product([avro, json_schema, protobuf], STRATEGIES, PLACES):
    topic = f'{make.__name__}_{strategy}_{place}'
    record, headers = {'topic': topic, 'format': make.__name__, 'strategy': strategy}, []
    for part in (MessageField.KEY, MessageField.VALUE):
        serializer, value = make(
            f'{topic}_{part.value}',
            {'subject.name.strategy': STRATEGIES[strategy], 'schema.id.serializer': PLACES[place]},
        )
        context = SerializationContext(topic, part, headers)
        record[part.value] = serializer(value, context).hex()
        headers = context.headers
    records.append({**record, 'headers': {name: value.hex() for name, value in headers}})
print(json.dumps(records))
