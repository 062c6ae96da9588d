"""Teams that share the deployment, with the settings of TEAMS.md."""

import json

import pytest
from deployment import acls
from deployment.network import KEEP_HOST, Api
from deployment.traffic import ORDERS
from fixtures import WAIT_S, eventually

pytestmark = pytest.mark.builds('dohle_streams_library')

GRANT = {
    'authorization.payments.members': '서준',
    'authorization.payments.role': 'administrator',
    'authorization.payments.resources': '*:payments-*',
}


def test_a_team_manages_only_its_own_names(production, tmp_path):
    network, audit_file = production.network, tmp_path / 'console.audit'
    user = production.add_user('서준', [*acls.console_viewer('*'), ('topic', '*', 'CREATE DELETE')])
    store = {'kafkastore.topic': 'team-schemas', 'kafkastore.timeout.ms': 50_000}
    servers = [
        production.cluster.start_registry(GRANT | store, https=True, logins={user: 'secret'}),
        production.cluster.start_console(
            {**GRANT, 'audit.log.file': audit_file, 'request.timeout.ms': 50_000, 'default.api.timeout.ms': 50_000},
            https=True,
        ),
    ]
    production.cluster.registries = production.cluster.registries[:-1]
    registry = Api(network, network.publish(servers[0].url), (user, 'secret'))
    console = production.log_in(user, network.publish(servers[1].url, KEEP_HOST))

    registry.call('POST', '/subjects/payments-결제/versions', {'schema': '"string"'})
    assert registry.request('POST', '/subjects/orders-value/versions', {'schema': '"string"'}).status_code == 403
    console.call('POST', '/topics', {'name': 'payments-ledger', 'partitions': 1})
    eventually(lambda: [topic['name'] for topic in console.get('/topics')['topics']] == ['payments-ledger'])
    assert console.request('POST', f'/topics/{ORDERS}/records/search', {}).status_code == 403
    ledger = f'{console.url}/topics/payments-ledger'
    preview = console.session.delete(ledger, headers={'X-Preview': 'true'}, timeout=WAIT_S).json()
    assert console.session.delete(ledger, headers={'X-Confirm': preview['id']}, timeout=WAIT_S).ok

    for server in servers:
        server.stop()
    events = [
        event
        for event in map(json.loads, audit_file.read_text().splitlines())
        if event.get('resource', {}).get('type') == 'TOPIC'
    ]
    assert [(event['principal'], event['resource']['name'], event['outcome']) for event in events] == [
        ('User:서준', 'payments-ledger', 'success'),
        ('User:서준', ORDERS, 'denied'),
        ('User:서준', 'payments-ledger', 'success'),
    ]
