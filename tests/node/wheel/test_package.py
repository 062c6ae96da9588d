"""The installed package: its command, its plug-in, its manual page, and the other ways to install it."""

import importlib.metadata
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tarfile

import dohle
import pytest

CHECKOUT = pathlib.Path(__file__).resolve().parents[3]
COMMAND = pathlib.Path(sys.prefix, 'bin/dohle')


def test_the_wheel_is_typed_and_for_one_platform():
    wheel = importlib.metadata.distribution('dohle')
    assert f'Tag: py3-none-linux_{platform.machine()}' in wheel.read_text('WHEEL')
    assert {'py.typed', 'LICENSE', 'THIRD-PARTY.txt'} <= {file.name for file in wheel.files}
    assert subprocess.check_output([COMMAND, '--version'], text=True).split()[1] == wheel.version


def test_a_node_loads_only_the_wheels_libraries(dohle_broker):
    code = re.findall(r' r-xp .*? (/.*)', pathlib.Path(f'/proc/{dohle_broker.nodes[0].pid}/maps').read_text())
    assert code and all(pathlib.Path(path).is_relative_to(pathlib.Path(sys.prefix).resolve()) for path in code)


def test_a_variable_selects_the_program(monkeypatch):
    monkeypatch.setenv('DOHLE_BINARY', 'echo')
    assert subprocess.check_output([COMMAND, 'a  b']) == b'a  b\n'
    monkeypatch.setenv('DOHLE_BINARY', str(COMMAND))
    subprocess.run([COMMAND, '--version'], check=True, timeout=120)
    monkeypatch.setenv('DOHLE_BINARY', 'absent/dohle')
    with pytest.raises(dohle.Error, match='DOHLE_BINARY is absent/dohle'):
        dohle.Broker().start()


def test_the_manuals_examples_pass(pytester):
    pytester.makepyfile('\n'.join(re.findall(r'(?s)```python\n(.*?)```', (CHECKOUT / 'docs/PYTHON.md').read_text())))
    pytester.runpytest_subprocess('--strict-markers').assert_outcomes(passed=4)


def test_the_report_of_each_failure_has_the_nodes_log(pytester):
    pytester.makepyfile("""
        import dohle, pytest
        pytestmark = pytest.mark.dohle(shards=2, log_dirs=2)

        @pytest.mark.dohle(shards=3)
        def test_the_closest_marker_wins(dohle_broker):
            assert (dohle_broker.shards, dohle_broker.log_dirs) == (3, 2)

        def test_fixture(dohle_broker):
            assert False

        def test_context_manager():
            with dohle.Broker():
                assert False

        @pytest.fixture(scope='module')
        def shared():
            with dohle.Broker() as broker:
                yield broker

        def test_own_fixture(shared):
            assert False
    """)
    result = pytester.runpytest_subprocess('-rN')
    result.assert_outcomes(passed=1, failed=3)
    assert len(re.findall(r'Log of node-0 \(running\).*\n.*\d\d:\d\d:\d\d', result.stdout.str())) == 3


def test_pip_installs_from_a_git_url(tmp_path, monkeypatch):
    """With a small tarball, because `run` has already packed the real one."""
    source = tmp_path / 'source'
    source.mkdir()
    subprocess.run(
        [
            'cp',
            '-r',
            '--parents',
            'pyproject.toml',
            '.gitignore',
            'python',
            'packaging/wheel',
            'include',
            'docs/PYTHON.md',
            source,
        ],
        cwd=CHECKOUT,
        check=True,
    )
    for arguments in (['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'Test']):
        subprocess.run(
            ['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', *arguments], cwd=source, check=True
        )
    tarball = tmp_path / f'dohle-{importlib.metadata.version("dohle")}-linux-{platform.machine()}.tar.gz'
    with tarfile.open(tarball, 'w:gz', dereference=True) as archive:
        for name in ('bin/dohle', 'lib/dohle', 'THIRD-PARTY.txt'):
            archive.add(shutil.which('echo'), f'dohle/{name}')
    monkeypatch.setenv('DOHLE_TARBALL', str(tarball))
    subprocess.run([sys.executable, '-m', 'pip', 'install', '--target', tmp_path, f'git+{source.as_uri()}'], check=True)
    assert subprocess.check_output([sys.executable, '-m', 'dohle', 'installed'], cwd=tmp_path) == b'installed\n'
