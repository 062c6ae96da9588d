"""Generated schemas and values between `dohle` and Confluent's serializers, both ways: round_trip.py REGISTRY_URL LANGUAGE.

A generator returns a schema, and a function that makes a value as Python has it and as plain JSON.
"""

import base64
import datetime
import decimal
import itertools
import json
import random
import subprocess
import sys
import uuid

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, timestamp_pb2

SCHEMAS, VALUES = 12, 20
TEXTS = ['', '007', 'null', '커피, "차"\n', '😀\x01', '1.50', 'NaN']
INTS, LONGS = [0, 1, -1, 64, 2**31 - 1, -(2**31)], [0, -1, 2**53 + 1, 2**63 - 1, -(2**63)]
FLOATS, DOUBLES = [0.0, 1.5, -0.25, 16777216.0], [0.1, 1234567.89, -1e300, 5e-324, 2.0]
BYTES = [b'', b'\xff\x00', b'12']
INSTANT = datetime.datetime(2026, 3, 2, 0, 30, 1, 234000, datetime.UTC)

client = SchemaRegistryClient({'url': sys.argv[1]})
rng, names = random.Random(1), (f'n_{number}' for number in itertools.count())
pick = rng.choice
decimal.getcontext().prec = 50


def some(make):
    return [make() for _ in range(pick([0, 1, 3]))]


def choice_of(values, to_json=lambda value: value):
    return lambda: (value := pick(values), to_json(value))


def object_of(makers):
    pairs = {name: make() for name, make in makers.items()}
    return tuple({name: pair[side] for name, pair in pairs.items()} for side in (0, 1))


def list_of(make):
    pairs = some(make)
    return [pair[0] for pair in pairs], [pair[1] for pair in pairs]


def avro_leaf():
    def logical(base, kind, **more):
        return {'type': base, 'logicalType': kind, **more}

    decimals = [decimal.Decimal(text) for text in ('0.00', '-1.28', '1234567890123456789012345678.90')]
    instants = [INSTANT, INSTANT.replace(year=1969)]
    return pick(
        [
            ('boolean', choice_of([True, False])),
            ('int', choice_of(INTS)),
            ('long', choice_of(LONGS)),
            ('float', choice_of(FLOATS)),
            ('double', choice_of(DOUBLES)),
            ('string', choice_of(TEXTS)),
            ('bytes', choice_of(BYTES, lambda value: value.decode('latin-1'))),
            ({'type': 'enum', 'name': next(names), 'symbols': ['A', 'B']}, choice_of('AB')),
            (['float', 'double'], choice_of(DOUBLES)),
            (['double', 'long', 'string'], choice_of([*DOUBLES, *TEXTS])),
            (logical('bytes', 'decimal', precision=30, scale=2), choice_of(decimals)),
            (logical('fixed', 'decimal', name=next(names), size=13, precision=30, scale=2), choice_of(decimals)),
            (logical('int', 'date'), choice_of([one.date() for one in instants], str)),
            (logical('long', 'time-micros'), choice_of([INSTANT.time()], str)),
            (logical('string', 'uuid'), choice_of([uuid.UUID(int=2**100)], str)),
            (logical('long', 'timestamp-millis'), choice_of(instants, lambda one: f'{one:%Y-%m-%dT%H:%M:%S}.234Z')),
        ]
    )


def avro_type(depth, kind=None):
    kind = kind or pick(['leaf', 'leaf', *['record', 'array', 'map', 'optional'] * (depth > 0)])
    if kind == 'leaf':
        return avro_leaf()
    if kind == 'record':
        fields = {next(names): avro_type(depth - 1) for _ in range(6)}
        declared = [{'name': name, 'type': schema} for name, (schema, _) in fields.items()]
        makers = {name: make for name, (_, make) in fields.items()}
        return {'type': 'record', 'name': next(names), 'fields': declared}, lambda: object_of(makers)
    inner, make = avro_type(depth - 1)
    if kind == 'array':
        return {'type': 'array', 'items': inner}, lambda: list_of(make)
    if kind == 'map':
        return {'type': 'map', 'values': inner}, lambda: object_of(dict.fromkeys(some(lambda: pick(TEXTS)), make))
    branches = inner if isinstance(inner, list) else [inner]
    return ['null', *(one for one in branches if one != 'null')], lambda: pick([(None, None), make()])


def avro():
    schema, make = avro_type(3, 'record')
    return AvroSerializer(client, json.dumps(schema)), AvroDeserializer(client), make, None


def protobuf():
    field = descriptor_pb2.FieldDescriptorProto
    kinds = {
        'BOOL': [True, False],
        'STRING': TEXTS,
        'BYTES': BYTES,
        'FLOAT': [*FLOATS, 0.1, float('inf')],
        'DOUBLE': DOUBLES,
        'ENUM': [0, 1],
        **{kind: [0, 2**64 - 1] for kind in ('UINT64', 'FIXED64')},
        **{kind: [0, 2**32 - 1] for kind in ('UINT32', 'FIXED32')},
        **dict.fromkeys(['INT32', 'SINT32', 'SFIXED32'], INTS),
        **dict.fromkeys(['INT64', 'SINT64', 'SFIXED64'], LONGS),
    }
    file = descriptor_pb2.FileDescriptorProto(
        name=f'{next(names)}.proto', syntax=pick(['proto2', 'proto3']), dependency=[timestamp_pb2.DESCRIPTOR.name]
    )
    file.enum_type.add(name='E', value=[{'name': 'A', 'number': 0}, {'name': 'B', 'number': 1}])
    file.message_type.add(name='First')
    order = file.message_type.add(name='Order', oneof_decl=[{'name': 'choice'}])
    entry = order.nested_type.add(name='CountsEntry', options={'map_entry': True})
    entry.field.add(name='key', number=1, type=field.TYPE_SINT64, label=field.LABEL_OPTIONAL)
    entry.field.add(name='value', number=2, type=field.TYPE_STRING, label=field.LABEL_OPTIONAL)
    for number, (name, type_name, label) in enumerate(
        [('parts', '.Order', 3), ('at', '.google.protobuf.Timestamp', 1), ('counts', '.Order.CountsEntry', 3)], 1
    ):
        order.field.add(name=name, number=number, type=field.TYPE_MESSAGE, type_name=type_name, label=label)
    fields = []
    for at, number in enumerate(rng.sample(range(4, 3000), 11)):
        kind, label = pick(list(kinds)), field.LABEL_OPTIONAL if at >= 8 else pick([1, 3])
        more = {'oneof_index': 0} if at >= 8 else {}
        more |= {'type_name': '.E'} if kind == 'ENUM' else {}
        added = order.field.add(name=f'{next(names)}_x', number=number, type=f'TYPE_{kind}', label=label, **more)
        fields.append((added.name, kinds[kind], label == field.LABEL_REPEATED))
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
    pool.Add(file)
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName('Order'))

    def make_message(depth):
        chosen = [*rng.sample(fields[:8], 6), pick(fields[8:])]
        values = {name: rng.choices(options, k=3) if is_list else pick(options) for name, options, is_list in chosen}
        parts = some(lambda: make_message(0)) if depth else []
        counts = dict(some(lambda: (pick(LONGS), pick(TEXTS))))
        return message(**values, at={'seconds': pick(INTS), 'nanos': pick([0, 1])}, parts=parts, counts=counts)

    def make():
        value = make_message(1)
        return value, json_format.MessageToDict(value, preserving_proto_field_name=pick([True, False]))

    def read(text):
        return json_format.Parse(text, message())

    return ProtobufSerializer(message, client), ProtobufDeserializer(message), make, read


def json_type(depth):
    if depth == 0:
        name, values = pick([('integer', [*LONGS, 2**70]), ('number', DOUBLES), ('string', TEXTS), ('boolean', [True])])
        return {'type': [name, 'null']}, choice_of([*values, None])
    members = {f'값{next(names)}': json_type(rng.randrange(depth)) for _ in range(4)}
    schema = {'type': 'object', 'properties': {name: inner for name, (inner, _) in members.items()}}
    makers = {name: make for name, (_, make) in members.items()}
    if depth < 3 and pick([True, False]):
        return {'type': 'array', 'items': schema}, lambda: list_of(lambda: object_of(makers))
    return schema, lambda: object_of(makers)


def json_schema():
    schema, make = json_type(3)
    text = json.dumps(schema | {'title': next(names)})
    return JSONSerializer(text, client), JSONDeserializer(text), make, None


def dohle(*arguments, lines=()):
    return subprocess.check_output(['dohle', *arguments], input='\n'.join(lines), encoding='utf-8').splitlines()


def json_text(value):
    """With decimals as exact numbers."""
    return json.dumps(value, default=lambda number: f'<<{number}>>').replace('"<<', '').replace('>>"', '')


def exact_json(text):
    return json.loads(text, parse_float=decimal.Decimal)


def check(topic, serializer, deserializer, make, read):
    context = SerializationContext(topic, MessageField.VALUE)
    values, plain = zip(*(make() for _ in range(VALUES)), strict=True)
    dohle('topics', '--create', '--topic', topic, '--partitions', '1')
    written = [base64.b64encode(serializer(value, context)).decode() for value in values]
    dohle('produce', topic, '--raw', lines=[json.dumps({'value': one, 'value_format': 'base64'}) for one in written])
    records = dohle('consume', topic, '--json')
    dohle('produce', topic, lines=records)
    dohle('produce', topic, lines=map(json_text, plain))
    stored = [deserializer(bytes.fromhex(line), context) for line in dohle('consume', topic, '--value-format', 'hex')]
    # fastavro rounds a double to the float of a union, so a copy is compared with what it has written.
    assert stored[VALUES : 2 * VALUES] == stored[:VALUES], topic
    for at, value in enumerate(values):
        assert stored[2 * VALUES + at] == value, (topic, stored[2 * VALUES + at], value)
    shown = dohle('consume', topic)
    for at, record in enumerate(map(json.loads, records)):
        assert record['value_format'] == 'schema', record
        if read:
            assert read(json.dumps(record['value'])) == values[at], (record, values[at])
            continue
        assert exact_json(shown[2 * VALUES + at]) == exact_json(json_text(plain[at])), (topic, plain[at])
        assert stored[at] != values[at] or exact_json(shown[at]) == exact_json(json_text(plain[at])), (topic, plain[at])


for number in range(SCHEMAS):
    check(
        f'generated-{sys.argv[2]}-{number}', *{'avro': avro, 'protobuf': protobuf, 'json': json_schema}[sys.argv[2]]()
    )
print(SCHEMAS * VALUES, 'values')
