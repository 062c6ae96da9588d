"""C26: a finished segment leaves the object store only after DeleteRecords or retention, or if the store has its records in another segment.

No fault excuses a removal: after an unclean election or the loss of all disks, the store has the only copy.
"""

import collections

from .acknowledged import is_expired
from .history import place


def check(history):
    stored = collections.defaultdict(set)
    for event in history.of('remote'):
        stored[event['tp']].update(map(tuple, event['records']))
    sent = {event['v']: event['t'] for event in history.of('send')}
    found = []
    for event in history.of('removed'):
        tp = event['tp']
        lost = [
            offset
            for offset, name in event['records']
            if (offset, name) not in stored[tp]
            and not history.was_deleted(tp, offset, event)
            and not (name in sent and is_expired(history, {'tp': tp, 'v': name}, sent, event['t']))
        ]
        if lost:
            found.append(
                f'the offsets {lost[0]} to {lost[-1]} of {place(tp)} were removed from the store, which nothing explains'
            )
    return found
