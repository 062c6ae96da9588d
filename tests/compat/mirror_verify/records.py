"""records.py FOLDER PORT...: mirrors whose records pass through the worker one by one, with and without transactions, and copies that change unseen."""

from clusters import DOHLE, PORTS, WORK, Cluster, Migration, eventually, fetch, mirror_file, run_cases, spawn, stop
from steps import NOW, TRANSFORM, append, committed, create, delete_records

a, b, REST = Cluster('a'), Cluster('b'), PORTS.pop()


def values(topic):
    return [content.split(' ')[-1] for content in b.contents(f'a.{topic}').get(0, [])]


def unread(topic):
    return [content.split(' ')[-1] for content in (b.unread(topic, f'a.{topic}') or {}).get(0, ['unknown'])]


def status():
    return str(fetch(REST, '/connectors/MirrorSourceConnector/status'))


def copy_one_by_one(name, *settings):
    stuck, other, shared = (f'{name}-{suffix}' for suffix in ('stuck', 'other', 'shared'))
    a.create(stuck, 1)
    a.produce(stuck, ['first', 'x' * 5000, 'last'])
    b.create(f'a.{stuck}', 1, 'max.message.bytes=1000')
    for topic in (other, shared):
        create(a, topic, 'ab')
    path = mirror_file(
        a,
        b,
        f'topics = {name}-.*',
        'emit.heartbeats.enabled = false',
        'config.properties.exclude = max.message.bytes',
        f'a->b.listeners = http://127.0.0.1:{REST}',
        *settings,
    )
    mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', path)
    try:
        eventually(lambda: f'{stuck}-0 cannot be copied from offset 1' in status() and values(shared) == ['a', 'b'])
        append(b, f'a.{shared}', 'own', timestamp=NOW + 1)
        for topic in (shared, other):
            append(a, topic, 'c')
        eventually(lambda: values(other) == ['a', 'b', 'c'] and values(shared)[-1] == 'c')
        assert stop(mirror) == 0
        append(a, other, 'd')
        mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', path)
        b.tool('configs', '--alter', '--topic', f'a.{stuck}', '--add-config', 'max.message.bytes=100000')
        eventually(lambda: [value[:5] for value in values(stuck)[-2:]] == ['xxxxx', 'last'])
        for topic, offset in ((shared, 3), (other, 4), (stuck, 3)):
            a.commit(topic, topic, {0: offset})
        eventually(lambda: unread(other) == unread(stuck) == [])
        assert unread(shared) == ['own', 'c'] and values(other) == ['a', 'b', 'c', 'd'] and 'FAILED' not in status()
    finally:
        stop(mirror)
    return values(stuck)


def with_a_transform_a_rejected_record_stops_its_partition_and_no_group_passes_other_producers():
    assert copy_one_by_one('t', *TRANSFORM).count('first') == 1


def the_same_with_exactly_once():
    assert len(copy_one_by_one('e', 'b.exactly.once.source.support = enabled')) == 3


def other_producers_are_found_after_the_source_has_deleted_the_position():
    create(a, 'gone', 'ab')
    path = mirror_file(a, b, 'topics = gone', 'emit.heartbeats.enabled = false')
    mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', path)
    eventually(lambda: values('gone') == ['a', 'b'])
    assert stop(mirror) == 0
    append(b, 'a.gone', 'own')
    for value in 'cd':
        append(a, 'gone', value)
    delete_records(a, 'gone', 3)
    mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', path)
    eventually(lambda: values('gone')[-1] == 'd')
    a.commit('gone', 'gone', {0: 4})
    eventually(lambda: committed(b, 'gone').get(0, 0) >= 2)
    assert stop(mirror) == 0 and unread('gone') == ['own', 'd']


def a_copy_is_compared_again_after_its_broker_has_restarted():
    create(a, 'swapped', 'a')
    create(b, 'swapped', 'xb')
    segment = WORK / 'b' / 'swapped-0' / f'{0:020}.log'
    assert stop(b.process) == 0
    other_records = segment.read_bytes()
    b.start()
    b.tool('topics', '--delete', '--topic', 'swapped')
    with Migration(a, b, '--topics', 'swapped', '--groups', '') as mirror:
        # In two batches, so that the segments have the same size.
        eventually(lambda: b.contents('swapped'))
        append(a, 'swapped', 'b')
        mirror.wait_for('Verified 2 records')
        assert stop(b.process) == 0
        segment.write_bytes(other_records)
        b.start()
        mirror.wait_for('check this before you switch clients: swapped-0: offsets 0 to')


run_cases(
    with_a_transform_a_rejected_record_stops_its_partition_and_no_group_passes_other_producers,
    the_same_with_exactly_once,
    other_producers_are_found_after_the_source_has_deleted_the_position,
    a_copy_is_compared_again_after_its_broker_has_restarted,
)
