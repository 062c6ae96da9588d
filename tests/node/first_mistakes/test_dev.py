"""The addresses and the disk space of a throw-away node."""

import pathlib
import re
import socket
import sys

import pytest

from .installation import FORMAT, START, STOP

pytestmark = [pytest.mark.short, pytest.mark.shards(1)]


def listening_hosts(pid):
    sockets = {str(link.resolve()).rpartition('socket:')[2] for link in pathlib.Path(f'/proc/{pid}/fd').iterdir()}
    rows = [line.split() for line in pathlib.Path('/proc/net/tcp').read_text().splitlines()]
    return sorted(
        socket.inet_ntoa(int(row[1][:8], 16).to_bytes(4, sys.byteorder))
        for row in rows
        if row[3] == '0A' and f'[{row[9]}]' in sockets
    )


def test_dev_and_the_example_settings_listen_on_loopback(dohle):
    dev = dohle.run('exec bin/dohle.sh "dev" --port 0').prints('localhost:')  # quoted, so that it gets no --host
    assert listening_hosts(dev.process.pid) == ['127.0.0.1'] * 2
    dohle.run(FORMAT).succeeds()
    node = dohle.run('exec bin/kafka-server-start.sh config/server.properties').prints('Kafka Server started')
    assert listening_hosts(node.process.pid) == ['127.0.0.1'] * 2


def test_host_applies_to_every_server(dohle):
    dohle.environment = {name: value for name, value in dohle.environment.items() if not name.endswith('_LISTENERS')}
    dev = dohle.run('exec bin/dohle.sh dev --metrics 0 --host=127.0.0.71 --connect --registry --console')
    for name in ('Connect', 'Schema Registry', 'Console'):
        dev.prints(f'{name}: http://127.0.0.71:')
    # The controller's listener is internal.
    assert listening_hosts(dev.process.pid) == ['127.0.0.1'] + ['127.0.0.71'] * 5
    for url in re.findall(r'http://\S+', dev.output):
        dohle.environment['URL'] = url
        dohle.run('curl -sSf -o /dev/null --compressed "$URL"').succeeds()
    dohle.run('echo x | bin/kafka-console-producer.sh --bootstrap-server 127.0.0.71:9092 --topic t --sync').succeeds()
    assert 'trusted networks' not in dev.output


@pytest.mark.parametrize('host', ['', 'localhost:9092', 'http://localhost', '[::1]:9092'])
def test_invalid_host_is_named(dohle, host):
    dohle.run(f'bin/dohle.sh dev --host "{host}"').fails('--host is .* without a port')


def test_dev_needs_little_disk_space(dohle):
    dohle.run('bin/dohle.sh dev --override num.partitions=8').prints('127.0.0.1:')
    produce = "seq 99 | sed 's/$/\tv/' | bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic t --reader-property parse.key=true"
    # The journal is created once two logs have committed together.
    dohle.run(f'until [ -s tmp/*/.dohle-journal-1 ]; do {produce}; done').succeeds()
    assert sum(file.stat().st_blocks * 512 for file in (dohle.home / 'tmp').glob('*/.dohle-[jr]*')) < 4 << 20


def test_reserve_follows_its_setting(dohle):
    dohle.run(FORMAT).succeeds()
    for size in (1 << 20, 0):
        dohle.run(
            f'{START} --override log.dir.reserve.bytes={size} && bin/kafka-topics.sh --bootstrap-server localhost:9092 --list && {STOP}'
        ).succeeds()
        assert size <= sum(file.stat().st_blocks * 512 for file in dohle.home.glob('data/.dohle-reserve')) <= 2 * size
