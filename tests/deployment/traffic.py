"""A shop's applications, which keep the cluster busy and remember what it has acknowledged."""

import contextlib
import itertools
import json
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from typing import NamedTuple

from confluent_kafka import KafkaException, Producer
from fixtures import WAIT_S, eventually, eventually_equal

from . import acls

ORDERS = 'shop.orders'  # transactional, and read by GROUP
CLICKS = 'shop.clicks'  # busy, with a short retention
STOCK = 'shop.stock'  # compacted
NOTICES = 'shop.notices'  # nearly silent
PRODUCER, CONSUMER, GROUP = '상점', '배송', '배송팀'
RETENTION_MS = 20_000


class Record(NamedTuple):
    partition: int
    offset: int
    key: bytes
    value: bytes

    @classmethod
    def of(cls, message):
        return cls(message.partition(), message.offset(), message.key(), message.value())


def order(number):
    return json.dumps(
        {'번호': number, '시각': time.time(), '고객': '김민준', '상품': ['녹차'] * 10}, ensure_ascii=False
    )


class Feed(NamedTuple):
    """What an idempotent producer writes: `count` records in each interval. `value_of` receives a unique number."""

    topic: str
    count: int
    interval_s: float
    compression: str = 'none'
    value_of: Callable[[int], str] = order


class Traffic:
    def __init__(self, clients):
        # By topic; of ORDERS, only the records of committed transactions.
        self.acknowledged = {topic: [] for topic in (ORDERS, CLICKS, STOCK, NOTICES)}
        self.consumed = set()
        self._clients = clients
        self._numbers = itertools.count()
        self._stopping = threading.Event()
        self._applications = []
        self._feeds = [Feed(CLICKS, 20, 0.25, 'lz4'), Feed(STOCK, 3, 1, 'gzip'), Feed(NOTICES, 1, 60)]
        clients.create_topic(ORDERS, 3)
        clients.create_topic(CLICKS, 3, config={'retention.ms': RETENTION_MS, 'segment.ms': 5000})
        clients.create_topic(
            STOCK, config={'cleanup.policy': 'compact', 'segment.ms': 5000, 'min.cleanable.dirty.ratio': 0.1}
        )
        clients.create_topic(NOTICES)
        clients.add_user(PRODUCER, acls.producer('shop.*', 'shop-*'))
        clients.add_user(CONSUMER, acls.consumer('shop.*', GROUP))

    def start(self):
        self._stopping.clear()
        self._applications = []
        self._run(self._produce_orders)
        self._run(self._consume_orders)
        for feed in self._feeds:
            self._run(self._produce, feed)

    def add(self, feed):
        """Adds a producer to the running traffic. Its topic must exist, and must keep all records."""
        self._clients.grant(PRODUCER, acls.producer(feed.topic))
        self.acknowledged[feed.topic] = []
        self._feeds.append(feed)
        self._run(self._produce, feed)

    def wait_for_progress(self):
        """Waits until each partition of the busy topic has acknowledged another record, and the group has read another order."""
        clicks, orders = len(self.acknowledged[CLICKS]), len(self.consumed)
        eventually_equal(lambda: {record.partition for record in self.acknowledged[CLICKS][clicks:]}, {0, 1, 2})
        eventually(lambda: len(self.consumed) > orders)

    def stop(self):
        """Stops the applications cleanly, and raises the error of one that has failed."""
        self._stopping.set()
        wait(self._applications)
        for application in self._applications:
            application.result()

    @contextlib.contextmanager
    def stopped(self):
        self.stop()
        try:
            yield
        finally:
            self.start()

    def verify(self):
        """Stops the traffic, and checks that each acknowledged record is at its offset, unless retention or compaction was entitled to remove it."""
        orders = set(self.acknowledged[ORDERS])
        try:
            eventually(lambda: orders - self.consumed, lambda unread: not unread)
        finally:
            self.stop()
        assert self.consumed <= set(self.acknowledged[ORDERS]), 'the consumer has received aborted records'
        for topic, acknowledged in self.acknowledged.items():
            assert acknowledged, f'{topic} has had no traffic'
            # A commit returns before its markers make the records visible.
            if topic == ORDERS:
                eventually(lambda: set(acknowledged) - self.stored(ORDERS), lambda lost: not lost)
            stored = self.stored(topic)
            assert not self._required(topic) - stored, f'{topic} has lost records'
            assert not stored - set(acknowledged), f'{topic} has duplicated, changed or aborted records'

    def stored(self, topic):
        return set(map(Record.of, self._clients.read(topic)))

    def _required(self, topic):
        records = self.acknowledged[topic]
        if topic == STOCK:
            return set({record.key: record for record in records}.values())
        if topic == CLICKS:
            expired = time.time() - RETENTION_MS / 1000
            return {record for record in records if json.loads(record.value)['시각'] > expired}
        return set(records)

    def _run(self, application, *arguments):
        thread = ThreadPoolExecutor(1)
        self._applications.append(thread.submit(application, *arguments))
        thread.shutdown(wait=False)

    def _producer(self, settings):
        return Producer({**self._clients.cluster.client_config(PRODUCER), 'enable.idempotence': True, **settings})

    def _send(self, producer, topic, count, value_of=order):
        """Returns the records once all are acknowledged."""
        reports = []
        for number in itertools.islice(self._numbers, count):
            producer.produce(
                topic, value_of(number), f'고객-{number % 11}', on_delivery=lambda _, message: reports.append(message)
            )
        assert producer.flush(WAIT_S) == 0, f'{topic} accepts no writes'
        errors = {message.error().name() for message in reports if message.error()}
        assert not errors, f'{topic} has rejected records: {errors}'
        return [Record.of(message) for message in reports]

    def _rounds(self, interval_s):
        for number in itertools.count():
            yield number
            if self._stopping.wait(interval_s):
                return

    def _produce(self, feed):
        producer = self._producer({'compression.type': feed.compression})
        for _ in self._rounds(feed.interval_s):
            self.acknowledged[feed.topic] += self._send(producer, feed.topic, feed.count, feed.value_of)

    def _produce_orders(self):
        producer = self._producer(
            {'compression.type': 'zstd', 'transactional.id': 'shop-orders', 'transaction.timeout.ms': WAIT_S * 1000}
        )
        producer.init_transactions(WAIT_S)
        for number in self._rounds(1):
            producer.begin_transaction()
            records = self._send(producer, ORDERS, 5)
            if number % 4 == 1:
                producer.abort_transaction(WAIT_S)
            else:
                producer.commit_transaction(WAIT_S)
                self.acknowledged[ORDERS] += records

    def _consume_orders(self):
        settings = {
            'group.id': GROUP,
            'client.rack': self._clients.cluster.racks[0],
            'enable.auto.commit': True,
            'auto.commit.interval.ms': 1000,
        }
        with self._clients.consumer(CONSUMER, settings) as consumer:
            consumer.subscribe([ORDERS])
            while not self._stopping.is_set():
                for message in consumer.consume(100, 0.5):
                    if message.error():
                        raise KafkaException(message.error())
                    self.consumed.add(Record.of(message))
