"""Long-running users of the deployment, for the upgrade and soak tests.

Each starts when it is constructed. `progress()` is a number that grows while it works, and `verify()` compares its result with what the
traffic had acknowledged, so the traffic must be stopped for it.
"""

import collections
import json
import os
import re
import subprocess
import time

import dohle
from fixtures import eventually, eventually_equal

from . import acls
from .clients import Clients
from .traffic import GROUP, ORDERS, Feed


def wait_for_progress(applications):
    for application, before in [(each, each.progress()) for each in applications]:
        eventually(lambda: (application, application.progress()), lambda now: now[1] > before)


def reassign(production, topic, replicas, *options):
    """Starts to move partition 0, and returns the arguments that name the plan."""
    plan = production.cluster.sandbox.directory / f'{topic}.json'
    plan.write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'replicas': replicas}]}))
    production.cluster.run(
        'reassign-partitions', '--reassignment-json-file', plan, '--execute', '--additional', *options
    )
    return '--reassignment-json-file', plan


def compile_word_count(checkout, libraries, program):
    subprocess.run(
        [
            'g++',
            '-std=c++20',
            '-I',
            checkout / 'include',
            checkout / 'examples/streams/word_count.cc',
            '-o',
            program,
            '-L',
            libraries,
            '-ldohle_streams',
            '-ldohle',
            '-lrocksdb',
            '-lssl',
            '-lcrypto',
            '-lisal',
            '-pthread',
        ],
        check=True,
    )
    return program


def _acknowledged_values(production, topic):
    return [record.value.decode() for record in production.traffic.acknowledged[topic]]


def _sum_of_offsets(cluster, topic, position):
    return sum(map(int, re.findall(r'(?m):(\d+)$', cluster.run('get-offsets', '--topic', topic, '--time', position))))


class WordCount:
    """A Streams application with exactly-once processing and local state."""

    INPUT, OUTPUT = 'streams-plaintext-input', 'streams-wordcount-output'

    def __init__(self, production, program):
        self._production, cluster = production, production.cluster
        production.create_topic(self.OUTPUT)
        production.traffic.add(
            Feed(production.create_topic(self.INPUT, 2), 10, 1, value_of=lambda number: f'단어{number % 100}')
        )
        settings = {
            **cluster.java_config(production.add_user('집계', acls.streams('words', self.INPUT, self.OUTPUT))),
            'application.id': 'words',
            'processing.guarantee': 'exactly_once_v2',
            'state.dir': cluster.sandbox.directory / 'streams',
        }
        self.process = cluster.sandbox.spawn(
            'streams', [program, cluster.bootstrap_servers, *(f'{key}={value}' for key, value in settings.items())]
        )

    def progress(self):
        return _sum_of_offsets(self._production.cluster, self.OUTPUT, 'latest')

    def verify(self):
        eventually_equal(
            lambda: {
                record.key().decode(): int.from_bytes(record.value()) for record in self._production.read(self.OUTPUT)
            },
            collections.Counter(_acknowledged_values(self._production, self.INPUT)),
        )


class Archive:
    """A tiered topic that receives 100 KB a second. The traffic's own verification reads all of it."""

    TOPIC = 'shop.archive'

    def __init__(self, production, replicas):
        self._production = production
        config = {
            'remote.storage.enable': 'true',
            'local.retention.bytes': 2 << 20,
            'segment.bytes': 1 << 20,
            'file.delete.delay.ms': 1000,
        }
        production.create_topic(self.TOPIC, replica_assignment=[replicas], config=config)
        production.traffic.add(Feed(self.TOPIC, 10, 0.5, value_of=lambda number: f'{number:05000}'))

    def progress(self):
        return _sum_of_offsets(self._production.cluster, self.TOPIC, 'earliest-local')

    def verify(self):
        assert self._production.store.keys(f'tiered/{self.TOPIC}-')


class Mirror:
    """Copies the orders to another cluster. A record may arrive twice after a failure, but never before its predecessor."""

    def __init__(self, production, target):
        self._production, self._target, source = production, Clients(target), production.cluster
        production.add_user('mirror', acls.mirror_source([ORDERS], [GROUP]))
        self.process = source.sandbox.spawn(
            'mirror',
            [
                dohle.binary(),
                'mirror',
                '--topics',
                ORDERS,
                '--groups',
                GROUP,
                '--from',
                source.bootstrap_servers,
                '--from-config',
                source.properties_file(source.java_config('mirror')),
                '--to',
                target.bootstrap_servers,
                '--to-config',
                target.properties_file(target.java_config()),
            ],
        )
        self.process.wait_until(lambda: ORDERS in self._target.admin.list_topics().topics)

    def progress(self):
        return _sum_of_offsets(self._target.cluster, ORDERS, 'latest')

    def verify(self):
        eventually_equal(
            lambda: list(dict.fromkeys((record.partition(), record.value()) for record in self._target.read(ORDERS))),
            [(record.partition, record.value) for record in sorted(self._production.traffic.acknowledged[ORDERS])],
        )


class Backups:
    """Takes a restore point of the orders every ten seconds. The newest and the first are restored into `target`."""

    def __init__(self, production, target):
        self._production, self._target, source = production, target, production.cluster
        self._location = f's3://{production.store.bucket}/backups'
        variables = {**os.environ, 'KAFKA_OPTS': production.network.jvm_options, **production.store.env}
        self._env = {name: value for name, value in variables.items() if value is not None}
        config = source.properties_file(source.java_config(production.add_user('백업', acls.backup(ORDERS))))
        self._first_orders = set(_acknowledged_values(production, ORDERS))
        self.process = source.sandbox.spawn(
            'backup',
            [
                *(dohle.binary(), 'backup', '--from', source.bootstrap_servers, '--from-config', config),
                *('--to', self._location, '--topics', re.escape(ORDERS), '--every', '10s'),
            ],
            env=self._env,
        )
        eventually(self.progress)
        self._first_point_at = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 1))

    def progress(self):
        return self.process.log.count(' consistent: ')

    def verify(self):
        orders = set(_acknowledged_values(self._production, ORDERS))
        before = self.progress()
        eventually(lambda: self.progress() > before + 1)  # The first may have begun before the last order.
        assert self._restore('newest') == orders
        assert set() < self._first_orders <= self._restore('first', '--at', self._first_point_at) < orders

    def _restore(self, name, *options):
        target = self._target
        target.sandbox.run(
            [
                *(dohle.binary(), 'restore', '--from', self._location, '--to', target.bootstrap_servers),
                *('--to-config', target.properties_file(target.java_config()), '--groups', ''),
                *('--topics', re.escape(ORDERS), '--rename', f'{ORDERS}={name}', *options),
                *('--replication-factor', '1'),
            ],
            env=self._env,
        )
        return {record.value().decode() for record in Clients(target).read(name)}


class FileSink:
    """A connector that writes each committed order at least once."""

    def __init__(self, production):
        self._production, self._file = production, production.cluster.sandbox.directory / 'orders.txt'
        self._file.touch()
        connect = production.connect
        production.grant('connect', acls.sink_connector('주문', ORDERS))
        connect.call(
            'PUT',
            '/connectors/주문/config',
            {
                'connector.class': 'FileStreamSink',
                'file': str(self._file),
                'topics': ORDERS,
                'consumer.override.isolation.level': 'read_committed',
                **dict.fromkeys(
                    ['key.converter', 'value.converter'], 'org.apache.kafka.connect.storage.StringConverter'
                ),
            },
        )
        self.process = production.cluster.workers[0]

    def progress(self):
        return self._file.stat().st_size

    def verify(self):
        eventually_equal(
            lambda: set(self._file.read_text(encoding='utf-8', errors='replace').splitlines()),
            set(_acknowledged_values(self._production, ORDERS)),
        )


class JobQueue:
    """A share group that receives each job at least once."""

    TOPIC, GROUP = 'shop.jobs', '작업반'

    def __init__(self, production):
        self._production, cluster = production, production.cluster
        cluster.run(
            'configs',
            '--alter',
            '--entity-type',
            'groups',
            '--entity-name',
            self.GROUP,
            '--add-config',
            'share.auto.offset.reset=earliest',
        )
        production.traffic.add(
            Feed(production.create_topic(self.TOPIC, 3), 5, 1, value_of=lambda number: f'job-{number}')
        )
        self.process = cluster.spawn(
            'console-share-consumer',
            '--topic',
            self.TOPIC,
            '--group',
            self.GROUP,
            user=production.add_user('작업자', acls.consumer(self.TOPIC, self.GROUP)),
        )

    def progress(self):
        return len(self._received())

    def verify(self):
        eventually_equal(self._received, set(_acknowledged_values(self._production, self.TOPIC)))

    def _received(self):
        return set(re.findall(r'job-\d+', self.process.log))
