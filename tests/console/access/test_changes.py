"""Each changing route needs its role, and its request can be reconstructed from the audit log."""

import json
from typing import NamedTuple
from urllib.parse import parse_qsl

import pytest

from .conftest import ROLES
from .routes import ROUTES


class Case(NamedTuple):
    route: str
    user: str
    """The least of ROLES that may do it; or on-call or root, if it needs a role for everything."""
    resources: str
    body: object = None
    query: str = ''


NAMES = {
    'topic': 'pay-ledger',
    'group': 'pay-batch',
    'broker': '0',
    'partition': '0',
    'offset': '0',
    'user': '지민',
    'mechanism': 'SCRAM-SHA-256',
    'task': '0',
    'name': 'pay-export',
    'connector': 'pay-sink',
    'subject': 'pay-value',
    'version': '1',
    'logger': 'root',
    'context': 'empty',
}
# They change nothing, although their method is not GET.
QUERIES = (
    '/search',
    '/preview',
    '/plan',
    '/record-template',
    '/csv',
    '/validate',
    'POST /subjects/{subject}',
    '/compatibility/subjects/{subject}/versions',
    '/compatibility/subjects/{subject}/versions/{version}',
)
SCHEMA = {
    'schemaType': 'AVRO',
    'schema': json.dumps({'type': 'record', 'name': 'Payment', 'doc': 'SECRET', 'fields': []}),
}
SINK = {'connector.class': 'FileStreamSink', 'topics': 'pay-in', 'file': '/dev/null', 'connection.password': 'SECRET'}
SINK_OFFSETS = {
    'offsets': [{'partition': {'kafka_topic': 'pay-in', 'kafka_partition': 0}, 'offset': {'kafka_offset': 17}}]
}
ACLS = {
    'acls': [
        {
            'resourceType': 'TOPIC',
            'resourceName': f'acl-{number}',
            'patternType': 'LITERAL',
            'principal': f'User:u{number}',
            'host': '*',
            'operation': 'READ',
            'permission': 'ALLOW',
        }
        for number in range(12)
    ]
}
ACL_TOPICS = ' '.join(f'TOPIC:acl-{number}' for number in range(12))
RECORD = {'format': 'text', 'text': 'SECRET'}


def connector_cases(prefix, parameter):
    one, name = f'{prefix}/connectors/{{{parameter}}}', NAMES[parameter]
    target = f'CONNECTOR:{name}'
    return [
        Case(
            f'POST {prefix}/connectors',
            'administrator',
            target,
            {'name': name, 'config': SINK, 'initial_state': 'PAUSED'},
        ),
        Case(f'PUT {one}/resume', 'operator', target),
        Case(f'PUT {one}/config', 'administrator', target, SINK | {'tasks.max': '2'}),
        Case(f'POST {one}/restart', 'operator', target, query='includeTasks=true'),
        Case(f'POST {one}/tasks/{{task}}/restart', 'operator', target),
        Case(f'PUT {one}/pause', 'operator', target),
        Case(f'PUT {one}/stop', 'operator', target),
        Case(f'PATCH {one}/offsets', 'administrator', target, SINK_OFFSETS),
        Case(f'DELETE {one}/offsets', 'administrator', target),
        *(
            []
            if prefix
            else [
                Case(f'PATCH {one}/config', 'administrator', target, {'tasks.max': '3'}),
                Case(f'PUT {one}/topics/reset', 'administrator', target),
            ]
        ),
        Case(f'DELETE {one}', 'administrator', target),
    ]


CASES = {
    'console': [
        Case(
            'POST /topics',
            'operator',
            'TOPIC:pay-ledger',
            {'name': 'pay-ledger', 'partitions': 2, 'replicationFactor': 1, 'configs': {'retention.ms': '7000000'}},
        ),
        Case('POST /topics/{topic}/partitions', 'operator', 'TOPIC:pay-ledger', {'count': 3}),
        Case(
            'PATCH /topics/{topic}/configs',
            'operator',
            'TOPIC:pay-ledger',
            {'configs': {'retention.ms': None, 'segment.ms': '8000000'}},
        ),
        Case(
            'POST /topics/{topic}/records',
            'operator',
            'TOPIC:pay-ledger',
            {'partition': 0, 'key': RECORD, 'value': RECORD},
        ),
        Case(
            'POST /topics/{topic}/records/{partition}/{offset}/resend',
            'operator',
            'TOPIC:pay-copy',
            {'topic': 'pay-copy', 'value': RECORD},
        ),
        Case(
            'PUT /groups/{group}/offsets',
            'operator',
            'GROUP:pay-batch GROUP:pay-batch',
            {
                'offsets': [
                    {'topic': 'pay-ledger', 'partition': 2, 'offset': 41},
                    {'topic': 'pay-copy', 'partition': 0, 'offset': 42},
                ]
            },
        ),
        Case('POST /groups/{group}/offsets/delete', 'operator', 'GROUP:pay-batch', {'topic': 'pay-copy'}),
        Case(
            'PATCH /groups/{group}/configs',
            'operator',
            'GROUP:pay-batch',
            {'configs': {'consumer.session.timeout.ms': '50000'}},
        ),
        Case('PUT /groups/{group}/mark', 'operator', 'GROUP:pay-batch', {'mark': 'batch'}),
        Case('DELETE /groups/{group}', 'operator', 'GROUP:pay-batch'),
        Case(
            'POST /topics/{topic}/delete-records', 'administrator', 'TOPIC:pay-ledger', {'partitions': [0], 'before': 1}
        ),
        Case(
            'POST /reassignments',
            'on-call',
            'CLUSTER:local TOPIC:pay-copy TOPIC:pay-ledger',
            {
                'partitions': [
                    {'topic': topic, 'partition': 0, 'replicas': [0]} for topic in ('pay-ledger', 'pay-copy')
                ],
                'throttle': 5000,
                'additional': True,
            },
        ),
        Case(
            'POST /reassignments/cancel',
            'on-call',
            'CLUSTER:local TOPIC:pay-ledger',
            {'partitions': [{'topic': 'pay-ledger', 'partition': 1}]},
        ),
        Case('POST /leader-elections', 'on-call', 'CLUSTER:local', {'topics': ['pay-ledger']}),
        Case('DELETE /topics/{topic}', 'administrator', 'TOPIC:pay-ledger'),
        Case('POST /balancer', 'root', 'CLUSTER:local', {'command': 'pause'}),
        Case(
            'PATCH /brokers/{broker}/configs',
            'root',
            'BROKER:0',
            {'configs': {'log.cleanup.policy': 'delete', 'plugin.key': 'SECRET', 'num.io.threads': '9'}},
        ),
        Case('PATCH /broker-defaults/configs', 'root', 'BROKER:', {'configs': {'log.retention.ms': '900000000'}}),
        Case('POST /acls', 'root', ACL_TOPICS, ACLS),
        Case('POST /acls/delete', 'root', ACL_TOPICS, ACLS),
        Case('PUT /users/{user}/{mechanism}', 'root', 'USER:지민', {'password': 'SECRET', 'iterations': 4097}),
        Case('DELETE /users/{user}/{mechanism}', 'root', 'USER:지민'),
        Case(
            'PUT /quotas',
            'root',
            'CLIENT_QUOTA:user=jo',
            {'entity': {'user': 'jo'}, 'values': {'producer_byte_rate': 1024}},
        ),
        *connector_cases('/connect', 'name'),
        Case('POST /registry/subjects/{subject}/versions', 'operator', 'SUBJECT:pay-value', SCHEMA),
        Case('PUT /registry/config/{subject}', 'administrator', 'SUBJECT:pay-value', {'compatibility': 'NONE'}),
        Case('DELETE /registry/subjects/{subject}/versions/{version}', 'administrator', 'SUBJECT:pay-value'),
        Case('DELETE /registry/subjects/{subject}', 'administrator', 'SUBJECT:pay-value', query='permanent=true'),
    ],
    'connect': [
        *connector_cases('', 'connector'),
        Case('PUT /admin/loggers/{logger}', 'root', 'LOGGER:root', {'level': 'INFO'}, 'scope=cluster'),
    ],
    'registry': [
        Case('POST /subjects/{subject}/versions', 'operator', 'SUBJECT:pay-value', SCHEMA),
        Case(
            'POST /subjects/{subject}/versions/{version}/tags',
            'operator',
            'SUBJECT:pay-value',
            {
                'tagsToAdd': [{'schemaEntity': {'entityPath': 'Payment', 'entityType': 'sr_record'}, 'tags': ['PII']}],
                'metadata': {'properties': {'key': 'SECRET'}},
            },
        ),
        Case(
            'PUT /config/{subject}', 'administrator', 'SUBJECT:pay-value', {'compatibility': 'FULL', 'normalize': True}
        ),
        Case('DELETE /config/{subject}', 'administrator', 'SUBJECT:pay-value'),
        Case('PUT /mode/{subject}', 'administrator', 'SUBJECT:pay-value', {'mode': 'READONLY'}),
        Case('DELETE /mode/{subject}', 'administrator', 'SUBJECT:pay-value'),
        Case('PUT /config', 'root', 'SUBJECT:*', {'compatibility': 'NONE'}),
        Case('DELETE /config', 'root', 'SUBJECT:*'),
        Case('PUT /mode', 'root', 'SUBJECT:*', {'mode': 'READONLY'}),
        Case('DELETE /mode', 'root', 'SUBJECT:*'),
        Case('DELETE /subjects/{subject}/versions/{version}', 'administrator', 'SUBJECT:pay-value'),
        Case('DELETE /subjects/{subject}', 'administrator', 'SUBJECT:pay-value'),
        Case('DELETE /subjects/{subject}', 'administrator', 'SUBJECT:pay-value', query='permanent=true'),
        Case('DELETE /contexts/{context}', 'root', 'SUBJECT::.empty:*'),
    ],
}
RENAMED = {
    'partitions': 'partition_count',
    'count': 'partition_count',
    'replicationFactor': 'replication_factor',
    'patternType': 'pattern',
}
DENIED = {'operator': ['viewer'], 'administrator': ROLES[:2], 'on-call': ROLES, 'root': [*ROLES, 'on-call']}


def facts(value, key=''):
    """Each value with the name of the member that holds it."""
    if isinstance(value, dict):
        if key in ('configs', 'quotas') and 'name' in value:
            return facts(value.get('value'), value['name'])
        return {fact for name, member in value.items() if name != 'summary' for fact in facts(member, name)}
    return (
        {fact for item in value for fact in facts(item, key)}
        if isinstance(value, list)
        else {(key, str(value).lower())}
    )


def resource_of(event):
    return '{type}:{name}'.format(**event['resource'])


def missing_facts(case, events):
    """What the request says, other than its secrets, and the events do not."""
    parameters = {name: value for name, value in NAMES.items() if f'{{{name}}}' in case.route}
    sent = facts([parameters, dict(parse_qsl(case.query)), case.body or {}])
    logged = facts([event.get('details', {}) for event in events])
    names = {
        text.lower()
        for event in events
        for text in (event['resource']['type'], event['resource']['name'].rpartition('=')[2])
    }
    return {
        (key, value)
        for key, value in sent
        if 'secret' not in value
        and key != 'format'
        and not {(key, value), (RENAMED.get(key), value)} & logged
        and not (key in ('name', 'resourceName', 'resourceType', *NAMES) and value in names)
    }


@pytest.mark.parametrize('name', CASES)
def test_each_changing_route_has_a_case(name):
    changing = {
        route
        for method, path in ROUTES[name]
        if method != 'GET' and not (route := f'{method} {path}').endswith(QUERIES)
    }
    # The only broker cannot be unregistered; see the next test.
    assert changing - {'DELETE /brokers/{broker}'} == {case.route for case in CASES[name]}


def test_unregistering_needs_an_administrator_and_a_broker_that_is_down(servers):
    for user, status, outcome in [
        ('on-call', 403, 'denied'),
        ('administrator', 403, 'denied'),
        ('root', 400, 'failure'),
    ]:
        response, [event] = servers['console'].audited(user, 'DELETE', '/brokers/0')
        assert (response.status_code, event['outcome'], resource_of(event)) == (status, outcome, 'BROKER:0')


@pytest.fixture(scope='module', autouse=True)
def resources(cluster, servers):
    for topic in ('pay-copy', 'pay-in'):
        cluster.run('topics', '--create', '--topic', topic, '--partitions', 1)
    servers['registry'].call('root', 'PUT', '/config/:.empty:', {'compatibility': 'NONE'})


@pytest.mark.parametrize('name', CASES)
def test_a_change_needs_its_role_and_can_be_reconstructed(servers, name):
    server = servers[name]
    for case in CASES[name]:
        method, route = case.route.split()
        request = method, f'{route.format(**NAMES)}?{case.query}', case.body
        action = f'{method} {server.prefix.replace("local", "{cluster}")}{route}'
        for user in ['nobody', 'outsider', *DENIED[case.user]]:
            response, events = server.audited(user, *request)
            assert response.status_code == 403, (user, case.route, response.text)
            assert {(each['category'], each['action'], each['outcome'], each['principal']) for each in events} == {
                ('change', action, 'denied', f'User:{user}')
            }
            assert set(case.resources.split()) <= set(map(resource_of, events)), (user, case.route)
            if name == 'console':
                assert server.request(user, *request, {'X-Preview': 'true'}).status_code == 403, (user, case.route)

        if name == 'console':
            response, events = server.audited(case.user, *request, {'X-Preview': 'true'})
            assert (response.status_code, events) == (200, []), (case.route, response.text)
            # A schema is shown to those who may register it.
            assert 'SECRET' not in response.text or case.body is SCHEMA, case.route
        response, events = server.audited(case.user, *request)
        assert response.ok, (case.route, response.text)
        assert sorted(map(resource_of, events)) == sorted(case.resources.split()), case.route
        cluster = {'console': 'local', 'connect': 'connect-cluster', 'registry': 'schema-registry'}[name]
        assert {(each['action'], each['outcome'], each['principal'], each['cluster']) for each in events} == {
            (action, 'success', f'User:{case.user}', cluster)
        }
        assert not missing_facts(case, events), (case.route, events)
        assert not any('summary' in each.get('details', {}) for each in events[1:]), case.route


def test_routine_requests_are_not_changes(servers):
    register = 'POST', '/subjects/pay-routine/versions', SCHEMA
    response, [event] = servers['registry'].audited('operator', *register)
    assert (event['details']['id'], event['details']['new_version']) == (response.json()['id'], 1)
    for name, request in [
        ('registry', register),
        ('connect', ('PUT', '/connector-plugins/FileStreamSink/config/validate', SINK)),
        ('console', ('PUT', '/connect/connector-plugins/FileStreamSink/config/validate', SINK)),
        ('console', ('GET', '/overview')),
    ]:
        response, events = servers[name].audited('administrator', *request)
        assert (response.status_code, events) == (200, []), request


def test_a_validation_uses_stored_secrets_only_for_an_administrator_of_the_connector(servers):
    worker = servers['connect']
    stored = SINK | {'name': 'pay-stored', 'connection.url': 'jdbc:postgresql://first/db'}
    worker.call('root', 'POST', '/connectors', {'name': 'pay-stored', 'config': stored, 'initial_state': 'STOPPED'})
    path = '/connector-plugins/FileStreamSink/config/validate'
    masked = stored | {'connection.password': '[hidden]'}
    assert 'SECRET' not in json.dumps(worker.call('administrator', 'PUT', path, masked))
    moved = masked | {'connection.url': 'jdbc:postgresql://second/db'}
    assert 'stored secret' in worker.request('administrator', 'PUT', path, moved).text
    assert worker.request('outsider', 'PUT', path, moved).ok
    worker.call('root', 'DELETE', '/connectors/pay-stored')


def test_the_preview_of_a_group_leaves_out_hidden_topics(cluster, servers):
    console = servers['console']
    cluster.run('topics', '--create', '--topic', 'private', '--partitions', 1)
    offsets = [{'topic': topic, 'partition': 0, 'offset': 0} for topic in ('private', 'pay-in')]
    console.call('root', 'PUT', '/groups/pay-mixed/offsets', {'offsets': offsets})
    response = console.request('operator', 'DELETE', '/groups/pay-mixed')
    assert response.status_code == 428 and 'pay-in-0' in response.text and 'private' not in response.text
    console.call('root', 'DELETE', '/groups/pay-mixed')


@pytest.mark.parametrize(('name', 'prefix'), [('connect', ''), ('console', '/connect')])
def test_a_secret_with_an_unusual_name_is_not_recorded(servers, name, prefix):
    path, settings = f'{prefix}/connectors/pay-hook', SINK | {'webhook': 'https://chat/T0/canary', 'pin': '4711'}
    response, [event] = servers[name].audited('root', 'PUT', f'{path}/config', settings)
    values = {setting['name']: setting['value'] for setting in event['details']['configs']}
    assert response.ok and (values['webhook'], values['pin'], values['topics']) == ('[hidden]', '[hidden]', 'pay-in')
    servers[name].call('root', 'DELETE', path)


def test_a_rejected_value_is_not_recorded(servers):
    for name, request in [
        ('console', ('PATCH', '/topics/pay-in/configs', {'configs': {'retention.ms': 'SECRET'}})),
        ('connect', ('PUT', '/connectors/pay-bad/config', SINK | {'tasks.max': 'SECRET'})),
    ]:
        response, [event] = servers[name].audited('root', *request)
        assert (response.status_code, event['outcome']) == (400, 'failure')


def test_a_malformed_request_names_its_subject(servers):
    response, [event] = servers['registry'].audited('operator', 'POST', '/subjects/pay-malformed/versions', '{')
    assert (response.status_code, event['outcome'], resource_of(event)) == (400, 'failure', 'SUBJECT:pay-malformed')


def test_reading_and_exporting_records(cluster, servers):
    cluster.run('console-producer', '--topic', 'pay-in', input='SECRET\n' * 3)
    _, [event] = servers['console'].audited(
        'viewer', 'POST', '/topics/pay-in/records/search', {'search': 'SECRET', 'limit': 2, 'export': True}
    )
    assert (event['category'], resource_of(event), event['details']['export']) == ('read', 'TOPIC:pay-in', True)
    assert event['details']['partitions'] == [{'partition': 0, 'first': 1, 'last': 2, 'records': 2}]
    assert servers['console'].audited('viewer', 'POST', '/topics/pay-in/records/search', {'from': 'tail'})[1] == []
