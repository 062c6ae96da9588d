"""Brokers that are configured for ZooKeeper, beside a real one."""

import re
import socket
import uuid

import dohle
import pytest
import requests
from fixtures import JAVA, jars

from .scripts import Container, login


@pytest.fixture(scope='module')
def zookeeper():
    with dohle.Sandbox() as sandbox:
        port, config = sandbox.reserve_port(), sandbox.directory / 'zoo.cfg'
        config.write_text(
            f'clientPortAddress=127.0.0.1\nclientPort={port}\ndataDir={sandbox.directory}\ntickTime=500\nadmin.enableServer=false\n'
        )
        server = sandbox.spawn(
            'zookeeper', [*JAVA, '-cp', jars('3.9.1') / '*', 'org.apache.zookeeper.server.ZooKeeperServerMain', config]
        )
        server.wait_until(lambda: socket.create_connection(('127.0.0.1', port)).close() is None)
        yield f'127.0.0.1:{port}'


@pytest.fixture
def legacy(zookeeper):
    return {'KAFKA_ZOOKEEPER_CONNECT': f'{zookeeper}/{uuid.uuid4()}'}


def test_single_broker_runs_and_is_found_through_zookeeper(container, sandbox, legacy):
    node = container.start(legacy | {'KAFKA_BROKER_ID': 42})
    assert 'ZooKeeper is unused' in node.log and '[KafkaServer id=42] started' in node.log
    other, connect = Container(sandbox), legacy['KAFKA_ZOOKEEPER_CONNECT']
    sandbox.run(
        [
            (other.scripts / 'zookeeper-option').rename(other.root / 'kafka-topics.sh'),
            '--create',
            '--zookeeper',
            connect,
            '--topic',
            'orders',
        ]
    )
    registry = other.spawn(
        {'SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL': connect, 'SCHEMA_REGISTRY_LISTENERS': f'http://{other.address}'}
    )
    registry.wait_until(lambda: requests.get(f'http://{other.address}/subjects', timeout=60).ok)
    assert {'orders', '_schemas'} <= set(container.tool('topics', '--list').split())


def test_restarted_broker_is_not_taken_for_a_second_one(legacy):
    for _ in range(2):
        with dohle.Sandbox() as sandbox:
            Container(sandbox).start(legacy)


def test_second_broker_stops_with_lines_that_form_a_cluster(sandbox, legacy):
    first, second = Container(sandbox), Container(sandbox)
    running = first.start(legacy | {'KAFKA_BROKER_ID': 1})
    message = second.rejection(legacy | {'KAFKA_BROKER_ID': 2})
    assert f'the broker {first.address} has the same zookeeper.connect' in message and not second.data.exists()
    running.stop()

    def advised(container, node_id):
        lines = message.replace(second.address, container.address).replace('//:19190', f'//{container.controller}')
        return dict(re.findall(r'^  (\w+)=(.*)', lines, re.M)) | {
            'CLUSTER_ID': 'aaaaaaaaaaaaaaaaaaaaaQ',
            'KAFKA_NODE_ID': node_id,
            'KAFKA_CONTROLLER_QUORUM_VOTERS': f'1@{first.controller},2@{second.controller}',
        }

    assert 'holds a single-node cluster' in first.rejection(advised(first, 1))
    first.spawn(advised(first, 1) | {'KAFKA_LOG_DIRS': first.root / 'empty'})
    second.start(advised(second, 2))
    sandbox.run([first.scripts / 'cub', 'kafka-ready', '-b', first.address, 2, 60])


def test_broker_stops_when_a_kafka_broker_registers(container, sandbox, zookeeper):
    node = container.start({'KAFKA_ZOOKEEPER_CONNECT': zookeeper})
    sandbox.run(
        [
            *JAVA,
            '-cp',
            jars('3.9.1') / '*',
            'org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka',
            '-server',
            zookeeper,
        ],
        input='create /brokers\ncreate /brokers/ids\ncreate /brokers/ids/2\nquit\n',
    )
    node.wait()
    assert 'a running Apache Kafka broker has the same zookeeper.connect' in node.log


def test_unreachable_zookeeper_gives_a_warning(container, sandbox):
    assert (
        'each is a separate cluster'
        in container.start({'KAFKA_ZOOKEEPER_CONNECT': f'localhost:{sandbox.reserve_port()}'}).log
    )


@pytest.mark.parametrize('prefix', ['KAFKA_', 'KAFKA_CFG_'])
def test_replication_factor_reveals_a_cluster(container, zookeeper, prefix):
    assert f'  {prefix}PROCESS_ROLES=' in container.rejection(
        {f'{prefix}ZOOKEEPER_CONNECT': zookeeper, f'{prefix}OFFSETS_TOPIC_REPLICATION_FACTOR': 3}
    )


@pytest.mark.parametrize(
    ('name', 'has_variable'),
    [('meta.properties', True), ('meta.properties', False), ('replication-offset-checkpoint', True)],
)
def test_zookeeper_era_data_is_not_touched(container, legacy, name, has_variable):
    content = 'version=0\nbroker.id=1\n'
    container.write(container.data / name, content)
    assert 'has the data of a ZooKeeper cluster' in container.rejection(legacy if has_variable else {})
    assert {path.name: path.read_text() for path in container.data.iterdir()} == {name: content}


def test_zookeeper_authorizer_still_denies(container, legacy):
    container.start(
        legacy
        | {
            'KAFKA_CFG_LISTENERS': f'SASL_PLAINTEXT://{container.address}',
            'KAFKA_CFG_SECURITY_INTER_BROKER_PROTOCOL': 'SASL_PLAINTEXT',
            'KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL': 'PLAIN',
            'KAFKA_CLIENT_USERS': 'admin,guest',
            'KAFKA_CLIENT_PASSWORDS': 'a,b',
            'KAFKA_CFG_AUTHORIZER_CLASS_NAME': 'kafka.security.authorizer.AclAuthorizer',
            'KAFKA_CFG_SUPER_USERS': 'User:admin',
        }
    )
    container.tool('topics', '--create', '--topic', 'a', settings=login('PLAIN', 'admin', 'a'))
    with pytest.raises(dohle.CommandError, match='Authorization'):
        container.tool('topics', '--create', '--topic', 'b', settings=login('PLAIN', 'guest', 'b'))
