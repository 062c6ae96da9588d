"""MirrorMaker with default settings skips no record and keeps no revoked access."""

import shutil

import dohle
import pytest
from compat.backup.site import SECURED, Site
from fixtures import eventually

pytestmark = pytest.mark.shards(1)

INTERNAL = ('', 'checkpoints.topic.', 'offset-syncs.topic.', 'offset.storage.', 'status.storage.', 'config.storage.')
PERIODIC = ('refresh.topics', 'refresh.groups', 'sync.topic.configs', 'sync.topic.acls', 'emit.checkpoints')


@pytest.fixture
def source(shards):
    with dohle.Broker(shards=shards, settings=SECURED) as broker:
        site = Site(broker)
        site.create('t')
        yield site


@pytest.fixture
def target(shards):
    with dohle.Broker(shards=shards, settings=SECURED | {'log.retention.ms': 3_600_000}) as broker:
        yield Site(broker)


@pytest.fixture
def start_mirror(sandbox, source, target):
    def start(name, more=None):
        settings = {
            'clusters': 'a,b',
            'a.bootstrap.servers': source.address,
            'b.bootstrap.servers': target.address,
            'a->b.enabled': 'true',
            'emit.heartbeats.enabled': 'false',
            'offset-syncs.topic.location': 'target',
            'offset.storage.partitions': 1,
            'status.storage.partitions': 1,
            **{f'{topic}replication.factor': 1 for topic in INTERNAL},
            **{f'{work}.interval.seconds': 1 for work in PERIODIC},
            **(more or {}),
        }
        file = sandbox.directory / f'{name}.properties'
        file.write_text(''.join(f'{key}={value}\n' for key, value in settings.items()))
        return sandbox.spawn(name, [dohle.binary(), 'connect-mirror-maker', file])

    return start


def values(site, topic):
    return site.values(topic) if topic in site.topics() else []


def test_a_copy_keeps_records_as_long_as_its_source(source, target, start_mirror):
    source.write('t', ['x'])
    start_mirror('mirror')
    eventually(lambda: values(target, 'a.t'))
    assert target.settings('a.t')['retention.ms'] == source.settings('t')['retention.ms']


def test_a_checkpoint_stops_before_the_records_of_another_producer(source, target, start_mirror):
    def checkpoint(upstream):
        found = [value for value in values(target, 'a.checkpoints.internal') if int.from_bytes(value[2:10]) == upstream]
        return int.from_bytes(found[-1][10:18]) if found else None

    source.write('t', ['a', 'b'])
    start_mirror('mirror')
    eventually(lambda: len(values(target, 'a.t')) == 2)
    target.write('a.t', ['foreign'])
    source.write('t', ['c', 'd'])
    eventually(lambda: any(value[:8] == (3).to_bytes(8) for value in values(target, 'mm2-offset-syncs.a.internal')))
    source.commit('g', 't', 4)
    assert eventually(lambda: checkpoint(4)) == 2
    target.commit('g', 'a.t', 3)
    eventually(lambda: checkpoint(4) == 5)


@pytest.mark.parametrize('is_migration', [False, True])
def test_revoked_acls_are_removed_if_the_mirror_created_them(source, target, start_mirror, is_migration):
    migration = {
        'migration.enabled': 'true',
        'heartbeats.rename.enabled': 'false',
        'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    }
    prefix, settings = ('', migration) if is_migration else ('a.', {})

    def users(topic):
        return {user for _, user, name in target.acls() if name == prefix + topic}

    source.create('gone')
    source.change_acl('add', 'deny', 'eve', 'gone')
    for user in 'ann', 'bob', 'kim', 'own':
        source.change_acl('add', 'allow', user, 't')
    target.change_acl('add', 'allow', 'own', prefix + 't')
    mirror = start_mirror('first', settings)
    eventually(lambda: users('t') == {'ann', 'bob', 'kim', 'own'} and users('gone'))
    source.change_acl('remove', 'allow', 'ann', 't')
    eventually(lambda: 'ann' not in users('t'))
    assert mirror.stop() == 0

    source.delete('gone')
    source.change_acl('remove', 'deny', 'eve', 'gone')
    for user in 'own', 'bob':
        source.change_acl('remove', 'allow', user, 't')
    start_mirror('second', settings)
    eventually(lambda: 'bob' not in users('t'))
    assert users('t') == {'kim', 'own'} and users('gone') == {'eve'}


@pytest.mark.parametrize(('forwards_batches', 'count'), [('true', 5), ('true', 20), ('false', 20)])
def test_nothing_is_skipped_after_the_source_is_restored(
    source, target, start_mirror, sandbox, forwards_batches, count
):
    [node], saved = source.cluster.nodes, sandbox.directory / 'saved'
    settings = {'batch.forwarding.enabled': forwards_batches}
    source.write('t', ['kept'])
    node.stop()
    shutil.copytree(node.log_dirs[0], saved)
    node.start()
    source.write('t', ['lost'] * 10)
    for name in 'first', 'unchanged':
        mirror = start_mirror(name, settings)
        source.write('t', [name])
        eventually(lambda: values(target, 'a.t') == source.values('t'))
        assert mirror.stop() == 0

    node.stop()
    shutil.rmtree(node.log_dirs[0])
    shutil.move(saved, node.log_dirs[0])
    node.start()
    source.write('t', [f'new-{number}' for number in range(count)])
    mirror = start_mirror('restored', settings)
    source.write('t', ['last'])
    eventually(lambda: b'last' in values(target, 'a.t'))
    assert set(source.values('t')) <= set(target.values('a.t'))
    assert 'copying it again from its beginning' in mirror.log
