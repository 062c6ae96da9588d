"""Limits, protections, logins, and the ways to start a proxy."""

import json
import re

import dohle
import pytest
from fixtures import ROOT, eventually

from .api import Api, b64, error_of, unique, values

pytestmark = pytest.mark.shards(1)


def test_size_limits(start_proxy):
    api = start_proxy({'rest.max.body.bytes': 2_000_000, 'producer.max.request.size': 10_000})
    topic = api.topic()
    assert [
        error_of(api.send(topic, records))
        for records in ([{'value': 'x' * 3_000_000}], [{'value': 'x' * 20_001}], [{}] * 100_001)
    ] == [413] * 3
    assert [entry['error_code'] for entry in api.send(topic, [{'value': 'x' * 11_000}, {}]).json()['offsets']] == [
        50002,
        None,
    ]
    assert error_of(api.request('POST', '/consumers/g', {'padding': [0] * 400_000})) == 413
    [report] = api.send_v3(topic, iter([b'{"key": "', b'x' * 50_000]))
    assert report['error_code'] == 400 and 'larger than' in report['message']
    # A stream may be longer than a body.
    record = json.dumps({'value': {'type': 'STRING', 'data': 'x' * 9000}}).encode()
    assert [report['error_code'] for report in api.send_v3(topic, iter([record] * 250))] == [200] * 250


def test_instance_limit_and_stream_duration(start_proxy):
    api = start_proxy({'consumer.instance.max.count': 2, 'streaming.connection.max.duration.ms': 200})
    records = f'/topics/{api.topic()}/partitions/0/records'
    first, _ = api.consumer(), api.consumer()
    assert error_of(api.request('POST', '/consumers/g')) == error_of(api.request('GET', records)) == 503
    api.call('DELETE', first)
    assert api.request('GET', records, headers={'Accept': 'text/event-stream'}).text.startswith('id: -1\n\n')


def test_disabled_routes(start_proxy):
    api = start_proxy(
        {'api.endpoints.blocklist': 'api.v2.consumers.*,api.v3.topics.delete,api.v2.produce-to-topic.binary'}
    )
    topic = api.topic()
    api.produce(topic, [1])
    assert [
        api.request(method, path).status_code
        for method, path in (
            ('POST', '/consumers/g'),
            ('POST', '/share-consumers/g'),
            ('GET', f'/topics/{topic}/partitions/0/records'),
            ('DELETE', f'{api.v3}/topics/{topic}'),
        )
    ] == [405, 405, 404, 405]
    assert (
        error_of(api.send(topic, [{'value': b64(b'x')}], 'binary'))
        == error_of(api.send(topic, [{'value': 'x'}], 'string'))
        == 405
    )
    api = start_proxy({'api.endpoints.allowlist': 'api.v2.topics.list,api.v3.clusters.*', 'api.v3.enable': False})
    assert [api.request('GET', path).status_code for path in ('/topics', '/brokers', '/v3/clusters', '/health')] == [
        200,
        404,
        404,
        200,
    ]


def test_rate_limits(start_proxy):
    api = start_proxy(
        {
            'rate.limit.enable': True,
            'rate.limit.permits.per.sec': 1,
            'rate.limit.default.cost': 1000,
            'rate.limit.costs': 'api.v2.root.*=0',
            'api.v3.produce.rate.limit.enabled': True,
            'api.v3.produce.rate.limit.max.bytes.per.sec': 1,
        }
    )
    assert [api.request('GET', path).status_code for path in ('/topics', '/topics', '/', '/health')] == [
        200,
        429,
        200,
        200,
    ]
    assert [report['error_code'] for report in api.send_v3(unique('limited'), b'{%s}{}' % (b' ' * 1000))] == [200, 429]


def test_https_logins_and_audit(start_proxy, broker):
    audit = broker.sandbox.directory / 'rest-audit.log'
    ann = start_proxy({'audit.log.file': audit}, https=True, logins={'ann': 'a', 'bob': 'b'})
    bob = Api(ann.url, ('bob', 'b'))
    ann.session.verify = bob.session.verify = str(broker.credentials.ca_file)
    assert (
        error_of(ann.request('GET', '/topics'))
        == error_of(ann.request('POST', '/v3/clusters/any/topics/t/records', iter([b'{}'])))
        == 401
    )
    ann.session.auth = ('ann', 'a')
    topic = ann.topic()
    assert ann.send_v3(topic, iter([b'{}']))[0]['offset'] == 0
    instance = ann.consumer(topic)
    assert error_of(bob.request('GET', f'{instance}/records')) == 40403
    assert ann.process.stop() == 0
    [change] = [line for line in audit.read_text().splitlines() if '"change"' in line]
    assert topic in change and 'User:ann' in change


@pytest.mark.parametrize(
    'setting',
    [
        'kafka.rest.resource.extension.class=com.example.Guard',
        'login.propagation.enable=true',
        'login.propagation.bearer.enable=true',
        'memory.limit.bytes=128',
        'security.protocol=SSL',
        'producer.transactional.id=a',
        'authentication.method=BEARER',
        'peers=nowhere',
        'bootstrap.servers=',
        'api.endpoints.blocklist=api.v3.topic.delete',
        'api.endpoints.blacklist=api.v3.topics.delete',
        'api.v3.enabled=false',
        'rate.limit.enabled=true',
        'client.login.propagation.enable=true',
        'audit.file=a',
        'password.file=a',
    ],
)
def test_unsafe_setting_stops_the_start(sandbox, setting):
    overrides = [
        f'bootstrap.servers=127.0.0.1:{sandbox.reserve_port()}',
        'listeners=http://127.0.0.1:0',
        'schema.registry.url=',
        setting,
    ]
    with pytest.raises(dohle.CommandError, match=setting.partition('=')[0]):
        sandbox.run(
            [dohle.binary(), 'rest-proxy', *(word for override in overrides for word in ('--override', override))]
        )


def test_commands_of_the_manual(sandbox):
    dev = sandbox.spawn(
        'dev',
        [dohle.binary(), 'dev', '--rest', '--host', '127.0.0.1', '--port', 0],
        env={'KAFKA_REST_LISTENERS': 'http://127.0.0.1:0'},
    )
    address = eventually(lambda: re.search(r'REST proxy: http://(\S+)', dev.log))[1]
    brokers = re.search(r'(?m)^127\.0\.0\.1:\d+$', dev.log)[0]
    blocks = re.findall(r'(?s)```sh\n(.*?)```', (ROOT / 'docs/REST-PROXY.md').read_text())[1:]
    script = (
        ''.join(blocks)
        .replace('localhost:8082', address)
        .replace('localhost:9092', brokers)
        .replace('bin/kafka-configs.sh', f'{dohle.binary()} configs')
    )
    assert (
        sandbox.run(['bash', '-e'], input=script, env={'PATH': '/usr/bin:/bin'}).count('"value":{"total":12.50}') == 3
    )
    assert dev.stop() == 0


def test_jaas_file_in_confluents_variable(broker):
    directory, url = broker.sandbox.directory, f'http://127.0.0.1:{broker.sandbox.reserve_port()}'
    (directory / 'users').write_text('ann: a,writer\n')
    (directory / 'jaas').write_text(
        f'KafkaRest {{ org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file="{directory}/users"; }};'
    )
    file = broker.properties_file(
        {
            'bootstrap.servers': broker.bootstrap_servers,
            'listeners': url,
            'schema.registry.url': '',
            'authentication.method': 'BASIC',
            'authentication.realm': 'KafkaRest',
        }
    )
    proxy = broker.sandbox.spawn(
        'rest',
        [dohle.binary(), 'rest-proxy', file],
        env={'KAFKAREST_OPTS': f'-Djava.security.auth.login.config={directory}/jaas'},
    )
    proxy.wait_until(lambda: Api(url, ('ann', 'a')).request('GET', '/topics').ok)
    assert Api(url).request('GET', '/topics').status_code == 401
    with pytest.raises(dohle.CommandError, match='KAFKAREST_OPTS'):
        broker.sandbox.run([dohle.binary(), 'rest-proxy', file])


def test_variables_of_confluents_guides(sandbox):
    """They have the login both with and without the clients' prefix."""
    with dohle.Broker(security='SASL_PLAINTEXT') as broker:
        api = Api(f'http://127.0.0.1:{sandbox.reserve_port()}')
        settings = {prefix + name: value for name, value in broker.java_config().items() for prefix in ('', 'client.')}
        settings |= {
            'listeners': api.url,
            'host.name': 'rest-proxy',
            'bootstrap.servers': f'SASL_PLAINTEXT://{broker.bootstrap_servers}',
        }
        proxy = sandbox.spawn(
            'rest',
            [dohle.binary(), 'rest-proxy'],
            env={f'KAFKA_REST_{name.upper().replace(".", "_")}': value for name, value in settings.items()},
        )
        proxy.wait_until(lambda: 'Server started, listening for requests' in proxy.log)
        api.produce(api.topic(), [1])
        assert api.call('POST', '/consumers/g')['base_uri'].startswith(api.url.replace('127.0.0.1', 'rest-proxy'))
        assert 'sasl.jaas.config has no effect' in proxy.log


def test_stop_ends_polls_and_leaves_the_group(start_proxy, broker):
    api, group = start_proxy({}), unique('group')
    topic = api.topic()
    api.produce(topic, [1])
    assert values(api.poll(api.consumer(topic, group))) == [1]
    stream = Api(api.url).request(
        'GET',
        f'/topics/{topic}/partitions/0/records?offset=latest',
        headers={'Accept': 'text/event-stream'},
        stream=True,
    )
    assert api.process.stop() == 0
    assert stream.text.startswith('id: 0\n\n')
    assert 'Empty' in broker.run('consumer-groups', '--describe', '--state', '--group', group)


@pytest.mark.parametrize(
    ('allows_http', 'error'), [('false', 'login.propagation.allow.http=true'), ('true', 'client.security.protocol')]
)
def test_logins_need_https_beyond_loopback(sandbox, allows_http, error):
    """The proxy has no SASL settings, so it never listens."""
    overrides = [
        f'bootstrap.servers=127.0.0.1:{sandbox.reserve_port()}',
        'listeners=http://:0',
        'login.propagation.enable=true',
        f'login.propagation.allow.http={allows_http}',
    ]
    with pytest.raises(dohle.CommandError, match=error):
        sandbox.run(
            [dohle.binary(), 'rest-proxy', *(word for override in overrides for word in ('--override', override))]
        )
