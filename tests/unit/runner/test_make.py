"""The Makefile's test targets and `make release-check`, with fake tiers."""

import re
import sys

import pytest
from fixtures import ROOT

MAKEFILE = (ROOT / 'Makefile').read_text()
TIERS = ['ci', *sorted(re.findall(r'^long_(\w+) *=', MAKEFILE, re.MULTILINE))]
COMMIT = 'git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test'


@pytest.fixture
def shell(checkout):
    """Runs a line, and returns its status, its output and the tiers that ran. A release tier evaluates $ON_<tier>."""
    checkout.write('Makefile', re.sub(r'(?m)^long_(\w+) *=.*', r'long_\1 = ./tier \1', MAKEFILE))
    checkout.write('.gitignore', (ROOT / '.gitignore').read_text() + '/ran\n/builds\n')
    checkout.script('tier', 'echo $1 >>ran; action=ON_$1; eval "${!action}"')
    checkout.script('.ci/run', '[ "$DOHLE_CI_MINUTES" -gt 600 ] && ./tier ci')
    checkout.script('tools/dev/packages.sh', 'true')
    checkout.script('tests/run', f'exec "{sys.executable}" -m pytest --basetemp temporary "$@"')

    def run(line):
        checkout.write('ran', '')
        process = checkout.start('setsid', '--wait', 'env', '--default-signal=INT,HUP', 'sh', '-c', line)
        output, _ = process.communicate()
        return process.returncode, output, (checkout.path / 'ran').read_text().split()

    assert run(f'git init -q && {COMMIT}')[0] == 0
    return run


def test_make_test_names_test_all_which_includes_it(checkout, shell):
    markers = {'node/a': 'smoke', 'node/b': 'short', 'scenarios/c': 'short', 'unit/d': 'interop'}
    for tier, marker in markers.items():
        checkout.script(f'tests/{tier}/run', f'echo {tier} >>ran', marker)
    status, output, ran = shell('make test WORKERS=0')
    assert (status, ran) == (0, ['node/a']) and output.endswith('make test-all\n')
    status, _, ran = shell('make test-all WORKERS=0')
    assert (status, ran) == (0, ['node/a', 'node/b', 'scenarios/c'])


@pytest.mark.parametrize('interruption', ['kill -INT -$$', 'kill -TERM $$', 'kill -HUP -$$'])
def test_release_check_resumes_after_a_failure_and_an_interruption(shell, interruption):
    interrupted = f'{interruption}; exec flock .cache/tier sleep 600'
    status, _, ran = shell(f'exec make release-check ON_{TIERS[1]}=false ON_{TIERS[3]}="{interrupted}"')
    assert shell('flock --timeout 30 .cache/tier true')[0] == 0, 'the tier is still running'
    assert status != 0 and ran == TIERS[:4]
    status, output, ran = shell('make release-check')
    assert (status, ran) == (0, [TIERS[1], *TIERS[3:]]) and 'All tiers have passed' in output
    commit = shell('git rev-parse HEAD')[1][:8]
    status, output, ran = shell(f'{COMMIT} && make clean release-status')
    assert (status, ran) == (0, []) and re.findall(rf'(?m)^(\w+) +{commit} ', output) == TIERS
    assert shell('make release-check')[2] == TIERS


def test_only_another_tier_can_run_at_the_same_time(shell):
    _, output, ran = shell('make release-check TIER=soak ON_soak="make release-check TIER=seeds"')
    assert ran == ['soak', 'seeds'] and re.findall(r'(?m)^(\w+) .* passed on', output) == ['seeds', 'soak']
    _, output, ran = shell('make release-check TIER=soak ON_soak="make release-check TIER=soak"')
    assert ran == ['soak'] and 'soak: FAILED' in output


@pytest.mark.parametrize(
    ('line', 'note'),
    [
        ('touch new.cc; make', 'uncommitted changes'),
        ('make ON_seeds="echo >>pyproject.toml; git checkout pyproject.toml"', 'changed during the run'),
        (f'make ON_seeds="{COMMIT}"', 'changed during the run'),
        ('make ON_seeds="echo 1 passed, 0 failed, 1 skipped"', 'skips'),
        ('DOHLE_BINARY=other make', 'DOHLE_BINARY=other'),
        ('make DOHLE_SEEDS=3', 'DOHLE_SEEDS=3'),
        ('make --ignore-errors ON_seeds=false', 'FAILED'),
    ],
)
def test_incomplete_run_is_not_a_pass_of_the_commit(shell, line, note):
    _, output, ran = shell(f'{line} release-check TIER=seeds')
    assert ran == ['seeds'] and re.search(rf'(?m)^seeds +never .*{note}', output) and 'Error 1' in output
