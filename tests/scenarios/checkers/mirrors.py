"""C25: a mirror's copy has each committed record in order and no other, and each offset sync pairs equal records."""

import collections
from collections.abc import Iterator
from typing import Any

Log = dict[int, str]


def check(history: Any) -> list[str]:
    logs: dict[tuple[str, int], Log] = collections.defaultdict(dict)
    for event in history.polls_by('final'):
        logs[event['tp']].update({offset: value for offset, value, _ in event['r']})
    found = [f'the mirror reports a loss: {event["why"]}' for event in history.of('mirror_loss')]
    for mirror in history.of('mirrors'):
        if not history.of('mirrored'):
            found.append('the mirror has not finished')
        for done in history.of('mirrored'):
            source, copy = logs[done['tp']], logs[mirror['to'], done['tp'][1]]
            syncs = [sync for sync in history.of('mirror_sync') if sync['tp'] == done['tp']]
            found += [f'{done["tp"]}: {text}' for text in judge(source, copy, done['o'], syncs)]
    return found


def judge(source: Log, copy: Log, end: int, syncs: list[dict[str, Any]]) -> Iterator[str]:
    rest = iter(sorted(copy.items()))
    for offset, value in sorted(source.items()):
        if offset < end and not any(value == other for _, other in rest):
            yield f'offset {offset} is missing or out of order in the copy'
            break
    if invented := set(copy.values()) - set(source.values()):
        yield f'only the copy has {min(invented)}'
    for sync in syncs:
        if any(source.get(sync['up'] - back) != copy.get(sync['down'] - back) for back in range(sync['length'])):
            yield f'the sync of {sync["up"]} with {sync["down"]} pairs different records'
            break
