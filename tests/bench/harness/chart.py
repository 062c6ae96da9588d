"""Draws the README's chart from the tables of docs/PERFORMANCE.md, so that both always show the same figures."""

import dataclasses
import html
import re
from collections.abc import Sequence

from .page import LEVEL, NOT_WARM, LayoutError, magnitude

WIDTH = 880
MARGIN = 20
LABEL_WIDTH = 195
COLUMN_WIDTH = 220
MAX_BAR_WIDTH = 125
HEADER_HEIGHT = 70
ROW_HEIGHT = 68
COLOURS = {'Dohle': '#0b62c4', 'Kafka': '#a3abb5'}
COLUMNS = {
    'Records per second': 'higher is better',
    'Broker CPU per record': 'lower is better',
    'p99 latency': 'lower is better',
}


@dataclasses.dataclass(frozen=True)
class Load:
    """A row of the chart."""

    title: str
    subtitle: str
    # The name of the page's table, and the start of its rows' labels.
    block: str
    prefix: str
    # For each column: the rest of the label, or None to leave the column empty.
    rows: Sequence[str | None] = ('records per second', 'CPU per record', 'p99 latency')


def published(page: str, block: str, label: str) -> list[str]:
    """Dohle's figure, Kafka's and their ratio, as the page prints them. The ratio is empty if Kafka was not warm."""
    table = page.partition(f'<!-- bench {block} -->')[2].partition('<!-- end -->')[0]
    if not (row := re.search(rf'(?m)^\| {re.escape(label)} \| ([^|]+) \| ([^|]+) \| ([^|]*?) ?\|$', table)):
        raise LayoutError(f'the table {block} has no comparison "{label}" for the chart')
    return list(row.groups())


def _text(x: float, y: float, text: str, attributes: str = '') -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{attributes}>{html.escape(text)}</text>'


def _heading(x: float, y: float, title: str, subtitle: str) -> list[str]:
    return [_text(x, y, title, ' font-size="15" font-weight="bold"'), _text(x, y + 19, subtitle, ' fill="#57606a"')]


def _bars(x: float, y: float, widths: Sequence[float], labels: Sequence[str]) -> list[str]:
    parts = []
    for top, colour, width, label in zip((y, y + 19), COLOURS.values(), widths, labels, strict=True):
        parts += [
            f'<rect x="{x:.0f}" y="{top:.0f}" width="{width:.0f}" height="15" fill="{colour}"/>',
            _text(x + width + 6, top + 12, label),
        ]
    return parts


def _comparison(x: float, y: float, cells: Sequence[str]) -> list[str]:
    *figures, ratio = cells
    values = [0 if figure == NOT_WARM else magnitude(figure) for figure in figures]
    parts = _bars(x, y, [MAX_BAR_WIDTH * value / max(values) for value in values], figures)
    if ratio.startswith('**'):
        parts.append(_text(x, y + 50, 'Kafka is better', ' fill="#b3400a" font-weight="bold"'))
    elif ratio.startswith(LEVEL):
        parts.append(_text(x, y + 50, 'Level within the noise', ' fill="#57606a"'))
    return parts


def draw(page: str, loads: Sequence[Load]) -> str:
    """An SVG image with an opaque background, so that it is readable on light and dark pages. Each pair of bars has its own scale, from zero."""
    height = HEADER_HEIGHT + ROW_HEIGHT * len(loads)
    lefts = [MARGIN + LABEL_WIDTH + COLUMN_WIDTH * index for index in range(len(COLUMNS))]
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
        'font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">',
        f'<rect width="{WIDTH}" height="{height}" rx="8" fill="#f6f8fa"/>',
        *_bars(MARGIN, MARGIN, [15, 15], list(COLOURS)),
    ]
    for x, (title, subtitle) in zip(lefts, COLUMNS.items(), strict=True):
        parts += _heading(x, MARGIN + 12, title, subtitle)
    for index, load in enumerate(loads):
        y = HEADER_HEIGHT + ROW_HEIGHT * index
        parts += [
            f'<path d="M{MARGIN} {y}H{WIDTH - MARGIN}" stroke="#d0d7de"/>',
            *_heading(MARGIN, y + 23, load.title, load.subtitle),
        ]
        for x, label in zip(lefts, load.rows, strict=True):
            if label:
                parts += _comparison(x, y + 11, published(page, load.block, f'{load.prefix}: {label}'))
    return '\n'.join([*parts, '</svg>\n'])
