"""What was deleted is gone: from every file and object, on an idle node, and after a crash. See docs/TOPICS.md."""

import contextlib
import json
import shutil

import dohle
import pytest
from fixtures import eventually, eventually_equal
from fixtures.topics import Topics

# Each time of the manual's table, shortened.
QUICK = {
    'log.retention.check.interval.ms': 200,
    'log.segment.delete.delay.ms': 100,
    'log.erase.delay.ms': 500,
    'log.flush.offset.checkpoint.interval.ms': 300,
    'log.cleaner.backoff.ms': 200,
    'log.cleaner.max.dirty.ms': 500,
    'log.stray.retention.ms': 0,
    'remote.log.manager.task.interval.ms': 200,
    'rlmm.config.remote.log.metadata.topic.num.partitions': 1,
    'rlmm.config.remote.log.metadata.topic.replication.factor': 1,
}


def files_with(text, *directories):
    found = []
    for path in (path for directory in directories for path in directory.rglob('*')):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            if text.encode() in path.read_bytes():
                found.append(path)
    return found


def configure(cluster, topic, settings):
    cluster.run('configs', '--alter', '--topic', topic, '--add-config', settings)


def delete_records(cluster, topic, offset, partitions=1):
    file = cluster.sandbox.directory / 'offsets.json'
    rows = [{'topic': topic, 'partition': partition, 'offset': offset} for partition in range(partitions)]
    file.write_text(json.dumps({'version': 1, 'partitions': rows}))
    assert f'low_watermark: {offset}' in cluster.run('delete-records', '--offset-json-file', file)


def test_marked_values_leave_every_file_and_object(shards, tmp_path):
    tier, backup = tmp_path / 'tier', tmp_path / 'backup'
    tier.mkdir()
    with dohle.Broker(shards=shards, settings=QUICK | {'remote.log.storage.url': f'file://{tier}'}) as broker:
        topics, [data] = Topics(broker), broker.nodes[0].log_dirs
        local = ['retention', 'records', 'topic', 'tombstone']
        tiered = [f'tiered-{way}' for way in local[:3]]
        for name in local + tiered:
            settings = ['remote.storage.enable=true', 'local.retention.ms=1'] if name in tiered else []
            settings += ['cleanup.policy=compact'] if name == 'tombstone' else []
            broker.run('topics', '--create', '--topic', name, *(f'--config={each}' for each in settings))
            topics[name].write(['first'], key='first')  # a log's first commit bypasses the journal
            topics[name].write([f'marked-{name};'], key=f'marked-{name};')
        eventually(lambda: all(files_with(f'marked-{name};', tier) for name in tiered))
        topics['records'].write(['kept'])
        back_up = [dohle.binary(), 'backup', '--from', broker.bootstrap_servers, '--to', backup, '--compression=none']
        broker.sandbox.run(back_up)
        assert all(files_with(f'marked-{name};', backup) for name in local + tiered)

        topics.producer.produce('tombstone', None, 'marked-tombstone;')
        topics['tombstone'].write(['kept'], key='kept')
        configure(broker, 'tombstone', 'delete.retention.ms=0')
        for prefix in '', 'tiered-':
            configure(broker, f'{prefix}retention', 'retention.ms=1')
            delete_records(broker, f'{prefix}records', 2)
            broker.run('topics', '--delete', '--topic', f'{prefix}topic')
        eventually_equal(lambda: files_with('marked-', data, tier), [])
        assert topics['records'].values() == ['kept']
        assert topics['tombstone'].values() == ['first', 'kept']
        topics.close()

        def purge():
            broker.sandbox.run([*back_up, '--purge-every=1ms'])
            broker.sandbox.run([dohle.binary(), 'backup', '--to', backup, '--accept-loss'])
            broker.sandbox.run([dohle.binary(), 'backup', '--to', backup, '--prune', '--keep=1ms'])
            return files_with('marked-', backup)

        eventually_equal(purge, [])


@pytest.mark.shards(1)
def test_appends_with_a_constant_old_timestamp_do_not_stop_retention(shards):
    with dohle.Broker(shards=shards, settings=QUICK) as broker, contextlib.closing(Topics(broker)) as topics:
        broker.run('topics', '--create', '--topic', 'orders', '--config=retention.ms=5000', '--config=segment.ms=5000')
        topics['orders'].write(['marked'], timestamp=1000)

        def append_and_search():
            topics['orders'].write(['later'], timestamp=1000)
            return files_with('marked', broker.nodes[0].log_dirs[0] / 'orders-0')

        eventually_equal(append_and_search, [])


def test_every_replica_stores_a_deletion_before_the_response(shards):
    with dohle.Cluster(shards=shards, settings={'log.flush.start.offset.checkpoint.interval.ms': 3600000}) as cluster:
        cluster.run('topics', '--create', '--topic', 'orders')
        cluster.run('console-producer', '--topic', 'orders', input='deleted\ndeleted\nkept\n')
        delete_records(cluster, 'orders', 2)
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            assert 'orders 0 2\n' in (node.log_dirs[0] / 'log-start-offset-checkpoint').read_text()


def stored_log_starts(node, topic):
    checkpoint = node.log_dirs[0] / 'log-start-offset-checkpoint'
    lines = checkpoint.read_text().splitlines() if checkpoint.exists() else []
    return [int(line.split()[2]) for line in lines if line.startswith(f'{topic} ')]


def test_replica_that_was_down_learns_of_a_deletion_in_idle_partitions(shards):
    partitions = 24
    with dohle.Cluster(shards=shards) as cluster:
        cluster.run('topics', '--create', '--topic', 'orders', '--partitions', partitions)
        with contextlib.closing(Topics(cluster)) as topics:
            for partition in range(partitions):
                topics['orders'].write(['first', 'second', 'kept'], partition=partition)
        node = cluster.nodes[2]
        for offset in 1, 2:
            assert node.stop() == 0
            delete_records(cluster, 'orders', offset, partitions)
            node.start()
            eventually_equal(lambda: stored_log_starts(node, 'orders'), [offset] * partitions)


@pytest.mark.shards(1)
def test_replica_learns_of_a_deletion_from_the_fetch_that_adds_it_to_the_isr(shards):
    with dohle.Cluster(shards=shards) as cluster:
        cluster.run('topics', '--create', '--topic', 'orders', '--replica-assignment', '0:1:2')
        cluster.run('console-producer', '--topic', 'orders', input='deleted\nkept\n')
        node = cluster.nodes[2]
        eventually(lambda: files_with('kept', node.log_dirs[0] / 'orders-0'))
        assert node.stop() == 0
        delete_records(cluster, 'orders', 1)
        waits = 'replica.fetch.wait.max.ms', 'replica.socket.timeout.ms', 'replica.lag.time.max.ms'
        node.settings |= dict.fromkeys(waits, 600000)
        node.start()
        eventually_equal(lambda: stored_log_starts(node, 'orders'), [1])


@pytest.mark.shards(1)
def test_stray_directory_is_removed_only_if_its_topic_was_deleted(shards):
    with dohle.Cluster(2, controllers=1, shards=shards, settings=QUICK) as cluster:
        node = cluster.nodes[0]
        [data] = node.log_dirs
        cluster.run('topics', '--create', '--topic', 'deleted', '--replica-assignment', node.id)
        cluster.run('console-producer', '--topic', 'deleted', input='marked\n')
        assert node.stop() == 0
        foreign = shutil.copytree(data / 'deleted-0', data / 'foreign-0')
        (foreign / 'partition.metadata').write_text('version: 0\ntopic_id: 5L6g3nShT-eMCtK--X86sw')
        cluster.run('topics', '--delete', '--topic', 'deleted')
        node.start()
        eventually_equal(lambda: [path.parent.name.split('.')[0] for path in files_with('marked', data)], ['foreign-0'])
        assert 'It is kept until you remove it' in node.log
