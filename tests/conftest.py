"""Loads the plug-ins in runner/ and the fixtures in fixtures/. See docs/development/TESTING.md."""

from pathlib import Path

import pytest

pytest.register_assert_rewrite('deployment', 'fixtures', 'runner')
pytest_plugins = [
    'dohle.pytest_plugin',
    *(
        f'{package}.{path.stem}'
        for package in ('runner', 'fixtures')
        for path in sorted(Path(__file__).with_name(package).glob('[!_]*.py'))
    ),
]

# These take hours, and run only when their folder is named.
collect_ignore = ['arm64', 'distributions', 'pods', 'soak', 'upgrade']
# The `run` script of this folder runs them against the installed wheel.
collect_ignore_glob = ['node/wheel/*.py']
