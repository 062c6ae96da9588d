"""Kafka's own producer benchmark through pushed replication."""

import re

import pytest
from deployment import acls
from fixtures import JAVA, eventually, jars

pytestmark = [pytest.mark.builds('dohle_streams_library'), pytest.mark.requires('java', 'mvn')]

RECORDS = 30_000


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
