"""A backup of the shop's live topics through the proxy, and a restore into another secured cluster, with the ACLs of BACKUP.md."""

import os

import dohle
import pytest
from deployment import AUTHORIZER, TIMEOUTS, Clients, acls
from deployment.traffic import CONSUMER, GROUP, ORDERS, STOCK
from fixtures import WAIT_S

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_the_shop_is_restored_with_its_offsets_and_access(production):
    source = production.cluster
    location = f's3://{production.store.bucket}/backups'
    env = {
        name: value
        for name, value in {**os.environ, 'KAFKA_OPTS': production.network.jvm_options, **production.store.env}.items()
        if value is not None
    }
    user = production.add_user('백업', acls.backup('shop.*'))
    acknowledged = list(production.traffic.acknowledged[ORDERS])
    printed = source.sandbox.run(
        [
            dohle.binary(),
            'backup',
            '--from',
            source.bootstrap_servers,
            '--to',
            location,
            '--topics',
            r'shop\..*',
            '--from-config',
            source.properties_file(source.java_config(user)),
        ],
        env=env,
    )
    assert ' consistent: 4 topics' in printed and 'could not be read' not in printed
    assert production.store.keys('backups/manifests/')

    with dohle.Cluster(
        security='SASL_SSL', settings={**AUTHORIZER, **TIMEOUTS, 'auto.create.topics.enable': False}, timeout_s=WAIT_S
    ) as cluster:
        target = Clients(cluster)
        target.add_user(CONSUMER, [])
        cluster.sandbox.run(
            [
                dohle.binary(),
                'restore',
                '--from',
                location,
                '--to',
                cluster.bootstrap_servers,
                '--to-config',
                cluster.properties_file(cluster.java_config(target.add_user('복원', acls.restore()))),
            ],
            env=env,
        )
        target.wait_for_metadata()
        restored, original = (
            {
                (each.partition(), each.offset(), each.key(), each.value()): each.timestamp()
                for each in clients.read(ORDERS)
            }
            for clients in (target, production)
        )
        assert restored.items() <= original.items() and set(acknowledged) <= set(restored)
        assert target.read(STOCK)
        assert all(
            offset <= production.committed_offsets(GROUP)[key]
            for key, offset in target.committed_offsets(GROUP).items()
        )
        assert ORDERS in cluster.run('topics', '--list', user=CONSUMER).split()
        for key in ('max.message.bytes', 'message.timestamp.type', 'min.insync.replicas', 'retention.ms'):
            assert target.settings('topic', ORDERS)[key] == production.settings('topic', ORDERS)[key]
        assert len(target.partitions(ORDERS)[0].replicas) == 3
        target.produce(ORDERS, ['after the restore'])
