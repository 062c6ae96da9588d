"""A cluster whose brokers validate with its registry, and two kinds of producers."""

import contextlib
import itertools
import json
import re
import struct
from typing import NamedTuple

import dohle
from confluent_kafka import KafkaError, Producer
from deployment.clients import Clients
from fixtures import WAIT_S, eventually
from fixtures.probes import request
from node import wire

IDS = {'confluent.value.schema.validation': 'true'}
PAYLOADS = {**IDS, 'schema.validation.payload': 'true'}
RETRIABLE, INVALID = KafkaError.NOT_ENOUGH_REPLICAS, KafkaError.INVALID_RECORD


def prefix(schema_id):
    return struct.pack('>bi', 0, schema_id)


def order(schema_id, note):
    """A value of the schemas of Validated.register()."""
    return prefix(schema_id) + wire.varint(len(note)) + note.encode()


class Validated(Clients):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.registry = cluster.registries[0]
        self._schemas = itertools.count()

    def register(self, subject):
        """Returns the id of a new Avro schema."""
        schema = {
            'type': 'record',
            'name': 'Order',
            'doc': str(next(self._schemas)),
            'fields': [{'name': 'note', 'type': 'string'}],
        }
        return self.call_registry('POST', f'/subjects/{subject}/versions', {'schema': json.dumps(schema)})['id']

    def call_registry(self, method, path, body=None):
        response = request(self.registry.url + path, method, json=body)
        assert response.ok, response.text
        return response.json()

    def topic(self, name, config, **options):
        """Creates a topic and a schema for its values. Returns the schema's id when the topic has a leader."""
        self.create_topic(name, config=config, **options)
        wait_for_leader(self.cluster, name)
        return self.register(f'{name}-value')

    def configure(self, topic, settings):
        self.cluster.run(
            'configs',
            '--alter',
            '--topic',
            topic,
            '--add-config',
            ','.join(f'{name}={value}' for name, value in settings.items()),
        )
        self.wait_for_metadata()

    def producer(self, settings=None):
        return Producer(
            {**self.cluster.client_config(), 'log_level': 0, 'retry.backoff.max.ms': 200, **(settings or {})}
        )

    def stored(self, topic):
        return [record.value() for record in self.read(topic)]

    def metric(self, series):
        """The sum over the running brokers."""
        pages = ''.join(request(f'{node.url}/metrics').text for node in self.brokers if node.is_running)
        return sum(map(float, re.findall(rf'(?m)^dohle_schema_{re.escape(series)} (\S+)$', pages)))


def wait_for_leader(cluster, topic):
    cluster.run('get-offsets', '--topic', topic)


@contextlib.contextmanager
def validated_cluster(**options):
    with dohle.Cluster(registry=True, **options) as cluster:
        yield Validated(cluster)


def send(producer, topic, records):
    """Returns the error of each record, or None. A record is a value, or the arguments of produce()."""
    errors = {}
    producer.list_topics(topic, WAIT_S)
    for index, record in enumerate(records):
        arguments = record if isinstance(record, dict) else {'value': record}
        producer.produce(
            topic, partition=0, on_delivery=lambda error, _, index=index: errors.update({index: error}), **arguments
        )
    assert producer.flush(WAIT_S) == 0
    return [errors[index] for index in range(len(records))]


class Response(NamedTuple):
    error: int
    record_errors: dict
    message: str


class RawProducer(wire.Connection):
    """Sends the batches as they are given, and does not retry."""

    def __init__(self, node):
        host, port = node.addresses['PLAINTEXT'].split(':')
        super().__init__((host, int(port)), WAIT_S)

    def submit(self, topic, batch):
        partition = struct.pack('>ii', 0, len(batch)) + batch
        self.send(
            wire.request(
                wire.PRODUCE,
                8,
                wire.text(None)
                + struct.pack('>hi', -1, 60_000)
                + wire.array([wire.text(topic) + wire.array([partition])]),
            )
        )

    def response(self):
        data, at = self.answer(), 4

        def take(layout):
            nonlocal at
            at += struct.calcsize(layout)
            return struct.unpack_from(layout, data, at - struct.calcsize(layout))

        def text():
            return take(f'{max(take(">h")[0], 0)}s')[0].decode()

        text()
        _, _, error, _, _, _, count = take('>iihqqqi')
        record_errors = {take('>i')[0]: text() for _ in range(count)}
        return Response(error, record_errors, text())

    def produce(self, topic, values, **options):
        self.submit(topic, batch_of(values, **options))
        return self.response()

    def produce_with_retries(self, topic, values, **options):
        return eventually(lambda: self.produce(topic, values, **options), lambda response: response.error != RETRIABLE)


def batch_of(values, **options):
    return wire.batch(b''.join(wire.record(value, index) for index, value in enumerate(values)), len(values), **options)
