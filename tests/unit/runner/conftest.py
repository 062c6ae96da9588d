import os
import shutil
import subprocess
import sys

import pytest
from fixtures import ROOT


class Checkout:
    """A copy of the test infrastructure without any test."""

    def __init__(self, path):
        self.path = path
        for folder in ('.ci', 'python', 'tools/dev', 'tests/deployment', 'tests/fixtures', 'tests/runner'):
            shutil.copytree(ROOT / folder, path / folder)
        for file in ('pyproject.toml', 'tests/conftest.py'):
            shutil.copy2(ROOT / file, path / file)
        self.script('tools/dev/build.py', 'echo "$@" >>builds')

    def write(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text)

    def script(self, name, text, markers='no_shards'):
        self.write(name, f'#!/bin/bash\n# pytest: {markers}\n{text}\n')
        (self.path / name).chmod(0o755)

    def start(self, *command, **variables):
        return subprocess.Popen(
            command,
            cwd=self.path,
            env={'PATH': f'{self.path}/bin:{os.environ["PATH"]}', **variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def start_pytest(self, *arguments, **variables):
        return self.start(sys.executable, '-m', 'pytest', '--basetemp', 'temporary', *arguments, **variables)

    def pytest(self, *arguments, **variables):
        """The exit status and the output."""
        process = self.start_pytest(*arguments, **variables)
        output, _ = process.communicate()
        return process.returncode, output


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)
