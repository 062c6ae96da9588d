"""Cases for the console's API: cases.py BOOTSTRAP FOLDER PID_OF_NODE_3 REGISTRY_PORT CONNECT_PORT SASL_BOOTSTRAP"""
import concurrent.futures
import copy
import functools
import json
import os
import pathlib
import random
import re
import signal
import socket
import struct
import subprocess
import sys
import time
import traceback

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import console_process
from console_process import ApiError, quoted

BOOTSTRAP, WORK, NODE_3, REGISTRY, WORKER = sys.argv[1], pathlib.Path(sys.argv[2]), int(sys.argv[3]), sys.argv[4], sys.argv[5]
SASL = ('--bootstrap-server', sys.argv[6], '--override', 'security.protocol=SASL_PLAINTEXT', '--override', 'sasl.mechanism=PLAIN', '--override', 'refresh.interval.ms=500')
DOHLE = os.environ['DOHLE']
Console = functools.partial(console_process.Console, os.environ['CONSOLE_TIMEOUTS'])
HOSTILE = '<img src=x> /../%2F "한" \nINFO forged'


def eventually(check):
    end = time.monotonic() + 90
    while True:
        try:
            if result := check():
                return result
        except ApiError:
            if time.monotonic() > end:
                raise
        assert time.monotonic() < end, 'it did not happen in time'
        time.sleep(0.3)


def await_metadata(api):
    """Until every broker has applied all changes so far. They do so in order, and the console waits for each after it creates a topic."""
    api.call('POST', '/topics', name='barrier', partitions=1, replicationFactor=1)
    api.call('DELETE', '/topics/barrier')


def produce(topic, lines, *options):
    subprocess.run(['kcat', '-m', '60', '-b', BOOTSTRAP, '-P', '-t', topic, '-K', '|', *options], input=''.join(f'{line}\n' for line in lines), text=True,
                   check=True, stderr=subprocess.DEVNULL)


def produce_at(api, topic, partition, timestamps):
    """One batch for each timestamp, with the value "v". kcat cannot set timestamps."""
    def crc32c(data):
        crc = 0xFFFFFFFF
        for byte in data:
            crc ^= byte
            for _ in range(8):
                crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
        return crc ^ 0xFFFFFFFF

    def is_appended(timestamp):
        records = struct.pack('>hiqqqhii', 0, 0, timestamp, timestamp, -1, -1, -1, 1) + b'\x0e\0\0\0\x01\x02v\0'
        batch = struct.pack('>qiibI', 0, len(records) + 9, -1, 2, crc32c(records)) + records
        request = struct.pack('>hhihhhiih', 0, 3, 1, -1, -1, -1, 30000, 1, len(topic)) + topic.encode() + struct.pack('>iii', 1, partition, len(batch)) + batch
        with socket.create_connection(address.rsplit(':', 1)) as connection, connection.makefile('rb') as response:
            connection.sendall(struct.pack('>i', len(request)) + request)
            return response.read(24 + len(topic)).endswith(b'\0\0')  # the error code

    leader = eventually(lambda: api.get(f'/topics/{topic}')['partitions'][partition]['leader'])
    address = api.get(f'/brokers/{leader}')['broker']['address']
    for timestamp in timestamps:
        eventually(lambda: is_appended(timestamp))


def consumed(topic):
    text = subprocess.check_output(['kcat', '-m', '60', '-b', BOOTSTRAP, '-C', '-q', '-e', '-t', topic, '-X', 'fetch.wait.max.ms=10', '-f', '%p %o %k %s\n'], text=True)
    return sorted((int(p), int(o), k, v) for p, o, k, v in (line.split(' ', 3) for line in text.splitlines()))


def open_transaction(topic):
    """A producer whose records are in the log, and not committed."""
    process = subprocess.Popen(['kcat', '-m', '60', '-b', BOOTSTRAP, '-P', '-t', topic, '-p', '0', '-X', f'transactional.id={topic}', '-X', 'transaction.timeout.ms=900000'],
                               stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
    process.stdin.write(b'uncommitted\n' * 2000)
    process.stdin.flush()
    return process


def problems(api):
    return {problem['kind']: problem['names'] for problem in api.get('/overview')['problems']}


def rejection(api, method, path, **body):
    """The message of a request that must get 400."""
    response, content = api.request(method, '/api/v1/clusters/local' + path, json.dumps(body))
    assert response.status == 400, (method, path, body, response.status, content)
    return json.loads(content)['message']


def records_are_deleted_only_as_specified(api):
    def starts():
        return [p['startOffset'] for p in api.get('/topics/kept')['partitions']]

    api.call('POST', '/topics', name='kept', partitions=2)
    for partition, count in enumerate([6, 2]):
        produce('kept', ['k|v'] * count, '-p', str(partition))
    for body in ({}, {'offset': '2'}, {'before': '2'}, {'partitions': [0]}, {'partitions': [], 'before': '1'}, {'partitions': 'all', 'before': -1},
                 {'partitions': 'all', 'before': None}, {'partitions': 'all', 'before': '5'}, {'partitions': [0, 2], 'before': '1'}):
        rejection(api, 'POST', '/topics/kept/delete-records', **body)
    eventually(lambda: starts() == ['0', '0'])
    api.call('POST', '/topics/kept/delete-records', partitions='all', before='2')
    eventually(lambda: starts() == ['2', '2'])
    api.call('POST', '/topics/kept/delete-records', partitions=[0], before='end')
    eventually(lambda: starts() == ['6', '2'])


def every_route_rejects_unknown_fields_and_missing_targets(api):
    path, checked = None, 0
    for line in api.request('GET', '/api/v1/openapi.yaml')[1].decode().splitlines():
        if match := re.fullmatch(r'  (/.*):', line):
            path = re.sub(r'{\w+}', '0', match[1])
        elif (match := re.fullmatch(r'    (put|post|patch|delete):', line)) and not re.search('^/logout|^/connect.*/config', path):
            assert 'Unknown field typo' in rejection(api, match[1].upper(), path, typo=1), path
            checked += 1
    assert checked > 30
    assert 'headers[].value.txt' in rejection(api, 'POST', '/topics/kept/records', value=None, headers=[{'key': 'h', 'value': {'txt': ''}}])
    rejection(api, 'POST', '/topics', name='typed', configs=['retention.ms=1'])
    rejection(api, 'POST', '/topics/kept/records/search', regex='true')
    rejection(api, 'POST', '/topics/kept/records', key={'text': 'no tombstone by default'})
    rejection(api, 'POST', '/reassignments/plan', goal='replicationFactor', replicationFactor=1)
    rejection(api, 'POST', '/reassignments/plan', goal='balance', topics=[])
    for path in ('/reassignments', '/reassignments/cancel', '/leader-elections'):
        rejection(api, 'POST', path)


def fields_are_read_and_searched_as_they_are_shown(api):
    def values(**search):
        return [r['value']['text'] for r in api.records('shown', **search, **{'from': 'oldest'})]

    api.call('POST', '/topics', name='shown', partitions=1)
    for text in ('ff0001', '8000000000000000', '3fc00000', b'{"a":"Z\\u00fcrich"}'.hex()):
        api.call('POST', '/topics/shown/records', value={'format': 'hex', 'text': text})
    assert values(search='FF0001') == ['ff0001'] and len(values(search='zürich')) == 1
    assert values(valueFormat='integer')[:3] == ['ff0001', str(-2**63), str(0x3fc00000)]
    assert values(valueFormat='float', search='1.5') == ['1.5']
    assert values(valueFormat='text')[2] == '?\ufffd\ufffd\ufffd' and values(valueFormat='hex')[3].startswith('7b22')


def topics_are_created_changed_and_deleted(api):
    api.call('POST', '/topics', name='orders', partitions=2, replicationFactor=3, configs={'retention.ms': '9007199254740993'})
    assert api.status_of('POST', '/topics', name='orders') == 409
    assert api.status_of('POST', '/topics', name='a b') == 400
    api.call('POST', '/topics/orders/partitions', count=3)
    assert len(api.get('/topics/orders')['partitions']) == 3
    api.call('PATCH', '/topics/orders/configs', configs={'cleanup.policy': 'compact'})
    eventually(lambda: {c['name']: c['value'] for c in api.get('/topics/orders/configs')['configs'] if c['source'] == 'topic'}
               == {'retention.ms': '9007199254740993', 'cleanup.policy': 'compact'})
    eventually(lambda: [(t['cleanupPolicy'], t['retentionMs']) for t in api.get('/topics')['topics'] if t['name'] == 'orders'] == [('compact', '9007199254740993')])
    await_metadata(api)
    assert 'cleanup.policy' in rejection(api, 'POST', '/topics/orders/delete-records', partitions='all', before='end')
    assert api.status_of('PATCH', '/brokers/1/configs', configs={'log.dirs': '/x'}) == 400
    api.call('DELETE', '/topics/orders')
    assert api.status_of('GET', '/topics/orders') == 404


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
    for options in (['-X', 'transactional.id=mixed'], ['-z', 'zstd'], ['-X', 'batch.num.messages=7'], ['-X', 'transactional.id=mixed']):
        produce('mixed', [f'k{draw.randrange(50)}|Value{draw.randrange(1000)}{"." * draw.choice([0, 0, 3000])}' for _ in range(300)], *options)
    api.call('POST', '/topics/mixed/delete-records', partitions=[1], before='20')
    eventually(lambda: len(consumed('mixed')) >= 1180)  # the markers are written after the commit has returned
    everything = consumed('mixed')
    assert len(everything) == 1180
    for _ in range(25):
        search = {'from': draw.choice(['newest', 'oldest', 'offset']), 'offset': str(draw.randrange(300)), 'limit': draw.choice([13, 100, 1000]),
                  'partitions': draw.sample(range(4), draw.randint(1, 4)), 'search': draw.choice(['', 'vALUE1', 'k1', 'absent'])}
        found = [(r['partition'], int(r['offset']), r['key']['text'], r['value']['text']) for r in api.records('mixed', **search)]
        expected = [(p, o, k, v) for p, o, k, v in everything if p in search['partitions'] and search['search'].lower() in f'{k} {v}'.lower()
                    and (search['from'] != 'offset' or o >= int(search['offset']))]
        assert sorted(found) == expected, search
    assert api.records('mixed', search='uncommitted', uncommitted=True, limit=1000)
    assert api.status_of('POST', '/topics/mixed/records/search', search='(', regex=True) == 400


def records_are_produced_tailed_and_resent_unchanged(api):
    api.call('POST', '/topics', name='bytes', partitions=1)
    tail = eventually(lambda: api.call('POST', '/topics/bytes/records/search', **{'from': 'tail'})['cursor'])
    api.call('POST', '/topics/bytes/records', key={'format': 'hex', 'text': 'ff 00'}, value={'text': '한' * 100_000}, headers=[{'key': 'h', 'value': None}])
    api.call('POST', '/topics/bytes/records/0/0/resend')
    # A step of a search may run out of time after the first record.
    first, second = eventually(lambda: len(found := api.call('POST', '/topics/bytes/records/search', cursor=tail, **{'from': 'tail'})['records']) > 1 and found)
    assert first['value']['truncated'] and first['value']['size'] == 300_000 and set(first['value']['text']) == {'한'}
    assert first['key']['text'] == 'ff00' and all(first[part] == second[part] for part in ('key', 'value', 'headers'))
    assert [r['offset'] for r in api.records('bytes', time=second['timestamp'], **{'from': 'time'})][-1] == '1'


def hex_field(text):
    return {'format': 'hex', 'text': text}


def record_at(api, position, **search):
    return api.call('POST', f'/topics/{position["topic"]}/records/search', partitions=[position['partition']], offset=position['offset'], limit=1,
                    **search, **{'from': 'offset'})['records'][0]


def resend(api, position, **edits):
    return api.call('POST', '/topics/{topic}/records/{partition}/{offset}/resend'.format(**position), **edits)


def a_resent_record_keeps_what_was_not_edited(api):
    api.call('POST', '/topics', name='edited', partitions=4)
    headers = [{'key': 'h', 'value': hex_field('ff')}, {'key': 'h', 'value': None}]
    for partition in range(4):
        first = eventually(lambda: api.call('POST', '/topics/edited/records', partition=partition, key={'text': 'k'}, value=hex_field('0d0a'), headers=headers))
        before = record_at(api, first)
        for edits in ({}, {'value': None}, {'key': {'text': 'k'}}, {'headers': [{'source': 1}, {'source': 0, 'key': 'i'}]}):
            after = record_at(api, resend(api, first, **edits))
            assert all(after[part] == before[part] for part in {'partition', 'key', 'value', 'headers'} - edits.keys()), edits
        assert [(h['key']['text'], h['value'] and h['value']['text']) for h in after['headers']] == [('h', None), ('i', 'ff')]
    rejection(api, 'POST', '/topics/edited/records/0/0/resend', headers=[{'source': 2}])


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
        assert [record_at(api, at, valueFormat='hex')['value']['text'] for at in (copy_of_shown, edited)] == [prefix + '0a0161', prefix + '0a0162']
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
    assert times == sorted(times, reverse=True) and sorted(int(r['columns'][0]) for r in newest[:20]) == list(range(400, 420)) and len(times) == 420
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
    assert not any(page['unorderedPartitions'] for page in api.pages('backfilled', limit=3, partitions=[1], endTime=now - 490_000))


def masks_and_connector_secrets_are_hidden_and_never_written(api):
    api.call('POST', '/topics', name='secrets', partitions=1)
    settings = {'properties': {'name': 'c', 'connection.password': 's3cret', 'source.cluster.sasl.jaas.config': 's3cret'}}
    produce('secrets', [f'connector-c|{json.dumps(settings)}', f'task-c-0|{json.dumps(settings)}', 'session-key|{"key":"s3cret","algorithm":"HmacSHA256"}',
                        'status-task-c-0|{"state":"FAILED","trace":"No suitable driver found for jdbc:x://db?password=s3cret"}'])
    produce('edited', ['k|{"card":"s3cret"}'], '-p', '0')
    with Console('--bootstrap-server', BOOTSTRAP, '--override', 'mask.cards.topics=edit.*', '--override', 'mask.cards.fields=value.card', log=subprocess.DEVNULL) as masking:
        for topic in ('secrets', 'edited'):
            for form in ('auto', 'text', 'hex'):
                shown = json.dumps(masking.records(topic, valueFormat=form))
                assert '[hidden]' in shown and 's3cret' not in shown and b's3cret'.hex() not in shown
            assert not masking.records(topic, search='s3cret') and not masking.records(topic, filter='value contains "s3cret"')
            record = masking.records(topic, search='"[hidden]"', **{'from': 'oldest'})[0]
            rejection(masking, 'POST', f'/topics/{topic}/records', key={'text': record['key']['text']}, value={'text': record['value']['text']})
            for edits in ({'topic': 'bytes'}, {'key': {'text': 'plain'}}):
                rejection(masking, 'POST', f'/topics/{topic}/records/0/{record["offset"]}/resend', **edits)
        resend(masking, {'topic': 'edited', **record})
    assert len(api.records('edited', search='s3cret')) == 2


def coordinator_records_are_decoded(api):
    eventually(lambda: api.status_of('PUT', '/groups/decoded/offsets', offsets=[{'topic': 'bytes', 'partition': 0, 'offset': '1'}]) == 200)
    [commit, *_] = api.records('__consumer_offsets', filter='key.group = "decoded" and key.type = "OffsetCommitKey"', columns=['key.topic', 'value.offset'])
    assert commit['columns'] == ['bytes', '1']
    assert api.records('__transaction_state', filter='key.transactionalId = "mixed" and value.transactionPartitions.topic = "mixed"')


def a_tail_follows_added_partitions_and_reports_a_recreated_topic(api):
    search = '/topics/growing/records/search'
    api.call('POST', '/topics', name='growing', partitions=1)
    tail = {'from': 'tail'}
    tail['cursor'] = eventually(lambda: api.call('POST', search, **tail)['cursor'])
    api.call('POST', '/topics/growing/partitions', count=2)
    eventually(lambda: api.call('POST', '/topics/growing/records', partition=1, value={'text': 'first'}))
    found = eventually(lambda: api.call('POST', search, **tail)['records'])
    assert (found[0]['partition'], found[0]['offset']) == (1, '0')
    assert not api.call('POST', search, partitions=[0], **tail)['records']
    api.call('DELETE', '/topics/growing')
    api.call('POST', '/topics', name='growing', partitions=2)
    eventually(lambda: api.status_of('POST', search, **tail) == 400)


def lag_ignores_markers_and_offsets_are_reset(api):
    group = '/groups/' + quoted(HOSTILE)
    api.call('POST', '/topics', name='ledger', partitions=1)
    produce('ledger', ['a|1', 'b|2'], '-X', 'transactional.id=ledger')
    api.call('PUT', group + '/offsets', offsets=[{'topic': 'ledger', 'partition': 0, 'offset': '2'}])
    eventually(lambda: [(o['endOffset'], o['lag']) for o in api.get(group)['offsets']] == [('3', '0')])
    assert [g['lag'] for g in api.get('/groups')['groups'] if g['id'] == HOSTILE] == ['0']
    preview = api.call('POST', group + '/offsets/preview', to='shift', value='-9')['offsets']
    assert api.get(group)['offsets'][0]['committed'] == '2' and preview[0]['offset'] == '0'
    api.call('PUT', group + '/offsets', offsets=[{'topic': 'ledger', 'partition': 0, 'offset': preview[0]['offset']}])
    assert api.get(group)['group']['lagMs'] > 0
    assert api.status_of('POST', group + '/offsets/preview', to='earliest', partitions=[7]) == 400
    api.call('PUT', group + '/offsets', offsets=[{'topic': 'ledger', 'partition': 0, 'offset': '500'}])
    eventually(lambda: problems(api).get('offsets_beyond_end') == [HOSTILE])
    api.call('DELETE', group)
    assert api.status_of('GET', group) == 404
    assert '\nINFO forged' not in (WORK / 'console.log').read_text() and 'ledger-0=0' in (WORK / 'console.log').read_text()


def share_groups_show_their_lag(api):
    api.call('POST', '/topics', name='jobs', partitions=1)
    produce('jobs', [f'k|{number}' for number in range(5)])
    for tool in ('share-groups --reset-offsets --to-earliest --execute', 'console-share-consumer --max-messages 2'):
        subprocess.run([DOHLE, *tool.split(), '--bootstrap-server', BOOTSTRAP, '--group', 'pool', '--topic', 'jobs'], check=True, capture_output=True, timeout=90)
    eventually(lambda: [(o['committed'], o['lag']) for o in api.get('/groups/pool')['offsets']] == [('2', '3')])
    assert [(g['type'], g['lag']) for g in api.get('/groups')['groups'] if g['id'] == 'pool'] == [('share', '3')]


def a_hanging_transaction_is_reported(api):
    api.call('POST', '/topics', name='stuck', partitions=1)
    producer = open_transaction('stuck')
    eventually(lambda: problems(api).get('hanging_transactions') == ['stuck'])
    api.call('PUT', '/groups/blocked/offsets', offsets=[{'topic': 'stuck', 'partition': 0, 'offset': '0'}])
    eventually(lambda: api.get('/groups/blocked')['group']['lagMs'])
    producer.communicate()
    eventually(lambda: 'hanging_transactions' not in problems(api))


def broker_settings(api, broker):
    return {c['name']: c['value'] for c in api.get(f'/brokers/{broker}/configs')['configs'] if c['source'] == 'broker'}


def reassignments_run_with_a_throttle_that_is_removed(api):
    def throttles():
        return [c for c in api.get('/topics/moved/configs')['configs'] + api.get('/brokers/1/configs')['configs']
                if 'throttled' in c['name'] and c['source'] != 'default']

    api.call('POST', '/topics', name='moved', partitions=2, replicationFactor=1)
    produce('moved', [f'{key}|{"x" * 100_000}' for key in range(80)])
    # No plan is made while a broker's disk stalls.
    plan = eventually(lambda: api.call('POST', '/reassignments/plan', goal='replicationFactor', replicationFactor=3, topics=['moved']))['partitions']
    plan = [{key: row[key] for key in ('topic', 'partition', 'replicas')} for row in plan]
    assert api.status_of('POST', '/reassignments', partitions=[plan[0], {**plan[1], 'replicas': [9]}]) == 400
    assert api.status_of('POST', '/reassignments', throttle=2048) == 400
    own = {'leader.replication.throttled.rate': '77777777'}
    api.call('PATCH', '/brokers/2/configs', configs=own)
    eventually(lambda: broker_settings(api, 2) == own)
    # The first user logs out before the end, and the second has changed the throttle.
    with Console(*SASL, log=subprocess.DEVNULL) as secured:
        for user, body in (('admin', {'partitions': plan, 'throttle': 1024}), ('ada', {'throttle': 2048})):
            secured.call('POST', '/login', user=user, password='secret')
            secured.call('POST', '/reassignments', **body)
            eventually(lambda: set(broker_settings(api, 2).values()) == {str(body['throttle'])})
            secured.call('POST', '/logout')
        await_metadata(api)
        assert api.get('/reassignments')['partitions'] and eventually(throttles)
        eventually(lambda: any(p['adding'] for p in api.get('/topics/moved')['partitions']))
        topic = api.get('/topics/moved')['topic']
        assert (topic['underReplicated'], topic['replicationFactor']) == (0, 1)
        api.call('POST', '/reassignments/cancel', partitions='all')
        eventually(lambda: not throttles() and broker_settings(api, 2) == own)
    eventually(lambda: not api.get('/reassignments')['partitions'])
    await_metadata(api)
    api.call('POST', '/reassignments', partitions=[{**row, 'replicas': [1, 2]} for row in plan], throttle=100_000_000)
    await_metadata(api)  # or a broker may show the replicas that are being added, and another no throttle yet
    eventually(lambda: all(p['replicas'] == [1, 2] for p in api.get('/topics/moved')['partitions']) and not throttles())
    api.call('POST', '/reassignments', partitions=[{**row, 'replicas': [2, 1]} for row in plan])
    eventually(lambda: all(p['replicas'] == [2, 1] for p in api.get('/topics/moved')['partitions']))
    await_metadata(api)
    api.call('POST', '/leader-elections', topics=['moved'])
    eventually(lambda: all(p['leader'] == 2 for p in api.get('/topics/moved')['partitions']))
    assert api.status_of('POST', '/reassignments/plan', goal='drain', broker=1) == 400


def registry_and_connect_are_partial_while_down_and_then_work(api):
    assert 'connect' in [gap['part'] for gap in api.get('/overview')['gaps']] and api.status_of('GET', '/registry/subjects') == 503
    (WORK / 'worker.properties').write_text(f'bootstrap.servers={BOOTSTRAP}\nlisteners=http://127.0.0.1:{WORKER}\noffset.storage.file.filename={WORK}/offsets\nplugin.path=connect-file\n'
                                            'key.converter=org.apache.kafka.connect.json.JsonConverter\nvalue.converter=org.apache.kafka.connect.json.JsonConverter\n')
    log = WORK / 'servers.log'
    servers = [subprocess.Popen([DOHLE, *arguments], stderr=log.open('a')) for arguments in (
        ['schema-registry', '--override', f'kafkastore.bootstrap.servers={BOOTSTRAP}', '--override', f'listeners=http://127.0.0.1:{REGISTRY}',
         '--override', 'kafkastore.timeout.ms=30000'],
        ['connect-standalone', str(WORK / 'worker.properties')])]
    try:
        schema = json.dumps({'type': 'record', 'name': 'R', 'fields': [{'name': 'amount', 'type': 'long'}]})
        eventually(lambda: api.call('POST', '/registry/subjects/typed-value/versions', schema=schema))
        api.call('POST', '/topics', name='typed', partitions=1)
        api.call('POST', '/topics/typed/records', value={'format': 'schema', 'subject': 'typed-value', 'text': '{"amount": 9007199254740993}'})
        assert [r['value']['text'] for r in api.records('typed', search='740993')] == ['{"amount":9007199254740993}']
        price = json.dumps({'type': 'record', 'name': 'P', 'fields': [{'name': 'p', 'type': {'type': 'bytes', 'logicalType': 'decimal', 'precision': 9, 'scale': 2}}]})
        api.call('POST', '/registry/subjects/prices/versions', schema=price)
        api.call('POST', '/topics/typed/records', value={'format': 'schema', 'subject': 'prices', 'text': json.dumps({'p': '\x04\xd2'})})
        [found] = api.records('typed', search='12.34')
        assert found['value']['text'] == '{"p":12.34}' and json.loads(found['value']['editable']['text']) == {'p': '\x04\xd2'}
        assert 'editable' not in api.records('typed', search='12.34', plain=True)[0]['value']
        records_with_schemas_are_edited_and_resent(api)
        assert api.status_of('GET', '/registry/subjects/%2E%2E/versions') == 400
        config = {'connector.class': 'FileStreamSink', 'topics': 'typed', 'file': str(WORK / 'sink'), 'my.secret.value': 's3cret'}  # the worker does not hide this name; the console does
        eventually(lambda: api.call('PUT', '/connect/connectors/sink/config', **config))
        assert 's3cret' not in json.dumps(api.get('/connect/connectors?expand=info'))
        api.call('PUT', '/connect/connectors/sink/config', **api.get('/connect/connectors/sink')['config'])
        assert 's3cret' in subprocess.check_output(['curl', '-s', f'http://127.0.0.1:{WORKER}/connectors/sink'], text=True)
        eventually(lambda: problems(api).get('failed_connectors') == ['sink'])
        api.call('PUT', '/connect/connectors/sink/config', **{**config, 'my.secret.value': ''})
        assert 's3cret' in subprocess.check_output(['curl', '-s', f'http://127.0.0.1:{WORKER}/connectors/sink'], text=True)
        masked = {**config, 'my.secret.value': '[hidden]'}
        assert 'mask' in rejection(api, 'POST', '/connect/connectors', name='copy', config=masked)
        assert 'mask' in rejection(api, 'PUT', '/connect/connectors/copy/config', **masked)
        assert 'mask' in rejection(api, 'PUT', '/connect/connectors/sink/config', **config, **{'other.password': '[hidden]'})
        servers[0].kill()
        api.call('PUT', '/connect/connectors/waiting/config', **{
            'connector.class': 'io.confluent.kafka.connect.datagen.DatagenConnector', 'kafka.topic': 'typed', 'quickstart': 'users',
            'value.converter': 'io.confluent.connect.avro.AvroConverter', 'value.converter.schema.registry.url': f'http://127.0.0.1:{REGISTRY}'})
        eventually(lambda: problems(api).get('blocked_connectors') == ['waiting'])
    except Exception as error:
        error.add_note(log.read_text()[-3000:])
        raise
    finally:
        for server in servers:
            server.kill()


def users_and_quotas_are_managed(api):
    api.call('PUT', '/users/alice/SCRAM-SHA-512', password='s3cret')
    await_metadata(api)
    assert [user['user'] for user in api.get('/users')['users']] == ['alice']
    assert api.status_of('PUT', '/users/alice/SCRAM-SHA-512', password='other', create=True) == 409
    for value in ('', '[hidden]', '••••••'):
        rejection(api, 'PUT', '/users/alice/SCRAM-SHA-512', password=value)
        for path in ('/brokers/1/configs', '/broker-defaults/configs'):
            assert re.search('mask|is empty', rejection(api, 'PATCH', path, configs={'listener.name.sasl.ssl.key.password': value}))
    api.call('DELETE', '/users/alice/SCRAM-SHA-512')
    quota = {'entity': {'user': None}, 'values': {'producer_byte_rate': '123456789'}}
    api.call('PUT', '/quotas', **quota)
    eventually(lambda: api.get('/quotas')['quotas'] == [quota])
    assert api.get('/acls') == {'acls': [], 'enabled': False} and 's3cret' not in (WORK / 'console.log').read_text()


def foreign_pages_and_bad_input_are_rejected(api):
    for path in ('/', '/topics/a/records', '/api/v1/clusters', '/api/v1/clusters/local/topics'):
        assert api.request('GET', path)[0].status == 200, path
        for header in ({'Origin': 'https://other.example'}, {'Origin': 'null'}, {'Host': 'other.example'}):
            assert api.request('GET', path, headers=header)[0].status == 403, (path, header)
    assert "script-src 'self'" in api.request('GET', '/')[0].getheader('Content-Security-Policy')
    assert api.request('POST', '/api/v1/clusters/local/topics', '{"name":"x"}', {'Content-Type': 'text/plain'})[0].status == 415
    assert api.status_of('GET', '/topics/' + 'x' * 5000 + '/configs') == 400
    draw = random.Random(2)
    values = [None, -1, 0, 2**63, 1.5, '', '7', 'bytes', 'x' * 40_000, [], [0], [-1], ['bytes'], [{}], {}, {'text': 5}, {'x' * 40_000: 'y'}, True]
    routes = {'POST /topics/bytes/records/search': 'partitions from offset time cursor limit search keyFormat', 'POST /topics/bytes/records': 'key value headers',
              'POST /topics/bytes/records/0/0/resend': 'topic partition', 'POST /reassignments/plan': 'goal topics brokers', 'POST /reassignments': 'partitions',
              'POST /reassignments/cancel': 'partitions', 'POST /acls': 'acls', 'PUT /quotas': 'entity values', 'PUT /groups/g/offsets': 'offsets',
              'PATCH /topics/bytes/configs': 'configs', 'POST /topics': 'name partitions configs', 'POST /topics/kept/delete-records': 'partitions before'}
    for _ in range(300):
        route, names = draw.choice(list(routes.items()))
        method, path = route.split()
        body = {name: draw.choice(values) for name in draw.choices(names.split(), k=3)}
        assert api.status_of(method, path, **body) in (200, 400, 404, 409), (path, str(body)[:500])


def a_login_and_the_read_only_mode_are_enforced(_):
    (WORK / 'passwords').write_bytes('\ufeffann: sésame \r\n'.encode())
    with Console('--bootstrap-server', BOOTSTRAP, '--read-only', '--override', f'password.file={WORK}/passwords', log=subprocess.DEVNULL) as api:
        assert api.status_of('GET', '/topics') == 401 and api.status_of('POST', '/login', user='ann', password='sésamesésame') == 401
        api.call('POST', '/login', user='ann', password='sésame')
        assert api.records('bytes') and api.status_of('DELETE', '/topics/bytes') == 403
        cookie = api.cookie
        api.call('POST', '/logout')
        api.cookie = cookie
        assert api.status_of('GET', '/topics') == 401


def a_session_ends_with_its_user_or_password(admin):
    scram = [*SASL, '--override', 'sasl.mechanism=SCRAM-SHA-512']
    passwords = WORK / 'changing-passwords'

    def set_scram(password):
        admin.call('PUT' if password else 'DELETE', '/users/bob/SCRAM-SHA-512', **({'password': password} if password else {}))

    def set_file(password):
        passwords.write_text(f'bob: {password}' if password else 'other: x')

    set_file(None)
    for set_password, arguments in ((set_scram, scram), (set_file, ['--bootstrap-server', BOOTSTRAP, '--override', f'password.file={passwords}'])):
        with Console(*arguments, log=subprocess.DEVNULL) as api:
            set_password('first')
            for old, new in (('first', 'second'), ('second', None)):
                eventually(lambda: api.call('POST', '/login', user='bob', password=old) == {} and api.get('/topics'))
                set_password(new)
                eventually(lambda: api.status_of('GET', '/topics') == 401)
                assert api.status_of('DELETE', '/topics/bytes') == 401


def polling_does_not_prolong_a_session(_):
    with Console(*SASL, '--override', 'login.timeout.ms=1500', log=subprocess.DEVNULL) as api:
        api.call('POST', '/login', user='ada', password='secret')
        began = time.monotonic()

        def poll():
            api.request('GET', '/api/v1/clusters')
            return api.request('GET', '/api/v1/clusters/local/brokers', headers={'X-Idle-Ms': str(int((time.monotonic() - began) * 1000))})[0].status

        eventually(lambda: poll() == 401)


def a_stuck_partition_is_reported(api):
    api.call('POST', '/topics', name='poisoned', partitions=2)
    for partition in (0, 1):
        produce('poisoned', ['k|v'] * 3, '-p', str(partition))
    api.call('PUT', '/groups/sick/offsets', offsets=[{'topic': 'poisoned', 'partition': p, 'offset': o} for p, o in ((0, '3'), (1, '1'))])
    with subprocess.Popen([DOHLE, 'console-consumer', '--bootstrap-server', BOOTSTRAP, '--topic', 'poisoned', '--group', 'sick',
                           '--consumer-property', 'enable.auto.commit=false'], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as consumer:
        try:
            eventually(lambda: [p['details'] for p in api.get('/overview')['problems'] if p['kind'] == 'stuck_partitions'] == [['sick: poisoned-1']])
            assert api.status_of('POST', '/groups/sick/offsets/delete', topic='poisoned') == 409
            assert api.status_of('POST', '/groups/sick/offsets/delete', topic='bytes') == 404
        finally:
            consumer.terminate()
    eventually(lambda: 'sick' in problems(api).get('stopped_groups', []))


def failed_logins_delay_no_other_user_and_graphs_survive_a_logout(_):
    with Console(*SASL, log=subprocess.DEVNULL) as api, concurrent.futures.ThreadPoolExecutor(24) as pool:
        attempts = [pool.submit(copy.copy(api).status_of, 'POST', '/login', user='ada', password='wrong') for _ in range(24)]
        eventually(lambda: any(attempt.done() and attempt.result() == 429 for attempt in attempts))
        api.call('POST', '/login', user='admin', password='secret')
        first = eventually(lambda: api.get('/overview')['graphs']['times'])[0]
        second_browser = copy.copy(api)
        second_browser.call('POST', '/login', user='admin', password='secret')
        api.call('POST', '/logout')
        assert second_browser.get('/overview')['graphs']['times'][0] == first
        second_browser.call('POST', '/logout')
        api.call('POST', '/login', user='admin', password='secret')
        assert api.get('/overview')['graphs']['times'][0] == first
        assert {attempt.result() for attempt in attempts} == {401, 429}
        api.call('POST', '/login', user='ada', password='secret')
        assert first not in api.get('/overview')['graphs']['times']


def a_dead_broker_gives_partial_results(api):
    api.call('POST', '/topics', name='fragile', partitions=3, replicationFactor=1)
    produce('fragile', [f'{key}|v' for key in range(30)])
    for name, least in (('strict', '3'), ('loose', '2')):
        api.call('POST', '/topics', name=name, partitions=1, replicationFactor=3, configs={'min.insync.replicas': least})
    os.kill(NODE_3, signal.SIGKILL)
    eventually(lambda: problems(api).get('broker_down') == ['3'] and 'fragile' in problems(api).get('offline_partitions', []))
    eventually(lambda: problems(api).get('under_min_isr_partitions') == ['strict'])
    await_metadata(api)
    assert {p['cause'] for p in api.get('/overview')['problems'] if p['kind'].startswith(('offline_', 'under_'))} == {'broker_down'}
    page = api.call('POST', '/topics/fragile/records/search')
    assert page['records'] and len(page['errors']) == 1 and api.get('/topics')['gaps']
    assert [api.get('/topics/fragile')['topic'][key] for key in ('records', 'bytes')] == [None, None]


def main():
    with open(WORK / 'console.log', 'w') as log, Console(
            '--bootstrap-server', BOOTSTRAP, '--schema-registry', f'127.0.0.1:{REGISTRY}', '--connect', f'127.0.0.1:{WORKER}',
            '--override', 'hanging.transaction.ms=500', '--override', 'lag.warning.ms=2000', '--override', 'refresh.interval.ms=1000', log=log) as api:
        eventually(lambda: len(api.get('/brokers')['brokers']) == 3 and not {'broker_down', 'no_active_controller'} & problems(api).keys())
        for case in (topics_are_created_changed_and_deleted, records_are_deleted_only_as_specified, every_route_rejects_unknown_fields_and_missing_targets,
                     fields_are_read_and_searched_as_they_are_shown, searches_find_what_a_consumer_reads, records_are_produced_tailed_and_resent_unchanged,
                     a_resent_record_keeps_what_was_not_edited, newest_filters_and_end_times_span_all_partitions, newest_reports_records_behind_a_backfill,
                     masks_and_connector_secrets_are_hidden_and_never_written, coordinator_records_are_decoded,
                     a_tail_follows_added_partitions_and_reports_a_recreated_topic, lag_ignores_markers_and_offsets_are_reset, share_groups_show_their_lag,
                     a_hanging_transaction_is_reported, reassignments_run_with_a_throttle_that_is_removed,
                     registry_and_connect_are_partial_while_down_and_then_work, users_and_quotas_are_managed, foreign_pages_and_bad_input_are_rejected,
                     a_login_and_the_read_only_mode_are_enforced, a_session_ends_with_its_user_or_password, polling_does_not_prolong_a_session,
                     a_stuck_partition_is_reported, failed_logins_delay_no_other_user_and_graphs_survive_a_logout, a_dead_broker_gives_partial_results):
            try:
                case(api)
                print('ok     ', case.__name__, flush=True)
            except Exception:
                print('FAILED ', case.__name__, traceback.format_exc(), flush=True)


main()
