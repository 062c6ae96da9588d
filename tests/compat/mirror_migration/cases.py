"""cases.py FOLDER PORT..."""

import contextlib
import itertools
import os
import random
import select
import shutil
import signal
import socket
import subprocess
import threading

from clusters import DOHLE, KCAT, PORTS, WORK, Cluster, Migration, eventually, run_cases, spawn, stop

random.seed(int(os.environ.get('DOHLE_SEED', '1')))
a, b = Cluster('a'), Cluster('b')
NUMBERS = itertools.count()
SAFE, QUIET = 'it is safe to switch', 'source is quiet'


def produce(topic, least=20, most=200):
    a.produce(topic, itertools.islice(NUMBERS, random.randint(least, most)))


def end_of(topic):
    return a.records(topic)[0][-1][0] + 1


def is_migrated(topic):
    """The copy ends with every record, and the topic's group would read the same on both sides."""
    return set(a.contents(topic)[0]) <= set(b.contents(topic).get(0, [])) and b.unread(topic, topic) == a.unread(
        topic, topic
    )


def with_source_stopped(change):
    assert stop(a.process) == 0
    change()
    a.start()


def save(*topics):
    with_source_stopped(
        lambda: [shutil.copytree(WORK / 'a' / f'{topic}-0', WORK / f'saved-{topic}') for topic in topics]
    )


def restore(*topics):
    """As after an unclean leader election: the partitions lose their ends, and get a new leader epoch."""

    def change():
        for topic in topics:
            shutil.rmtree(WORK / 'a' / f'{topic}-0')
            (WORK / f'saved-{topic}').rename(WORK / 'a' / f'{topic}-0')

    with_source_stopped(change)


def all_topics_and_groups_are_copied():
    a.create(
        'x.replica',
        1,
        'max.message.bytes=5000000',
        'message.timestamp.before.max.ms=600000',
        'segment.ms=999999',
        'retention.ms=123456789',
    )
    a.produce('x.replica', ['small', 'x' * 3_000_000], '-X', 'message.max.bytes=5000000', '-H', 'trace=1')
    a.commit('connect-sink', 'x.replica', {0: 1})
    a.create('device-heartbeats', 1)
    (WORK / 'worker.properties').write_text('header.converter=SimpleHeaderConverter\nvalue.converter=JsonConverter\n')
    with Migration(
        a,
        b,
        '--exclude-configs',
        'segment.*',
        '--accept',
        'setting:segment.ms',
        '--to-config',
        WORK / 'worker.properties',
    ) as mirror:
        mirror.wait_for('run --promote for setting:message.timestamp.before.max.ms:x.replica')
    assert 'device-heartbeats' in b.topics(), b.topics()
    assert 'header.converter in --to-config has no effect' in mirror.log.read_text()
    assert b.contents('x.replica') == a.contents('x.replica') and b.unread('connect-sink', 'x.replica') == a.unread(
        'connect-sink', 'x.replica'
    )
    settings = b.tool('topics', '--describe', '--topic', 'x.replica')
    assert 'retention.ms=123456789' in settings and 'timestamp' not in settings and 'segment.ms' not in settings, (
        settings
    )
    assert 'segment.ms=999999 of the topic x.replica is not copied' in mirror.log.read_text()


def an_open_transaction_delays_the_switch():
    a.create('open', 1)
    with subprocess.Popen(
        [
            *KCAT,
            '-b',
            a.address,
            '-P',
            '-t',
            'open',
            '-X',
            'transactional.id=open',
            '-X',
            'transaction.timeout.ms=600000',
        ],
        stdin=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    ) as producer:
        producer.stdin.write(('t' * 99 + '\n') * 1000)
        producer.stdin.flush()
        eventually(lambda: a.tool('get-offsets', '--topic', 'open').strip() != 'open:0:0')
        produce('open')
        with Migration(a, b, '--topics', 'open') as mirror:
            mirror.wait_for('An open transaction holds back open-0')
            assert SAFE not in mirror.log.read_text()
            producer.stdin.close()
            mirror.wait_for(SAFE)
    assert b.contents('open') == a.contents('open')


def faults_while_the_mirror_is_stopped_skip_nothing():
    topics = ['s-longer', 's-shorter', 's-deleted', 's-deleted-idle', 's-rewound', 's-recreated']
    for topic in topics:
        a.create(topic, 1)
        produce(topic)
    save('s-longer', 's-shorter')
    for topic in topics:
        produce(topic, 50, 100)
        a.commit(topic, topic, {0: end_of(topic) - random.randrange(10)})
    with Migration(a, b, '--topics', 's-.*') as mirror:
        mirror.wait_for(SAFE)
    assert all(map(is_migrated, topics))

    restore('s-longer', 's-shorter')
    b.tool('topics', '--delete', '--topic', 's-deleted.*')
    a.tool('topics', '--delete', '--topic', 's-recreated')
    a.create('s-recreated', 1)
    for topic, least, most in (
        ('s-longer', 150, 200),
        ('s-shorter', 20, 40),
        ('s-deleted', 20, 200),
        ('s-recreated', 20, 40),
    ):
        produce(topic, least, most)
        a.commit(topic, topic, {0: end_of(topic) - random.randrange(20)})
    a.commit('s-rewound', 's-rewound', {0: random.randrange(20)})
    with Migration(a, b, '--topics', 's-.*') as mirror:
        mirror.wait_for(QUIET)
    assert not [topic for topic in topics if not is_migrated(topic)]
    assert all(len(records := b.contents(topic)[0]) == len(set(records)) for topic in topics)
    assert all(
        text in mirror.log.read_text()
        for text in ('s-longer-0 was truncated', 's-shorter-0 was truncated', 's-deleted-idle was deleted')
    )


def faults_while_the_mirror_runs_skip_nothing():
    topics = ['r-truncated', 'r-deleted']
    for topic in topics:
        a.create(topic, 1)
        produce(topic)
    save('r-truncated')
    produce('r-truncated', 50, 100)
    with Migration(a, b, '--topics', 'r-.*'):
        eventually(lambda: all(b.contents(topic) == a.contents(topic) for topic in topics))
    # After this restart it has not copied a record of either partition.
    with Migration(a, b, '--topics', 'r-.*') as mirror:
        mirror.wait_for(SAFE)
        mirror.process.send_signal(signal.SIGSTOP)
        try:
            restore('r-truncated')
            b.tool('topics', '--delete', '--topic', 'r-deleted')
            for topic in topics:
                produce(topic, 150, 200)
                a.commit(topic, topic, {0: end_of(topic) - random.randrange(150)})
        finally:
            mirror.process.send_signal(signal.SIGCONT)
        eventually(lambda: all(map(is_migrated, topics)))


def it_is_not_safe_while_something_is_left_out():
    b.commit('s-rewound', 's-rewound', {0: 60})
    for options, text in (
        (('--topics', 'open,typo'), 'typo matches no topic'),
        (('--topics', 'open', '--groups', 'typo'), 'typo matches no group'),
        (('--topics', 's-rewound'), 'The group s-rewound keeps its offset 60'),
    ):
        with Migration(a, b, *options) as mirror:
            mirror.wait_for(text)
        assert SAFE not in mirror.log.read_text()


def the_reverse_direction_is_rejected():
    ran = subprocess.run(
        [DOHLE, 'mirror', '--from', b.address, '--to', a.address],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert ran.returncode == 1 and '--allow-reverse' in ran.stdout + ran.stderr, ran
    b.create('back', 1)
    b.produce('back', range(10))
    with Migration(b, a, '--topics', 'back', '--allow-reverse'):
        eventually(lambda: a.contents('back') == b.contents('back'))


def relay(listener, cluster):
    def forward(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)

    host, port = cluster.address.split(':')
    while True:
        ends = listener.accept()[0], socket.create_connection((host, int(port)))
        for pair in (ends, ends[::-1]):
            threading.Thread(target=forward, args=pair, daemon=True).start()


def opposite_mirrors_that_start_together_do_not_loop():
    """The first has looked at its source, and is held up on the way to its target while the second starts."""
    c, d, port = Cluster('c'), Cluster('d'), PORTS.pop()
    d.create('circle', 1)
    d.produce('circle', range(10))
    records = d.contents('circle')
    (WORK / 'patient.properties').write_text('default.api.timeout.ms=600000\n')
    listener = socket.create_server(('127.0.0.1', port))
    first = spawn(
        'mirror-first.log',
        DOHLE,
        'mirror',
        '--from',
        c.address,
        '--to',
        f'127.0.0.1:{port}',
        '--to-config',
        WORK / 'patient.properties',
    )
    assert select.select([listener], [], [], 150)[0]
    with Migration(d, c):
        eventually(lambda: c.contents('circle') == records)
        threading.Thread(target=relay, args=(listener, d), daemon=True).start()
        eventually(lambda: first.poll() is not None or d.contents('circle') != records)
        status = first.poll()
        first.kill()
    assert d.contents('circle') == c.contents('circle') == records
    assert status == 1 and 'started at the same time' in (WORK / 'mirror-first.log').read_text()


run_cases(
    all_topics_and_groups_are_copied,
    an_open_transaction_delays_the_switch,
    faults_while_the_mirror_is_stopped_skip_nothing,
    faults_while_the_mirror_runs_skip_nothing,
    it_is_not_safe_while_something_is_left_out,
    the_reverse_direction_is_rejected,
    opposite_mirrors_that_start_together_do_not_loop,
)
