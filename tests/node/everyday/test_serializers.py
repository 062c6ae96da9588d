"""`dohle produce` writes what a topic's other producers write, and `consume` reads it."""

import json
import pathlib
import subprocess
import urllib.request

import pytest
from confluent_kafka import Producer
from fixtures import ROOT, eventually, python_with

pytestmark = pytest.mark.no_shards

ORDER = {'type': 'record', 'name': 'Order', 'fields': [{'name': 'id', 'type': 'string'}]}


def register(platform, subject, schema, **more):
    body = json.dumps({'schema': schema if isinstance(schema, str) else json.dumps(schema), **more}).encode()
    url = f'{platform.registry_url}/subjects/{subject}/versions'
    with urllib.request.urlopen(urllib.request.Request(url, body, {'Content-Type': 'application/json'})) as response:
        return json.load(response)['id'].to_bytes(5, 'big')


def write(platform, topic, records, **settings):
    producer = Producer(platform.client_config() | settings)
    for record in records:
        producer.produce(topic, **record)
    assert producer.flush(60) == 0


def stored(terminal, topic):
    return [bytes.fromhex(line) for line in terminal.run(f'dohle consume {topic} --value-format hex').split()]


@pytest.mark.parametrize('language', ['avro', 'protobuf', 'json'])
def test_generated_schemas_against_confluents_serializers(platform, terminal, language):
    python = python_with('schemas-python', ROOT / 'tests/compat/registry/requirements.txt')
    script = pathlib.Path(__file__).with_name('round_trip.py')
    done = subprocess.run(
        [python, script, platform.registry_url, language], env=terminal.env, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stdout) == (0, '240 values\n'), done.stderr[-4000:]


def test_follows_the_schema_of_the_records(platform, terminal, new_topic):
    topic = new_topic()
    prefix = register(platform, f'{topic}-Order', ORDER)
    write(platform, topic, [{'value': prefix + b'\4o1'}] * 3)
    terminal.run(f'dohle produce {topic}', '{"id": "o2"}')
    assert stored(terminal, topic)[3:] == [prefix + b'\4o2']
    assert '--registry' in terminal.failure(
        f'dohle produce {topic} --command-property schema.registry.url=', '{"id": "o3"}'
    )
    other = register(platform, f'{topic}-Refund', ORDER | {'name': 'Refund'})
    write(platform, topic, [{'value': other + b'\4r1'}])
    assert 'Order, Refund; choose one with --subject' in terminal.failure(f'dohle produce {topic}', '{"id": "r2"}')
    terminal.run(f'dohle produce {topic} --subject {topic}-Refund', '{"id": "r2"}')
    terminal.run(f'dohle produce {topic} --raw', 'text')
    assert stored(terminal, topic)[5:] == [other + b'\4r2', b'text']

    topic = new_topic()
    schema = 'syntax = "proto3"; message First { string id = 1; } message Second { string id = 2; }'
    second = register(platform, f'{topic}-value', schema, schemaType='PROTOBUF') + b'\2\2\x12\1a'
    write(platform, topic, [{'value': second}])
    terminal.run(f'dohle produce {topic}', '{"id": "a"}')
    assert stored(terminal, topic) == [second] * 2


def test_rejects_a_schema_that_encrypts(platform, terminal, new_topic):
    topic = new_topic()
    rule = {'name': 'hide', 'kind': 'TRANSFORM', 'type': 'ENCRYPT', 'mode': 'WRITEREAD', 'tags': ['PII']}
    register(platform, f'{topic}-value', ORDER, ruleSet={'domainRules': [rule]})
    for options, text in (('', '{"id": "a"}'), ('--json', '{"value": {"id": "a"}}'), ('--format csv', 'id\na')):
        assert "'hide' (ENCRYPT)" in terminal.failure(f'dohle produce {topic} {options}', text)
    assert stored(terminal, topic) == []


@pytest.mark.parametrize('registers', ['true', 'false'])
def test_converters_reject_a_schema_that_encrypts(platform, terminal, new_topic, registers):
    topic = new_topic()
    rule = {'name': 'hide', 'kind': 'TRANSFORM', 'type': 'ENCRYPT', 'mode': 'WRITEREAD', 'tags': ['PII']}
    register(platform, f'{topic}-value', '"string"', ruleSet={'domainRules': [rule]})
    converter = {
        'schema.registry.url': platform.registry_url,
        'auto.register.schemas': registers,
        'use.latest.version': 'true',
    }
    settings = {
        'connector.class': 'DatagenConnector',
        'kafka.topic': topic,
        'quickstart': 'users',
        'transforms': 'id',
        'transforms.id.type': 'ExtractField$Value',
        'transforms.id.field': 'userid',
        'value.converter': 'AvroConverter',
        **{f'value.converter.{name}': value for name, value in converter.items()},
    }
    terminal.run(f'dohle connectors create {topic} --file -', json.dumps(settings))
    eventually(lambda: "'hide' (ENCRYPT)" in terminal.attempt(f'dohle connectors show {topic}').stdout)
    terminal.run(f'dohle connectors delete {topic} --yes')
    assert stored(terminal, topic) == []


@pytest.mark.parametrize('partitioner', ['consistent_random', 'murmur2_random', 'fnv1a_random'])
def test_tombstones_reach_the_partitions_of_their_keys(platform, terminal, new_topic, partitioner):
    topic, keys = new_topic('--partitions 6'), [f'customer-{n}' for n in range(30)]
    write(platform, topic, [{'key': key, 'value': 'x'} for key in keys], partitioner=partitioner)
    tombstones = '\n'.join(json.dumps({'key': key, 'value': None}) for key in keys)
    terminal.run(f'dohle produce {topic} --json', tombstones)
    records = map(json.loads, terminal.run(f'dohle consume {topic} --json').splitlines())
    assert list({(one['partition'], one['key']): one['value'] for one in records}.values()) == [None] * 30
    write(platform, topic, [{'key': 'anna', 'value': 'x', 'partition': partition} for partition in (0, 1)])
    assert 'partitioner=' in terminal.failure(f'dohle produce {topic} --json', tombstones)
    terminal.run(f'dohle produce {topic} --json --command-property partitioner={partitioner}', tombstones)
