"""Producers continue in order after a rejection, and while the registry is unavailable."""

import contextlib
import itertools
import random

import pytest
from confluent_kafka import KafkaError, KafkaException
from fixtures import JAVA, ROOT, WAIT_S, eventually, jars

from .validated import IDS, INVALID, PAYLOADS, RETRIABLE, RawProducer, batch_of, order, send, validated_cluster


@contextlib.contextmanager
def unavailable(registry, how):
    registry.pause() if how == 'hangs' else registry.kill()
    try:
        yield
    finally:
        registry.resume() if how == 'hangs' else registry.start()


@pytest.mark.parametrize('config', [IDS, PAYLOADS], ids=['ids', 'payloads'])
def test_an_idempotent_producer_stores_exactly_what_was_acknowledged(shared, config):
    topic, generator = f'idempotent-{len(config)}', random.Random(1)
    schemas = [shared.topic(topic, config), *(shared.register(f'{topic}-value') for _ in range(4))]
    values = [
        b'text' if index in (0, 23, 24, 61) else order(generator.choice(schemas), str(index)) for index in range(100)
    ]
    errors = send(shared.producer({'enable.idempotence': True, 'batch.num.messages': 1}), topic, values)
    assert [error and error.code() for error in errors] == [INVALID if value == b'text' else None for value in values]
    assert shared.stored(topic) == [value for value in values if value != b'text']


def commits(producer, topic, values):
    """Fails if librdkafka waits for its records to expire."""
    producer.begin_transaction()
    try:
        for value in values:
            producer.produce(topic, value)
        producer.commit_transaction(WAIT_S)
        return True
    except KafkaException as failure:
        assert failure.args[0].txn_requires_abort() or failure.args[0].code() == KafkaError._STATE, failure
        producer.abort_transaction(WAIT_S)
        return False


@pytest.mark.parametrize('config', [IDS, PAYLOADS], ids=['ids', 'payloads'])
def test_a_transactional_producer_aborts_and_continues(shared, config):
    topic = f'transactional-{len(config)}'
    schema, expected = shared.topic(topic, config), []
    producer = shared.producer({'transactional.id': topic, 'batch.num.messages': 1, 'transaction.timeout.ms': 900_000})
    producer.init_transactions(WAIT_S)
    for before, after in itertools.product([0, 1, 7], [20, 1, 0]):
        assert not commits(
            producer, topic, [order(schema, 'aborted')] * before + [b'text'] + [order(schema, 'aborted')] * after
        )
        values = [order(schema, str(len(expected) + index)) for index in range(10)]
        # If no batch was in flight behind the rejected one, librdkafka finds the gap in its sequence only now.
        assert commits(producer, topic, values) or commits(producer, topic, values)
        expected += values
    eventually(lambda: shared.stored(topic), lambda stored: stored == expected)


@pytest.mark.long
def test_javas_producers_continue(shared):
    schemas = [shared.topic(topic, PAYLOADS) for topic in ('java-idempotent', 'java-transactional')]
    printed = shared.cluster.sandbox.run(
        [
            *JAVA,
            '-cp',
            jars() / '*',
            ROOT / 'tests/compat/schema_validation/Producers.java',
            shared.cluster.bootstrap_servers,
            *schemas,
        ]
    )
    assert (
        printed.count('rejected: InvalidRecordException') == 4 and printed.count('note: the value ends too early') == 4
    ), printed
    # A valid record fails too if it shares a batch with an invalid one.
    acknowledged = [index for index, line in enumerate(printed.splitlines()[:30]) if line == 'stored']
    assert len(acknowledged) > 20 and all(index % 10 for index in acknowledged), printed
    assert shared.stored('java-idempotent') == [order(schemas[0], str(index)) for index in acknowledged]
    eventually(lambda: shared.stored('java-transactional'), lambda stored: stored == [order(schemas[1], 'committed')])


@pytest.mark.parametrize('how', ['is_down', 'hangs'])
def test_only_unknown_ids_need_the_registry(shared, raw, how):
    topic, counted, plain = how, f'{how}-counted', shared.create_topic(f'{how}-plain')
    known, unknown = shared.topic(topic, IDS), shared.register(f'{topic}-value')
    counted_schema = shared.topic(counted, {**IDS, 'schema.validation.mode': 'count'})
    assert raw.produce_with_retries(topic, [order(known, 'before')]).error == 0
    first, second = (
        batch_of([order(schema, 'idempotent')], producer=(1 << 40, 0, sequence))
        for sequence, schema in enumerate([unknown, known])
    )

    with unavailable(shared.registry, how), RawProducer(shared.brokers[0]) as other:
        # The partition does not know this producer, so it would accept the second batch as the first.
        raw.submit(topic, first)
        raw.submit(topic, second)
        assert other.produce(topic, [order(known, 'meanwhile')]).error == other.produce(plain, [b'text']).error == 0
        assert other.produce(topic, [b'text']).error == INVALID
        assert other.produce(counted, [order(counted_schema, 'x')] * 2).error == 0
        responses = [raw.response(), raw.response()]
        assert [response.error for response in responses] == [RETRIABLE, RETRIABLE]
        assert 'Schema Registry' in responses[0].message
        assert shared.metric(f'unchecked_records_total{{topic="{counted}"}}') == 2

    for batch in (first, second):
        eventually(lambda: raw.submit(topic, batch) or raw.response().error == 0)
    assert shared.stored(topic) == [
        order(known, 'before'),
        order(known, 'meanwhile'),
        order(unknown, 'idempotent'),
        order(known, 'idempotent'),
    ]


@pytest.mark.parametrize(
    'settings', [{'enable.idempotence': True}, {'transactional.id': 'outage'}], ids=['idempotent', 'transactional']
)
def test_librdkafka_outlasts_an_outage(shared, settings):
    topic, is_transactional = f'outage-{next(iter(settings))}', 'transactional.id' in settings
    known, unknown = shared.topic(topic, IDS), shared.register(f'{topic}-value')
    values = [order(unknown if index == 3 else known, str(index)) for index in range(20)]
    producer = shared.producer(
        {**settings, 'batch.num.messages': 1, 'transaction.timeout.ms': 600_000}
        if is_transactional
        else {**settings, 'batch.num.messages': 1}
    )
    if is_transactional:
        producer.init_transactions(WAIT_S)
        producer.begin_transaction()
    assert send(producer, topic, values[:1]) == [None]
    failed = shared.metric('lookups_total{result="failed"}')
    with unavailable(shared.registry, 'is_down'):
        for value in values[1:]:
            producer.produce(topic, value)
        eventually(lambda: shared.metric('lookups_total{result="failed"}') >= failed + 2)
    producer.commit_transaction(WAIT_S) if is_transactional else producer.flush(WAIT_S)
    eventually(lambda: shared.stored(topic), lambda stored: stored == values)


def test_a_broker_stops_while_a_lookup_hangs():
    with validated_cluster(brokers=1, shards=4) as private, RawProducer(private.brokers[0]) as raw:
        schema = private.topic('orders', IDS)
        private.registry.pause()
        assert raw.produce('orders', [order(schema, 'x')]).error == RETRIABLE
        raw.submit('orders', batch_of([order(schema + 1, 'x')]))
        assert private.brokers[0].stop() == 0


def test_followers_do_not_validate_and_a_new_leader_does():
    with validated_cluster(brokers=3, shards=2) as three:
        # Only two replicas: the controller would prefer a third one to a broker that has just restarted.
        schema = three.topic('replicated', {'min.insync.replicas': '1'}, replica_assignment=[[0, 1]])
        producer = three.producer({'enable.idempotence': True, 'batch.num.messages': 1})
        three.brokers[1].stop()
        assert send(producer, 'replicated', [b'old']) == [None]
        three.configure('replicated', PAYLOADS)
        assert send(producer, 'replicated', [order(schema, 'a')]) == [None]
        three.brokers[1].start()
        eventually(lambda: len(three.partitions('replicated')[0].isrs) == 2)
        three.brokers[0].stop()
        assert [error and error.code() for error in send(producer, 'replicated', [b'new', order(schema, 'b')])] == [
            INVALID,
            None,
        ]
        eventually(lambda: three.partitions('replicated')[0].leader == 1)  # Another broker may learn it later.
        assert three.stored('replicated') == [b'old', order(schema, 'a'), order(schema, 'b')]
