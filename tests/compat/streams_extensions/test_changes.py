"""The cases of changes.cc: changed topologies, lost topics and offsets, classic groups and topic patterns."""

from pathlib import Path

import dohle
import pytest
from fixtures.kafka import QUICK_GROUPS, apache_kafka

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

NO_AUTO_CREATION = {'auto.create.topics.enable': 'false'}
QUICK_CLEANING = {'log.cleaner.backoff.ms': 200, 'log.retention.check.interval.ms': 200, 'log.initial.task.delay.ms': 0}


@pytest.fixture
def run_changes(library, tmp_path, record_property):
    program = library.compile(Path(__file__).with_name('changes.cc'))
    return lambda broker, *arguments: record_property(
        'cases', library.run_cases(program, broker.bootstrap_servers, tmp_path, *arguments)
    )


@pytest.mark.parametrize('arguments', ['streams', 'classic', 'streams cleaning'])
def test_on_dohle(run_changes, shards, arguments):
    with dohle.Broker(shards=shards, settings=QUICK_GROUPS | QUICK_CLEANING | NO_AUTO_CREATION) as broker:
        run_changes(broker, *arguments.split())


def test_on_kafka(run_changes, kafka):
    run_changes(kafka, 'streams')


def test_on_kafka_3_9(run_changes):
    with apache_kafka('3.9.1', NO_AUTO_CREATION) as kafka:
        run_changes(kafka, 'classic')
