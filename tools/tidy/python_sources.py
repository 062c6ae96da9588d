"""Python as two programs of others see it: pyflakes reads all of it, and mypy checks the types of what is no test."""
import pathlib
import re
import shutil
import subprocess

from .repository import Finding, Repository, is_test

MYPY_SETTINGS = pathlib.Path(__file__).with_name('mypy.ini')
PLACE = re.compile(r'([^:]+):(\d+):(?:\d+:)? (.*)')


def _findings(repository: Repository, rule: str, command: list[str], paths: list[str]) -> list[Finding]:
    if not paths:
        return []
    if shutil.which(command[0]) is None:
        return [Finding(paths[0], 1, rule, f'{command[0]} is not installed; `make lint-packages` installs it')]
    ran = subprocess.run(command + paths, cwd=repository.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if ran.returncode == 0:
        return []
    found = [Finding(match[1], int(match[2]), rule, match[3]) for match in map(PLACE.match, ran.stdout.splitlines()) if match]
    return found or [Finding(paths[0], 1, rule, f'{command[0]} failed: {ran.stdout.strip()}')]


def check_names(repository: Repository) -> list[Finding]:
    programs = [path for path in repository.paths if '.' not in path.rpartition('/')[2] and repository.text(path).startswith('#!/usr/bin/env python')]
    return _findings(repository, 'python', ['pyflakes3'], repository.python + programs)


def check_types(repository: Repository) -> list[Finding]:
    return _findings(repository, 'types', ['mypy', '--config-file', str(MYPY_SETTINGS)], [path for path in repository.python if not is_test(path)])
