"""Three nodes and three kinds of clients, all with default settings, keep and deliver every acknowledged record."""

import itertools
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest
from fixtures import JAVA, ROOT, conda, eventually, eventually_equal, jars
from fixtures.manual_nodes import start_nodes
from fixtures.probes import outcome_of, partitions, retried, wait_until_in_sync

from .minimal_cluster import MinimalCluster

HERE = Path(__file__).parent
DAY_MS = 86_400_000
PARTITIONS = 3

pytestmark = pytest.mark.requires('java', 'javac', 'mvn', 'kcat')


@pytest.fixture
def clients(tmp_path):
    """The command of each client."""
    class_path = f'{jars()}/*:{tmp_path}'
    subprocess.run(['javac', '-proc:none', '-cp', class_path, '-d', tmp_path, HERE / 'Client.java'], check=True)
    go = shutil.which('go') or conda('go', 'go') / 'bin/go'
    sarama = ROOT / 'build/sarama/client'
    subprocess.run(
        [go, 'build', '-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w', '-o', sarama],
        cwd=HERE / 'sarama',
        env={**os.environ, 'CGO_ENABLED': '0'},
        check=True,
    )
    return {
        'java': [*JAVA, '-cp', class_path, 'Client'],
        'librdkafka': [sys.executable, HERE / 'librdkafka_client.py'],
        'sarama': [sarama],
    }


class Application:
    """Each client produces to every topic, and consumes `orders` in a group of its own."""

    def __init__(self, cluster, clients):
        self.cluster, self.clients = cluster, clients
        self.acknowledged = {}
        self.serials = itertools.count()
        self.consumers = {}

    def send(self, client, topic, partition_ids, count, age_ms=0):
        """Returns the values that were acknowledged."""
        timestamp = int(time.time() * 1000) - age_ms
        lines = [
            f'{partition} {timestamp} {client}-{partition}-{next(self.serials)}\n'
            for partition in partition_ids
            for _ in range(count)
        ]
        command = [*self.clients[client], 'produce', self.cluster.bootstrap_servers, topic]
        return set(self.cluster.sandbox.run(command, input=''.join(lines)).split())

    def produce(self, topic, partition_ids, age_ms=0):
        """Repeats until each client has had a whole round acknowledged, and waits until that is replicated."""
        acknowledged = self.acknowledged.setdefault(topic, set())

        def is_complete(values):
            acknowledged.update(values)
            return len(values) == 20 * len(partition_ids)

        for client in self.clients:
            eventually(lambda client=client: self.send(client, topic, partition_ids, 20, age_ms), is_complete)
        # Sarama's default is acks=1, which promises nothing about the loss of the leader's disk.
        eventually_equal(lambda: self.missing_from_log(topic), set())

    def missing_from_log(self, topic):
        command = ['kcat', '-C', '-e', '-q', '-b', self.cluster.bootstrap_servers, '-t', topic]
        return self.acknowledged[topic] - set(outcome_of(self.cluster.sandbox.run, command)[1].split())

    def start_groups(self):
        """They start at the end of the topic, so this sends records until each has committed an offset."""
        for name, command in self.clients.items():
            arguments = ['consume', self.cluster.bootstrap_servers, 'orders', name]
            self.consumers[name] = self.cluster.sandbox.spawn(name, [*command, *arguments])

        def has_committed(group):
            self.send('librdkafka', 'orders', [0], 1)
            described = outcome_of(self.cluster.run, 'consumer-groups', '--describe', '--group', group)[1]
            return re.search(r'orders +0 +\d', described)

        for group in self.consumers:
            eventually(lambda group=group: has_committed(group))

    def unread(self, group):
        return self.acknowledged['orders'] - set(re.findall(r'read (\S+)', self.consumers[group].log))


def replace_disk(cluster, node, while_down):
    node.kill()
    shutil.rmtree(node.log_dir)
    survivor = next(each for each in cluster.nodes if each is not node).addresses['PLAINTEXT']
    eventually(lambda: all(node.id not in each.isrs for each in partitions(survivor)))
    while_down()
    node.format()
    node.start()
    wait_until_in_sync(cluster)


def restart_and_apply_retention(cluster, application):
    """Brokers check retention more often afterwards, so that the test need not wait five minutes for it."""
    for node in cluster.nodes:
        node.kill()
        node.settings['log.retention.check.interval.ms'] = 1000
    start_nodes(*cluster.nodes)
    wait_until_in_sync(cluster)
    # One partition on each broker shows that it has made a check.
    cluster.run('topics', '--create', '--topic', 'expiring', '--replica-assignment', '0,1,2', '--config=retention.ms=1')
    eventually(lambda: len(application.send('librdkafka', 'expiring', range(3), 1, DAY_MS)) == 3)
    eventually(
        lambda: retried(cluster.run, 'get-offsets', '--topic', 'expiring', '--time', 'earliest'),
        lambda offsets: len(re.findall(r'(?m):[1-9]\d*$', offsets)) == 3,
    )


def test_every_acknowledged_record_is_read(sandbox, clients):
    cluster = MinimalCluster(sandbox)
    start_nodes(*cluster.nodes)
    application = Application(cluster, clients)
    eventually(lambda: application.send('sarama', 'orders', [0], 1))
    application.start_groups()
    application.produce('orders', [0])
    application.produce('history', [0], age_ms=30 * DAY_MS)
    for topic in ('orders', 'history', '__consumer_offsets'):
        assert cluster.replication(topic) == (3, 2), topic

    # The first records arrive before the groups learn of the new partitions.
    cluster.run('topics', '--alter', '--topic', 'orders', '--partitions', PARTITIONS)
    wait_until_in_sync(cluster)
    application.produce('orders', range(PARTITIONS))

    [history] = partitions(cluster.bootstrap_servers, 'history')
    replace_disk(cluster, cluster.nodes[history.leader], lambda: application.produce('orders', range(PARTITIONS)))
    restart_and_apply_retention(cluster, application)

    for topic in ('orders', 'history'):
        eventually_equal(lambda topic=topic: application.missing_from_log(topic), set())
    for group in clients:
        eventually_equal(lambda group=group: application.unread(group), set())
