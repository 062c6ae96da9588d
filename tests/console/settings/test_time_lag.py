"""The time lag of a group in the list."""

import time

import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually

from .running_console import RunningConsole

pytestmark = pytest.mark.shards(1)


def test_busy_partition_does_not_hide_a_stuck_one(broker, tmp_path):
    hour_ms = 3_600_000
    producer = Producer(broker.client_config())
    for topic, count, age_ms in ('stuck', 100, hour_ms), ('busy', 500, 0):
        broker.run('topics', '--create', '--topic', topic)
        for _ in range(count):
            producer.produce(topic, 'x', timestamp=int(time.time() * 1000) - age_ms)
    assert producer.flush(WAIT_S) == 0
    with RunningConsole(
        tmp_path, f'clusters=production\nbootstrap.servers={broker.bootstrap_servers}'.encode(), '--port', '0'
    ) as console:
        offsets = [{'topic': topic, 'partition': 0, 'offset': '0'} for topic in ('stuck', 'busy')]
        eventually(lambda: console.request('PUT', '/groups/g/offsets', {'offsets': offsets}).ok)
        eventually(
            lambda: console.request('GET', '/groups').json()['groups'],
            lambda groups: groups and groups[0]['lag'] == '600' and (groups[0]['lagMs'] or 0) >= hour_ms,
        )
