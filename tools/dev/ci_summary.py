"""Prints the end of the output of .ci/run, and exits with 1 unless every phase has passed: ci_summary.py LOGS SECONDS

LOGS has NAME.log for each phase, and the file `phases` with a line `NAME STATUS SECONDS` for each.
The file `omitted` names the tiers for which there was no time.
"""

import pathlib
import re
import sys

PHASES = ['packages', 'build', 'test', 'lint', 'interop']
COUNTS = re.compile(r'^(\d+) passed, (\d+) failed, (\d+) skipped$', re.MULTILINE)
PYTEST_TOTALS = re.compile(r'^(Seconds of CPU: .*)\n(.*)', re.MULTILINE)
PYTEST_FAILURES = re.compile(r'^=+ (?:ERRORS|FAILURES) =+$.*?^=+ [^\n]* in [\d.]+s', re.MULTILINE | re.DOTALL)
LAST_LINES = 60


def explanation(name: str, output: str) -> list[str]:
    """pytest's reports of its failures, or else the end of the output."""
    lines = '\n'.join(PYTEST_FAILURES.findall(output)).splitlines() or output.splitlines()[-LAST_LINES:]
    return [f'FAILED: {name}', *(line[:300] for line in lines if not COUNTS.match(line))]


def summary(logs: pathlib.Path, total_s: int) -> tuple[list[str], bool]:
    """The lines to print, and whether the run has passed."""
    ran = {
        name: (int(status), int(seconds))
        for name, status, seconds in map(str.split, (logs / 'phases').read_text().splitlines())
    }
    passed = failed = skipped = 0
    costs, times, explanations = [], [], []
    for name in PHASES:
        if name not in ran:
            times.append(f'{name:<10} did not run')
            continue
        status, seconds = ran[name]
        output = (logs / f'{name}.log').read_text(errors='replace')
        totals = PYTEST_TOTALS.findall(output)
        counts = COUNTS.findall('\n'.join(line for _, line in totals)) or COUNTS.findall(output)[-1:]
        passed += sum(int(each[0]) for each in counts)
        failed += max(sum(int(each[1]) for each in counts), int(status != 0))
        skipped += sum(int(each[2]) for each in counts)
        costs += [cost for cost, _ in totals]
        times.append(
            f'{name:<10} {seconds / 60:5.1f} minutes'
            + (', beside the tests' if name == 'lint' else '')
            + (', FAILED' if status else '')
        )
        if status != 0:
            explanations += explanation(name, output)
    omitted = (logs / 'omitted').read_text().strip() if 'interop' in ran else ''
    if omitted:
        times.insert(0, f'NOT RUN, because the build was slow; run .ci/run again to include them: {omitted}')
    lines = [
        *costs,
        f'{passed} passed, {failed} failed, {skipped} skipped',
        *times,
        f'{"total":<10} {total_s / 60:5.1f} minutes',
        *explanations,
    ]
    return lines, failed == 0 and len(ran) == len(PHASES)


def main() -> int:
    lines, has_passed = summary(pathlib.Path(sys.argv[1]), int(sys.argv[2]))
    print('', *lines, sep='\n')
    return 0 if has_passed else 1


if __name__ == '__main__':
    sys.exit(main())
