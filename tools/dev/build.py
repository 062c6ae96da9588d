#!/usr/bin/env python3
"""Builds targets of the release preset, with no more compilers at once than the memory allows: build.py TARGET...

JOBS in the environment sets their number.
"""
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
MIB = 1 << 20
# Above the peak of the largest batch.
MEMORY_PER_JOB = 1536 * MIB
FIRST_BUILD_MINUTES_ON_TWO_CORES = 12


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
        sys.exit(f'The compiler needs {MEMORY_PER_JOB // MIB} MiB of memory and only {memory // MIB} MiB are available: '
                 'close other programs or add memory or swap, or try anyway with JOBS=1.')
    return max(1, min(cores, memory // MEMORY_PER_JOB))


def is_first_build(folder: pathlib.Path) -> bool:
    return not (folder / 'dohle').exists()


def jobs(folder: pathlib.Path) -> int:
    given = os.environ.get('JOBS', '').strip()
    if given and not (given.isdigit() and int(given) > 0):
        sys.exit(f'JOBS is "{given}": set it to the number of compilers to run at once, such as JOBS=2.')
    return int(given) if given else jobs_for(len(os.sched_getaffinity(0)), available_memory(), is_first_build(folder))


def command(folder: pathlib.Path, targets: list[str], job_count: int) -> list[str]:
    return ['cmake', '--build', str(folder), '-j', str(job_count), '--target', *targets]


def first_build_notice(job_count: int) -> str:
    minutes = max(2, round(FIRST_BUILD_MINUTES_ON_TWO_CORES * 2 / job_count))
    return (f'The first build takes about {minutes} minutes with {job_count} compiler{"s" * (job_count > 1)} at once. '
            'Later builds compile only what has changed.')


def main() -> int:
    folder = ROOT / 'build' / 'release'
    job_count = jobs(folder)
    if is_first_build(folder):
        print(first_build_notice(job_count), flush=True)
    if not (folder / 'build.ninja').exists() and subprocess.run(['cmake', '--preset', 'release', '--log-level=warning'], cwd=ROOT, check=False).returncode:
        return 1
    os.execvpe('cmake', command(folder, sys.argv[1:], job_count), {'NINJA_STATUS': '[%f/%t steps, %e s] ', **os.environ})


if __name__ == '__main__':
    sys.exit(main())
