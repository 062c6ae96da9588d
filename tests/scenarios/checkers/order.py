"""C5: to each consumer offsets ascend without a gap; to each idempotent producer the offsets of its records ascend.

A gap is legal where a batch has rotted, in a compacted topic, of which C12 knows more, and where records may be gone from the beginning; there a
reader may also be sent back after the node died, for the log's start is written now and then only, as in Kafka. A retry of what has rotted is a new
record. A member of a group begins anew wherever the group gives it a partition."""
from .history import place

ANEW = ('assigned', 'revoked', 'lost')


def check(history):
    return consumers(history) + producers(history)


def consumers(history):
    found = []
    trimmed, compacted = history.trims(), history.compacted()
    compacted |= {topic for budget in history.of('budget') for topic in budget['transactional']}  # markers and aborted records leave gaps too
    next_offset = {}
    for event in history.of('poll', 'kill', 'power', *ANEW):
        who = event['w']
        if event['e'] in ('kill', 'power'):
            for key in [key for key in next_offset if key[1][0] in trimmed]:
                del next_offset[key]
            continue
        if event['e'] != 'poll':
            for key in [key for key in next_offset if key[0] == who]:
                del next_offset[key]
            continue
        tp = event['tp']
        for offset, _, _ in event['r']:
            expected = next_offset.get((who, tp))
            skips = expected is not None and offset > expected and tp[0] not in trimmed | compacted and not history.rotted(tp, expected, offset - 1)
            rewinds = expected is not None and offset < expected and not history.rotted(tp, offset) and not history.was_deleted(tp, expected, event)
            if skips or rewinds:
                found.append(f'{who} was given {place(tp)}@{offset} where {expected} was next')
            next_offset[who, tp] = offset + 1
    return found


def was_stored_again(history, tp, before, after):
    """Whether the earlier record has been seen where something rotted later."""
    return any(event['tp'] == tp and value == before[2] and offset < after[1] and history.rotted(tp, offset)
               for event in history.of('poll') for offset, value, _ in event['r'])


def producers(history):
    idempotent = {event['w'] for event in history.of('producer') if event['idem']}
    acked = {}
    for ack in history.of('ack'):
        if ack['w'] in idempotent and ack['o'] >= 0:
            acked.setdefault((ack['w'], ack['tp']), []).append((int(ack['v'].rsplit('-', 1)[1]), ack['o'], ack['v']))
    found = []
    for (who, tp), records in sorted(acked.items()):
        records.sort()
        for before, after in zip(records, records[1:]):
            if after[1] > before[1] or was_stored_again(history, tp, before, after):
                continue
            if not history.expired_before_retry(tp, before[2], after[1] - 1):  # its original preceded the later record
                found.append(f'{who}: {before[2]} is at {place(tp)}@{before[1]}, {after[2]}, sent later, at {after[1]}')
    return found
