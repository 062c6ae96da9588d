"""C17: while a majority of the controllers and all brokers but one are healthy, writes to each partition of the probe and to the metadata log
resume within the budget's bound.

Nothing is demanded while links or disks are slow or single links are cut, because no node is plainly at fault then. Each change in the set of
unhealthy nodes starts the bound again.
"""

import collections
import math

from .budget import budget_of

US = 1_000_000
NODE_FAULTS = {'pause', 'isolate', 'full', 'failed', 'eio', 'hang'}
# The node may lack data from then on, and nothing here tells when it has caught up.
DESTRUCTIVE_FAULTS = {'rot', 'lose', 'replace', 'restore'}
HARMLESS_FAULTS = {'churn', 'leak'}
PROCESS_FAULTS = {'kill', 'power', 'restart', 'safe_stop'}  # the nodes' own events tell how long they last
LONGEST_HOLD_US = 6 * US
EVERYONE = 0


def check(history):
    budget = budget_of(history)
    end = history.last('healed')
    if budget is None or end is None:
        return []  # nothing is promised, or the run was cut short, which C15 reports
    bound = budget['resume'] * US
    writes = collections.defaultdict(list)
    for event in history.of('probed'):
        writes[event['what']].append(event['t'])
    partitions = next(event['partitions'] for event in history.of('topic') if event['name'] == 'probe')
    found = []
    for begin, until, unhealthy in promised_windows(outages(history, budget), budget, history.last('topic'), end):
        for what in ['metadata', *(f'probe-{partition}' for partition in range(partitions))]:
            times = [begin, *(time for time in writes[what] if begin < time < until), until]
            gap, since = max((after - before, before) for before, after in zip(times, times[1:]))
            if gap > bound:
                found.append(
                    f'no write to {what} for {gap / US:.1f} s from {since}; unhealthy nodes: {sorted(unhealthy)}'
                )
    return found


def outages(history, budget):
    """(begin, end, node) for each time that a node was unhealthy."""
    out = []
    for event in history.of('fault'):
        kind, begin = event['k'], event['t']
        if kind in NODE_FAULTS:
            out.append((begin, begin + event['for'], event['on']))
        elif kind in DESTRUCTIVE_FAULTS or (kind == 'power' and not budget['durable']):
            out.append((begin, math.inf, event['on']))
        elif kind not in PROCESS_FAULTS | HARMLESS_FAULTS:
            out.append((begin, begin + event['for'] + (LONGEST_HOLD_US if kind == 'hold' else 1), EVERYONE))
    down = {}
    for event in history.of('kill', 'power', 'stop', 'fatal', 'start_failed', 'boot'):
        node = int(event['w'].removeprefix('node'))
        if event['e'] != 'boot':
            down.setdefault(node, event['t'])
        elif node in down:
            out.append((down.pop(node), event['t'], node))
    return out + [(begin, math.inf, node) for node, begin in down.items()]


def windows(spans, begin, end):
    """(begin, end, unhealthy nodes) for each stretch in which that set stays the same."""
    edges = sorted({begin, end, *(time for span in spans for time in span[:2] if begin < time < end)})
    out = []
    for first, last in zip(edges, edges[1:]):
        unhealthy = {node for since, until, node in spans if since <= first < until}
        if out and out[-1][2] == unhealthy:
            first = out.pop()[0]
        out.append((first, last, unhealthy))
    return out


def promised_windows(spans, budget, begin, end):
    brokers, controllers = set(budget['brokers']), set(budget['controllers'])
    in_sync = True  # whether all replicas have had the time to join the ISR
    for first, last, unhealthy in windows(spans, begin, end):
        has_quorum = 2 * len(controllers - unhealthy) > len(controllers)
        has_replicas = len(brokers & unhealthy) <= (len(brokers) > 1)
        # Without flushes, the unhealthy node may be the only one known to have everything.
        if (
            EVERYONE not in unhealthy
            and has_quorum
            and has_replicas
            and (budget['durable'] or in_sync or not brokers & unhealthy)
        ):
            yield first, last, unhealthy
        in_sync = not unhealthy and (first == begin or last - first > budget['resume'] * US)
