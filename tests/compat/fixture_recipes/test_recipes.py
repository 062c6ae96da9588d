"""The fixtures in examples/fixtures, each under its own test runner."""

import os
import shutil

import pytest
from fixtures import ROOT
from fixtures.programs import JAVA, conda, jars, kafkajs_modules

RECIPES = ROOT / 'examples/fixtures'


@pytest.fixture
def run(sandbox):
    """Runs a test runner, and checks that it leaves no data directory."""
    sandbox.timeout_s = 900

    def run(command, cwd, **variables):
        output = sandbox.run(command, cwd=cwd, env={**os.environ, 'TMPDIR': sandbox.directory, **variables})
        assert not list(sandbox.directory.glob('dohle-dev-*'))
        return output

    return run


@pytest.mark.requires('java', 'javac', 'mvn')
def test_junit(run, tmp_path):
    class_path = f'{jars("junit")}/*:{jars()}/*:{tmp_path}'
    run(['javac', '-proc:none', '-cp', class_path, '-d', tmp_path, 'Dohle.java', 'OrdersTest.java'], RECIPES / 'junit')
    launcher = [*JAVA, '-cp', class_path, 'org.junit.platform.console.ConsoleLauncher']
    assert ' 1 tests successful' in run([*launcher, 'execute', '--select-class', 'OrdersTest'], tmp_path)


@pytest.mark.long  # The first run compiles Go's standard library.
def test_go(run):
    go = shutil.which('go') or conda('go', 'go') / 'bin/go'
    assert '--- PASS: TestStoresAnOrder' in run([go, 'test', '-v', '-count=1'], RECIPES / 'go', CGO_ENABLED='0')


@pytest.mark.requires('node', 'npm')
def test_node(run):
    assert ' pass 1\n' in run(['node', '--test', 'orders.test.js'], RECIPES / 'node', NODE_PATH=kafkajs_modules())
