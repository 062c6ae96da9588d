"""A check that did not run is not a pass, a failure is explained, and no process outlives its test."""

import re
import signal
import subprocess

import pytest
from fixtures import ROOT, eventually
from runner import scripts, tiers

SAMPLE = 'tests/builds/sample/run'
# Each script with its outcome outside CI and in CI.
SCRIPTS = [
    ('true', 'PASSED', 'PASSED'),
    ('false', 'FAILED', 'FAILED'),
    ('kill -KILL $$', 'FAILED', 'FAILED'),
    ('echo "0 passed, 0 failed, 0 skipped"', 'FAILED', 'FAILED'),
    ('echo "1 passed, 2 failed, 0 skipped"', 'FAILED', 'FAILED'),
    ('echo "1 passed, 0 failed, 0 skipped"; exit 1', 'FAILED', 'FAILED'),
    ('echo "FAILED  a case"; echo "SKIPPED: needs root"; exit 77', 'FAILED', 'FAILED'),
    ('echo "SKIPPED: no kcat on this machine"; exit 77', 'SKIPPED', 'FAILED'),
    ('echo "SKIPPED: no java"; echo "3 passed, 0 failed, 1 skipped"', 'PASSED', 'FAILED'),
    ('exit 77', 'SKIPPED', 'FAILED'),
    ('echo "0 passed, 0 failed, 3 skipped"', 'SKIPPED', 'FAILED'),
    ('echo "SKIPPED: neither docker nor podman has an engine here"; exit 77', 'SKIPPED', 'SKIPPED'),
    (
        '[ "$AWS_ENDPOINT_URL_STS $AWS_EC2_METADATA_SERVICE_ENDPOINT $AWS_ROLE_ARN" = "http://127.0.0.1:0 http://127.0.0.1:0 " ]',
        'PASSED',
        'PASSED',
    ),
]
HANGS = 'trap "touch cleaned" EXIT; echo "3 passed, 0 failed, 0 skipped"; sleep 600 & echo $! >pid; touch started; wait'


def has_ended(pid_file):
    return subprocess.run(
        ['ps', '-o', 'state=', pid_file.read_text().strip()], capture_output=True, text=True, check=False
    ).stdout.strip() in ('', 'Z')


@pytest.mark.parametrize('ci', ['', 'true'])
def test_outcome_of_scripts(checkout, ci):
    for number, (script, *_) in enumerate(SCRIPTS):
        checkout.script(f'tests/builds/{number:02}/run', script)
    status, output = checkout.pytest('-v', CI=ci, AWS_ROLE_ARN='of the machine')
    assert re.findall(r'^tests/.* (PASSED|FAILED|SKIPPED)', output, re.MULTILINE) == [
        in_ci if ci else outside for _, outside, in_ci in SCRIPTS
    ]
    assert status == 1


@pytest.mark.parametrize(
    'skipping', ['def test(): fixtures.require("no-such-program")', 'pytest.importorskip("no_such_module")']
)
def test_missing_package_fails_in_ci(checkout, skipping):
    checkout.script(SAMPLE, 'true')
    checkout.write('tests/node/sample/test_it.py', f'import fixtures, pytest\n{skipping}')
    status, output = checkout.pytest(CI='true')
    assert status != 0 and 'CI must run this test' in output


def test_run_in_which_everything_was_skipped_fails(checkout):
    checkout.script(SAMPLE, 'echo "SKIPPED: no java"; exit 77')
    assert checkout.pytest()[0] == pytest.ExitCode.NO_TESTS_COLLECTED


def test_script_that_times_out_fails_and_cleans_up(checkout):
    checkout.script(SAMPLE, HANGS)
    assert checkout.pytest('--timeout', '5')[0] == 1
    assert (checkout.path / 'cleaned').exists()


@pytest.mark.parametrize(('number', 'workers'), [(signal.SIGTERM, '0'), (signal.SIGTERM, '1'), (signal.SIGKILL, '0')])
def test_interrupted_run_fails_and_cleans_up(checkout, number, workers):
    checkout.script(SAMPLE, HANGS)
    run = checkout.start_pytest('-v', '-n', workers)
    eventually((checkout.path / 'started').exists)
    run.send_signal(number)
    output, _ = run.communicate()
    assert run.returncode != 0
    assert (number, workers) != (signal.SIGTERM, '0') or f'UNFINISHED {SAMPLE}' in output
    eventually(lambda: (checkout.path / 'cleaned').exists() and has_ended(checkout.path / 'pid'))


def test_failure_is_reported_with_its_first_and_last_lines_and_leaves_no_process(checkout):
    checkout.script(
        SAMPLE,
        'sleep 600 & echo $! >pid; seq 500; echo "FAILED the case"; echo its cause; seq 500; echo the end; exit 1',
    )
    last_lines = '\n'.join(checkout.pytest()[1].splitlines()[-60:])
    assert all(
        text in last_lines
        for text in (f'FAILED {SAMPLE}', 'FAILED the case\nits cause', 'the end', '0 passed, 1 failed, 0 skipped')
    )
    eventually(lambda: has_ended(checkout.path / 'pid'))


def test_sanitizer_report_fails_only_its_test(checkout):
    checkout.script('tests/builds/first/run', 'eval "$TSAN_OPTIONS"; echo "data race" >"$log_path.123"')
    checkout.script('tests/builds/second/run', 'true')
    status, output = checkout.pytest('--preset', 'tsan')
    assert (
        status == 1
        and 'data race' in output
        and re.findall(r'^ERROR tests/builds/(\w+)', output, re.MULTILINE) == ['first']
    )


def test_workers_start_after_one_build_and_have_their_own_ports(checkout):
    script = '[ -s builds ] && echo "$DOHLE_PORTS" >>ports && echo "2 passed, 0 failed, 0 skipped"'
    checkout.script('tests/scenarios/sample/run', script, 'no_shards, builds("dohle_simulator")')
    checkout.script('tests/compat/sample/run', script, 'builds("security_test")')
    status, output = checkout.pytest('-n', '2')
    assert status == 0 and '6 passed, 0 failed, 0 skipped' in output
    assert (checkout.path / 'builds').read_text() == '--preset release dohle_simulator security_test tier_programs\n'
    assert len(set((checkout.path / 'ports').read_text().splitlines())) == 2


@pytest.mark.parametrize('workers', ['0', '1'])
def test_nothing_is_built_for_a_given_program(checkout, workers):
    checkout.script(SAMPLE, '[ "$DOHLE" = "$PWD/dohle" ]')
    assert checkout.pytest('-n', workers, DOHLE_BINARY='dohle')[0] == 0
    assert not (checkout.path / 'builds').exists()


def test_no_test_runs_after_a_failed_build(checkout):
    checkout.script('tools/dev/build.py', 'echo "the compiler error"; exit 1')
    checkout.script(SAMPLE, 'touch ran')
    status, output = checkout.pytest('-n', '2')
    assert status != 0 and 'the compiler error' in output and not (checkout.path / 'ran').exists()


def test_each_test_is_in_one_suite_and_the_long_tier_has_the_other_shard_count(checkout):
    for tier, markers in {
        'node/start': 'short, shards(1, 4)',
        'console/sample': 'shards(1)',
        'cluster/sample': '',
        'bench/sample': 'long',
    }.items():
        checkout.script(f'tests/{tier}/run', 'true', markers)
    checkout.write(
        'tests/node/start/test_it.py',
        'import pytest\npytestmark = pytest.mark.short\n@pytest.mark.long\n@pytest.mark.shards(1)\ndef test(shards): pass',
    )
    checkout.write(
        'tests/node/conftest.py',
        'def pytest_report_collectionfinish(items):\n'
        '    return [f"{item.nodeid} {mark.name}" for item in items for mark in item.iter_markers()]',
    )
    marked = re.findall(
        r'^tests/(\S+)::test\w*\[shards(\d)\] (short|interop|long|other_shards)$',
        checkout.pytest('--collect-only')[1],
        re.MULTILINE,
    )
    suites = {
        'node/start/run': 'short',
        'node/start/test_it.py': 'long',
        'console/sample/run': 'interop',
        'cluster/sample/run': 'interop',
        'bench/sample/run': 'long',
    }
    others = {
        'node/start/test_it.py': '4',
        'console/sample/run': '4',
        'cluster/sample/run': '1',
        'bench/sample/run': '1',
    }
    assert sorted(marked) == sorted(
        [
            *((file, count, suite) for file, suite in suites.items() for count in '14'),
            *((file, count, 'other_shards') for file, count in others.items()),
        ]
    )


def test_every_listed_tier_exists():
    listed = {
        name for key, names in vars(tiers).items() if key.isupper() and isinstance(names, list | dict) for name in names
    }
    assert [
        name for name in listed if not any(any(ROOT.glob(f'tests/{name}/**/{file}')) for file in ('run', 'test_*.py'))
    ] == []


def suite_of(tier):
    """The suite of the tier's script, or else the first suite in which one of its files runs."""
    folder = ROOT / 'tests' / tier
    files = [[mark.name for mark in scripts.markers_of(path)] for path in folder.glob('run')]
    for path in [] if files else folder.glob('test_*.py'):
        declaration = re.search(r'^pytestmark = (\[[^]]*|.*)', path.read_text(), re.MULTILINE)
        files.append(re.findall(r'mark\.(\w+)', declaration[1]) if declaration else [])
    for suite in ('short', 'smoke'):
        if any(suite in markers for markers in files):
            return suite
    return 'long' if all('long' in markers for markers in files) else 'interop'


def test_manual_has_a_line_for_each_tier():
    manual = (ROOT / 'docs/development/TESTING.md').read_text()
    found = {tiers.tier_of(path) for file in ('run', 'test_*.py') for path in ROOT.glob(f'tests/*/*/{file}')}
    column = {'smoke': ' test ', 'short': ' check ', 'interop': ' ', 'long': ' extra '}
    assert [
        tier
        for tier in found
        if f'| `{tier}` |{column[suite_of(tier)]}|' not in manual and not tier.startswith('bench/')
    ] == []


@pytest.mark.parametrize('workers', ['0', '2'])
def test_missing_prerequisite_is_reported_and_nothing_is_built(checkout, workers):
    checkout.script(SAMPLE, 'true', 'no_shards, requires("sh", "no-such-program")')
    checkout.write(
        'tests/node/sample/test_it.py',
        'import fixtures, pytest\n@pytest.fixture\n@fixtures.requires("no-such-program")\n'
        'def server(): pass\ndef test(server): pass',
    )
    status, output = checkout.pytest('-n', workers, CI='true')
    assert status == 1 and output.count('MISSING: no-such-program is not installed, so 2 of') == 1
    assert 'CI must run this test' in output and not (checkout.path / 'builds').exists()


def test_misspelt_marker_of_a_script_is_an_error(checkout):
    checkout.script(SAMPLE, 'true', 'shrot')
    status, output = checkout.pytest()
    assert status != 0 and 'shrot' in output
