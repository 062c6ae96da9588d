""".ci/run with real pytest and a fake `make`. tools/dev/ci_plan_test.py has generated runs of its schedule."""

import csv
import signal
import sys

import pytest
from fixtures import eventually

HANGS = 'trap "touch cleaned; echo FAILED by the stop" EXIT; sleep 600 & touch started; wait'


@pytest.fixture
def ci(checkout):
    """A checkout whose only required tier is oracle/sample. The file `late` moves the clock to the time limit."""
    checkout.script('bin/git', 'echo false')
    checkout.script('tools/dev/fetch_jars.sh', 'true')
    checkout.script('tests/run', f'exec "{sys.executable}" -m pytest --basetemp "temporary$$" "$@"')
    with (checkout.path / 'tools/dev/ci_plan.py').open('a') as plan:
        plan.write(
            "REQUIRED = ['oracle/sample']\nimport os, time\n"
            "time.monotonic = lambda real=time.monotonic: real() + 75 * 60 * os.path.exists('late')\n"
        )
    add_tier(checkout, 'oracle/sample')
    set_targets(checkout)
    return checkout


def add_tier(ci, name, text='', markers=''):
    ci.script(f'tests/{name}/run', f'echo {name} >>ran\n{text}', f'no_shards, {markers}')


def set_targets(ci, **targets):
    cases = ''.join(f'{target}) {command};;\n' for target, command in targets.items())
    ci.script('bin/make', f'case $2 in\n{cases} test|lint) echo "2 passed, 0 failed, 0 skipped";; esac')


def finish(run):
    output, _ = run.communicate()
    return run.returncode, output.splitlines()


def test_each_test_runs_once_after_its_build_and_has_its_times(ci):
    set_targets(ci, test='tests/run --no-build -m smoke')
    for marker in ('smoke', 'short', 'long', 'alone'):
        add_tier(ci, f'node/{marker}', markers=marker)
    add_tier(ci, 'node/built', 'grep -x its_program builds', 'builds("its_program")')
    status, lines = finish(ci.start('.ci/run'))
    assert (status, lines[-1]) == (0, '7 passed, 0 failed, 0 skipped')
    ran = sorted((ci.path / 'ran').read_text().split())
    assert ran == ['node/alone', 'node/built', 'node/short', 'node/smoke', 'oracle/sample']
    rows = csv.DictReader((ci.path / 'build/release/reports/ci.tsv').read_text().splitlines(), delimiter='\t')
    row = next(row for row in rows if row['job'] == 'node/short')
    assert (row['required'], row['result']) == ('yes', 'passed')
    assert float(row['cpu_seconds']) > 0 and float(row['wall_seconds']) > 0
    assert '\nnode/short\t' in (ci.path / 'build/release/reports/ci/node-short.tsv').read_text()


def test_without_time_only_the_required_tiers_run(ci):
    add_tier(ci, 'node/other', 'false')
    status, lines = finish(ci.start('.ci/run', DOHLE_CI_MINUTES='0'))
    assert (status, lines[-1]) == (0, '5 passed, 0 failed, 0 skipped') and 'NOT RUN, optional: node/other' in lines


@pytest.mark.parametrize('failure', [None, 'in a script', 'in pytest'])
def test_tier_that_is_stopped_for_time_fails_only_if_it_had_failed(ci, failure):
    add_tier(ci, 'node/other/second', ('echo "FAILED  a case"; ' if failure == 'in a script' else '') + HANGS)
    ci.write('tests/node/other/first/test_it.py', f'def test(): assert {failure != "in pytest"}')
    run = ci.start('.ci/run')
    eventually((ci.path / 'started').exists)
    ci.write('late', '')
    status, lines = finish(run)
    assert (ci.path / 'cleaned').exists()
    if failure:
        assert status == 1 and 'FAILED: node/other' in lines
    else:
        assert (status, lines[-1]) == (0, '5 passed, 0 failed, 0 skipped') and 'STOPPED, optional: node/other' in lines


def test_cancelled_run_fails_and_cleans_up(ci):
    add_tier(ci, 'node/other', HANGS)
    run = ci.start('.ci/run')
    eventually((ci.path / 'started').exists)
    run.send_signal(signal.SIGTERM)
    status, lines = finish(run)
    assert (status, lines[-1]) == (1, 'FAILED: the run was cancelled') and (ci.path / 'cleaned').exists()


@pytest.mark.parametrize(('tier', 'expected'), [('oracle/sample', 1), ('node/other', 0)])
def test_only_an_optional_tier_may_be_impossible_on_the_machine(ci, tier, expected):
    add_tier(ci, tier, 'echo "SKIPPED: needs root"; exit 77')
    status, lines = finish(ci.start('.ci/run'))
    assert status == expected and f'{5 - expected} passed, {expected} failed, 1 skipped' in lines


def test_required_tier_without_tests_fails(ci):
    add_tier(ci, 'oracle/sample', markers='long')
    add_tier(ci, 'node/other')
    status, lines = finish(ci.start('.ci/run', DOHLE_CI_MINUTES='0'))
    assert status == 1 and 'FAILED: oracle/sample' in lines


@pytest.mark.parametrize('target', ['lint-packages', 'build', 'test', 'lint'])
def test_failure_of_any_target_fails_the_run_and_comes_last(ci, target):
    set_targets(ci, **{target: 'seq 100; echo the cause; exit 2'})
    status, lines = finish(ci.start('.ci/run'))
    assert (status, lines[-1]) == (1, 'the cause')


def test_summary_has_the_cpu_times_and_repeats_the_failed_test(ci):
    add_tier(ci, 'builds/sample', 'echo its log; echo "7 passed, 1 failed, 0 skipped"')
    status, lines = finish(ci.start('.ci/run'))
    explanation = lines.index('FAILED: builds/sample')
    assert status == 1 and 'its log' in lines[explanation:]
    assert 'builds/sample ' in lines[explanation - 3] and lines[explanation - 1] == '5 passed, 1 failed, 0 skipped'
