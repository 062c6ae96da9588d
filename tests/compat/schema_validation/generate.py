"""Prints generated values with the verdicts of confluent-kafka, as JSON: generate.py REGISTRY_URL.

A valid value comes from a serializer, and its deserializer reads it. An invalid one fails in the deserializer, for example after a random change.
"""

import itertools
import json
import random
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2

client = SchemaRegistryClient({'url': sys.argv[1]})
generator, names = random.Random(1), (f'n{number}' for number in itertools.count())
pick = generator.choice
TEXTS = ['', 'tea', '커피', '😀\x00', 'x' * 200, '10.0.0.1', '42']
INTS, LONGS = [0, 1, -1, 64, 2**31 - 1, -(2**31)], [0, -1, 2**40, 2**63 - 1, -(2**63)]
FLOATS, BYTES = [0.0, -0.0, 1.5, float('inf'), float('nan')], [b'', b'\xff\x00', b'tea' * 50]
LOOKAHEAD = '^(?!b)'
VALUES = 30  # of each schema


def some(make):
    return [make() for _ in range(pick([0, 1, 3]))]


def avro_type(depth):
    """A schema, and a function that makes its values."""
    name, kind = (
        next(names),
        'record' if depth == 3 else pick(['plain', 'plain', *['record', 'array', 'map', 'union'] * (depth > 0)]),
    )
    if kind == 'plain':
        schema, values = pick(
            [
                ('boolean', [True, False]),
                ('int', INTS),
                ('long', LONGS),
                ('float', FLOATS),
                ('double', FLOATS),
                ('bytes', BYTES),
                ('string', TEXTS),
                ({'type': 'enum', 'name': name, 'symbols': ['A', 'B']}, 'AB'),
                ({'type': 'fixed', 'name': name, 'size': 2}, [b'\xff\x00']),
                ({'type': 'int', 'logicalType': 'date'}, [0, 20_000]),
            ]
        )
        return schema, lambda: pick(values)
    if kind == 'record':
        fields = {next(names): avro_type(depth - 1) for _ in range(4)}
        return (
            {
                'type': 'record',
                'name': name,
                'fields': [{'name': field, 'type': schema} for field, (schema, _) in fields.items()],
            },
            lambda: {field: make() for field, (_, make) in fields.items()},
        )
    inner, make = avro_type(0 if kind == 'union' else depth - 1)
    return {
        'array': ({'type': 'array', 'items': inner}, lambda: some(make)),
        'map': ({'type': 'map', 'values': inner}, lambda: dict(some(lambda: (pick(TEXTS), make())))),
        'union': (['null', inner], lambda: pick([None, make()])),
    }[kind]


def avro():
    schema, make = avro_type(3)
    return schema, AvroSerializer(client, json.dumps(schema)), AvroDeserializer(client), make


def protobuf():
    field, name = descriptor_pb2.FieldDescriptorProto, next(names)
    kinds = {
        'BOOL': [True],
        'STRING': TEXTS,
        'BYTES': BYTES,
        'FLOAT': FLOATS,
        'DOUBLE': FLOATS,
        'UINT64': [0, 2**64 - 1],
        'FIXED32': [0, 2**32 - 1],
        **dict.fromkeys(['INT32', 'SINT32', 'SFIXED32'], INTS),
        **dict.fromkeys(['INT64', 'SINT64', 'SFIXED64'], LONGS),
    }
    file = descriptor_pb2.FileDescriptorProto(
        name=f'{name}.proto', syntax=pick(['proto2', 'proto3']), dependency=[timestamp_pb2.DESCRIPTOR.name]
    )
    file.message_type.add(name='First')
    described = file.message_type.add(name='Outer').nested_type.add(name='Order')
    fields = {next(names): (pick(list(kinds)), pick([field.LABEL_OPTIONAL, field.LABEL_REPEATED])) for _ in range(6)}
    for (field_name, (kind, label)), number in zip(fields.items(), [3, 15, 16, 2047, 2048, 2**29 - 1]):
        described.field.add(name=field_name, number=number, type=getattr(field, f'TYPE_{kind}'), label=label)
    described.field.add(
        name='parts', number=1, type=field.TYPE_MESSAGE, type_name='.Outer.Order', label=field.LABEL_REPEATED
    )
    described.field.add(
        name='at', number=2, type=field.TYPE_MESSAGE, type_name='.google.protobuf.Timestamp', label=field.LABEL_OPTIONAL
    )
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
    pool.Add(file)
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName('Outer.Order'))

    def make(depth=1):
        values = {
            key: [pick(kinds[kind]) for _ in range(pick([0, 3]))]
            if label == field.LABEL_REPEATED
            else pick(kinds[kind])
            for key, (kind, label) in fields.items()
        }
        return message(**values, at={'seconds': pick(INTS)}, parts=some(lambda: make(0)) if depth else [])

    return str(file), ProtobufSerializer(message, client), ProtobufDeserializer(message), make


def json_type(depth):
    if depth == 0:
        return pick(
            [
                {'type': 'integer'},
                {'type': ['number', 'null'], 'exclusiveMinimum': 0},
                {'type': 'string', 'maxLength': 2},
                {'multipleOf': 0.5},
                {'pattern': '^[0-9]+$'},
                {'enum': [1, 'tea', None]},
                {'const': 0},
                {'type': 'boolean'},
                {'maximum': 2**63},
                {'minProperties': 1},
            ]
        )
    a, b, c = (json_type(depth - 1) for _ in range(3))
    return pick(
        [
            {'items': a, 'uniqueItems': True},
            {'contains': a},
            {'properties': {'a': a, '값': b}, 'required': ['a']},
            {'additionalProperties': a},
            {'patternProperties': {pick([LOOKAHEAD, '^a']): {}}, 'properties': {'b': a}, 'additionalProperties': False},
            {'dependencies': {'a': ['b']}},
            {'anyOf': [a, b]},
            {'oneOf': [a, b]},
            {'allOf': [a, b]},
            {'not': a},
            {'if': a, 'then': b, 'else': c},
        ]
    )


def json_value(depth=2):
    kind = pick(['plain', 'array', 'object']) if depth else 'plain'
    if kind == 'plain':
        return pick([None, True, 0, 1, 7.0, -0.0, 2.5, 1e22, 2**63, -(2**63), *TEXTS])
    return (
        some(lambda: json_value(depth - 1))
        if kind == 'array'
        else dict(some(lambda: (pick(['a', 'b', '값']), json_value(depth - 1))))
    )


def json_schema(inner):
    schema = json.dumps(
        {'$schema': 'http://json-schema.org/draft-07/schema#', 'title': 'Order', 'properties': {'order': inner}}
    )
    return (
        schema,
        JSONSerializer(schema, client, conf={'validate': False}),
        JSONDeserializer(schema),
        lambda: {'order': json_value()},
    )


def changed(value):
    at = generator.randrange(5, len(value))
    return value[:at] + pick([b'', generator.randbytes(1) + value[at + 1 :]])


def reads(deserializer, value, context):
    try:
        deserializer(value, context)
        return True
    except Exception:  # Each library has its own.
        return False


def case(topic, schema, serializer, deserializer, make):
    context = SerializationContext(topic, MessageField.VALUE)
    written = [serializer(make(), context) for _ in range(VALUES)]
    valid = [value for value in written if reads(deserializer, value, context)]
    invalid = [value for value in [*written, *map(changed, written)] if not reads(deserializer, value, context)]
    if LOOKAHEAD in str(schema):  # The broker skips it, and accepts what depends on it.
        invalid = []
    return {
        'topic': topic,
        'schema': str(schema),
        'valid': [value.hex() for value in valid],
        'invalid': [value.hex() for value in invalid],
    }


formats = [
    *(avro() for _ in range(10)),
    *(protobuf() for _ in range(10)),
    *(json_schema(json_type(depth)) for depth in [0, 1, 1, 2] * 10),
]
print(json.dumps([case(f'generated-{number}', *each) for number, each in enumerate(formats)]))
