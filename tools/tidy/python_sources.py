"""Python as two programs of others see it: ruff reads all of it, and mypy checks the types of what is no test."""
import pathlib
import re
import subprocess

from .new_files import new_files
from .repository import Finding, Repository, is_test

ROOT = pathlib.Path(__file__).resolve().parents[2]
REQUIREMENTS = pathlib.Path(__file__).with_name('requirements.txt')
MYPY_SETTINGS = pathlib.Path(__file__).with_name('mypy.ini')
PLACE = re.compile(r'([^:]+):(\d+):(?:\d+:)? (.*)')


def _findings(repository: Repository, rule: str, command: list[str], paths: list[str]) -> list[Finding]:
    if not paths:
        return []
    ran = subprocess.run(command + paths, cwd=repository.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if ran.returncode == 0:
        return []
    found = [Finding(match[1], int(match[2]), rule, match[3]) for match in map(PLACE.match, ran.stdout.splitlines()) if match]
    return found or [Finding(paths[0], 1, rule, f'{command[2]} failed: {ran.stdout.strip()}')]


def _sources(repository: Repository) -> tuple[list[str], list[str]]:
    """The new files, to which all rules apply, and the older ones."""
    programs = [path for path in repository.paths if '.' not in path.rpartition('/')[2] and repository.text(path).startswith('#!/usr/bin/env python')]
    paths = {*repository.python, *programs}
    new = paths.intersection(new_files(repository) or [])
    return sorted(new), sorted(paths - new)


def _tool(repository: Repository, rule: str, arguments: list[str], paths: list[str]) -> list[Finding]:
    venv = subprocess.run([ROOT / 'tests/compat/python/venv.sh', 'lint-python', REQUIREMENTS], stdout=subprocess.PIPE, text=True, check=False)
    if venv.returncode != 0:
        return [Finding('tools/tidy/requirements.txt', 1, rule, f'{arguments[0]} could not be installed; see build/lint-python.log')]
    return _findings(repository, rule, [venv.stdout.strip(), '-m', *arguments], paths)


def _ruff(repository: Repository, rule: str, arguments: list[str], paths: list[str]) -> list[Finding]:
    options = ['--no-cache', '--quiet', '--output-format=concise', f'--config={ROOT}/pyproject.toml']
    return _tool(repository, rule, ['ruff', *arguments, *options], paths)


def check_names(repository: Repository) -> list[Finding]:
    new, old = _sources(repository)
    return _ruff(repository, 'python', ['check'], new) + _ruff(repository, 'python', ['check', '--select=F'], old)


def check_format(repository: Repository) -> list[Finding]:
    return _ruff(repository, 'format', ['format', '--check'], _sources(repository)[0])


def reformat(repository: Repository) -> int:
    findings = _ruff(repository, 'format', ['format'], _sources(repository)[0])
    for finding in findings:
        print(finding)
    return 1 if findings else 0


def check_types(repository: Repository) -> list[Finding]:
    return _tool(repository, 'types', ['mypy', '--config-file', str(MYPY_SETTINGS)], [path for path in repository.python if not is_test(path)])
