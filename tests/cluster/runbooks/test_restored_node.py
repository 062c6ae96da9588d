"""One restored broker: incomplete copies, a skipped `dohle restore-disks`, and Apache Kafka on its directory."""

import shutil

import dohle
import pytest
from confluent_kafka import KafkaException, Producer
from fixtures import WAIT_S
from fixtures.kafka import ONE_REPLICA
from fixtures.manual_nodes import stop_nodes
from fixtures.probes import failure_of
from fixtures.programs import JAVA, jars


def commit(broker, value):
    producer = Producer({**broker.client_config(), 'transactional.id': 'shop', 'log_level': 0})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce('payments', value)
    producer.commit_transaction(WAIT_S)


def committed(broker, count):
    return broker.run(
        'console-consumer',
        '--topic',
        'payments',
        '--partition',
        0,
        '--offset',
        0,
        '--max-messages',
        count,
        '--isolation-level',
        'read_committed',
    ).split()


@pytest.fixture
def payments(shards):
    with dohle.Broker(shards=shards, settings={**ONE_REPLICA, 'transaction.state.log.num.partitions': 1}) as broker:
        broker.run('topics', '--create', '--topic', 'payments')
        commit(broker, 'first')
        yield broker


def test_reused_producer_epoch_is_rejected_without_the_step(payments):
    [node] = payments.nodes
    log, copy = node.log_dirs[0] / '__transaction_state-0', node.directory / 'copy'
    stop_nodes(node)
    shutil.copytree(log, copy)
    node.start()
    commit(payments, 'second')
    assert committed(payments, 2) == ['first', 'second']
    stop_nodes(node)
    shutil.rmtree(log)
    copy.rename(log)
    node.start()
    with pytest.raises(KafkaException):
        commit(payments, 'third')
    commit(payments, 'fourth')
    assert committed(payments, 3) == ['first', 'second', 'fourth']


@pytest.mark.parametrize('lost', [0, 1])
def test_directory_without_a_copy_must_be_formatted(lost):
    """The first directory has the metadata log."""
    with dohle.Cluster(brokers=1, controllers=1, log_dirs=2) as cluster:
        node = cluster.nodes[0]
        stop_nodes(node)
        shutil.rmtree(node.log_dirs[lost])
        node.log_dirs[lost].mkdir()
        command = [dohle.binary(), 'restore-disks', '--config', node.config_file]
        assert 'holds no copy' in failure_of(cluster.sandbox.run, command)
        cluster.sandbox.run(
            [
                dohle.binary(),
                'storage',
                'format',
                '-t',
                cluster.cluster_id,
                '-c',
                node.config_file,
                '--ignore-formatted',
            ]
        )
        cluster.sandbox.run([*command, '--accept-damage'])
        node.start()


@pytest.mark.long
@pytest.mark.parametrize('is_applied', [True, False])
def test_kafka_starts_on_a_restored_directory(payments, is_applied):
    [node] = payments.nodes
    stop_nodes(node)
    payments.sandbox.run([dohle.binary(), 'restore-disks', '--config', node.config_file])
    if is_applied:
        node.start()
        assert 'transaction.min.producer.id' in payments.run(
            'configs', '--describe', '--entity-type', 'brokers', '--entity-default'
        )
        stop_nodes(node)
    kafka = payments.sandbox.spawn(
        'kafka',
        [*JAVA, '-Xmx400m', '-cp', jars('libs') / '*', 'kafka.Kafka', node.config_file],
        cwd=payments.sandbox.directory,
    )
    kafka.wait_until(lambda: payments.run('topics', '--list'))
    payments.run(
        'configs',
        '--alter',
        '--entity-type',
        'brokers',
        '--entity-default',
        '--add-config',
        'log.retention.ms=86400000',
    )
    commit(payments, 'second')
    assert committed(payments, 2) == ['first', 'second']
    kafka.stop()
    node.start()
    commit(payments, 'third')
    assert committed(payments, 3) == ['first', 'second', 'third']
