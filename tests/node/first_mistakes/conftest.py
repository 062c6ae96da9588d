import contextlib

import pytest

from .installation import FORMAT, START, Installation


@pytest.fixture
def dohle(tmp_path, shards):
    with contextlib.closing(Installation(tmp_path, shards)) as installation:
        yield installation


@pytest.fixture
def running(dohle):
    """An installation whose node serves."""
    for line in (FORMAT, START, 'bin/kafka-topics.sh --bootstrap-server localhost:9092 --list'):
        dohle.run(line).succeeds()
    return dohle
