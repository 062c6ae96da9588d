"""The jobs of the release gate that have passed. A record belongs to one state of the code, which excludes the documentation."""

import hashlib
import json
import os
import pathlib
import re
import stat
import subprocess
import sys
from collections.abc import Mapping

# The records are committed, so that the gate can continue on another machine.
RECORDS = pathlib.Path('docs/development/gate')
# Outside build/, so that they survive `make clean`.
LOGS = pathlib.Path('.cache/gate')
DOCUMENTATION = re.compile(r'docs/.*|.*\.md')
# Variables that can shorten a tier, select some of its cases or replace a program. An unknown DOHLE_* counts as one.
SETTINGS = re.compile(
    r'DOHLE|(DOHLE|GTEST)_\w+|PYTEST_(ADDOPTS|PLUGINS)|(\w+_)?SEEDS?|RELEASES|MODULE|CASES|ROUNDS|STREAMS_RECORD'
)
# These only say where a cache or another project's server is.
LOCATIONS = {'DOHLE_CCACHE', 'DOHLE_MINIO', 'DOHLE_MYSQL'}


def overriding_variables(environment: Mapping[str, str]) -> list[str]:
    return sorted(
        name for name, value in environment.items() if value and SETTINGS.fullmatch(name) and name not in LOCATIONS
    )


def modification_time(file: str) -> int | None:
    return os.lstat(file).st_mtime_ns if os.path.lexists(file) else None


class Code:
    """The files that Git does not ignore, as they are now, whether they are committed or not."""

    def __init__(self) -> None:
        if not os.path.exists('.git'):
            sys.exit('The release gate needs a Git checkout.')
        listing = subprocess.check_output(['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard'])
        files = [file for file in sorted(set(os.fsdecode(listing).split('\0'))) if os.path.lexists(file)]
        self.times = {file: modification_time(file) for file in files if not DOCUMENTATION.fullmatch(file)}
        digest = hashlib.sha256()
        for file in self.times:
            content = os.fsencode(os.readlink(file)) if os.path.islink(file) else pathlib.Path(file).read_bytes()
            digest.update(repr((file, os.lstat(file).st_mode & stat.S_IXUSR, len(content))).encode() + content)
        self.id = digest.hexdigest()[:16]

    def changed_file(self) -> str | None:
        """Also finds an edit that was undone, which a build may have seen."""
        return next((file for file, time in self.times.items() if modification_time(file) != time), None)


class Record:
    """What one part has passed on `code`. Each change is written at once, so that a killed run can be resumed."""

    def __init__(self, code: Code, part: str) -> None:
        self.code = code
        name = part.removeprefix('gate/')
        self.logs = LOGS / name
        self.path = RECORDS / f'{name}.json'
        try:
            stored = json.loads(self.path.read_text()) if self.path.exists() else {}
        except ValueError as error:
            sys.exit(f'{self.path} is damaged ({error}): remove it to run {part} again.')
        if stored.get('code') != code.id:
            stored = {}
        self.passed: list[str] = stored.get('passed', [])
        self.failed: list[str] = stored.get('failed', [])
        self.is_complete: bool = stored.get('is_complete', False)
        self.seconds: float = stored.get('seconds', 0)

    def add(self, job: str) -> None:
        self.passed = sorted({*self.passed, job})
        self.write()

    def add_failure(self, job: str, output: str) -> None:
        """Its entry and its output stay if the job passes later, since the fault may be sporadic."""
        self.failed.append(job)
        self.logs.mkdir(parents=True, exist_ok=True)
        (self.logs / f'failure-{len(self.failed)}.log').write_text(output)
        self.write()

    def end_run(self, has_passed: bool, seconds: float) -> None:
        self.is_complete, self.seconds = has_passed, self.seconds + seconds
        self.write()

    def write(self) -> None:
        RECORDS.mkdir(parents=True, exist_ok=True)
        new = self.path.with_suffix('.new')
        state = {'code': self.code.id, 'is_complete': self.is_complete, 'seconds': round(self.seconds)}
        new.write_text(json.dumps({**state, 'failed': self.failed, 'passed': self.passed}) + '\n')
        new.replace(self.path)


def table(records: Mapping[str, Record]) -> list[str]:
    lines = [f'{"Part":<18} {"Result":<12} Minutes  Jobs that have failed'] + [
        f'{part:<18} {"passed" if record.is_complete else "not passed":<12} {record.seconds / 60:<8.0f} '
        + ' '.join(record.failed)
        for part, record in records.items()
    ]
    has_passed = all(record.is_complete for record in records.values())
    has_failures = any(record.failed for record in records.values())
    repeats = ', but only after failures, whose causes must be known before a release' if has_failures else ''
    verdict = f'passed on this code{repeats}' if has_passed else 'NOT passed on this code'
    return [
        *lines,
        f'The gate has {verdict}. See {RECORDS}, and the logs in {LOGS}.',
    ]
