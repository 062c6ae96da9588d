"""C24: a Streams application that is disturbed has the results of one that is not, on the same input. With at_least_once no count is lower."""

import collections
import itertools

from .history import History

Row = tuple[str, str | None]  # topic and key
Record = tuple[str, str | None, str | None, int]  # topic, key, value and timestamp

# The output of a wall-clock punctuator, and the records that only close the other windows.
IGNORED_KEYS = ('clock', 'end')


def check(history: History) -> list[str]:
    results = {
        event['of']: [tuple(record) for record in event['r'] if record[1] not in IGNORED_KEYS]
        for event in history.of('streams_results')
    }
    if set(results) != {'reference', 'disturbed'}:
        return ['the applications did not process all their input']
    reference, disturbed = results['reference'], results['disturbed']
    if not reference:
        return ['the undisturbed application has no results']
    found = []
    for event in history.of('streams_expected'):
        if event['counts']:
            found += differences(
                'the input',
                {('out', key): str(count) for key, count in event['counts'].items()},
                'undisturbed',
                table(reference),
            )
    comparison = history.of('streams_case')[0]['compare']
    if comparison == 'sequence':
        return found + first_differences(reference, disturbed)
    if comparison == 'table':
        return found + differences('undisturbed', table(reference), 'disturbed', table(disturbed))
    # Nothing fences an output topic, so a record that the network has delayed can follow those of the next owner.
    is_delayed = any(event['k'] == 'streams_late' for event in history.of('fault'))
    counts = highest(disturbed) if is_delayed else table(disturbed)
    return found + [
        f'{row} counts {counts.get(row, 0)} when disturbed, and {count} when not'
        for row, count in table(reference).items()
        if int(counts.get(row, 0)) < int(count)
    ]


def table(records: list[Record]) -> dict[Row, str]:
    last = {(topic, key): value for topic, key, value, _ in records}
    return {row: value for row, value in last.items() if value is not None}


def highest(records: list[Record]) -> dict[Row, str]:
    return table(sorted(records, key=lambda record: int(record[2] or 0)))


def differences(name: str, rows: dict[Row, str], other_name: str, other: dict[Row, str]) -> list[str]:
    return [
        f'{row} is {rows.get(row)} by {name}, but {other.get(row)} {other_name}'
        for row in sorted({*rows, *other}, key=str)
        if rows.get(row) != other.get(row)
    ]


def first_differences(reference: list[Record], disturbed: list[Record]) -> list[str]:
    by_topic: dict[str, tuple[list[Record], list[Record]]] = collections.defaultdict(lambda: ([], []))
    for side, records in enumerate((reference, disturbed)):
        for record in records:
            by_topic[record[0]][side].append(record)
    found = []
    for topic, sides in sorted(by_topic.items()):
        unequal = ((index, pair) for index, pair in enumerate(itertools.zip_longest(*sides)) if pair[0] != pair[1])
        for index, (expected, actual) in itertools.islice(unequal, 1):
            found.append(f'record {index} of {topic} is {actual} when disturbed, and {expected} when not')
    return found
