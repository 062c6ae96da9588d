"""The lag of groups whose coordinator has no replica of their partitions."""

import re
import time

import dohle
import pytest
from confluent_kafka import Producer, TopicPartition
from deployment import Clients
from fixtures import WAIT_S, eventually
from fixtures.probes import request

HOUR_S = 3600
RECORDS = 3
SAMPLE = re.compile(r'(?m)^dohle_consumergroup_lag_seconds\{consumergroup="(\d)",topic="t",partition="(\d)"} (\S+)')


def lag_hours(cluster):
    pages = ''.join(request(f'{node.url}/metrics').text for node in cluster.nodes)
    return {(int(group), int(partition)): round(float(age) / HOUR_S) for group, partition, age in SAMPLE.findall(pages)}


@pytest.mark.shards(4)
def test_lag_in_seconds_covers_partitions_on_other_brokers(shards):
    """Group N has committed offset N, and each record is an hour newer than the one before it."""
    with dohle.Cluster(shards=shards, settings={'offsets.topic.num.partitions': 1}) as cluster:
        clients, partitions = Clients(cluster), range(len(cluster.nodes))
        clients.create_topic('t', len(partitions), replica_assignment=[[node.id] for node in cluster.nodes])
        producer = Producer(cluster.client_config())
        for offset in range(RECORDS):
            for partition in partitions:
                written_s = time.time() - (RECORDS - offset) * HOUR_S
                producer.produce('t', 'x', partition=partition, timestamp=int(written_s * 1000))
            assert producer.flush(WAIT_S) == 0
        for group in range(RECORDS + 1):
            with clients.consumer(settings={'group.id': str(group)}) as consumer:
                consumer.commit(offsets=[TopicPartition('t', each, group) for each in partitions], asynchronous=False)
        expected = {(group, partition): RECORDS - group for group in range(RECORDS + 1) for partition in partitions}
        eventually(lambda: lag_hours(cluster), expected.__eq__)
