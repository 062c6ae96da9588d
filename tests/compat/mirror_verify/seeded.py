"""seeded.py FOLDER PORT...: one random migration, chosen by DOHLE_SEED. checker.py judges each "safe to switch".

Odd seeds have no fault that loses records, and must become safe. Multiples of three keep their offsets.
"""

import itertools
import os
import random

from checker import violations
from clusters import WORK, Cluster, Migration, eventually, run_cases
from steps import DAY, NOW, SAFE, abort_transaction, append, committed, delete_records, expect, restore, save

SEED = int(os.environ['DOHLE_SEED'])
# clusters.py draws the keys from the global generator.
choices = random.Random(SEED)
random.seed(SEED)
IS_LOSSY, KEEPS_OFFSETS = SEED % 2 == 0, SEED % 3 == 0
CLEANER = ('log.cleaner.backoff.ms=200', 'log.retention.check.interval.ms=500', 'log.initial.task.delay.ms=0')
STRICT = [
    'log.retention.ms=1',
    'log.retention.bytes=1',
    'message.max.bytes=2000',
    'log.message.timestamp.before.max.ms=600000',
    'log.message.timestamp.type=LogAppendTime',
    'log.cleaner.delete.retention.ms=1',
]
a = Cluster(
    'a',
    *CLEANER,
    *choices.sample(['log.retention.ms=-1', 'log.message.timestamp.type=LogAppendTime', 'compression.type=gzip'], 1),
)
b = Cluster('b', *CLEANER, *choices.sample(STRICT, 2))
TOPICS = {
    'log': (),
    'table': ('cleanup.policy=compact', 'segment.ms=500', 'delete.retention.ms=600000', 'min.cleanable.dirty.ratio=0'),
}
# An ordinary copy gets LogAppendTime only from --promote.
ACCEPTED = ('--accept', 'setting:message.timestamp.type')
NUMBERS = itertools.count()
OPTIONS = (
    '--to-config',
    WORK / 'to.properties',
    '--tasks',
    choices.choice('12'),
    *ACCEPTED,
    *['--keep-offsets'] * KEEPS_OFFSETS,
)
STEPS = ['commit', 'commit', 'abort', 'kill mirror', 'kill source', 'kill target']
LOSSES = [
    'delete on source',
    'delete on target',
    'delete while stopped',
    're-create',
    'delete copy',
    'delete group',
    'truncate source',
    'truncate target',
]
mirror = None


def offset_in(cluster, topic):
    records = cluster.records(topic).get(0) or [(0, '')]
    return records[int(choices.random() * len(records))][0]


def produce(topic, *options):
    values = [
        '' if choices.random() < 0.2 and topic == 'table' else next(NUMBERS) for _ in range(choices.randint(20, 400))
    ]
    a.produce(
        topic,
        values,
        '-z',
        choices.choice(['none', 'lz4', 'zstd']),
        *(options or choices.choice([(), ('-X', 'transactional.id=t')])),
    )


def restart_mirror(meanwhile=lambda: None):
    global mirror
    if mirror:
        mirror.process.kill()
        mirror.process.wait()
    meanwhile()
    mirror = Migration(a, b, *OPTIONS)


def take(step, topic):
    cluster = b if step.endswith('target') else a
    if step == 'commit':
        a.commit(topic, topic, {0: offset_in(a, topic)})
    elif step == 'abort':
        abort_transaction(a, topic)
        produce(topic, '-X', 'transactional.id=t')
    elif step == 'kill mirror':
        restart_mirror()
    elif step.startswith('kill'):
        cluster.kill()
        cluster.start()
    elif step == 'delete while stopped':
        restart_mirror(lambda: (produce('log'), delete_records(a, 'log', -1)))
    elif step == 'delete group':
        if committed(a, topic):
            a.tool('consumer-groups', '--delete', '--group', topic)
    elif step == 're-create':
        a.tool('topics', '--delete', '--topic', topic)
        a.create(topic, 2, *TOPICS[topic])
    elif not cluster.contents(topic := 'log' if step.startswith('delete on') else topic):
        return
    elif step.startswith('delete on'):
        delete_records(cluster, topic, offset_in(cluster, topic))
    elif step == 'delete copy':
        b.tool('topics', '--delete', '--topic', topic)
    else:
        save(cluster, topic)
        produce(topic)
        restore(cluster, topic)


def await_verdict():
    """One that was reached after a new record, and so after every step. The checker has to agree if it is "safe"."""
    begin = len(mirror.log.read_text())
    a.produce('marker', [next(NUMBERS)])

    def verdict():
        lines = [line for line in mirror.log.read_text()[begin:].splitlines() if line.startswith('Copied ')]
        ends = [SAFE] + ['check this', 'is not copied, because', 'is a mirror of another'] * IS_LOSSY
        return (
            any('source is quiet' not in line for line in lines) and any(end in lines[-1] for end in ends) and lines[-1]
        )

    line = eventually(verdict)
    if SAFE in line:
        assert not (
            found := [text for topic in TOPICS for text in violations(a, b, topic, topic == 'table', KEEPS_OFFSETS)]
        ), (line, found)
    return line


def the_checker_agrees_whenever_the_mirror_says_safe():
    (WORK / 'to.properties').write_text('session.timeout.ms=6000\n')
    a.create('marker', 1)
    for topic, configs in TOPICS.items():
        a.create(topic, 2, *configs)
        append(a, topic, 'old', timestamp=NOW - DAY)
        produce(topic)
        take('commit', topic)
    restart_mirror()
    eventually(lambda: all(b.contents(topic) for topic in TOPICS))
    steps = choices.choices(STEPS, k=4) + choices.choices(LOSSES, k=2) * IS_LOSSY
    choices.shuffle(steps)
    for step in steps:
        topic = choices.choice(list(TOPICS))
        produce(topic)
        take(step, topic)
    line = await_verdict()
    if '--acknowledge' in line:
        expect(a, b, '.*', 0, 'Acknowledged', '--acknowledge')
        line = await_verdict()
    (WORK / 'summary').write_text(f'{steps}: {line}\n')


the_checker_agrees_whenever_the_mirror_says_safe.__name__ += f' (seed {SEED})'
run_cases(the_checker_agrees_whenever_the_mirror_says_safe)
