"""C28: a restore has committed records at their offsets, and a consistent one has whole transactions and groups that agree with them."""

import collections
from collections.abc import Iterator
from typing import Any

Logs = dict[tuple[str, int], dict[int, str]]
ACCOUNTS = 'accounts'


def check(history: Any) -> list[str]:
    source: Logs = collections.defaultdict(dict)
    for event in history.polls_by('final'):
        source[event['tp']].update({offset: value for offset, value, _ in event['r']})
    found = [f'a backup job fails without faults: {event["why"]}' for event in history.of('backup_broken')]
    found += [
        f'a healthy cluster gets doubts: {point["doubts"]}' for point in history.of('point')[-1:] if point['doubts']
    ]
    if not history.of('restored'):
        found.append('nothing was restored')
    began = {point['at']: point['began'] for point in history.of('point')}
    for restore in history.of('restored'):
        logs = {tuple(log['tp']): dict(log['r']) for log in restore['logs']}
        problems = [
            *wrong_records(logs, source),
            *(f'the group is beyond the end of {log["tp"]}' for log in restore['logs'] if log['group'] > log['end']),
        ]
        if restore['consistent']:
            earlier = [event for event in history.of('transfer', 'outcome') if event['t'] < began.get(restore['at'], 0)]
            problems += [
                *split_transactions(logs, source, earlier),
                *wrong_balances(logs, earlier),
                *wrong_copies(logs, restore['logs'], source),
            ]
        found += [f'restore point {restore["at"]}: {problem}' for problem in problems]
    return found


def values_of(logs: Logs, topic: str) -> list[str]:
    return [value for tp, log in logs.items() if tp[0] == topic for _, value in sorted(log.items())]


def wrong_records(logs: Logs, source: Logs) -> Iterator[str]:
    for tp, log in logs.items():
        if tp[0] != ACCOUNTS and (
            wrong := [offset for offset, value in log.items() if source[tp].get(offset) != value]
        ):
            yield f'offset {wrong[0]} of {tp} is not a committed record of the source'


def split_transactions(logs: Logs, source: Logs, earlier: list[dict[str, Any]]) -> Iterator[str]:
    restored, committed = (
        collections.Counter(value.split('.')[0] for value in values_of(each, 't')) for each in (logs, source)
    )
    due = {event['x'] for event in earlier if event.get('how') == 'committed'}
    for name in sorted(due | set(restored)):
        if restored[name] != committed[name]:
            yield f'{restored[name]} of the {committed[name]} records of {name} are there'


def wrong_balances(logs: Logs, earlier: list[dict[str, Any]]) -> Iterator[str]:
    balances = {account: int(amount) for account, amount in (value.split('=') for value in values_of(logs, ACCOUNTS))}
    if total := sum(balances.values()):
        yield f'the balances add up to {total}'
    if lost := [
        event for event in earlier if event['e'] == 'transfer' and balances.get(event['account'], 0) < event['amount']
    ]:
        yield f'a transfer to {lost[0]["account"]} from before the backup is missing'


def wrong_copies(logs: Logs, described: list[dict[str, Any]], source: Logs) -> Iterator[str]:
    consumed = [
        (tuple(log['tp']), offset)
        for log in described
        if log['tp'][0] == 't'
        for offset in source[tuple(log['tp'])]
        if offset < log['group']
    ]
    if any(offset not in logs[tp] for tp, offset in consumed):
        yield 'the group has consumed a record that is missing'
    if sorted(values_of(logs, 'copies')) != sorted(f'copy.{tp[1]}.{offset}' for tp, offset in consumed):
        yield "the copies disagree with the group's offsets"
