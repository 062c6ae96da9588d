"""A cluster with default settings: the upgrade changes the defaults of new topics only."""

import re

import dohle
from cluster.defaults.minimal_cluster import MinimalCluster
from fixtures.manual_nodes import start_nodes
from fixtures.probes import retried, wait_until_in_sync

from .conftest import RELEASE_1_3, from_commits_since

pytestmark = from_commits_since(RELEASE_1_3)


def test_existing_topics_keep_their_settings(sandbox, old_binary, monkeypatch):
    monkeypatch.setenv('DOHLE_BINARY', old_binary)
    cluster = MinimalCluster(sandbox)
    monkeypatch.undo()
    start_nodes(*cluster.nodes)
    cluster.run('topics', '--create', '--topic', 'single')
    cluster.run('topics', '--create', '--topic', 'replicated', '--replication-factor', 3)

    def own_settings():
        described = retried(cluster.run, 'configs', '--describe', '--entity-type', 'topics')
        return re.findall(r'(?m)^ +(\S+=\S*)', described)

    for node in cluster.nodes:
        wait_until_in_sync(cluster)
        assert node.stop() == 0
        node.command = [dohle.binary(), *node.command[1:]]
        node.start()
        assert [cluster.replication(topic) for topic in ('single', 'replicated')] == [(1, 1), (3, 1)]
        assert own_settings() == []
    cluster.run('topics', '--create', '--topic', 'new')
    assert cluster.replication('new') == (3, 2)
