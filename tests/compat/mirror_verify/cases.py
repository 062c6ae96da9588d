"""cases.py FOLDER PORT...: differences that --verify and --promote must find."""

import functools
import time

from clusters import Cluster, Migration, eventually, run_cases
from steps import DAY, NOW, SAFE, append, create, delete_records, expect

a, b = (
    Cluster(
        name, 'log.cleaner.backoff.ms=200', 'log.initial.task.delay.ms=0', 'log.retention.check.interval.ms=3600000'
    )
    for name in 'ab'
)
verify = functools.partial(expect, a, b)


def each_difference_of_records_is_named():
    for copy, status, text in (
        ('abcde', 0, 'Verified 5 records'),
        ('xabcbcde', 0, '3 records on the target are repeated'),
        ('abc', 1, 'offsets 3 to 4'),
        ('ade', 1, 'offsets 1 to 2'),
        ('abxde', 1, 'offsets 2 to 2'),
        ('acbde', 1, 'out of order'),
        ('cde', 1, 'offsets 0 to 1'),
    ):
        create(a, copy, 'abcde')
        create(b, copy, copy)
        verify(copy, status, text)
    verify('xabcbcde', 1, 'the end offset is 5 on the source and 8 on the target', '--verify', '--keep-offsets')
    verify('abcde', 1, 'the target has no old.abcde-0', '--verify', '--source-alias', 'old')
    create(b, 'old.abcde', 'abcde')
    verify('abcde', 0, 'Verified', '--verify', '--source-alias', 'old')
    verify('typo', 2, 'typo matches no topic')
    verify('', 2, 'matches no topic')


def a_group_may_repeat_records_but_not_skip_them():
    a.commit('reader', 'xabcbcde', {0: 1})
    verify('xabcbcde', 1, 'none on the target')
    for position, status in ((0, 0), (2, 0), (4, 0), (5, 1)):
        b.commit('reader', 'xabcbcde', {0: position})
        verify('xabcbcde', status, 'skips records' if status else 'Verified')


def a_tombstone_that_the_source_has_cleaned_away_is_missed_on_the_target():
    create(
        a,
        'table',
        'v',
        'cleanup.policy=compact',
        'segment.ms=100',
        'delete.retention.ms=0',
        'min.cleanable.dirty.ratio=0',
    )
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
    verify('table', 1, 'setting:delete.retention.ms:table: the source has 0 and the target 86400000')
    verify('table', 0, 'Verified', '--verify', '--accept', 'setting')


def expired_records_are_required_only_if_a_group_has_not_read_them():
    for cluster in (a, b):
        cluster.create('aging', 1)
        for days in (30, 29, 1, 0):
            append(cluster, 'aging', 'x', timestamp=NOW - days * DAY)
    delete_records(b, 'aging', 2)
    verify('aging', 0, 'offsets 0 to 1 have expired')
    a.commit('aging', 'aging', {0: 1})
    b.commit('aging', 'aging', {0: 2})
    verify('aging', 1, 'see --ignore-expired')
    verify('aging', 0, 'offsets 0 to 1 have expired', '--verify', '--ignore-expired')
    delete_records(b, 'aging', 3)
    verify('aging', 1, 'offsets 2 to 2', '--verify', '--ignore-expired')


def a_record_without_a_timestamp_has_not_expired():
    for cluster in (a, b):
        cluster.create('timeless', 1)
    append(a, 'timeless', 'x', timestamp=-1)
    verify('timeless', 1, 'offsets 0 to 0 of the source', '--verify', '--ignore-expired')


def a_group_may_not_start_later_in_a_partition_in_which_it_has_not_committed():
    for cluster, offsets in ((a, {1: 0}), (b, {0: 1, 1: 0})):
        cluster.create('tried', 2)
        append(cluster, 'tried', 'x')
        cluster.commit('tried', 'tried', offsets)
    verify('tried', 1, 'group tried, tried-0: it has no offset on the source')


def a_compacted_copy_needs_the_same_number_of_partitions():
    a.create('wide', 1, 'cleanup.policy=compact')
    b.create('wide', 2, 'cleanup.policy=compact')
    verify('wide', 1, 'the target has 2 partitions and the source 1')


def a_tombstone_that_a_group_has_not_read_must_be_on_the_target():
    create(a, 'unread', ['v', None], 'cleanup.policy=compact')
    create(
        b,
        'unread',
        ['v', None],
        'cleanup.policy=compact',
        'segment.ms=100',
        'delete.retention.ms=0',
        'min.cleanable.dirty.ratio=0',
    )

    def is_cleaned():
        timestamp = int(time.time() * 1000)
        for cluster in (a, b):
            append(cluster, 'unread', 'x', 'other', timestamp)
        return b.records('unread')[0][0][0] > 1

    eventually(is_cleaned)
    b.tool('configs', '--alter', '--topic', 'unread', '--delete-config', 'delete.retention.ms')
    for cluster in (a, b):
        cluster.commit('unread', 'unread', {0: 1})
    for options in ((), ('--keep-offsets',)):
        verify('unread', 1, 'skips records', '--verify', *options)


def a_record_that_fits_only_compressed_is_copied():
    a.create('packed', 1)
    a.produce('packed', ['x' * 3_000_000], '-z', 'zstd', '-X', 'message.max.bytes=5000000')
    with Migration(a, b, '--topics', 'packed') as mirror:
        eventually(lambda: b.contents('packed') or 'cannot be copied' in mirror.last_line())
    assert b.contents('packed') == a.contents('packed')


def the_loss_of_a_first_record_that_was_rejected_is_reported_after_a_restart():
    a.create('never', 1)
    a.produce('never', ['x' * 5000])
    b.create('never', 1, 'max.message.bytes=1000')
    options = ('--topics', 'never', '--exclude-configs', 'max.message.bytes')
    with Migration(a, b, *options) as mirror:
        mirror.wait_for('never-0 cannot be copied from offset 0')
    append(a, 'never', 'b')
    delete_records(a, 'never', 1)
    with Migration(a, b, *options):
        eventually(lambda: b.contents('never'))
    verify('never', 1, 'LOST: Offsets 0 to 0 of never-0')


def a_loss_is_reported_until_it_is_acknowledged():
    create(a, 'lossy', 'ab')
    with Migration(a, b, '--topics', 'lossy'):
        eventually(lambda: b.contents('lossy') == a.contents('lossy'))
    for value in 'cde':
        append(a, 'lossy', value)
    delete_records(a, 'lossy', 5)
    verify('lossy', 2, 'the source has deleted the offsets before 5')
    append(a, 'lossy', 'f')
    loss = 'Offsets 2 to 4 of lossy-0 were deleted'
    with Migration(a, b, '--topics', 'lossy'):
        eventually(lambda: len(b.contents('lossy')[0]) == 3)
    verify('lossy', 1, 'LOST: ' + loss)
    with Migration(a, b, '--topics', 'lossy') as mirror:
        mirror.wait_for('check this before you switch clients: ' + loss)
        verify('abc', 0, 'no warning', '--acknowledge')
        verify('lossy', 0, 'Acknowledged: ' + loss, '--acknowledge')
        mirror.wait_for(SAFE)


def a_rejected_record_stops_only_its_partition_and_its_loss_is_reported():
    a.create('r-stuck', 1)
    a.produce('r-stuck', ['first', 'x' * 5000])
    b.create('r-stuck', 1, 'max.message.bytes=1000')
    create(a, 'r-other', 'a')
    with Migration(a, b, '--topics', 'r-.*', '--exclude-configs', 'max.message.bytes') as mirror:
        mirror.wait_for('r-stuck-0 cannot be copied from offset 1')
        append(a, 'r-other', 'b')
        eventually(lambda: b.contents('r-other') == a.contents('r-other'))
        a.tool('topics', '--delete', '--topic', 'r-stuck')
        mirror.wait_for('Offsets 1 to 1 of r-stuck-0 were deleted')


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


def a_promotion_continues_only_a_verification_that_is_still_valid():
    create(a, 'continued', 'ab', 'message.timestamp.type=LogAppendTime')
    with Migration(a, b, '--topics', 'continued') as mirror:
        mirror.wait_for('run --promote for setting:message.timestamp.type:continued')
    verify('continued', 1, 'AT THE SWITCH: setting:message.timestamp.type:continued')
    verify('continued', 0, 'Read 0 records', '--promote')
    verify('continued', 0, 'no difference')
    # A restart gives the copy a new leader epoch.
    b.kill()
    b.start()
    verify('continued', 0, 'Read 2 records', '--promote')


run_cases(
    each_difference_of_records_is_named,
    a_group_may_repeat_records_but_not_skip_them,
    a_tombstone_that_the_source_has_cleaned_away_is_missed_on_the_target,
    expired_records_are_required_only_if_a_group_has_not_read_them,
    a_record_without_a_timestamp_has_not_expired,
    a_group_may_not_start_later_in_a_partition_in_which_it_has_not_committed,
    a_compacted_copy_needs_the_same_number_of_partitions,
    a_tombstone_that_a_group_has_not_read_must_be_on_the_target,
    a_record_that_fits_only_compressed_is_copied,
    the_loss_of_a_first_record_that_was_rejected_is_reported_after_a_restart,
    a_loss_is_reported_until_it_is_acknowledged,
    a_rejected_record_stops_only_its_partition_and_its_loss_is_reported,
    a_promotion_verifies_first,
    a_promotion_continues_only_a_verification_that_is_still_valid,
)
