"""Causes each kind of audit event, and looks for it in the log. Every secret here contains SECRET."""

import base64
import functools
import http.client
import json
import os
import pathlib
import re
import struct
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from servers import PLAIN_MODULE, Node, Server, eventually, free_port, run_in, tool, write_settings
from wire import array, text


def events(name):
    lines = pathlib.Path(f'{name}.audit').read_text().split('\n')[:-1]
    return [json.loads(line) for line in lines]


def contains(value, wanted):
    if isinstance(wanted, dict):
        return isinstance(value, dict) and all(
            key in value and contains(value[key], each) for key, each in wanted.items()
        )
    if isinstance(wanted, list):
        return all(any(contains(item, each) for item in value) for each in wanted)
    return value == wanted


def expect(log, action, resource=None, outcome='success', **wanted):
    """Waits for an event; `resource` is 'TYPE:name', or only a type."""
    wanted.update(action=action, **({'outcome': outcome} if outcome else {}))
    if resource:
        wanted['resource'] = dict(zip(('type', 'name'), resource.split(':', 1)))
    try:
        return eventually(lambda: [event for event in events(log) if contains(event, wanted)], wanted, 30)
    except AssertionError as error:
        raise AssertionError(f'{error}; the last events are {events(log)[-2:]}') from None


@functools.cache
def node():
    for user in ('admin', 'bob'):
        write_settings(
            user,
            {
                'security.protocol': 'SASL_PLAINTEXT',
                'sasl.mechanism': 'PLAIN',
                'sasl.jaas.config': f'{PLAIN_MODULE} username="{user}" password="SECRET-{user}";',
            },
        )
    return Node(
        'node',
        {'SECURE': 'SASL_PLAINTEXT'},
        {
            'audit.log.file': 'node.audit',
            'audit.log.max.events.per.second': 200,
            'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
            'listener.name.secure.plain.sasl.jaas.config': f'{PLAIN_MODULE} user_admin="SECRET-admin" user_bob="SECRET-bob";',
            'listener.name.secure.scram-sha-256.sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required;',
            'connections.max.reauth.ms': 600000,
            'delegation.token.secret.key': 'SECRET-tokens',
            'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
            'super.users': 'User:admin;User:ANONYMOUS',
        },
    ).start()


def run(command, user='admin', succeeds=True):
    name, *arguments = command.split()
    status, output = tool(name, '--bootstrap-server', node().address('SECURE'), '--command-config', user, *arguments)
    assert succeeds is None or (status == 0) == succeeds, output
    return output


def changes(command, action, resource, outcome='success', **details):
    output = run(command, succeeds=True if outcome == 'success' else None)
    expect(
        'node',
        action,
        resource,
        outcome,
        principal='User:admin',
        address='127.0.0.1',
        listener='SECURE',
        **({'details': details} if details else {}),
    )
    return output


def logins():
    client = node().connect('SECURE')
    assert client.log_in('bob', 'SECRET-bob') == 0 and client.log_in('bob', 'SECRET-bob') == 0
    expect(
        'node',
        'Login',
        category='login',
        principal='User:bob',
        address='127.0.0.1',
        listener='SECURE',
        details={'mechanism': 'PLAIN'},
    )
    expect('node', 'Reauthenticate', principal='User:bob')
    for user in ('bob', 'x"\n{"forged":1}'):
        assert node().connect('SECURE').log_in(user, 'SECRET-wrong') == 58
        expect('node', 'Login', outcome='failure', principal=f'User:{user}')
    write_settings(
        'scram',
        {
            'security.protocol': 'SASL_PLAINTEXT',
            'sasl.mechanism': 'SCRAM-SHA-256',
            'sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required username="eve" password="SECRET";',
        },
    )
    run('topics --list', 'scram', succeeds=False)
    expect('node', 'Login', outcome='failure', principal='User:eve', details={'mechanism': 'SCRAM-SHA-256'})


def topics_and_partitions():
    changes(
        'topics --create --topic t --partitions 2 --config retention.ms=7000000',
        'CreateTopics',
        'TOPIC:t',
        partition_count=2,
        configs=[{'name': 'retention.ms', 'value': '7000000'}],
    )
    assert len(expect('node', 'CreateTopics', 'TOPIC:t')) == 1
    changes('topics --create --topic t', 'CreateTopics', 'TOPIC:t', 'failure')
    changes('topics --alter --topic t --partitions 3', 'CreatePartitions', 'TOPIC:t', partition_count=3)
    assert (
        tool('console-producer', '--bootstrap-server', node().address(), '--topic', 'auto', data='SECRET\nSECRET\n')[0]
        == 0
    )
    expect('node', 'CreateTopics', 'TOPIC:auto', details={'automatic': True})
    pathlib.Path('plan').write_text('{"version":1,"partitions":[{"topic":"auto","partition":0,"offset":1}]}')
    changes(
        'delete-records --offset-json-file plan',
        'DeleteRecords',
        'TOPIC:auto',
        partitions=[{'partition': 0, 'offset': 1}],
    )
    directory = node().settings['log.dirs']
    pathlib.Path('plan').write_text(
        json.dumps(
            {'version': 1, 'partitions': [{'topic': 't', 'partition': 1, 'replicas': [1], 'log_dirs': [directory]}]}
        )
    )
    changes(
        'reassign-partitions --execute --reassignment-json-file plan',
        'AlterPartitionReassignments',
        'TOPIC:t',
        partitions=[{'partition': 1, 'replicas': [1]}],
    )
    expect('node', 'AlterReplicaLogDirs', 'TOPIC:t', details={'log_dir': directory})
    changes(
        'leader-election --election-type unclean --topic t --partition 0',
        'ElectLeaders',
        'TOPIC:t',
        'failure',
        election_type='UNCLEAN',
    )
    changes('topics --delete --topic auto', 'DeleteTopics', 'TOPIC:auto')
    node().connect().call(
        19, 2, array([text('dry') + struct.pack('>ihii', 1, 1, 0, 0)]) + struct.pack('>i?', 9000, True)
    )


def configs_show_values_but_no_secrets():
    alter, action = 'configs --alter --entity-type', 'IncrementalAlterConfigs'
    changes(
        f'{alter} topics --entity-name t --delete-config retention.ms',
        action,
        'TOPIC:t',
        configs=[{'name': 'retention.ms', 'operation': 'DELETE'}],
    )
    changes(
        f'{alter} topics --entity-name t --add-config ssl.key.password=SECRET',
        action,
        'TOPIC:t',
        'failure',
        configs=[{'value': '[hidden]'}],
    )
    changes(
        f'{alter} brokers --entity-name 1 --add-config listener.name.other.ssl.key.password=SECRET,plugin.token=SECRET,log.retention.ms=9000000',
        action,
        'BROKER:1',
        configs=[{'name': 'plugin.token', 'value': '[hidden]'}, {'name': 'log.retention.ms', 'value': '9000000'}],
    )
    changes(
        f'{alter} broker-loggers --entity-name 1 --add-config broker=DEBUG',
        action,
        'BROKER_LOGGER:1',
        configs=[{'value': 'DEBUG'}],
    )
    node().connect().call(33, 0, array([b'\2' + text('t') + array([text('retention.ms') + text('8000000')])]) + b'\0')
    expect('node', 'AlterConfigs', 'TOPIC:t', details={'configs': [{'value': '8000000'}]})
    changes(
        f'{alter} users --entity-name u --add-config producer_byte_rate=1024',
        'AlterClientQuotas',
        'CLIENT_QUOTA:user=u',
        quotas=[{'value': 1024}],
    )
    changes(
        f'{alter} users --entity-name u --add-config SCRAM-SHA-256=[password=SECRET]',
        'AlterUserScramCredentials',
        'USER:u',
        operation='SET',
    )


def acls_and_tokens():
    entry = {'principal': 'User:bob', 'operation': 'DESCRIBE', 'permission': 'ALLOW', 'pattern': 'LITERAL'}
    changes('acls --add --allow-principal User:bob --operation Describe --topic x', 'CreateAcls', 'TOPIC:x', **entry)
    changes('acls --remove --force --topic x', 'DeleteAcls', 'TOPIC:x', **entry)
    output = changes(
        'delegation-tokens --create --max-life-time-period -1',
        'CreateDelegationToken',
        'DELEGATION_TOKEN',
        owner='User:admin',
    )
    hmac = re.search(r'\S{86}==', output)[0]
    changes(
        f'delegation-tokens --renew --renew-time-period 90000 --hmac {hmac}', 'RenewDelegationToken', 'DELEGATION_TOKEN'
    )
    changes(
        f'delegation-tokens --expire --expiry-time-period -1 --hmac {hmac}', 'ExpireDelegationToken', 'DELEGATION_TOKEN'
    )
    assert hmac not in json.dumps(events('node'))


def groups_and_transactions():
    changes(
        'consumer-groups --reset-offsets --group g --topic t --to-earliest --execute',
        'OffsetCommit',
        'GROUP:g',
        topic='t',
        partitions=[{'partition': 2, 'offset': 0}],
    )
    node().connect().call(13, 3, text('g') + array([text('') + text('static')]))
    expect('node', 'LeaveGroup', 'GROUP:g', 'failure', details={'instance_id': 'static'})
    node().connect().call(13, 3, text('g') + array([text('another-client-1') + struct.pack('>h', -1)]))
    expect('node', 'LeaveGroup', 'GROUP:g', 'failure', details={'member_id': 'another-client-1'})
    changes(
        'consumer-groups --delete-offsets --group g --topic t:1',
        'OffsetDelete',
        'GROUP:g',
        partitions=[{'partition': 1}],
    )
    changes('consumer-groups --delete --group g', 'DeleteGroups', 'GROUP:g')
    # The first byte of each flexible request is the end of its header.
    node().connect().call(92, 0, b'\0\2s\2\2t\0\0')
    expect('node', 'DeleteShareGroupOffsets', 'GROUP:s', 'failure', details={'topic': 't'})
    client = node().connect('SECURE')
    client.log_in('bob', 'SECRET-bob')
    client.call(91, 0, b'\0\2s\2\2t\2' + struct.pack('>iq', 0, 5) + b'\0\0\0')
    expect('node', 'AlterShareGroupOffsets', 'GROUP:s', 'denied', details={'partitions': [{'offset': 5}]})
    node().connect().call(
        27, 1, b'\0\2' + struct.pack('>qh?', 77, 0, False) + b'\2\2t\2' + struct.pack('>ibi', 0, 0, 0) + b'\0\0'
    )
    expect('node', 'WriteTxnMarkers', 'TOPIC:t', None, details={'producer_id': 77, 'result': 'ABORT'})


def the_controller_records_what_it_receives():
    call = node().connect('CONTROLLER').call
    call(64, 0, b'\0' + struct.pack('>ib', 9, 0))
    call(94, 0, b'\0' + struct.pack('>ib', 9, 0))
    call(81, 0, b'\0\0' + struct.pack('>i', 9) + b'x' * 16 + b'\0')
    call(80, 0, b'\0\0' + struct.pack('>ii', 100, 1) + b'x' * 16 + b'\1\0')
    call(57, 1, b'\0' + struct.pack('>i', 9000) + b'\2\2f' + struct.pack('>hbb?b', 1, 1, 0, False, 0))
    for action, resource in [
        ('UnregisterBroker', 'BROKER:9'),
        ('UnregisterController', 'CONTROLLER:9'),
        ('RemoveRaftVoter', 'CONTROLLER:9'),
        ('AddRaftVoter', 'CONTROLLER:1'),
        ('UpdateFeatures', 'FEATURE:f'),
    ]:
        expect('node', action, resource, None, listener='CONTROLLER')
    inner = struct.pack('>hhi', 20, 1, 1) + text('tool') + array([text('absent')]) + struct.pack('>i', 9000)
    principal = b'\0\0\5User\6admin\0\0'
    call(
        58,
        0,
        b'\0' + b''.join(bytes([len(part) + 1]) + part for part in (inner, principal, bytes([10, 1, 2, 3]))) + b'\0',
    )
    expect(
        'node',
        'DeleteTopics',
        'TOPIC:absent',
        'failure',
        principal='User:admin',
        address='10.1.2.3',
        details={'forwarded': True},
    )


def denials_are_written_or_counted():
    run('topics --create --topic denied', 'bob', succeeds=False)
    expect(
        'node',
        'CreateTopics',
        'TOPIC:denied',
        'denied',
        category='denial',
        principal='User:bob',
        details={'operation': 'CREATE'},
    )
    expect('node', 'CreateTopics', 'TOPIC:denied', 'denied', category='change', error='TOPIC_AUTHORIZATION_FAILED')
    client = node().connect('SECURE')
    client.log_in('bob', 'SECRET-bob')
    client.call(3, 4, array([text(f'flood{number}') for number in range(3000)]) + b'\0')
    dropped = lambda: sum(event['details']['denial'] for event in events('node') if event['action'] == 'EventsDropped')
    eventually(lambda: dropped() + sum('flood' in str(event) for event in events('node')) == 3000, 'all denials', 30)
    assert dropped() > 0


def rest(server, method, path, body=None, login='ann:SECRET', headers=None):
    connection = http.client.HTTPConnection('127.0.0.1', server.port, timeout=60)
    headers = {'Content-Type': 'application/json', **(headers or {})}
    if login:
        headers['Authorization'] = 'Basic ' + base64.b64encode(login.encode()).decode()
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    return connection.getresponse()


def rest_server(name, command, settings):
    pathlib.Path('passwords').write_text('ann: SECRET\n')
    port = free_port()
    return Server(
        name, command, port, {'listeners': f'http://127.0.0.1:{port}', 'audit.log.file': f'{name}.audit', **settings}
    ).start()


def check_basic_logins(server, service):
    for login in (None, 'ann:SECRET-wrong', 'SECRET'):
        assert rest(server, 'DELETE', '/x?token=SECRET', login=login).status == 401
    expect(server.name, 'DELETE', 'PATH:/x', 'denied', category='denial', service=service)
    expect(server.name, 'Login', outcome='failure', principal='User:ann', address='127.0.0.1')
    expect(server.name, 'Login', principal='User:ann', details={'mechanism': 'BASIC'})
    server.stop()
    assert 'audit.log' not in server.log(), server.log()
    assert events(server.name)[-1]['action'] == 'LogStopped'


def registry():
    server = rest_server(
        'registry',
        'schema-registry',
        {
            'kafkastore.bootstrap.servers': node().address(),
            'rest.password.file': 'passwords',
            'kafkastore.topic.replication.factor': 1,
        },
    )
    schema = {'schema': '{"type":"string","doc":"SECRET"}'}
    for method, path, body in [
        ('POST', '/subjects/s/versions', schema),
        ('POST', '/subjects/s', schema),
        ('PUT', '/config/s', {'compatibility': 'NONE'}),
        ('POST', '/compatibility/subjects/s/versions/1', schema),
        ('DELETE', '/subjects/s', None),
        ('DELETE', '/subjects/s?permanent=true', None),
    ]:
        assert rest(server, method, path, body).status == 200, path
    expect('registry', 'POST /subjects/{subject}/versions', 'SUBJECT:s', principal='User:ann')
    expect('registry', 'PUT /config/{subject}', 'SUBJECT:s', details={'compatibility': 'NONE'})
    expect('registry', 'DELETE /subjects/{subject}', 'SUBJECT:s', details={'permanent': True})
    assert sum(event['category'] == 'change' for event in events('registry')) == 4
    check_basic_logins(server, 'schema-registry')


def connect():
    converter = 'org.apache.kafka.connect.storage.StringConverter'
    server = rest_server(
        'connect',
        'connect-standalone',
        {
            'bootstrap.servers': node().address(),
            'rest.password.file': 'passwords',
            'plugin.path': 'connect-file',
            'offset.storage.file.filename': 'offsets',
            'key.converter': converter,
            'value.converter': converter,
        },
    )
    config = {'connector.class': 'FileStreamSink', 'topics': 't', 'file': 'sink', 'connection.password': 'SECRET'}
    assert rest(server, 'POST', '/connectors', {'name': 'c', 'config': config}).status == 201
    assert rest(server, 'PUT', '/connector-plugins/FileStreamSink/config/validate', config).status == 200
    assert rest(server, 'PUT', '/connectors/c/config', config).status == 200
    assert rest(server, 'DELETE', '/connectors/absent').status == 404
    expect('connect', 'POST /connectors', 'CONNECTOR:c', principal='User:ann')
    expect('connect', 'PUT /connectors/{connector}/config', 'CONNECTOR:c')
    expect('connect', 'DELETE /connectors/{connector}', 'CONNECTOR:absent', 'failure', error='HTTP 404')
    assert sum(event['category'] == 'change' for event in events('connect')) == 3
    check_basic_logins(server, 'connect')


def console():
    server = rest_server('console', 'console', {'bootstrap.servers': node().address(), 'password.file': 'passwords'})
    api, route = '/api/v1/clusters/local', '/api/v1/clusters/{cluster}'
    assert rest(server, 'DELETE', f'{api}/topics/t').status == 401
    assert rest(server, 'POST', f'{api}/login', {'user': 'ann', 'password': 'SECRET-wrong'}).status == 401
    cookie = {
        'Cookie': rest(server, 'POST', f'{api}/login', {'user': 'ann', 'password': 'SECRET'})
        .getheader('Set-Cookie')
        .split(';')[0]
    }
    assert rest(server, 'PUT', f'{api}/users/v/SCRAM-SHA-256', {'password': 'SECRET'}, headers=cookie).status == 200
    preview = json.load(rest(server, 'DELETE', f'{api}/topics/t', headers={**cookie, 'X-Preview': 'true'}))
    assert rest(server, 'DELETE', f'{api}/topics/t', headers={**cookie, 'X-Confirm': preview['id']}).status == 200
    assert (
        rest(
            server, 'POST', f'{api}/topics', {'name': 'made', 'partitions': 1, 'replicationFactor': 1}, headers=cookie
        ).status
        == 201
    )
    expect('console', f'POST {route}/topics', 'TOPIC:made')
    acl = {
        'resourceType': 'TOPIC',
        'resourceName': 'x',
        'patternType': 'LITERAL',
        'principal': 'User:x',
        'host': '*',
        'operation': 'READ',
        'permission': 'ALLOW',
    }
    assert (
        rest(server, 'POST', f'{api}/acls', {'acls': [acl, {**acl, 'principal': 'invalid'}]}, headers=cookie).status
        == 400
    )
    assert (
        'User:x'
        in expect('console', f'POST {route}/acls', outcome='unknown', details={'partial': True})[0]['details'][
            'summary'
        ]
    )
    expect('console', 'Login', outcome='failure', principal='User:ann')
    expect('console', 'Login', principal='User:ann', service='console')
    expect('console', f'DELETE {route}/topics/{{topic}}', 'TOPIC:t', 'denied', principal='User:ANONYMOUS')
    expect(
        'console',
        f'DELETE {route}/topics/{{topic}}',
        'TOPIC:t',
        principal='User:ann',
        address='127.0.0.1',
        details={'cluster': 'local'},
    )
    server.stop()


def a_topic_receives_the_events_that_waited_for_it():
    other = Node(
        'other',
        {},
        {
            'audit.log.topic': 'audit',
            'audit.log.producer.bootstrap.servers': node().address(),
            'audit.log.producer.sasl.password': 'SECRET',
        },
    )
    node().stop()
    other.start()
    assert tool('topics', '--bootstrap-server', other.address(), '--create', '--topic', 'early')[0] == 0
    assert (
        'SECRET'
        not in tool('configs', '--bootstrap-server', other.address(), '--describe', '--all', '--broker', 1)[1]
        + other.log()
    )
    node().start()
    consume = lambda count: tool(
        'console-consumer',
        '--bootstrap-server',
        node().address(),
        '--topic',
        'audit',
        '--partition',
        0,
        '--offset',
        'earliest',
        '--max-messages',
        count,
        '--formatter-property',
        'print.key=true',
    )[1]
    expect('node', 'CreateTopics', 'TOPIC:audit', client_id='dohle-audit')
    consume(2)
    other.stop()
    # The keys differ, so that compaction would remove no event.
    by_key = dict(line.split('\t') for line in consume(3).splitlines() if '\t{' in line)
    stored = [json.loads(value) for value in by_key.values()]
    assert [event['action'] for event in stored] == ['LogStarted', 'CreateTopics', 'LogStopped'], stored
    node().stop()
    # A node also stops while its topic is unreachable.
    other.start()
    started = time.monotonic()
    other.stop()
    assert time.monotonic() - started < 25


def logs_are_complete_and_hold_no_secret():
    for name in ('node', 'registry', 'connect', 'console'):
        assert 'SECRET' not in json.dumps(events(name)), name
        runs = {}
        for event in events(name):
            runs.setdefault(event['run'], []).append(event)
        for run_events in runs.values():
            assert [event['sequence'] for event in run_events] == list(range(1, len(run_events) + 1))
            assert run_events[-1]['action'] == 'LogStopped'
    assert not [event for event in events('node') if contains(event, {'resource': {'name': 'dry'}})]


def a_log_that_cannot_be_written_stops_the_start():
    for number, settings in enumerate(
        [
            {'audit.log.file': os.path.abspath('passwords/x')},
            {'audit.log.topic': 'audit'},
            {'audit.log.fiel': 'x'},
            {'audit.log.producer.bootstrap.servers': '127.0.0.1:1'},
        ]
    ):
        bad = Node(f'bad{number}', {}, settings)
        assert not bad.try_start() and next(iter(settings)).removesuffix('bootstrap.servers') in bad.log()


run_in(
    sys.argv[1],
    [
        logins,
        topics_and_partitions,
        configs_show_values_but_no_secrets,
        acls_and_tokens,
        groups_and_transactions,
        the_controller_records_what_it_receives,
        denials_are_written_or_counted,
        registry,
        connect,
        console,
        a_topic_receives_the_events_that_waited_for_it,
        logs_are_complete_and_hold_no_secret,
        a_log_that_cannot_be_written_stops_the_start,
    ],
)
