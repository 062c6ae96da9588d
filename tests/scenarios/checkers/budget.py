"""What a scenario's `budget` line promises, and the part of a history that each checker may judge under it.

With a budget, faults destroy at most one copy of anything, so corruption excuses no loss. Records of topics that allow unclean elections are not
promised, and neither are those written with acks=1 to a replicated topic.
"""

import collections
import copy

# These compare what was acknowledged or read with what is there later.
DURABILITY = {'C1', 'C2', 'C3', 'C4', 'C5', 'C6', 'C7', 'C8', 'C9', 'C12', 'C21', 'C22'}


def budget_of(history):
    events = history.of('budget')
    return events[0] if events else None


def views(history):
    """A function from a checker's name to the history that it judges."""
    budget = budget_of(history)
    if budget is None:
        return lambda name: history
    durable = durable_part(history, budget)

    def view(name):
        if name == 'C5':
            return replaced(durable, rot=unseen_damage(history))
        if name in DURABILITY:
            return durable
        if name == 'C11':
            return comparable_replicas(history)
        # C13's rule for failed directories needs a topic for each producer; C17 takes its place.
        return replaced(history, eio=[]) if name == 'C13' else history

    return view


def replaced(history, **kinds):
    out = copy.copy(history)
    out.by_kind = collections.defaultdict(list, {**history.by_kind, **kinds})
    return out


def durable_part(history, budget):
    kinds = {
        kind: [event for event in events if event['tp'][0] not in budget['unclean']]
        for kind, events in history.by_kind.items()
        if events and kind != 'rot' and 'tp' in events[0]
    }
    if len(budget['brokers']) > 1 or not budget['durable']:
        kinds['ack'] = [ack for ack in kinds.get('ack', []) if ack['acks'] == -1]
    if (
        len(budget['brokers']) > 1
    ):  # a deposed leader responds to ListOffsets until it learns of its successor, as in Kafka
        kinds['end'] = kinds['at_time'] = []
    # A transaction is not whole once records of it were deleted by request.
    deleted = collections.defaultdict(int)
    for event in history.of('trim'):
        if event['o'] <= event['end']:
            deleted[event['tp']] = max(deleted[event['tp']], event['o'])
    kinds['written'] = [dict(event, removable=event['o'] < deleted[event['tp']]) for event in kinds.get('written', [])]
    return replaced(history, **kinds, rot=[])


def unseen_damage(history):
    """The destroyed offsets that no client was ever told of. An uncommitted record may have had only one copy, and then it leaves a gap."""
    seen = {(ack['tp'], ack['o']) for ack in history.of('ack') if ack['acks'] == -1}
    seen |= {(poll['tp'], record[0]) for poll in history.of('poll') for record in poll['r']}
    return [
        dict(event, first=offset, last=offset)
        for event in history.of('rot')
        if 'tp' in event
        for offset in range(event['first'], event['last'] + 1)
        if (event['tp'], offset) not in seen
    ]


def intact_replicas(history):
    """Without the copies that were corrupted: nothing has to notice damage that nobody reads."""
    damaged = {(event['tp'], event['of']) for event in history.of('rot') if 'tp' in event}
    return [event for event in history.of('replica') if (event['tp'], event['of']) not in damaged]


def comparable_replicas(history):
    """Replicas compact and delete segments at their own pace; C18 compares compacted ones."""
    starts = {event['tp']: event['start'] for event in history.of('final')}
    intact = {event['n'] for event in intact_replicas(history)}
    compacted = history.compacted()
    replicas = []
    for event in history.of('replica'):
        batches = [batch for batch in event['batches'] if batch[1] >= starts.get(event['tp'], 0)]
        replicas.append(dict(event, batches=batches, compare=event['n'] in intact and event['tp'][0] not in compacted))
    return replaced(history, replica=replicas, rot=[])
