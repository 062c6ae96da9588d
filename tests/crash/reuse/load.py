"""A load that keeps a topic at its retention limit, and the verification of its records.

All batches of a partition have one size, so the stale batches in a reused file start exactly where the new ones end.
"""

import contextlib
import fcntl
import itertools
import os
import random
import struct
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from fixtures import WAIT_S, eventually

TOPIC = 'busy'
SEGMENT_BYTES = 1 << 20
SETTINGS = {
    'log.retention.check.interval.ms': 200,
    'log.segment.delete.delay.ms': 0,
    'log.segment.bytes': SEGMENT_BYTES,
    'log.retention.bytes': 2 * SEGMENT_BYTES,
}
# By partition: batches that start at a block, and batches whose headers sometimes cross a sector boundary.
BATCH_BYTES = (16384, 20011)
PARTITIONS = range(len(BATCH_BYTES))
_BATCH_OVERHEAD = 72
_MAX_IN_FLIGHT = 16
_FS_IOC_GETVERSION = 0x80087601


def value_of(partition, sequence):
    size = BATCH_BYTES[partition] - _BATCH_OVERHEAD
    return (b'%015d,' % sequence * (size // 16 + 1))[:size]


class Segments:
    """Observes the files of one replica. A file's identity includes its generation, because a new file may get a freed inode number."""

    def __init__(self, log_dir, partition):
        self.directory = log_dir / f'{TOPIC}-{partition}'
        self.reused = set()
        self._first_names = {}

    def active(self):
        return max(self.directory.glob('*.log'))

    def spares(self):
        return sorted(self.directory.glob('*.log.deleted'))

    def has_reused_active(self):
        with contextlib.suppress(FileNotFoundError, ValueError), (path := self.active()).open('rb') as file:
            identity = os.fstat(file.fileno()).st_ino, fcntl.ioctl(file, _FS_IOC_GETVERSION, bytes(8))
            if self._first_names.setdefault(identity, path.name) != path.name:
                self.reused.add(path.name)
                return True
        return False

    def stale_bytes(self):
        """The size of the active segment's file after its last batch, if the file is a reused one."""
        if not self.has_reused_active():
            return 0
        with self.active().open('rb') as file:
            size, position = os.fstat(file.fileno()).st_size, 0
            while position + 12 <= size:
                offset, length = struct.unpack('>qi', os.pread(file.fileno(), 12, position))
                if offset < 0:
                    return size - position
                position += 12 + length
        return 0


class Load:
    """Each record is a batch of its own and is sent once, so the sequence numbers increase within a partition."""

    def __init__(self, cluster, log_dirs):
        cluster.run('topics', '--create', '--topic', TOPIC, '--partitions', len(PARTITIONS))
        self.segments = [Segments(directory, partition) for directory in log_dirs for partition in PARTITIONS]
        self.acknowledged = [{} for _ in PARTITIONS]
        self.config = cluster.client_config()
        self._sequences = itertools.count()
        self._producer = None

    @contextlib.contextmanager
    def producer(self, acks='all'):
        """Records that are in flight at the end are abandoned."""
        self._producer = Producer(
            {
                **self.config,
                'acks': acks,
                'retries': 0,
                'batch.num.messages': 1,
                'linger.ms': 0,
                'log_level': 0,
                'socket.nagle.disable': True,
            }
        )
        try:
            yield
        finally:
            self._producer.purge()
            self._producer.poll(0)
            self._producer = None

    def send(self, rounds=1, partitions=PARTITIONS):
        for partition in list(partitions) * rounds:
            sequence = next(self._sequences)

            def note(error, message, sequence=sequence):
                if not error:
                    self.acknowledged[message.partition()][message.offset()] = sequence

            self._producer.produce(TOPIC, value_of(partition, sequence), partition=partition, on_delivery=note)

    def flush(self):
        assert self._producer.flush(WAIT_S) == 0

    def run_until(self, condition):
        deadline = time.monotonic() + WAIT_S
        while not condition():
            assert time.monotonic() < deadline, 'the condition is still false'
            if len(self._producer) < _MAX_IN_FLIGHT:
                self.send(2)
            time.sleep(0.008)  # limits the rate
            self._producer.poll(0)
            for segments in self.segments:
                segments.has_reused_active()

    def run_until_reuse(self, rolls=1):
        """Until every replica has reused that many more files."""
        targets = [len(segments.reused) + rolls for segments in self.segments]
        self.run_until(
            lambda: all(len(segments.reused) >= target for segments, target in zip(self.segments, targets, strict=True))
        )

    def rest_in_reused_file(self, segments):
        """Returns with nothing in flight, and with stale batches in the active segment."""

        def has_stale_batches():
            self.flush()
            return segments.stale_bytes() > SEGMENT_BYTES // 2

        self.run_until(has_stale_batches)

    def start_burst(self):
        """Returns at a random instant at which appends are under way."""
        self.send(random.randrange(4, 24))
        time.sleep(random.uniform(0, 0.006))
        self._producer.poll(0)

    def leader_of(self, partition):
        return (
            Producer({**self.config, 'log_level': 0})
            .list_topics(TOPIC, WAIT_S)
            .topics[TOPIC]
            .partitions[partition]
            .leader
        )

    def verify(self, acknowledged=None):
        """Checks every record from the log start, and returns the sequence numbers by partition and offset."""
        logs = eventually(self._read)
        for log, expected in zip(logs, acknowledged or self.acknowledged, strict=True):
            start = min(log)
            assert list(log) == list(range(start, start + len(log)))
            assert list(log.values()) == sorted(set(log.values()))
            assert len(log) * max(BATCH_BYTES) >= SETTINGS['log.retention.bytes']
            retained = {offset: sequence for offset, sequence in expected.items() if offset >= start}
            assert retained
            assert {offset: log.get(offset) for offset in retained} == retained
        return logs

    def _read(self):
        """None if retention has overtaken the consumer."""
        logs = [{} for _ in PARTITIONS]
        settings = {
            'group.id': 'verifier',
            'enable.auto.commit': False,
            'enable.partition.eof': True,
            'check.crcs': True,
            'auto.offset.reset': 'error',
            'fetch.wait.max.ms': 10,
            'log_level': 0,
        }
        with contextlib.closing(Consumer({**self.config, **settings})) as consumer:
            consumer.assign([TopicPartition(TOPIC, partition, -2) for partition in PARTITIONS])
            unfinished = set(PARTITIONS)
            while unfinished:
                message = consumer.poll(WAIT_S)
                assert message is not None
                if not message.error():
                    log, sequence = logs[message.partition()], int(message.value()[:15])
                    assert message.offset() not in log
                    assert message.value() == value_of(message.partition(), sequence)
                    log[message.offset()] = sequence
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    unfinished.discard(message.partition())
                else:
                    assert message.error().code() == KafkaError._AUTO_OFFSET_RESET, message.error()
                    return None
        return logs
