"""The start and stop scripts report the outcome."""

import os
import socket

import pytest

from .installation import FORMAT, START, STOP, accepts

pytestmark = [pytest.mark.short, pytest.mark.shards(1)]

DAEMONS = {
    'server': 'kafka-server-start',
    'connect-standalone': 'connect-standalone',
    'connect-distributed': 'connect-distributed',
    'connect-mirror-maker': 'connect-mirror-maker',
    'schema-registry': 'schema-registry-start',
}
STILL_STARTING = 'waiting for other nodes'


def start(name):
    return f'bin/{DAEMONS[name]}.sh -daemon config/{name}.properties'


@pytest.mark.parametrize('script', DAEMONS.values())
def test_missing_file_is_reported_without_earlier_errors(dohle, script):
    dohle.run(f'bin/{script}.sh -daemon first.properties').fails('cannot read first.properties')
    assert (
        'first.properties'
        not in dohle.run(f'bin/{script}.sh -daemon second.properties').fails('cannot read second.properties').output
    )
    assert not os.listdir(dohle.home / 'tmp')


@pytest.mark.parametrize(
    'name, setting',
    [
        ('server', 'num.partitions'),
        ('connect-standalone', 'task.shutdown.graceful.timeout.ms'),
        ('connect-distributed', 'offset.storage.partitions'),
        ('schema-registry', 'schema.compatibility.level'),
    ],
)
def test_invalid_setting_is_reported(dohle, name, setting):
    dohle.configure(name, f'{setting}=many')
    dohle.run(start(name)).fails(setting)


def test_invalid_connector_is_reported(dohle):
    dohle.configure('typo', 'name=typo', 'connector.class=FileSauce')
    dohle.run(start('connect-standalone') + ' config/typo.properties').fails('no connector FileSauce')


@pytest.mark.parametrize(
    'name, port',
    [
        ('server', 9092),
        ('server', 9093),
        ('server', 9404),
        ('connect-standalone', 8083),
        ('connect-distributed', 8083),
        ('schema-registry', 8081),
    ],
)
def test_port_in_use_is_reported(dohle, name, port):
    dohle.configure('server', 'metrics.listener=127.0.0.1:9404')
    dohle.run(FORMAT).succeeds()
    with socket.create_server(('127.0.0.1', dohle.ports[port])):
        dohle.run(start(name)).fails(f'{dohle.ports[port]}.*in use')


def test_start_does_not_wait_for_a_quorum_or_brokers(dohle):
    dohle.configure('server', 'controller.quorum.bootstrap.servers=localhost:19092')
    dohle.run(FORMAT.replace('--standalone', '--no-initial-controllers')).succeeds()
    commands = [dohle.run(start(name)) for name in DAEMONS if name != 'connect-standalone']
    for command in commands:
        command.succeeds().prints(STILL_STARTING)
    assert len(dohle.processes()) == len(commands)
    dohle.run(STOP).succeeds()
    assert len(dohle.processes()) == len(commands) - 1


@pytest.mark.parametrize(
    'name, port', [('connect-standalone', 8083), ('connect-distributed', 8083), ('schema-registry', 8081)]
)
def test_silent_start_means_that_the_server_listens(running, name, port):
    output = running.run(start(name)).succeeds().output
    assert STILL_STARTING in output or (not output and accepts('127.0.0.1', running.ports[port]))


@pytest.mark.parametrize('signal', ['TERM', 'SIGTERM', 'INT', 'KILL', '9'])
def test_stop_returns_when_the_node_has_ended(running, signal):
    running.run(f'SIGNAL={signal} {STOP}').succeeds()
    assert not running.processes()
    running.run(START).succeeds()


def test_stop_fails_if_the_node_does_not_end(running):
    running.run(f'SIGNAL=STOP {STOP}').succeeds()
    running.run(f'STOP_TIMEOUT_SECONDS=1 {STOP}').fails('has not ended after 1 s')


def test_stop_finds_the_broker_only_program(dohle):
    dohle.run(f'ln -s "$DOHLE_BINARY" dohle-node && {FORMAT} && DOHLE_BINARY=./dohle-node {START} && {STOP}').succeeds()
    assert not dohle.processes()
