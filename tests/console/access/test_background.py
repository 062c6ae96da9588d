"""What the console does by itself with a user's Kafka login is not that user's act in the broker's audit log."""

import json

import dohle
import requests
from fixtures import WAIT_S, eventually


def test_the_monitor_causes_no_denial(tmp_path):
    audit_file = tmp_path / 'node.audit'
    settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'audit.log.file': audit_file,
    }
    with (
        dohle.Broker(security='SASL_PLAINTEXT', users={'jo': 'secret'}, settings=settings) as broker,
        requests.Session() as session,
    ):
        broker.run('topics', '--create', '--topic', 'orders', '--partitions', 1)
        broker.run('console-producer', '--topic', 'orders', input='one\n')
        broker.run(
            'consumer-groups', '--reset-offsets', '--group', 'shop', '--topic', 'orders', '--to-earliest', '--execute'
        )
        broker.run(
            'acls',
            '--add',
            '--allow-principal',
            'User:jo',
            '--operation',
            'Describe',
            '--topic',
            'orders',
            '--group',
            'shop',
        )
        api = broker.start_console().url + '/api/v1/clusters/local'
        session.trust_env = False
        assert session.post(f'{api}/login', json={'user': 'jo', 'password': 'secret'}, timeout=WAIT_S).ok
        eventually(lambda: session.get(f'{api}/groups/shop', timeout=WAIT_S).json().get('group', {}).get('lag') == '1')
        assert session.post(f'{api}/topics', json={'name': 'denied'}, timeout=WAIT_S).status_code == 403
        broker.nodes[0].stop()
        events = list(map(json.loads, audit_file.read_text().splitlines()))
        assert {event['action'] for event in events if event.get('outcome') == 'denied'} == {'CreateTopics'}
        assert {event['cluster'] for event in events} == {broker.cluster_id}


def test_a_denied_group_is_requested_again_only_after_the_acls_change(tmp_path):
    audit_file = tmp_path / 'node.audit'
    settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'audit.log.file': audit_file,
    }
    with (
        dohle.Broker(security='SASL_PLAINTEXT', users={'jo': 'secret'}, settings=settings) as broker,
        requests.Session() as session,
    ):
        broker.run('topics', '--create', '--topic', 'orders', '--partitions', 1)
        broker.run(
            'consumer-groups', '--reset-offsets', '--group', 'shop', '--topic', 'orders', '--to-earliest', '--execute'
        )
        allow = 'acls', '--add', '--allow-principal', 'User:jo', '--operation', 'Describe'
        broker.run(*allow, '--topic', 'orders', '--cluster')
        api = broker.start_console({'refresh.interval.ms': 1000}).url + '/api/v1/clusters/local'
        session.trust_env = False
        assert session.post(f'{api}/login', json={'user': 'jo', 'password': 'secret'}, timeout=WAIT_S).ok
        samples = set()
        eventually(
            lambda: samples.add(session.get(f'{api}/overview', timeout=WAIT_S).json()['time']) or len(samples) == 3
        )
        assert [gap['part'] for gap in session.get(f'{api}/groups', timeout=WAIT_S).json()['gaps']] == ['groups']
        broker.run(*allow, '--group', 'shop')
        eventually(lambda: session.get(f'{api}/groups/shop', timeout=WAIT_S).json().get('group', {}).get('lag') == '0')
        broker.nodes[0].stop()
        assert [
            event['action']
            for event in map(json.loads, audit_file.read_text().splitlines())
            if event.get('outcome') == 'denied'
        ] == ['DescribeGroups']
