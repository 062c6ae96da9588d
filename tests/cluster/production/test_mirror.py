"""A migration of the shop's live topics to another secured cluster, by the steps of MIRRORING.md."""

import dohle
import pytest
from deployment import AUTHORIZER, TIMEOUTS, Clients, acls
from deployment.traffic import CONSUMER, GROUP, NOTICES, ORDERS, STOCK
from fixtures import WAIT_S
from fixtures.migration import fix_differences

pytestmark = pytest.mark.builds('dohle_streams_library')

LAST_WRITE = 'last-write'
TOPICS = [ORDERS, STOCK, NOTICES, LAST_WRITE]


def mirror_command(source, target):
    source.add_user('mirror', acls.mirror_source(TOPICS, [GROUP]))
    target.add_user('mirror', acls.mirror_target(TOPICS, [GROUP], source.cluster.cluster_id))
    command = [dohle.binary(), 'mirror', '--topics', ','.join(TOPICS), '--groups', GROUP, '--accept', 'offsets']
    for option, cluster in {'--from': source.cluster, '--to': target.cluster}.items():
        command += [
            option,
            cluster.bootstrap_servers,
            f'{option}-config',
            cluster.properties_file(cluster.java_config('mirror')),
        ]
    return command


@pytest.fixture(scope='module')
def target(production):
    """The new cluster, once --promote has reported that it is safe to switch. The traffic stays stopped for the comparisons."""
    settings = {'auto.create.topics.enable': False, 'super.users': 'User:admin;User:node;User:CN=node'}
    with dohle.Cluster(security='SASL_SSL', settings=AUTHORIZER | TIMEOUTS | settings, timeout_s=WAIT_S) as cluster:
        target = Clients(cluster)
        target.add_user(CONSUMER, [])
        production.create_topic(LAST_WRITE)
        command = mirror_command(production, target)
        mirror = cluster.sandbox.spawn('mirror', command)
        mirror.wait_until(lambda: 'caught up' in mirror.log)
        with production.traffic.stopped():
            # The log may have a verdict from a moment in which the traffic had stalled. Another record forces a new one.
            production.produce(LAST_WRITE, ['x'])
            earlier = len(mirror.log)
            mirror.wait_until(lambda: 'check this before you switch clients' in mirror.log[earlier:])
            assert 'it is safe' not in mirror.log
            # The mirror's own user has the rights that these commands need.
            assert 'quota:user=default:producer_byte_rate' in fix_differences(command)
            mirror.wait_until(lambda: 'run --promote' in mirror.log[earlier:])
            assert mirror.stop() == 0
            assert 'it is safe to switch clients' in cluster.sandbox.run([*command, '--promote'])
            yield target


def contents(records):
    return [(record.partition(), record.key(), record.value(), record.timestamp()[1]) for record in records]


@pytest.mark.parametrize('topic', [ORDERS, NOTICES])
def test_the_copy_has_the_committed_records(production, target, topic):
    copy = contents(target.read(topic))
    assert copy == contents(production.read(topic))
    assert len(copy) == len(production.traffic.acknowledged[topic])


def test_the_compacted_copy_has_the_latest_values(production, target):
    assert {record.key(): record.value() for record in target.read(STOCK)} == {
        record.key: record.value for record in production.traffic.acknowledged[STOCK]
    }


def test_the_group_continues_where_it_stopped(production, target):
    def unread(clients):
        offsets = clients.committed_offsets(GROUP)
        assert offsets
        return contents(
            record for record in clients.read(ORDERS) if record.offset() >= offsets.get((ORDERS, record.partition()), 0)
        )

    assert unread(target) == unread(production)


@pytest.mark.usefixtures('target')
def test_the_mirror_is_not_a_failing_client(production):
    listed = production.cluster.run('clients', '--user', 'mirror')
    assert 'MirrorSourceConnector' in listed and 'KEEPS FAILING' not in listed


def test_the_consumer_has_access(target):
    visible = target.cluster.run('topics', '--list', user=CONSUMER).split()
    assert ORDERS in visible


def test_the_copy_has_the_settings_of_the_source_brokers(production, target):
    original, copy = (clients.settings('topic', ORDERS) for clients in (production, target))
    assert copy['max.message.bytes'] == original['max.message.bytes']
    assert copy['message.timestamp.type'] == original['message.timestamp.type']
    assert copy['min.insync.replicas'] == original['min.insync.replicas']
    assert len(target.partitions(ORDERS)[0].replicas) == 3
