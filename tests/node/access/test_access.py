"""What other users of the machine, deleted users and users of a REST API cannot reach with default settings."""

import base64
import http.client
import json
import os
import re
import stat

import dohle
import pytest
from fixtures import WAIT_S, eventually, eventually_equal
from fixtures.probes import failure_of, request

pytestmark = pytest.mark.shards(1)

SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'


@pytest.fixture
def usual_umask():
    previous = os.umask(0o022)
    yield
    os.umask(previous)


def open_to_others(*paths):
    return [path for path in paths if path.stat().st_mode & stat.S_IRWXO]


def test_new_and_existing_files_are_private(usual_umask, sandbox):
    audit, tier = sandbox.directory / 'audit.json', sandbox.directory / 'tier'
    older = [audit, audit.with_suffix('.json.1'), audit.with_suffix('.json.changes')]
    for path in older:
        path.touch()
    tier.mkdir()
    tiering = {'remote.log.storage.system.enable': True, 'remote.log.storage.url': f'file://{tier}'}
    with dohle.Broker(settings={'audit.log.file': audit, **tiering}) as broker:
        broker.run('console-producer', '--topic', 't', input='secret\n')
        [node] = broker.nodes
        [data] = node.log_dirs
        assert node.stop() == 0
        assert open_to_others(*older, tier, data, *data.rglob('*')) == []
        data.chmod(0o2775)  # as Kafka leaves it on a volume with an fsGroup
        node.start()
        assert stat.S_IMODE(data.stat().st_mode) == 0o2770


def test_deleted_user_loses_its_connections_and_tokens():
    settings = {'delegation.token.secret.key': 'key'}
    with dohle.Broker(security='SASL_PLAINTEXT', users={'shop': 'a', 'rotated': 'b'}, settings=settings) as broker:
        broker.run('topics', '--create', '--topic', 't')
        broker.run('console-producer', '--topic', 't', input='first\n')

        def create_token(user):
            created = broker.run('delegation-tokens', '--create', '--max-life-time-period', -1, user=user)
            return re.search(rf'(\S+)\s+(\S+)\s+User:{user}', created).groups()

        def consume(name, settings):
            command = [dohle.binary(), 'console-consumer', '--bootstrap-server', broker.bootstrap_servers]
            command += ['--command-config', broker.properties_file(settings), '--topic', 't', '--partition', 0]
            consumer = broker.sandbox.spawn(name, [*command, '--offset', 'earliest'])
            consumer.wait_until(lambda: 'first' in consumer.log)
            return consumer

        (token, hmac), (kept_token, _) = create_token('shop'), create_token('rotated')
        eventually(lambda: kept_token in broker.run('delegation-tokens', '--describe'))
        jaas = f'{SCRAM} username="{token}" password="{hmac}" tokenauth=true;'
        deleted = [
            consume('password', broker.java_config('shop')),
            consume('token', broker.java_config('shop') | {'sasl.jaas.config': jaas}),
        ]
        rotated = consume('rotated', broker.java_config('rotated'))

        broker.run('configs', '--alter', '--user', 'rotated', '--add-config', 'SCRAM-SHA-512=[password=next]')
        described = broker.run('configs', '--describe', '--user', 'shop')
        for mechanism in re.findall(r'SCRAM-SHA-\d+', described):
            broker.run('configs', '--alter', '--user', 'shop', '--delete-config', mechanism)
        for consumer in deleted:
            consumer.wait()
            assert 'invalid credentials' in consumer.log
        broker.run('console-producer', '--topic', 't', input='second\n')
        rotated.wait_until(lambda: 'second' in rotated.log)
        tokens = eventually(lambda: broker.run('delegation-tokens', '--describe'), lambda text: token not in text)
        assert kept_token in tokens


@pytest.mark.parametrize(
    ('kind', 'path'), [('registry', 'subjects'), ('connect', 'connector-plugins'), ('rest_proxy', 'topics')]
)
def test_logins_follow_the_password_file(kind, path):
    with dohle.Broker() as broker:
        server = getattr(broker, f'start_{kind}')(logins={'ann': 'a', 'eve': 'e'})
        file = server.settings['rest.password.file']

        def admitted():
            users = 'ann', 'eve', 'kim'
            return [user for user in users if request(f'{server.url}/{path}', auth=(user, user[0])).ok]

        assert admitted() == ['ann', 'eve']
        file.write_text('ann: a\nkim: k\n')
        eventually_equal(admitted, ['ann', 'kim'])
        if kind == 'registry':
            file.write_text('')
            eventually_equal(admitted, [])
            assert server.log.count('Rejecting all logins') == 1
            file.write_text('kim: k\n')
            eventually_equal(admitted, ['kim'])


@pytest.mark.parametrize('users', ['ann: a\n', 'ann: a\neve: changed\n'], ids=['removed', 'changed'])
def test_streams_end_when_their_login_leaves_the_password_file(users):
    with dohle.Broker() as broker:
        broker.run('topics', '--create', '--topic', 't')
        proxy = broker.start_rest_proxy(logins={'ann': 'a', 'eve': 'e'})

        def open_stream(method, path, headers, body=None):
            connection = http.client.HTTPConnection(proxy.url.removeprefix('http://'), timeout=WAIT_S)
            connection.putrequest(method, path)
            for header in {**headers, 'Authorization': 'Basic ' + base64.b64encode(b'eve:e').decode()}.items():
                connection.putheader(*header)
            connection.endheaders(body)
            return connection, connection.getresponse()

        chunk = b'2\r\n{}\r\n'
        writer, reports = open_stream(
            'POST', '/v3/clusters/any/topics/t/records', {'Transfer-Encoding': 'chunked'}, chunk
        )
        assert json.loads(reports.readline())['offset'] == 0
        _, events = open_stream(
            'GET', '/topics/t/partitions/0/records?offset=latest&format=json', {'Accept': 'text/event-stream'}
        )
        assert events.status == 200

        proxy.settings['rest.password.file'].write_text(users)
        eventually_equal(lambda: request(f'{proxy.url}/topics', auth=('eve', 'e')).status_code, 401)
        writer.send(chunk)
        broker.run('console-producer', '--topic', 't', input='"late"\n')
        for response in reports, events:
            with pytest.raises(http.client.IncompleteRead) as raised:
                response.read()
            assert b'late' not in raised.value.partial
        assert broker.run('get-offsets', '--topic', 't').strip() == 't:0:2'


@pytest.mark.parametrize(
    ('security', 'name', 'value', 'message'),
    [
        ('PLAINTEXT', 'ssl.client.auth', 'required', 'give a listener the protocol SSL'),
        ('SASL_SSL', 'ssl.client.auth', 'required', 'needs the prefix listener.name'),
        ('PLAINTEXT', 'listener.name.controller.ssl.client.auth', 'required', 'does not use TLS'),
        ('SSL', 'ssl.client.authentication', 'REQUIRED', 'did you mean ssl.client.auth'),
        ('PLAINTEXT', 'alter.config.policy.class.name', 'com.example.Policy', 'Java classes cannot be loaded'),
    ],
)
def test_restriction_without_effect_prevents_startup(security, name, value, message):
    with pytest.raises(dohle.Error, match=message), dohle.Broker(security=security, settings={name: value}):
        pass


def test_advertised_name_alone_does_not_open_connect(broker):
    settings = {
        'bootstrap.servers': broker.bootstrap_servers,
        'offset.storage.file.filename': broker.sandbox.directory / 'offsets',
        'rest.advertised.host.name': 'worker-1.example.com',
        **{f'{part}.converter': 'org.apache.kafka.connect.json.JsonConverter' for part in ('key', 'value')},
    }
    command = [dohle.binary(), 'connect-standalone', broker.properties_file(settings)]
    assert 'set rest.password.file, or listeners' in failure_of(broker.sandbox.run, command)


def test_connector_cannot_use_a_provider_without_a_limit(broker):
    worker = broker.start_connect(
        {
            'config.providers': 'env',
            'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
        }
    )
    config = {'connector.class': 'MirrorHeartbeatConnector', 'source.cluster.alias': '${env:PATH}'}
    for path in 'connectors/a/config', 'connector-plugins/MirrorHeartbeatConnector/config/validate':
        response = request(f'{worker.url}/{path}', 'PUT', json=config)
        assert response.status_code == 400 and 'config.providers.env.param.allowlist.pattern' in response.text
