"""The entry point applies or reports the variables of Apache's, Confluent's and Bitnami's images."""

import dohle
import pytest
import requests
from fixtures import eventually

from .scripts import login


@pytest.fixture
def pem(container):
    """A file with a key and its self-signed certificate, which are also in the files `key` and `crt`."""
    key, certificate = container.root / 'key', container.root / 'crt'
    container.sandbox.run(
        [
            'openssl',
            'req',
            '-x509',
            '-newkey',
            'ec',
            '-pkeyopt',
            'ec_paramgen_curve:P-256',
            '-nodes',
            '-subj',
            '/CN=node',
            '-addext',
            'subjectAltName=IP:127.0.0.1',
            '-keyout',
            key,
            '-out',
            certificate,
        ]
    )
    return container.write('pem', key.read_text() + certificate.read_text())


def tls_variables(container, pem, listener='CLIENT'):
    return container.kraft('KAFKA_', 'SSL', listener) | {
        'KAFKA_SSL_KEYSTORE_TYPE': 'PEM',
        'KAFKA_SSL_KEYSTORE_LOCATION': pem,
        'KAFKA_SSL_TRUSTSTORE_TYPE': 'PEM',
        'KAFKA_SSL_TRUSTSTORE_LOCATION': pem.with_name('crt'),
    }


def assert_requires_certificate(container, pem):
    trusting = {
        'security.protocol': 'SSL',
        'ssl.truststore.type': 'PEM',
        'ssl.truststore.location': pem.with_name('crt'),
    }
    container.tool('topics', '--list', settings=trusting | {'ssl.keystore.type': 'PEM', 'ssl.keystore.location': pem})
    assert not container.accepts(trusting)


@pytest.mark.parametrize(
    'variable', ['KAFKA_LISTENER_NAME_CLIENT-TLS_SSL_CLIENT_AUTH', 'KAFKA_listener.name.client-tls.ssl.client.auth']
)
def test_variable_with_punctuation_reaches_the_node(container, pem, variable):
    container.start(tls_variables(container, pem, 'CLIENT-TLS') | {variable: 'required'})
    assert_requires_certificate(container, pem)


def test_ignored_names_are_reported_unless_they_ask_for_a_check(container, pem):
    variables = tls_variables(container, pem)
    assert 'ssl.ocsp.required' in container.rejection(variables | {'KAFKA_SSL_OCSP_REQUIRED': 'true'})
    ignored = {
        'KAFKA_SSL_ENABLED_MECHANISMS': 'ssl.enabled.mechanisms',
        'KAFKA_JMX_PORT': 'KAFKA_JMX_PORT',
        'KAFKA_CFG_NO_SUCH': 'no.such',
        'KAFKA_LISTENER_NAME_CLIENT_SSL_DEBUG': 'client.ssl.debug',
        'KAFKA_CONFLUENT_TIER_FEATURE': 'confluent.tier.feature',
    }
    log = container.start(variables | dict.fromkeys(ignored, '1')).log
    assert [name for name in ignored.values() if name not in log] == []


@pytest.mark.parametrize(
    'variable',
    [
        'KAFKA_CLIENT_USERS=shop',
        'KAFKA_TLS_TYPE=PEM',
        'KAFKA_CFG_LISTENER=SASL_SSL://:1',
        'KAFKA_ADMIN_PASSWORD=x',
        'ZOOKEEPER_CLIENT_PORT=2181',
        'KSQL_BOOTSTRAP_SERVERS=a:1',
        'CONNECT_GROUP_ID=a',
        'SCHEMA_REGISTRY_HOST_NAME=a',
        'HOSTNAME_COMMAND=false',
    ],
)
def test_unfit_variable_does_not_start_the_default_broker(container, variable):
    name, value = variable.split('=')
    assert name in container.rejection({name: value})


def test_kubernetes_service_variables_leave_the_default_broker_alone(container):
    container.start(
        {'KSQL_SERVICE_HOST': '10.0.0.1', 'KAFKA_TLS_PORT': 'tcp://10.0.0.1:9093', 'KAFKA_TLS_SERVICE_PORT': '9093'}
    )
    container.tool('topics', '--list')


@pytest.mark.parametrize('internal', ['PLAIN', 'SCRAM-SHA-512'])
def test_bitnami_users_log_in_with_each_mechanism(container, internal):
    users = {'shop': 'a"b\\c=$d', 'ops@example.org': 'second'}
    variables = container.kraft('KAFKA_CFG_', 'SASL_PLAINTEXT', internal_protocol='SASL_PLAINTEXT') | {
        'KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL': internal,
        'KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL': internal,
    }
    assert 'set KAFKA_CLIENT_USERS' in container.rejection(variables)
    variables['KAFKA_CLIENT_USERS'] = ','.join(users)
    assert 'one password for each name' in container.rejection(variables | {'KAFKA_CLIENT_PASSWORDS': 'one'})
    node = container.start(
        variables
        | {
            'KAFKA_CLIENT_PASSWORDS': ';'.join(users.values()),
            'KAFKA_CONTROLLER_PASSWORD': 'third',
            'KAFKA_KRAFT_CLUSTER_ID': 'abcdefghijklmnopqrstuv',
        }
    )
    for mechanism in 'PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512':
        for user, password in users.items():
            container.tool('topics', '--list', settings=login(mechanism, user, password))
        assert not container.accepts(login(mechanism, 'user', 'bitnami'))
    assert not container.accepts()
    assert 'third' not in node.log
    assert 'cluster.id=abcdefghijklmnopqrstuv' in (container.data / 'meta.properties').read_text()


def test_bitnami_jaas_file_replaces_the_users(container):
    container.write(
        'bitnami/kafka/config/kafka_jaas.conf',
        'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b"; };',
    )
    container.start(
        container.kraft('KAFKA_CFG_', 'SASL_PLAINTEXT')
        | {'KAFKA_CFG_SASL_ENABLED_MECHANISMS': 'PLAIN'}
        | {'KAFKA_CLIENT_USERS': 'shop,a', 'KAFKA_CLIENT_PASSWORDS': 'replaced,replaced'}
    )
    container.tool('topics', '--list', settings=login('PLAIN', 'a', 'b'))
    for user in 'shop', 'a':
        with pytest.raises(dohle.CommandError, match='Invalid username or password'):
            container.tool('topics', '--list', settings=login('PLAIN', user, 'replaced'))


@pytest.mark.parametrize(
    ('directory', 'variables'),
    [
        ('bitnami/kafka', {}),
        ('opt/kafka', {'KAFKA_TLS_CLIENT_AUTH': 'none', 'KAFKA_TLS_MY_APP_CLIENT_AUTH': 'required'}),
    ],
)
def test_bitnami_certificates(container, pem, directory, variables):
    for name, source in {'keystore.pem': 'crt', 'keystore.key': 'key', 'truststore.pem': 'crt'}.items():
        container.write(f'{directory}/config/certs/kafka.{name}', pem.with_name(source).read_text())
    container.start(container.kraft('KAFKA_CFG_', 'SSL', 'MY_APP') | {'KAFKA_TLS_TYPE': 'PEM'} | variables)
    assert_requires_certificate(container, pem)


def test_contradicting_security_variables_stop_the_start(container):
    assert 'different values for ssl.client.auth' in container.rejection(
        {'KAFKA_SSL_CLIENT_AUTH': 'none', 'KAFKA_CFG_SSL_CLIENT_AUTH': 'required'}
    )


def jmx_exporter(container, config='rules: []'):
    """The address of a Java agent, and the option that starts it."""
    address = f'127.0.0.1:{container.sandbox.reserve_port()}'
    return (
        address,
        f'-javaagent:/opt/jmx_prometheus_javaagent-1.0.1.jar={address}:{container.write("agent.yml", config)}',
    )


def test_metrics_are_served_at_the_address_of_jmx_exporter(container):
    address, option = jmx_exporter(container)
    container.start({'KAFKA_OPTS': f'-Xss1m {option} -Duser.timezone=UTC'})
    assert 'kafka_server_replicamanager_leadercount' in requests.get(f'http://{address}/metrics', timeout=60).text


@pytest.mark.parametrize(
    ('variables', 'listener'),
    [
        ({'EXTRA_ARGS': '-javaagent:/prometheus/agent.jar=7071:/kafka.yml'}, '0.0.0.0:7071'),
        ({'KAFKA_JMX_OPTS': '"-javaagent:/JMX.jar=[::1]:7071:/kafka.yml"'}, '[::1]:7071'),
        (
            {'KAFKA_OPTS': '-javaagent:/jmx.jar=7071:/kafka.yml', 'KAFKA_METRICS_LISTENER': 'https://:9404'},
            'https://:9404',
        ),
        ({'KAFKA_OPTS': '-javaagent:/tracer.jar=7071:/kafka.yml'}, None),
    ],
)
def test_metrics_listener_for_agent_options(container, variables, listener):
    assert container.configure(variables).get('metrics.listener') == variables.get(
        'KAFKA_METRICS_LISTENER'
    )  # The file may require a login.
    file = str(container.write('agent.yml', 'rules: []'))
    assert (
        container.configure({name: value.replace('/kafka.yml', file) for name, value in variables.items()}).get(
            'metrics.listener'
        )
        == listener
    )


def test_protected_jmx_exporter_does_not_become_an_open_listener(container):
    _, option = jmx_exporter(container, 'httpServer: {authentication: {basic: {username: a, password: b}}}')
    assert 'metrics.listener' not in container.configure({'KAFKA_OPTS': option})


@pytest.mark.parametrize('directory', ['tmp/kafka-logs', 'tmp/kraft-combined-logs'])
def test_directory_in_tmp_is_the_default_only_if_it_has_data(container, directory):
    (container.root / directory).mkdir(parents=True)
    assert container.configure({})['log.dirs'] == str(container.data)
    container.write(f'{directory}/meta.properties', '')
    assert container.configure({})['log.dirs'] == str(container.root / directory)


def test_commands_init_scripts_and_topics(container):
    container.write('docker-entrypoint-initdb.d/first.sh', 'echo initialized')
    variables = {
        'HOSTNAME_COMMAND': 'echo 127.0.0.1',
        'KAFKA_NODE_ID_COMMAND': 'echo 7',
        'KAFKA_CREATE_TOPICS': 'a:3:1, b::1:compact:unused',
        'KAFKA_LISTENERS': 'PLAINTEXT://' + container.address.replace('127.0.0.1', '_{HOSTNAME_COMMAND}'),
    }
    node = container.start(variables)
    topics = eventually(lambda: container.tool('topics', '--describe'), lambda text: 'cleanup.policy=compact' in text)
    assert 'PartitionCount: 3' in topics and 'Leader: 7' in topics and 'initialized' in node.log
    assert node.stop() == 0
    assert 'initialized' not in container.start(variables).log


def test_cub_counts_brokers(container, sandbox):
    container.spawn({})
    cub = [container.scripts / 'cub', 'kafka-ready']
    sandbox.run([*cub, '-b', container.address, 1, 60])
    sandbox.run([*cub, 1, 60, f'--config={container.write("client", f"bootstrap.servers={container.address}")}'])
    with pytest.raises(dohle.CommandError, match='of 2 brokers'):
        sandbox.run([*cub, '-b', container.address, 2, 0])


def test_confluent_hub_accepts_only_built_in_and_installed_components(container, sandbox):
    install = [container.scripts / 'confluent-hub', 'install', '--no-prompt']
    sandbox.run([*install, 'debezium/debezium-connector-mysql:2.5.4', '--component-dir', '/usr/share/java'])
    with pytest.raises(dohle.CommandError, match=r'(?s)not built in.*java\.Dockerfile'):
        sandbox.run([*install, 'example/connector:1'])
    with pytest.raises(dohle.CommandError, match='debezium:debezium-connector-mongodb:VERSION'):
        sandbox.run([*install, 'debezium/debezium-connector-mongodb:latest'])
    jars = sandbox.directory / 'plugins/example-connector'
    jars.mkdir(parents=True)
    (jars / 'connector.jar').touch()
    path = f'CONNECT_PLUGIN_PATH=connect-file, {jars.parent}'
    assert f'uses the jars in {jars}' in sandbox.run(['env', path, *install, 'example/connector:1'])


def test_rest_proxy_with_confluents_variables(container, sandbox):
    port = sandbox.reserve_port()
    container.start({})
    proxy = container.spawn(
        {
            'KAFKA_REST_HOST_NAME': 'rest-proxy',
            'KAFKA_REST_BOOTSTRAP_SERVERS': container.address,
            'KAFKA_REST_LISTENERS': f'http://127.0.0.1:{port}',
            'KAFKA_REST_SCHEMA_REGISTRY_URL': f'http://127.0.0.1:{sandbox.reserve_port()}',
        }
    )
    proxy.wait_until(lambda: requests.get(f'http://127.0.0.1:{port}/health', timeout=60).ok)
    assert (
        requests.post(f'http://127.0.0.1:{port}/consumers/g', timeout=60)
        .json()['base_uri']
        .startswith(f'http://rest-proxy:{port}/')
    )
    assert 'no effect' not in proxy.log
