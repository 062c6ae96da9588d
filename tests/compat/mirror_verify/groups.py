"""groups.py FOLDER PORT...: a group is never moved past a record that it has not read."""

import json
import subprocess

from clusters import DOHLE, PORTS, WORK, Cluster, Migration, eventually, run_cases, spawn
from steps import SAFE, append, committed, create, restore, save

a, b = Cluster('a'), Cluster('b')


def after_a_truncation_the_leader_epoch_decides():
    create(a, 'cut', 'ab')
    save(a, 'cut')
    for value in 'cd':
        append(a, 'cut', value)
    # A consumer commits with the leader epoch.
    a.tool('console-consumer', '--topic', 'cut', '--group', 'cut', '--from-beginning', '--max-messages', 4)
    with Migration(a, b, '--topics', 'cut'):
        eventually(lambda: committed(b, 'cut') == {0: 4})
        restore(a, 'cut')
        for value in 'wxyz':
            append(a, 'cut', value)
        # A group that reaches the new end shows that offsets have been translated again.
        a.commit('later', 'cut', {0: 6})
        eventually(lambda: committed(b, 'later') == {0: 8})
    assert committed(b, 'cut') == {0: 4}


def records_of_other_producers_are_not_skipped():
    topics = ('g-before', 'g-between', 'g-stopped', 'g-same', 'g-plain')
    for topic in topics:
        create(a, topic, 'abc')
        a.commit(topic, topic, {0: 2})
    create(b, 'g-before', 'vwxyz')
    create(b, 'g-same', 'abc')
    b.commit('g-before', 'g-before', {0: 1})
    a.commit('g-new', 'g-before', {0: 2})
    with Migration(a, b, '--topics', 'g-.*') as mirror:
        mirror.wait_for('Not copying g-same')
        eventually(lambda: all(committed(b, topic) == {0: 2} for topic in ('g-between', 'g-stopped', 'g-plain')))
        append(b, 'g-between', 'own')
        append(a, 'g-between', 'd')
        eventually(lambda: len(b.contents('g-between')[0]) == 5)
    append(b, 'g-stopped', 'own')
    # What a mirror leaves that is killed before it has stored its position.
    append(b, 'g-plain', 'd')
    for topic in ('g-between', 'g-stopped', 'g-plain'):
        for value in 'e' if topic == 'g-between' else 'de':
            append(a, topic, value)
        a.commit(topic, topic, {0: 5})
    with Migration(a, b, '--topics', 'g-.*', '--exclude-topics', 'g-same') as mirror:
        mirror.wait_for('check this before you switch clients: The group g-before stays at offset 1')
        positions = {group: committed(b, group).get(0) for group in (*topics, 'g-new')}
        assert positions == {'g-before': 1, 'g-new': 0, 'g-between': 3, 'g-stopped': 3, 'g-plain': 6, 'g-same': None}, (
            positions
        )
        for group, topic, offset in (
            ('g-before', 'g-before', 5),
            ('g-new', 'g-before', 5),
            ('g-between', 'g-between', 4),
            ('g-stopped', 'g-stopped', 4),
        ):
            b.commit(group, topic, {0: offset})
        mirror.wait_for(SAFE)
    assert committed(b, 'g-before') == {0: 7} and committed(b, 'g-between') == {0: 6}


def start_second_broker(cluster):
    file = WORK / 'second.properties'
    file.write_text(
        cluster.file.read_text()
        + f'process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://127.0.0.1:{PORTS.pop()}\nlog.dirs={WORK / "second"}\n'
    )
    subprocess.run([DOHLE, 'storage', 'format', '-t', cluster.id, '-c', file], check=True, stdout=subprocess.DEVNULL)
    process = spawn('second.log', DOHLE, 'server', file)
    eventually(lambda: 'id: 2' in (cluster.responds() or ''))
    return process


def an_unavailable_coordinator_stops_only_its_groups():
    """Of the two partitions of __consumer_offsets, 1 has the group "a", and 0 has "b"."""
    create(a, 'shared', 'abcd')
    second = start_second_broker(a)
    (WORK / 'move.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': '__consumer_offsets', 'partition': 1, 'replicas': [2]}]})
    )
    a.tool('reassign-partitions', '--execute', '--reassignment-json-file', WORK / 'move.json')
    eventually(lambda: 'Leader: 2' in a.tool('topics', '--describe', '--topic', '__consumer_offsets'))
    for group in 'ab':
        a.commit(group, 'shared', {0: 1})
    (WORK / 'impatient.properties').write_text('default.api.timeout.ms=3000\n')
    with Migration(
        a, b, '--topics', 'shared', '--groups', 'a,b', '--from-config', WORK / 'impatient.properties'
    ) as mirror:
        eventually(lambda: committed(b, 'a') == committed(b, 'b') == {0: 1})
        second.kill()
        mirror.wait_for('Failed to read the offsets of the group a ')
        a.commit('b', 'shared', {0: 3})
        eventually(lambda: committed(b, 'b') == {0: 3})
        assert SAFE not in mirror.last_line()


run_cases(
    after_a_truncation_the_leader_epoch_decides,
    records_of_other_producers_are_not_skipped,
    an_unavailable_coordinator_stops_only_its_groups,
)
