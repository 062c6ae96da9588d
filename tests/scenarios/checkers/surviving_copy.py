"""C22: no committed record is destroyed on all replicas while one of them was intact.

A record is committed once it was acknowledged with acks=all or returned to a consumer. The evidence is the segment files and objects at the end, so the verdict
does not depend on what the final reader is served. Retention, DeleteRecords and compaction may remove records.
"""

import collections

from .acknowledged import is_expired
from .history import place
from .replicas import REPLICAS


def check(history):
    stored = collections.defaultdict(set)
    for event in history.of('replica', 'remote'):
        stored[event['tp']].update(map(tuple, event['records']))
    committed = {(ack['tp'], ack['o'], ack['v']) for ack in history.of('ack') if ack['acks'] == -1 and ack['o'] >= 0}
    committed |= {(poll['tp'], offset, name) for poll in history.of('poll') for offset, name, _ in poll['r']}
    sent = {event['v']: event['t'] for event in history.of('send')}
    compacted = history.compacted()
    damaged = {event['of'] for event in history.of('rot', 'restored') if 'of' in event}
    if len(damaged) >= REPLICAS or not history.of('replica'):
        return []
    lost = collections.defaultdict(list)
    for tp, offset, name in sorted(committed, key=lambda record: record[:2]):
        if tp not in stored or tp[0] in compacted or (offset, name) in stored[tp]:
            continue
        end = history.of('replica')[-1]
        if history.was_deleted(tp, offset, end) or (
            name in sent and is_expired(history, {'tp': tp, 'v': name}, sent, end['t'])
        ):
            continue
        lost[tp].append(offset)
    return [
        f'{len(offsets)} committed records of {place(tp)}, at offsets {offsets[0]} to {offsets[-1]}, are on no replica'
        for tp, offsets in lost.items()
    ]
