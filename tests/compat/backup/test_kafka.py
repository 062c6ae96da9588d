"""Apache Kafka as the source, and an exactly-once Streams application that continues from a restore point."""

import collections
import random
import threading

import pytest
from confluent_kafka import Producer
from fixtures import ROOT, WAIT_S, eventually
from fixtures.kafka import apache_kafka

from .site import Bank, Site

pytestmark = [pytest.mark.long, pytest.mark.shards(1)]
INPUT, OUTPUT = 'streams-plaintext-input', 'streams-wordcount-output'


def test_transfers_on_apache_kafka_are_whole_in_every_point(target, backup):
    with apache_kafka(settings={'log.cleaner.enable': 'true', 'log.cleaner.backoff.ms': 200}) as kafka:
        source = Site(kafka)
        with Bank(source).running() as bank:
            for _ in range(4):
                bank.await_transfers(10)
                backup.take(source)
        sizes = bank.restore_and_check_all(backup, target)
        assert len(sizes) == 4 and sizes == sorted(set(sizes))
        assert 'it is not Dohle' in backup.restore(
            source, '--topics', 'journal-repartition', '--rename', 'journal-repartition=copy', code=1
        )


@pytest.mark.builds('dohle_streams_library')
def test_a_streams_application_counts_each_word_once(source, target, backup, library, sandbox):
    program = library.compile(ROOT / 'examples/streams/word_count.cc')

    def start(site, name):
        return sandbox.spawn(
            name,
            [
                program,
                site.address,
                'application.id=words',
                'processing.guarantee=exactly_once_v2',
                'commit.interval.ms=20',
                f'state.dir={sandbox.directory / name}',
            ],
        )

    def counts(site):
        return {key: int.from_bytes(value) for _, _, key, value, _ in site.read(OUTPUT)}

    def feed():
        draw, producer = random.Random(1), Producer(source.config)
        while not stopping.wait(0.002):
            producer.produce(INPUT, f'word{draw.randrange(20)}')
        producer.flush(WAIT_S)

    source.create(INPUT, 3)
    source.create(OUTPUT, 2)
    stopping = threading.Event()
    feeder = threading.Thread(target=feed)
    feeder.start()
    try:
        original = start(source, 'original')
        original.wait_until(lambda: counts(source))
        for _ in range(3):
            backup.take(source)
    finally:
        stopping.set()
        feeder.join()
    original.kill()
    backup.restore(target)
    target.write(INPUT, ['last'])
    expected = collections.Counter(target.values(INPUT))
    start(target, 'restored')
    eventually(lambda: counts(target), lambda found: found == expected)
