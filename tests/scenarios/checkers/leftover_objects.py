"""C27: the object store keeps no segment whose records DeleteRecords has removed.

Only for scenarios without transactions, whose markers are not listed, and without a loss of segment metadata, after which segments stay on purpose.
"""
from .history import place

DELAY_US = 5_000_000


def check(history):
    starts = {event['tp']: event['start'] for event in history.of('final')}
    found = []
    for segment in history.of('remote'):
        tp, first, last = segment['tp'], segment['records'][0][0], segment['records'][-1][0]
        is_due = any(trim['tp'] == tp and last < trim['low'] and trim['t'] <= segment['t'] - DELAY_US for trim in history.of('trimmed'))
        if is_due and last < starts.get(tp, 0):
            found.append(f'the offsets {first} to {last} of {place(tp)} were deleted, but are still in the store')
    return found
