"""Restores into a cluster that differs from the source: in its registry, its ACLs or its size."""

import re

import dohle
import pytest
from confluent_kafka import admin
from fixtures import WAIT_S, eventually
from fixtures.probes import request

from .site import SECURED, Site

pytestmark = pytest.mark.shards(1)


def register(registry, subject, schema, **more):
    return request(f'{registry.url}/subjects/{subject}/versions', 'POST', json={'schema': schema, **more}).json()['id']


def test_records_are_not_restored_beside_another_schema_with_their_id(source, target, backup):
    reference = {'references': [{'name': 'Part', 'subject': 'part', 'version': 1}]}
    for site, size in (source, 1), (target, 2):
        registry = site.cluster.start_registry()
        assert register(registry, f'same-{size}', '"string"') == 1
        assert register(registry, 'part', f'{{"type":"fixed","name":"Part","size":{size}}}') == 2
        assert register(registry, 'whole', '{"type":"array","items":"Part"}', **reference) == 3
        if site is source:
            assert register(registry, 'missing', '"long"') == 4

    def tagged(number):
        return b'\0' + number.to_bytes(4) + b'\0'

    conflicts = {
        'value': (2, tagged(2), {}),
        'key': (2, b'plain', {'key': tagged(2)}),
        'header': (2, b'\0', {'headers': {'__value_schema_id': tagged(2)}}),
        'reference': (3, tagged(3), {}),
        'missing': (4, tagged(4), {}),
    }
    for topic in *conflicts, 'same':
        source.create(topic)
        source.write(topic, [b'plain', tagged(1)])
    for topic, (_, value, options) in conflicts.items():
        source.write(topic, [value], **options)
    backup.take(source)
    for topic, (number, _, _) in conflicts.items():
        assert f'offset 2 of {topic}-0 has the schema id {number},' in backup.restore(target, '--topics', topic, code=1)
    assert 'has the schema id' in backup.restore(target, '--exclude-topics', '_schemas', code=1)
    assert not {*conflicts, 'same'} & set(target.topics())
    backup.restore(target, '--topics', 'same')
    backup.restore(target, '--topics', 'value', '--accept-schema-conflicts')
    backup.restore(source, '--topics', 'value', '--rename', 'value=copy')
    assert target.read('value') == source.read('copy') == source.read('value')


def test_denials_follow_a_topic_and_acls_are_not_dropped_silently(target, backup):
    with dohle.Broker(settings=SECURED) as first, dohle.Broker(settings=SECURED) as second:
        source, other = Site(first), Site(second)
        source.create('orders')
        for site in source, other:
            site.change_acl('add', 'allow', '*', '*')
        source.change_acl('add', 'deny', 'eve', 'orders')
        source.change_acl('add', 'deny', 'joe', 'ord', '--resource-pattern-type=prefixed')
        source.change_acl('add', 'deny', 'kim', 'payments')
        eventually(lambda: len(source.acls()) == 4)
        backup.take(source)
        source.change_acl('add', 'deny', 'new', 'orders')
        eventually(lambda: len(source.acls()) == 5)

        def denied(site, topic):
            return {user for permission, user, name in site.acls() if (permission, name) == ('DENY', topic)}

        backup.restore(source, '--topics', 'orders', '--rename', 'orders=copy')
        eventually(lambda: denied(source, 'copy') == {'eve', 'joe', 'new'})
        backup.restore(other, '--topics', 'orders')
        eventually(lambda: denied(other, 'orders') == {'eve', 'joe'} and len(other.acls()) == 3)
        backup.restore(other, '--rename', 'orders=whole')
        eventually(lambda: denied(other, 'whole') == {'eve', 'joe'} and denied(other, 'payments') == {'kim'})

    for options in [], ['--topics', 'orders']:
        assert 'the target has no authorizer' in backup.restore(target, *options, code=1)
    assert not target.topics()
    backup.restore(target, '--exclude-acls')


def test_copies_of_a_protected_topic_are_not_open_to_everyone(backup, sandbox):
    settings = SECURED | {'allow.everyone.if.no.acl.found': True}
    with dohle.Broker(settings=settings) as first, dohle.Broker(settings=settings) as second:
        source, other = Site(first), Site(second)
        source.create('orders')
        source.change_acl('add', 'allow', 'ann', 'orders')
        first.run('acls', '--add', '--allow-principal=User:app', '--operation=Write', '--topic=orders')
        eventually(lambda: len(source.acls()) == 2)
        backup.take(source)
        backup.restore(other, '--topics', 'orders', '--rename', 'orders=check')
        eventually(lambda: other.acls() == {('DENY', 'dohle-nobody', 'check')})

        flow = {'clusters': 'a,b', 'a->b.enabled': True, 'a->b.topics': 'orders', 'sync.topic.acls.interval.seconds': 1}
        flow |= {'a.bootstrap.servers': source.address, 'b.bootstrap.servers': other.address}
        topics = ['', 'checkpoints.topic.', 'heartbeats.topic.', 'offset-syncs.topic.']
        topics += ['offset.storage.', 'status.storage.', 'config.storage.']
        flow |= {f'{topic}replication.factor': 1 for topic in topics}
        mirror = sandbox.spawn('mirror', [dohle.binary(), 'connect-mirror-maker', first.properties_file(flow)])
        eventually(lambda: ('ALLOW', 'ann', 'a.orders') in other.acls())
        source.change_acl('remove', 'allow', 'ann', 'orders')
        eventually(lambda: other.acls() == {('DENY', 'dohle-nobody', name) for name in ('check', 'a.orders')})
        mirror.stop()


def test_a_restore_with_more_replicas_gets_the_default_minimum_isr(source, dohle_cluster, backup):
    source.create('orders')
    backup.take(source)
    larger = Site(dohle_cluster)
    backup.restore(larger, '--replication-factor', 3)
    assert larger.settings('orders')['min.insync.replicas'] == '2'


def test_a_smaller_cluster_needs_consent_and_its_copies_are_writable(dohle_cluster, target, backup, sandbox):
    source = Site(dohle_cluster)
    topic = admin.NewTopic('orders', 1, 3, config={'min.insync.replicas': '2'})
    source.admin.create_topics([topic])['orders'].result(WAIT_S)
    source.write('orders', ['first'])
    backup.take(source)
    assert 'too few brokers for topics with 3 replicas' in backup.restore(target, code=1)
    assert not target.topics()
    backup.restore(target, '--replication-factor', 1, '--rename', 'orders=restored')
    assert target.settings('restored')['min.insync.replicas'] == '1'

    command = ['mirror', '--from', source.address, '--to', target.address, '--topics', 'orders']
    mirror = backup.spawn(*command, '--accept=replicas', '--accept=broker')
    mirror.wait_until(lambda: re.search('it is safe to switch|setting:min.insync.replicas', mirror.log))
    assert target.settings('orders')['min.insync.replicas'] == '1' and 'it is safe' in mirror.log
