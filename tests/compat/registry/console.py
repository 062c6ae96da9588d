"""The schema console tools: console.py URL BOOTSTRAP."""

import json
import os
import pathlib
import subprocess
import sys
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / 'python'))

from cases import case, same

URL, BOOTSTRAP = sys.argv[1:3]
PARCEL = json.dumps({'type': 'record', 'name': 'depot.Parcel', 'fields': [{'name': 'grams', 'type': 'long'}]})


def ask(path, body=None, method=None):
    request = urllib.request.Request(
        URL + path, method=method, data=body and json.dumps(body).encode(), headers={'Content-Type': 'application/json'}
    )
    with urllib.request.urlopen(request, timeout=20) as response:
        return json.loads(response.read())


def tool(name, topic, *flags, properties=(), lines='', code=0):
    command = [os.environ['DOHLE'], name, '--bootstrap-server', BOOTSTRAP, '--topic', topic, *flags]
    for text in (f'schema.registry.url={URL}', *properties):
        command += ['--property', text]
    done = subprocess.run(command, input=lines, text=True, capture_output=True, timeout=60, check=False)
    assert done.returncode == code, done
    return done


def produce(topic, lines, *properties, code=0):
    return tool(
        'avro-console-producer',
        topic,
        '--sync',
        '--timeout',
        '0',
        '--request-timeout-ms',
        '30000',
        properties=properties,
        lines=lines,
        code=code,
    )


def read(topic, count, *properties):
    return tool(
        'avro-console-consumer',
        topic,
        '--partition',
        '0',
        '--offset',
        '0',
        '--max-messages',
        str(count),
        properties=properties,
    ).stdout


def commits_only_what_it_printed():
    produce('weights', '{"grams":1}\n{"grams":2}\n{"grams":3}\n', f'value.schema={PARCEL}')
    group = ('avro-console-consumer', 'weights', '--group', 'scales', '--from-beginning', '--max-messages', '1')
    same('{"grams":1}\n', tool(*group).stdout)
    failed = tool(*group, properties=[f'schema.registry.url={URL}/contexts/empty'], code=1)
    assert 'offset 1 of weights-0' in failed.stderr, failed
    same('{"grams":2}\n', tool(*group).stdout)


def headers_keys_and_nulls():
    produce(
        'headed',
        'from:depot\t7\t{"grams":5}\n\na:b\t8\tNULL\n',
        f'value.schema={PARCEL}',
        'parse.headers=true',
        'parse.key=true',
        'null.marker=NULL',
        'key.serializer=org.apache.kafka.common.serialization.LongSerializer',
    )
    number = ask('/subjects/headed-value/versions/1')['id']
    same(
        f'Offset:0|from:depot|7|{{"grams":5}}#{number}\nOffset:1|a:b|8|null#null\n',
        read(
            'headed',
            2,
            'print.offset=true',
            'print.headers=true',
            'print.key=true',
            'print.schema.ids=true',
            'schema.id.separator=#',
            'key.separator=|',
            'key.deserializer=org.apache.kafka.common.serialization.LongDeserializer',
        ),
    )


def registers_only_when_allowed():
    ask('/subjects/fixed-value/versions', {'schema': PARCEL})
    empty = 'value.schema={"type":"record","name":"depot.Parcel","fields":[]}'
    assert 'Schema not found' in produce('fixed', '{}\n', empty, 'auto.register.schemas=false', code=1).stderr
    assert (
        'incompatible'
        in produce('fixed', '{}\n', empty, 'auto.register.schemas=false', 'use.latest.version=true', code=1).stderr
    )
    produce('fixed', '{"grams":1}\n', f'value.schema={PARCEL}', 'auto.register.schemas=false')
    produce('fixed', '{"grams":2}\n', 'use.latest.version=true')
    same([1], ask('/subjects/fixed-value/versions'))
    same('{"grams":1}\n{"grams":2}\n', read('fixed', 2))


def strategies_and_references():
    ask('/subjects/parcel/versions', {'schema': PARCEL})
    produce(
        'loads',
        '{"top":{"grams":4}}\n',
        'value.schema={"type":"record","name":"depot.Load","fields":[{"name":"top","type":"Parcel"}]}',
        'value.refs=[{"name":"depot.Parcel","subject":"parcel","version":1}]',
        'value.subject.name.strategy=io.confluent.kafka.serializers.subject.TopicRecordNameStrategy',
    )
    same([1], ask('/subjects/loads-depot.Load', method='DELETE'))
    ask('/subjects/parcel', method='DELETE')
    same('{"top":{"grams":4}}\n', read('loads', 1))


def ids_of_another_context():
    ask('/subjects/:.depot:crates-value/versions', {'schema': PARCEL})
    produce('crates', '{"grams":9}\n', 'value.schema.id=1')
    same('{"grams":9}\n', read('crates', 1))


def errors_name_the_line():
    failed = produce('lines', '{"grams":1}\n\n{"grams":"heavy"}\n', f'value.schema={PARCEL}', code=1)
    assert 'Line 3' in failed.stderr and 'grams' in failed.stderr, failed
    same('{"grams":1}\n', read('lines', 1))
    assert (
        'not supported' in produce('lines', '', f'value.schema={PARCEL}', 'use.latest.with.metadata=a=b', code=1).stderr
    )


def protobuf_message_by_name():
    tool(
        'protobuf-console-producer',
        'boxes',
        lines='{"net_grams":3}\n',
        properties=[
            'value.schema=syntax = "proto3"; package depot; message A {} message B { int32 net_grams = 1; }',
            'value.schema.full.name=depot.B',
        ],
    )
    same('{"net_grams":3}\n', read('boxes', 1, 'preserve.json.field.name=true'))


def protobuf_latest_by_name():
    payment, refund = 'message Payment { int32 charge = 1; }', 'message Refund { int32 charge = 1; string why = 2; }'
    ask(
        '/subjects/refunds-value/versions',
        {'schemaType': 'PROTOBUF', 'schema': f'syntax = "proto3"; {payment} {refund}'},
    )
    tool(
        'protobuf-console-producer',
        'refunds',
        lines='{"charge":2}\n',
        properties=[
            f'value.schema=syntax = "proto3"; {refund} {payment}',
            'auto.register.schemas=false',
            'use.latest.version=true',
        ],
    )
    same('{"charge":2,"why":""}\n', read('refunds', 1))


def consumer_validates_json():
    tool(
        'json-schema-console-producer',
        'counts',
        lines='"x"\n',
        properties=['value.schema={"type":"integer"}', 'json.fail.invalid.schema=false'],
    )
    failed = tool(
        'json-schema-console-consumer', 'counts', '--partition', '0', '--offset', '0', '--max-messages', '1', code=1
    )
    assert 'expected integer' in failed.stderr, failed
    same('"x"\n', read('counts', 1, 'json.fail.invalid.schema=false'))


case('the console consumer commits only what it printed', commits_only_what_it_printed)
case('console tools: headers, keys and nulls', headers_keys_and_nulls)
case('the console producer registers only when allowed', registers_only_when_allowed)
case('console tools: subject strategies and references', strategies_and_references)
case('console tools: ids of another context', ids_of_another_context)
case('console errors name the line', errors_name_the_line)
case('console tools: a Protobuf message by name', protobuf_message_by_name)
case('console tools: the latest Protobuf schema keeps the given message', protobuf_latest_by_name)
case('the console consumer validates JSON', consumer_validates_json)
