"""Reads what a tier reported: its counts, and the lines of its log that explain a failure."""
import dataclasses
import pathlib
import re
import xml.etree.ElementTree

COUNTS = re.compile(r'^(\d+) passed, (\d+) failed, (\d+) skipped$', re.MULTILINE)
FAILURE = re.compile(r'FAIL|not ok|Failure$|Error: |ERROR: |error: |Assertion|^RED: |NOT CAUGHT')
SKIP_STATUS = 77
LAST_LINES = 15


@dataclasses.dataclass
class Tally:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __iadd__(self, other: 'Tally') -> 'Tally':
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped
        return self

    def __str__(self) -> str:
        return f'{self.passed} passed, {self.failed} failed, {self.skipped} skipped'


def tail(log: pathlib.Path, lines: int = 40) -> str:
    return '\n'.join('    ' + line for line in log.read_text(errors='replace').splitlines()[-lines:])


def failure_excerpt(log: pathlib.Path) -> str:
    """The lines after the first failure of a log, the other lines that report one, and its end."""
    lines = log.read_text(errors='replace').splitlines()
    body = lines[:-LAST_LINES]
    failures = [at for at, line in enumerate(body) if FAILURE.search(line)]
    shown = sorted({*range(failures[0], min(failures[0] + 16, len(body))), *failures[:20]}) if failures else []
    return '\n'.join('    ' + line[:300] for line in [body[at] for at in shown] + lines[-LAST_LINES:])


def count_output(status: int, text: str) -> Tally:
    """The count that a program printed last; without one, the program is a single case."""
    found = COUNTS.findall(text)
    if found:
        tally = Tally(*map(int, found[-1]))
        if (status not in (0, SKIP_STATUS) and tally.failed == 0) or tally == Tally():
            tally.failed = 1
        return tally
    if status == SKIP_STATUS:
        return Tally(failed=len(re.findall(r'^FAILED ', text, re.MULTILINE)), skipped=1)
    return Tally(passed=1) if status == 0 else Tally(failed=1)


def count_ctest(reports: pathlib.Path, junit: pathlib.Path) -> Tally:
    """GoogleTest programs write a report of their cases to `reports`; each other entry of ctest counts as one case."""
    tally = Tally()
    by_case = set()
    for report in sorted(reports.glob('*.xml')):
        by_case.add(report.stem)
        for case in xml.etree.ElementTree.parse(report).getroot().iter('testcase'):
            if case.find('failure') is not None:
                tally.failed += 1
            elif case.get('result') == 'skipped' or case.find('skipped') is not None or case.get('status') == 'notrun':
                tally.skipped += 1
            else:
                tally.passed += 1
    if not junit.exists():
        return tally
    for case in xml.etree.ElementTree.parse(junit).getroot().iter('testcase'):
        crashed = case.get('status') == 'fail'
        if f'{case.get("name")}_test' in by_case:
            # The program died after its report, or the report already has the failure.
            tally.failed += 1 if crashed and tally.failed == 0 else 0
        elif case.get('status') in ('notrun', 'disabled'):
            tally.skipped += 1
        else:
            tally.failed += crashed
            tally.passed += not crashed
    return tally
