"""A cluster whose nodes run either a release of Apache Kafka or Dohle, on the same settings and directories."""

import contextlib
import os
import shutil
import time

import dohle
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from fixtures import JAVA, eventually, jars
from fixtures.manual_nodes import FormattedCluster, start_nodes
from fixtures.probes import active_controller, outcome_of, partitions, retried

from . import secured

RELEASES = ('3.9.1', '4.0.1', '4.1.2', '4.2.1', '4.3.1')

# Fewer threads and less background work for the JVMs. Frequent snapshots make each program load the other's.
SETTINGS = {
    'auto.create.topics.enable': False,
    'background.threads': 2,
    'controller.quorum.fetch.timeout.ms': 6000,  # on a busy machine, a JVM can stall for longer than the default
    'controller.quorum.request.timeout.ms': 10_000,
    'initial.broker.registration.timeout.ms': 600_000,
    'log.cleaner.dedupe.buffer.size': 2 << 20,
    'metadata.log.max.record.bytes.between.snapshots': 4096,
    'num.io.threads': 2,
    'num.network.threads': 1,
    'offsets.topic.num.partitions': 3,
    'replica.fetch.backoff.ms': 200,
    'replica.fetch.wait.max.ms': 2000,
    'share.coordinator.state.topic.num.partitions': 3,
    'transaction.state.log.num.partitions': 3,
}


def class_archive(release):
    """Makes the JVMs start faster. A node writes it when it stops, and a JVM ignores an outdated one."""
    return jars(release).with_name(f'{release}.jsa')


def java(release, *arguments):
    quick = ['-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote', '-XX:-UsePerfData']
    quick += ['-XX:CompileThresholdScaling=5', '-Xmn24m', '-XX:MetaspaceSize=128m']
    if class_archive(release).exists():
        quick.append(f'-XX:SharedArchiveFile={class_archive(release)}')
    logging = ['-Dorg.slf4j.simpleLogger.defaultLogLevel=error', '-cp', f'{jars(release)}/*:{jars("logging")}/*']
    return [*JAVA, *quick, '-Xms200m', '-Xmx400m', *logging, *arguments]


def use_kafka(node, release):
    # Writing the archive pays off only in the cases with dedicated controllers, which start most JVMs.
    writes_archive = node.id == 0 and 'controller' not in node.roles and not class_archive(release).exists()
    options = [f'-XX:ArchiveClassesAtExit={node.directory}/{release}.jsa', '-Xlog:disable'] if writes_archive else []
    node.command = java(release, *options, 'kafka.Kafka', node.config_file)


def stop(node):
    assert node.stop() == (143 if runs_kafka(node) else 0)
    for archive in node.directory.glob('*.jsa'):
        target = class_archive(archive.stem)
        shutil.move(archive, target.with_suffix(f'.{os.getpid()}')).replace(target)


def runs_kafka(node):
    return 'kafka.Kafka' in node.command


def has_metadata_records(node):
    return any(segment.stat().st_size for segment in node.directory.glob('*/__cluster_metadata-0/*.log'))


def brokers_of(cluster):
    return cluster.nodes[: cluster.brokers]


@contextlib.contextmanager
def unformatted_cluster(*, static_quorum=True, settings=None, **layout):
    with FormattedCluster(settings=SETTINGS | (settings or {}), timeout_s=600, **layout) as cluster:
        voters = [f'{node.id}@{node.addresses["CONTROLLER"]}' for node in cluster.nodes if 'controller' in node.roles]
        for node in cluster.nodes:
            # A new controller of Kafka 4.1 or later stores its own value for all brokers.
            node.settings.setdefault('min.insync.replicas', cluster.nodes[0].settings['min.insync.replicas'])
            # Kafka takes this default from the controller alone.
            node.settings.setdefault(
                'default.replication.factor', cluster.nodes[0].settings['default.replication.factor']
            )
            for directory in node.log_dirs:
                shutil.rmtree(directory)
            if static_quorum:
                node.settings |= {'controller.quorum.bootstrap.servers': None, 'controller.quorum.voters': voters}
        yield cluster


def format_node(cluster, node, release, metadata_version=None):
    tool = java(release, 'kafka.tools.StorageTool') if runs_kafka(node) else [dohle.binary(), 'storage']
    options = [f'--cluster-id={cluster.cluster_id}', '--release-version', metadata_version or release[:3]]
    if secured.is_secured(cluster):
        options += secured.format_options(cluster)
    if 'controller' in node.roles and 'controller.quorum.voters' not in node.settings:
        controllers = [each for each in cluster.nodes if 'controller' in each.roles]
        voters = [f'{each.id}@{each.addresses["CONTROLLER"]}:{each.id:A<22}' for each in controllers]
        options += ['--initial-controllers', ','.join(voters)]
    cluster.sandbox.run([*tool, 'format', *options, '-c', cluster.properties_file(node.settings)])


def wait_for_brokers(cluster):
    """Waits until every broker knows all the others, and reports full ISRs."""

    def is_ready(node):
        client = {'bootstrap.servers': node.addresses['PLAINTEXT'], 'log_level': 0, 'reconnect.backoff.max.ms': 200}
        try:
            known = AdminClient(client).list_topics(timeout=10)
            states = [each for topic in known.topics.values() for each in topic.partitions.values()]
            lagging = sum(each.leader < 0 or set(each.isrs) != set(each.replicas) for each in states)
            if len(known.brokers) == cluster.brokers and not lagging:
                return True
            problem = f'it knows the brokers {list(known.brokers)}, and {lagging} partitions are not in sync'
        except KafkaException as error:
            problem = str(error)
        time.sleep(0.2)  # frequent connections would slow down the JVMs
        raise OSError(problem)  # wait_until() retries, and reports the last one

    for node in brokers_of(cluster):
        node.wait_until(lambda: is_ready(node), watch=[each for each in cluster.nodes if each.is_running])


def elect_preferred_leaders(cluster):
    """Gives every broker its coordinators back, so that it must load what the others have written."""

    def elect():
        outcome_of(cluster.run, 'leader-election', '--election-type', 'preferred', '--all-topic-partitions')
        return all(each.leader == each.replicas[0] for each in partitions(cluster.bootstrap_servers))

    eventually(elect)


def stop_safely(cluster, node):
    if 'broker' in node.roles or cluster.controllers > 1:  # it is never safe to stop the only controller
        cluster.run('safe-to-stop', '--node-id', node.id, '--wait', 200)
    stop(node)


def replace(cluster, node, release=None, while_stopped=None):
    """Follows docs/MIGRATING.md. The node then runs Kafka `release`, or else Dohle."""
    print(f'{time.strftime("%T")} replacing {node.name} with {release or "Dohle"}')
    stop_safely(cluster, node)
    if while_stopped:
        while_stopped(cluster)
    if release:
        use_kafka(node, release)
    else:
        cluster.sandbox.run([dohle.binary(), 'doctor', *node.log_dirs])
        node.command = [dohle.binary(), 'server', node.config_file]
    node.start(wait=False)
    wait_for_brokers(cluster)
    elect_preferred_leaders(cluster)


def make_kafka_the_active_controller(cluster):
    """Dohle wins an open election. Here the voter that stops first misses a record, so that only Kafka can win."""
    if runs_kafka(active_controller(cluster)):
        return
    follower, leader = active_controller_last(cluster, [node for node in cluster.nodes if not runs_kafka(node)])
    assert follower.stop() == 0
    assert leader.stop() == 0
    start_nodes(follower)
    start_nodes(leader)
    wait_for_brokers(cluster)


def active_controller_last(cluster, nodes):
    active = active_controller(cluster)
    return sorted(nodes, key=lambda node: node is active)


def finalized_features(cluster):
    rows = [line.split() for line in retried(cluster.run, 'features', 'describe').splitlines()]
    levels = {row[1]: row[row.index('FinalizedVersionLevel:') + 1] for row in rows}
    return {name: level for name, level in levels.items() if level != '0'}
