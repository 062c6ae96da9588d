"""Which records a validated topic accepts."""

import functools
import gzip
import json
import random

import pytest
from confluent_kafka import KafkaError, KafkaException, admin
from deployment.clients import results
from fixtures import ROOT, eventually, python_with
from fixtures.probes import request
from node import wire

from .validated import IDS, INVALID, PAYLOADS, batch_of, order, prefix, send


def test_confluents_serializers_with_each_format_strategy_and_place_of_the_id(shared):
    python = python_with('schemas-python', ROOT / 'tests/compat/registry/requirements.txt')
    cases = json.loads(
        shared.cluster.sandbox.run([python, ROOT / 'tests/compat/schema_validation/serialize.py', shared.registry.url])
    )
    assert len(cases) == 18
    topics = []
    for case in cases:
        config = {'schema.validation.payload': 'true'}
        for part in ('key', 'value'):
            config |= {
                f'confluent.{part}.schema.validation': 'true',
                f'confluent.{part}.subject.name.strategy': f'io.confluent.kafka.serializers.subject.{case["strategy"]}',
            }
        topics.append(admin.NewTopic(case['topic'], 1, config=config))
    results(shared.admin.create_topics(topics))
    shared.wait_for_metadata()

    def record_of(case):
        headers = {name: bytes.fromhex(value) for name, value in case['headers'].items()}
        return {'key': bytes.fromhex(case['key']), 'value': bytes.fromhex(case['value']), 'headers': headers}

    producer = shared.producer({'batch.num.messages': 1})
    for index, case in enumerate(cases):
        good = record_of(case)
        assert bool(good['headers']) == case['topic'].endswith('header')
        broken = (
            good['value'].replace('커피'.encode(), b'\xff' * 6)
            if case['format'] != 'json_schema'
            else good['value'].rpartition(b'{')[0] + b'{"note":1}'
        )
        records = [
            good,
            {**good, 'value': None},
            {**good, 'key': None},
            {**good, 'value': broken},
            {**good, 'key': b'text'},
            {'value': b'text'},
            record_of(cases[index - 6]),
        ]  # The last has the same strategy, and belongs to another topic.
        codes = [error and error.code() for error in send(producer, case['topic'], records)]
        assert codes == [
            None,
            None,
            None,
            INVALID,
            INVALID,
            INVALID,
            None if case['strategy'] == 'RecordNameStrategy' else INVALID,
        ], case['topic']


def test_generated_payloads_get_the_verdict_of_confluents_deserializers(shared, raw):
    python = python_with('schemas-python', ROOT / 'tests/compat/registry/requirements.txt')
    cases = json.loads(
        shared.cluster.sandbox.run([python, ROOT / 'tests/compat/schema_validation/generate.py', shared.registry.url])
    )
    results(shared.admin.create_topics([admin.NewTopic(case['topic'], 1, config=PAYLOADS) for case in cases]))
    shared.wait_for_metadata()
    wrong = []
    for case in cases:
        values = [bytes.fromhex(value) for value in case['valid'] + case['invalid']]
        reasons = eventually(
            functools.partial(raw.produce, case['topic'], values), lambda response: response.error in (0, INVALID)
        ).record_errors
        wrong += [
            (case['schema'], value, reasons.get(index))
            for index, value in enumerate(values)
            if (index in reasons) == (index < len(case['valid']))
        ]
    assert not wrong, '\n'.join(map(str, wrong))
    assert min(sum(len(case[verdict]) for case in cases) for verdict in ('valid', 'invalid')) > 500


def test_the_response_names_each_record_with_its_field_and_reason(shared, raw):
    schema = shared.topic('reasons', PAYLOADS)
    other = shared.register('another-value')
    reasons = {
        b'text': 'does not begin with a zero and an id',
        order(other, 'x'): f'schema {other} is not registered under the subject reasons-value',
        order(schema, 'tea')[:-1]: f'schema {schema} of the subject reasons-value: note: the value ends too early',
    }
    for position in range(6):
        value, reason = list(reasons.items())[position % 3]
        values = [value if index == position else order(schema, 'tea') for index in range(6)]
        response = raw.produce('reasons', values)
        assert (response.error, list(response.record_errors)) == (INVALID, [position])
        assert reason in response.record_errors[position] and response.message.startswith(f'Record {position} ')
    assert list(raw.produce('reasons', [*reasons, order(schema, 'tea'), *reasons]).record_errors) == [0, 1, 2, 4, 5, 6]
    assert shared.stored('reasons') == []

    shared.configure('reasons', {'schema.validation.payload': 'false'})
    assert raw.produce('reasons', [order(schema, 'tea')[:-1]]).error == 0
    shared.configure('reasons', {'confluent.value.schema.validation': 'false'})
    assert raw.produce('reasons', [b'text']).error == 0


@pytest.mark.parametrize('codec', ['none', 'gzip', 'snappy', 'lz4', 'zstd'])
def test_the_last_record_of_a_large_batch_is_checked(shared, codec):
    schema = shared.topic(codec, {**IDS, 'max.message.bytes': str(8 << 20)})
    producer = shared.producer(
        {'compression.type': codec, 'linger.ms': 60_000, 'batch.size': 8 << 20, 'message.max.bytes': 8 << 20}
    )
    good = [order(schema, 'x' * 10_000)] * 300
    assert send(producer, codec, good[:1]) == [None]
    assert not any(send(producer, codec, good))
    assert send(producer, codec, [*good, b'text'])[-1].code() == INVALID


def test_hostile_batches_are_rejected(shared, raw):
    schema = shared.topic('hostile', PAYLOADS)
    raw.submit('hostile', wire.batch(gzip.compress(wire.record(order(schema, 'x' * (9 << 20))), 1), attributes=1))
    assert 'too large to validate' in raw.response().message

    shared.call_registry('PUT', '/config/hostile-value', {'compatibility': 'NONE'})
    nulls = shared.call_registry(
        'POST', '/subjects/hostile-value/versions', {'schema': '{"type":"array","items":"null"}'}
    )['id']
    assert 'too complex' in raw.produce('hostile', [prefix(nulls) + wire.varint(1 << 60)]).message

    damaged = bytearray(batch_of([order(schema, 'tea')]))
    damaged[-10] ^= 0xFF
    raw.submit('hostile', bytes(damaged))
    assert raw.response().error == KafkaError.INVALID_MSG  # CORRUPT_MESSAGE
    assert shared.stored('hostile') == []


def test_a_schema_is_accepted_right_after_its_registration(shared, raw):
    schema = shared.topic('fresh', IDS)
    for expected in range(schema + 1, schema + 4):
        assert raw.produce('fresh', [order(expected, 'early')]).error == INVALID
        assert shared.register('fresh-value') == expected
        assert raw.produce('fresh', [order(expected, 'in time')]).error == 0


def test_aliases_contexts_and_deleted_versions(shared, raw):
    deleted = shared.topic('renamed', IDS)
    shared.call_registry('DELETE', '/subjects/renamed-value/versions/1')
    assert raw.produce('renamed', [order(deleted, 'x')]).error == 0

    shared.create_topic('aliased', config=IDS)
    schema = shared.register(':.lab:orders')
    assert eventually(lambda: raw.produce('aliased', [order(schema, 'x')]).error == INVALID)
    shared.call_registry('PUT', '/config/aliased-value', {'alias': ':.lab:orders'})
    assert raw.produce('aliased', [order(schema, 'x')]).error == 0


def test_a_batch_of_random_ids_causes_one_lookup(shared, raw):
    shared.topic('random', IDS)
    generator, before = random.Random(1), shared.metric('lookups_total{result="missing"}')
    for _ in range(3):
        assert (
            raw.produce('random', [prefix(generator.randrange(1 << 20, 1 << 31)) for _ in range(500)]).error == INVALID
        )
    assert shared.metric('lookups_total{result="missing"}') == before + 3


def test_counted_violations_are_stored_logged_and_shown_in_the_console(shared, raw):
    schema = shared.topic('counted', {**PAYLOADS, 'schema.validation.mode': 'count'})
    values = [order(schema, 'tea')[:-1], order(schema, 'tea'), b'text', order(schema + 1000, 'tea')]
    assert raw.produce('counted', values).error == 0
    assert shared.stored('counted') == values
    assert shared.metric('violations_total{topic="counted"}') == 3
    node = shared.brokers[0]
    assert 'A record for counted-0 failed schema validation' in node.log

    console = shared.cluster.start_console({'metrics.url.0': node.url, 'refresh.interval.ms': 1000})
    eventually(
        lambda: request(f'{console.url}/api/v1/clusters/local/topics/counted').json().get('schemaViolations') == '3'
    )
    console.stop()


@pytest.mark.parametrize(
    'setting', ['schema.validation.mode', 'confluent.key.subject.name.strategy', 'confluent.value.schema.validation']
)
def test_an_invalid_setting_is_rejected(shared, setting):
    with pytest.raises(KafkaException, match=setting):
        shared.create_topic('never', config={setting: 'com.example.Custom'})
