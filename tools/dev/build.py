#!/usr/bin/env python3
"""Builds targets with no more compilers at once than the memory allows, and shows the time that is left.

JOBS in the environment sets the number of compilers.
"""

import argparse
import fcntl
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import threading
import time
import typing

import build_progress

ROOT = pathlib.Path(__file__).resolve().parents[2]
MIB = 1 << 20
# Above the peak of the largest batch.
MEMORY_PER_JOB = 1536 * MIB
PROGRESS_EVERY_S = 20
# Unless its output is a terminal, Ninja prints this line when a step has finished.
NINJA_STATUS = '[%f/%t] '
FINISHED_STEP = re.compile(r'\[(\d+)/(\d+)\] (.*)')


def available_memory(root: pathlib.Path = pathlib.Path('/')) -> int:
    """Bytes, including free swap. A container's limit counts if it is lower."""
    meminfo = (root / 'proc/meminfo').read_text()
    amounts = [1024 * sum(map(int, re.findall(r'^(?:MemAvailable|SwapFree): +(\d+) kB', meminfo, re.MULTILINE)))]
    for name in ('memory.max', 'memory/memory.limit_in_bytes'):
        path = root / 'sys/fs/cgroup' / name
        if path.exists() and (limit := path.read_text().strip()).isdigit():
            amounts.append(int(limit))
    return min(amounts)


def jobs_for(cores: int, memory: int, is_first: bool) -> int:
    """Exits with a message if the memory is not enough for a first build. A later one may have nothing to compile."""
    if is_first and memory < MEMORY_PER_JOB:
        sys.exit(
            f'The compiler needs {MEMORY_PER_JOB // MIB} MiB of memory and only {memory // MIB} MiB are available: '
            'close other programs or add memory or swap, or try anyway with JOBS=1.'
        )
    return max(1, min(cores, memory // MEMORY_PER_JOB))


def is_first_build(folder: pathlib.Path) -> bool:
    return not (folder / 'dohle').exists()


def jobs(folder: pathlib.Path) -> int:
    given = os.environ.get('JOBS', '').strip()
    if given and not (given.isdigit() and int(given) > 0):
        sys.exit(f'JOBS is "{given}": set it to the number of compilers to run at once, such as JOBS=2.')
    return int(given) if given else jobs_for(len(os.sched_getaffinity(0)), available_memory(), is_first_build(folder))


def require_writable(path: pathlib.Path) -> None:
    """Exits with a message if this user can neither write nor create `path`."""
    existing = next(each for each in (path, *path.parents) if os.path.exists(each))
    if not os.access(existing, os.W_OK):
        sys.exit(
            f'{existing} is not writable. If `sudo make` created it, run `sudo chown -R {os.getuid()} {shlex.quote(str(ROOT))}`.'
        )


def lock(folder: pathlib.Path) -> typing.TextIO:
    """Waits for other builds in `folder`, such as that of `make run` in another terminal. The lock lasts until the file is closed."""
    path = folder / 'build.lock'
    require_writable(path)
    folder.mkdir(parents=True, exist_ok=True)
    file = path.open('w')
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print(f'Building: waiting for another build in {os.path.relpath(folder)}', flush=True)
        fcntl.flock(file, fcntl.LOCK_EX)
    return file


def configure(preset: str) -> int:
    print('Building: looking for the compiler and the libraries', flush=True)
    return subprocess.run(
        ['cmake', '--preset', preset, '--log-level=warning'], cwd=ROOT, stdout=subprocess.DEVNULL, check=False
    ).returncode


def run_ninja(folder: pathlib.Path, targets: list[str], job_count: int) -> int:
    """Passes on what the steps print, and replaces Ninja's line for each step with an occasional estimate."""
    commands = subprocess.run(
        ['ninja', '-t', 'commands', *targets], cwd=folder, capture_output=True, text=True, check=False
    ).stdout
    progress = build_progress.Progress(build_progress.missing_objects(commands, folder, ROOT))
    started, estimate = time.monotonic(), 'Building: no step has finished yet'

    # On a slow machine, one step can take minutes.
    def show_progress() -> None:
        while True:
            time.sleep(PROGRESS_EVERY_S)
            os.write(sys.stdout.fileno(), f'{estimate}\n'.encode())

    threading.Thread(target=show_progress, daemon=True).start()
    with subprocess.Popen(
        ['ninja', '-j', str(job_count), *targets],
        cwd=folder,
        env=dict(os.environ, NINJA_STATUS=NINJA_STATUS),
        stdout=subprocess.PIPE,
        text=True,
        errors='replace',
    ) as ninja:
        assert ninja.stdout is not None
        # Ninja stops its compilers and removes their partial output.
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: ninja.terminate())
        for line in ninja.stdout:
            if step := FINISHED_STEP.match(line):
                estimate = progress.step_finished(step[3], int(step[2]) - int(step[1]), time.monotonic() - started)
            else:
                print(line, end='', flush=True)
    return ninja.returncode


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--preset', default='release')
    parser.add_argument('--configure', action='store_true', help='run CMake even if the build directory exists')
    parser.add_argument('targets', nargs='+')
    options = parser.parse_args()
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    folder = ROOT / 'build' / options.preset
    with lock(folder):
        job_count = jobs(folder)
        if (options.configure or not (folder / 'build.ninja').exists()) and configure(options.preset) != 0:
            return 1
        return run_ninja(folder, options.targets, job_count)


if __name__ == '__main__':
    sys.exit(main())
