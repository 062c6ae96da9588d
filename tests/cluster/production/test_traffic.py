"""The background traffic. The fixture verifies all of its records after the last test."""

import pytest
from deployment import acls
from deployment.traffic import CLICKS, ORDERS, STOCK
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


@pytest.mark.parametrize('topic', [CLICKS, STOCK])
def test_retention_and_compaction_remove_old_records(production, topic):
    first = eventually(lambda: production.traffic.acknowledged[topic])[0]
    eventually(lambda: first not in production.traffic.stored(topic))


def test_traffic_continues_while_a_broker_restarts(production):
    broker = production.brokers[1]
    production.cluster.run(
        'safe-to-stop', '--node-id', broker.id, '--wait', 100, user=production.add_user('당직', acls.safe_to_stop())
    )
    try:
        assert broker.stop() == 0
        before = len(production.traffic.acknowledged[ORDERS])
        eventually(lambda: len(production.traffic.consumed) > before + 10)
    finally:
        broker.start()
