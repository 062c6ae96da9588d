"""C21: a share group loses no record, delivers none again after its acceptance was confirmed, and locks none for two members at once. A record that
no member accepts ends in the dead letter topic, and only such a record does.

Locks live in the leader's memory. A deposed leader hands records out until it learns of its successor, but it cannot confirm an acknowledgement."""

import collections
import dataclasses

from .history import History, place

NEVER = float('inf')
# After these results the member's share session was intact, so a lost connection had not released its locks.
SESSION_INTACT = ('ok', 'INVALID_RECORD_STATE')

Key = tuple[tuple[str, int], int, str]  # partition, offset, name


@dataclasses.dataclass
class Delivery:
    """One lock. The broker took it between `requested` and `received`."""

    member: str
    key: Key
    count: int
    node: int
    requested: int
    received: int
    lock: int
    renewed: (
        bool  # the client returned it again after a renewal, which Kafka also confirms for a record that is finished
    )
    type: str | None = None
    acknowledged_at: float = NEVER
    outcome: str | None = None
    outcome_at: float = NEVER

    @property
    def held_until(self) -> float:
        return min(self.requested + self.lock, self.acknowledged_at)

    @property
    def persisted(self) -> bool:
        return self.outcome == 'ok' and self.type != 'renew'

    def __str__(self) -> str:
        tp, offset, name = self.key
        return f'{name} at {place(tp)}@{offset}'


def deliveries_of(history: History) -> dict[Key, list[Delivery]]:
    by_record: dict[Key, list[Delivery]] = collections.defaultdict(list)
    by_member: dict[tuple[str, tuple[str, int], int], list[Delivery]] = collections.defaultdict(list)
    for event in history.of('acquired', 'acknowledges', 'acknowledged'):
        for offset in event.get('offsets', [event.get('o')]):
            own = by_member[event['w'], event['tp'], offset]
            if event['e'] == 'acquired':
                key = (event['tp'], offset, event['v'])
                renewed = (
                    bool(own)
                    and own[-1].type == 'renew'
                    and own[-1].count == event['count']
                    and own[-1].outcome in (None, 'ok')
                )
                requested = (
                    int(own[-1].acknowledged_at) if renewed else event['requested']
                )  # the renewal took the lock, not the poll after it
                own.append(
                    Delivery(
                        event['w'],
                        key,
                        event['count'],
                        event['node'],
                        requested,
                        event['received'],
                        event['lock'],
                        renewed,
                    )
                )
                by_record[key].append(own[-1])
            elif event['e'] == 'acknowledges':
                delivery = next(each for each in own if each.type is None)
                delivery.type, delivery.acknowledged_at = event['type'], event['t']
            else:
                delivery = next(each for each in own if each.outcome is None)
                delivery.outcome, delivery.outcome_at = event['out'], event['t']
    return by_record


def redelivered(deliveries: list[Delivery]) -> list[str]:
    return [
        f'{later} was delivered to {later.member} at {later.received}, after the {first.type} of {first.member} was confirmed at {first.outcome_at}'
        for first in deliveries
        if first.outcome == 'ok' and first.type in ('accept', 'reject')
        for later in deliveries
        if not later.renewed and later.requested > first.outcome_at and (later.node == first.node or later.persisted)
    ]


def held_twice(deliveries: list[Delivery], calm_until: float) -> list[str]:
    """A leader that loads the partition's state again forgets its locks and repeats their delivery counts. Only a fault or a reassignment causes that."""
    found = []
    for first in deliveries:
        for second in deliveries:
            if second.member == first.member or second.node != first.node or first.outcome not in SESSION_INTACT:
                continue
            both_from = max(first.received, second.received)
            if both_from >= min(first.held_until, second.held_until) or second.count < first.count:
                continue
            reloaded = (
                second.count == first.count
                or sum(each.count == first.count and each.member != first.member for each in deliveries) > 0
            )
            if both_from < calm_until or not reloaded:
                found.append(f'{first} was held by {first.member} and {second.member} at {both_from}')
    return found


def compactable(history: History) -> set[str]:
    """The names of tombstones and of superseded records. One replica may have removed them while another still has them."""
    offsets = {event['v']: event['o'] for event in history.of('ack', 'written')}
    by_key = collections.defaultdict(list)
    compacted = history.compacted()
    keyed = [
        event for event in history.events if 'k' in event and 'v' in event and event.get('tp', ('',))[0] in compacted
    ]
    for event in keyed:
        by_key[event['tp'], event['k']].append(offsets.get(event['v'], NEVER))
    return {
        event['v']
        for event in keyed
        if event.get('gone') or offsets.get(event['v'], NEVER) < max(by_key[event['tp'], event['k']])
    }


def stored(history: History, topics: list[str]) -> list[Key]:
    """The acknowledged records that are in the group's topics in the end, and that nothing could have removed before."""
    promised = {event['v'] for event in history.of('ack', 'written')} - compactable(history)
    # An incarnation NAME#N of a re-created topic is deleted if it was read back before the faults ended.
    surviving = {event['tp'] for event in history.of('final_read') if event['t'] > (history.last('healed') or 0)}
    return [
        ((event['tp'][0].split('#')[0], event['tp'][1]), offset, name)
        for event in history.polls_by('final')
        if event['tp'] in surviving and event['tp'][0].split('#')[0] in topics
        for offset, name, _ in event['r']
        if name in promised and not history.was_deleted(event['tp'], offset, event)
    ]


def unfinished(history: History, deliveries: dict[Key, list[Delivery]], limit: int) -> list[str]:
    topics = history.of('drained')[0]['topics'].split(',')
    letters = {(event['tp'], event['o']): event['count'] for event in history.of('dead_letter')}
    recreated = {event['tp'][0].split('#')[0] for event in history.of('final') if '#' in event['tp'][0]}
    found = []
    for key in stored(history, topics):
        tp, offset, name = key
        types = {each.type for each in deliveries.get(key, [])}
        count = letters.get((tp, offset))
        if count is None and 'accept' not in types:
            found.append(
                f'{name} at {place(tp)}@{offset} was {"never accepted" if types else "never delivered"}, and is not in the dead letter topic'
            )
        if count is not None and count < limit and 'reject' not in types and tp[0] not in recreated:
            found.append(
                f'{name} at {place(tp)}@{offset} is in the dead letter topic after {count} deliveries, and nobody rejected it'
            )
    # The lag counts offsets whose records are gone until the group acknowledges a later one.
    inexact = history.trims() | history.compacted() | recreated | {event['tp'][0] for event in history.of('written')}
    return found + [
        f'the lag of {place(event["tp"])} is {event["lag"]} after it was drained'
        for event in history.of('share_lag')
        if event['lag'] > 0 and event['tp'][0] not in inexact
    ]


def check(history: History) -> list[str]:
    if not history.of('share_group'):
        return []
    group = history.of('share_group')[0]
    deliveries = deliveries_of(history)
    disturbances = [
        event['t']
        for event in history.of('fault', 'kill', 'stop', 'reassigned', 'balancing', 'healed')
        if event.get('k') != 'churn'
    ]
    aborted = {
        event['x'] for event in history.of('outcome') if event['how'] == 'aborted' and group['isolation'] == 'committed'
    }
    found = []
    for (_, _, name), each in deliveries.items():
        found += redelivered(each) + held_twice(each, min(disturbances, default=NEVER))
        if max(delivery.count for delivery in each) > group['limit']:
            found.append(f'{each[0]} was delivered more than {group["limit"]} times')
        if name.split('.')[0] in aborted:
            found.append(f'{each[0]} was delivered, although its transaction was aborted')
    if not history.of('drained'):
        return [*found, 'the share group did not drain its topics']
    return found + unfinished(history, deliveries, group['limit'])
