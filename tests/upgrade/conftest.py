"""DOHLE_FROM names the commits to upgrade from. Each is built in build/upgrade/COMMIT, unless DOHLE_OLD names its binary, beside its libraries."""

import os
import subprocess

import pytest
from fixtures import ROOT

RELEASE_1_0 = 'cdfe87b4'
RELEASE_1_1 = 'd5c2adf8'
RELEASE_1_2 = 'bf68623c'
RELEASE_1_3 = 'e7adb116'
# Later releases must open the stored data of these commits. Only nodes of 1.3 share a cluster with this release's.
PROMISED = ['4775288', '9bcd7c80', RELEASE_1_0, RELEASE_1_1, RELEASE_1_2, RELEASE_1_3]
COMMITS = os.environ.get('DOHLE_FROM', '').split() or PROMISED


def includes(commit, ancestor):
    return (
        subprocess.run(['git', 'merge-base', '--is-ancestor', ancestor, commit], cwd=ROOT, check=False).returncode == 0
    )


def from_commits_since(ancestor):
    """Limits a test to the commits that include `ancestor`. Skipping the others would be a failure in CI."""
    commits = [commit for commit in COMMITS if includes(commit, ancestor)]
    return pytest.mark.parametrize('commit', commits, indirect=True)


@pytest.fixture(scope='session', params=COMMITS)
def commit(request):
    return subprocess.check_output(
        ['git', 'rev-parse', '--verify', '--short=10', f'{request.param}^{{commit}}'], cwd=ROOT, text=True
    ).strip()


@pytest.fixture(scope='session')
def old_binary(commit):
    if given := os.environ.get('DOHLE_OLD'):
        if len(COMMITS) != 1:
            pytest.exit('DOHLE_OLD is the binary of one commit: name that commit.')
        if not os.access(given, os.X_OK):
            pytest.exit(f'DOHLE_OLD is not a program: {given}')
        return os.path.abspath(given)

    source = ROOT / 'build/upgrade' / commit
    binary = source / 'build/dev/dohle'  # An optimized build would take three times as long.
    if not binary.exists():
        subprocess.run(['tools/dev/packages.sh', 'tools/dev/debian-packages-upgrade.txt'], cwd=ROOT, check=True)
        source.mkdir(parents=True, exist_ok=True)
        subprocess.run(
            ['tar', '-x'], input=subprocess.check_output(['git', 'archive', commit], cwd=ROOT), cwd=source, check=True
        )
        targets = 'dohle_library dohle_streams_library dohle' if includes(commit, RELEASE_1_3) else 'dohle'
        subprocess.run(
            'cmake --preset dev -DDOHLE_TESTS=OFF && cmake --build build/dev -j "${JOBS:-$(nproc)}" --target '
            + targets,
            shell=True,
            cwd=source,
            check=True,
        )
    return str(binary)
