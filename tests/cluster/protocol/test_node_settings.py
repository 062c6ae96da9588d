"""Settings and requests of a node that need its process: log levels, name resolution and the way it stops."""

import re
import socket
import struct

import dohle
import pytest
from fixtures import eventually, eventually_equal
from node import wire

from .requests_by_hand import DESCRIBE_CLUSTER, call, connect

UNSUPPORTED_VERSION = 35


def test_root_logger_sets_the_modules_without_a_level(broker):
    def alter(*change):
        broker.run('configs', '--alter', '--broker-logger', 0, *change)

    def levels():
        described = dict(
            re.findall(r'(?m)^ *(\w+)=([A-Z]+)', broker.run('configs', '--describe', '--broker-logger', 0))
        )
        return [described[name] for name in ('root', 'raft', 'storage')]

    assert levels() == ['INFO', 'INFO', 'INFO']
    alter('--add-config', 'storage=ERROR')
    alter('--add-config', 'root=WARN')
    assert levels() == ['WARN', 'WARN', 'ERROR']
    alter('--delete-config', 'storage')
    alter('--add-config', 'kafka=DEBUG')
    assert levels() == ['DEBUG', 'DEBUG', 'DEBUG']
    with pytest.raises(dohle.CommandError, match='root logger'):
        alter('--delete-config', 'root')
    alter('--add-config', 'root=INFO')


def test_connection_override_for_a_host_name(private_broker):
    # The resolver reads this as 127.0.0.2 without a name server, but it is not an address in the usual notation.
    host, address = '127.2', '127.0.0.2'
    node = private_broker.nodes[0]

    def is_served():
        with (
            connect(node) as probe,
            socket.create_connection(probe.socket.getpeername(), source_address=(address, 0)) as connection,
        ):
            try:
                connection.sendall(wire.request(wire.API_VERSIONS, 0, b''))
                return connection.recv(1) != b''
            except ConnectionError:
                return False

    assert is_served()
    private_broker.run(
        'configs', '--alter', '--broker', 0, '--add-config', f'max.connections.per.ip.overrides={host}:0'
    )
    eventually(lambda: not is_served())
    private_broker.run('configs', '--alter', '--broker', 0, '--delete-config', 'max.connections.per.ip.overrides')
    eventually(is_served)


@pytest.mark.parametrize('is_enabled', [True, False])
def test_controlled_shutdown_can_be_turned_off(shards, is_enabled):
    with dohle.Broker(shards=shards, settings={'controlled.shutdown.enable': str(is_enabled).lower()}) as broker:
        assert broker.nodes[0].stop() == 0
        assert ('requests a controlled shutdown' in broker.nodes[0].log) == is_enabled


def test_controller_without_registrations_rejects_clients(private_broker, tmp_path):
    node = private_broker.nodes[0]

    def error():
        return struct.unpack_from('>h', call(node, DESCRIBE_CLUSTER, 1, bytes([0, 0, 2, 0]), 'CONTROLLER'), 5)[0]

    assert error() == 0
    node.stop()
    del node.settings['controller.quorum.bootstrap.servers']
    node.settings |= {'log.dirs': tmp_path, 'controller.quorum.voters': f'0@{node.addresses["CONTROLLER"]}'}
    file = private_broker.properties_file(node.settings)
    private_broker.sandbox.run(
        [dohle.binary(), 'storage', 'format', '--release-version', '3.6', '-t', private_broker.cluster_id, '-c', file]
    )
    node.start()
    eventually_equal(error, UNSUPPORTED_VERSION)
