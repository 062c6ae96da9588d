"""A secured cluster with dedicated controllers is upgraded in either order. A broker dies and the power fails while the releases are mixed."""

import re

import dohle
import pytest
from deployment.clients import Clients
from deployment.production import AUTHORIZER
from deployment.traffic import Traffic
from fixtures import eventually, eventually_equal
from fixtures.manual_nodes import FormattedCluster, start_nodes, stop_nodes
from fixtures.probes import active_controller, metric, outcome_of

from .conftest import RELEASE_1_3, from_commits_since

pytestmark = from_commits_since(RELEASE_1_3)


class Upgrade:
    """The cluster, its traffic, and the nodes that run the new program."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.brokers, self.controllers = cluster.nodes[: cluster.brokers], cluster.nodes[cluster.brokers :]
        self.upgraded = []
        self.traffic = Traffic(Clients(cluster))

    def upgrade(self, nodes):
        """Follows docs/OPERATIONS.md."""
        active = active_controller(self.cluster)
        for node in sorted(nodes, key=lambda node: node is active):
            self.cluster.run('safe-to-stop', '--node-id', node.id, '--wait', 100)
            stop_nodes(node)
            node.command[0] = dohle.binary()
            node.start()
            self.upgraded.append(node)
        self.traffic.wait_for_progress()

    def assert_no_older_peer_is_reported(self):
        eventually_equal(
            lambda: [node for node in self.upgraded if metric(node, 'dohle_node_problem{condition="older_peer"}')], []
        )

    def kill_and_restart(self, broker):
        broker.kill()
        self.traffic.wait_for_progress()
        broker.start()

    def cut_power(self, returning):
        """All nodes die at once. Writes must resume when the controllers and the `returning` brokers are back."""
        with self.traffic.stopped():
            for node in self.cluster.nodes:
                node.pause()
            for node in self.cluster.nodes:
                node.kill()
            start_nodes(*self.controllers, *returning)
            eventually(lambda: self.has_leaders_among(returning))
        self.traffic.wait_for_progress()
        start_nodes(*(broker for broker in self.brokers if broker not in returning))
        self.cluster.wait_until_ready()

    def has_leaders_among(self, brokers):
        leaders = set(re.findall(r'Leader: (\S+)', outcome_of(self.cluster.run, 'topics', '--describe')[1]))
        return leaders and leaders <= {str(broker.id) for broker in brokers}


@pytest.fixture(params=[True, False], ids=['login', 'no_login'])
def has_login(request):
    """Whether the controllers can log in to the brokers. Those whose own listener uses certificates have no SASL credentials."""
    return request.param


@pytest.fixture
def upgrade(old_binary, has_login, monkeypatch):
    monkeypatch.setenv('DOHLE_BINARY', old_binary)
    listeners = {'CLIENT': 'SASL_SSL', 'INTERNAL': 'SASL_SSL', 'CONTROLLER': 'SASL_SSL' if has_login else 'SSL'}
    with FormattedCluster(
        controllers=3,
        racks=['a', 'b', 'c'],
        shards=2,
        listeners=listeners,
        settings=AUTHORIZER,
        timeout_s=360,
    ) as cluster:
        monkeypatch.undo()
        start_nodes(*cluster.nodes)
        cluster.wait_until_ready()
        upgrade = Upgrade(cluster)
        upgrade.traffic.start()
        try:
            yield upgrade
            upgrade.traffic.verify()
        finally:
            upgrade.traffic.stop()


def test_brokers_first(upgrade):
    brokers = upgrade.brokers
    upgrade.upgrade(brokers[:1])
    upgrade.assert_no_older_peer_is_reported()
    upgrade.kill_and_restart(brokers[1])

    upgrade.upgrade(brokers[1:])
    upgrade.assert_no_older_peer_is_reported()
    upgrade.kill_and_restart(brokers[0])
    upgrade.cut_power(brokers[1:])

    upgrade.upgrade(upgrade.controllers)
    upgrade.assert_no_older_peer_is_reported()
    upgrade.cut_power(brokers[1:])


def test_controllers_first(upgrade):
    brokers = upgrade.brokers
    upgrade.upgrade(upgrade.controllers)
    upgrade.assert_no_older_peer_is_reported()
    upgrade.kill_and_restart(brokers[0])

    upgrade.upgrade(brokers[:1])
    upgrade.assert_no_older_peer_is_reported()
    upgrade.kill_and_restart(brokers[1])
    upgrade.cut_power(brokers[:2])

    upgrade.upgrade(brokers[1:2])
    upgrade.cut_power(brokers)

    upgrade.upgrade(brokers[2:])
    upgrade.assert_no_older_peer_is_reported()
