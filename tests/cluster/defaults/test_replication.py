"""The replicas of new topics while a cluster starts, and what the doctor reports about them."""

from confluent_kafka import KafkaError, Producer
from confluent_kafka.admin import AdminClient, ConfigResource
from fixtures import WAIT_S, eventually
from fixtures.manual_nodes import start_nodes
from fixtures.probes import failure_of, partitions, retried

from .minimal_cluster import MinimalCluster


def error_of_write(node, topic):
    errors = []
    producer = Producer({'bootstrap.servers': node.addresses['PLAINTEXT'], 'retries': 0, 'log_level': 0})
    producer.produce(topic, 'x', on_delivery=lambda error, _: errors.append(error and error.code()))
    producer.flush(WAIT_S)
    return errors[0]


def test_topics_wait_for_the_brokers_of_a_new_cluster_and_need_two_replicas(sandbox):
    cluster = MinimalCluster(sandbox, dedicated=True)
    first, *others = cluster.nodes[:3]
    start_nodes(first, *cluster.nodes[3:])
    assert 'because the cluster is new' in failure_of(cluster.run, 'topics', '--create', '--topic', 'orders')
    for topic in ('cache', '_service'):
        cluster.run('topics', '--create', '--topic', topic, '--replication-factor', 1)

    start_nodes(*others)
    cluster.run('topics', '--create', '--topic', 'orders')
    cluster.run('topics', '--create', '--topic', 'assigned', '--replica-assignment', '0:1:2')
    assert [cluster.replication(topic) for topic in ('orders', 'assigned', 'cache')] == [(3, 2), (3, 2), (1, 1)]
    admin = AdminClient({'bootstrap.servers': cluster.bootstrap_servers})
    replaced = ConfigResource('topic', 'orders', set_config={'retention.ms': '86400000'})
    admin.alter_configs([replaced])[replaced].result(WAIT_S)
    eventually(lambda: 'retention.ms=86400000' in cluster.run('topics', '--describe', '--topic', 'orders'))
    assert cluster.replication('orders') == (3, 2)
    eventually(lambda: retried(cluster.run, 'doctor'), lambda report: 'could give them: _service, cache.' in report)

    for node in others:
        assert node.stop() == 0
    eventually(lambda: [each.isrs for each in partitions(first.addresses['PLAINTEXT'], 'assigned')] == [[0]])
    eventually(lambda: error_of_write(first, 'assigned') == KafkaError.NOT_ENOUGH_REPLICAS)
