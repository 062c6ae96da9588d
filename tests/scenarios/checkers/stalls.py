"""C19: while a node serves, no piece of work blocks its shard for long. The simulator counts 10 ms for each sync and 1 ms for each blocking
read that a shard does itself."""

LONGEST_STALL_MS = 100


def check(history):
    return [
        f'one piece of work would have blocked a shard for {event["stall_ms"]} ms'
        for event in history.of('over')
        if event['stall_ms'] > LONGEST_STALL_MS
    ]
