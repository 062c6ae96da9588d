"""Forming a cluster and raising its features never weakens durability silently. These cases need no Kafka."""

import contextlib
import re
import shlex
import shutil

import dohle
import pytest
from fixtures import eventually
from fixtures.manual_nodes import start_nodes
from fixtures.probes import failure_of, outcome_of, partitions, request, retried

from . import nodes

pytestmark = pytest.mark.shards(1)


@contextlib.contextmanager
def cluster_at(metadata_version, min_isrs=(2, 2), **layout):
    """One dedicated controller whose file has no min.insync.replicas, and a broker for each of `min_isrs`."""
    with nodes.unformatted_cluster(brokers=len(min_isrs), controllers=1, **layout) as cluster:
        for node, min_isr in zip(cluster.nodes, [*min_isrs, None], strict=True):
            node.settings['min.insync.replicas'] = min_isr
            nodes.format_node(cluster, node, metadata_version)
        start_nodes(*cluster.nodes)
        nodes.wait_for_brokers(cluster)
        yield cluster


def raise_features(cluster):
    retried(cluster.run, 'features', 'upgrade', '--release-version', '4.4')


def wait_for_min_isr(cluster, value):
    for node in nodes.brokers_of(cluster):
        eventually(
            lambda: cluster.run('configs', '--describe', '--all', '--broker', node.id),
            lambda text: f'{{DYNAMIC_DEFAULT_BROKER_CONFIG:min.insync.replicas={value}' in text,
        )


def test_new_cluster_takes_the_brokers_min_isr():
    with cluster_at('4.4') as cluster:
        wait_for_min_isr(cluster, 2)
        assert 'Next step: none; the migration is finished' in cluster.run('doctor', '--migration')
        assert not any('overrides' in node.log for node in cluster.nodes)


def test_upgrade_keeps_the_highest_min_isr_also_of_a_stopped_broker():
    with cluster_at('3.9', min_isrs=(1, 1, 2)) as cluster:
        report = cluster.run('doctor', '--migration')
        assert 'min.insync.replicas=1 becomes 2 (broker 0, broker 1)' in report
        assert 'upgrade --release-version 4.4' in report.rpartition('Next step')[2]
        stopped, controller = cluster.nodes[2:]
        assert (stopped.stop(), controller.stop()) == (0, 0)
        start_nodes(controller)
        raise_features(cluster)
        start_nodes(stopped)
        wait_for_min_isr(cluster, 2)
        assert 'the stored min.insync.replicas=2 overrides min.insync.replicas=1' in cluster.nodes[0].log
        assert 'the feature upgrade would change: none' in cluster.run('doctor', '--migration')


def test_weaker_stored_value_is_a_problem_until_the_reported_command_runs():
    """Release 1.2 left such a value in every cluster like this one."""
    with dohle.Cluster(brokers=2, controllers=1, broker_settings={'log.retention.hours': 1}) as cluster:
        weaker = 'min.insync.replicas=1,log.retention.ms=5'
        cluster.run('configs', '--alter', '--broker-defaults', '--add-config', weaker)
        for node in reversed(cluster.nodes):
            assert node.stop() == 0
            node.start()
        wait_for_min_isr(cluster, 1)
        console = cluster.start_console({'refresh.interval.ms': 500})

        def console_reports_it():
            return 'weakens durability' in request(f'{console.url}/api/v1/clusters/local/overview').text

        eventually(console_reports_it)
        # Each node reports its conditions with its next fetch of the metadata log.
        eventually(lambda: failure_of(cluster.run, 'doctor'), lambda text: text.count('durability_weakened') == 2)
        assert 'weakens durability' in failure_of(cluster.run, 'doctor', '--migration')

        commands = set(
            re.findall(r'warning.* run kafka-configs.sh --bootstrap-server HOST:PORT (.*)', cluster.nodes[0].log)
        )
        assert len(commands) == 2
        for command in commands:
            cluster.run('configs', *shlex.split(command))
        eventually(lambda: outcome_of(cluster.run, 'doctor')[0] == 0 and not console_reports_it())
        assert "override a broker's file: none" in cluster.run('doctor', '--migration')


@pytest.mark.parametrize('steps', ['fail', 'upgrade fail', 'fail upgrade'])
def test_failed_directory_hands_over_in_a_cluster_that_began_without_directory_ids(steps):
    with cluster_at('3.6', min_isrs=(1, 1), log_dirs=2) as cluster:
        cluster.run('topics', '--create', '--topic', 't', '--replica-assignment', '0:1,0:1')
        nodes.wait_for_brokers(cluster)
        failing = cluster.nodes[0].log_dirs[1]  # the first one has the metadata log
        [lost] = [int(each.name[2:]) for each in eventually(lambda: list(failing.glob('t-*')))]

        def isrs():
            return {each.id: sorted(each.isrs) for each in partitions(cluster.nodes[1].addresses['PLAINTEXT'], 't')}

        for step in steps.split():
            if step == 'upgrade':
                raise_features(cluster)
            else:
                shutil.rmtree(failing)
                eventually(isrs, lambda found: found[lost] == [1])
        # Only with directory ids can the broker go on with its other directory.
        expected = {lost: [1], 1 - lost: [0, 1] if 'upgrade' in steps else [1]}
        eventually(isrs, lambda found: found == expected)
        cluster.run('console-producer', '--topic', 't', '--sync', input='written\n' * 4)
        assert cluster.nodes[0].is_running


def test_own_topic_settings_do_not_block_a_rollback_unnoticed():
    with cluster_at('3.9') as cluster:
        create = ('topics', '--create', '--topic', 'near', '--config', 'leader.preferred.racks=a')
        assert 'needs metadata.version 4.3-IV0' in failure_of(cluster.run, *create)
        cluster.run('topics', '--create', '--topic', 'copy', '--config', 'mirror.promoted.from=backup/1')
        nodes.wait_for_brokers(cluster)
        [command] = re.findall(r'HOST:PORT (.*) \(topic copy\)', cluster.run('doctor', '--migration'))
        cluster.run('configs', *shlex.split(command.replace('NAME', 'copy')))
        eventually(lambda: 'rollback to Kafka 3.9 or later: none' in cluster.run('doctor', '--migration'))
        raise_features(cluster)
        cluster.run(*create)
        nodes.wait_for_brokers(cluster)
        assert 'Kafka would drop leader.preferred.racks (topic near)' in cluster.run('doctor', '--migration')
