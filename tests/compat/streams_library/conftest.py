import functools
from pathlib import Path

import dohle
import pytest

from .applications import BROKER_SETTINGS, Applications

EXAMPLES = 'usr/share/doc/dohle/examples/streams'


@pytest.fixture(scope='session')
def compiled(library):
    """compiled(name) is a program. A source of this folder is built with pkg-config, and an example with find_package."""
    library.shell(
        f'cmake -S {EXAMPLES} -B programs -DCMAKE_PREFIX_PATH="$PWD/usr" -DCMAKE_CXX_COMPILER=g++ -DCMAKE_CXX_FLAGS="-Wall -Wextra -Wpedantic -Werror"'
    )

    @functools.cache
    def program(name):
        if (source := Path(__file__).with_name(f'{name}.cc')).exists():
            return library.compile(source, f'-I {EXAMPLES}')
        library.shell(f'cmake --build programs --target {name}')
        return library.directory / 'programs' / name

    return program


@pytest.fixture
def apps(compiled, shards):
    with dohle.Broker(
        shards=shards,
        listeners={'PLAINTEXT': 'PLAINTEXT', 'SSL': 'SSL'},
        settings={**BROKER_SETTINGS, 'ssl.client.auth': 'required'},
    ) as broker:
        yield Applications(broker, compiled)
