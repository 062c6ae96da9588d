"""Runs the checks of a release that have not passed on this commit, in the root of the checkout."""

import argparse
import contextlib
import dataclasses
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import sys

import release_record
from release_record import Run, Tree

# Outside build/, so that it survives `make clean`.
FOLDER = pathlib.Path('.cache/release-check')
RECORD = FOLDER / 'runs.json'
# Enough for all optional tiers on any machine.
CI_MINUTES = 24 * 60


def git(*arguments: str) -> str:
    return os.fsdecode(subprocess.check_output(['git', *arguments])).strip()


def read_tree() -> Tree:
    files = filter(os.path.lexists, git('ls-files', '-z').split('\0'))
    return Tree(
        git('rev-parse', 'HEAD'),
        bool(git('status', '--porcelain', '--untracked-files=normal')),
        hash(tuple(os.lstat(file).st_mtime_ns for file in files)),
    )


def read_runs() -> list[Run]:
    try:
        return [Run(**run) for run in json.loads(RECORD.read_text())] if RECORD.exists() else []
    except (ValueError, TypeError) as error:
        sys.exit(f'{RECORD} is damaged ({error}): repair it, or remove it to start again.')


def record(run: Run) -> None:
    new = RECORD.with_suffix('.new')
    with RECORD.with_suffix('.lock').open('w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        new.write_text(json.dumps([dataclasses.asdict(each) for each in (*read_runs(), run)], indent=2))
        new.replace(RECORD)


def execute(tier: str, log: pathlib.Path) -> int:
    command = (
        ['env', f'DOHLE_CI_MINUTES={CI_MINUTES}', '.ci/run'] if tier == 'ci' else ['make', 'test-long', f'TIER={tier}']
    )
    # An inherited flag such as --ignore-errors would turn a failure into a pass.
    environment = {name: value for name, value in os.environ.items() if name not in ('MAKEFLAGS', 'GNUMAKEFLAGS')}
    with log.open('wb') as output:
        child = subprocess.Popen(
            ['setpriv', '--pdeathsig', 'TERM', *command],
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    try:
        return child.wait()
    except KeyboardInterrupt:
        # The tier stops its servers. The lock is held until then, so that a resumed check does not run beside it.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGTERM)
        child.wait()
        raise


def run_tiers(tiers: list[str], is_forced: bool) -> None:
    FOLDER.mkdir(parents=True, exist_ok=True)
    settings = release_record.settings_in(os.environ)
    for tier in tiers:
        with (FOLDER / f'{tier}.lock').open('w') as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                sys.exit(f'Another `make release-check` is running {tier} in this checkout.')
            before, log = read_tree(), FOLDER / f'{tier}.log'
            if is_forced or release_record.must_run(read_runs(), tier, before, settings):
                warning = '; the tree has uncommitted changes, so a pass will not count' if before.is_dirty else ''
                print(f'{tier}: running, with its output in {log}{warning}', flush=True)
                status = execute(tier, log)
                run = release_record.judge(tier, before, read_tree(), settings, status, log.read_text(errors='replace'))
                record(run)
                print(f'{tier}: {run.describe()}', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--status', action='store_true', help='run nothing')
    parser.add_argument('--only', action='append', default=[], help='run this tier, even if it has passed')
    parser.add_argument('tiers', nargs='+')
    options = parser.parse_args()
    if not set(options.only) <= set(options.tiers):
        sys.exit(f'TIER must be one of: {" ".join(options.tiers)}')
    if not os.path.exists('.git'):
        sys.exit('The release checks record commits, so they need a Git checkout.')
    wanted = [] if options.status else options.only or options.tiers
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        if wanted:
            run_tiers(wanted, is_forced=bool(options.only))
    except KeyboardInterrupt:
        sys.exit('Interrupted. Run the same command to continue.')
    runs, tree = read_runs(), read_tree()
    print(*release_record.table(runs, options.tiers, tree), sep='\n')
    return 0 if all(release_record.is_proven(runs, tier, tree) for tier in wanted) else 1


if __name__ == '__main__':
    sys.exit(main())
