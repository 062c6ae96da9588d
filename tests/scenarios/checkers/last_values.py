"""C18: the replicas of a compacted partition agree on each key's last committed value, and on which keys are deleted.

An unclean election can take away the record for which a replica has already compacted an older one. Where it is allowed, only keys are compared
that were written after the last change of leader, and while no link was cut: a deposed leader may acknowledge records that are then lost.
"""

import collections

from .budget import budget_of, intact_replicas
from .history import place

STALE_LEADER_US = 3_000_000


def check(history):
    budget = budget_of(history)
    compacted = history.compacted()
    replicas = collections.defaultdict(dict)
    for event in intact_replicas(history):
        if event['tp'][0] in compacted:
            replicas[event['tp']][event['of']] = event['keys']
    found = []
    for tp, by_node in sorted(replicas.items()):
        keys = {key for values in by_node.values() for key in values}
        if budget and tp[0] in budget['unclean']:
            keys &= written_under_last_leader(history, tp)
        for key in sorted(keys):
            values = {node: values.get(key, 'deleted') for node, values in sorted(by_node.items())}
            if len({str(value) for value in values.values()}) > 1:
                found.append(f'the replicas of {place(tp)} disagree on {key}: {values}')
    return found


def written_under_last_leader(history, tp):
    elected = max((event['t'] for event in history.of('leader') if event['tp'] == tp), default=None)
    if elected is None:
        return set()
    cuts = [
        (event['t'], event['t'] + event['for'] + STALE_LEADER_US)
        for event in history.of('fault')
        if event['k'] in ('link', 'isolate', 'hold', 'pause')
    ]
    acknowledged = {event['v'] for event in history.of('ack') if event['tp'] == tp and event['acks'] == -1}
    return {
        event['k']
        for event in history.of('send')
        if event['v'] in acknowledged
        and event['t'] > elected
        and not any(begin <= event['t'] <= end for begin, end in cuts)
    }
