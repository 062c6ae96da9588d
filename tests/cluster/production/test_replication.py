"""Pushed replication with TLS, logins and ACLs, also under Kafka's own producer benchmark."""

import re
from pathlib import Path

import pytest
from deployment import acls
from fixtures import JAVA, eventually, jars
from fixtures.probes import metric

pytestmark = [pytest.mark.builds('dohle_streams_library'), pytest.mark.requires('java', 'mvn')]

RECORDS = 30_000


def keepalive_waits_s(port):
    """The time until the next probe, for each idle connection of this port."""
    tables = [Path('/proc/net', name) for name in ('tcp', 'tcp6')]
    rows = [line.split() for table in tables if table.exists() for line in table.read_text().splitlines()[1:]]
    timers = [row[5].split(':') for row in rows if int(row[1].rpartition(':')[2], 16) == port]
    return [int(ticks, 16) / 100 for kind, ticks in timers if kind == '02']


def test_every_broker_pushes_and_probes_idle_connections(production):
    production.create_topic('pushed', 6)
    for broker in production.brokers:
        eventually(lambda broker=broker: metric(broker, 'dohle_replication_pushed_replicas') >= 4)
        port = int(broker.addresses['INTERNAL'].rpartition(':')[2])
        assert max(eventually(lambda port=port: keepalive_waits_s(port))) <= 75


def test_killed_broker_loses_no_record_of_the_benchmark(production):
    cluster, victim = production.cluster, production.brokers[1]
    topic = production.create_topic('benchmark', 6)
    user = production.add_user('benchmark', acls.producer(topic))
    command = [
        *JAVA,
        '-cp',
        jars('tools') / '*',
        'org.apache.kafka.tools.ProducerPerformance',
        '--topic',
        topic,
        '--num-records',
        RECORDS,
        '--throughput',
        3000,
        '--payload-monotonic',
        '--command-config',
        cluster.properties_file(cluster.java_config(user)),
    ]

    def committed():
        return sum(map(int, re.findall(r'(?m):(\d+)$', cluster.run('get-offsets', '--topic', topic))))

    benchmark = cluster.sandbox.spawn('benchmark', command)
    eventually(lambda: committed() > RECORDS // 10)
    victim.kill()
    victim.start()
    eventually(lambda: not benchmark.is_running)
    assert f'{RECORDS} records sent' in benchmark.log
    assert sorted(map(int, production.values(topic))) == list(range(RECORDS))
    eventually(lambda: all(len(partition.isrs) == 3 for partition in production.partitions(topic)))
