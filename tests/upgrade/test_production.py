"""The production deployment and its applications are upgraded under load, in the order of docs/UPGRADING.md.

The brokers are in three zones, a partition moves, one broker's disk turns slow, and a schedule of backups runs.
"""

import subprocess
from pathlib import Path

import dohle
import pytest
from deployment import AUTHORIZER, PREREQUISITES, production_deployment
from deployment.applications import (
    Archive,
    Backups,
    FileSink,
    JobQueue,
    Mirror,
    WordCount,
    compile_word_count,
    reassign,
    wait_for_progress,
)
from deployment.distance import Zones
from deployment.traffic import Feed
from fixtures import ROOT, eventually, eventually_equal
from fixtures.manual_nodes import start_nodes, stop_nodes
from fixtures.probes import active_controller, demotions

from .conftest import RELEASE_1_3, from_commits_since

MOVING = 'shop.moving'

pytestmark = [
    pytest.mark.builds('dohle_streams_library', 'dohle_volume'),
    pytest.mark.requires(*PREREQUISITES),
    from_commits_since(RELEASE_1_3),
]


@pytest.fixture
def old_word_count(commit, old_binary, tmp_path):
    subprocess.run(
        ['tar', '-x'],
        input=subprocess.check_output(['git', 'archive', commit, 'include', 'examples'], cwd=ROOT),
        cwd=tmp_path,
        check=True,
    )
    return compile_word_count(tmp_path, Path(old_binary).parent, tmp_path / 'old_word_count')


def start_slow_move(production):
    """The move replaces no replica, so that each broker can stop. Its throttle is below the partition's traffic."""
    production.create_topic(MOVING, replica_assignment=[[0, 1]], config={'min.insync.replicas': 1})
    production.traffic.add(Feed(MOVING, 10, 0.5, value_of=lambda number: f'{number:020000}'))
    eventually(lambda: len(production.traffic.acknowledged[MOVING]) > 500)
    reassign(production, MOVING, [2, 0, 1], '--throttle', 10_000)
    # The leader's throttle would also keep a restarted replica out of the ISR. The follower's limits only the new one.
    production.cluster.run(
        'configs', '--alter', '--topic', MOVING, '--delete-config', 'leader.replication.throttled.replicas'
    )


def finish_move(production):
    assert MOVING in production.cluster.run('reassign-partitions', '--list')
    plan = reassign(production, MOVING, [2, 0, 1], '--throttle', 100_000_000)
    eventually(
        lambda: production.cluster.run('reassign-partitions', *plan, '--verify'),
        lambda output: 'is completed' in output,
    )
    eventually_equal(lambda: sorted(production.partitions(MOVING)[0].isrs), [0, 1, 2])
    # The traffic is then verified on the new replica.
    production.cluster.run('leader-election', '--election-type', 'preferred', '--topic', MOVING, '--partition', 0)
    eventually_equal(lambda: production.partitions(MOVING)[0].leader, 2)


def upgrade_nodes(production, nodes, applications):
    for node in nodes:
        production.cluster.run('safe-to-stop', '--node-id', node.id, '--wait', 100)
        stop_nodes(node)
        node.command[node.command.index('server') - 1] = dohle.binary()
        start_nodes(node)
        production.traffic.wait_for_progress()
        wait_for_progress(applications)


def test_nothing_is_lost_in_a_rolling_upgrade(old_binary, old_word_count, monkeypatch, tmp_path):
    word_count = compile_word_count(ROOT, dohle.binary().parent, tmp_path / 'word_count')
    zones = Zones(tmp_path)
    monkeypatch.setenv('DOHLE_BINARY', old_binary)
    with (
        production_deployment(zones=zones) as production,
        dohle.Broker(security='SASL_SSL', settings=AUTHORIZER) as target,
    ):
        cluster = production.cluster
        streams = WordCount(production, old_word_count)
        programs = [streams, Mirror(production, target), FileSink(production), JobQueue(production)]
        programs.append(Backups(production, target))
        applications = [*programs, Archive(production, [0, 1, 2])]
        start_slow_move(production)
        wait_for_progress(applications)
        monkeypatch.undo()

        active = active_controller(cluster)
        controllers = sorted(cluster.nodes[cluster.brokers :], key=lambda node: node is active)
        *healthy, slow = production.brokers
        upgrade_nodes(production, healthy, applications)
        with zones.slow_disk(slow):
            production.traffic.wait_for_progress()
            upgrade_nodes(production, [slow, *controllers], applications)
            eventually_equal(lambda: demotions(healthy[0]).get(slow.id), 'disk')
        eventually_equal(lambda: demotions(healthy[0]), {})
        cluster.wait_until_ready()
        finish_move(production)

        for program in programs:
            assert program.process.is_running
            program.process.stop()
            program.process.command[0] = word_count if program is streams else dohle.binary()
            program.process.start()
        wait_for_progress(applications)
        with production.traffic.stopped():
            for application in applications:
                application.verify()
