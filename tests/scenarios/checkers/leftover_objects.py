"""C27: the object store keeps no segment whose records DeleteRecords has removed.

Only for scenarios whose faults end well before their clients do, and that lose no segment metadata, after which segments stay on purpose.
"""

import collections

from .history import place

DELAY_US = 5_000_000


def check(history):
    starts = {event['tp']: event['start'] for event in history.of('final')}
    deleted = collections.defaultdict(int)
    for trim in history.of('trimmed'):
        if trim['t'] <= history.last('healed') - DELAY_US:
            deleted[trim['tp']] = max(deleted[trim['tp']], min(trim['low'], starts.get(trim['tp'], 0)))
    uploaded = collections.defaultdict(list)
    for segment in history.of('remote', 'removed'):
        uploaded[segment['tp']] += [offset for offset, _ in segment['records']]
    found = []
    for segment in history.of('remote'):
        tp, first, last = segment['tp'], segment['records'][0][0], segment['records'][-1][0]
        # Transaction markers are not listed, so only a later record shows where the segment has ended.
        if any(last < offset <= deleted[tp] for offset in uploaded[tp]):
            found.append(f'the offsets {first} to {last} of {place(tp)} were deleted, but are still in the store')
    return found
