"""C23: a stop that was declared safe never blocks a write.

From such a stop until the node starts again, writes to each partition of the probe and to the metadata log go on, whatever was wrong with other
nodes when the check began. The demand ends with the next fault, which no check can foresee. As in C17, nothing is demanded while links or disks
are slow, or single links are cut.
"""

import collections

from .availability import EVERYONE, US, outages
from .budget import budget_of


def check(history):
    budget = budget_of(history)
    end = history.last('healed')
    if budget is None or end is None:
        return []
    writes = collections.defaultdict(list)
    for event in history.of('probed'):
        writes[event['what']].append(event['t'])
    partitions = next(event['partitions'] for event in history.of('topic') if event['name'] == 'probe')
    found = []
    for node, begin, until in promised_windows(history, outages(history, budget), end):
        for what in ['metadata', *(f'probe-{partition}' for partition in range(partitions))]:
            times = [begin, *(time for time in writes[what] if begin < time < until), until]
            gap, since = max((after - before, before) for before, after in zip(times, times[1:]))
            if gap > budget['resume'] * US:
                found.append(
                    f'{node} was declared safe to stop at {begin}, but there was no write to {what} for {gap / US:.1f} s from {since}'
                )
    return found


def promised_windows(history, spans, end):
    """(node, begin, end) for each stop that was declared safe."""
    for stop in history.of('safe_to_stop'):
        node, begin = stop['w'], stop['t']
        asked = max(event['t'] for event in history.of('stop_check') if event['w'] == node and event['t'] <= begin)
        others = [span for span in spans if (span[0], f'node{span[2]}') != (begin, node)]
        if any(who == EVERYONE and since <= asked < until for since, until, who in others):
            continue
        boots = [event['t'] for event in history.of('boot') if event['w'] == node and event['t'] > begin]
        until = min([end, *boots, *(since for since, _, _ in others if since > asked)])
        if until > begin:
            yield node, begin, until
