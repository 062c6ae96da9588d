"""seeded.py FOLDER PORT...: random migrations. The checker reads both clusters with kcat, and shares no code with the mirror.

DOHLE_SEED is the first seed, and DOHLE_SEEDS their number.
"""
import itertools
import json
import os
import random

from clusters import WORK, Cluster, Migration, eventually, run_cases, stop

FIRST, COUNT = int(os.environ.get('DOHLE_SEED', '1')), int(os.environ.get('DOHLE_SEEDS', '3'))
a, b = (Cluster(name, 'log.cleaner.backoff.ms=200') for name in 'ab')
NUMBERS = itertools.count()
COMPACTED = ('cleanup.policy=compact', 'segment.ms=500', 'delete.retention.ms=100', 'min.cleanable.dirty.ratio=0')


def is_subsequence(some, others):
    rest = iter(others)
    return all(record in rest for record in some)


def table(records):
    """Each record is "timestamp key headers value"."""
    return {key: record for key, record in {record.split(' ')[1]: record for record in records}.items() if not record.endswith('NULL')}


def violations(topic):
    """What a user would lose by switching now."""
    source, target = a.contents(topic), b.contents(topic)
    unread, unread_there = a.unread(topic, topic) or {}, b.unread(topic, topic) or {}
    for partition in source.keys() | target.keys() | unread.keys():
        records, copies = source.get(partition, []), target.get(partition, [])
        due, due_there = unread.get(partition, []), unread_there.get(partition, [])
        if topic.endswith('table'):
            is_kept, is_reached = table(records) == table(copies), set(table(due).values()) <= set(due_there)
        else:
            is_kept, is_reached = is_subsequence(records, copies), is_subsequence(due, due_there)
        if not is_kept:
            yield f'records of {topic}-{partition}'
        if not is_reached or (partition in unread) != (partition in unread_there):
            yield f'the group of {topic}-{partition}'


def offset_in(cluster, topic):
    return random.choice(cluster.records(topic).get(0) or [(0, '')])[0]


def delete_records(cluster, topic):
    (WORK / 'delete.json').write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'offset': offset_in(cluster, topic)}]}))
    cluster.tool('delete-records', '--offset-json-file', WORK / 'delete.json')


def create(topic):
    a.create(topic, 2, *(COMPACTED if topic.endswith('table') else random.choice([(), ('retention.ms=-1',)])))


def produce(topic):
    values = [next(NUMBERS) if random.random() < 0.8 or not topic.endswith('table') else '' for _ in range(random.randint(20, 400))]
    a.produce(topic, values, '-z', random.choice(['none', 'lz4', 'zstd']), *random.choice([(), ('-X', 'transactional.id=t')]))


def migrate(seed):
    random.seed(seed)
    log, compacted = topics = f's{seed}-log', f's{seed}-table'
    (WORK / 'to.properties').write_text('session.timeout.ms=6000\n')
    options = ('--topics', f's{seed}-.*', '--to-config', WORK / 'to.properties', '--tasks', random.choice('12'))
    for topic in topics:
        create(topic)
        produce(topic)
    if random.random() < 0.5:
        b.create(log, 2, random.choice(['retention.ms=3600000', 'max.message.bytes=5000000']))
    mirror = Migration(a, b, *options)
    eventually(lambda: all(b.contents(topic) for topic in topics))
    # Every other seed has no fault that loses data, and must end safe.
    losses = ['delete on source', 'delete on target', 're-create', 'delete group'] if seed % 2 == 0 else []
    steps = random.choices(['commit', 'commit', 'kill mirror', 'kill source', 'kill target', *losses], k=5)
    for step in steps:
        topic = random.choice(topics)
        produce(topic)
        if step == 'commit':
            a.commit(topic, topic, {0: offset_in(a, topic)})
        elif step == 'kill mirror':
            mirror.process.kill()
            mirror.process.wait()
            mirror = Migration(a, b, *options)
        elif step.startswith('kill'):
            cluster = a if step == 'kill source' else b
            cluster.kill()
            cluster.start()
        elif step.startswith('delete on'):
            delete_records(a if step == 'delete on source' else b, log)
        elif step == 're-create':
            a.tool('topics', '--delete', '--topic', topic)
            create(topic)
        elif a.unread(compacted, compacted):
            a.tool('consumer-groups', '--delete', '--group', compacted)
    # A verdict that follows the copy of this record also follows every step.
    marker = f's{seed}-marker'
    a.create(marker, 1)
    a.produce(marker, ['end'])
    eventually(lambda: b.contents(marker))
    mirror.wait_for('source is quiet' if losses else ' in 5 partitions')
    if 'it is safe to switch' in mirror.last_line() and ' in 5 partitions' not in mirror.last_line():
        eventually(lambda: 'check this' in mirror.last_line() or ' in 5 partitions' in mirror.last_line())
    verdict = mirror.last_line()
    assert stop(mirror.process) == 0
    found = [text for topic in topics for text in violations(topic)]
    assert 'it is safe to switch' not in verdict or not found, (seed, steps, verdict, found)


def the_checker_agrees_whenever_the_mirror_says_safe():
    for seed in range(FIRST, FIRST + COUNT):
        migrate(seed)


run_cases(the_checker_agrees_whenever_the_mirror_says_safe)
