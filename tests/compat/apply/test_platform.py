"""`dohle apply` for connectors, schemas and replication factors."""

import json

import dohle
import pytest
from fixtures import eventually, eventually_equal

from .resources import apply, resource, topic

ORDER = {'type': 'record', 'name': 'Order', 'fields': [{'name': 'price', 'type': 'Price'}]}
PRICE = {'type': 'record', 'name': 'Price', 'fields': [{'name': 'cents', 'type': 'int'}]}


@pytest.fixture(scope='module')
def platform():
    with dohle.Broker(registry=True, connect=True) as broker:
        yield broker


def connector(name, config=None, **spec):
    settings = {'kafka.topic': 'users', 'quickstart': 'users', **(config or {})}
    made = resource('KafkaConnector', name, {'class': 'DatagenConnector', 'tasksMax': 1, 'config': settings, **spec})
    made['metadata']['labels'] = {'strimzi.io/cluster': 'my-connect'}
    return made


def schema(subject, text, **spec):
    return resource('KafkaSchema', subject, {'schema': json.dumps(text), **spec})


def read(platform, noun, *words):
    address = ['--connect', platform.connect_url] if noun == 'connectors' else ['--registry', platform.registry_url]
    return json.loads(platform.sandbox.run([dohle.binary(), noun, *words, *address, '--json']))


def test_connectors(platform):
    def run(resources, *options, **expected):
        return apply(platform, resources, '--connect', platform.connect_url, *options, **expected)

    users = topic('users')
    users['metadata']['labels'] = {'strimzi.io/cluster': 'my-kafka'}
    assert '--connect' in apply(platform, [users, connector('a')], status=1)
    assert 'quickstart' in run([users, connector('a', {'quickstart': 'none'})], status=1)
    assert '--strimzi-connect' in run([users, connector('a')], '--strimzi-cluster=my-kafka', status=1)
    assert 'Made 3 changes' in run([users, connector('a'), connector('b', state='stopped')])
    assert read(platform, 'connectors', 'show', 'b')['connector']['state'] == 'STOPPED'
    changed = [users, connector('a', {'max.interval': 900}, state='paused')]
    assert 'max.interval (none) -> 900' in run(changed, '--check', status=2)
    run(changed, '--prune', '--scope=all', '--dry-run', '--allow-destructive')
    assert 'declare no connector' in run([users], '--prune', '--scope=connector:*', status=1)
    assert 'Made 3 changes' in run(changed, '--prune', '--scope=connector:*')
    run(changed, '--check')
    [status] = read(platform, 'connectors', 'list')
    assert (status['name'], status['connector']['state']) == ('a', 'PAUSED')

    def with_secret(host):
        return [connector('a', {'db.password': 'canary', 'db.url': f'https://u:canary@{host}/x'})]

    output = run(with_secret('one')) + run(with_secret('one'), '--check', status=3)
    output += run(with_secret('one'), '--check', '--keep-passwords')
    assert 'canary' not in output + run(with_secret('two'), '--check', '--keep-passwords', status=2)


def test_schemas(platform, tmp_path):
    def run(resources, *options, **expected):
        return apply(platform, resources, '--registry', platform.registry_url, *options, **expected)

    (tmp_path / 'order.avsc').write_text(json.dumps(ORDER, indent=2))
    references = [{'name': 'Price', 'subject': 'price', 'version': 1}]
    order = resource('KafkaSchema', 'order', {'file': 'order.avsc', 'references': references})
    (tmp_path / 'order.yaml').write_text(json.dumps(order))
    first = [schema('price', PRICE), schema('n', 'long', compatibility='FULL')]
    assert 'Made 4 changes' in run(first, '-f', tmp_path)
    run(first, '-f', tmp_path, '--check')
    assert 'not compatible' in run([topic('never'), schema('n', 'int', compatibility='FULL')], status=1)
    assert 'never' not in platform.run('topics', '--list')
    assert '! subject:n: compatibility FULL' in run([schema('n', 'long')], '--check', status=2)
    run([schema('n', 'int', compatibility='FORWARD')])
    assert read(platform, 'schemas', 'versions', 'n') == [1, 2]
    assert 'still the latest' in run([schema('n', 'long', compatibility='FORWARD')], '--check', status=1)
    defaults = [resource('KafkaSchema', 'defaults', {'subject': '<default>', 'compatibility': 'FULL'})]
    assert 'drops 2 of 2 versions' in run(defaults, '--prune', '--scope=subject:n', status=1)
    run(defaults, '--prune', '--scope=subject:*', '--allow-destructive')
    assert read(platform, 'schemas', 'list') == []
    assert read(platform, 'schemas', 'compatibility')['compatibilityLevel'] == 'FULL'


def test_replication_factor():
    with dohle.Cluster(racks=['a', 'b', 'c'], settings={'balancer.interval.ms': 1000}) as cluster:

        def orders(replicas, partitions=4, **config):
            return [
                resource('KafkaTopic', 'orders', {'partitions': partitions, 'replicas': replicas, 'config': config})
            ]

        def shown():
            described = json.loads(cluster.run('topics', 'show', 'orders', '--json'))
            throttles = [key for key in described['configs'] if 'throttled' in key]
            return {(len(each['replicas']), len(each['isr'])) for each in described['partitions']}, throttles

        one, two = {'min.insync.replicas': 1}, {'min.insync.replicas': 2}
        apply(cluster, orders(1, **one))
        cluster.run('produce', 'orders', input='record\n' * 1000)
        assert 'writes would fail' in apply(cluster, orders(3, **two), status=1)
        assert 'only 3 brokers' in apply(cluster, orders(4, **one), status=1)
        assert 'replicas 1 -> 3' in apply(cluster, orders(3, 5, **one), '--allow-destructive')
        # The balancer removes the throttles.
        eventually_equal(shown, ({(3, 3)}, []))
        eventually(lambda: 'throttled' not in cluster.run('configs', '--describe', '--broker-defaults'))
        apply(cluster, orders(3, 5, **two))
        assert 'min.insync.replicas=2' in apply(cluster, orders(1, 5, **two), '--allow-destructive', status=1)
        assert '--allow-destructive' in apply(cluster, orders(2, 5, **two), status=1)
        apply(cluster, orders(2, 5, **two), '--allow-destructive')
        eventually_equal(shown, ({(2, 2)}, []))
        assert cluster.run('consume', 'orders').count('\n') == 1000
