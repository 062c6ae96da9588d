"""The balancer, which runs in a dedicated controller."""

import collections
import json

import dohle
import pytest
from deployment import TIMEOUTS, acls
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_the_balancer_spreads_a_skewed_topic(production):
    topic = production.create_topic('skewed', 12, replica_assignment=[[0]] * 12)
    values = [f'{number:03}' for number in range(100)]
    production.produce(topic, values)
    user = production.add_user('balancer', acls.balancer())

    production.cluster.run('balance', '--apply', '--wait', user=user)

    production.wait_for_metadata()
    replicas = collections.Counter(
        broker for partition in production.partitions(topic) for broker in partition.replicas
    )
    assert sorted(replicas) == [0, 1, 2] and replicas.total() == 12
    assert sorted(production.values(topic)) == values
    eventually(lambda: not production.settings('topic', topic)['follower.replication.throttled.replicas'])
    production.delete_topic(topic)


def test_a_controller_needs_no_credentials_for_the_brokers():
    """In the shared deployment, the login of the controllers' listener happens to be valid for the brokers too."""
    settings = TIMEOUTS | {'balancer.disk.limit.percent': 100}  # The machine's disk may be fuller than the default.
    with dohle.Broker(
        controllers=1, security='SASL_SSL', listeners={'CONTROLLER': 'SSL'}, settings=settings
    ) as cluster:
        status = json.loads(cluster.run('balance', '--json'))
    assert status['state'] == 'balanced', status['summary']
