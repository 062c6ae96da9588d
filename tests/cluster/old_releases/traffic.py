"""Transactions and groups that keep running while nodes are replaced."""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from fixtures import eventually
from fixtures.outcomes import WAIT_S
from fixtures.probes import retried

from .nodes import wait_for_brokers

PARTITIONS = range(3)


def retry(call, *arguments):
    for _ in range(WAIT_S // 10):
        try:
            return call(*arguments, 10)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise
    return call(*arguments, 10)


class Stream:
    """A transactional producer and a group on one topic."""

    def __init__(self, cluster, name, protocol):
        retried(cluster.run, 'topics', '--create', '--if-not-exists', '--topic', name, '--partitions', len(PARTITIONS))
        wait_for_brokers(cluster)
        self.name, self.number, self.committed = name, 0, []
        self._config = {**cluster.client_config(), 'reconnect.backoff.max.ms': 500, 'log_level': 2}
        self._producer = None
        self._start_producer()
        self._ledger = self._consumer('ledger')
        self._member = self._consumer('members', {'group.protocol': protocol, 'auto.commit.interval.ms': 1000})
        self._member.subscribe([name])
        self._consumed = set()

    def _drop_producer(self):
        """On another thread, because librdkafka can wait for ever when it destroys a client whose brokers restarted."""
        last_reference, self._producer = [self._producer], None
        threading.Thread(target=last_reference.clear, daemon=True).start()

    def _start_producer(self):
        self._drop_producer()
        self._producer = Producer(
            {**self._config, 'transactional.id': self.name, 'transaction.timeout.ms': 900_000, 'max.in.flight': 1}
        )
        retry(self._producer.init_transactions)

    def _consumer(self, group, settings=None):
        own = {'group.id': f'{group}-{self.name}', 'auto.offset.reset': 'earliest', 'max.poll.interval.ms': 900_000}
        return Consumer({**self._config, **own, **(settings or {})})

    def begin(self):
        self.number += 1
        self._producer.begin_transaction()
        for partition in PARTITIONS:
            self._producer.produce(self.name, str(self.number), partition=partition)
        assert self._producer.flush(WAIT_S) == 0

    def begin_with_offset(self):
        """The transaction also commits its number as an offset of the group `ledger`."""
        self._start_producer()  # An older one hangs if the coordinator has restarted: confluentinc/librdkafka#5511.
        self.begin()
        offsets = [TopicPartition(self.name, 0, self.number)]
        retry(self._producer.send_offsets_to_transaction, offsets, self._ledger.consumer_group_metadata())

    def end(self):
        """Aborts every third transaction."""
        if self.number % 3:
            retry(self._producer.commit_transaction)
            self.committed.append(self.number)
        else:
            retry(self._producer.abort_transaction)
        self._consume()

    def _consume(self):
        for record in self._member.consume(10_000, 0.01):
            if not (error := record.error()):
                self._consumed.add((record.partition(), int(record.value())))
                continue
            print(self.name, error)
            if error.code() == KafkaError.NOT_COORDINATOR:  # librdkafka does not retry that OffsetFetch
                self._member.unsubscribe()
                self._member.subscribe([self.name])
        return self._consumed

    def _ledger_offset(self):
        # A new consumer, because librdkafka does not always notice that the coordinator has moved.
        with contextlib.closing(self._consumer('ledger')) as reader, contextlib.suppress(KafkaException):
            return reader.committed([TopicPartition(self.name, 0)], 5)[0].offset

    def verify_offset(self):
        eventually(self._ledger_offset, lambda offset: offset == self.committed[-1])

    def verify_group(self):
        expected = {(partition, number) for partition in PARTITIONS for number in self.committed}
        assert eventually(self._consume, lambda consumed: consumed >= expected) == expected

    def verify_log(self):
        """Each partition has exactly the committed records, once and in order."""
        logs, ended = {partition: [] for partition in PARTITIONS}, set()
        with contextlib.closing(self._consumer('verifier', {'enable.partition.eof': True})) as reader:
            reader.assign([TopicPartition(self.name, partition, 0) for partition in PARTITIONS])

            def read():
                for record in reader.consume(10_000, 0.1):
                    if record.error():
                        ended.add(record.partition())
                    else:
                        logs[record.partition()].append(int(record.value()))
                return ended >= set(PARTITIONS)

            eventually(read)
        assert logs == dict.fromkeys(PARTITIONS, self.committed)

    def close(self):
        self._member.close()
        self._ledger.close()
        self._drop_producer()


class ShareGroup:
    """Gets one record in each step, and would get an older one if its state were lost."""

    def __init__(self, cluster):
        self._cluster, self._number = cluster, 0
        cluster.run('topics', '--create', '--topic', 'queue')
        cluster.run('configs', '--alter', '--group', 'queue', '--add-config', 'share.auto.offset.reset=earliest')
        wait_for_brokers(cluster)
        self.step()

    def step(self):
        self._number += 1
        self._cluster.run('console-producer', '--topic', 'queue', input=f'{self._number}\n')
        received = self._cluster.run(
            'console-share-consumer', '--topic', 'queue', '--group', 'queue', '--max-messages', 1
        )
        assert int(received) == self._number


class Traffic:
    """One busy stream, and three whose transactions stay open across a step. Their names hash to all coordinators."""

    def __init__(self, cluster, features=()):
        protocols = ('classic', 'consumer') if 'group.version' in features else ('classic',)
        self._share_group = ShareGroup(cluster) if 'share.version' in features else None
        self._streams = [Stream(cluster, f'stream-{i}', protocols[i % len(protocols)]) for i in range(4)]

    @contextlib.contextmanager
    def running(self):
        busy, *held = self._streams
        stopped = threading.Event()

        def run():
            is_last = False
            while not is_last:
                is_last = stopped.wait(1)
                busy.begin()
                busy.end()

        for stream in held:
            stream.begin_with_offset()
        with ThreadPoolExecutor(1) as pool:
            result = pool.submit(run)
            try:
                yield
            finally:
                stopped.set()
        result.result()
        for stream in held:
            stream.end()
            stream.verify_offset()
        for stream in self._streams:
            stream.verify_group()
        if self._share_group:
            self._share_group.step()

    def __enter__(self):
        with self.running():
            return self

    def __exit__(self, kind, error, traceback):
        try:
            for stream in () if error else self._streams:
                stream.verify_log()
        finally:
            for stream in self._streams:
                stream.close()
