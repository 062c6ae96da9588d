"""The servers pass on the errors of their clients, and warn only about settings that are really unused."""

import re

import pytest
import requests
from fixtures import eventually, eventually_equal

from .situations import Case, deny


def as_anna(broker, prefix):
    return {prefix + name: value for name, value in broker.java_config('anna', 'LOGIN').items()}


@pytest.mark.parametrize('protocol', ['classic', 'consumer'])
@pytest.mark.parametrize('resource', ['--topic', pytest.param('--group', marks=pytest.mark.long)])
def test_proxy_reports_revoked_acl(broker, stack, protocol, resource):
    case = Case(broker, protocol, stack)
    proxy = broker.start_rest_proxy(as_anna(broker, 'client.') | {'consumer.group.protocol': protocol})
    stack.callback(proxy.kill)
    requests.post(f'{proxy.url}/consumers/{case.name}', json={'name': 'one'}, timeout=60).raise_for_status()
    instance = f'{proxy.url}/consumers/{case.name}/instances/one'
    requests.post(f'{instance}/subscription', json={'topics': [case.name]}, timeout=60).raise_for_status()
    deny(resource)(case)
    for _ in range(3):
        eventually_equal(lambda: requests.get(f'{instance}/records?timeout=1', timeout=60).status_code, 403)


def test_sink_fails_with_the_denied_topic(broker, stack):
    allowed, denied = Case(broker, 'classic', stack), Case(broker, 'classic', stack)
    deny('--topic')(denied)
    worker = broker.start_connect({'plugin.path': 'connect-file'})
    stack.callback(worker.stop)
    sink = {
        'connector.class': 'FileStreamSink',
        'file': str(broker.sandbox.directory / 'copy'),
        'topics': f'{allowed.name},{denied.name}',
        'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
        'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
        **as_anna(broker, 'consumer.override.'),
    }
    url = f'{worker.url}/connectors/copy'
    created = requests.put(f'{url}/config', json=sink, timeout=60)
    assert created.ok, created.text
    status = eventually(lambda: requests.get(f'{url}/status', timeout=60).text, lambda text: 'FAILED' in text)
    assert f'Topic {denied.name}' in status


@pytest.mark.parametrize(
    ('server', 'prefix'),
    [('registry', 'kafkastore.'), ('connect', 'admin.'), ('rest_proxy', 'client.')],
)
def test_server_warns_only_about_the_misspelt_setting(broker, stack, server, prefix):
    started = getattr(broker, f'start_{server}')({f'{prefix}retry.backof.ms': 50}, https=True)
    stack.callback(started.stop)
    assert set(re.findall('has no effect.*', started.log)) == {'has no effect; did you mean retry.backoff.ms?'}
