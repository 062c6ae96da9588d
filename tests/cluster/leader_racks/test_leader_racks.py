"""leader.preferred.racks on a running cluster."""

import json
import re

import dohle
import pytest
from fixtures import eventually, eventually_equal

pytestmark = pytest.mark.smoke


def test_placement_the_balancer_and_generated_plans_follow_the_setting(shards, tmp_path):
    settings = {'balancer.interval.ms': 500, 'balancer.restart.wait.ms': 0, 'balancer.disk.limit.percent': 100}
    with dohle.Cluster(racks=['a', 'b', 'c'], shards=shards, settings=settings) as cluster:

        def leaders():
            """The current and the preferred leader of each partition."""
            return re.findall(r'Leader: (\d)\tReplicas: (\d)', cluster.run('topics', '--describe', '--topic=near'))

        def prefer(racks):
            cluster.run('configs', '--alter', '--topic=near', f'--add-config=leader.preferred.racks=[{racks}]')

        def proposed_leaders():
            topics = tmp_path / 'topics.json'
            topics.write_text('{"version": 1, "topics": [{"topic": "near"}]}')
            options = ['--generate', f'--topics-to-move-json-file={topics}', '--broker-list=0,1,2']
            plan = re.findall(r'(?m)^\{.*', cluster.run('reassign-partitions', *options))[-1]
            return sorted(partition['replicas'][0] for partition in json.loads(plan)['partitions'])

        layout = ['--partitions=3', '--replication-factor=2']
        cluster.run('topics', '--create', '--topic=near', *layout, '--config=leader.preferred.racks=b')
        eventually_equal(leaders, [('1', '1')] * 3)
        cluster.run('topics', '--alter', '--topic=near', '--partitions=6')
        eventually_equal(leaders, [('1', '1')] * 6)

        prefer('c')
        eventually_equal(proposed_leaders, [2] * 6)
        eventually(lambda: 'prefers another rack' in cluster.run('balance'))
        cluster.run('balance', '--apply', '--wait')
        eventually_equal(leaders, [('2', '2')] * 6)

        prefer('misspelled')
        eventually(lambda: 'leader.preferred.racks=misspelled' in cluster.run('balance'))
