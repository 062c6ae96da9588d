"""The programs beside the node work, and do not spin, with each time setting at its maximum."""

import contextlib
import re
import sqlite3

import dohle
import pytest
import requests
from fixtures import WAIT_S, eventually

from .tables import INT_MAX, NEVER, time_settings
from .test_maximum import is_idle

pytestmark = pytest.mark.shards(1)

BYTES = 'org.apache.kafka.connect.converters.ByteArrayConverter'


def start_with_maximums(start, names):
    """Lowers each rejected setting to the upper bound that the error names."""
    settings = dict.fromkeys(names, NEVER)
    while True:
        try:
            return start(settings)
        except dohle.Error as error:
            rejected = re.search(r'configuration ([\w.]+): Value must be in \[.*,(\d+)\]', str(error))
            assert rejected and settings[rejected[1]] == NEVER, error
            settings[rejected[1]] = int(rejected[2])


@pytest.mark.parametrize(
    ('component', 'folder', 'path'),
    [('registry', 'registry', 'subjects'), ('rest_proxy', 'rest', 'topics'), ('console', 'console', 'api/v1/clusters')],
)
def test_server_responds_and_becomes_idle(private_broker, component, folder, path):
    # The console accepts the settings of OpenID Connect only together with a provider.
    names = [name for name in time_settings(f'src/{folder}') if not name.startswith('oidc.')]
    server = start_with_maximums(getattr(private_broker, f'start_{component}'), names)
    assert requests.get(f'{server.url}/{path}', timeout=WAIT_S).ok
    eventually(lambda: is_idle(server))


def with_maximums(worker, config):
    """Adds each time setting that the worker lists for the connector."""
    path = f'connector-plugins/{config["connector.class"]}/config/validate'
    definitions = [
        each['definition'] for each in worker.request('PUT', path, {'name': 'any', **config}).json()['configs']
    ]
    maximums = {
        each['name']: str(INT_MAX if each['type'] == 'INT' else NEVER)
        for each in definitions
        if each['name'].endswith(('.ms', '.seconds', '.timeout'))
    }
    assert 'task.stall.timeout.ms' in maximums
    return maximums | config


def test_connectors_copy_and_become_idle(start_worker, private_broker, tmp_path):
    timeouts = {'task.shutdown.graceful.timeout.ms': NEVER, 'producer.max.block.ms': NEVER}
    worker = start_worker({**timeouts, 'plugin.path': 'connect-file,sqlite-jdbc'})
    with contextlib.closing(sqlite3.connect(tmp_path / 'shop.db')) as database:
        database.executescript(
            "create table orders (id integer primary key not null, item text); insert into orders values (1, 'apple')"
        )
    private_broker.run('topics', '--create', '--topic', 'orders')
    private_broker.run('topics', '--create', '--topic', 'a.orders')
    output, servers = tmp_path / 'output', private_broker.bootstrap_servers
    pipeline = {
        'JdbcSource': {
            'connection.url': f'jdbc:sqlite:{tmp_path}/shop.db',
            'mode': 'incrementing',
            'incrementing.column.name': 'id',
        },
        'MirrorSource': {
            'topics': 'orders',
            'source.cluster.alias': 'a',
            'target.cluster.alias': 'b',
            'source.cluster.bootstrap.servers': servers,
            'target.cluster.bootstrap.servers': servers,
            'replication.factor': '1',
            'offset-syncs.topic.replication.factor': '1',
            'key.converter': BYTES,
            'value.converter': BYTES,
        },
        'FileStreamSink': {'topics': 'a.orders', 'file': str(output)},
    }
    for name, config in pipeline.items():
        worker.create(name, with_maximums(worker, {'connector.class': name, **config})).wait_for(health='HEALTHY')
    eventually(lambda: 'apple' in output.read_text())
    eventually(lambda: is_idle(worker))
