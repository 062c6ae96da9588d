"""The health of tasks in the status and the metrics, as their own worker and another one report it."""

import json
import time

import pytest
from fixtures import eventually_equal
from fixtures.connect import Connector

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

DISCARD = {'connector.class': 'FileStreamSink', 'file': '/dev/null', 'task.stall.timeout.ms': 1000}


@pytest.fixture
def add_worker(start_worker, tmp_path):
    """The tests count records, which a task would read again after an expired session."""
    return lambda: start_worker(
        {
            'plugin.path': 'connect-file',
            'program.path': tmp_path,
            'session.timeout.ms': 50_000,
            'consumer.session.timeout.ms': 50_000,
        },
        distributed=True,
    )


@pytest.fixture
def worker(add_worker):
    return add_worker()


@pytest.fixture
def lines(topics):
    """The topic `lines`, with three records."""
    topics['lines'].write({'schema': {'type': 'string'}, 'payload': text} for text in '123')


def program_sink(path, script):
    path.write_text(f'#!/bin/sh\n{script}\n')
    path.chmod(0o755)
    return {'connector.class': 'dohle.ProgramSinkConnector', 'program': str(path)}


def file_source(path):
    return {'connector.class': 'FileStreamSource', 'topic': 'from-file', 'file': str(path)}


@pytest.fixture
def blocked_sink(worker, lines, tmp_path):
    """Its first put outlasts the interval at which lag is measured. The task then holds the second record, and has not read the third."""
    program = program_sink(
        tmp_path / 'block', 'read -r start; echo {}; read -r put; sleep 0.5; echo {}; cat >/dev/null'
    )
    return worker.create(
        'blocked',
        {**program, 'topics': 'lines', 'task.stall.timeout.ms': 1000, 'consumer.override.max.poll.records': 1},
    )


def test_idle_tasks_are_healthy_once_they_have_copied_everything(worker, tmp_path):
    source = worker.create('source', file_source(tmp_path / 'in'))
    source.wait_for('cannot be opened', health='WAITING')
    (tmp_path / 'in').write_text('1\n2\n3\n')
    source.wait_for(health='HEALTHY', records=3, lag_bytes=0)
    worker.create('sink', {**DISCARD, 'topics': 'from-file', 'file': str(tmp_path / 'out')}).wait_for(
        health='HEALTHY', records=3, lag=0
    )


def test_health_is_unknown_if_the_pattern_matches_no_topic(worker):
    worker.create('sink', {**DISCARD, 'topics.regex': 'none'}).wait_for('No partition is assigned', health='UNKNOWN')


def test_spare_task_of_a_pattern_is_healthy(worker, lines, tmp_path):
    sink = worker.create(
        'sink',
        {
            **program_sink(tmp_path / 'accept', 'while read -r request; do echo {}; done'),
            'topics.regex': 'lin.*',
            'tasks.max': 2,
        },
    )
    eventually_equal(
        lambda: [task.get('progress', {}).get('health') for task in sink.status()['tasks']], ['HEALTHY', 'HEALTHY']
    )


def test_task_that_skips_every_record_is_failing(worker, topics):
    topics['numbers'].write(range(20))
    sink = worker.create(
        'sink', {**DISCARD, 'topics': 'numbers', 'value.converter': 'LongConverter', 'errors.tolerance': 'all'}
    )
    sink.wait_for('skipped its last 20', state='RUNNING', health='FAILING')


def test_missing_topic_and_deleted_records_are_reported(worker, topics, tmp_path):
    topics['aging'].write(range(20))
    sink = worker.create(
        'sink',
        {
            **DISCARD,
            'topics': 'aging,typo',
            'value.converter': 'StringConverter',
            'consumer.override.allow.auto.create.topics': False,
        },
    )
    assert 'deleted' not in str(sink.wait_for('The topic typo does not exist', records=20))

    assert worker.stop() == 0
    topics['aging'].write(range(10))
    (tmp_path / 'deletion').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': 'aging', 'partition': 0, 'offset': 25}]})
    )
    worker.broker.run('delete-records', '--offset-json-file', tmp_path / 'deletion')
    worker.start()
    sink.wait_for('The offsets 20 to 24 of aging-0 were deleted', state='FAILED')


def test_task_that_restarts_on_a_bad_record_is_never_healthy(worker, lines):
    sink = worker.create(
        'sink',
        {
            **DISCARD,
            'topics': 'lines',
            'value.converter': 'LongConverter',
            'task.restart.delay.max.ms': 100,
            'task.restart.max': 9999,
        },
    )
    sink.wait_for(health='FAILING')
    # A restart shows the stored status. The status topic has one partition, so the worker has read that status once a later task appears.
    marker = worker.create('marker', {**DISCARD, 'topics.regex': 'none'})
    marker.wait_for('"health"')
    marker.delete()

    sink.request('POST', 'restart?includeTasks=true')
    for _ in range(60):
        summary = sink.summary()
        assert summary['health'] == 'FAILING' and 'trace' in summary
        time.sleep(0.05)


def test_health_is_unknown_while_the_broker_is_frozen(worker, lines):
    sink = worker.create('sink', {**DISCARD, 'topics': 'lines'})
    sink.wait_for(health='HEALTHY', records=3)
    worker.broker.nodes[0].pause()
    try:
        sink.wait_for(health='UNKNOWN')
    finally:
        worker.broker.nodes[0].resume()
    sink.wait_for(health='HEALTHY')


def test_blocked_sink_is_stalled(worker, blocked_sink):
    blocked_sink.wait_for('stalled_since_ms', state='RUNNING', health='STALLED', records=1, lag=2)
    assert 'dohle_connect_task_health{connector="blocked",task="0",health="STALLED"} 1' in worker.metrics()
    assert worker.stop() == 0


def test_another_worker_reports_the_same(worker, add_worker, blocked_sink, tmp_path):
    """A running task stays on its worker, so the second one knows these tasks only from the status topic."""
    (tmp_path / 'in').write_text('1\n2\n3\n')
    worker.create('source', file_source(tmp_path / 'in')).wait_for(records=3)
    blocked_sink.wait_for(health='STALLED')

    other = add_worker()
    Connector(other, 'blocked').wait_for('reported_ms', health='STALLED', worker_id=worker.url.removeprefix('http://'))
    (tmp_path / 'in').write_text('')
    Connector(other, 'source').wait_for('truncated', health='WAITING')
