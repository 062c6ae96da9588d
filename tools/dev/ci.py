"""Runs a list of ci_plan.py, or with `gate` all parts of the release gate, in the root of the checkout."""

import argparse
import contextlib
import fcntl
import json
import math
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

import ci_plan
import ci_record
import ci_summary
from ci_plan import Plan, State
from ci_record import Record
from ci_summary import Result

DEFAULT_MINUTES = 75
# Required jobs may overrun by this much. They then report what was running, before the CI service stops them.
OVERRUN_MINUTES = 10
# A part of the gate then fails, so that a test that hangs does not hold up the later parts.
MAX_PART_MINUTES = 120
# Before the end of the run, the last optional job starts, and those that still run are stopped.
LAST_START_S = 60
STOP_S = 40
KILL_AFTER_S = 30
POLL_S = 0.2
PROGRESS_EVERY_S = 120
LOGS = pathlib.Path('build/ci')
REPORTS = pathlib.Path(ci_plan.REPORTS)
# Linux shares the CPU among sessions (autogroups), so nice alone would have no effect.
LOW_PRIORITY = ['sh', '-c', 'echo 10 >/proc/self/autogroup; exec nice "$@"', 'sh']
# In the output of pytest --verbose, or of a `run` script.
FAILED_CASE = re.compile(r'^(?:tests/\S+::.* (?:FAILED|ERROR) +\[ *\d+%\]|FAILED .*)$', re.MULTILINE)
NO_TEST_PASSED = 5
LOCK = pathlib.Path('.cache/ci.lock')


class Process:
    """A running job. It has its own session, and so its own share of the CPU."""

    def __init__(self, result: Result, now_s: float) -> None:
        self.result = result
        self.log = LOGS / f'{result.job.name.replace("/", "-")}.log'
        self.stopped_s: float | None = None
        self.failures_before_stop: list[str] = []
        for stale in self.script_logs():
            stale.unlink()
        # A file and not a pipe: a process that survives the command would keep a pipe open.
        with self.log.open('wb') as output:
            self.child = subprocess.Popen(
                [*(LOW_PRIORITY if result.job.is_low_priority else ['env']), *result.job.command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        result.state, result.start_s = State.RUNNING, now_s

    def script_logs(self) -> list[pathlib.Path]:
        return list(REPORTS.glob(f'{self.log.stem.removesuffix("-alone")}-[0-9].log'))

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.child.pid, number)

    def stop(self, now_s: float) -> None:
        """Call it until the job has ended. Failures that the stop itself causes do not count."""
        if self.stopped_s is None:
            self.stopped_s = now_s
            for log in (self.log, *self.script_logs()):
                self.failures_before_stop += FAILED_CASE.findall(log.read_text(errors='replace'))
            self.send(signal.SIGTERM)
        elif now_s > self.stopped_s + KILL_AFTER_S:
            self.send(signal.SIGKILL)

    def reap(self, now_s: float) -> bool:
        """If the job has ended, completes its result and returns true."""
        pid, status, usage = os.wait4(self.child.pid, os.WNOHANG)
        if not pid:
            return False
        self.child.returncode = code = os.waitstatus_to_exitcode(status)
        result = self.result
        result.wall_s, result.cpu_s = now_s - result.start_s, usage.ru_utime + usage.ru_stime
        result.output = self.log.read_text(errors='replace') + '\n'.join(self.failures_before_stop)
        if self.stopped_s is not None:
            result.state = State.FAILED if self.failures_before_stop else State.STOPPED
        elif code == NO_TEST_PASSED and ci_summary.SKIPS.search(result.output):
            result.state = State.SKIPPED
        else:
            result.state = State.FAILED if code else State.PASSED
        return True


class Run:
    def __init__(self, plan: Plan, limit_minutes: float, used_s: float, record: Record | None) -> None:
        """With a `record`, this is a part of the gate: it omits the jobs that have passed, and accepts no skip."""
        self.plan = plan
        self.record = record
        self.started = time.monotonic() - used_s
        self.limit_s = 60 * limit_minutes
        self.required_limit_s = 60 * (max(limit_minutes, DEFAULT_MINUTES) + OVERRUN_MINUTES)
        self.results: dict[str, Result] = {}
        self.add(plan.jobs)
        self.running: list[Process] = []
        self.is_cancelled = False
        self.printed_s = used_s

    def add(self, jobs: Sequence[ci_plan.Job]) -> None:
        for job in jobs:
            has_passed = self.record and job.name in self.record.passed and not ci_plan.is_preparation(job)
            self.results[job.name] = Result(job, State.PASSED if has_passed else State.WAITING)

    def now_s(self) -> float:
        return time.monotonic() - self.started

    def cancel(self, *_: object) -> None:
        self.is_cancelled = True

    def must_end(self) -> bool:
        return self.is_cancelled or self.now_s() > self.required_limit_s

    def report(self, text: str) -> None:
        self.printed_s = self.now_s()
        print(f'[{self.printed_s / 60:4.1f} min] {text}', flush=True)

    def start_jobs(self) -> None:
        jobs = [result.job for result in self.results.values()]
        while not self.must_end():
            states = {name: result.state for name, result in self.results.items()}
            job = ci_plan.next_job(jobs, states, has_time=self.now_s() < self.limit_s - LAST_START_S)
            if job is None:
                return
            self.running.append(Process(self.results[job.name], self.now_s()))

    def update_record(self, record: Record, result: Result) -> None:
        if result.state is State.PASSED and ci_summary.has_skipped_tests(result.output):
            result.state = State.SKIPPED
        if changed := record.code.changed_file():
            self.report(f'{changed} has changed during the run, so no further result counts.')
            self.cancel()
        elif result.state is State.PASSED:
            record.add(result.job.name)
        elif result.state is State.FAILED:
            record.add_failure(result.job.name, result.output)

    def finish(self, result: Result) -> None:
        if self.record:
            self.update_record(self.record, result)
        self.report(f'{result.job.name}: {result.state.value} after {result.wall_s:.0f} s, CPU {result.cpu_s:.0f} s')
        if result.job.name == 'collect' and result.state is State.PASSED:
            tiers = [ci_plan.Tier(**tier) for tier in json.loads(pathlib.Path(ci_plan.TIER_LIST).read_text())]
            self.add(ci_plan.later_jobs(self.plan, tiers))
        (REPORTS / 'ci.tsv').write_text(ci_summary.times(list(self.results.values())))

    def execute(self) -> None:
        self.start_jobs()
        while self.running:
            time.sleep(POLL_S)
            for process in list(self.running):
                if process.reap(self.now_s()):
                    self.running.remove(process)
                    self.finish(process.result)
                    self.start_jobs()
                elif self.must_end() or (not process.result.job.is_required and self.now_s() > self.limit_s - STOP_S):
                    process.stop(self.now_s())
            if self.now_s() > self.printed_s + PROGRESS_EVERY_S:
                self.report(f'running: {" ".join(process.result.job.name for process in self.running)}')


def time_limit_minutes() -> int:
    minutes = os.environ.get('DOHLE_CI_MINUTES') or str(DEFAULT_MINUTES)
    if not minutes.isdecimal():
        sys.exit(f'DOHLE_CI_MINUTES is "{minutes}": set it to a whole number, such as {DEFAULT_MINUTES}.')
    return int(minutes)


def run_plan(plan: Plan, used_s: float = 0, record: Record | None = None) -> tuple[bool, bool]:
    """Prints the summary, and returns whether the run has passed and whether it was cancelled."""
    default_minutes = MAX_PART_MINUTES - OVERRUN_MINUTES if record else math.inf
    run = Run(plan, time_limit_minutes() if plan.has_time_limit else default_minutes, used_s, record)
    for folder in (LOGS, REPORTS / 'ci'):
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
    signal.signal(signal.SIGINT, run.cancel)
    signal.signal(signal.SIGTERM, run.cancel)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        signal.signal(signal.SIGHUP, run.cancel)
    run.report(f'The output of each job is in {LOGS}, and the times are in {REPORTS}/ci.tsv.')
    try:
        run.execute()
    finally:
        for process in run.running:
            process.send(signal.SIGTERM)
    lines, has_passed = ci_summary.summary(list(run.results.values()), run.now_s())
    print('', *lines, *(['FAILED: the run was cancelled'] if run.is_cancelled else []), sep='\n', flush=True)
    has_passed = has_passed and not run.is_cancelled
    if record:
        record.end_run(has_passed, run.now_s())
        # The next part would replace them.
        shutil.copytree(LOGS, record.logs, dirs_exist_ok=True)
        shutil.copy(REPORTS / 'ci.tsv', record.logs)
    return has_passed, run.is_cancelled


def run_gate(parts: Sequence[str], only_status: bool) -> bool:
    """Continues after a part that fails. Returns whether all `parts` have passed on the present code."""
    code = ci_record.Code()
    if not only_status:
        if settings := ci_record.overriding_variables(os.environ):
            sys.exit(f'These variables would change what the gate tests; unset them: {" ".join(settings)}')
        # An inherited flag such as --ignore-errors would turn a failure into a pass.
        os.environ.update(CI='true', MAKEFLAGS='', GNUMAKEFLAGS='')
        for part in parts:
            if not (record := Record(code, part)).is_complete:
                print(f'\n{part}: about {ci_plan.GATE[part].minutes} minutes', flush=True)
                _, is_cancelled = run_plan(ci_plan.GATE[part], record=record)
                if is_cancelled:
                    break
        code = ci_record.Code()
    records = {part: Record(code, part) for part in ci_plan.GATE}
    print('', *ci_record.table(records), sep='\n')
    return all(records[part].is_complete for part in parts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('list', choices=[*ci_plan.PLANS, 'gate', 'gate-status'])
    parser.add_argument('--used-seconds', type=float, default=0, help='the part of the time limit that has passed')
    options = parser.parse_args()
    if options.list == 'gate-status':
        return 0 if run_gate(list(ci_plan.GATE), only_status=True) else 1
    LOCK.parent.mkdir(exist_ok=True)
    with LOCK.open('w') as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit('Another list of tests is running in this checkout.')
        if parts := [part for part in ci_plan.GATE if options.list in (part, 'gate')]:
            return 0 if run_gate(parts, only_status=False) else 1
        has_passed, _ = run_plan(ci_plan.PLANS[options.list], options.used_seconds)
        return 0 if has_passed else 1


if __name__ == '__main__':
    sys.exit(main())
