"""loops.py FOLDER PORT...: topics whose records would be copied back to where they came from."""

import json

from clusters import DOHLE, WORK, Cluster, Migration, eventually, mirror_file, run_cases, spawn, stop

a, b, c = Cluster('a'), Cluster('b'), Cluster('c')


def count(cluster, topic):
    return len(cluster.contents(topic).get(0, []))


def delete_before(cluster, topic, offset):
    (WORK / 'delete.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'offset': offset}]})
    )
    cluster.tool('delete-records', '--offset-json-file', WORK / 'delete.json')


def the_way_back_waits_until_the_originals_are_deleted():
    migrated = ('moved', 'moved-expired-here', 'moved-expired-there')
    for topic in migrated:
        a.create(topic, 1)
        a.produce(topic, range(1500))
    with Migration(a, b):
        eventually(lambda: all(count(b, topic) >= 1500 for topic in migrated))
    delete_before(a, 'moved-expired-here', 1000)
    delete_before(b, 'moved-expired-there', 1000)
    b.produce('moved', ['new'] * 10)
    b.commit('shop', 'moved', {0: 1505})
    for cluster in (a, b):
        cluster.create('unrelated', 1)
        cluster.produce('unrelated', [cluster.name] * 10)
    originals = [a.contents(topic) for topic in migrated]
    with Migration(b, a, '--allow-reverse') as mirror:
        mirror.wait_for(f'Not copying {", ".join(migrated)}: the target already has some of the same records')
        eventually(lambda: count(a, 'unrelated') >= 20)
        assert [a.contents(topic) for topic in migrated] == originals
        a.tool('topics', '--delete', '--topic', 'moved.*')
        mirror.wait_for('it is safe to switch')
        eventually(
            lambda: (
                a.contents('moved') == b.contents('moved') and a.unread('shop', 'moved') == b.unread('shop', 'moved')
            )
        )


def the_last_mirror_of_a_ring_copies_only_with_allow_duplicates():
    """The topic is empty when the mirrors find it."""
    a.create('ring', 1)
    closing = (b, a, '--topics', 'ring', '--allow-reverse')
    with Migration(a, c, '--topics', 'ring'), Migration(c, b, '--topics', 'ring'), Migration(*closing) as last:
        eventually(lambda: 'ring' in b.topics())
        a.produce('ring', range(10))
        last.wait_for('Not copying ring')
    assert count(a, 'ring') == 10
    with Migration(*closing, '--allow-duplicates'):
        eventually(lambda: count(a, 'ring') > 10)


def only_the_topic_of_an_opposite_mirror_maker_is_left_out():
    for cluster, topic in ((a, 'both'), (b, 'both'), (b, 'own')):
        cluster.create(topic, 1)
    file = mirror_file(
        a, b, 'topics = both', 'replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy'
    )
    with Migration(b, a, '--topics', 'both,own,heartbeats', '--allow-reverse') as mirror:
        eventually(lambda: 'own' in a.topics())
        maker = spawn('mirror-maker.log', DOHLE, 'connect-mirror-maker', file, '--clusters', 'b')
        try:
            mirror.wait_for('Not copying both: the mirror a->b is running in the other direction')
            a.produce('both', range(10))
            b.produce('own', range(10))
            eventually(lambda: count(b, 'both') and count(a, 'own'))
            eventually(lambda: 'still arriving in heartbeats' in mirror.log.read_text())
        finally:
            stop(maker)
    assert count(a, 'both') == 10


def nothing_is_copied_until_the_result_of_the_check_is_stored():
    """Otherwise a mirror that is killed would take its own copies for originals."""
    offsets = f'mm2-offsets.{a.id}.internal'
    c.tool('topics', '--create', '--if-not-exists', '--topic', offsets, '--config', 'cleanup.policy=compact')
    c.tool('configs', '--alter', '--topic', offsets, '--add-config', 'max.message.bytes=1')
    a.create('marked', 1)
    a.produce('marked', range(10))
    with Migration(a, c, '--topics', 'marked') as mirror:
        eventually(lambda: 'has not stored the result' in mirror.last_line() or count(c, 'marked'))
        early = count(c, 'marked')
        c.tool('configs', '--alter', '--topic', offsets, '--delete-config', 'max.message.bytes')
        assert early == 0
        eventually(lambda: count(c, 'marked') >= 10)


def an_empty_topic_is_copied_without_a_refresh_of_topics():
    b.create('late', 1)
    file = mirror_file(
        b,
        c,
        'topics = late',
        'duplicate.check.enabled = true',
        'refresh.topics.enabled = false',
        'emit.heartbeats.enabled = false',
    )
    maker = spawn('mirror-late.log', DOHLE, 'connect-mirror-maker', file)
    try:
        eventually(lambda: 'b.late' in c.topics())
        b.produce('late', range(10))
        eventually(lambda: count(c, 'b.late') >= 10)
    finally:
        stop(maker)


def a_restart_does_not_run_with_the_previous_options():
    c.create('chosen-first', 1)
    with Migration(c, b, '--topics', 'chosen-.*'):
        eventually(lambda: 'chosen-first' in b.topics())
    for topic in ('chosen-no-longer', 'other'):
        c.create(topic, 1)
    # This delays the write of the new options.
    (WORK / 'slow.properties').write_text('linger.ms=1500\n')
    with Migration(c, b, '--topics', 'other', '--to-config', WORK / 'slow.properties'):
        eventually(lambda: 'other' in b.topics())
    assert 'chosen-no-longer' not in b.topics()


run_cases(
    the_way_back_waits_until_the_originals_are_deleted,
    the_last_mirror_of_a_ring_copies_only_with_allow_duplicates,
    only_the_topic_of_an_opposite_mirror_maker_is_left_out,
    nothing_is_copied_until_the_result_of_the_check_is_stored,
    an_empty_topic_is_copied_without_a_refresh_of_topics,
    a_restart_does_not_run_with_the_previous_options,
)
