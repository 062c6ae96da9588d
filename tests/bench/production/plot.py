"""Draws latency against offered load: plot.py DATA IMAGE. The image's suffix selects its format.

DATA is JSON: rows of panels, each {"title": ..., "lines": {product: {percentile: [[requests per second, milliseconds], ...]}}}.
"""

import json
import pathlib
import sys

import matplotlib
from matplotlib import ticker
from matplotlib.figure import Figure

# Distinguishable with colour blindness.
COLOURS = {'Dohle': '#0072b2', 'Kafka': '#d55e00'}
STYLES = {'p50': ('-', 'o'), 'p99': ('--', 's'), 'p99.9': (':', '^')}


def main(data: pathlib.Path, image: pathlib.Path) -> None:
    rows = json.loads(data.read_text())
    # Text stays text, and the same data gives the same file.
    matplotlib.rcParams.update(
        {'svg.fonttype': 'none', 'svg.hashsalt': 'latency', 'font.family': 'sans-serif', 'font.size': 9}
    )
    figure = Figure(figsize=(9, 6.5), facecolor='white')
    grid = figure.subplots(len(rows), len(rows[0]), sharex=True, sharey=True, squeeze=False)
    for row, row_axes in zip(rows, grid):
        for panel, axes in zip(row, row_axes):
            for product, lines in panel['lines'].items():
                for percentile, points in lines.items():
                    line, marker = STYLES[percentile]
                    axes.plot(
                        [rate for rate, _ in points],
                        [ms for _, ms in points],
                        color=COLOURS[product],
                        linestyle=line,
                        marker=marker,
                        markersize=4,
                        label=f'{product} {percentile}',
                    )
            axes.set_title(panel['title'])
            axes.grid(color='#dddddd')
        row_axes[0].set_ylabel('Latency, ms')
    first = grid[0][0]
    rates = sorted({rate for axes in grid.flat for line in axes.lines for rate in line.get_xdata()})
    if rates:
        first.set(xscale='log', yscale='log')
        first.xaxis.set(
            major_locator=ticker.FixedLocator(rates),
            major_formatter=ticker.FuncFormatter(lambda rate, _: f'{rate / 1000:g}'),
        )
        first.yaxis.set(
            major_locator=ticker.LogLocator(subs=(1, 2, 5)), major_formatter=ticker.StrMethodFormatter('{x:g}')
        )
        first.minorticks_off()
    for axes in grid[-1]:
        axes.set_xlabel('Offered load, thousands of requests per second')
    handles, labels = first.get_legend_handles_labels()
    figure.legend(handles, labels, loc='upper center', ncol=len(labels), frameon=False, handlelength=3)
    figure.tight_layout(rect=(0, 0, 1, 0.95))
    figure.savefig(image, metadata={'Date': None} if image.suffix == '.svg' else None)


if __name__ == '__main__':
    main(*map(pathlib.Path, sys.argv[1:]))
