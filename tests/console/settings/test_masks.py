"""Masks in the forms that people write, what the console reports about them, and the errors of connectors."""

import json

import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually

from .running_console import RunningConsole

pytestmark = pytest.mark.shards(1)

CONNECT = 'org.apache.kafka.connect'
FIELDS = {'straße': 'PRIVATE-1', 'card.number': 'PRIVATE-2', 'iban': 'PRIVATE-3', 'id': 'public'}


@pytest.fixture(scope='module')
def start(broker, tmp_path_factory):
    producer = Producer(broker.client_config())
    for topic, value in {
        'payments-eu': FIELDS,
        'payments-cdc': {'schema': {'type': 'struct'}, 'payload': FIELDS},
        'other': {'iban': 'UNMASKED'},
    }.items():
        broker.run('topics', '--create', '--topic', topic)
        producer.produce(topic, json.dumps(value), headers={'user.phone': 'PRIVATE-4'})
    assert producer.flush(WAIT_S) == 0
    common = f'clusters=production\nbootstrap.servers={broker.bootstrap_servers}\nrequest.timeout.ms=50000\ndefault.api.timeout.ms=50000\n'
    directory = tmp_path_factory.mktemp('console')
    return lambda text, encoding='utf-8': RunningConsole(directory, (common + text).encode(encoding), '--port', '0')


@pytest.mark.parametrize('encoding', ['utf-8', 'utf-8-sig'])
@pytest.mark.parametrize('topics', ['payments-*', 'payments-.*', '*-eu|*-cdc', 'payments-(?:eu|cdc)'])
def test_ordinary_masks_hide_their_fields(start, topics, encoding):
    with start(
        f'mask.a.topics={topics}\nmask.a.fields=value.straße, value.card.number, value.**.iban, headers.user.phone\n',
        encoding,
    ) as console:
        for topic in 'payments-eu', 'payments-cdc':
            shown = json.dumps(console.records(topic))
            assert 'public' in shown
            assert 'PRIVATE' not in shown
        assert 'UNMASKED' in json.dumps(console.records('other'))


@pytest.mark.parametrize(
    'text',
    [
        'mask.a.fields=',
        'mask.a.fields=,',
        'mask.a.fields=value.a\nmask.a.fields=value.b',
        'mask.a.fields=value.a\uff0cvalue.b',
        'mask.a.fields=value\nmask.a.topics="other"',
        'mask.a.fields=value\nmask.a.topics=a;b',
        'mask.a.topics=other',
        'mask.a.fields=value\nmask.a.topics=topic:payments-*',
        'mask.a.fields=value\nmask.a.topics=*:payments-*',
    ],
)
def test_mask_that_would_hide_less_than_it_says_stops_the_start(start, text):
    with start(text) as console:
        assert 'mask.a.' in console.error


def test_overview_shows_what_each_field_has_matched(start):
    with start(
        'mask.a.topics=payments-.*\nmask.a.fields=value.iban, value.ibna, headers.user.phone\nmask.b.topics=payment\nmask.b.fields=key\n'
    ) as console:

        def rows():
            return [tuple(row.values()) for row in console.request('GET', '/overview').json()['masks']]

        assert rows()[0] == ('mask.a', 'value.iban', 2, [], [])
        console.records('payments-eu')
        assert rows() == [
            ('mask.a', 'value.iban', 2, ['payments-eu'], []),
            ('mask.a', 'value.ibna', 2, [], ['payments-eu']),
            ('mask.a', 'headers.user.phone', 2, ['payments-eu'], []),
            ('mask.b', 'key', 0, [], []),
        ]


def test_errors_of_connectors_quote_no_masked_value(start, broker, tmp_path):
    worker = broker.start_connect({'plugin.path': 'connect-file'})
    with start(f'connect.url={worker.url}\nmask.a.topics=payments-eu\nmask.a.fields=value.iban\n') as console:
        for topic in 'payments-eu', 'other':
            config = {
                'connector.class': f'{CONNECT}.file.FileStreamSinkConnector',
                'topics': topic,
                'file': str(tmp_path / topic),
                'key.converter': f'{CONNECT}.storage.StringConverter',
                'value.converter': f'{CONNECT}.json.JsonConverter',
                'value.converter.schemas.enable': 'false',
                'transforms': 'c',
                'transforms.c.type': f'{CONNECT}.transforms.Cast$Value',
                'transforms.c.spec': 'iban:int64',
            }
            assert console.request('POST', '/connect/connectors', {'name': topic, 'config': config}).ok
            eventually(
                lambda topic=topic: 'FAILED' in console.request('GET', f'/connect/connectors/{topic}/status').text
            )
        paths = [
            '/connectors/payments-eu/status',
            '/connectors/other/status',
            '/connectors?expand=status',
            '/connectors?expand=status&expand=info',
        ]
        pages = [console.request('GET', f'/connect{path}').text for path in paths]
        assert ['UNMASKED' in page for page in pages] == [False, True, False, True]
        status_records = json.dumps(console.records(worker.settings['status.storage.topic']))
        assert 'FAILED' in status_records
        assert 'PRIVATE' not in ''.join([*pages, status_records, console.request('GET', '/overview').text])


def test_mask_covers_the_dead_letters_of_its_topic(start, broker, tmp_path):
    worker = broker.start_connect({'plugin.path': 'connect-file'})
    mask = 'mask.a.topics=payments-eu\nmask.a.fields=value.iban\n'
    no_headers = {'errors.deadletterqueue.context.headers.enable': 'false'}
    sinks = {
        'by-default': {'topics': 'payments-eu'},
        'no-headers': {'topics': 'payments-eu', **no_headers},
        'by-pattern': {'topics.regex': 'payments-e.', **no_headers},
        'chained': {'topics': 'no-headers', **no_headers},
        'unmasked': {'topics': 'other'},
    }
    with start(f'connect.url={worker.url}\n{mask}') as console:
        for name, settings in sinks.items():
            config = {
                'connector.class': 'FileStreamSink',
                'file': str(tmp_path / name),
                'value.converter': f'{CONNECT}.json.JsonConverter',
                'value.converter.schemas.enable': 'false',
                'transforms': 'c',
                'transforms.c.type': f'{CONNECT}.transforms.Cast$Value',
                'transforms.c.spec': 'iban:int64',
                'errors.tolerance': 'all',
                'errors.deadletterqueue.topic.name': name,
                'errors.deadletterqueue.topic.replication.factor': '1',
                **settings,
            }
            broker.run('topics', '--create', '--topic', name)
            assert console.request('POST', '/connect/connectors', {'name': name, 'config': config}).ok
            shown = json.dumps(eventually(lambda name=name: console.records(name)))
            for form in {'format': 'jsonl'}, {'format': 'csv', 'columns': ['value.*', 'headers.*']}:
                shown += console.request('POST', f'/topics/{name}/records/search', form).text
            assert 'PRIVATE-3' not in shown
            assert ('UNMASKED' if name == 'unmasked' else 'public') in shown

    # The error's text quotes the field.
    assert broker.run('consume', 'by-default', '--json', '--max-messages', 1).count('PRIVATE-3') == 2
    for layout in '--json', '--verbose':
        assert 'PRIVATE-3' not in broker.run('consume', 'by-default', layout, '--mask', 'value.iban')
    with start(mask) as without_connect:
        assert 'PRIVATE-3' not in json.dumps(without_connect.records('by-default'))
        assert 'UNMASKED' in json.dumps(without_connect.records('unmasked'))
    worker.stop()
    with start(f'connect.url={worker.url}\n{mask}') as console:
        response = console.request('POST', '/topics/no-headers/records/search', {})
        assert response.json()['hasAllMasks']
        assert 'public' in response.text
        assert 'PRIVATE-3' not in response.text
