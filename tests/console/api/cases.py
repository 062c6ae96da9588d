"""Cases for the console's API: cases.py BOOTSTRAP FOLDER PID_OF_NODE_3 REGISTRY_PORT CONNECT_PORT SASL_BOOTSTRAP"""

import concurrent.futures
import copy
import functools
import gzip
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import time
import traceback

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from console_process import quoted
from record_cases import (
    a_resent_record_keeps_what_was_not_edited,
    exports_and_tombstones_follow_the_command_line,
    newest_filters_and_end_times_span_all_partitions,
    newest_reports_records_behind_a_backfill,
    records_are_produced_tailed_and_resent_unchanged,
    records_with_schemas_are_edited_and_resent,
    records_with_schemas_are_produced_and_searched,
    resend,
    searches_find_what_a_consumer_reads,
)
from steps import (
    BOOTSTRAP,
    Console,
    DOHLE,
    HOSTILE,
    NODE_3,
    REGISTRY,
    SASL,
    WORK,
    WORKER,
    await_metadata,
    eventually,
    open_transaction,
    problems,
    produce,
    rejection,
)


def records_are_deleted_only_as_specified(api):
    def starts():
        return [p['startOffset'] for p in api.get('/topics/kept')['partitions']]

    api.call('POST', '/topics', name='kept', partitions=2)
    for partition, count in enumerate([6, 2]):
        produce('kept', ['k|v'] * count, '-p', str(partition))
    for body in (
        {},
        {'offset': '2'},
        {'before': '2'},
        {'partitions': [0]},
        {'partitions': [], 'before': '1'},
        {'partitions': 'all', 'before': -1},
        {'partitions': 'all', 'before': None},
        {'partitions': 'all', 'before': '5'},
        {'partitions': [0, 2], 'before': '1'},
    ):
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
        elif (match := re.fullmatch(r'    (put|post|patch|delete):', line)) and not re.search(
            '^/logout|^/connect.*/config', path
        ):
            assert 'Unknown field typo' in rejection(api, match[1].upper(), path, typo=1), path
            checked += 1
    assert checked > 30
    assert 'headers[].value.txt' in rejection(
        api, 'POST', '/topics/kept/records', value=None, headers=[{'key': 'h', 'value': {'txt': ''}}]
    )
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
    assert values(valueFormat='integer')[:3] == ['ff0001', str(-(2**63)), str(0x3FC00000)]
    assert values(valueFormat='float', search='1.5') == ['1.5']
    assert values(valueFormat='text')[2] == '?\ufffd\ufffd\ufffd' and values(valueFormat='hex')[3].startswith('7b22')


def send_change(api, method, path, body=None, **headers):
    named = {f'X-{name.title()}': value for name, value in headers.items()}
    response, content = api.request(method, '/api/v1/clusters/local' + path, body and json.dumps(body), named)
    return response.status, json.loads(content)


def a_loss_needs_its_current_preview(api):
    send = functools.partial(send_change, api)
    api.call('POST', '/topics', name='busy', partitions=1, configs={'retention.ms': '-1'})
    produce('busy', ['a|1'])
    for configs in ({'retention.ms': '7'}, {'retention.ms': None}, {'cleanup.policy': 'compact'}):
        status, body = send('PATCH', '/topics/busy/configs', {'configs': configs})
        assert (status, body['error']) == (428, 'CONFIRMATION_REQUIRED') and 'X-Confirm' in body['message'], body
    assert send('PATCH', '/brokers/1/configs', {'configs': {'log.retention.ms': '7'}})[0] == 428
    assert send('PATCH', '/topics/busy/configs', {'configs': {'segment.ms': '9000000'}})[0] == 200

    # Records that arrive do not outdate a preview, and of several editors only one passes.
    edits = [('PATCH', '/topics/busy/configs', {'configs': {'retention.ms': f'{n}00000000'}}) for n in range(1, 7)]
    previews = [send(*edit, preview='true')[1]['id'] for edit in edits]
    produce('busy', ['b|2'])
    assert send(*edits[0], confirm=previews[1])[1]['error'] == 'PREVIEW_OUTDATED'
    with concurrent.futures.ThreadPoolExecutor(len(edits)) as pool:
        statuses = list(pool.map(lambda edit, name: send(*edit, confirm=name)[0], edits, previews))
    assert sorted(statuses) == [200] + [409] * 5, statuses

    # A harmless change becomes a loss.
    longer = 'PATCH', '/topics/busy/configs', {'configs': {'retention.ms': '900000000'}}
    preview = send(*longer, preview='true')[1]
    assert preview['changes'][0]['harm'] is None
    api.call('PATCH', '/topics/busy/configs', configs={'retention.ms': '-1'})
    await_metadata(api)
    status, body = send(*longer, confirm=preview['id'])
    assert status == 409 and body['preview']['changes'][0]['harm'], body

    deletion = 'POST', '/topics/busy/delete-records', {'partitions': 'all', 'before': 'end'}
    preview = send(*deletion)[1]['preview']
    assert preview['changes'][0]['lost_records'] == 2
    produce('busy', ['c|3'])
    assert send(*deletion, confirm=preview['id'])[0] == 200 and api.get('/topics/busy')['topic']['records'] == '0'

    acl = {'resourceType': 'TOPIC', 'resourceName': 'a', 'patternType': 'LITERAL', 'principal': 'User:erin'}
    acl |= {'host': '*', 'operation': 'READ', 'permission': 'ALLOW'}
    for field, wrong in [
        *(('resourceName', name) for name in ('a, b', 'a ', 'a*')),
        *(('principal', name) for name in ('user:erin', 'User:team-*', 'User:erin, User:kim', 'User:erin,kim')),
        *(('host', name) for name in ('localhost', '127.0.0.1, 10.0.0.2')),
    ]:
        row = acl | {field: wrong}
        assert wrong in send('POST', '/acls', {'acls': [row]}, preview='true')[1]['message']
    assert send('PUT', '/users/erin%20/SCRAM-SHA-512', {'password': 'p'}, preview='true')[0] == 400
    assert send('PUT', '/users/deleted/SCRAM-SHA-512', {'password': 'p', 'create': False})[0] == 404
    api.call('DELETE', '/topics/busy')


def stale_drains_and_cancellations_are_rejected(api):
    send = functools.partial(send_change, api)

    def drained():
        configs = api.get('/broker-defaults/configs')['configs']
        return next((one['value'] for one in configs if one['name'] == 'balancer.drained.brokers'), '')

    api.call('POST', '/topics', name='drained', partitions=1, replicationFactor=1)
    produce('drained', [f'{n}|{os.urandom(2000).hex()}' for n in range(1000)])
    [broker] = api.get('/topics/drained')['partitions'][0]['replicas']
    move = {'topic': 'drained', 'partition': 0, 'replicas': [broker % 3 + 1]}
    drain = 'POST', '/reassignments', {'partitions': [move], 'throttle': 1024, 'drainedBroker': broker}
    api.call('POST', '/topics', name='late', partitions=1, replicationFactor=3)
    status, body = send(*drain)
    assert status == 428 and 'leaves replicas' in body['message'], body
    stale = send('POST', '/balancer', {'command': 'apply'}, preview='true')[1]
    assert send(*drain, confirm=body['preview']['id'])[0] == 200
    await_metadata(api)
    assert drained() == str(broker)
    assert send('POST', '/balancer', {'command': 'apply'}, confirm=stale['id'])[0] == 409
    assert 'another move' in send('POST', '/reassignments/cancel', {'partitions': [move]})[1]['message']
    api.call('POST', '/reassignments/cancel', partitions='all')
    eventually(lambda: not drained() and api.get('/reassignments')['throttle'] is None)
    for topic in ('drained', 'late'):
        api.call('DELETE', f'/topics/{topic}')


def topics_are_created_changed_and_deleted(api):
    api.call(
        'POST',
        '/topics',
        name='orders',
        partitions=2,
        replicationFactor=3,
        configs={'retention.ms': '9007199254740993'},
    )
    assert api.status_of('POST', '/topics', name='orders') == 409
    assert api.status_of('POST', '/topics', name='a b') == 400
    api.call('POST', '/topics/orders/partitions', count=3)
    assert len(api.get('/topics/orders')['partitions']) == 3
    api.call('PATCH', '/topics/orders/configs', configs={'cleanup.policy': 'compact'})
    eventually(
        lambda: (
            {c['name']: c['value'] for c in api.get('/topics/orders/configs')['configs'] if c['source'] == 'topic'}
            == {'retention.ms': '9007199254740993', 'cleanup.policy': 'compact'}
        )
    )
    eventually(
        lambda: (
            [(t['cleanupPolicy'], t['retentionMs']) for t in api.get('/topics')['topics'] if t['name'] == 'orders']
            == [('compact', '9007199254740993')]
        )
    )
    await_metadata(api)
    assert 'cleanup.policy' in rejection(api, 'POST', '/topics/orders/delete-records', partitions='all', before='end')
    assert api.status_of('PATCH', '/brokers/1/configs', configs={'log.dirs': '/x'}) == 400
    api.call('DELETE', '/topics/orders')
    assert api.status_of('GET', '/topics/orders') == 404


def masks_and_connector_secrets_are_hidden_and_never_written(api):
    api.call('POST', '/topics', name='secrets', partitions=1)
    settings = {
        'properties': {'name': 'c', 'connection.password': 's3cret', 'source.cluster.sasl.jaas.config': 's3cret'}
    }
    produce(
        'secrets',
        [
            f'connector-c|{json.dumps(settings)}',
            f'task-c-0|{json.dumps(settings)}',
            'session-key|{"key":"s3cret","algorithm":"HmacSHA256"}',
            'status-task-c-0|{"state":"FAILED","trace":"No suitable driver found for jdbc:x://db?password=s3cret"}',
        ],
    )
    produce('edited', ['k|{"card":"s3cret"}'], '-p', '0')
    with Console(
        '--bootstrap-server',
        BOOTSTRAP,
        '--override',
        'mask.cards.topics=edit.*',
        '--override',
        'mask.cards.fields=value.card',
        log=subprocess.DEVNULL,
    ) as masking:
        for topic in ('secrets', 'edited'):
            for form in ('auto', 'text', 'hex'):
                shown = json.dumps(masking.records(topic, valueFormat=form))
                assert '[hidden]' in shown and 's3cret' not in shown and b's3cret'.hex() not in shown
            assert not masking.records(topic, search='s3cret') and not masking.records(
                topic, filter='value contains "s3cret"'
            )
            record = masking.records(topic, search='"[hidden]"', **{'from': 'oldest'})[0]
            rejection(
                masking,
                'POST',
                f'/topics/{topic}/records',
                key={'text': record['key']['text']},
                value={'text': record['value']['text']},
            )
            for edits in ({'topic': 'bytes'}, {'key': {'text': 'plain'}}):
                rejection(masking, 'POST', f'/topics/{topic}/records/0/{record["offset"]}/resend', **edits)
        resend(masking, {'topic': 'edited', **record})
    assert len(api.records('edited', search='s3cret')) == 2


def coordinator_records_are_decoded(api):
    eventually(
        lambda: (
            api.status_of('PUT', '/groups/decoded/offsets', offsets=[{'topic': 'bytes', 'partition': 0, 'offset': '1'}])
            == 200
        )
    )
    [commit, *_] = api.records(
        '__consumer_offsets',
        filter='key.group = "decoded" and key.type = "OffsetCommitKey"',
        columns=['key.topic', 'value.offset'],
    )
    assert commit['columns'] == ['bytes', '1']
    assert api.records(
        '__transaction_state', filter='key.transactionalId = "mixed" and value.transactionPartitions.topic = "mixed"'
    )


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
    assert (
        '\nINFO forged' not in (WORK / 'console.log').read_text() and 'ledger-0=0' in (WORK / 'console.log').read_text()
    )


def share_groups_show_their_lag(api):
    api.call('POST', '/topics', name='jobs', partitions=1)
    produce('jobs', [f'k|{number}' for number in range(5)])
    for tool in ('share-groups --reset-offsets --to-earliest --execute', 'console-share-consumer --max-messages 2'):
        subprocess.run(
            [DOHLE, *tool.split(), '--bootstrap-server', BOOTSTRAP, '--group', 'pool', '--topic', 'jobs'],
            check=True,
            capture_output=True,
            timeout=90,
        )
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
        return [
            c
            for c in api.get('/topics/moved/configs')['configs'] + api.get('/brokers/1/configs')['configs']
            if 'throttled' in c['name'] and c['source'] != 'default'
        ]

    api.call('POST', '/topics', name='moved', partitions=2, replicationFactor=1)
    produce('moved', [f'{key}|{"x" * 100_000}' for key in range(80)])
    # No plan is made while a broker's disk stalls.
    plan = eventually(
        lambda: api.call('POST', '/reassignments/plan', goal='replicationFactor', replicationFactor=3, topics=['moved'])
    )['partitions']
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


def start_registry_and_worker(log):
    (WORK / 'worker.properties').write_text(
        f'bootstrap.servers={BOOTSTRAP}\nlisteners=http://127.0.0.1:{WORKER}\noffset.storage.file.filename={WORK}/offsets\nplugin.path=connect-file\n'
        'key.converter=org.apache.kafka.connect.json.JsonConverter\nvalue.converter=org.apache.kafka.connect.json.JsonConverter\n'
    )
    return [
        subprocess.Popen([DOHLE, *arguments], stderr=log.open('a'))
        for arguments in (
            [
                'schema-registry',
                '--override',
                f'kafkastore.bootstrap.servers={BOOTSTRAP}',
                '--override',
                f'listeners=http://127.0.0.1:{REGISTRY}',
                '--override',
                'kafkastore.timeout.ms=30000',
            ],
            ['connect-standalone', str(WORK / 'worker.properties')],
        )
    ]


def registry_and_connect_are_partial_while_down_and_then_work(api):
    assert (
        'connect' in [gap['part'] for gap in api.get('/overview')['gaps']]
        and api.status_of('GET', '/registry/subjects') == 503
    )
    log = WORK / 'servers.log'
    servers = start_registry_and_worker(log)
    try:
        records_with_schemas_are_produced_and_searched(api)
        records_with_schemas_are_edited_and_resent(api)
        assert api.status_of('GET', '/registry/subjects/%2E%2E/versions') == 400
        config = {
            'connector.class': 'FileStreamSink',
            'topics': 'typed',
            'file': str(WORK / 'sink'),
            'my.secret.value': 's3cret',
        }  # the worker does not hide this name; the console does
        eventually(lambda: api.call('PUT', '/connect/connectors/sink/config', **config))
        assert 's3cret' not in json.dumps(api.get('/connect/connectors?expand=info'))
        api.call('PUT', '/connect/connectors/sink/config', **api.get('/connect/connectors/sink')['config'])
        assert 's3cret' in subprocess.check_output(
            ['curl', '-s', f'http://127.0.0.1:{WORKER}/connectors/sink'], text=True
        )
        eventually(lambda: problems(api).get('failed_connectors') == ['sink'])
        api.call('PUT', '/connect/connectors/sink/config', **{**config, 'my.secret.value': ''})
        assert 's3cret' in subprocess.check_output(
            ['curl', '-s', f'http://127.0.0.1:{WORKER}/connectors/sink'], text=True
        )
        masked = {**config, 'my.secret.value': '[hidden]'}
        assert 'mask' in rejection(api, 'POST', '/connect/connectors', name='copy', config=masked)
        assert 'mask' in rejection(api, 'PUT', '/connect/connectors/copy/config', **masked)
        assert 'mask' in rejection(
            api, 'PUT', '/connect/connectors/sink/config', **config, **{'other.password': '[hidden]'}
        )
        servers[0].kill()
        api.call(
            'PUT',
            '/connect/connectors/waiting/config',
            **{
                'connector.class': 'io.confluent.kafka.connect.datagen.DatagenConnector',
                'kafka.topic': 'typed',
                'quickstart': 'users',
                'value.converter': 'io.confluent.connect.avro.AvroConverter',
                'value.converter.schema.registry.url': f'http://127.0.0.1:{REGISTRY}',
            },
        )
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
            assert re.search(
                'mask|is empty', rejection(api, 'PATCH', path, configs={'listener.name.sasl.ssl.key.password': value})
            )
    api.call('DELETE', '/users/alice/SCRAM-SHA-512')
    quota = {'entity': {'user': None}, 'values': {'producer_byte_rate': '123456789'}}
    api.call('PUT', '/quotas', **quota)
    eventually(lambda: api.get('/quotas')['quotas'] == [quota])
    assert api.get('/acls') == {'acls': [], 'enabled': False} and 's3cret' not in (WORK / 'console.log').read_text()


def assets_are_the_same_with_and_without_gzip(api):
    paths = re.findall(r'assets/[\w.-]+', api.request('GET', '/')[1].decode())
    assert any(path.endswith('.js') for path in paths)
    for path in paths:
        compressed = api.request('GET', f'/{path}', headers={'Accept-Encoding': 'gzip'})[1]
        assert api.request('GET', f'/{path}')[1] == gzip.decompress(compressed) != b'', path


def foreign_pages_and_bad_input_are_rejected(api):
    for path in ('/', '/topics/a/records', '/api/v1/clusters', '/api/v1/clusters/local/topics'):
        assert api.request('GET', path)[0].status == 200, path
        for header in ({'Origin': 'https://other.example'}, {'Origin': 'null'}, {'Host': 'other.example'}):
            assert api.request('GET', path, headers=header)[0].status == 403, (path, header)
    assert "script-src 'self'" in api.request('GET', '/')[0].getheader('Content-Security-Policy')
    assert (
        api.request('POST', '/api/v1/clusters/local/topics', '{"name":"x"}', {'Content-Type': 'text/plain'})[0].status
        == 415
    )
    assert api.status_of('GET', '/topics/' + 'x' * 5000 + '/configs') == 400
    draw = random.Random(2)
    values = [
        None,
        -1,
        0,
        2**63,
        1.5,
        '',
        '7',
        'bytes',
        'x' * 40_000,
        [],
        [0],
        [-1],
        ['bytes'],
        [{}],
        {},
        {'text': 5},
        {'x' * 40_000: 'y'},
        True,
    ]
    routes = {
        'POST /topics/bytes/records/search': 'partitions from offset time cursor limit search keyFormat',
        'POST /topics/bytes/records': 'key value headers',
        'POST /topics/bytes/records/0/0/resend': 'topic partition',
        'POST /reassignments/plan': 'goal topics brokers',
        'POST /reassignments': 'partitions',
        'POST /reassignments/cancel': 'partitions',
        'POST /acls': 'acls',
        'PUT /quotas': 'entity values',
        'PUT /groups/g/offsets': 'offsets',
        'PATCH /topics/bytes/configs': 'configs',
        'POST /topics': 'name partitions configs',
        'POST /topics/kept/delete-records': 'partitions before',
    }
    for _ in range(300):
        route, names = draw.choice(list(routes.items()))
        method, path = route.split()
        body = {name: draw.choice(values) for name in draw.choices(names.split(), k=3)}
        assert api.status_of(method, path, **body) in (200, 400, 404, 409), (path, str(body)[:500])


def a_login_and_the_read_only_mode_are_enforced(_):
    (WORK / 'passwords').write_bytes('\ufeffann: sésame \r\n'.encode())
    with Console(
        '--bootstrap-server',
        BOOTSTRAP,
        '--read-only',
        '--override',
        f'password.file={WORK}/passwords',
        log=subprocess.DEVNULL,
    ) as api:
        assert (
            api.status_of('GET', '/topics') == 401
            and api.status_of('POST', '/login', user='ann', password='sésamesésame') == 401
        )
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
        admin.call(
            'PUT' if password else 'DELETE', '/users/bob/SCRAM-SHA-512', **({'password': password} if password else {})
        )

    def set_file(password):
        passwords.write_text(f'bob: {password}' if password else 'other: x')

    set_file(None)
    for set_password, arguments in (
        (set_scram, scram),
        (set_file, ['--bootstrap-server', BOOTSTRAP, '--override', f'password.file={passwords}']),
    ):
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
            return api.request(
                'GET',
                '/api/v1/clusters/local/brokers',
                headers={'X-Idle-Ms': str(int((time.monotonic() - began) * 1000))},
            )[0].status

        eventually(lambda: poll() == 401)


def a_stuck_partition_is_reported(api):
    api.call('POST', '/topics', name='poisoned', partitions=2)
    for partition in (0, 1):
        produce('poisoned', ['k|v'] * 3, '-p', str(partition))
    api.call(
        'PUT',
        '/groups/sick/offsets',
        offsets=[{'topic': 'poisoned', 'partition': p, 'offset': o} for p, o in ((0, '3'), (1, '1'))],
    )
    with subprocess.Popen(
        [
            DOHLE,
            'console-consumer',
            '--bootstrap-server',
            BOOTSTRAP,
            '--topic',
            'poisoned',
            '--group',
            'sick',
            '--consumer-property',
            'enable.auto.commit=false',
        ],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as consumer:
        try:
            eventually(lambda: 'sick' in problems(api).get('groups_behind', []))
            assert 'sick: poisoned-1: ' in str(api.get('/overview')['problems'])
            assert api.status_of('POST', '/groups/sick/offsets/delete', topic='poisoned') == 409
            assert api.status_of('POST', '/groups/sick/offsets/delete', topic='bytes') == 404
        finally:
            consumer.terminate()
    eventually(lambda: 'sick' in problems(api).get('stopped_groups', []))


def failed_logins_delay_no_other_user_and_graphs_survive_a_logout(_):
    with Console(*SASL, log=subprocess.DEVNULL) as api, concurrent.futures.ThreadPoolExecutor(24) as pool:
        attempts = [
            pool.submit(copy.copy(api).status_of, 'POST', '/login', user='ada', password='wrong') for _ in range(24)
        ]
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
        api.call(
            'POST', '/topics', name=name, partitions=1, replicationFactor=3, configs={'min.insync.replicas': least}
        )
    os.kill(NODE_3, signal.SIGKILL)
    eventually(
        lambda: problems(api).get('broker_down') == ['3'] and 'fragile' in problems(api).get('offline_partitions', [])
    )
    eventually(lambda: problems(api).get('under_min_isr_partitions') == ['strict'])
    await_metadata(api)
    assert {p['cause'] for p in api.get('/overview')['problems'] if p['kind'].startswith(('offline_', 'under_'))} == {
        'broker_down'
    }
    page = api.call('POST', '/topics/fragile/records/search')
    assert page['records'] and len(page['errors']) == 1 and api.get('/topics')['gaps']
    assert [api.get('/topics/fragile')['topic'][key] for key in ('records', 'bytes')] == [None, None]


def main():
    with (
        open(WORK / 'console.log', 'w') as log,
        Console(
            '--bootstrap-server',
            BOOTSTRAP,
            '--schema-registry',
            f'127.0.0.1:{REGISTRY}',
            '--connect',
            f'127.0.0.1:{WORKER}',
            '--override',
            'hanging.transaction.ms=500',
            '--override',
            'lag.warning.ms=2000',
            '--override',
            'refresh.interval.ms=1000',
            log=log,
        ) as api,
    ):
        eventually(
            lambda: (
                len(api.get('/brokers')['brokers']) == 3
                and not {'broker_down', 'no_active_controller'} & problems(api).keys()
            )
        )
        for case in (
            topics_are_created_changed_and_deleted,
            records_are_deleted_only_as_specified,
            a_loss_needs_its_current_preview,
            stale_drains_and_cancellations_are_rejected,
            every_route_rejects_unknown_fields_and_missing_targets,
            fields_are_read_and_searched_as_they_are_shown,
            searches_find_what_a_consumer_reads,
            records_are_produced_tailed_and_resent_unchanged,
            a_resent_record_keeps_what_was_not_edited,
            newest_filters_and_end_times_span_all_partitions,
            exports_and_tombstones_follow_the_command_line,
            newest_reports_records_behind_a_backfill,
            masks_and_connector_secrets_are_hidden_and_never_written,
            coordinator_records_are_decoded,
            a_tail_follows_added_partitions_and_reports_a_recreated_topic,
            lag_ignores_markers_and_offsets_are_reset,
            share_groups_show_their_lag,
            a_hanging_transaction_is_reported,
            reassignments_run_with_a_throttle_that_is_removed,
            registry_and_connect_are_partial_while_down_and_then_work,
            users_and_quotas_are_managed,
            assets_are_the_same_with_and_without_gzip,
            foreign_pages_and_bad_input_are_rejected,
            a_login_and_the_read_only_mode_are_enforced,
            a_session_ends_with_its_user_or_password,
            polling_does_not_prolong_a_session,
            a_stuck_partition_is_reported,
            failed_logins_delay_no_other_user_and_graphs_survive_a_logout,
            a_dead_broker_gives_partial_results,
        ):
            try:
                case(api)
                print('ok     ', case.__name__, flush=True)
            except Exception:
                print('FAILED ', case.__name__, traceback.format_exc(), flush=True)


main()
