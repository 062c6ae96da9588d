"""The verdict of a run of ci.py, the end of its output, and its table of times. There is no I/O here."""

import dataclasses
import re
from collections.abc import Sequence

from ci_plan import Job, State

COUNTS = re.compile(r'^(\d+) passed, (\d+) failed, (\d+) skipped$', re.MULTILINE)
SKIPS = re.compile(r'^SKIPPED\b.*', re.MULTILINE)
# Single unit tests skip a parameter or a build to which they do not apply, or have been left to another tier.
UNIT_TEST_SKIP = 'SKIPPED in tests/unit/modules/'
PYTEST_FAILURES = re.compile(r'^=+ (?:ERRORS|FAILURES) =+$.*?^=+ [^\n]* in [\d.]+s', re.MULTILINE | re.DOTALL)
LAST_LINES = 60
COSTLIEST_JOBS = 25


@dataclasses.dataclass
class Result:
    job: Job
    state: State = State.WAITING
    output: str = ''
    start_s: float = 0
    wall_s: float = 0
    cpu_s: float = 0

    @property
    def fails_the_run(self) -> bool:
        return self.state is State.FAILED or (self.job.is_required and self.state is not State.PASSED)

    def counts(self) -> tuple[int, int, int]:
        """The cases that passed, failed and were skipped. Those of a stopped job do not count."""
        found = COUNTS.findall(self.output) if self.state is not State.STOPPED else []
        passed, failed, skipped = map(int, found[-1]) if found else (0, 0, 0)
        return passed, max(failed, int(self.fails_the_run)), skipped


def has_skipped_tests(output: str) -> bool:
    """Whether a job has skipped a process test, or a case of a script."""
    reasons = SKIPS.findall(output)
    counted = sum(int(skipped) for _, _, skipped in COUNTS.findall(output)[-1:])
    return counted > len(reasons) or not all(reason.startswith(UNIT_TEST_SKIP) for reason in reasons)


def explanation(result: Result) -> list[str]:
    """pytest's reports of its failures, or else the end of the output."""
    lines = '\n'.join(PYTEST_FAILURES.findall(result.output)).splitlines() or result.output.splitlines()[-LAST_LINES:]
    return [f'FAILED: {result.job.name}', *(line[:300] for line in lines if not COUNTS.match(line))]


def summary(results: Sequence[Result], total_s: float) -> tuple[list[str], bool]:
    """The lines to print, and whether the run has passed."""
    lines = [line for result in results if not result.fails_the_run for line in SKIPS.findall(result.output)]
    costliest = sorted(results, key=lambda result: -result.cpu_s)[:COSTLIEST_JOBS]
    costs = '; '.join(f'{result.job.name} {result.cpu_s:.0f}' for result in costliest)
    lines.append(f'Seconds of CPU: {sum(result.cpu_s for result in results):.0f} ({costs})')
    for title, state, is_required in [
        ('NOT RUN, optional', State.WAITING, False),
        ('STOPPED, optional', State.STOPPED, False),
        ('NOT POSSIBLE on this machine, optional', State.SKIPPED, False),
        ('SKIPPED in whole or in part, but required', State.SKIPPED, True),
        ('NOT RUN, but required', State.WAITING, True),
        ('STOPPED, but required', State.STOPPED, True),
    ]:
        if names := [each.job.name for each in results if (each.state, each.job.is_required) == (state, is_required)]:
            lines.append(f'{title}: {" ".join(names)}')
    passed, failed, skipped = (sum(column) for column in zip(*(result.counts() for result in results)))
    required_s = max(result.start_s + result.wall_s for result in results if result.job.is_required)
    lines.append(f'The required jobs ended after {required_s / 60:.1f} minutes, and the run after {total_s / 60:.1f}.')
    lines.append(f'{passed} passed, {failed} failed, {skipped} skipped')
    for result in results:
        if result.fails_the_run and result.state is not State.WAITING:
            lines += explanation(result)
    return lines, failed == 0


def times(results: Sequence[Result]) -> str:
    """Tab-separated values."""
    return 'job\trequired\tresult\tstart_seconds\twall_seconds\tcpu_seconds\n' + ''.join(
        f'{each.job.name}\t{"yes" if each.job.is_required else "no"}\t{each.state.value}\t'
        f'{each.start_s:.1f}\t{each.wall_s:.1f}\t{each.cpu_s:.1f}\n'
        for each in results
    )
