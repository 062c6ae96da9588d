"""Groups with librdkafka's default, auto.offset.reset=latest, skip no record after their topic has changed."""

import shutil

import dohle
import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from fixtures import eventually
from fixtures.manual_nodes import start_nodes, stop_nodes
from fixtures.outcomes import WAIT_S
from fixtures.probes import partitions, wait_until_in_sync


def write(cluster, partition, values):
    producer = Producer(cluster.client_config())
    errors = []
    for value in values:
        producer.produce('orders', str(value), partition=partition, on_delivery=lambda error, _: errors.append(error))
    producer.flush(WAIT_S)
    assert errors == [None] * len(values)


def member_of(cluster, group, protocol='classic'):
    settings = {'group.id': group, 'group.protocol': protocol, 'topic.metadata.refresh.interval.ms': 2000}
    consumer = Consumer({**cluster.client_config(), **settings})
    consumer.subscribe(['orders'])
    return consumer


def read_until(consumer, last):
    """The values from the added partition 2, or from a quiet old one, up to `last`."""
    values = []

    def poll():
        values.extend(each.value().decode() for each in consumer.consume(100, 0.2) if each.partition() > 0)
        return last in values

    eventually(poll)
    return values


def commit_on_first_partition(cluster, consumer):
    def has_read():
        write(cluster, 0, ['old'])
        return consumer.consume(100, 0.5)

    eventually(has_read)
    consumer.commit(asynchronous=False)


def commit(cluster, group, offset):
    """Without a leader epoch, as from a client that cannot detect a truncation."""
    consumer = Consumer({**cluster.client_config(), 'group.id': group})
    consumer.commit(offsets=[TopicPartition('orders', 0, offset)], asynchronous=False)
    consumer.close()


def committed(cluster, group):
    consumer = Consumer({**cluster.client_config(), 'group.id': group})
    [found] = consumer.committed([TopicPartition('orders', 0)], WAIT_S)
    consumer.close()
    return found.offset


@pytest.mark.parametrize('protocol', ['classic', 'consumer'])
def test_added_partition_is_read_from_its_start(dohle_cluster, protocol):
    cluster = dohle_cluster
    cluster.run('topics', '--create', '--topic', 'orders', '--partitions', 2)
    write(cluster, 1, ['history'])
    running, stopped = (member_of(cluster, group, protocol) for group in ('running', 'stopped'))
    for consumer in (running, stopped):
        commit_on_first_partition(cluster, consumer)
    stopped.close()

    # The coordinator of the stopped group misses the growth, and its successor must make up for it.
    admin = AdminClient(cluster.client_config())
    coordinator = cluster.nodes[admin.describe_consumer_groups(['stopped'])['stopped'].result(WAIT_S).coordinator.id]
    coordinator.pause()
    others = ','.join(node.addresses['PLAINTEXT'] for node in cluster.nodes if node is not coordinator)
    assignment = ':'.join(str(node.id) for node in cluster.nodes)
    grow = ['--alter', '--topic', 'orders', '--partitions', 3, '--replica-assignment', ','.join([assignment] * 3)]
    command = [dohle.binary(), 'topics', '--bootstrap-server', others, *grow]
    try:
        cluster.sandbox.run(command)
    except dohle.CommandError as error:  # The paused node was the active controller, and now another one is.
        assert 'took longer than its timeout' in str(error)
        cluster.sandbox.run(command)
    coordinator.kill()
    coordinator.start()

    write(cluster, 2, ['first', 'second'])
    assert read_until(running, 'second') == ['first', 'second']
    running.close()
    restarted = member_of(cluster, 'stopped', protocol)
    assert read_until(restarted, 'second') == ['first', 'second']
    restarted.close()


def test_group_is_moved_back_after_an_unclean_election(dohle_cluster):
    cluster = dohle_cluster
    stale, leader, _ = cluster.nodes
    settings = ['--config', 'unclean.leader.election.enable=true', '--config', 'min.insync.replicas=1']
    cluster.run('topics', '--create', '--topic', 'orders', '--replica-assignment', '1:0', *settings)
    write(cluster, 0, range(10))
    commit(cluster, 'behind', 5)
    wait_until_in_sync(cluster)
    stop_nodes(stale)
    write(cluster, 0, range(10, 40))
    groups = [f'ahead-{number}' for number in range(4)]  # with different coordinators
    for group in groups:
        commit(cluster, group, 30)
    for group in 'with-epoch', 'connect-sink':
        reader = Consumer({**cluster.client_config(), 'group.id': group, 'enable.auto.commit': False})
        reader.assign([TopicPartition('orders', 0, 29)])
        reader.commit(reader.poll(WAIT_S), asynchronous=False)
        reader.close()
    stop_nodes(leader)
    start_nodes(stale)
    eventually(lambda: [each.leader for each in partitions(stale.addresses['PLAINTEXT'], 'orders')] == [stale.id])
    leader.start()
    write(cluster, 0, range(100, 150))
    assert [committed(cluster, group) for group in [*groups, 'behind']] == [10, 10, 10, 10, 5]
    assert committed(cluster, 'connect-sink') == 30
    resumed = member_of(cluster, 'with-epoch')
    assert eventually(lambda: resumed.consume(1, 1))[0].value() == b'100'
    resumed.close()


def test_group_is_moved_back_by_a_coordinator_that_was_down_during_the_election():
    settings = {'offsets.topic.num.partitions': 3}
    with dohle.Cluster(brokers=3, controllers=1, settings=settings) as cluster:
        stale, *others = [node for node in cluster.nodes if 'broker' in node.roles]
        assignment = ':'.join(str(node.id) for node in [*others, stale])
        unclean = ['--config', 'unclean.leader.election.enable=true']
        cluster.run('topics', '--create', '--topic', 'orders', '--replica-assignment', assignment, *unclean)
        write(cluster, 0, range(10))
        commit(cluster, 'behind', 5)
        eventually(lambda: len(partitions(stale.addresses['PLAINTEXT'], 'orders')[0].isrs) == 3)
        stop_nodes(stale)
        write(cluster, 0, range(10, 40))
        commit(cluster, 'ahead', 30)
        stop_nodes(*others)
        start_nodes(stale)
        eventually(lambda: [each.leader for each in partitions(stale.addresses['PLAINTEXT'], 'orders')] == [stale.id])
        start_nodes(*others)
        write(cluster, 0, range(100, 150))
        assert [committed(cluster, group) for group in ('ahead', 'behind')] == [10, 5]


def test_groups_are_moved_back_after_a_restore_of_disks(dohle_broker):
    def share(count):
        options = ['--topic', 'orders', '--group', 'workers', '--max-messages', count]
        return [int(each) for each in dohle_broker.run('console-share-consumer', *options).split()]

    dohle_broker.run('configs', '--alter', '--group', 'workers', '--add-config', 'share.auto.offset.reset=earliest')
    [node] = dohle_broker.nodes
    log, copy = node.log_dirs[0] / 'orders-0', node.directory / 'copy'
    write(dohle_broker, 0, range(10))
    node.stop()
    shutil.copytree(log, copy)
    node.start()
    write(dohle_broker, 0, range(10, 40))
    commit(dohle_broker, 'ahead', 30)
    assert share(40) == [*range(40)]
    node.stop()
    shutil.rmtree(log)
    shutil.move(copy, log)
    dohle_broker.sandbox.run([dohle.binary(), 'restore-disks', '--config', node.config_file, '--accept-damage'])
    node.start()
    write(dohle_broker, 0, range(100, 150))
    assert committed(dohle_broker, 'ahead') == 10
    assert share(5) == [*range(100, 105)]

    commit(dohle_broker, 'ahead', 50)
    node.stop()
    node.start()
    assert committed(dohle_broker, 'ahead') == 50
