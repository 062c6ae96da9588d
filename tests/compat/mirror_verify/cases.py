"""cases.py FOLDER PORT..."""
import json
import shutil
import socket
import struct
import subprocess
import time

from clusters import DOHLE, WORK, Cluster, Migration, eventually, run_cases, stop

CLEANER = ('log.cleaner.backoff.ms=200', 'log.initial.task.delay.ms=0')
a = Cluster('a', 'log.retention.ms=-1', *CLEANER)
b = Cluster('b', 'log.retention.check.interval.ms=500', *CLEANER)
NOW, DAY, SAFE = int(time.time() * 1000), 86_400_000, 'it is safe to switch'


def append(cluster, topic, value, key='k', timestamp=NOW):
    """One record with a chosen timestamp, which kcat cannot write. Keys and values are short."""
    def field(text):
        return b'\1' if text is None else bytes([2 * len(text)]) + text.encode()

    record = b'\0\0\0' + field(key) + field(value) + b'\0'
    body = struct.pack('>hiqqqhii', 0, 0, timestamp, timestamp, -1, -1, -1, 1) + bytes([2 * len(record)]) + record
    crc = 0xffffffff
    for byte in body:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    batch = struct.pack('>qiibI', 0, len(body) + 9, -1, 2, crc ^ 0xffffffff) + body
    request = struct.pack('>hhihhhiih', 0, 3, 1, -1, -1, -1, 10000, 1, len(topic)) + topic.encode() + struct.pack('>iii', 1, 0, len(batch)) + batch

    def is_stored():
        with socket.create_connection(('127.0.0.1', int(cluster.address.split(':')[1]))) as connection:
            connection.sendall(struct.pack('>i', len(request)) + request)
            return connection.makefile('rb').read(24 + len(topic))[-2:] == b'\0\0'

    eventually(is_stored)


def create(cluster, topic, values, *configs):
    cluster.create(topic, 1, 'retention.ms=-1', *configs)
    for value in values:
        append(cluster, topic, value)


def verify(topic, status, text, *options):
    ran = subprocess.run([DOHLE, 'mirror', '--from', a.address, '--to', b.address, '--topics', topic, *(options or ['--verify'])],
                         capture_output=True, text=True, timeout=120, check=False)
    assert ran.returncode == status and text in ran.stdout, ran


def committed(cluster, group):
    return [int(line.split()[3]) for line in cluster.tool('consumer-groups', '--describe', '--group', group).splitlines() if line.startswith(group + ' ')]


def each_difference_of_records_is_named():
    for copy, status, text in (('abcde', 0, 'Verified 5 records'), ('xabcbcde', 0, '3 records on the target are repeated'), ('abc', 1, 'offsets 3 to 4'),
                               ('ade', 1, 'offsets 1 to 2'), ('abxde', 1, 'offsets 2 to 2'), ('acbde', 1, 'out of order'), ('cde', 1, 'offsets 0 to 1')):
        create(a, copy, 'abcde')
        create(b, copy, copy)
        verify(copy, status, text)
    verify('xabcbcde', 1, 'the end offset is 5 on the source and 8 on the target', '--verify', '--keep-offsets')
    verify('abcde', 1, 'the target has no old.abcde-0', '--verify', '--source-alias', 'old')
    create(b, 'old.abcde', 'abcde')
    verify('abcde', 0, 'Verified', '--verify', '--source-alias', 'old')
    verify('typo', 2, 'typo matches no topic')


def a_group_may_repeat_records_but_not_skip_them():
    a.commit('reader', 'xabcbcde', {0: 1})
    verify('xabcbcde', 1, 'none on the target')
    for position, status in ((0, 0), (2, 0), (4, 0), (5, 1)):
        b.commit('reader', 'xabcbcde', {0: position})
        verify('xabcbcde', status, 'skips records' if status else 'Verified')


def a_tombstone_that_the_source_has_cleaned_away_is_missed_on_the_target():
    create(a, 'table', 'v', 'cleanup.policy=compact', 'segment.ms=100', 'delete.retention.ms=0', 'min.cleanable.dirty.ratio=0')
    create(b, 'table', 'v', 'cleanup.policy=compact')
    append(a, 'table', None)

    def is_cleaned():
        timestamp = int(time.time() * 1000)
        for cluster in (a, b):
            append(cluster, 'table', 'x', 'other', timestamp)
        return a.records('table')[0][0][0] > 1

    eventually(is_cleaned)
    verify('table', 1, 'offset 0 of the target has a value for a key that the source has deleted')
    append(b, 'table', None)
    verify('table', 0, 'Verified')


def the_copy_keeps_what_the_source_keeps_whatever_the_client_file_says():
    a.create('ledger', 1, 'message.timestamp.after.max.ms=9223372036854775807')
    for days in (-30, -29, 1, 0):
        append(a, 'ledger', str(days), timestamp=NOW + days * DAY)
    a.commit('audit', 'ledger', {0: 1})
    b.create('ledger', 1, 'max.message.bytes=9000000')
    (WORK / 'application.properties').write_text('group.id=audit\nauto.offset.reset=latest\nconsumer.auto.offset.reset=latest\nacks=0\n')
    with Migration(a, b, '--topics', 'ledger', '--from-config', WORK / 'application.properties', '--to-config', WORK / 'application.properties') as mirror:
        mirror.wait_for(SAFE)
        assert b.contents('ledger') == a.contents('ledger') and committed(b, 'audit') == [1]
        settings = b.tool('topics', '--describe', '--topic', 'ledger')
        assert 'retention.ms=-1' in settings and 'max.message.bytes=9000000' in settings, settings
        second = subprocess.run([DOHLE, 'mirror', '--from', a.address, '--to', b.address, '--topics', 'abc'], capture_output=True, text=True, timeout=120, check=False)
        assert second.returncode == 1 and 'Another mirror is running' in second.stderr, second
        a.tool('consumer-groups', '--delete', '--group', 'audit')
        mirror.wait_for('group audit, ledger-0: the source has deleted its offset')
        b.tool('consumer-groups', '--delete', '--group', 'audit')
        mirror.wait_for(SAFE)
        (WORK / 'delete.json').write_text(json.dumps({'version': 1, 'partitions': [{'topic': 'ledger', 'partition': 0, 'offset': 2}]}))
        b.tool('delete-records', '--offset-json-file', WORK / 'delete.json')
        mirror.wait_for('ledger-0: offsets 0 to 1 of the source are missing')


def a_group_is_not_moved_past_unread_records():
    for topic, values in (('g-own', 'vwxyz'), ('g-same', 'abc')):
        create(a, topic, 'abc')
        create(b, topic, values)
        a.commit(topic, topic, {0: 2})
    b.commit('g-own', 'g-own', {0: 1})
    create(a, 'g-cut', 'ab')
    assert stop(a.process) == 0
    shutil.copytree(WORK / 'a' / 'g-cut-0', WORK / 'saved')
    a.start()
    for value in 'cd':
        append(a, 'g-cut', value)
    # A consumer commits with the leader epoch.
    a.tool('console-consumer', '--topic', 'g-cut', '--group', 'g-cut', '--from-beginning', '--max-messages', 4)
    with Migration(a, b, '--topics', 'g-.*') as mirror:
        mirror.wait_for('Not copying g-same')
        eventually(lambda: b.unread('g-cut', 'g-cut') == {0: []})
        assert stop(a.process) == 0
        shutil.rmtree(WORK / 'a' / 'g-cut-0')
        (WORK / 'saved').rename(WORK / 'a' / 'g-cut-0')
        a.start()
        for value in 'wxyz':
            append(a, 'g-cut', value)
        # A group that moves after the new records are copied shows that offsets have been translated again.
        a.commit('g-later', 'g-cut', {0: 6})
        eventually(lambda: len(b.contents('g-cut')[0]) == 8 and b.unread('g-later', 'g-cut') == {0: []})
    assert committed(b, 'g-cut') == [4] and committed(b, 'g-own') == [1] and b.unread('g-same', 'g-same') is None


def a_promotion_verifies_first():
    create(a, 'kept', 'abc')
    a.commit('kept', 'kept', {0: 2})
    with Migration(a, b, '--topics', 'kept', '--keep-offsets') as mirror:
        mirror.wait_for(SAFE)
    append(a, 'kept', 'd')
    verify('kept', 1, 'offsets 3 to 3', '--promote')
    with Migration(a, b, '--topics', 'kept', '--keep-offsets'):
        eventually(lambda: b.records('kept') == a.records('kept'))
    verify('kept', 0, 'Verified 4 records', '--promote')
    append(b, 'kept', 'e')


run_cases(each_difference_of_records_is_named, a_group_may_repeat_records_but_not_skip_them, a_tombstone_that_the_source_has_cleaned_away_is_missed_on_the_target,
          the_copy_keeps_what_the_source_keeps_whatever_the_client_file_says, a_group_is_not_moved_past_unread_records, a_promotion_verifies_first)
