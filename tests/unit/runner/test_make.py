"""`make test`, `make check` and the release gate, with real pytest and fake tiers."""

import re
import sys

import pytest
from fixtures import ROOT

COMMIT = 'git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test'
# The jobs of a part run in turn, and evaluate $ON_<job>.
FAKE_GATE = """
def fake(*names):
    jobs = [Job(name, ['./job', name], 'release', ['build']) for name in names]
    return Plan([Job('build', ['tools/dev/build.py', 'dohle'], 'release'), *jobs])
GATE = {'gate/first': fake('a', 'b'), 'gate/second': fake('c', 'd', 'e')}
PLANS |= GATE
"""
GATE = 'make check LIST=gate'
ALL_JOBS = list('abcde')


@pytest.fixture
def shell(checkout):
    """Runs a line, and returns its status, its output and the tiers or jobs that ran."""
    checkout.write('Makefile', (ROOT / 'Makefile').read_text())
    checkout.write('.gitignore', (ROOT / '.gitignore').read_text() + '/ran\n/builds\n/temporary*\n')
    checkout.script('job', 'echo $1 >>ran; action=ON_$1; eval "${!action}"')
    checkout.script('tools/dev/packages.sh', 'true')
    checkout.script('tools/dev/fetch_jars.sh', 'true')
    checkout.script('tests/run', f'exec "{sys.executable}" -m pytest --basetemp "temporary$$" "$@"')
    with (checkout.path / 'tools/dev/ci_plan.py').open('a') as plan:
        plan.write(FAKE_GATE)

    def run(line):
        checkout.write('ran', '')
        process = checkout.start('setsid', '--wait', 'env', '--default-signal=INT,HUP', 'sh', '-c', line)
        output, _ = process.communicate()
        return process.returncode, output, (checkout.path / 'ran').read_text().split()

    assert run(f'git init -q && {COMMIT}')[0] == 0
    return run


def test_each_list_runs_the_tiers_with_its_markers(checkout, shell):
    markers = {'node/a': 'smoke', 'node/b': 'short', 'node/c': 'long, alone', 'node/d': 'asan'}
    for tier, marker in markers.items():
        checkout.script(
            f'tests/{tier}/run', f'echo {tier}:$(basename "$(dirname "$DOHLE")") >>ran', f'no_shards, {marker}'
        )
    status, output, ran = shell('make test WORKERS=0')
    assert (status, ran) == (0, ['node/a:release']) and output.endswith('make check\n')
    for name, expected in {
        'short': ['node/a:release', 'node/b:release'],
        'extra': ['node/c:release'],
        'asan': ['node/d:asan'],
    }.items():
        status, output, ran = shell(f'make check LIST={name} WORKERS=0')
        assert (status, sorted(ran)) == (0, expected), output


@pytest.mark.parametrize('interruption', ['kill -INT $PPID', 'kill -TERM $PPID', 'kill -HUP $PPID'])
def test_gate_resumes_after_a_failure_and_an_interruption(checkout, shell, interruption):
    status, _, ran = shell(
        f"ON_a='echo lost records; false' ON_d='{interruption}; exec flock .cache/job sleep 600' {GATE}"
    )
    assert shell('flock --timeout 30 .cache/job true')[0] == 0, 'the job is still running'
    assert status != 0 and ran == ['a', 'b', 'c', 'd']
    assert shell('make check LIST=gate-status')[0] != 0
    checkout.write('builds', '')
    status, output, ran = shell(GATE)
    assert (status, ran) == (0, ['a', 'd', 'e']) and 'passed on this code, but only after failures' in output
    assert re.search(r'(?m)^gate/first +passed +\d+ +a$', output)
    assert (checkout.path / '.cache/gate/first/failure-1.log').read_text() == 'lost records\n'
    assert (checkout.path / 'builds').read_text().split() == ['dohle', 'dohle']


def test_record_survives_only_changes_of_documentation(shell):
    assert shell(GATE)[::2] == (0, ALL_JOBS)
    documentation = 'echo text | tee docs/speed.svg README.md tests/README.md'
    assert shell(f'{documentation} && {COMMIT} && git clean -qfdx -e ran && make check LIST=gate-status && {GATE}')[
        ::2
    ] == (
        0,
        [],
    )
    for change in ('echo >>pyproject.toml', 'touch new.cc', 'chmod -x .ci/run', 'rm .ci/run'):
        assert shell(f'{change}; make check LIST=gate-status')[0] != 0, change
        assert shell('git checkout -q . && git clean -qf && make check LIST=gate-status')[0] == 0, change
    assert shell(f'echo >>pyproject.toml && {COMMIT} && {GATE}')[::2] == (0, ALL_JOBS)


@pytest.mark.parametrize(
    ('action', 'passes'),
    [
        ('echo "SKIPPED [1] tests/node/a: needs root"; exit 5', False),
        ('echo "SKIPPED in tests/node/a/run: needs root"; echo 1 passed, 0 failed, 1 skipped', False),
        ('echo 1 passed, 0 failed, 1 skipped', False),
        ('echo >>pyproject.toml; git checkout pyproject.toml', False),
        ('echo "SKIPPED in tests/unit/modules/test_ctest.py: one shard"; echo 1 passed, 0 failed, 1 skipped', True),
        ('echo text >README.md', True),
    ],
)
def test_skip_or_edit_during_a_job_is_not_a_pass(shell, action, passes):
    status, output, ran = shell(f"ON_b='{action}' make check LIST=gate/first")
    assert (status == 0, ran) == (passes, ['a', 'b']) and 'The gate has NOT passed' in output
    assert shell('make check LIST=gate/first')[::2] == (0, [] if passes else ['b'])


@pytest.mark.parametrize('variable', ['DOHLE_BINARY', 'DOHLE_SOAK_SECONDS', 'PYTEST_ADDOPTS', 'MODULE'])
def test_gate_rejects_variables_that_change_the_tests(shell, variable):
    status, output, ran = shell(f'{GATE} {variable}=1 DOHLE_CCACHE=cache')
    assert status != 0 and ran == [] and re.search(f'(?m)unset them: {variable}$', output)


def test_only_one_list_runs_in_a_checkout(shell):
    status, output, ran = shell(f'ON_a="{GATE}" make check LIST=gate/first')
    assert status != 0 and ran == ['a', 'b'] and 'Another list of tests is running' in output
