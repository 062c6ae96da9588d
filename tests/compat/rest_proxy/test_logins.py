"""Passwords and bearer tokens that the proxy passes to Kafka."""

import base64
import http.client
import json
import time

import dohle
import pytest
from deployment import acls
from deployment.clients import Clients
from fixtures import WAIT_S, eventually, eventually_equal

from .api import Api, error_of, values

pytestmark = pytest.mark.shards(1)

RIGHTS = {
    'owner': [*acls.producer('wages'), *acls.producer('events'), *acls.consumer('events', 'team')],
    'reader': acls.consumer('wages', 'team'),
    'neighbor': acls.producer('visits'),
    'guest': [],
}


@pytest.fixture(scope='module')
def secured():
    settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'listener.name.sasl_plaintext.sasl.enabled.mechanisms': 'SCRAM-SHA-512,OAUTHBEARER',
        'listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class': (
            'org.apache.kafka.common.security.oauthbearer.internals.unsecured.'
            'OAuthBearerUnsecuredValidatorCallbackHandler'
        ),
        'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config': (
            'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required '
            'unsecuredLoginStringClaim_sub="node" unsecuredValidatorRequiredScope="kafka";'
        ),
    }
    users = {name: name for name in RIGHTS}
    with dohle.Broker(security='SASL_PLAINTEXT', users=users, settings=settings, registry=True) as broker:
        clients = Clients(broker)
        for name, rights in RIGHTS.items():
            clients.grant(name, rights)
        for topic in ('wages', 'visits', 'events'):
            clients.create_topic(topic)
        proxy = broker.start_rest_proxy({'login.propagation.enable': True, 'login.propagation.bearer.enable': True})
        yield broker
        assert proxy.stop() == 0, proxy.log


def schema(*fields):
    return json.dumps({'type': 'record', 'name': 'Wage', 'fields': [{'name': name, 'type': 'long'} for name in fields]})


def with_token(broker, user, life_s=600, scope='kafka', url=None, **claims):
    parts = ({'alg': 'none'}, {'sub': user, 'scope': scope, 'exp': int(time.time()) + life_s} | claims)
    token = ''.join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip('=') + '.' for part in parts)
    api = Api(url or broker.rest_url)
    api.session.headers['Authorization'] = f'Bearer {token}'
    return api


def test_denied_request_registers_nothing(secured):
    owner, reader, neighbor, guest = (Api(secured.rest_url, (name, name)) for name in RIGHTS)
    wage, field = {'id': 1, 'cents': 5}, {'type': 'AVRO', 'schema': schema('id'), 'data': {'id': 1}}
    assert owner.send('wages', [{'value': wage}], 'avro', value_schema=schema('id', 'cents')).ok
    for api in (reader, neighbor, guest):
        denied = api.send('wages', [{'value': {'id': 1}}], 'avro', value_schema=schema('id'))
        assert error_of(denied) == denied.json()['offsets'][0]['error_code'] == 40301
        assert api.send_v3('wages', {'key': field})[0]['error_code'] == 40301
    for subject in ('wages-value', 'wages-key', 'wages-Wage', ':.:wages-value'):
        [report] = neighbor.send_v3('visits', {'key': field, 'value': field | {'subject': subject}})
        assert report['error_code'] == 40301
    assert error_of(owner.send('wages', [{'value': wage}], 'avro', value_schema=schema('id'))) == 42203

    registry = Api(secured.registry_url)
    assert (registry.get('/subjects'), registry.get('/subjects/wages-value/versions')) == (['wages-value'], [1])
    assert owner.send_v3('wages', {'value': {'data': wage}})[0]['offset'] == 1
    assert neighbor.send_v3('visits', {'value': field})[0]['value']['schema_version'] == 1


def test_brokers_decide_about_a_token(secured):
    assert error_of(with_token(secured, 'guest').send('events', [{}])) == 40301
    for api in (with_token(secured, 'owner', scope='mail'), with_token(secured, 'owner', -5), Api(secured.rest_url)):
        response = api.request('GET', '/topics')
        assert error_of(response) == 40101 and 'Bearer' in response.headers['WWW-Authenticate']
    for header in ('Bearer', 'Bearer a b', 'Bearer opaque'):
        assert error_of(Api(secured.rest_url).request('GET', '/topics', headers={'Authorization': header})) == 40101


def test_instance_outlives_its_first_token(secured):
    first = with_token(secured, 'owner', 5)
    instance = first.consumer(group='team')
    eventually_equal(lambda: first.request('GET', instance).status_code, 401)
    second = with_token(secured, 'owner')
    second.produce('events', [1])
    assert error_of(with_token(secured, 'owner', 900, scope='mail').request('GET', instance)) == 40101
    assert error_of(with_token(secured, 'reader').request('GET', instance)) == 40403
    second.call('POST', f'{instance}/subscription', {'topics': ['events']})
    assert values(second.poll(instance)) == [1]


def follow(api, topic):
    path = f'/topics/{topic}/partitions/0/records?offset=latest&format=json'
    return api.request('GET', path, headers={'Accept': 'text/event-stream'}, stream=True)


def test_event_stream_ends_with_its_token(secured):
    first = with_token(secured, 'owner', 5)
    stream = follow(first, 'events')
    with_token(secured, 'owner').get('/topics')  # the stream's consumer now logs in with the newer token
    eventually_equal(lambda: first.request('GET', '/topics').status_code, 401)
    with_token(secured, 'owner').produce('events', ['late'])
    assert b'40101' in stream.content and b'late' not in stream.content


def test_deleted_user_is_rejected_and_its_streams_end(secured):
    clients = Clients(secured)
    clients.create_topic('leaving')
    clients.grant('leaver', [*acls.producer('leaving'), *acls.consumer('leaving', 'team')])
    secured.run('configs', '--alter', '--user', 'leaver', '--add-config', 'SCRAM-SHA-512=[password=secret]')
    api = Api(secured.rest_url, ('leaver', 'secret'))
    eventually(lambda: api.send('leaving', [{}]).ok)
    events = follow(Api(secured.rest_url, ('leaver', 'secret')), 'leaving')
    stream = http.client.HTTPConnection(api.url.removeprefix('http://'), timeout=WAIT_S)
    stream.putrequest('POST', '/v3/clusters/any/topics/leaving/records')
    stream.putheader('Transfer-Encoding', 'chunked')
    stream.putheader('Authorization', 'Basic ' + base64.b64encode(b'leaver:secret').decode())
    stream.endheaders(b'2\r\n{}\r\n')
    reports = stream.getresponse()
    assert json.loads(reports.readline())['error_code'] == 200

    secured.run('configs', '--alter', '--user', 'leaver', '--delete-config', 'SCRAM-SHA-512')
    assert b'40101' in events.content
    eventually_equal(lambda: api.request('GET', '/topics').status_code, 401)
    stream.send(b'2\r\n{}\r\n')
    assert [json.loads(line)['error_code'] for line in reports.read().splitlines()] == [40101]


def test_idle_logins_make_room_and_keep_their_instances(secured):
    settings = {'enable': True, 'bearer.enable': True, 'max.users': 2}
    proxy = secured.start_rest_proxy({f'login.propagation.{name}': value for name, value in settings.items()})
    owner = with_token(secured, 'owner', url=proxy.url)
    instance = owner.consumer(group='team')
    for number in range(5):
        with_token(secured, 'neighbor', url=proxy.url, jti=str(number)).produce('visits', [number])
    owner.call('POST', f'{instance}/assignments', {'partitions': [{'topic': 'events', 'partition': 0}]})
    assert proxy.stop() == 0, proxy.log


def test_tokens_that_only_share_their_subject_share_no_instance(secured):
    instance = with_token(secured, 'owner', azp='shop', jti='1').consumer(group='team')
    for client, status in (('shop', 200), ('billing', 404)):
        assert with_token(secured, 'owner', 900, azp=client, jti='2').request('GET', instance).status_code == status


def test_user_claim_names_the_owner_of_an_instance(secured):
    settings = {'enable': True, 'bearer.enable': True, 'user.claim': 'email'}
    proxy = secured.start_rest_proxy({f'login.propagation.{name}': value for name, value in settings.items()})
    instance = with_token(secured, 'owner', url=proxy.url, email='a').consumer(group='team')
    for email, status in (('a', 200), ('b', 404)):
        assert (
            with_token(secured, 'owner', 900, url=proxy.url, email=email, azp='new')
            .request('GET', instance)
            .status_code
            == status
        )
    assert proxy.stop() == 0, proxy.log
