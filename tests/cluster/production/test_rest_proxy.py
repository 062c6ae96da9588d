"""The REST proxy with the callers' logins passed to Kafka."""

import json

import pytest
from deployment import acls
from deployment.network import KEEP_HOST, Api
from deployment.production import REST_LOGIN

pytestmark = pytest.mark.builds('dohle_streams_library')

SCHEMA = json.dumps({'type': 'object', 'properties': {'이름': {'type': 'string'}}})


def test_each_caller_has_its_own_acls(production):
    topic = production.create_topic('web.orders')
    audit = production.cluster.sandbox.directory / 'rest-audit.log'
    settings = {
        'audit.log.file': audit,
        'login.propagation.enable': True,
        'schema.registry.url': production.registry.url,
        'schema.registry.basic.auth.user.info': ':'.join(REST_LOGIN),
        'client.request.timeout.ms': 50_000,
        'client.default.api.timeout.ms': 50_000,
    }
    proxy = production.cluster.start_rest_proxy(settings, user=production.add_user('rest', []), https=True)
    url = production.network.publish(proxy.url, KEEP_HOST)
    writer, reader = (
        Api(
            production.network, url, (production.add_user(name, rights), production.cluster.credentials.passwords[name])
        )
        for name, rights in (('웹상점', acls.producer(topic)), ('웹배송', acls.consumer(topic, '웹배송팀')))
    )
    record = {'value': {'type': 'JSONSCHEMA', 'schema': SCHEMA, 'data': {'이름': '서연'}}}
    assert [
        api.call('POST', f'/v3/clusters/any/topics/{topic}/records', record)['error_code'] for api in (writer, reader)
    ] == [200, 40301]

    for login in (None, ('웹상점', 'wrong'), ('웹상점', '')):
        assert Api(production.network, url, login).request('GET', '/topics').json()['error_code'] == 40101
    assert writer.get('/topics') == [topic]
    assert writer.request('GET', f'/topics/{topic}/partitions/0/records?timeout=60000').json()['error_code'] == 40301
    assert (
        writer.request('DELETE', f'/v3/clusters/{production.cluster.cluster_id}/topics/{topic}').json()['error_code']
        == 40301
    )

    instance = reader.call('POST', '/consumers/웹배송팀', {'format': 'jsonschema', 'auto.offset.reset': 'earliest'})[
        'base_uri'
    ].removeprefix(url)
    reader.call('POST', f'{instance}/subscription', {'topics': [topic]})
    assert writer.request('GET', f'{instance}/records').status_code == 404
    assert [each['value'] for each in reader.get(f'{instance}/records?timeout=60000')] == [{'이름': '서연'}]
    reader.call('DELETE', instance)
    assert production.committed_offsets('웹배송팀') == {(topic, 0): 1}

    denied = writer.call('POST', '/consumers/웹배송팀', {})['base_uri'].removeprefix(url)
    assert writer.request('POST', f'{denied}/subscription', {'topics': [topic]}).json()['error_code'] == 40301
    assert proxy.stop() == 0
    denied = {
        (event['action'], event['principal'])
        for event in map(json.loads, audit.read_text().splitlines())
        if event.get('outcome') == 'denied'
    }
    assert denied >= {
        ('GET /topics', 'User:ANONYMOUS'),
        ('GET /topics/{topic_name}/partitions/{partition}/records', 'User:웹상점'),
        ('DELETE /v3/clusters/{cluster}/topics/{topic}', 'User:웹상점'),
    }
