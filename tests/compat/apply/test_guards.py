"""Passwords, permissions and the protections of `dohle apply`, on a broker with SCRAM and ACLs."""

import dohle
import pytest

from .resources import AUTHORIZER, acl, apply, as_yaml, resource, snapshot, topic, user


@pytest.fixture
def cluster():
    with dohle.Broker(security='SASL_PLAINTEXT', settings=AUTHORIZER, users={'team': 't3am'}) as broker:
        yield broker


def reject(cluster, resources, *options, **caller):
    before = snapshot(cluster)
    output = apply(cluster, resources, *options, status=1, **caller)
    assert snapshot(cluster) == before
    return output


def test_password_is_compared_changed_and_never_printed(cluster, tmp_path):
    assert 'DOHLE_SECRET_A_SHOP_PASSWORD' in reject(cluster, [user('a-shop')])
    first = [user('a-shop', ' canary "\\ 비밀 ')]
    output = apply(cluster, first) + apply(cluster, first, '--check')
    (tmp_path / 'a-shop').mkdir()
    (tmp_path / 'a-shop/password').write_bytes(b'\xef\xbb\xbfcanary2\r\n')
    output += apply(cluster, first, '--secrets', tmp_path, '--check', status=2)
    output += apply(cluster, first, '--secrets', tmp_path)
    cluster.credentials.passwords['a-shop'] = 'canary2'
    cluster.run('topics', '--list', user='a-shop')
    cluster.env = {'DOHLE_SECRET_A_SHOP_PASSWORD': 'canary2'}
    assert 'canary' not in output + apply(cluster, first, '--check') + cluster.run('export')


def test_rotated_password_is_not_restored(cluster):
    apply(cluster, [user('shop', 'leaked')])
    apply(cluster, [user('shop', 'rotated', mechanisms=['scram-sha-256', 'scram-sha-512'])])
    assert 'may restore a retired password' in reject(cluster, [user('shop', 'leaked')])
    apply(cluster, [user('shop', 'rotated')])
    output = apply(cluster, [user('shop', 'third')], '--allow-destructive')
    assert '~ user:shop: SCRAM-SHA-256' in output and '~ user:shop: SCRAM-SHA-512' in output


def test_unfinished_rotation_is_not_undone():
    both = ['scram-sha-256', 'scram-sha-512']
    settings = AUTHORIZER | {'sasl.enabled.mechanisms': ','.join(both).upper()}
    with dohle.Broker(security='SASL_PLAINTEXT', settings=settings) as cluster:
        apply(cluster, [user('shop', 'old', mechanisms=both)])
        cluster.run('configs', '--alter', '--user', 'shop', '--add-config', 'SCRAM-SHA-256=[password=new]')
        assert 'may replace the new one' in reject(cluster, [user('shop', 'old', mechanisms=both)])
        apply(cluster, [user('shop', 'new', mechanisms=both)], '--allow-destructive')
        apply(cluster, [user('shop', 'third', mechanisms=both)])


def test_password_is_unknown_without_scram(dohle_broker):
    apply(dohle_broker, [user('ann', 'one')])
    assert 'cannot be compared' in apply(dohle_broker, [user('ann', 'two')], '--check', status=3)
    apply(dohle_broker, [user('ann', 'two')], '--check', '--keep-passwords')
    apply(dohle_broker, [user('bob', 'rotated', mechanisms=['scram-sha-256', 'scram-sha-512'])])
    assert 'may restore a retired password' in apply(dohle_broker, [user('bob', 'retired')], status=1)
    assert 'no authorizer' in apply(dohle_broker, [user('ann', acls=[acl('topic', 'a', 'Read')])], status=1)


def test_check_fails_while_a_retired_password_works(cluster):
    rights = [acl('topic', 'orders', 'Write')]
    apply(cluster, [user('shop', 'leaked', rights)])
    with_certificate = [user('shop', acls=rights, mechanisms='tls-external')]
    apply(cluster, with_certificate)
    assert '! user:shop: SCRAM-SHA-512 password' in apply(cluster, with_certificate, '--check', status=2)
    apply(cluster, with_certificate, '--prune', '--scope=user:shop')
    apply(cluster, with_certificate, '--check')
    assert '! user:CN=shop: ACL' in apply(cluster, [user('shop', 'new', rights)])


def test_invalid_resource_stops_all_changes(cluster):
    for invalid in (
        topic('b', config={'retention.mss': 1}),
        topic('b', config={'retention.ms': '7d'}),
        topic('a_a'),
        resource('KafkaTopic', 'b', {'replicas': 3}),
        user('b', 'secret', quotas={'producerByteRate': 0.5}),
        resource('KafkaClusterConfig', 'c', {'config': {'log.retention.mss': 1}}),
        resource('KafkaClusterConfig', 'c', {'config': {'log.retention.hours': 1}}),
    ):
        assert 'Error: <stdin>:2: ' in reject(cluster, [topic('a.a'), invalid])


def test_missing_permission_stops_all_changes(cluster):
    rights = [acl('topic', 'team.*', 'Create Describe DescribeConfigs')]
    apply(cluster, [user('team', acls=rights)])
    apply(cluster, [topic('team.old')], user='team')
    apply(cluster, [topic('team.old', 2)], '--check', status=2, user='team')
    new = topic('team.new')
    assert 'DELETE' in reject(cluster, [new], '--prune', '--scope=topic:team.*', '--allow-destructive', user='team')
    apply(cluster, [user('team', acls=[*rights, acl('cluster', '', 'Describe DescribeConfigs')])])
    for denied in (
        topic('other'),
        topic('team.old', 2),
        topic('team.old', config={'retention.ms': -1}),
        user('b', 'secret'),
    ):
        assert '<stdin>:2: ' in reject(cluster, [new, denied], '--allow-destructive', user='team')


def test_pruning_stays_in_its_scope(cluster, tmp_path):
    apply(
        cluster,
        [topic('a.kept'), topic('b.old'), topic('_schemas'), user('b-old', 'secret', [acl('topic', 'a.*', 'Read')])],
    )
    expected = snapshot(cluster)
    apply(cluster, [topic('a.old'), user('a-old', 'secret', [acl('topic', 'a.*', 'Read')], {'producerByteRate': 9})])
    scope = ('--prune', '--scope', 'topic:a.*', 'user:a-*')
    assert '--scope' in reject(cluster, [topic('a.kept')], '--prune', '--allow-destructive')
    assert '--allow-destructive' in reject(cluster, [topic('a.kept')], *scope)
    assert 'declare no topic' in reject(cluster, [], '-f', tmp_path, *scope, '--allow-destructive')
    apply(cluster, [topic('a.kept')], *scope, '--allow-destructive')
    apply(cluster, [topic('a.kept'), topic('b.old')], '--prune', '--scope=topic:*', '--allow-destructive')
    assert snapshot(cluster) == expected


def test_caller_and_brokers_keep_their_access(cluster):
    rights, prune = [acl('cluster', '', 'Alter DescribeConfigs')], ('--prune', '--scope=user:team')
    apply(cluster, [user('team', acls=rights)])
    everyone = resource('KafkaPrincipal', 'p', {'principal': 'User:*', 'acls': [acl('cluster', '', 'All', 'deny')]})
    for resources in (
        [user('team')],
        [user('team', 'new', rights)],
        [user('b', 'secret')],
        [user('team', acls=rights), everyone],
    ):
        assert 'lock you out' in reject(cluster, resources, *prune, user='team')
    assert 'user:node' in reject(cluster, [user('admin')], '--prune', '--scope=all', '--allow-destructive')
    apply(cluster, [user('team'), everyone], *prune)


def test_interrupted_run_can_be_repeated(cluster, tmp_path):
    (tmp_path / 'all.yaml').write_text(as_yaml([topic('first'), *(user(f'u{i}', 'secret') for i in range(100))]))
    run = cluster.spawn('apply', '-f', tmp_path)
    run.wait_until(lambda: 'topic:first' in run.log)
    run.kill()
    assert 'topic:first' not in cluster.run('apply', '-f', tmp_path)
    assert cluster.run('configs', '--describe', '--entity-type=users').count("'u") == 100
