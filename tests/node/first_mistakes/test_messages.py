"""Help, and the messages for a controller's port, a second format and a wrong working directory."""

import os
import re

import pytest

from .installation import FORMAT, START

pytestmark = [pytest.mark.short, pytest.mark.shards(1)]


@pytest.mark.parametrize(
    'command',
    [
        'dev',
        'console',
        'container',
        'doctor',
        'mirror',
        'balance',
        'clients',
        'safe-to-stop',
        'restore-records',
        'server',
        'recover',
        'restore-disks',
        'connect-standalone',
        'connect-distributed',
        'connect-mirror-maker',
        'schema-registry',
        'rest-proxy',
    ],
)
def test_help_succeeds_on_standard_output(dohle, command):
    for arguments in ('--help', '-h', '--bootstrap-server localhost:9092 --help'):
        dohle.run(f'bin/dohle.sh {command} {arguments} 2>/dev/null').succeeds().prints('(?i)usage')


def test_controller_port_is_named(running):
    tools = [
        'topics --list',
        'topics --describe',
        'console-producer --topic t',
        'console-consumer --topic t',
        'console-consumer --topic t --partition 0',
        'console-share-consumer --topic t',
        'consumer-groups --list',
        'consumer-groups --describe --group g',
        'get-offsets',
        'log-dirs --describe',
        'broker-api-versions',
        'safe-to-stop --node-id 1',
        'clients',
        'doctor',
    ]
    for tool in tools:
        running.run(f'echo x | bin/dohle.sh {tool} --bootstrap-server localhost:9093').prints(
            f'localhost:{running.ports[9093]} is a controller listener'
        )
    running.run('bin/kafka-metadata-quorum.sh --bootstrap-controller localhost:9093 describe --status').succeeds()


def test_utf8_in_a_properties_file_is_reported(dohle):
    dohle.configure('server', 'super.users=User:관리자')
    dohle.run('bin/dohle.sh doctor --config config/server.properties').prints('UTF-8 text in super.users')
    dohle.run('bin/kafka-server-start.sh config/server.properties').fails('UTF-8 text in super.users')
    dohle.run(FORMAT).succeeds()
    dohle.run(START).succeeds()
    dohle.configure('client', 'client.id=주문')
    listed = dohle.run(
        'bin/kafka-topics.sh --list --bootstrap-server localhost:9092 --command-config config/client.properties'
    )
    assert listed.succeeds().output.count('UTF-8 text in client.id') == 1


def test_advice_after_a_second_format_adds_a_directory(dohle):
    dohle.run(FORMAT).succeeds()
    dohle.configure('server', 'log.dirs=data,second')
    advice = re.search(r'--cluster-id \S+ --ignore-formatted', dohle.run(FORMAT).fails('was formatted before').output)[
        0
    ]
    dohle.run(
        f'bin/kafka-storage.sh format --standalone -c config/server.properties {advice} && test -s second/meta.properties && {START}'
    ).succeeds()


def test_start_from_another_directory_creates_nothing(dohle):
    dohle.run(FORMAT).succeeds()
    dohle.run(START, elsewhere=True).fails(re.escape(str(dohle.home / 'elsewhere')))
    assert not os.listdir(dohle.home / 'elsewhere')
