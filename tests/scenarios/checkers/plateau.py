"""C14: when everybody has gone, buffers, files, connections and timers are back where they were before anybody came; and what belongs to
a shard was given back there."""
# What may be there afterwards and was not before: segments that were rolled, the tail cache.
ALLOWED = {'bytes': 32 << 20, 'files': 600, 'connections': 2, 'timers': 50}
# Between two nodes, whose ends do not both hear when the network breaks them, or when one loses its power: that end is kept for ten idle minutes.
CONNECTIONS_OF_A_PAIR = 5
# A node connects to another from each of its shards, when that first fetches from there or sends a marker. For dead letters it also connects to itself.
CONNECTIONS_OF_A_SHARD = 1
# With tiered storage, each shard reads and writes __remote_log_metadata over one connection each, also to its own node. Both ends count.
CONNECTIONS_OF_TIERING = 4
# A fetch that waits on such a connection has a timer at each end.
TIMERS_OF_A_CONNECTION = 2


def check(history):
    found = [f"{event['rule']} at {event['t']}" for event in history.of('breach')]
    found += [f"a process that was stopped at {event['t']} left {event['timers']} timers"
              for event in history.of('ended') if event['why'] == 'stopped' and event['timers'] > 0]
    events = history.of('resources')
    if len(events) < 2:
        return [*found, 'it was not measured']
    before, after = events[0], events[-1]
    nodes = len({event['w'] for event in history.of('boot')})
    broken = nodes * (nodes - 1) // 2 + (nodes - 1) * len(history.of('power'))
    shards = sum({event['w']: event.get('shards', 1) - 1 for event in history.of('boot')}.values())
    allowed = dict(ALLOWED, connections=ALLOWED['connections'] + CONNECTIONS_OF_A_PAIR * broken + CONNECTIONS_OF_A_SHARD * shards * nodes)
    allowed['connections'] += nodes * (nodes - 1)  # a stream from each leader to each follower
    if any(settings.get('remote.storage.enable') == 'true' for settings in history.topics().values()):
        allowed['connections'] += CONNECTIONS_OF_TIERING * (shards + nodes) * nodes
    allowed['timers'] += TIMERS_OF_A_CONNECTION * max(0, after['connections'] - before['connections'])
    return found + [f'{after[what]} {what} are left, {before[what]} were there before'
            for what, more in allowed.items() if after[what] > before[what] + more]
