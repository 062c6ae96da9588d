"""The view that a client builds from incremental fetches equals a full fetch in every field."""

import itertools
import os
import random
import struct

import dohle
import pytest
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from fixtures import WAIT_S, eventually, eventually_equal

from .requests_by_hand import LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH, call, connect, fetch, topic_t

PARTITIONS = range(4)
LEADER, FOLLOWER = 0, 1
NOT_LEADER_OR_FOLLOWER, UNKNOWN_LEADER_EPOCH = 6, 75


@pytest.fixture(scope='module')
def cluster(shards):
    settings = {'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector'}
    with dohle.Cluster(brokers=2, racks=['a', 'b'], shards=shards, settings=settings) as started:
        started.run(
            'topics',
            '--create',
            '--topic',
            't',
            '--replica-assignment',
            ','.join(f'{LEADER}:{FOLLOWER}' for _ in PARTITIONS),
        )
        yield started


class Session:
    def __init__(self, node, rack, isolation):
        self.connection, self.rack, self.isolation = connect(node), rack, isolation
        self.offsets = dict.fromkeys(PARTITIONS, 0)
        self.id, self.view = fetch(self.connection, self.offsets, rack, isolation, (0, 0))
        assert self.id != 0
        self.epochs, self.moved = itertools.count(1), {}

    def seek(self, partition, offset):
        self.offsets[partition] = self.moved[partition] = offset

    def differences(self):
        """The rows of the view and of a full fetch, where they differ. A follower or another shard may need a moment to catch up."""
        _, news = fetch(self.connection, self.moved, self.rack, self.isolation, (self.id, next(self.epochs)))
        self.moved = {}
        # A client keeps the offsets of a partition that the response omits, and nothing else.
        self.view = {
            partition: row._replace(error=0, aborted=b'', preferred_replica=-1, records=b'')
            for partition, row in self.view.items()
        } | news
        _, full = fetch(self.connection, self.offsets, self.rack, self.isolation)
        return [(self.view[partition], row) for partition, row in full.items() if self.view[partition] != row]


def test_incremental_view_equals_full_fetch(cluster):
    seed = int(os.environ.get('DOHLE_SEED', '1'))
    generator = random.Random(seed)
    leader, admin = cluster.nodes[LEADER], AdminClient(cluster.client_config())
    producer = Producer(cluster.client_config() | {'transactional.id': 'writer'})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    with connect(leader) as connection:
        eventually(
            lambda: all(
                row.preferred_replica == FOLLOWER
                for row in fetch(connection, dict.fromkeys(PARTITIONS, 0), 'b', 0)[1].values()
            )
        )
    sessions = [
        Session(node, rack, isolation)
        for node, rack in ((leader, 'a'), (leader, 'b'), (cluster.nodes[FOLLOWER], 'b'))
        for isolation in (0, 1)
    ]

    def produce(partition):
        producer.produce('t', generator.randbytes(20), partition=partition)
        assert producer.flush(WAIT_S) == 0

    def end_transaction(_):
        generator.choice([producer.commit_transaction, producer.abort_transaction])(WAIT_S)
        producer.begin_transaction()

    def delete_records(partition):
        offset = generator.randint(0, max(sessions[0].view[partition].last_stable_offset, 0))
        for future in admin.delete_records([TopicPartition('t', partition, offset)]).values():
            future.result(WAIT_S)

    def seek(partition):
        with connect(leader) as connection:
            row = fetch(connection, {partition: ends[partition]}, 'a', 0)[1][partition]
        ends[partition] = max(row.high_watermark, ends[partition])
        for session in sessions:
            session.seek(
                partition,
                generator.choice(
                    [ends[partition], max(row.last_stable_offset, 0), generator.randint(0, ends[partition])]
                ),
            )

    ends = dict.fromkeys(PARTITIONS, 0)
    seen = set()
    for _ in range(80):
        generator.choice([produce, produce, produce, seek, seek, end_transaction, delete_records])(
            generator.choice(PARTITIONS)
        )
        for session in sessions:
            eventually_equal(session.differences, [])
            seen |= {
                field
                for row in session.view.values()
                for field, value in row._asdict().items()
                if value not in (0, -1, b'')
            }
    assert seen == set(sessions[0].view[0]._fields), f'seed {seed} did not cover every field'


@pytest.mark.parametrize(('epoch', 'error'), [(0, NOT_LEADER_OR_FOLLOWER), (5, UNKNOWN_LEADER_EPOCH)])
def test_follower_checks_the_leader_epoch_first(cluster, epoch, error):
    follower, partition = cluster.nodes[FOLLOWER], struct.pack('>ii', 0, epoch)

    def errors():
        offsets = call(
            follower, LIST_OFFSETS, 4, struct.pack('>ib', -1, 0) + topic_t([partition + struct.pack('>q', -1)])
        )
        epochs = call(follower, OFFSET_FOR_LEADER_EPOCH, 2, topic_t([partition + struct.pack('>i', 0)]))
        return struct.unpack_from('>h', offsets, 19) + struct.unpack_from('>h', epochs, 15)

    eventually_equal(errors, (error, error))
