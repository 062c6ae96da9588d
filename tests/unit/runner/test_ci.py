""".ci/run fails if any phase fails, and its last lines say why."""

import sys

import pytest


def run_ci(checkout, minutes_passed=0, **targets):
    """Runs with a `make` whose targets are the given commands. Returns the status and the last lines."""
    cases = ''.join(f'{target.replace("_", "-")}) {command};;\n' for target, command in targets.items())
    checkout.script(
        'bin/make', f'case $2 in\n{cases} test|lint|test-interop) echo "2 passed, 0 failed, 0 skipped";; esac'
    )
    checkout.script('bin/git', 'echo false')
    run = checkout.start('env', f'SECONDS={minutes_passed * 60}', 'bash', '.ci/run')
    output, _ = run.communicate()
    return run.returncode, output.splitlines()


def test_passing_run_ends_with_the_times(checkout):
    status, lines = run_ci(checkout)
    assert (status, lines[-7]) == (0, '6 passed, 0 failed, 0 skipped')
    assert [line.split()[0] for line in lines[-6:]] == ['packages', 'build', 'test', 'lint', 'interop', 'total']


@pytest.mark.parametrize(('minutes', 'omits'), [(30, False), (45, True)])
def test_only_a_slow_start_omits_tiers_and_names_them(checkout, minutes, omits):
    status, lines = run_ci(checkout, minutes_passed=minutes, test_interop='echo "$3"')
    assert status == 0
    assert next(line for line in lines if line.startswith('WITHOUT=')).startswith('WITHOUT=tests/oracle') == omits
    assert any(line.startswith('NOT RUN') and 'tests/oracle' in line for line in lines) == omits


@pytest.mark.parametrize('target', ['lint_packages', 'build', 'test', 'lint', 'test_interop'])
def test_failure_of_any_phase_fails_the_run_and_comes_last(checkout, target):
    status, lines = run_ci(checkout, **{target: 'seq 100; echo the cause; exit 2'})
    assert (status, lines[-1]) == (1, 'the cause')


def test_summary_has_the_cpu_times_and_repeats_the_failed_test(checkout):
    checkout.script('tests/builds/sample/run', 'echo its log; echo "7 passed, 1 failed, 0 skipped"')
    status, lines = run_ci(checkout, test_interop=f'"{sys.executable}" -m pytest --basetemp temporary; seq 500; exit 2')
    explanation = lines.index('FAILED: interop')
    assert status == 1 and 'its log' in lines[explanation:]
    assert '(builds/sample ' in lines[explanation - 8] and lines[explanation - 7] == '4 passed, 1 failed, 0 skipped'
