"""Collects each executable named `run` as a test. docs/development/TESTING.md has the contract of such a script."""

import ast
import contextlib
import os
import re
import subprocess
import types

import pytest
from fixtures import ROOT

from . import tiers
from .report import is_forbidden_skip

SKIP_STATUS = 77
COUNTS = re.compile(r'^(\d+) passed, (\d+) failed, (\d+) skipped$', re.MULTILINE)
FAILURE = re.compile(r'FAIL|not ok|Failure$|Error: |ERROR: |error: |Assertion|^RED: |NOT CAUGHT')
LAST_LINES = 15
# Ends a script's process group once its input ends, which the kernel ensures when pytest dies. The script has 15 s for its exit trap, in which it stops
# database servers that have left the group. It gets only one SIGTERM, because a second one would end that trap.
WATCHDOG = """
read -r _
kill -TERM "-$1"
for _ in $(seq 150); do kill -0 "$1" || break; sleep 0.1; done
kill -KILL "-$1"
"""


def pytest_addoption(parser):
    parser.getgroup('dohle').addoption(
        '--script-argument', action='append', default=[], help='an argument for the `run` scripts'
    )


def pytest_collect_file(file_path, parent):
    if file_path.name == 'run' and tiers.tier_of(file_path):
        return Script.from_parent(parent, path=file_path)
    return None


class Script(pytest.Module):
    """Presents a script as a module with one test function, so that fixtures and parameters apply to it."""

    def _getobj(self):
        def with_shards(request, reports, shards):
            check_script(request, reports, shards)

        def without_shards(request, reports):
            check_script(request, reports, 1)

        module = types.ModuleType(self.nodeid)
        module.pytestmark = list(markers_of(self.path))
        has_shards = all(mark.name != 'no_shards' for mark in module.pytestmark)
        setattr(module, f'test_{self.path.parent.name}', with_shards if has_shards else without_shards)
        return module


def markers_of(script):
    """Reads lines such as `# pytest: short, shards(1, 4)`."""
    for line in re.findall(r'^# pytest:(.*)', script.read_text(), re.MULTILINE):
        for marker in ast.parse(f'[{line}]', str(script), 'eval').body.elts:
            match marker:
                case ast.Name(name):
                    yield getattr(pytest.mark, name)
                case ast.Call(ast.Name(name), arguments, []):
                    yield getattr(pytest.mark, name)(*map(ast.literal_eval, arguments))
                case _:
                    pytest.fail(f'{script}: {ast.unparse(marker)} is not a marker', pytrace=False)


def check_script(request, reports, shards):
    options = request.config.option
    log = reports / f'{tiers.tier_of(request.path).replace("/", "-")}-{shards}.log'
    inherited = {
        name: value for name, value in os.environ.items() if not name.startswith('PYTEST_') and name != 'DOHLE_BINARY'
    }
    try:
        status = execute(
            [request.path, *options.script_argument],
            {'DOHLE_BENCH': 'small', 'PYTHONUNBUFFERED': '1', **inherited, 'DOHLE_SHARDS': str(shards)},
            log,
            is_shown=options.capture == 'no',
        )
    finally:  # also after a timeout
        output = log.read_text(errors='replace')
        request.node.add_report_section('call', f'excerpt of {os.path.relpath(log)}', excerpt(output))
    request.node.user_properties += judge(status, output)


def execute(command, environment, log, is_shown):
    """Returns the exit status. No process of the command's group remains, however this function or pytest ends."""
    with log.open('wb') as output:
        process = subprocess.Popen(
            command,
            cwd=ROOT,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    watchdog = subprocess.Popen(
        ['sh', '-c', WATCHDOG, 'watchdog', str(process.pid)],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    viewer = (
        subprocess.Popen(['tail', '--lines=+1', '--follow', f'--pid={process.pid}', log])
        if is_shown
        else contextlib.nullcontext()
    )
    with viewer, watchdog:
        try:
            return process.wait()
        finally:
            watchdog.stdin.close()
            process.wait()


def judge(status, output):
    """Fails or skips the test, or returns the properties of a pass. A script that prints no counts is one case."""
    passed, failed, skipped = map(int, (COUNTS.findall(output) or [(1, 0, 0)])[-1])
    failures = re.findall(r'^FAILED +(.*)', output, re.MULTILINE)
    if failed or status not in (0, SKIP_STATUS) or (status == SKIP_STATUS and failures):
        pytest.fail('; '.join(failures[:10]) or f'exit status {status}, {failed} failed cases', pytrace=False)
    reasons = re.findall(r'^\s*SKIPPED: (.*)', output, re.MULTILINE) or ['no reason given'] * (
        skipped > 0 or status == SKIP_STATUS
    )
    for reason in filter(is_forbidden_skip, reasons):
        pytest.skip(reason)
    if status == SKIP_STATUS or (skipped and not passed):
        pytest.skip(reasons[0])
    if not passed:
        pytest.fail('the script ran no case', pytrace=False)
    return [('cases', passed), *(('skipped', reason) for reason in reasons)]


def excerpt(output):
    """The lines after the first failure, the other lines that report one, and the end."""
    lines = output.splitlines()
    body = lines[:-LAST_LINES]
    failures = [at for at, line in enumerate(body) if FAILURE.search(line)]
    shown = sorted({*range(failures[0], min(failures[0] + 30, len(body))), *failures[:20]}) if failures else []
    return '\n'.join(line[:300] for line in [body[at] for at in shown] + lines[-LAST_LINES:])
