"""`dohle backup` and `dohle restore` between nodes of Dohle, through a directory and MinIO."""

import collections
import contextlib
import datetime
import os
import random
import re
import shutil
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import dohle
import pytest
from confluent_kafka import Consumer, Producer, ShareConsumer
from fixtures import WAIT_S, eventually
from fixtures.probes import request

from .site import Backup, Bank, Site

pytestmark = pytest.mark.shards(1)


def numbered(first, end):
    return [str(number).encode() for number in range(first, end)]


def copied_mib(output):
    amount, unit = re.search(r'([\d.]+) (\w+) new', output).groups()
    return round(float(amount) / {'B': 2**20, 'KiB': 2**10, 'MiB': 1}[unit], 1)


@pytest.mark.smoke
def test_a_restore_has_the_offsets_settings_and_groups_and_is_writable(source, target, backup):
    source.create('orders', 2, message_timestamp_type='LogAppendTime', max_message_bytes=2_000_000)
    source.create('emptied', 1)
    source.create('_schemas', 1, cleanup_policy='compact')
    source.write('orders', numbered(0, 100), partition=0)
    source.write('emptied', numbered(0, 5))
    source.write('_schemas', ['schema'], key='1')
    source.trim('orders', 7)
    source.trim('emptied', 5)
    source.commit('배송', 'orders', 42)
    source.cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'groups',
        '--entity-name',
        '배송',
        '--add-config',
        'consumer.session.timeout.ms=50000',
    )
    source.cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'users',
        '--entity-name',
        'ann',
        '--add-config',
        'producer_byte_rate=12345',
    )
    source.cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'users',
        '--entity-name',
        'bob',
        '--add-config',
        'SCRAM-SHA-256=[password=secret]',
    )
    source.cluster.run('configs', '--alter', '--group', 'idle', '--add-config', 'consumer.session.timeout.ms=51000')
    printed = backup.take(source)
    assert 'It lacks the passwords of 1 SCRAM users: bob' in printed and 'groups without offsets' not in printed
    assert 'Restored and verified 3 topics and 2 groups' in backup.restore(target)

    for topic in ('orders', 'emptied', '_schemas'):
        assert target.read(topic) == source.read(topic)
        assert target.settings(topic) == source.settings(topic)
    assert target.offsets('배송') == {('orders', 0): 42}
    assert '12345' in target.cluster.run('configs', '--describe', '--entity-type', 'users', '--entity-name', 'ann')
    assert '50000' in target.cluster.run('configs', '--describe', '--entity-type', 'groups', '--entity-name', '배송')
    assert '51000' in target.cluster.run('configs', '--describe', '--group', 'idle')
    target.write('emptied', ['new'])
    assert [record[1] for record in target.read('emptied')] == [5]
    assert '3 topics were restored before' in backup.restore(target)
    assert target.values('emptied') == [b'new']


def test_transfers_are_whole_in_every_point_in_minio(source, target, sandbox, bucket):
    backup = Backup(sandbox, f's3://{bucket.name}/bank', bucket.server.env)
    with Bank(source).running() as bank:
        for _ in range(4):
            bank.await_transfers(10)
            backup.take(source)
    sizes = bank.restore_and_check_all(backup, target)
    assert len(sizes) == 4 and sizes == sorted(set(sizes))
    assert 'Removed 3 restore points' in backup.run('--prune', '--keep', '1ms')
    assert 'intact' in backup.run('--verify')


@pytest.mark.long
def test_producers_that_never_pause_on_a_wide_topic_leave_no_doubts(source, target, backup):
    producers, partitions, records = 6, 1000, 3
    stopping, committed = threading.Event(), collections.Counter()

    def transact(name):
        draw, producer = (
            random.Random(name),
            Producer({**source.config, 'transactional.id': f'wide-{name}', 'linger.ms': 0}),
        )
        producer.init_transactions(WAIT_S)
        producer.list_topics('wide', WAIT_S)
        while not stopping.is_set():
            producer.begin_transaction()
            for _ in range(records):
                producer.produce('wide', f'{name}.{committed[name]}', partition=draw.randrange(partitions))
            producer.commit_transaction(WAIT_S)
            committed[name] += 1

    source.create('wide', partitions)
    source.create('quiet', 9000)
    with ThreadPoolExecutor(producers) as threads:
        running = [threads.submit(transact, name) for name in range(producers)]
        try:
            eventually(lambda: len(committed) == producers)
            for _ in range(2):
                backup.take(source)
        finally:
            stopping.set()
    for each in running:
        each.result()
    backup.restore(target, '--topics', 'wide')
    assert set(collections.Counter(target.values('wide')).values()) == {records}


def test_a_point_has_no_record_from_after_its_time(source, target, backup):
    with Bank(source).running() as bank:
        bank.await_transfers(5)
        source.create('clock', message_timestamp_type='LogAppendTime')
        writer = source.cluster.spawn(
            'producer-perf-test', '--topic', 'clock', '--num-records', 10**6, '--record-size', 1, '--throughput', 500
        )
        writer.wait_until(lambda: source.read('clock'))
        backup.take(source)
        writer.kill()
    backup.restore(target, '--topics', 'clock')
    [point] = backup.points()
    assert target.read('clock')[-1][4][1] <= round(datetime.datetime.fromisoformat(point).timestamp() * 1000)


def test_a_share_group_continues_at_its_start_offset(source, target, backup):
    def consume_until(consumer, last):
        values = []
        eventually(lambda: values.extend(record.value() for record in consumer.poll(0.1)) or last in values)
        consumer.commit_sync()
        return values

    source.create('jobs')
    source.cluster.run('configs', '--alter', '--group', 'workers', '--add-config', 'share.auto.offset.reset=earliest')
    with ShareConsumer({**source.config, 'group.id': 'workers'}) as consumer:
        consumer.subscribe(['jobs'])
        # The stored start offset is one acknowledgement behind.
        for values in (numbered(0, 5), numbered(5, 8)):
            source.write('jobs', values)
            consume_until(consumer, values[-1])
    start = int(re.search(r'jobs +0 +(\d+)', source.cluster.run('share-groups', '--describe', '--group', 'workers'))[1])
    backup.take(source)
    backup.restore(target)
    target.write('jobs', [b'8'])
    with ShareConsumer({**target.config, 'group.id': 'workers'}) as consumer:
        consumer.subscribe(['jobs'])
        assert start > 0 and consume_until(consumer, b'8') == numbered(start, 9)


@pytest.mark.parametrize('rewritten', [2, 20])
def test_a_truncated_source_is_copied_again(source, target, backup, sandbox, rewritten):
    [node] = source.cluster.nodes
    log, saved = node.log_dirs[0] / 't-0', sandbox.directory / 'saved'
    source.create('t')
    source.write('t', numbered(0, 5))
    node.stop()
    shutil.copytree(log, saved)
    node.start()
    source.write('t', numbered(5, 10))
    backup.take(source)
    # As after an unclean election: the log loses its end, and gets a new leader epoch.
    node.stop()
    shutil.rmtree(log)
    shutil.move(saved, log)
    node.start()
    source.write('t', numbered(100, 100 + rewritten))
    printed = backup.take(source)
    assert 'Gap: The source truncated t-0 below offset 10' in printed and 'Loss: The topic t was rewound' in printed
    backup.restore(target)
    backup.restore(target, '--at', backup.points()[0], '--rename', 't=before')
    assert target.values('t') == numbered(0, 5) + numbered(100, 100 + rewritten)
    assert target.values('before') == numbered(0, 10)


def test_a_registry_on_the_target_resolves_the_schema_of_a_restored_record(source, target, backup):
    def register(registry, subject, schema):
        return request(f'{registry.url}/subjects/{subject}/versions', 'POST', json={'schema': schema}).json()['id']

    registry = source.cluster.start_registry()
    ids = [
        register(registry, subject, schema) for subject, schema in (('other-value', '"long"'), ('t-value', '"string"'))
    ]
    source.create('t')
    source.write('t', [b'\0' + ids[1].to_bytes(4) + b'\2x'])
    backup.take(source)
    backup.restore(target, '--topics', 't')
    registry = target.cluster.start_registry()
    [value] = target.values('t')
    assert request(f'{registry.url}/schemas/ids/{int.from_bytes(value[1:5])}').json()['schema'] == '"string"'
    assert register(registry, 'new-value', '"int"') > max(ids)


def test_an_open_transaction_hides_only_itself(source, target, backup):
    source.create('t')
    slow, quick = (Producer({**source.config, 'transactional.id': name}) for name in ('slow', 'quick'))
    for producer, value in ((slow, 'open'), (quick, 'committed')):
        producer.init_transactions(WAIT_S)
        producer.begin_transaction()
        producer.produce('t', value)
        producer.flush(WAIT_S)
    quick.commit_transaction(WAIT_S)
    backup.take(source)
    slow.commit_transaction(WAIT_S)
    backup.take(source)
    for name, point in zip(('before', 'after'), backup.points(), strict=True):
        backup.restore(target, '--at', point, '--rename', f't={name}')
    assert [(record[1], record[3]) for record in target.read('before', 'read_uncommitted')] == [(1, b'committed')]
    assert target.read('after') == source.read('t')


def test_a_deleted_topic_comes_back_beside_its_successor(source, backup):
    for topic in ('t', '_schemas'):
        source.create(topic)
    source.write('t', numbered(0, 10))
    source.commit('g', 't', 3)
    backup.take(source)
    source.delete('t')
    source.create('t')
    source.write('t', numbered(100, 120))
    assert 'Loss: The topic t was replaced' in backup.take(source, code=3)
    first, second = backup.points()

    assert 'already has the topic t;' in backup.restore(source, '--topics', 't', '--at', first, code=1)
    with contextlib.closing(Consumer({**source.config, 'group.id': 'g', 'enable.auto.commit': False})) as member:
        member.subscribe(['t'])
        eventually(lambda: member.poll(0.1) or member.assignment())
        assert 'The group g has members' in backup.restore(
            source, '--topics', 't', '--at', first, '--rename', 't=old', code=1
        )
    assert 'old' not in source.topics()
    assert 'Warning' not in backup.restore(source, '--topics', 't', '--at', first, '--rename', 't=old')
    backup.restore(source, '--topics', 't', '--at', second, '--rename', 't=new')
    assert source.values('old') == numbered(0, 10)
    assert source.values('new') == source.values('t') == numbered(100, 120)
    assert source.offsets('g') == {('old', 0): 3}


def test_a_restored_topic_brings_its_schemas(source, target, backup):
    for topic in ('a', 'b', '_schemas'):
        source.create(topic)
    backup.take(source, '--topics', 'a,b')
    backup.restore(target, '--topics', 'a')
    assert sorted(target.topics()) == ['_schemas', 'a']
    assert 'has backups of the cluster' in backup.take(target, code=1)


def test_a_backup_reports_the_topics_that_it_leaves_out(source, backup):
    for topic in ('orders', 'payments', '_schemas'):
        source.create(topic)
    assert 'It lacks 1 topics that were not selected: payments' in backup.take(source, '--topics', 'orders,paymnts')
    points = backup.points()
    assert 'select none of the topics' in backup.take(source, '--topics', 'ordrs', '--keep', '1ms', code=1)
    assert backup.points() == points


def test_a_restore_fails_if_the_point_lacks_one_of_the_named_topics(source, target, backup):
    for topic in ('orders', 'payments'):
        source.create(topic)
    backup.take(source)
    source.delete('payments')
    backup.take(source)
    backup.take(source)
    printed, first = backup.restore(target, '--topics', 'orders,payments', code=1), backup.points()[0]
    assert f'Earlier loss: The topic payments vanished; the last point with its records is {first}' in printed
    assert f"no topic that matches 'payments'; to restore the last point that has one, use --at {first}" in printed
    assert not target.topics()
    backup.restore(target, '--topics', 'orders,pay.*', '--at', backup.points()[0])
    assert sorted(target.topics()) == ['orders', 'payments']


def test_runs_copy_what_is_new_and_a_prune_frees_what_has_expired(source, target, backup):
    source.create('t')
    for _ in range(2):
        source.write('t', [os.urandom(1024)] * 1024)
        assert 1 <= copied_mib(backup.take(source)) < 1.2
    source.write('t', numbered(0, 10))
    source.trim('t', 2053)
    assert 'Gap: The source deleted offsets 2048 to 2052 of t-0' in backup.take(source)
    assert 'Gap:' in backup.run('--list')
    (backup.location / 'data/notes.txt').write_text('kept')
    assert 'Removed 0 restore points' in backup.run('--prune', '--keep', '1d')
    backup.restore(target, '--at', backup.points()[1], '--rename', 't=earlier')
    assert len(target.read('earlier')) == 2048
    assert 'Removed 2 restore points' in backup.run('--prune', '--keep', '1ms')
    assert sum(file.stat().st_size for file in backup.files('data/*')) < 10_000
    assert backup.files('data/notes.txt')
    backup.restore(target)
    assert target.read('t') == source.read('t')


def test_a_key_stays_deleted_when_its_tombstone_was_compacted_between_two_runs(source, target, backup):
    source.create(
        't', cleanup_policy='compact', segment_ms=50, min_cleanable_dirty_ratio=0.01, delete_retention_ms=1500
    )
    source.write('t', ['value'], key='deleted')
    backup.take(source)
    source.write('t', [None], key='deleted')

    def is_compacted():
        source.write('t', ['x'], key='other')
        return all(record[2] == b'other' for record in source.read('t'))

    eventually(is_compacted)
    eventually(lambda: 'delete.retention.ms' not in backup.take(source, code=None))
    backup.restore(target)
    assert {record[2] for record in target.read('t')} == {b'other'}


def test_records_do_not_expire_because_the_restore_point_is_old(source, target, backup):
    source.create('t')
    source.write('t', ['old'], timestamp=int(time.time() * 1000) - 3_600_000)
    source.create('short', retention_ms=1)
    backup.take(source)
    assert re.search(r'short has retention.ms=\d\d+ instead of 1,', backup.restore(target))
    assert int(target.settings('short')['retention.ms']) > 1
    assert target.read('t') == source.read('t')


@pytest.mark.parametrize('kind', ['pack', 'index'])
def test_a_damaged_or_missing_object_is_named(source, target, backup, kind):
    source.create('t')
    source.write('t', numbered(0, 100))
    backup.take(source)
    [file] = backup.files(f'data/*.{kind}')
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)
    assert f'{file} is damaged' in backup.run('--verify', code=1)
    file.unlink()
    assert f'{file} is missing' in backup.restore(target, code=1)
    assert not target.topics()
    backup.take(source, '--full')
    backup.restore(target, '--rename', 't=again')
    assert target.read('again') == source.read('t')


def test_a_restore_continues_after_a_kill(source, target, backup):
    source.create('t')
    source.write('t', [os.urandom(1000) for _ in range(20_000)])
    backup.take(source)
    slow = backup.spawn('restore', '--from', backup.location, '--to', target.address, '--throttle', '100000')
    slow.wait_until(lambda: 'Writing: ' in slow.log)
    slow.kill()
    assert 0 < len(target.read('t')) < 20_000
    with pytest.raises(AssertionError):
        target.write('t', ['rejected'])
    backup.take(source)
    assert 'another restore point' in backup.restore(target, code=1)
    backup.restore(target, '--at', backup.points()[0])
    assert target.read('t') == source.read('t')


@pytest.mark.long
def test_a_backup_continues_after_a_kill(source, target, backup):
    source.create('t')
    source.write('t', [os.urandom(1000) for _ in range(20_000)])
    slow = backup.spawn('backup', '--from', source.address, '--to', backup.location, '--throttle', '500000')
    slow.wait_until(lambda: backup.files('data/*.index') and not backup.files('manifests/*-00000001.progress'))
    slow.kill()
    assert 'Copying: ' in slow.log
    assert 'has no restore point' in backup.restore(target, code=1)
    backup.run('--prune', '--keep', '1ms')
    backup.take(source)
    assert sum(file.stat().st_size for file in backup.files('data/*.pack')) < 22_000_000
    backup.restore(target)
    assert target.read('t') == source.read('t')


def test_two_running_backups_that_prune_leave_intact_points(source, target, backup, sandbox):
    port = sandbox.reserve_port()
    with Bank(source).running() as bank:
        bank.await_transfers(5)
        command = ['backup', '--from', source.address, '--to', backup.location, '--every', '200ms', '--keep', '500ms']
        first, second = backup.spawn(*command, '--metrics-listener', f'127.0.0.1:{port}'), backup.spawn(*command)
        for process in (first, second):
            process.wait_until(lambda process=process: process.log.count('Removed') >= 3)
        page = (
            urllib.request.build_opener(urllib.request.ProxyHandler({}))
            .open(f'http://127.0.0.1:{port}/metrics')
            .read()
            .decode()
        )
        first.kill()
        second.kill()
    assert (
        abs(float(re.search(r'(?m)^dohle_backup_consistent_point_timestamp_seconds (.*)', page)[1]) - time.time())
        < WAIT_S
    )
    assert bank.restore_and_check_all(backup, target)


@pytest.mark.long
def test_a_partition_without_a_leader_is_a_doubt(target, backup, shards):
    with dohle.Cluster(shards=shards) as cluster:
        source = Site(cluster)
        cluster.run('topics', '--create', '--topic', 't', '--replica-assignment', '0,2')
        source.write('t', ['x'], partition=0)
        backup.take(source)
        cluster.nodes[2].stop()
        source.write('t', ['y'], partition=0)
        patience = cluster.properties_file({'default.api.timeout.ms': 3000})
        assert 'Doubt: Failed to read t-1' in backup.take(source, '--from-config', patience, code=2)
        assert f'--at {backup.points()[0]}' in backup.restore(target, code=1)
        cluster.nodes[2].start()
        backup.take(source)
    _, doubtful, later = backup.points()
    assert later not in backup.restore(target, '--at', doubtful, code=1)
    backup.restore(target, '--at', doubtful, '--accept-doubts')
    assert target.values('t') == [b'x', b'y']


@pytest.mark.parametrize(
    ('arguments', 'message'),
    [
        (['--prune'], 'keep'),
        (['--prune', '--keep', '7'], 'unit'),
        (['--verify', '--at', 'yesterday'], 'zone'),
        (['--list', '--every', '1m'], "can't be used"),
        (['--list'], 'does not exist'),
        (['--prune', '--keep-daily', '0'], 'at least 1'),
        (['--list', '--key-file', 'none'], 'Failed to read --key-file'),
    ],
)
def test_wrong_arguments_are_explained(backup, arguments, message):
    assert message in backup.run(*arguments, code=1)
