"""Both routes from a cluster that uses ZooKeeper, as docs/MIGRATING.md describes them."""

import socket

import dohle
import pytest
from fixtures import eventually
from fixtures.probes import failure_of, metadata, outcome_of, retried

from . import nodes
from .traffic import Traffic

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.requires('java')]

BRIDGE_RELEASE = '3.9.1'
QUORUM_SETTINGS = ('controller.quorum.voters', 'controller.listener.names')
MIGRATION, POST_MIGRATION = 1, 3


def start_with_zookeeper(cluster, release):
    """Starts ZooKeeper and the brokers, and returns the address of ZooKeeper."""
    sandbox, port = cluster.sandbox, cluster.sandbox.reserve_port()
    settings = {'dataDir': sandbox.directory / 'zookeeper', 'clientPortAddress': '127.0.0.1', 'clientPort': port}
    file = cluster.properties_file({**settings, 'admin.enableServer': False})
    main = ['-Dzookeeper.jmx.log4j.disable=true', 'org.apache.zookeeper.server.ZooKeeperServerMain']
    zookeeper = sandbox.spawn('zookeeper', nodes.java(BRIDGE_RELEASE, *main, file))
    zookeeper.wait_until(lambda: socket.create_connection(('127.0.0.1', port)))
    for node in nodes.brokers_of(cluster):
        node.settings |= dict.fromkeys(('process.roles', 'node.id', *QUORUM_SETTINGS))
        node.settings |= {'broker.id': node.id, 'zookeeper.connect': f'127.0.0.1:{port}'}
        nodes.use_kafka(node, release)
        node.start(wait=False)
    nodes.wait_for_brokers(cluster)
    return f'127.0.0.1:{port}'


def restart_with(cluster, node, settings):
    nodes.stop(node)
    nodes.use_kafka(node, BRIDGE_RELEASE)
    node.settings = dict(settings)
    node.start(wait=False)
    nodes.wait_for_brokers(cluster)


def wait_for_migration_state(cluster, state):
    segment = cluster.nodes[-1].log_dirs[0] / '__cluster_metadata-0' / f'{0:020}.log'
    dump = [dohle.binary(), 'dump-log', '--cluster-metadata-decoder', '--files', segment]
    eventually(lambda: f'"zkMigrationState":{state}' in outcome_of(cluster.sandbox.run, dump)[1])


def migrate_to_kraft(cluster, zookeeper, kraft_settings):
    controllers = cluster.nodes[cluster.brokers :]
    migrating = {'zookeeper.metadata.migration.enable': True, 'zookeeper.connect': zookeeper}
    cluster.cluster_id = metadata(cluster.bootstrap_servers).cluster_id
    for node in controllers:
        node.settings |= migrating | {
            'inter.broker.listener.name': 'PLAINTEXT',
            'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
        }
        nodes.use_kafka(node, BRIDGE_RELEASE)
        nodes.format_node(cluster, node, BRIDGE_RELEASE)
        node.start(wait=False)
    for node in nodes.brokers_of(cluster):
        quorum = {key: kraft_settings[node][key] for key in QUORUM_SETTINGS}
        restart_with(cluster, node, node.settings | migrating | quorum | {'inter.broker.protocol.version': '3.9'})
    wait_for_migration_state(cluster, MIGRATION)
    first = cluster.nodes[0]
    first.stop()
    assert 'belongs to a ZooKeeper' in failure_of(cluster.sandbox.run, [dohle.binary(), 'doctor', *first.log_dirs])
    for node in cluster.nodes:  # the brokers come first
        restart_with(cluster, node, kraft_settings[node])
    wait_for_migration_state(cluster, POST_MIGRATION)


def test_migration_to_kraft_then_takeover_and_rollback(shards):
    with nodes.unformatted_cluster(shards=shards, controllers=1) as cluster:
        kraft_settings = {node: dict(node.settings) for node in cluster.nodes}
        zookeeper = start_with_zookeeper(cluster, BRIDGE_RELEASE)
        with Traffic(cluster) as traffic:
            with traffic.running():
                assert 'the cluster uses ZooKeeper' in cluster.run('doctor', '--migration')
            migrate_to_kraft(cluster, zookeeper, kraft_settings)
            assert 'Stop and start: open' in cluster.run('doctor', '--migration')
            for target in (None, BRIDGE_RELEASE):
                for node in nodes.active_controller_last(cluster, cluster.nodes):
                    with traffic.running():
                        nodes.replace(cluster, node, target)
            retried(cluster.run, 'topics', '--create', '--if-not-exists', '--topic', 'after-rollback')
            assert all(node.is_running for node in cluster.nodes)


def consume(cluster, topic, count, *options):
    limits = ['--from-beginning', '--max-messages', count, '--isolation-level', 'read_committed']
    return cluster.run('console-consumer', '--topic', topic, *limits, *options).split()


@pytest.mark.parametrize('options', [[], ['--keep-offsets']], ids=['translated', 'kept'])
def test_mirror_from_kafka_2_8(shards, options):
    with nodes.unformatted_cluster(brokers=1, controllers=1) as old, dohle.Broker(shards=shards) as new:
        start_with_zookeeper(old, '2.8.2')
        with Traffic(old) as traffic:
            for _ in range(3):
                with traffic.running():
                    pass
        values = [str(number) for number in range(100)]
        old.run('topics', '--create', '--topic', 'orders')
        old.run('console-producer', '--topic', 'orders', input='\n'.join(values) + '\n')
        assert consume(old, 'orders', 40, '--group', 'billing') == values[:40]

        old.run('topics', '--create', '--topic', 'legacy', '--config', 'message.format.version=0.10.2')
        old.run(
            'console-producer', '--topic', 'legacy', '--command-property', 'enable.idempotence=false', input='a\nb\n'
        )
        report = old.run('doctor', '--migration')
        for line in ('Stop and start: closed', 'Mirror: open', 'message.format.version=0.10.2', 'Fetch below v4'):
            assert line in report

        command = [dohle.binary(), 'mirror', '--from', old.bootstrap_servers, '--to', new.bootstrap_servers]
        command += ['--exclude-configs', 'message.format.version', '--accept', 'setting:message.format.version']
        command += ['--accept', 'offsets']
        mirror = new.sandbox.spawn('mirror', [*command, *options])
        mirror.wait_until(lambda: 'it is safe to switch clients' in mirror.log or 'run --promote' in mirror.log)
        assert mirror.stop() == 0
        if options or 'run --promote' in mirror.log:
            new.sandbox.run([*command, '--promote'])
        assert consume(new, 'legacy', 2) == ['a', 'b']
        assert consume(new, 'orders', 100) == values
        assert consume(new, 'orders', 60, '--group', 'billing') == values[40:]
        assert sorted(consume(new, 'stream-1', 9)) == sorted(['1', '2', '4'] * 3)
