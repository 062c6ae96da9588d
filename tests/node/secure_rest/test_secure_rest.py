"""HTTPS, basic authentication and client certificates on the metrics, the Schema Registry, Connect and the console, and in their clients."""

import functools
import shutil
from urllib.parse import urlsplit

import dohle
import pytest
import requests
from fixtures import eventually
from fixtures.certificates import keystore, prefixed
from fixtures.probes import outcome_of, request

pytestmark = pytest.mark.shards(1)

PASSWORD_FILE = '\ufeffann: sé,same \r\n'  # as a Windows editor saves it
ANN, BOB = ('ann', 'sé,same'.encode()), ('bob', 'secret')
JETTY_REALM = (
    'ann: OBF:1u2u1wml1z7s1z7a1wnl1u2g,admin\nbob: MD5:5EBE2294ECD0E0F08EAB7690D2A6EE69, user\neve: secret,guest\n'
)
BASIC_AUTH = 'org.apache.kafka.connect.rest.basic.auth.extension'
REGISTRY_LOGIN = {'basic.auth.credentials.source': 'USER_INFO', 'basic.auth.user.info': 'bob:secret'}


class Site:
    """`dohle dev` with secured metrics, and the servers beside it."""

    def __init__(self, sandbox, pki, shards):
        self.sandbox, self.pki = sandbox, pki
        self.request = functools.partial(request, verify=str(pki / 'ca.crt'))
        self.passwords = self.write('passwords', PASSWORD_FILE)
        self.keystore = shutil.copy(pki / 'node.p12', sandbox.directory)
        self.tls = {**keystore(self.keystore), 'ssl.truststore.location': pki / 'ca.crt', 'ssl.truststore.type': 'PEM'}
        port, self.metrics = sandbox.reserve_port(), self.new_url()
        self.bootstrap = f'localhost:{port}'
        settings = {
            'metrics.listener': self.metrics,
            'metrics.password.file': self.passwords,
            **prefixed('listener.name.metrics.', keystore(self.keystore)),
        }
        node = sandbox.spawn(
            'node', [dohle.binary(), 'dev', '--port', port, '--shards', shards, *options('--override', settings)]
        )
        node.wait_until(lambda: self.request(f'{self.metrics}/health/ready').ok)

    def new_url(self):
        return f'https://localhost:{self.sandbox.reserve_port()}'

    def write(self, name, text):
        (self.sandbox.directory / name).write_text(text, encoding='utf-8')
        return self.sandbox.directory / name

    def jaas_option(self, section, module):
        return f'-Djava.security.auth.login.config={self.write(section, f"{section} {{ {module}; }};")}'

    def serve(self, command, settings, env, probe, **credentials):
        """Returns the server's URL once the path `probe` succeeds."""
        server, url = dohle.Service(self.sandbox, command, command, env), self.new_url()
        server.settings = {'listeners': url, **settings}
        server.start(wait=False)
        server.wait_until(lambda: self.request(url + probe, **credentials).status_code == 200)
        return url


def options(flag, settings):
    return [f'{flag}={name}={value}' for name, value in settings.items()]


@pytest.fixture(scope='module')
def site(pki, shards):
    with dohle.Sandbox() as sandbox:
        yield Site(sandbox, pki, shards)


@pytest.fixture(scope='module')
def registry(site, pki):
    """With Confluent's settings."""
    jaas = site.jaas_option(
        'SR',
        f'org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file="{site.write("realm", JETTY_REALM)}" debug="false"',
    )
    settings = {
        'kafkastore.bootstrap.servers': site.bootstrap,
        **site.tls,
        'ssl.client.authentication': 'REQUIRED',
        'authentication.method': 'BASIC',
        'authentication.realm': 'SR',
        'authentication.roles': 'admin,user',
    }
    return site.serve(
        'schema-registry', settings, {'SCHEMA_REGISTRY_OPTS': jaas}, '/subjects', auth=BOB, cert=str(pki / 'alice.pem')
    )


@pytest.fixture(scope='module')
def registry_client(registry, pki):
    return prefixed(
        'schema.registry.', {'url': registry, 'ssl.truststore.location': pki / 'ca.crt', **keystore(pki / 'alice.p12')}
    )


@pytest.fixture(scope='module')
def worker(site, registry_client):
    """With Kafka's settings."""
    jaas = site.jaas_option('KafkaConnect', f'{BASIC_AUTH}.PropertyFileLoginModule required file="{site.passwords}"')
    settings = {
        'bootstrap.servers': site.bootstrap,
        'offset.storage.file.filename': site.sandbox.directory / 'offsets',
        'plugin.path': 'connect-file',
        'rest.extension.classes': f'{BASIC_AUTH}.BasicAuthSecurityRestExtension',
        **prefixed('listeners.https.', site.tls),
        'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
        'value.converter': 'io.confluent.connect.avro.AvroConverter',
        **prefixed('value.converter.', registry_client | REGISTRY_LOGIN),
    }
    return site.serve('connect-standalone', settings, {'KAFKA_OPTS': jaas}, '/connectors', auth=ANN)


@pytest.fixture(scope='module')
def sink_file(site, worker, registry_client):
    """The connector `sink` writes the topic `typed` to it, which has one Avro record."""
    properties = options('--property', {'value.schema': '"string"', **registry_client, **REGISTRY_LOGIN})
    site.sandbox.run(
        [
            dohle.binary(),
            'avro-console-producer',
            '--bootstrap-server',
            site.bootstrap,
            '--topic',
            'typed',
            *properties,
        ],
        input='"first"\n',
    )
    file = site.write('sink', '')
    config = {'connector.class': 'FileStreamSink', 'topics': 'typed', 'file': str(file)}
    assert site.request(f'{worker}/connectors/sink/config', 'PUT', json=config, auth=ANN).status_code == 201
    return file


def test_metrics_need_https_and_a_login(site):
    url = f'{site.metrics}/metrics'
    assert [site.request(url, auth=login).status_code for login in (ANN, None, ('ann', 'sé'.encode()))] == [
        200,
        401,
        401,
    ]
    assert 'kafka_server' in site.request(url, auth=ANN).text
    with pytest.raises(requests.ConnectionError):
        site.request(url.replace('https:', 'http:'), auth=ANN)


@pytest.mark.parametrize(
    ('login', 'status'),
    [(('ann', 'keypwd'), 200), (BOB, 200), (('eve', 'secret'), 401), (None, 401)],
    ids=['obfuscated password', 'hashed password', 'other role', 'no login'],
)
def test_registry_checks_users_and_roles(site, registry, pki, login, status):
    assert site.request(f'{registry}/subjects', auth=login, cert=str(pki / 'alice.pem')).status_code == status


def test_registry_requires_a_trusted_certificate(site, registry, pki):
    for certificate in (None, str(pki / 'foreign.pem')):
        with pytest.raises(requests.ConnectionError):
            site.request(f'{registry}/subjects', auth=BOB, cert=certificate)


def test_worker_asks_for_a_login(site, worker):
    response = site.request(f'{worker}/connectors')
    assert response.status_code == 401
    assert response.headers['WWW-Authenticate'].startswith('Basic')


def test_console_producer_and_converter_reach_the_registry(sink_file):
    eventually(lambda: 'first' in sink_file.read_text())


def test_console_serves_https_and_reaches_all_three(site, pki, worker, registry_client, sink_file):
    settings = {
        'bootstrap.servers': site.bootstrap,
        **prefixed('listeners.https.', site.tls),
        **registry_client,
        **prefixed('schema.registry.', REGISTRY_LOGIN),
        'connect.url': worker,
        'connect.ssl.truststore.location': pki / 'ca.crt',
        'metrics.url.1': site.metrics,
        'metrics.ssl.truststore.location': pki / 'ca.crt',
    }
    env = {f'CONSOLE_{server}_BASIC_AUTH_USER_INFO': 'ann:sé,same' for server in ('CONNECT', 'METRICS')}
    api = site.serve('console', settings, env, '/api/v1/clusters') + '/api/v1/clusters/local'
    eventually(lambda: site.request(f'{api}/connect/connectors/sink').status_code == 200)
    # A snapshot has a gap if a server took more than 3 s to respond.
    eventually(lambda: site.request(f'{api}/overview').text, lambda overview: '"gaps":[]' in overview)
    found = site.request(f'{api}/topics/typed/records/search', 'POST', json={})
    assert found.status_code == 200
    assert '"schemaType":"AVRO"' in found.text


def test_renewed_certificate_is_served_without_a_restart(site, pki, worker):
    shutil.move(pki.issue('successor', '/CN=successor'), site.keystore)
    eventually(lambda: pki.is_served('successor', urlsplit(worker).port))


@pytest.mark.parametrize(
    ('scheme', 'setting', 'message'),
    [
        ('https', '', 'ssl.keystore'),
        ('http', 'rest.password.file=/absent', '/absent'),
        ('http', 'authentication.method=BEARER', 'BEARER'),
        ('http', 'authentication.method=BASIC', 'SCHEMA_REGISTRY_OPTS'),
        (
            'http',
            'resource.extension.class=io.confluent.kafka.schemaregistry.security.SchemaRegistrySecurityResourceExtension',
            'would be open',
        ),
    ],
)
def test_mistake_that_would_leave_the_api_open_stops_the_start(site, sandbox, scheme, setting, message):
    file = site.write(
        'bad.properties',
        f'kafkastore.bootstrap.servers={site.bootstrap}\nlisteners={scheme}://localhost:{sandbox.reserve_port()}\n{setting}\n',
    )
    status, output = outcome_of(sandbox.run, [dohle.binary(), 'schema-registry', file])
    assert status == 1
    assert message in output
