"""Windows behind a repartition on a real broker, and what their changelog needs."""

import re
import time
from pathlib import Path

import dohle
import pytest
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import OffsetSpec
from fixtures import WAIT_S, eventually

from .applications import BROKER_SETTINGS, Applications, Clicks, wait_until_running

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


def test_windows_need_the_right_to_raise_their_retention(compiled):
    settings = {
        **BROKER_SETTINGS,
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found': True,
    }
    with dohle.Broker(settings=settings) as broker:
        changelog = ['--topic', 'minutes-counts-changelog']
        broker.run('acls', '--add', '--allow-principal', 'User:*', '--operation', 'All', *changelog)
        broker.run('acls', '--add', '--deny-principal', 'User:*', '--operation', 'AlterConfigs', *changelog)
        apps = Applications(broker, compiled)
        clicks = Clicks(apps)
        denied = apps.start('denied', 'minutes')
        assert denied.wait() == 1
        assert 'Grant AlterConfigs' in denied.log

        clicks.feed(0, range(120))
        clicks.close_windows()
        apps.start('explicit', 'minutes', {'topic.retention.ms': 30 * Clicks.DAY_MS})
        clicks.wait_for_final_counts()


@pytest.mark.long
def test_memory_is_bounded_on_a_backlog_of_ten_times_the_size(apps):
    """Each record of the sparse partition opens a window, and its task would be far ahead of that of the dense one."""

    def peak_kib(name, seconds):
        for first in range(0, seconds, 10_000):
            times = [start_ms + second * 1000 for second in range(first, first + 10_000)]
            apps.write_timed('clicks', [(0, time_ms, 'dense') for time_ms in times for _ in range(3)])
            apps.write_timed('clicks', [(1, time_ms, f'{time_ms:0100}') for time_ms in times])
        written = ends()
        instance = apps.start(name, 'minutes', {'processing.guarantee': 'at_least_once'})
        # The last windows stay open.
        for percent in range(5, 100, 5):
            instance.wait_until(lambda percent=percent: ends() >= written + seconds * percent / 100)
        status = Path(f'/proc/{instance.pid}/status').read_text()
        assert instance.stop() == 0
        assert 'its window has closed' not in instance.log
        return int(re.search(r'VmHWM:\s+(\d+)', status)[1])

    def ends():
        (end,) = apps.admin.list_offsets({TopicPartition('minutes', 0): OffsetSpec.latest()}).values()
        return end.result(WAIT_S).offset

    usual_seconds = 150_000
    apps.create_topic('clicks', 2)
    apps.create_topic('minutes', 1)
    start_ms = int(time.time() - 12 * usual_seconds) * 1000
    apps.cluster.run('configs', '--alter', '--topic', 'clicks', '--add-config', 'retention.ms=-1')
    apps.cluster.run('configs', '--alter', '--topic', 'minutes', '--add-config', 'retention.ms=-1')
    usual_kib = peak_kib('usual', usual_seconds)
    start_ms += usual_seconds * 1000
    large_kib = peak_kib('large', 10 * usual_seconds)
    print(f'peak memory: {usual_kib} KiB, and {large_kib} KiB for ten times the backlog')
    assert large_kib < 2 * usual_kib
