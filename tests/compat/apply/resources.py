"""Builds resources, runs `dohle apply` on them, and reads the result with librdkafka."""

import json

import dohle
from confluent_kafka import admin
from fixtures import WAIT_S

AUTHORIZER = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}


def resource(kind, name, spec):
    version = 'kafka.strimzi.io/v1beta2' if kind in ('KafkaTopic', 'KafkaUser', 'KafkaConnector') else 'dohle/v1'
    return {'apiVersion': version, 'kind': kind, 'metadata': {'name': name}, 'spec': spec}


def topic(name, partitions=1, config=None):
    return resource('KafkaTopic', name, {'partitions': partitions, 'config': config})


def acl(kind, name, operations, permission='allow'):
    """A final * makes the name a prefix."""
    pattern = 'prefix' if name.endswith('*') else 'literal'
    return {
        'resource': {'type': kind, 'name': name.rstrip('*'), 'patternType': pattern},
        'operations': operations.split(),
        'type': permission,
    }


def user(name, password=None, acls=(), quotas=None, mechanisms='scram-sha-512'):
    spec = {'authentication': {'type': mechanisms}, 'authorization': {'type': 'simple', 'acls': acls}, 'quotas': quotas}
    secret = {'kind': 'Secret', 'metadata': {'name': name}, 'stringData': {'password': password} if password else {}}
    return {'kind': 'List', 'items': [resource('KafkaUser', name, spec), secret]}


def as_yaml(resources):
    """One line for each."""
    return ''.join(f'--- {json.dumps(each, ensure_ascii=False)}\n' for each in resources)


def apply(cluster, resources, *options, status=0, **caller):
    """Returns the output, and after a failure also the errors. `resources` may be YAML."""
    text = resources if isinstance(resources, str) else as_yaml(resources)
    try:
        actual, output = 0, cluster.run('apply', '-f', '-', *options, input=text, **caller)
    except dohle.CommandError as error:
        actual, output = error.returncode, error.stdout + error.stderr
    assert actual == status, output
    return output


def snapshot(cluster):
    """Shares no code with `dohle apply`."""
    client = admin.AdminClient(cluster.client_config() | {'log_level': 0})

    def overrides(name):
        (future,) = client.describe_configs([admin.ConfigResource('topic', name)]).values()
        own = admin.ConfigSource.DYNAMIC_TOPIC_CONFIG.value
        return {key: entry.value for key, entry in future.result(WAIT_S).items() if entry.source == own}

    def configs(*options):
        return sorted(
            sorted(line.replace(',', '').split())
            for line in cluster.run('configs', '--describe', *options).splitlines()
        )

    every_acl = admin.AclBindingFilter('any', None, 'any', None, None, 'any', 'any')
    return {
        'topics': {
            name: (len(each.partitions), overrides(name))
            for name, each in client.list_topics(timeout=WAIT_S).topics.items()
        },
        'acls': sorted(map(str, client.describe_acls(every_acl).result(WAIT_S))),
        'users': configs('--entity-type=users'),
        'clients': configs('--entity-type=clients'),
        'defaults': configs('--broker-defaults'),
    }
