"""The servers of `dohle dev` know each other, keep their data, and leave nothing behind."""

import re

import pytest
from fixtures import eventually

pytestmark = [pytest.mark.short, pytest.mark.shards(1, 4)]

CONSOLE = '/api/v1/clusters/local'
USERS = {'connector.class': 'DatagenConnector', 'kafka.topic': 'users', 'quickstart': 'users', 'iterations': '1'}


def order_count(dev):
    return sum(map(int, re.findall(r'(?m):(\d+)$', dev.tool('get-offsets --topic sample-orders'))))


def test_sample_flows_through_all_servers(start, shards, tmp_path):
    dev = start('--all', '--sample', '--shards', shards, '--data', tmp_path)
    search = f'{CONSOLE}/topics/sample-orders/records/search'
    eventually(lambda: 'customer' in dev.call('console', search, {}).text)
    stock = '/topics/sample-stock/partitions/0/records?offset=0&format=avro'
    eventually(lambda: dev.call('rest', stock).text, lambda text: '"available"' in text)
    assert 'dohle-sample-sink' in dev.call('console', f'{CONSOLE}/connect/connectors').text
    assert 'Invalid value' in dev.tool('console-producer --topic sample-orders', 'plain text\n')
    assert 'cleanup.policy=compact' in dev.tool('topics --describe --topic sample-stock')
    eventually(
        lambda: re.search(r'orders( +\d+){3} +[1-9]', dev.tool('consumer-groups --describe --group sample-shipping'))
    )
    eventually(lambda: any('customer=' in file.read_text() for file in tmp_path.glob('sample-orders.txt')))
    eventually(lambda: '"bytesIn":{' in dev.call('console', f'{CONSOLE}/overview').text)
    dev.stop()


@pytest.mark.parametrize(
    ('nodes', 'is_killed'), [(1, False), (3, False), *(pytest.param(n, True, marks=pytest.mark.long) for n in (1, 4))]
)
def test_second_start_finds_records_schemas_and_connectors(start, tmp_path, nodes, is_killed):
    dev = start('--sample', '--nodes', nodes, '--data', tmp_path)
    assert dev.tool('broker-api-versions').count('(id: ') == nodes
    assert f'ReplicationFactor: {min(nodes, 3)}' in dev.tool('topics --describe --topic sample-orders')
    assert dev.call('connect', '/connectors', {'name': 'users', 'config': USERS}).ok
    stored = eventually(lambda: order_count(dev))
    logged = len(dev.process.log)
    (dev.process.kill if is_killed else dev.stop)()
    assert 'No leader for' not in dev.process.log[logged:]
    sink_file = tmp_path / 'sample-orders.txt'
    sink_file.write_bytes(b'\n' * (1 << 20))

    dev = start('--sample', '--data', tmp_path)
    assert order_count(dev) >= stored
    stored = order_count(dev)
    eventually(lambda: order_count(dev) > stored)
    eventually(lambda: sink_file.stat().st_size < 1 << 20)
    eventually(lambda: b'customer=' in sink_file.read_bytes())
    dev.stop()

    dev = start('--all', '--data', tmp_path)
    assert dev.call('connect', '/connectors').json() == ['users']
    assert 'sample-orders-value' in dev.call('registry', '/subjects').json()
    assert order_count(dev) > stored
    dev.stop()


def test_log_dirs_can_be_overridden_twice(start, tmp_path):
    for count in (1, 2):
        dev = start('--override', f'log.dirs={tmp_path}/a,{tmp_path}/b')
        dev.tool('console-producer --topic notes', 'kept\n')
        assert dev.tool('get-offsets --topic notes') == f'notes:0:{count}\n'
        dev.stop()


def test_converters_use_the_registry_unless_they_name_another(start):
    dev, other = start('--connect', '--registry'), start('--registry')
    own_url = {'value.converter.schema.registry.url': other.addresses['registry_url']}
    connectors = {name: {'value.converter': f'{name}Converter'} for name in ('Avro', 'JsonSchema', 'Protobuf')}
    for name, config in (connectors | {'own': connectors['Avro'] | own_url}).items():
        response = dev.call('connect', '/connectors', {'name': name, 'config': USERS | config | {'kafka.topic': name}})
        assert response.ok, response.text
    eventually(lambda: other.call('registry', '/subjects').json() == ['own-value'])
    eventually(lambda: sorted(dev.call('registry', '/subjects').json()) == [f'{name}-value' for name in connectors])


def test_twenty_copies_start_at_once_and_end_with_their_input(start, sandbox):
    copies = [start('--all', variables={}) for _ in range(20)]
    assert len({address for dev in copies for address in dev.addresses.values()}) == 100
    for dev in copies:
        assert not any(url.endswith((':8081', ':8082', ':8083', ':9000')) for url in dev.addresses.values())
        for server, path in {
            'registry': '/subjects',
            'connect': '/connectors',
            'rest': '/topics',
            'console': '/',
        }.items():
            assert dev.call(server, path).ok
        dev.input.close()
    for dev in copies:
        dev.stop()
    assert not list(sandbox.directory.glob('dohle-dev-*'))


def test_json_has_null_for_absent_servers(start):
    dev = start('--metrics', 0)
    absent = [name for name, address in dev.addresses.items() if address is None]
    assert absent == ['registry_url', 'connect_url', 'rest_url', 'console_url']
    assert '/metrics' not in dev.process.log


@pytest.mark.parametrize('nodes', [1, 3])
def test_input_that_ends_during_the_start(start, sandbox, nodes):
    start('--all', '--sample', '--nodes', nodes).stop()
    assert not list(sandbox.directory.glob('dohle-dev-*'))
