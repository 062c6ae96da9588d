"""Searches and exports against the records that were written, and against `dohle consume`."""

import json
import random
from datetime import UTC, datetime

import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually

from .running_console import RunningConsole

pytestmark = pytest.mark.shards(1)

START_S = 1_700_000_000


@pytest.fixture(scope='module')
def console(broker, tmp_path_factory):
    settings = (
        f'clusters=production\nbootstrap.servers={broker.bootstrap_servers}\n'
        'request.timeout.ms=50000\ndefault.api.timeout.ms=50000\n'
    )
    with RunningConsole(tmp_path_factory.mktemp('console'), settings.encode(), '--port', '0') as running:
        yield running


def write(broker, topic, partitions, records):
    broker.run('topics', '--create', '--topic', topic, '--partitions', partitions, '--config', 'retention.ms=-1')
    producer = Producer(broker.client_config())
    for record in records:
        producer.produce(topic, **record)
    assert producer.flush(WAIT_S) == 0


def steps(console, topic, search):
    for _ in range(10_000):
        response = console.request('POST', f'/topics/{topic}/records/search', search)
        assert response.ok, response.text
        yield (page := response.json())
        if page['cursor'] is None:
            return
        search = {**search, 'cursor': page['cursor']}
    pytest.fail('The search does not end.')


def test_time_range_has_exactly_its_records(broker, console):
    """One record in twenty has any timestamp, so those of a range lie up to 60,000 offsets outside it."""
    draw = random.Random(1)
    count = 60_000
    seconds = [START_S + (draw.randrange(count) if draw.random() < 0.05 else index) for index in range(count)]
    records = (
        {'key': str(index), 'timestamp': time * 1000, 'partition': index % 3 // 2} for index, time in enumerate(seconds)
    )
    write(broker, 'late', 2, records)
    for since in [START_S - 5, START_S + count - 100, *(START_S + draw.randrange(count) for _ in range(3))]:
        until = since + draw.randrange(200, 400)
        search = {'from': 'time', 'time': since * 1000, 'endTime': until * 1000, 'limit': draw.choice([70, 1000])}
        found = [int(one['key']['text']) for page in steps(console, 'late', search) for one in page['records']]
        assert sorted(found) == [index for index, time in enumerate(seconds) if since <= time < until]

        lines = [line for page in steps(console, 'late', {**search, 'format': 'jsonl'}) for line in page['lines']]
        bounds = (datetime.fromtimestamp(time, UTC).isoformat() for time in (since, until))
        consumed = broker.run('consume', 'late', '--json', '--since', next(bounds), '--until', next(bounds))
        assert sorted(lines) == sorted(consumed.splitlines(keepends=True))
    for start in 'newest', 'oldest':
        search = {'from': start, 'endTime': (START_S + 300) * 1000, 'limit': 1000}
        found = [int(one['key']['text']) for page in steps(console, 'late', search) for one in page['records']]
        assert sorted(found) == [index for index, time in enumerate(seconds) if time < START_S + 300]


def test_csv_is_that_of_consume(broker, console):
    values = [{'번호': index, 'code': code} for index, code in enumerate(['007', '12E3', '=1', '1' * 16, '12', '0'])]
    values.append({'late': {'nested': 1e21}, '번호': 10**17})
    write(broker, 'table', 1, ({'key': '01012345678', 'value': json.dumps(value)} for value in values))
    search = {'from': 'oldest', 'format': 'csv', 'columns': ['timestamp', 'key', 'value.*'], 'limit': 2}
    *_, last = steps(console, 'table', {**search, 'limit': 100})
    assert last['file']['members'] == ['번호', 'code', 'late']
    pages = list(steps(console, 'table', {**search, 'members': last['file']['members']}))
    lines = [pages[0]['file']['header'], *(line for page in pages for line in page['lines'])]
    consumed = broker.run('consume', 'table', '--csv', '--columns', 'timestamp,key,value.*')
    assert ''.join(lines).splitlines() == consumed.splitlines()
    assert [line.rstrip().split(',')[1:4] for line in lines[1:]] == [
        ["'01012345678", str(number), code]
        for number, code in [*enumerate(["'007", "'12E3", "'=1", "'" + '1' * 16, '12', '0']), (10**17, '')]
    ]


def test_export_reports_records_that_were_deleted_meanwhile(broker, console):
    write(broker, 'shrinking', 1, ({'value': str(index)} for index in range(10)))
    pages = steps(console, 'shrinking', {'from': 'oldest', 'format': 'jsonl', 'limit': 2})
    assert not next(pages)['hasSkippedDeleted']
    broker.run('delete-records', '--offset-json-file', deletion_file(console, 'shrinking', 5))
    assert next(pages)['hasSkippedDeleted']


def deletion_file(console, topic, offset):
    path = console.log.with_name('deletion.json')
    path.write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'offset': offset}]}))
    return path


def test_topic_is_internal_by_its_reader_and_not_by_its_name(broker, console):
    names = ['wifi-connect-status', 'connect-offsets-of-mine', '_schemas_draft', '__mine', 'a.checkpoints.internal']
    for name in names:
        broker.run('topics', '--create', '--topic', name, '--config', 'cleanup.policy=compact')
    stores = {f'{store}.storage.topic': f'plain-{index}' for index, store in enumerate(['config', 'offset', 'status'])}
    broker.start_connect(stores)
    eventually(
        lambda: {one['name'] for one in console.request('GET', '/topics').json()['topics'] if one['internal']},
        lambda internal: internal == {'__consumer_offsets', *stores.values()},
    )
