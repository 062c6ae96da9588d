"""Turns results into the Markdown between `<!-- bench NAME -->` and `<!-- end -->`. layout.py selects the rows; report.py reads and writes the files."""

import collections
import dataclasses
import fnmatch
import math
import re
import statistics
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from .results import DEFAULT_PAIRS, Results
from .table import ratios_of
from .warm_up import COMPILER_ROW, MAX_COMPILER_SHARE

LEVEL = 'level'
NOT_WARM = 'not warm'
MACHINE = 'machine'
NOISE = 'noise'
NOISE_HEADER = '| Section | Disturbed runs in its suites |\n|---|---|'
SECONDS_IN = {'s': 1, 'ms': 1e-3, 'µs': 1e-6, 'ns': 1e-9}


class LayoutError(Exception):
    """The layout, the results and the page do not fit together."""


@dataclasses.dataclass(frozen=True)
class Row:
    label: str
    suite: str
    # Wildcard patterns for the suite's row and table. They must match exactly one row, in the small and in the full form.
    title: str
    unit: str = ''
    table: str = '*'
    is_higher_better: bool = False
    # The suite measures it only where the software for it is installed.
    is_optional: bool = False
    # In a block with `columns`: show the ratio of each column to the first, instead of its figure.
    is_relative: bool = False

    def find(self, results: Results) -> dict[str, Any] | None:
        found = [
            row
            for row in results.rows
            if fnmatch.fnmatchcase(row['title'], self.title) and fnmatch.fnmatchcase(row['table'], self.table)
        ]
        if len(found) > 1 or not (found or self.is_optional):
            raise LayoutError(f'"{self.title}" in harness/layout.py matches {len(found)} rows of {self.suite}')
        return found[0] if found else None


@dataclasses.dataclass(frozen=True)
class Block:
    """A table. It is replaced only when all of its suites have results."""

    name: str
    rows: Sequence[Row]
    # The suites' column that Dohle is compared with, if any.
    against: str | None = 'Kafka'
    # Sentences below the table. The `{}` in a label becomes the median of the row's only column.
    notes: Sequence[Row] = ()
    # Alternative text by file name.
    images: Mapping[str, str] = dataclasses.field(default_factory=dict)
    # For a table of Dohle in several configurations: the suite's columns, by heading. It has no column of ratios.
    columns: Mapping[str, str] = dataclasses.field(default_factory=dict)

    @property
    def suites(self) -> list[str]:
        return list(dict.fromkeys(row.suite for row in self.rows))


def check(blocks: Iterable[Block], results: Results) -> None:
    """Raises LayoutError unless the suite has every row that the blocks take from it."""
    for block in blocks:
        for row in (*block.rows, *block.notes):
            if row.suite == results.name:
                row.find(results)


def number(value: float) -> str:
    """Two significant digits, and three from 100."""
    if value == 0 or math.isinf(value):
        return f'{value:g}'
    rounded = float(f'{value:.{3 if abs(value) >= 100 else 2}g}')
    return f'{rounded:,.{max(0, 1 - math.floor(math.log10(abs(rounded))))}f}'


def quantity(value: float, unit: str) -> str:
    if unit in SECONDS_IN and 0 < value < math.inf:
        seconds = value * SECONDS_IN[unit]
        unit = next((name for name in ('s', 'ms') if seconds >= SECONDS_IN[name]), 'µs')
        value = seconds / SECONDS_IN[unit]
    return f'{number(value)} {unit}'.rstrip()


def magnitude(figure: str) -> float:
    """The value of a printed figure. Times are converted to seconds, because the two figures of a row can have different units."""
    digits, _, unit = figure.partition(' ')
    return float(digits.replace(',', '')) * SECONDS_IN.get(unit, 1)


def comparison(ours: str, theirs: str, ratios: Sequence[float], is_higher_better: bool) -> tuple[str, bool]:
    """The cell that compares two printed figures, and whether ours is worse. `ratios` are those of the pairs of runs.

    The ratio is the quotient of the figures as printed, so that a reader can check it. Their rounding can put it just outside
    the pairs' range, which is then widened. If the printed range includes 1, the products are level, and neither is worse.
    """
    ratio = magnitude(ours) / magnitude(theirs)
    bounds = [ratio, *ratios] if len(ratios) > 1 else [ratio]
    lowest, highest = number(min(bounds)), number(max(bounds))
    spread = f' ({lowest} to {highest})' if len(ratios) > 1 else ''
    if magnitude(lowest) <= 1 <= magnitude(highest):
        return LEVEL + spread, False
    is_worse = ratio < 1 if is_higher_better else ratio > 1
    return (f'**{number(ratio)}**' if is_worse else number(ratio)) + spread, is_worse


def _median(figures: Sequence[float] | None, unit: str, shows_range: bool = False) -> str:
    if not figures:
        return ''
    lowest, highest = quantity(min(figures), unit), quantity(max(figures), unit)
    return quantity(statistics.median(figures), unit) + (
        f' ({lowest} to {highest})' if shows_range and lowest != highest else ''
    )


def _cells(row: Row, measured: dict[str, Any], against: str | None) -> tuple[list[str], bool]:
    """A line of the table, and whether Dohle is worse in it."""
    sides = [measured['figures'].get(name) for name in ('Dohle', against) if name]
    cells = [row.label, *(_median(side, row.unit, shows_range=not against) for side in sides)]
    is_worse = False
    if against and all(sides) and min(sides[1]) > 0:
        cell, is_worse = comparison(cells[1], cells[2], ratios_of(*sides), row.is_higher_better)
        cells.append(cell)
    elif against:
        cells.append('')
    return cells, is_worse


def _column_cells(row: Row, measured: dict[str, Any], columns: Iterable[str]) -> list[str]:
    sides = [measured['figures'].get(name) for name in columns]
    figures = [_median(side, row.unit) for side in sides]
    if not row.is_relative:
        return [row.label, *figures]
    cells = [row.label, '']
    for figure, side in zip(figures[1:], sides[1:], strict=True):
        if side and sides[0] and min(sides[0]) > 0:
            cell, _ = comparison(figure, figures[0], ratios_of(side, sides[0]), row.is_higher_better)
            cells.append(cell.replace('**', ''))  # bold would mean that Dohle is worse than another product
        else:
            cells.append('')
    return cells


def _was_compiling(peer: str, measured: dict[str, Any], results: Results) -> bool:
    """Whether the peer's JIT compiler was busy during the load of a row, as far as the suite recorded it."""
    title = f'{measured["title"].rpartition(": ")[0]}: {COMPILER_ROW}'
    return any(
        statistics.median(row['figures'].get(peer) or [0]) > 100 * MAX_COMPILER_SHARE
        for row in results.rows
        if (row['table'], row['title']) == (measured['table'], title)
    )


def _line(cells: Iterable[str]) -> str:
    return ''.join(f'| {cell} ' if cell else '| ' for cell in cells) + '|'


def _table(block: Block, results: Mapping[str, Results]) -> tuple[str, list[str]]:
    """The table, and the labels of the rows in which Dohle is worse."""
    headings = list(block.columns) or (['Dohle', block.against, 'Ratio (range)'] if block.against else ['Measured'])
    lines = [['', *headings]]
    worse = []
    for row in block.rows:
        if not (measured := row.find(results[row.suite])):
            continue
        if block.columns:
            lines.append(_column_cells(row, measured, block.columns.values()))
            continue
        cells, is_worse = _cells(row, measured, block.against)
        # A busy compiler favours Dohle, so only a result in the peer's favour still stands.
        if block.against and not is_worse and _was_compiling(block.against, measured, results[row.suite]):
            cells[2:] = [NOT_WARM, '']
        lines.append(cells)
        worse += [row.label] * is_worse
    text = [_line(cells) for cells in lines]
    return '\n'.join([text[0], '|' + '---|' * len(lines[0]), *text[1:]]), worse


def render(block: Block, results: Mapping[str, Results]) -> str:
    table, worse = _table(block, results)
    notes = [f'**{block.against} is better in:** {"; ".join(worse)}.'] if worse else []
    for row in block.notes:
        for figures in ((row.find(results[row.suite]) or {}).get('figures') or {}).values():
            notes.append(row.label.format(quantity(statistics.median(figures), row.unit)))
    images = [f'![{text}]({file})' for file, text in block.images.items()]
    return '\n\n'.join(filter(None, [*images, table, '\n'.join(notes)]))


def describe_machine(results: Iterable[Results], subject: str) -> str:
    results = list(results)
    machines = sorted({each.machine for each in results})
    if len(machines) != 1:
        raise LayoutError(f'the results are from different machines: {" and ".join(machines)}')
    dates, commits = (', '.join(sorted({getattr(each, field) for each in results})) for field in ('date', 'commit'))
    dates, commits = (' and '.join(listed.rsplit(', ', 1)) for listed in (dates, commits))
    text = (
        f'{subject} were measured on {dates} at commit{"s" * (" and " in commits)} {commits}, on {machines[0]}.\n'
        f'Brokers and clients share this machine, which was idle when each suite started. With all cores busy, it paused a thread for up to '
        f'{max(each.longest_pause_ms for each in results):.0f} ms.'
    )
    if shortened := sorted(each.name for each in results if each.pairs < DEFAULT_PAIRS):
        text += f'\nThese suites had fewer pairs of runs than the method specifies: {", ".join(shortened)}.'
    return text


def section_of(text: str, block: Block) -> str:
    """The last heading before the block's marker."""
    headings: list[str] = re.findall(r'(?m)^#+ (.+)$', text.partition(f'<!-- bench {block.name} -->')[0])
    return headings[-1] if headings else block.name


def _disturbed_runs(block: Block, results: Mapping[str, Results]) -> str:
    counts = sum(
        (collections.Counter(results[suite].disturbed_runs) for suite in block.suites), collections.Counter[str]()
    )
    return '; '.join(f'{name}: {count}' for name, count in sorted(counts.items()))


def update_noise(text: str, manual: str, blocks: Sequence[Block], results: Mapping[str, Results]) -> str:
    """The page `text` with a row for each table of the page `manual` that has disturbed runs. A table without new results keeps its row."""
    previous = text.partition(f'<!-- bench {NOISE} -->')[2].partition('<!-- end -->')[0].splitlines()
    measured = measured_blocks(blocks, results)
    lines = [NOISE_HEADER]
    for block in blocks:
        section = section_of(manual, block)
        if block not in measured:
            lines += [line for line in previous if line.startswith(_line([section]))]
        elif disturbed := _disturbed_runs(block, results):
            lines.append(_line([section, disturbed]))
    return replace(text, NOISE, '\n'.join(lines))


def replace(text: str, name: str, content: str) -> str:
    pattern = re.compile(
        rf'^(<!-- bench {re.escape(name)} -->\n)(?:(?!<!-- bench ).*\n)*?(<!-- end -->)$', re.MULTILINE
    )
    replaced, count = pattern.subn(lambda match: f'{match[1]}\n{content}\n\n{match[2]}', text)
    if count != 1:
        raise LayoutError(f'the page has {count} pairs of markers for {name}')
    return replaced


def measured_blocks(blocks: Iterable[Block], results: Mapping[str, Results]) -> list[Block]:
    return [block for block in blocks if all(suite in results for suite in block.suites)]


def update(text: str, blocks: Sequence[Block], results: Mapping[str, Results]) -> str:
    """The page with every block replaced whose suites have results, and with the description of the machine if it has markers for that.

    After a partial run the page's machine is still that of the other tables, so each new table describes its own.
    On a page without those markers, each table describes its own machine and noise; `update_noise` reports the noise of the other page.
    """
    measured = measured_blocks(blocks, results)
    describes_machine = f'<!-- bench {MACHINE} -->' in text
    has_one_machine = describes_machine and len(measured) == len(blocks)
    for block in measured:
        parts = [render(block, results)]
        if not has_one_machine:
            parts.append(describe_machine((results[suite] for suite in block.suites), 'These figures'))
        if not describes_machine and (disturbed := _disturbed_runs(block, results)):
            parts.append(f'Disturbed runs: {disturbed}.')
        text = replace(text, block.name, '\n\n'.join(parts))
    if has_one_machine:
        used = {suite: results[suite] for block in measured for suite in block.suites}
        text = replace(text, MACHINE, describe_machine(used.values(), 'Unless a section says otherwise, the figures'))
    return text
