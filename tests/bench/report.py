#!/usr/bin/env python3
"""Puts the results of `make bench` into docs/PERFORMANCE.md, the guides and docs/speed.svg, and their noise into README.md. A table whose suites have not all run keeps its content."""

import argparse
import pathlib
import shutil
import sys

from harness import chart, layout, page, results

ROOT = pathlib.Path(__file__).resolve().parents[2]


def publishable(measured: dict[str, results.Results]) -> dict[str, results.Results]:
    for name, each in measured.items():
        print(
            f'{name}: {each.seconds / 60:.1f} minutes'
            + (f'; left out, because {reason}' if (reason := each.why_not_publishable()) else '')
        )
    return {name: each for name, each in measured.items() if not each.why_not_publishable()}


def write_pages(measured: dict[str, results.Results], source: pathlib.Path, target: pathlib.Path) -> None:
    """Everything that can fail for lack of a row or an image comes before the first page is written."""
    texts = {path: page.update((ROOT / path).read_text(), blocks, measured) for path, blocks in layout.PAGES.items()}
    manual = texts['docs/PERFORMANCE.md']
    texts['docs/speed.svg'] = chart.draw(manual, layout.CHART)
    texts[layout.NOISE_PAGE] = page.update_noise(
        (ROOT / layout.NOISE_PAGE).read_text(), manual, layout.PERFORMANCE, measured
    )
    for path in texts:
        (target / path).parent.mkdir(parents=True, exist_ok=True)
    for path, blocks in layout.PAGES.items():
        for block in blocks:
            missing = [suite for suite in block.suites if suite not in measured]
            print(f'{path}, {block.name}: ' + (f'kept; it needs {", ".join(missing)}' if missing else 'generated'))
            for image in () if missing else block.images:
                shutil.copy(source / image, (target / path).parent)
    for path, text in texts.items():
        (target / path).write_text(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        '--results',
        type=pathlib.Path,
        default=results.DIRECTORY,
        help='the directory of the results (default: build/bench)',
    )
    parser.add_argument(
        '--preview',
        type=pathlib.Path,
        metavar='DIRECTORY',
        help='write the pages there, also from small forms and a loaded machine',
    )
    parser.add_argument('--chart', action='store_true', help='only draw the chart again, from the published figures')
    options = parser.parse_args()
    if options.preview and options.preview.resolve() == ROOT:
        parser.error('a preview must not replace the pages')
    measured = {} if options.chart else results.load(options.results)
    if not options.preview:
        measured = publishable(measured)
    if not measured and not options.chart:
        sys.exit(f'{options.results} has no usable results: run `make bench` on an idle machine.')
    try:
        write_pages(measured, options.results, options.preview or ROOT)
    except (page.LayoutError, FileNotFoundError) as error:
        sys.exit(f'No page was changed: {error}')


if __name__ == '__main__':
    main()
