"""The ACLs of each kind of user, as the manual lists them. If a component needs another one, correct its page too.

An ACL is (resource type, name, operations). A name that ends with * is a prefix, and * alone is the wildcard.
"""

import json
import re

from fixtures import ROOT


def service(user):
    """From the table that `dohle init` and the Helm chart use."""

    def words(text):
        return re.sub('(?<=[a-z])(?=[A-Z])', '_', text)

    table = json.loads((ROOT / 'packaging/helm/dohle/service-acls.json').read_text())
    return [
        (
            words(acl['resource']['type']).lower(),
            acl['resource'].get('name', 'kafka-cluster'),
            words(' '.join(acl['operations'])).upper(),
        )
        for acl in table[user]
    ]


def on(kind, names, operations):
    return [(kind, name, operations) for name in names]


def on_cluster(operations):
    return [('cluster', 'kafka-cluster', operations)]


def producer(topic, *transactional_ids):
    """ACLS.md"""
    return [('topic', topic, 'WRITE'), *on('transactional_id', transactional_ids, 'WRITE')]


def consumer(topic, group):
    """ACLS.md"""
    return [('topic', topic, 'READ'), ('group', group, 'READ')]


def safe_to_stop():
    """MONITORING.md"""
    return [*on_cluster('DESCRIBE'), ('topic', '*', 'DESCRIBE DESCRIBE_CONFIGS')]


def balancer():
    """BALANCER.md"""
    return on_cluster('DESCRIBE ALTER ALTER_CONFIGS')


def source_connector(name, topic):
    """CONNECT.md, with exactly-once support and topic creation"""
    return [('topic', topic, 'WRITE CREATE'), ('transactional_id', f'connect-cluster-{name}-*', 'WRITE')]


def sink_connector(name, topic):
    """CONNECT.md"""
    return [('topic', topic, 'READ'), ('group', f'connect-{name}', 'READ DELETE')]


def mirror_source(topics, groups):
    """MIRRORING.md"""
    return [
        *on('topic', topics, 'READ DESCRIBE_CONFIGS'),
        *on('group', groups, 'DESCRIBE DESCRIBE_CONFIGS'),
        *on_cluster('DESCRIBE DESCRIBE_CONFIGS'),
    ]


def mirror_target(topics, groups, source_alias):
    """MIRRORING.md"""
    return [
        *on('topic', topics, 'CREATE WRITE READ ALTER DESCRIBE_CONFIGS ALTER_CONFIGS'),
        *on('group', groups, 'READ ALTER_CONFIGS'),
        *on_cluster('ALTER ALTER_CONFIGS'),
        *on('topic', ['mm2-*', f'{source_alias}.checkpoints.internal', 'heartbeats'], 'ALL'),
        ('group', f'{source_alias}-mm2', 'ALL'),
    ]


def backup(topics):
    """BACKUP.md, for a backup of only some topics"""
    return [
        (kind, each, operations)
        for kind, name, operations in service('backup')
        for each in ([topics, '_schemas', '__consumer_offsets'] if kind == 'topic' else [name])
    ]


def restore():
    """BACKUP.md"""
    return [
        ('topic', '*', 'CREATE WRITE READ DESCRIBE_CONFIGS ALTER_CONFIGS CLUSTER_ACTION'),
        ('group', '*', 'READ ALTER_CONFIGS'),
        *on_cluster('ALTER ALTER_CONFIGS'),
    ]


def streams(application_id, source, sink):
    """STREAMS.md"""
    return [
        *consumer(source, application_id),
        *producer(sink, f'{application_id}-*'),
        ('topic', f'{application_id}-*', 'CREATE READ WRITE DELETE DESCRIBE_CONFIGS ALTER_CONFIGS'),
    ]


def framework(name, source, sink):
    """FRAMEWORKS.md"""
    return [*consumer(source, name), *producer(sink, f'{name}-*')]


def console_viewer(readable_topic):
    """CONSOLE.md"""
    return [
        *on_cluster('DESCRIBE DESCRIBE_CONFIGS'),
        ('topic', '*', 'DESCRIBE DESCRIBE_CONFIGS'),
        ('group', '*', 'DESCRIBE'),
        ('transactional_id', '*', 'DESCRIBE'),
        ('topic', readable_topic, 'READ'),
    ]
