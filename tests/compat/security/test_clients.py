"""Our tools and library, Java, librdkafka and KafkaJS with each kind of credential, right and wrong."""

from pathlib import Path
from typing import NamedTuple

import dohle
import pytest
from fixtures import JAVA, ROOT, built, jars, requires
from fixtures.certificates import keystore, prefixed
from fixtures.probes import failure_of
from fixtures.programs import kafkajs_modules

from .secured_node import KERBEROS, KEY_PASSWORD, OAUTH, OAUTH_PACKAGE, login, write_properties

pytestmark = pytest.mark.shards(1)

HERE = Path(__file__).parent
TLS_ERROR, SASL_ERROR = 'SslAuthenticationException', 'SaslAuthenticationException'


class Client(NamedTuple):
    listener: str
    settings: dict
    java_outcome: str = 'success'
    our_outcome: str = 'stored'


ACCEPTED = {
    'PKCS12': Client('MUTUAL', keystore('{pki}/alice.p12')),
    'legacy_PKCS12_TLSv1.2': Client(
        'MUTUAL',
        {
            **keystore('{pki}/legacy.p12'),
            'ssl.enabled.protocols': 'TLSv1.2',
            'ssl.cipher.suites': 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
        },
    ),
    'encrypted_PEM': Client(
        'MUTUAL',
        {'ssl.keystore.type': 'PEM', 'ssl.keystore.location': '{pki}/encrypted.pem', 'ssl.key.password': KEY_PASSWORD},
    ),
    'inline_PEM': Client(
        'MUTUAL', {'ssl.keystore.type': 'PEM', 'ssl.keystore.key': '{key}', 'ssl.keystore.certificate.chain': '{crt}'}
    ),
    'JAAS_file': Client('OPEN', {'sasl.mechanism': 'PLAIN'}),
    'PLAIN': Client('SASL', login('PLAIN')),
    'SCRAM-SHA-256': Client(
        'SASL', {**login('SCRAM-SHA-256'), 'seconds': '4'}
    ),  # Java stays until it has to re-authenticate.
    'SCRAM-SHA-512': Client('SASL', login('SCRAM-SHA-512')),
    'OAUTHBEARER': Client(
        'SASL',
        {
            'sasl.mechanism': 'OAUTHBEARER',
            'sasl.jaas.config': f'{OAUTH};',
            'sasl.oauthbearer.token.endpoint.url': 'file://{pki}/token',
            'sasl.login.callback.handler.class': f'{OAUTH_PACKAGE}.OAuthBearerLoginCallbackHandler',
        },
    ),
    'GSSAPI': Client(
        'SASL',
        {
            'sasl.mechanism': 'GSSAPI',
            'sasl.kerberos.service.name': 'kafka',
            'sasl.jaas.config': KERBEROS + ' keyTab="{kdc}/alice.keytab" principal=alice;',
        },
    ),
}
REJECTED = {
    'no_client_certificate': Client('MUTUAL', {}, TLS_ERROR, 'requires a client certificate'),
    'foreign_client_certificate': Client(
        'MUTUAL', keystore('{pki}/foreign.p12'), TLS_ERROR, 'rejected the certificate in'
    ),
    'expired_server_certificate': Client('EXPIRED', {}, TLS_ERROR, 'CN=node expired on'),
    'host_name_mismatch': Client(
        'MUTUAL', {'bootstrap.servers': '127.0.0.1:{ports[MUTUAL]}'}, TLS_ERROR, 'not valid for the host 127.0.0.1'
    ),
    'untrusted_server': Client(
        'MUTUAL',
        {'ssl.truststore.type': 'PEM', 'ssl.truststore.location': '{pki}/other.crt'},
        TLS_ERROR,
        'is not trusted by',
    ),
    'CVE-2026-110985_unsigned_token': Client(
        'SASL',
        {'sasl.mechanism': 'OAUTHBEARER', 'sasl.jaas.config': f'{OAUTH} unsecuredLoginStringClaim_sub=alice;'},
        SASL_ERROR,
        'invalid_token',
    ),
    'wrong_password': Client('SASL', login('SCRAM-SHA-256', 'wrong-canary'), SASL_ERROR, 'invalid credentials'),
    'wrong_mechanism': Client(
        'OPEN', login('SCRAM-SHA-512', 'x'), 'UnsupportedSaslMechanismException', 'not enabled in the server'
    ),
}
CLIENTS = ACCEPTED | REJECTED
JAVA_IN_CI = ['inline_PEM', 'SCRAM-SHA-256', 'GSSAPI', 'wrong_password']
LIBRDKAFKA = {
    'certificate': Client(
        'MUTUAL', {'ssl.key.location': '{pki}/alice.key', 'ssl.certificate.location': '{pki}/alice.crt'}
    ),
    **{
        mechanism: Client(
            'SASL', {'sasl.mechanism': mechanism, 'sasl.username': 'alice', 'sasl.password': 'alice-canary'}
        )
        for mechanism in ('PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512')
    },
    'OAUTHBEARER': Client(
        'OPEN',
        {
            'sasl.mechanism': 'OAUTHBEARER',
            'enable.sasl.oauthbearer.unsecure.jwt': 'true',
            'sasl.oauthbearer.config': 'principal=alice',
        },
    ),
    'GSSAPI': Client('SASL', {'sasl.mechanism': 'GSSAPI', 'sasl.kerberos.min.time.before.relogin': '0'}),
}


def filled(settings, **values):
    return {name: value.format(**values) for name, value in settings.items()}


def outcomes(output):
    return dict(line.split('=', 1) for line in output.splitlines())


@pytest.fixture(scope='module')
def clients(node, pki, kdc):
    """The complete settings of CLIENTS."""
    inline = {part: (pki / f'alice.{part}').read_text().replace('\n', ' ') for part in ('key', 'crt')}
    return {
        name: node.client(
            client.listener, filled(client.settings, pki=pki.directory, kdc=kdc.directory, ports=node.ports, **inline)
        )
        for name, client in CLIENTS.items()
    }


@pytest.fixture(scope='module')
@requires('g++')
def library_program(node):
    """Built with the link line from before the library needed OpenSSL."""
    if not built('libdohle.a').exists():
        pytest.skip('this build has no libdohle.a')
    program = node.directory / 'library'
    node.sandbox.run(
        [
            'g++',
            '-std=c++20',
            '-I',
            ROOT / 'include',
            HERE / 'library.cc',
            '-o',
            program,
            '-L',
            built(),
            '-ldohle',
            '-lisal',
            '-pthread',
        ]
    )
    return program


def run_java(node, clients):
    """The outcomes of these clients, which share one JVM."""
    class_path = ':'.join(
        str(jar) for name in ('kafka-clients', 'slf4j-api', 'jackson', 'jose4j') for jar in jars().glob(f'{name}-*.jar')
    )
    command = [
        *JAVA,
        *node.java_options,
        '-Dfile.encoding=UTF-8',
        '-Dstdout.encoding=UTF-8',
        '-cp',
        class_path,
        HERE / 'Clients.java',
    ]
    with dohle.Sandbox(timeout_s=600) as sandbox:
        for name, settings in clients.items():
            write_properties(sandbox.directory / name, settings)
        return outcomes(sandbox.run([*command, sandbox.directory, node.pki / 'odd.crt'], env=node.client_env))


@pytest.fixture(scope='module')
def java(node, clients):
    return run_java(node, {name: clients[name] for name in JAVA_IN_CI})


@pytest.fixture(scope='module')
def other_java(node, clients):
    return run_java(node, {name: clients[name] for name in CLIENTS if name not in JAVA_IN_CI})


@pytest.fixture(scope='module')
def kafkajs(node, pki):
    node.run('topics', '--create', '--topic', 'kafkajs')
    env = {**node.client_env, 'NODE_PATH': kafkajs_modules(), 'KAFKAJS_NO_PARTITIONER_WARNING': '1'}
    return outcomes(
        node.sandbox.run(
            ['node', HERE / 'clients.js', pki.directory, node.addresses['MUTUAL'], node.addresses['SASL']], env=env
        )
    )


@pytest.mark.parametrize('name', ACCEPTED)
def test_tools_produce_and_consume(node, clients, name):
    node.run('console-producer', '--topic', f'ours-{name}', client=clients[name], input=f'{name}\n')
    assert node.consume(f'ours-{name}', 1, clients[name]) == f'{name}\n'


@pytest.mark.parametrize('name', REJECTED)
def test_tools_name_the_cause_of_a_rejection(node, clients, name):
    output = failure_of(node.run, 'topics', '--list', client=clients[name])
    assert 'failed authentication due to' in output
    assert REJECTED[name].our_outcome in output


def test_wrong_password_ends_the_consumer_and_is_counted(node, clients):
    node.run('topics', '--list')  # A listener has no counters before its first login.
    before = node.authentications('failed_authentication')
    consumer = node.sandbox.spawn(
        'consumer',
        node.tool_command(
            'console-consumer',
            '--topic',
            'any',
            '--partition',
            0,
            '--offset',
            'earliest',
            client=clients['wrong_password'],
        ),
    )
    consumer.wait()
    assert 'terminating consumer process: Authentication failed' in consumer.log
    assert node.authentications('failed_authentication') > before


@pytest.mark.parametrize('name', CLIENTS)
def test_library(node, clients, library_program, name):
    arguments = [f'{key}={value}' for key, value in clients[name].items()]
    assert CLIENTS[name].our_outcome in node.sandbox.run(
        ['timeout', 50, library_program, *arguments], env=node.client_env
    )  # It must not retry a rejection.


@pytest.mark.parametrize('name', JAVA_IN_CI)
def test_java(java, name):
    assert CLIENTS[name].java_outcome in java[name]


@pytest.mark.long
@pytest.mark.parametrize('name', [name for name in CLIENTS if name not in JAVA_IN_CI])
def test_java_with_other_credentials(other_java, name):
    assert CLIENTS[name].java_outcome in other_java[name]


@pytest.mark.parametrize('name', ['client certificate', 'PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'])
def test_kafkajs(kafkajs, name):
    assert kafkajs[name] == 'stored'


def test_kafkajs_with_a_wrong_password(kafkajs):
    assert 'Invalid username or password' in kafkajs['wrong password']


@pytest.mark.parametrize('name', LIBRDKAFKA)
@pytest.mark.requires('kcat')
def test_librdkafka(node, pki, kdc, name):
    """Through kcat, because confluent-kafka's wheel has no GSSAPI."""
    kdc.run('kinit', '-kt', 'alice.keytab', 'alice')
    client = LIBRDKAFKA[name].listener, filled(LIBRDKAFKA[name].settings, pki=pki.directory)
    node.kcat(*client, '-P', '-t', f'kcat-{name}', input='hello\n')
    assert node.kcat(*client, '-C', '-t', f'kcat-{name}', '-c', 1) == 'hello\n'


def test_registry_connects(node, clients, sandbox):
    registry = dohle.Service(sandbox, 'registry', 'schema-registry-start', node.client_env, health_path='/subjects')
    store = {**clients['SCRAM-SHA-512'], 'bootstrap.servers': f'SASL_SSL://{node.addresses["SASL"]}'}
    registry.settings = {'listeners': registry.url, **prefixed('kafkastore.', store)}
    registry.start()
    assert registry.stop() == 0


def test_connect_worker_connects(node, clients, sandbox):
    worker = dohle.Service(sandbox, 'worker', 'connect-distributed', node.client_env, health_path='/connectors')
    worker.settings = {
        'listeners': worker.url,
        'group.id': 'connect',
        'offset.storage.partitions': 1,
        'status.storage.partitions': 1,
        **clients['SCRAM-SHA-512'],
        **dict.fromkeys(['key.converter', 'value.converter'], 'org.apache.kafka.connect.storage.StringConverter'),
    }
    for store in ('config', 'offset', 'status'):
        worker.settings |= {f'{store}.storage.topic': store, f'{store}.storage.replication.factor': 1}
    worker.start()
    assert worker.stop() == 0


def test_plaintext_on_a_tls_port_is_logged(node, sandbox):
    sandbox.spawn(
        'topics',
        node.tool_command('topics', '--list', client=node.client('MUTUAL', {'security.protocol': 'PLAINTEXT'})),
    )
    node.wait_until(lambda: 'on MUTUAL: the peer does not speak TLS' in node.log)


def test_subject_without_a_mapping_rule_is_logged_as_java_prints_it(node, pki, java, sandbox):
    sandbox.spawn(
        'topics', node.tool_command('topics', '--list', client=node.client('MUTUAL', keystore(pki / 'odd.p12')))
    )
    node.wait_until(lambda: f'applies to the certificate of {java["subject"]}' in node.log)


def test_cve_2026_33558_no_secret_is_revealed(node, clients):
    for name in ('PLAIN', 'SCRAM-SHA-512', 'OAUTHBEARER'):
        node.run('topics', '--list', client=clients[name])
    assert node.revealed_secrets() == []
