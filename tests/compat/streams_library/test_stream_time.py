"""Windows behind a repartition on a real broker, and what their changelog needs."""

import re
import time

import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually

from .applications import Clicks, wait_until_running

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]


def test_backlog_is_counted_and_late_records_are_kept(apps):
    def retention_ms():
        settings = apps.cluster.run('configs', '--describe', '--topic', 'minutes-counts-changelog')
        return int(re.search(r' retention\.ms=(\d+)', settings)[1])

    clicks = Clicks(apps)
    for partition in range(3):
        clicks.feed(partition, range(0, 3600, 1 + partition))
    clicks.close_windows()
    apps.create_topic('late')
    instance = apps.start('one', 'minutes', {'late.records.topic.name': 'late', 'metadata.max.age.ms': 500})
    clicks.wait_for_final_counts()
    eventually(retention_ms, lambda milliseconds: milliseconds > 7 * Clicks.DAY_MS)

    apps.write_timed('clicks', [(0, clicks.start_ms, 'page0')])
    eventually(lambda: apps.lines('late'), lambda lines: lines == ['page0 page0'])
    assert 'its window has closed' in instance.log


def test_windows_wait_for_an_open_transaction(apps):
    clicks = Clicks(apps)
    clicks.feed(0, range(600))
    clicks.close_windows()
    producer = Producer(
        {**apps.cluster.client_config(), 'transactional.id': 'open', 'transaction.timeout.ms': 600_000, 'log_level': 0}
    )
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    clicks.feed(1, range(600), producer)
    wait_until_running(apps.start('one', 'minutes'))
    time.sleep(3)  # the windows would close
    producer.commit_transaction(WAIT_S)
    clicks.wait_for_final_counts()
