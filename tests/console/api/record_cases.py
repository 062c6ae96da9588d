"""The cases that search, produce and resend records. cases.py runs them."""

import json
import random
import time

from steps import consumed, eventually, open_transaction, produce, produce_at, rejection


def searches_find_what_a_consumer_reads(api):
    """Random searches over plain, compressed, committed and aborted records."""
    draw = random.Random(1)
    api.call('POST', '/topics', name='mixed', partitions=4)
    aborted = open_transaction('mixed')
    eventually(lambda: api.get('/topics/mixed')['partitions'][0]['endOffset'] not in ('0', None))
    aborted.kill()
    for start in ('newest', 'tail'):
        page = api.call('POST', '/topics/mixed/records/search', **{'from': start})
        assert not page['records'] and [(t['partition'], t['offset']) for t in page['openTransactions']] == [(0, '0')]
    for options in (
        ['-X', 'transactional.id=mixed'],
        ['-z', 'zstd'],
        ['-X', 'batch.num.messages=7'],
        ['-X', 'transactional.id=mixed'],
    ):
        produce(
            'mixed',
            [f'k{draw.randrange(50)}|Value{draw.randrange(1000)}{"." * draw.choice([0, 0, 3000])}' for _ in range(300)],
            *options,
        )
    api.call('POST', '/topics/mixed/delete-records', partitions=[1], before='20')
    eventually(lambda: len(consumed('mixed')) >= 1180)  # the markers are written after the commit has returned
    everything = consumed('mixed')
    assert len(everything) == 1180
    for _ in range(25):
        search = {
            'from': draw.choice(['newest', 'oldest', 'offset']),
            'offset': str(draw.randrange(300)),
            'limit': draw.choice([13, 100, 1000]),
            'partitions': draw.sample(range(4), draw.randint(1, 4)),
            'search': draw.choice(['', 'vALUE1', 'k1', 'absent']),
        }
        found = [
            (r['partition'], int(r['offset']), r['key']['text'], r['value']['text'])
            for r in api.records('mixed', **search)
        ]
        expected = [
            (p, o, k, v)
            for p, o, k, v in everything
            if p in search['partitions']
            and search['search'].lower() in f'{k} {v}'.lower()
            and (search['from'] != 'offset' or o >= int(search['offset']))
        ]
        assert sorted(found) == expected, search
    assert api.records('mixed', search='uncommitted', uncommitted=True, limit=1000)
    assert api.status_of('POST', '/topics/mixed/records/search', search='(', regex=True) == 400


def records_are_produced_tailed_and_resent_unchanged(api):
    api.call('POST', '/topics', name='bytes', partitions=1)
    tail = eventually(lambda: api.call('POST', '/topics/bytes/records/search', **{'from': 'tail'})['cursor'])
    api.call(
        'POST',
        '/topics/bytes/records',
        key={'format': 'hex', 'text': 'ff 00'},
        value={'text': '한' * 100_000},
        headers=[{'key': 'h', 'value': None}],
    )
    api.call('POST', '/topics/bytes/records/0/0/resend')
    # A step of a search may run out of time after the first record.
    first, second = eventually(
        lambda: (
            len(found := api.call('POST', '/topics/bytes/records/search', cursor=tail, **{'from': 'tail'})['records'])
            > 1
            and found
        )
    )
    assert first['value']['truncated'] and first['value']['size'] == 300_000 and set(first['value']['text']) == {'한'}
    assert first['key']['text'] == 'ff00' and all(first[part] == second[part] for part in ('key', 'value', 'headers'))
    assert [r['offset'] for r in api.records('bytes', time=second['timestamp'], **{'from': 'time'})][-1] == '1'


def hex_field(text):
    return {'format': 'hex', 'text': text}


def record_at(api, position, **search):
    return api.call(
        'POST',
        f'/topics/{position["topic"]}/records/search',
        partitions=[position['partition']],
        offset=position['offset'],
        limit=1,
        **search,
        **{'from': 'offset'},
    )['records'][0]


def resend(api, position, **edits):
    return api.call('POST', '/topics/{topic}/records/{partition}/{offset}/resend'.format(**position), **edits)


def a_resent_record_keeps_what_was_not_edited(api):
    api.call('POST', '/topics', name='edited', partitions=4)
    headers = [{'key': 'h', 'value': hex_field('ff')}, {'key': 'h', 'value': None}]
    for partition in range(4):
        first = eventually(
            lambda: api.call(
                'POST',
                '/topics/edited/records',
                partition=partition,
                key={'text': 'k'},
                value=hex_field('0d0a'),
                headers=headers,
            )
        )
        before = record_at(api, first)
        for edits in (
            {},
            {'value': None},
            {'key': {'text': 'k'}},
            {'headers': [{'source': 1}, {'source': 0, 'key': 'i'}]},
        ):
            after = record_at(api, resend(api, first, **edits))
            assert all(
                after[part] == before[part] for part in {'partition', 'key', 'value', 'headers'} - edits.keys()
            ), edits
        assert [(h['key']['text'], h['value'] and h['value']['text']) for h in after['headers']] == [
            ('h', None),
            ('i', 'ff'),
        ]
    rejection(api, 'POST', '/topics/edited/records/0/0/resend', headers=[{'source': 2}])


def records_with_schemas_are_produced_and_searched(api):
    schema = json.dumps({'type': 'record', 'name': 'R', 'fields': [{'name': 'amount', 'type': 'long'}]})
    eventually(lambda: api.call('POST', '/registry/subjects/typed-value/versions', schema=schema))
    api.call('POST', '/topics', name='typed', partitions=1)
    api.call(
        'POST',
        '/topics/typed/records',
        value={'format': 'schema', 'subject': 'typed-value', 'text': '{"amount": 9007199254740993}'},
    )
    assert [r['value']['text'] for r in api.records('typed', search='740993')] == ['{"amount":9007199254740993}']
    price = json.dumps(
        {
            'type': 'record',
            'name': 'P',
            'fields': [{'name': 'p', 'type': {'type': 'bytes', 'logicalType': 'decimal', 'precision': 9, 'scale': 2}}],
        }
    )
    api.call('POST', '/registry/subjects/prices/versions', schema=price)
    api.call(
        'POST',
        '/topics/typed/records',
        value={'format': 'schema', 'subject': 'prices', 'text': json.dumps({'p': '\x04\xd2'})},
    )
    [found] = api.records('typed', search='12.34')
    assert found['value']['text'] == '{"p":12.34}' and json.loads(found['value']['editable']['text']) == {
        'p': '\x04\xd2'
    }
    assert 'editable' not in api.records('typed', search='12.34', plain=True)[0]['value']


def records_with_schemas_are_edited_and_resent(api):
    schema = 'syntax = "proto3"; message Created { string id = 1; } message Cancelled { string id = 1; }'
    number = api.call('POST', '/registry/subjects/events/versions', schemaType='PROTOBUF', schema=schema)['id']
    guid = api.get('/registry/subjects/events/versions/1')['guid'].replace('-', '')
    api.call('POST', '/registry/subjects/events/versions', schemaType='PROTOBUF', schema=schema + ' message Paid {}')
    for prefix, header in ((f'00{number:08x}0202', None), ('', f'00{number:08x}0202'), ('', f'01{guid}0202')):
        headers = [{'key': '__value_schema_id', 'value': hex_field(header)}] if header else []
        first = api.call('POST', '/topics/typed/records', value=hex_field(prefix + '0a0161'), headers=headers)
        shown = record_at(api, first)['value']
        assert (shown['text'], shown['message'], shown['schemaId']) == ('{"id":"a"}', 'Cancelled', number), shown
        copy_of_shown = api.call('POST', '/topics/typed/records', value=shown, headers=headers)
        edited = resend(api, first, value={'format': 'schema', 'text': '{"id": "b"}'})
        assert [record_at(api, at, valueFormat='hex')['value']['text'] for at in (copy_of_shown, edited)] == [
            prefix + '0a0161',
            prefix + '0a0162',
        ]
    assert api.call('POST', '/record-template', subject='events')['messages'] == ['Created', 'Cancelled', 'Paid']
    unknown = api.call('POST', '/topics/typed/records', value=hex_field('00000f423f01'))
    assert '999999' in record_at(api, unknown)['value']['error']
    assert any(page['filterError'] for page in api.pages(unknown['topic'], filter='value.absent = 1'))


def newest_filters_and_end_times_span_all_partitions(api):
    api.call('POST', '/topics', name='wide', partitions=40, replicationFactor=1)
    produce('wide', [f'k{n}|{{"n":{n}}}' for n in range(400)], '-H', 'region=us')
    produce('wide', [f'k{n}|{{"n":{n}}}' for n in range(400, 420)], '-H', 'region=kr')
    newest = api.records('wide', limit=7, columns=['value.n'])
    times = [int(r['timestamp']) for r in newest]
    assert (
        times == sorted(times, reverse=True)
        and sorted(int(r['columns'][0]) for r in newest[:20]) == list(range(400, 420))
        and len(times) == 420
    )
    assert len(api.records('wide', filter='value.n > 409 and headers.region = "kr" or value.n < 5')) == 15
    for start in ('newest', 'oldest'):
        assert len(api.records('wide', endTime=times[19], limit=1000, **{'from': start})) == 400
    assert 'character 11' in rejection(api, 'POST', '/topics/wide/records/search', filter='value.n = kr')


def newest_reports_records_behind_a_backfill(api):
    api.call('POST', '/topics', name='backfilled', partitions=2, replicationFactor=1)
    now = int(time.time() * 1000)
    produce_at(api, 'backfilled', 0, [now - 10_000, *range(now - 900_000, now - 899_980), now])
    produce_at(api, 'backfilled', 1, range(now - 500_000, now - 480_000, 2000))
    assert [page['unorderedPartitions'] for page in api.pages('backfilled', limit=5)][:2] == [[0], [0]]
    assert not any(page['unorderedPartitions'] for page in api.pages('backfilled', limit=3, partitions=[1]))
    assert not any(
        page['unorderedPartitions'] for page in api.pages('backfilled', limit=3, partitions=[1], endTime=now - 490_000)
    )


def exports_and_tombstones_follow_the_command_line(api):
    api.call('POST', '/topics', name='exported', partitions=6, replicationFactor=1)
    produce('exported', [f'k{n}|=1,"{n}"' for n in range(12)], '-X', 'partitioner=consistent_random')
    search = {'format': 'csv', 'columns': ['key', 'value'], 'filter': 'key = "k1"', 'from': 'oldest'}
    page = eventually(
        lambda: (found := api.call('POST', '/topics/exported/records/search', **search))['lines'] and found
    )
    assert (page['file']['header'], page['lines']) == ('\ufeffkey,value\r\n', ['k1,"\'=1,""1"""\r\n']), page
    for partition, _, key, _ in consumed('exported'):
        assert api.call('POST', '/topics/exported/records', key={'text': key}, value=None)['partition'] == partition
