"""Cases of mirroring: cases.py FOLDER PORT..."""

import itertools
import json
import random
import subprocess
import time

from clusters import DOHLE, PORTS, WORK, Cluster, eventually, fetch, mirror_file, run_cases, spawn, stop

random.seed(1)
a, b, REST = Cluster('a'), Cluster('b'), PORTS.pop()
FILE = mirror_file(
    a,
    b,
    'b->a.enabled = true',
    'tasks.max = 2',
    f'a->b.listeners = http://127.0.0.1:{REST}',
    'topics.exclude = private.*',
    'task.restart.delay.max.ms = 200',
    'b.session.timeout.ms = 6000',
    'a.session.timeout.ms = 6000',
    'config.properties.exclude = max.message.bytes',
)
NUMBERS = itertools.count()
mirror = None


def start():
    global mirror
    mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', FILE)


def fresh(count):
    return list(itertools.islice(NUMBERS, count))


def status():
    return json.dumps(fetch(REST, '/connectors/MirrorSourceConnector/status'))


def without_repeats(contents):
    return {partition: list(dict.fromkeys(records)) for partition, records in contents.items()}


def records_topics_and_settings_follow_in_both_directions_without_loops():
    a.create('orders', 3, 'retention.ms=123456789')
    a.create('private', 1)
    b.create('returns', 1)
    a.produce('orders', [*fresh(500), ''], '-H', 'trace=1', '-H', 'trace=2', '-H', 'none', '-z', 'lz4')
    b.produce('returns', fresh(10))
    start()
    eventually(
        lambda: b.contents('a.orders') == a.contents('orders') and a.contents('b.returns') == b.contents('returns')
    )
    a.tool('topics', '--alter', '--topic', 'orders', '--partitions', 5)
    a.tool(
        'configs',
        '--alter',
        '--topic',
        'orders',
        '--add-config',
        'segment.ms=999999',
        '--delete-config',
        'retention.ms',
    )
    a.produce('orders', fresh(500))
    eventually(lambda: b.contents('a.orders') == a.contents('orders') and 'a.heartbeats' in b.topics())
    eventually(
        lambda: (
            'segment.ms=999999' in (text := b.tool('topics', '--describe', '--topic', 'a.orders'))
            and 'retention.ms' not in text
        )
    )
    assert not {'a.private', 'a.b.returns', 'a.b.heartbeats'} & b.topics() and 'b.a.orders' not in a.topics()
    eventually(
        lambda: (
            'dohle_connect_task_lag_records{connector="MirrorSourceConnector",task="1"} 0\n' in fetch(REST, '/metrics')
        )
    )


def groups_at_random_offsets_are_translated_exactly_across_markers():
    a.create('ledger', 2)
    for _ in range(6):
        a.produce('ledger', fresh(random.randint(5, 300)), '-X', 'transactional.id=ledger')
    ends = {partition: records[-1][0] + 2 for partition, records in a.records('ledger').items()}
    for group in range(6):
        a.commit(
            f'g{group}',
            'ledger',
            {partition: end if group == 0 else random.randrange(end) for partition, end in ends.items()},
        )
    for group in range(6):
        eventually(lambda: b.unread(f'g{group}', 'a.ledger') == a.unread(f'g{group}', 'ledger'))
    a.commit('g0', 'ledger', {0: 1, 1: 1})
    eventually(lambda: b.unread('g0', 'a.ledger') == a.unread('g0', 'ledger'))


def nothing_is_lost_when_the_mirror_or_a_cluster_is_killed():
    a.produce('orders', fresh(20_000))
    mirror.kill()
    mirror.wait()
    start()
    b.kill()
    a.produce('orders', fresh(2000))
    b.start()
    eventually(lambda: without_repeats(b.contents('a.orders')) == a.contents('orders'))
    a.kill()
    eventually(lambda: 'waits_for' in status())
    a.start()
    a.produce('orders', fresh(100))
    eventually(lambda: without_repeats(b.contents('a.orders')) == a.contents('orders') and 'waits_for' not in status())


def a_recreated_topic_is_copied_from_its_beginning():
    a.create('again', 1)
    copied = []
    for is_running in (True, False, True):
        a.produce('again', fresh(50 + len(copied)))
        copied += a.contents('again')[0]
        if mirror.poll() is not None:
            start()
        eventually(lambda: b.contents('a.again') == {0: copied})
        if not is_running:
            assert stop(mirror) == 0
        a.tool('topics', '--delete', '--topic', 'again')
        a.create('again', 1)
    assert 'again was re-created' in (WORK / 'mirror.log').read_text()


def records_that_retention_took_first_are_reported():
    a.create('fast', 1)
    a.produce('fast', fresh(10))
    eventually(lambda: b.contents('a.fast') == a.contents('fast'))
    assert stop(mirror) == 0
    a.produce('fast', fresh(30))
    (WORK / 'delete.json').write_text(json.dumps({'partitions': [{'topic': 'fast', 'partition': 0, 'offset': 25}]}))
    a.tool('delete-records', '--offset-json-file', WORK / 'delete.json')
    start()
    eventually(lambda: 'Offsets 10 to 24 of fast-0 were deleted' in status() and len(b.contents('a.fast')[0]) == 25)


def a_record_that_is_too_large_stops_the_copy_until_the_limit_is_raised():
    b.create('a.large', 1, 'max.message.bytes=10000')
    a.create('large', 1)
    a.produce('large', [*fresh(20), 'x' * 600_000, *fresh(20)])
    eventually(lambda: 'topic a.large' in status())

    def repeats_nothing_more():
        before = b.contents('a.large')
        time.sleep(2)
        return b.contents('a.large') == before

    eventually(repeats_nothing_more)
    b.tool('configs', '--alter', '--topic', 'a.large', '--add-config', 'max.message.bytes=1000000')
    eventually(lambda: b.contents('a.large')[0][-21:] == a.contents('large')[0][-21:])
    assert set(b.contents('a.large')[0]) == set(a.contents('large')[0]) and stop(mirror) == 0


def large_batches_are_forwarded_with_their_compression():
    a.create('packed', 1)
    values = [f'{random.getrandbits(800):x}' for _ in range(20_000)]
    a.produce(
        'packed',
        values,
        '-z',
        'zstd',
        '-X',
        'linger.ms=1000',
        '-X',
        'batch.size=900000',
        '-X',
        'transactional.id=packed',
    )
    a.commit('packed', 'packed', {0: 12_345})
    start()
    eventually(
        lambda: (
            b.contents('a.packed') == a.contents('packed')
            and b.unread('packed', 'a.packed') == a.unread('packed', 'packed')
        )
    )
    assert stop(mirror) == 0
    assert 'compresscodec: zstd' in subprocess.check_output(
        [DOHLE, 'dump-log', '--files', WORK / 'b' / 'a.packed-0' / f'{0:020}.log'], text=True
    )


def exactly_once_survives_kills_of_two_processes_that_share_the_work():
    c = Cluster('c')
    path = mirror_file(
        a,
        c,
        'c.exactly.once.source.support = enabled',
        'tasks.max = 3',
        'topics = once',
        'c.session.timeout.ms = 6000',
        'replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    )
    a.create('once', 4)
    mirrors = [spawn('mirror-once.log', DOHLE, 'connect-mirror-maker', path, '--clusters', 'c') for _ in range(2)]
    for victim in (0, 1):
        a.produce('once', fresh(5000))
        eventually(lambda: c.contents('once'))
        a.produce('once', fresh(20_000))
        mirrors[victim].kill()
        mirrors[victim].wait()
        mirrors[victim] = spawn('mirror-once.log', DOHLE, 'connect-mirror-maker', path, '--clusters', 'c')
    eventually(lambda: c.contents('once') == a.contents('once'))


def a_top_level_alias_names_the_copies_and_a_start_at_the_end_is_stored():
    d, port = Cluster('d'), PORTS.pop()
    path = mirror_file(
        a,
        d,
        'source.cluster.alias = site',
        'topics = idle, empty',
        'a.consumer.auto.offset.reset = latest',
        'emit.heartbeats.enabled = false',
        'offset-syncs.topic.location = target',
        'a->d.producer.linger.ms = 1',
        f'a->d.listeners = http://127.0.0.1:{port}',
    )
    a.create('idle', 1)
    a.create('empty', 1)
    a.produce('idle', fresh(10))
    late = spawn('mirror-late.log', DOHLE, 'connect-mirror-maker', path)
    eventually(lambda: len((fetch(port, '/connectors/MirrorSourceConnector/offsets') or {}).get('offsets', [])) >= 2)
    assert stop(late) == 0
    for topic in ('idle', 'empty'):
        a.produce(topic, fresh(30))
    late = spawn('mirror-late.log', DOHLE, 'connect-mirror-maker', path)
    eventually(
        lambda: (
            d.contents('site.idle') == {0: a.contents('idle')[0][10:]}
            and d.contents('site.empty') == a.contents('empty')
        )
    )
    assert (
        stop(late) == 0
        and 'a->d.producer.linger.ms has no effect on copied records' in (WORK / 'mirror-late.log').read_text()
    )


def a_transform_that_renames_topics_gets_a_warning():
    routed = spawn(
        'mirror-routed.log',
        DOHLE,
        'connect-mirror-maker',
        mirror_file(
            b,
            a,
            'topics = returns',
            'emit.heartbeats.enabled = false',
            f'b->a.listeners = http://127.0.0.1:{REST}',
            'b->a.transforms = route',
            'b->a.transforms.route.type = org.apache.kafka.connect.transforms.RegexRouter',
            'b->a.transforms.route.regex = none',
            'b->a.transforms.route.replacement = other',
        ),
    )
    eventually(lambda: 'group offsets are not translated' in status())
    assert stop(routed) == 0


def a_wrong_file_gets_one_sentence():
    for line, text in (
        ('a->x.enabled = true', 'unknown cluster'),
        ('b.bootstrap.servers = nowhere', 'b.bootstrap.servers'),
        ('clusters = a', 'two clusters'),
        ('topics = (', 'topics'),
        ('replication.policy.class = com.example.Own', 'replication.policy.class'),
    ):
        ran = subprocess.run(
            [DOHLE, 'connect-mirror-maker', mirror_file(b, a, line)],
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )
        assert ran.returncode == 1 and any(
            text in said for said in ran.stderr.splitlines() if said.startswith('dohle: ')
        ), ran.stderr


run_cases(
    records_topics_and_settings_follow_in_both_directions_without_loops,
    groups_at_random_offsets_are_translated_exactly_across_markers,
    nothing_is_lost_when_the_mirror_or_a_cluster_is_killed,
    a_recreated_topic_is_copied_from_its_beginning,
    records_that_retention_took_first_are_reported,
    a_record_that_is_too_large_stops_the_copy_until_the_limit_is_raised,
    large_batches_are_forwarded_with_their_compression,
    exactly_once_survives_kills_of_two_processes_that_share_the_work,
    a_top_level_alias_names_the_copies_and_a_start_at_the_end_is_stored,
    a_transform_that_renames_topics_gets_a_warning,
    a_wrong_file_gets_one_sentence,
)
