"""Runs Streams applications against a broker, writes their input and reads their committed output."""

import collections
import concurrent.futures
import contextlib
import re
import threading
import time

from confluent_kafka import Producer
from deployment.clients import Clients
from fixtures import WAIT_S, eventually

BROKER_SETTINGS = {
    'group.streams.min.session.timeout.ms': 6000,
    'group.streams.session.timeout.ms': 6000,
    'group.streams.max.session.timeout.ms': 600_000,
    'group.streams.min.heartbeat.interval.ms': 500,
    'group.streams.heartbeat.interval.ms': 500,
    'group.streams.assignment.interval.ms': 0,
    'group.streams.num.standby.replicas': 1,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
}


class Applications(Clients):
    def __init__(self, broker, compiled):
        super().__init__(broker)
        self.compiled = compiled
        self.state = broker.sandbox.directory / 'state'
        self._producer = Producer(
            {**broker.client_config(), 'enable.idempotence': True, 'partitioner': 'murmur2', 'log_level': 0}
        )

    def start(self, name, program, settings=None):
        """An instance whose state directory is `state / name`."""
        settings = {'state.dir': self.state / name, **(settings or {})}
        arguments = [f'{key}={value}' for key, value in settings.items()]
        return self.cluster.sandbox.spawn(name, [self.compiled(program), self.cluster.bootstrap_servers, *arguments])

    def write(self, topic, values_by_key):
        for key, value in values_by_key.items():
            self._producer.produce(topic, value, key)
        assert self._producer.flush(WAIT_S) == 0

    def write_timed(self, topic, records, producer=None):
        """Each record is a partition, a timestamp and a value."""
        producer = self._producer if producer is None else producer
        for partition, time_ms, value in records:
            producer.produce(topic, value, 'key', partition, timestamp=time_ms)
        assert producer.flush(WAIT_S) == 0

    def lines(self, topic):
        return [f'{record.key().decode()} {record.value().decode()}' for record in self.read(topic)]

    def wait_for_output(self, topic, text):
        """Returns all output of the topic, once it contains `text`."""
        return eventually(lambda: '\n'.join(self.lines(topic)), lambda output: text in output)


def wait_until_running(*instances):
    for instance in instances:
        instance.wait_until(lambda: re.findall(r'(?m)^[A-Z_]+$', instance.log)[-1:] == ['RUNNING'])


class Clicks:
    """The input of minutes.cc, a week old, and the counts that must result. The last of its partitions stays empty."""

    DAY_MS = 86_400_000

    def __init__(self, apps):
        self._apps = apps
        apps.create_topic('clicks', 4)
        apps.create_topic('minutes')
        self.start_ms = int(time.time()) // 60 * 60_000 - 7 * self.DAY_MS
        self._expected = collections.Counter()

    def feed(self, partition, seconds, producer=None):
        records = [(partition, self.start_ms + second * 1000, f'page{second % 7}') for second in seconds]
        self._apps.write_timed('clicks', records, producer)
        self._expected.update(f'{page}@{time_ms // 60_000 * 60_000}' for _, time_ms, page in records)

    def close_windows(self):
        self._apps.write_timed('clicks', [(0, self.start_ms + self.DAY_MS, f'page{page}') for page in range(7)])

    def wait_for_final_counts(self):
        expected = sorted(f'{window} {count}' for window, count in self._expected.items())
        eventually(lambda: sorted(self._apps.lines('minutes')), lambda lines: lines == expected)


class Words:
    """The input of the word count, and the counts that must result."""

    def __init__(self, apps):
        self._apps = apps
        self._input, self._output = (
            apps.create_topic('streams-plaintext-input', 4),
            apps.create_topic('streams-wordcount-output', 4),
        )
        self._expected = collections.Counter()

    def feed(self, count):
        first = self._expected['all']
        lines = {str(number): f'All w{number % 101} W{number % 7}' for number in range(first, first + count)}
        self._apps.write(self._input, lines)
        self._expected.update(' '.join(lines.values()).lower().split())

    @contextlib.contextmanager
    def flowing(self):
        """Feeds before, during and after the block, so that it meets open transactions."""

        def feed_until_done():
            while not done.wait(0.1):
                self.feed(100)

        done, target = threading.Event(), self._expected['all'] + 700
        with concurrent.futures.ThreadPoolExecutor() as pool:
            feeder = pool.submit(feed_until_done)
            try:
                eventually(lambda: self._expected['all'] >= target)
                yield
            finally:
                done.set()
                feeder.result()
        self.feed(1500)

    def wait_for_exact_counts(self):
        eventually(self._committed_counts, lambda counts: counts == self._expected)

    def _committed_counts(self):
        counts = collections.Counter()
        for record in self._apps.read(self._output):
            word, count = record.key().decode(), int.from_bytes(record.value())
            assert count > counts[word], f'the count of {word} was committed twice, or went back'
            counts[word] = count
        return counts
