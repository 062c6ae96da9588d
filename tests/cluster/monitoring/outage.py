"""Three nodes, a Connect worker, a registry and Prometheus, and faults that build on each other."""

import contextlib
import os
import resource
import shlex
import sys
import time
from pathlib import Path

import dohle
import pytest
from fixtures import eventually

from .prometheus import SHIPPED, Prometheus, address, http, page, scaled, values

HERE = Path(__file__).parent
STRINGS = {'value.converter': 'org.apache.kafka.connect.storage.StringConverter'}
WORKER = {'plugin.path': 'connect-file', 'offset.flush.interval.ms': 500, 'value.converter.schemas.enable': 'false'}


def add_connector(worker, name, config):
    response = http.post(f'{worker.url}/connectors', json={'name': name, 'config': config}, timeout=100)
    assert response.status_code == 201, response.text


def add_sink(worker, name, topic, config=None):
    add_connector(
        worker, name, {'connector.class': 'FileStreamSink', 'topics': topic, 'file': '/dev/null', **(config or {})}
    )


class SmallDisksCluster(dohle.Cluster):
    """Each node has a small file system in a mount namespace, so that one can fill up and the machine's own raises no alert."""

    def start_in_namespace(self, sandbox):
        holder = sandbox.spawn(
            'namespace', ['unshare', '--map-root-user', '--mount', 'sh', '-c', 'echo ready; exec sleep infinity']
        )
        holder.wait_until(lambda: 'ready' in holder.log)
        self.root = f'/proc/{holder.pid}/root'
        self.enter = ['nsenter', f'--target={holder.pid}', '--user', '--mount', '--preserve-credentials']
        wrapper = sandbox.directory / 'dohle'
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join([*self.enter, str(dohle.binary())])} "$@"\n')
        wrapper.chmod(0o755)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv('DOHLE_BINARY', str(wrapper))
            return self.start()

    def _format(self):
        for node in self.nodes:
            (disk := node.directory / 'disk').mkdir()
            self.mount('-t', 'tmpfs', '-o', 'size=1g', 'none', disk)
            node.log_dirs = [disk / 'main', disk / 'second']
        super()._format()

    def mount(self, *arguments):
        self.sandbox.run([*self.enter, 'mount', *arguments])

    def disk(self, node):
        """As it is reached from outside the namespace."""
        return Path(f'{self.root}{self.nodes[node].directory}/disk')

    def resize_disk(self, node, size_for_used_bytes):
        usage = os.statvfs(self.disk(node))
        size = size_for_used_bytes((usage.f_blocks - usage.f_bfree) * usage.f_frsize)
        self.mount('-o', f'remount,size={size}', self.nodes[node].directory / 'disk')


class Outage(contextlib.ExitStack):
    def start(self, shards, naming):
        self.sandbox = self.enter_context(dohle.Sandbox())
        self.injected_at = {}
        (store := self.sandbox.directory / 'store').mkdir()
        self.cluster = SmallDisksCluster(
            shards=shards,
            listeners={'CLIENT': 'PLAINTEXT', 'TLS': 'SSL', 'INTERNAL': 'PLAINTEXT'},
            settings={
                'metrics.naming': naming,
                'memory.limit': 128 << 20,
                'auto.create.topics.enable': 'false',
                'log.dir.reserve.bytes': None,
                'log.dir.journal.bytes': None,
                'transaction.state.log.num.partitions': 1,
                'log.cleaner.backoff.ms': 500,
                'unclean.leader.election.interval.ms': 1000,
                'remote.log.storage.url': store.as_uri(),
                'remote.log.manager.task.interval.ms': 1000,
                'rlmm.config.remote.log.metadata.topic.num.partitions': 1,
            },
            node_settings={0: {'listener.name.tls.ssl.keystore.location': self.issue_certificate(days=365)}},
        )
        self.nodes = self.push(self.cluster.start_in_namespace(self.sandbox)).nodes
        self.create('t', '0:1:2,1:2:0,2:0:1,0:2:1,1:0:2,2:1:0')
        self.create(
            '_schemas', '1:0:2', 'cleanup.policy=compact'
        )  # Its leader is the node whose death also ends the quorum.
        self.registry = self.cluster.start_registry({'kafkastore.timeout.ms': 1000})
        self.worker = self.cluster.start_connect({**WORKER, 'metrics.naming': naming})
        config = (
            (SHIPPED / 'prometheus.yml')
            .read_text()
            .replace('15s', '2s')
            .replace('[alerts.yml]', '[alerts.yml, kafka_alerts.yml]')
        )
        targets = {'connect:8083': self.worker, 'registry:8081': self.registry} | {
            f'kafka-{node.id + 1}:9404': node for node in self.nodes
        }
        for example, server in targets.items():
            config = config.replace(example, address(server))
        rules = {path.name: scaled(path.read_text()) for path in (SHIPPED / 'alerts.yml', HERE / 'kafka_alerts.yml')}
        self.prometheus = Prometheus(self.sandbox, {'prometheus.yml': config, **rules})
        self.start_traffic()

    def start_traffic(self):
        self.produce('t', 100, 5, '--transactional-id', 'steady', '--transaction-duration-ms', 500)
        self.create('tiered', '0:1:2', 'remote.storage.enable=true', 'segment.ms=1')
        self.write('tiered', 'first')
        self.write('tiered', 'second')
        self.create('json', '0:1:2')
        self.write('json', '{}')
        add_sink(self.worker, 'strict', 'json')
        add_sink(self.worker, 'tolerant', 'json', {'errors.tolerance': 'all'})
        add_sink(self.worker, 'steady', 't', STRINGS)
        eventually(lambda: 'id' in self.register('first', 'string'))
        with pytest.raises(dohle.CommandError):
            self.cluster.run('topics', '--describe', '--topic', 'missing')

    def create(self, topic, assignment, *configs):
        self.cluster.run(
            'topics',
            '--create',
            '--topic',
            topic,
            '--replica-assignment',
            assignment,
            *(f'--config={config}' for config in configs),
        )

    def write(self, topic, *lines, keyed=False):
        keys = ['--reader-property', 'parse.key=true', '--reader-property', 'key.separator=:'] if keyed else []
        self.cluster.run(
            'console-producer',
            '--topic',
            topic,
            '--message-send-max-retries',
            100,
            *keys,
            input='\n'.join(lines) + '\n',
        )

    def produce(self, topic, size, per_second, *options):
        self.cluster.spawn(
            'producer-perf-test',
            '--topic',
            topic,
            '--num-records',
            10_000_000 // size,
            '--record-size',
            size,
            '--throughput',
            per_second,
            *options,
        )

    def register(self, subject, kind):
        return http.post(
            f'{self.registry.url}/subjects/{subject}/versions', json={'schema': f'"{kind}"'}, timeout=100
        ).json()

    def issue_certificate(self, days):
        issued = self.sandbox.directory / 'next.pem'
        issued.write_text(
            self.sandbox.run(
                [
                    'openssl',
                    'req',
                    '-x509',
                    '-newkey',
                    'ec',
                    '-pkeyopt',
                    'ec_paramgen_curve:P-256',
                    '-nodes',
                    '-days',
                    days,
                    '-subj',
                    '/CN=localhost',
                    '-keyout',
                    '-',
                    '-out',
                    '-',
                ]
            )
        )
        return issued.replace(issued.with_name('node.pem'))

    def inject(self, fault):
        """Calls the method of that name, once."""
        if fault not in self.injected_at:
            self.injected_at[fault] = time.time()
            getattr(self, fault)()

    def clients_misbehave(self):
        self.create('unread', '0,1,2')  # For two of these partitions, the group's coordinator has no replica.
        eventually(lambda: all(values(page(node), 'kafka_log_log_size', topic='unread') for node in self.nodes))
        self.cluster.run(
            'consumer-groups',
            '--group',
            'stopped',
            '--topic',
            'unread',
            '--topic',
            't',
            '--reset-offsets',
            '--to-earliest',
            '--execute',
        )
        self.write('unread', *(f'{key}:x' for key in range(60)), keyed=True)
        self.produce('unread', 10, 1, '--transactional-id', 'slow', '--transaction-duration-ms', 600_000)
        self.issue_certificate(days=3)
        self.write('json', 'not JSON')
        (lines := self.sandbox.directory / 'lines').write_text('line\n')
        add_connector(
            self.worker,
            'stranded',
            {
                'connector.class': 'FileStreamSource',
                'file': str(lines),
                'topic': 'lines',
                'value.converter': 'io.confluent.connect.avro.AvroConverter',
                'value.converter.schema.registry.url': f'http://127.0.0.1:{self.sandbox.reserve_port()}',
            },
        )
        ports = [one.partition(':')[2] for one in (self.nodes[0].addresses['TLS'], self.nodes[1].addresses['CLIENT'])]
        self.bad_clients = self.sandbox.spawn('bad-clients', [sys.executable, '-S', HERE / 'bad_clients.py', *ports])
        self.corrupt_segment()

    def corrupt_segment(self):
        """Overwrites a byte of a record in the closed segment of a partition with one replica, and then lets the cleaner read it."""
        self.create('corrupt', '0', 'segment.ms=1')
        for number in range(3):
            self.write('corrupt', f'key:intact{number}', keyed=True)
        with next(self.cluster.disk(0).glob(f'*/corrupt-0/{0:020}.log')).open('r+b') as segment:
            segment.seek(72)
            segment.write(b'X')
        self.cluster.run(
            'configs',
            '--alter',
            '--topic',
            'corrupt',
            '--add-config',
            'cleanup.policy=compact,min.cleanable.dirty.ratio=0.01',
        )

    def node_2_dies(self):
        self.bad_clients.kill()
        self.create('filler', '0')
        self.create('only2', '2')
        self.create('strict', '0:1:2', 'min.insync.replicas=3')
        self.create('unclean', '1:2', 'min.insync.replicas=1', 'unclean.leader.election.enable=true')
        self.nodes[2].kill()

    def node_1_dies_too(self):
        self.write('unclean', 'lost')
        eventually(
            lambda: any(
                '\nunclean 0 1\n' in path.read_text()
                for path in self.cluster.disk(1).glob('*/replication-offset-checkpoint')
            )
        )
        self.nodes[1].kill()
        self.register('second', 'int')

    def node_2_returns_with_a_failed_disk(self):
        for replica in self.cluster.disk(2).glob('second/unclean-0'):
            replica.rename(self.cluster.disk(2) / 'main/unclean-0')
        second = self.nodes[2].log_dirs[1]
        self.cluster.mount('--bind', '-o', 'ro', second, second)
        self.nodes[2].start(wait=False)

    def node_1_returns_with_a_lost_record(self):
        self.nodes[1].start(wait=False)

    def node_0_runs_low_on_disk(self):
        """Before the disk is full: the node then releases its reserve, which is more than 15 % of so small a disk."""
        self.cluster.resize_disk(0, lambda used: used * 11 // 10)

    def node_0_runs_out_of_disk_and_descriptors(self):
        pid = self.nodes[0].pid
        hard_limit = resource.prlimit(pid, resource.RLIMIT_NOFILE)[1]
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f'/proc/{pid}/fd')) * 11 // 10, hard_limit))
        self.cluster.resize_disk(0, lambda used: used + (64 << 10))
        self.produce('filler', 100_000, 10)

    def worker_dies(self):
        self.worker.kill()
