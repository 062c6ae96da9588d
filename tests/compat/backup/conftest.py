import dohle
import pytest

from .site import Backup, Site

# Retention and compaction take effect within a test.
QUICK_LOGS = {'log.retention.check.interval.ms': 200, 'log.cleaner.backoff.ms': 200, 'auto.create.topics.enable': False}


@pytest.fixture
def source(shards):
    with dohle.Broker(shards=shards, settings=QUICK_LOGS) as broker:
        yield Site(broker)


@pytest.fixture
def target(shards):
    with dohle.Broker(shards=shards, settings=QUICK_LOGS) as broker:
        yield Site(broker)


@pytest.fixture
def backup(sandbox):
    return Backup(sandbox, sandbox.directory / 'backup')
