"""A broker with a dedicated controller: an overload does not get it fenced, and an outage does not block its clients."""

import contextlib
import struct

import dohle
import pytest
from node import wire

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.no_shards]

CONNECTIONS = 4_000
TIMEOUT_S = 120


@pytest.fixture
def cluster():
    with dohle.Cluster(brokers=1, controllers=1, shards=1, settings={'memory.limit': 4 << 30}) as started:
        yield started


@pytest.fixture
def connect(cluster):
    host, port = cluster.bootstrap_servers.split(':')
    with contextlib.ExitStack() as connections:
        yield lambda timeout=TIMEOUT_S: connections.enter_context(wire.Connection((host, int(port)), timeout))


def metadata(*topics):
    """Allows their creation."""
    return wire.request(3, 4, wire.array([wire.text(topic) for topic in topics]) + b'\1')


def test_burst_on_idle_connections_does_not_fence_the_broker(cluster, connect):
    topics = [f'topic-{number}' for number in range(13)]
    connect().ask(metadata(*topics))
    resources = [b'\2' + wire.text(topic) + struct.pack('>i', -1) for topic in topics]
    describe_configs = wire.request(32, 3, wire.array(resources) + b'\1\1')
    clients = [connect() for _ in range(wire.open_files(CONNECTIONS))]
    for client in clients:
        client.send(describe_configs * 4)
    for client in clients * 4:
        client.answer()
    log = cluster.nodes[1].log
    assert 'is now unfenced' in log and 'Fencing broker' not in log


def test_requests_that_wait_for_the_controller_do_not_delay_large_responses(cluster, connect):
    cluster.run('topics', '--create', '--topic', 'wide', '--partitions', 3_000)
    controller = cluster.nodes[1]
    controller.pause()
    for _ in range(1_000):
        connect().send(metadata('wide', 'missing'))
    try:
        # The other requests wait for 30 seconds.
        assert b'wide' in connect(timeout=10).ask(metadata('wide'))
    finally:
        controller.resume()
