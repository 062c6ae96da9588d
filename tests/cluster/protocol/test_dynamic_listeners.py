"""Listeners are added and removed without a restart."""

import contextlib
import http.client
import socket
import struct

import dohle
import pytest
from fixtures import eventually
from fixtures.certificates import keystore, prefixed
from node import wire

SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36
SASL_AUTHENTICATION_FAILED = 58
PLAIN_USERS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";'


def alter(broker, settings):
    broker.run('configs', '--alter', '--broker', 0, '--add-config-file', broker.properties_file(settings))


def with_listeners(broker, **added):
    """The settings for the listeners of the file, and for others given as NAME=(protocol, port)."""
    addresses = broker.nodes[0].addresses
    return {
        'listeners': [
            *(f'{name}://{address}' for name, address in addresses.items()),
            *(f'{name}://127.0.0.1:{port}' for name, (_, port) in added.items()),
        ],
        'listener.security.protocol.map': [
            *(f'{name}:PLAINTEXT' for name in addresses),
            *(f'{name}:{protocol}' for name, (protocol, _) in added.items()),
        ],
    }


def is_open(port):
    with contextlib.suppress(ConnectionError), socket.create_connection(('127.0.0.1', port)):
        return True
    return False


def served(port):
    """A connection that has had a response."""
    connection = wire.Connection(('127.0.0.1', port))
    connection.ask(wire.request(wire.API_VERSIONS, 0, b''))
    return connection


def login_error(port, password):
    token = f'\0alice\0{password}'.encode()
    with served(port) as connection:
        connection.ask(wire.request(SASL_HANDSHAKE, 1, wire.text('PLAIN')))
        return struct.unpack_from(
            '>h', connection.ask(wire.request(SASL_AUTHENTICATE, 0, struct.pack('>i', len(token)) + token))
        )[0]


def test_removal_closes_only_the_listeners_connections(private_broker):
    kept, removed = private_broker.sandbox.reserve_port(), private_broker.sandbox.reserve_port()
    alter(private_broker, with_listeners(private_broker, KEPT=('PLAINTEXT', kept), REMOVED=('PLAINTEXT', removed)))
    eventually(lambda: is_open(kept) and is_open(removed))
    with contextlib.ExitStack() as stack:
        # Connections are spread over the shards in turn.
        staying, leaving = ([stack.enter_context(served(port)) for _ in range(8)] for port in (kept, removed))
        alter(private_broker, with_listeners(private_broker, KEPT=('PLAINTEXT', kept)))
        assert all(connection.is_closed() for connection in leaving)
        assert not is_open(removed)
        for connection in staying:
            connection.ask(wire.request(wire.API_VERSIONS, 0, b''))


def test_secured_listeners_are_added_to_a_plain_node_and_survive_a_restart(private_broker, pki):
    tls, sasl = private_broker.sandbox.reserve_port(), private_broker.sandbox.reserve_port()
    alter(
        private_broker,
        {
            **with_listeners(private_broker, TLS=('SSL', tls), LOGIN=('SASL_PLAINTEXT', sasl)),
            **prefixed('listener.name.tls.', keystore(pki / 'node.p12')),
            **prefixed(
                'listener.name.login.', {'sasl.enabled.mechanisms': 'PLAIN', 'plain.sasl.jaas.config': PLAIN_USERS}
            ),
        },
    )

    def check():
        eventually(lambda: is_open(tls) and is_open(sasl))
        assert pki.is_served('node', tls)
        assert [login_error(sasl, password) for password in ('secret', 'wrong')] == [0, SASL_AUTHENTICATION_FAILED]

    check()
    assert private_broker.nodes[0].stop() == 0
    private_broker.nodes[0].start()
    check()

    # A listener with another name and protocol takes over the port in one step.
    alter(private_broker, with_listeners(private_broker, OTHER=('PLAINTEXT', tls)))
    eventually(lambda: not is_open(sasl))
    served(tls).socket.close()


@pytest.mark.parametrize('edit', ['secure', 'add'])
def test_file_decides_about_advertised_listeners_although_others_are_stored(shards, edit):
    with dohle.Broker(shards=shards, listeners={'CLIENT': 'PLAINTEXT', 'INTERNAL': 'PLAINTEXT'}) as broker:
        node, proxy, added = broker.nodes[0], broker.sandbox.reserve_port(), broker.sandbox.reserve_port()
        alter(broker, with_listeners(broker, PROXY=('PLAINTEXT', proxy)))
        assert node.stop() == 0
        protocols = node.settings['listener.security.protocol.map']
        if edit == 'secure':
            name, port = 'client', int(node.addresses['CLIENT'].rpartition(':')[2])
            protocols[protocols.index('CLIENT:PLAINTEXT')] = 'CLIENT:SASL_PLAINTEXT'
        else:
            name, port = 'added', added
            protocols.append('ADDED:SASL_PLAINTEXT')
            node.settings['listeners'].append(f'ADDED://127.0.0.1:{port}')
        node.settings |= {
            'advertised.listeners': node.settings['listeners'],
            'sasl.enabled.mechanisms': 'PLAIN',
            f'listener.name.{name}.plain.sasl.jaas.config': PLAIN_USERS,
        }
        node.start()
        assert [login_error(port, password) for password in ('secret', 'wrong')] == [0, SASL_AUTHENTICATION_FAILED]
        served(proxy).socket.close()
        broker.sandbox.run(
            [
                dohle.binary(),
                'configs',
                '--bootstrap-server',
                node.addresses['INTERNAL'],
                '--alter',
                '--broker',
                0,
                '--add-config',
                'max.connections=1000',
            ]
        )


def test_invalid_changes_are_rejected(private_broker):
    port, other = private_broker.sandbox.reserve_port(), private_broker.sandbox.reserve_port()
    valid = with_listeners(private_broker, EXTRA=('PLAINTEXT', port))
    alter(private_broker, valid)
    with socket.create_server(('127.0.0.1', 0)) as taken:
        for message, settings in {
            'is advertised': {'listeners': [f'PLAINTEXT://127.0.0.1:{other}', *valid['listeners'][1:]]},
            'controller.listener.names': {'listeners': valid['listeners'][:1]},
            'security protocol of listener EXTRA': with_listeners(private_broker, EXTRA=('SSL', port)),
            'listener TLS: ': with_listeners(private_broker, TLS=('SSL', other)),
            'cannot listen on': with_listeners(private_broker, EXTRA=('PLAINTEXT', taken.getsockname()[1])),
        }.items():
            with pytest.raises(dohle.CommandError, match=message):
                alter(private_broker, settings)
    served(port).socket.close()
    assert not is_open(other)


def test_port_that_is_taken_after_a_restart_is_reported_and_retried(private_broker):
    node, port = private_broker.nodes[0], private_broker.sandbox.reserve_port()

    def readiness():
        with contextlib.closing(http.client.HTTPConnection(node.url.removeprefix('http://'))) as connection:
            connection.request('GET', '/health/ready')
            return connection.getresponse().read().decode()

    alter(private_broker, with_listeners(private_broker, EXTRA=('PLAINTEXT', port)))
    assert node.stop() == 0
    with socket.create_server(('127.0.0.1', port)):
        node.start(wait=False)
        eventually(lambda: 'cannot listen on' in node.log)
        eventually(lambda: 'a listener is closed' in readiness())
    eventually(lambda: is_open(port))
    private_broker.wait_until_ready()
