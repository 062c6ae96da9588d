"""The real image under Docker or Podman, and under Testcontainers. DOHLE_IMAGE names an image that is already built."""

import contextlib
import os
import shutil
import subprocess
import uuid
from pathlib import Path

import dohle
import pytest
from fixtures import JAVA, ROOT, eventually, expected_failure, jars, python_with

pytestmark = pytest.mark.long
CLIENTS = Path(__file__).with_name('clients')
IMAGE = os.environ.get('DOHLE_IMAGE', 'localhost/dohle-test')
LOCAL = '--bootstrap-server localhost:9092'
CONSUME = f'kafka-console-consumer {LOCAL} --topic t --partition 0 --offset 0 --max-messages 1'


class Engine:
    def __init__(self, program):
        self.program = program

    def __call__(self, *arguments, check=True):
        result = subprocess.run(
            [self.program, *map(str, arguments)],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
            check=False,
        )
        assert result.returncode == 0 or not check, result.stdout
        return result.stdout.strip()

    @contextlib.contextmanager
    def running(self, *arguments, until='Kafka Server started'):
        name = f'dohle-test-{uuid.uuid4()}'
        try:
            self('run', '--detach', '--pull=never', '--name', name, *arguments)
            eventually(lambda: self('logs', name), lambda log: until in log)
            yield name
        finally:
            self('kill', name, check=False)
            self('rm', '--force', '--volumes', name, check=False)

    def shell(self, name, script):
        return self('exec', name, 'sh', '-ec', script)


@pytest.fixture(scope='module')
def engine():
    for program in 'docker', 'podman':
        if (
            shutil.which(program)
            and subprocess.run([program, 'info'], capture_output=True, check=False).returncode == 0
        ):
            if 'DOHLE_IMAGE' not in os.environ:
                subprocess.run([ROOT / 'docker/build.sh', dohle.binary(), IMAGE], check=True)
            return Engine(program)
    pytest.skip('neither docker nor podman has an engine here')


@pytest.fixture(scope='module')
def version():
    return subprocess.check_output([dohle.binary(), '--version'], text=True).split()[1]


def test_version_and_size(engine, version):
    label, size = engine(
        'image',
        'inspect',
        '--format',
        '{{index .Config.Labels "org.opencontainers.image.version"}} {{.Size}}',
        f'{IMAGE}:{version}',
    ).split()
    assert label == version
    assert int(size) < 133_000_000


def test_size_of_our_own_files(engine):
    size = int(engine('run', '--rm', IMAGE, 'du', '-sb', '/opt/kafka').split()[0])
    assert size < 29_000_000
    with expected_failure('The program has grown to 28.4 MB'):
        assert size < 25_000_000


def test_health_checks_find_their_commands(engine):
    with engine.running(IMAGE) as node:
        assert engine.shell(node, 'id -u') == '1000'
        for tool in (
            '/opt/kafka/bin/kafka-topics.sh',
            '/opt/bitnami/kafka/bin/kafka-topics.sh',
            '/usr/bin/kafka-topics',
            '/bin/kafka-topics',
            'kafka-topics.sh',
        ):
            engine.shell(node, f'{tool} {LOCAL} --list')
        engine.shell(
            node,
            'nc -z localhost 9092; netstat -ltn | grep 9092; pgrep dohle; cub kafka-ready -b localhost:9092 1 60; dub wait localhost 9092 60',
        )


def test_variables_survive_sh_and_override_a_mounted_file(engine, tmp_path):
    (tmp_path / 'file').write_text('num.partitions=3\nlog.retention.hours=5\n')
    with engine.running(
        '-v',
        f'{tmp_path}/file:/mnt/shared/config/server.properties',
        '-e',
        'KAFKA_num.partitions=7',
        IMAGE,
        'sh',
        '-c',
        '/etc/confluent/docker/run',
    ) as node:
        assert 'num.partitions=7' in engine('logs', node) and 'log.retention.hours=5' in engine('logs', node)


@pytest.mark.parametrize(
    ('path', 'user'),
    [
        ('/var/lib/kafka/data', 1000),
        ('/bitnami', 1000),
        ('/bitnami/kafka', 1001),
        ('/kafka', 0),
        ('/tmp/kafka-logs', 1000),
        ('/tmp/kraft-combined-logs', 1000),
    ],
)
def test_volume_keeps_the_data(engine, request, path, user):
    volume = engine('volume', 'create')
    request.addfinalizer(lambda: engine('volume', 'rm', volume))
    arguments = '-v', f'{volume}:{path}', '--user', user, IMAGE
    with engine.running('-e', 'CLUSTER_ID=aaaaaaaaaaaaaaaaaaaaaQ', *arguments) as node:
        engine.shell(node, f'echo kept | kafka-console-producer {LOCAL} --topic t')
        engine('stop', node)
        assert engine('wait', node) == '0'
    with engine.running(*arguments) as node:
        assert 'kept' in engine.shell(node, CONSUME)
        assert 'aaaaaaaaaaaaaaaaaaaaaQ' in engine.shell(node, f'kafka-cluster cluster-id {LOCAL}')


def test_volume_of_another_user_is_reported(engine, tmp_path):
    tmp_path.chmod(0o555)
    with engine.running('-v', f'{tmp_path}:/var/lib/kafka/data', IMAGE, until='chown -R 1000') as node:
        assert engine('wait', node) == '1'


@pytest.mark.parametrize(
    ('variables', 'check'),
    [
        (
            'SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://localhost:9092',
            'cub sr-ready localhost 8081 60; curl -f localhost:8081/subjects',
        ),
        (
            'SCHEMA_REGISTRY_KAFKA_BROKERS=PLAINTEXT://localhost:9092',
            'cub sr-ready localhost 8081 60; wget -qO- http://127.0.0.1:8081/subjects',
        ),
        (
            'CONNECT_BOOTSTRAP_SERVERS=localhost:9092 CONNECT_REST_PORT=28083',
            'cub connect-ready localhost 28083 60; cub connect-ready localhost 8083 60',
        ),
        (
            'BOOTSTRAP_SERVERS=localhost:9092 CONFIG_STORAGE_TOPIC=mine',
            f'dub http-ready localhost:8083/health 60; kafka-topics {LOCAL} --list | grep -x mine',
        ),
    ],
)
def test_variables_select_the_program(engine, variables, check):
    with (
        engine.running(IMAGE) as node,
        engine.running(
            '--network', f'container:{node}', *(f'--env={each}' for each in variables.split()), IMAGE, until=''
        ),
    ):
        engine.shell(node, check)


def test_debezium_entry_point_starts_a_worker(engine):
    variables = '--env=BOOTSTRAP_SERVERS=localhost:9092', '--env=CONFIG_STORAGE_TOPIC=mine'
    with (
        engine.running(IMAGE) as node,
        engine.running('--network', f'container:{node}', *variables, IMAGE, '/docker-entrypoint.sh', 'start', until=''),
    ):
        engine.shell(node, 'cub connect-ready localhost 8083 60')


@pytest.fixture
def testcontainers(engine, sandbox):
    """Runs a program that starts the image. For each broker, it calls the command in ROUND_TRIP with the published address."""
    script = sandbox.directory / 'round-trip'
    script.write_text(
        f'#!/bin/sh\necho delivered | {dohle.binary()} console-producer --bootstrap-server $1 --topic t &&\n'
        f'{dohle.binary()} console-consumer --bootstrap-server $1 --topic t --from-beginning --max-messages 1\n'
    )
    script.chmod(0o755)
    # Ryuk and the startup checks would pull other images.
    variables = {
        'ROUND_TRIP': str(script),
        'TESTCONTAINERS_RYUK_DISABLED': 'true',
        'TESTCONTAINERS_CHECKS_DISABLE': 'true',
        'HOME': str(sandbox.directory),
        'TESTCONTAINERS_HOST_OVERRIDE': '127.0.0.1',
        'TESTCONTAINERS_CONNECTION_MODE': 'docker_host',
    }
    if engine.program == 'podman':
        api = sandbox.directory / 'podman.sock'
        variables['DOCKER_HOST'] = f'unix://{api}'
        sandbox.spawn('podman', ['podman', 'system', 'service', '--time=0', variables['DOCKER_HOST']]).wait_until(
            api.exists
        )
    engine('tag', IMAGE, f'{IMAGE}:8.0.0')
    sandbox.timeout_s = 300

    def containers():
        return set(
            engine(
                'ps', '--all', '--quiet', '--filter', 'label=org.testcontainers=true', '--filter', f'ancestor={IMAGE}'
            ).split()
        )

    before = containers()
    yield lambda *command, **more: sandbox.run(command, env=os.environ | variables | more).split().count('delivered')
    # Without Ryuk, a container that failed to start remains, and its forwarding rules take ports away from later tests.
    for name in containers() - before:
        engine('rm', '--force', '--volumes', name, check=False)


def test_starts_as_testcontainers_for_go_starts_it(engine, sandbox):
    """That module copies a script into a waiting container, and the script edits and calls the scripts of Confluent's image."""
    address, script, target = (
        f'127.0.0.1:{sandbox.reserve_port()}',
        sandbox.directory / 'start.sh',
        '/usr/sbin/testcontainers_start.sh',
    )
    script.write_text(f"""source /etc/confluent/docker/bash-config
export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://{address},BROKER://localhost:9092
sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties' >> /etc/confluent/docker/configure
echo '' > /etc/confluent/docker/ensure
/etc/confluent/docker/configure
/etc/confluent/docker/launch
""")
    script.chmod(0o755)
    variables = {
        'LISTENERS': 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094',
        'INTER_BROKER_LISTENER_NAME': 'BROKER',
        'LISTENER_SECURITY_PROTOCOL_MAP': 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
        'BROKER_ID': 1,
        'NODE_ID': 1,
        'PROCESS_ROLES': 'broker,controller',
        'CONTROLLER_LISTENER_NAMES': 'CONTROLLER',
        'CONTROLLER_QUORUM_VOTERS': '1@localhost:9094',
        'OFFSETS_TOPIC_REPLICATION_FACTOR': 1,
        'OFFSETS_TOPIC_NUM_PARTITIONS': 1,
        'LOG_FLUSH_INTERVAL_MESSAGES': 2**63 - 1,
        'GROUP_INITIAL_REBALANCE_DELAY_MS': 0,
    }
    with engine.running(
        '-p',
        f'{address}:9093',
        '--entrypoint',
        'sh',
        *(f'--env=KAFKA_{name}={value}' for name, value in variables.items()),
        IMAGE,
        '-c',
        f'while [ ! -f {target} ]; do sleep 0.1; done; bash {target}',
        until='',
    ) as node:
        engine('cp', script, f'{node}:{target}')
        eventually(lambda: engine('logs', node), lambda log: 'Transitioning from RECOVERY to RUNNING' in log)
        topic = '--bootstrap-server', address, '--topic', 't'
        sandbox.run([dohle.binary(), 'console-producer', *topic], input='delivered\n')
        assert 'delivered' in sandbox.run(
            [dohle.binary(), 'console-consumer', *topic, '--from-beginning', '--group', 'g', '--max-messages', 1]
        )


def test_testcontainers_for_python(testcontainers):
    assert (
        testcontainers(
            python_with('testcontainers-python', CLIENTS / 'requirements.txt'), CLIENTS / 'start_brokers.py', IMAGE
        )
        == 2
    )


def test_testcontainers_for_java(testcontainers, tmp_path):
    assert (
        testcontainers(
            *JAVA, f'-Duser.home={tmp_path}', '-cp', jars('testcontainers') / '*', CLIENTS / 'StartBrokers.java', IMAGE
        )
        == 3
    )


@pytest.mark.requires('node', 'npm')
def test_testcontainers_for_node(testcontainers, version):
    modules = ROOT / 'build/testcontainers-node/node_modules'
    if not (modules / '.package-lock.json').exists():
        subprocess.run(
            [
                'npm',
                'install',
                '--prefix',
                modules.parent,
                '--ignore-scripts',
                '@testcontainers/kafka@12.2.0',
                'testcontainers@12.2.0',
            ],
            check=True,
        )
    assert (
        testcontainers(
            'node', CLIENTS / 'start_brokers.cjs', f'{IMAGE}:{version}', f'{IMAGE}:8.0.0', NODE_PATH=str(modules)
        )
        == 2
    )
