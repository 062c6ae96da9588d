"""The deployment has the properties on which the other tests rely."""

import json
import re

import pytest
from confluent_kafka import OFFSET_BEGINNING, TIMESTAMP_LOG_APPEND_TIME, KafkaException, Producer, TopicPartition
from deployment import acls
from deployment.network import Api
from fixtures import WAIT_S, eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_controllers_know_nothing_of_the_brokers_listeners_or_store(production):
    for controller in production.cluster.nodes[3:]:
        assert not re.search('(?i)inter.broker|internal|client-tls|s3:', controller.config_file.read_text())


def test_topics_inherit_the_brokers_settings(production):
    topic = production.create_topic('defaults')
    production.produce(topic, [bytes(2 << 20)])
    [record] = production.read(topic)
    assert (len(record), record.timestamp()[0]) == (2 << 20, TIMESTAMP_LOG_APPEND_TIME)
    assert len(production.partitions(topic)[0].replicas) == 3
    assert production.settings('topic', topic)['min.insync.replicas'] == '2'


def test_access_is_denied_by_default(production):
    with pytest.raises(KafkaException, match='AUTHORIZATION_FAILED'):
        production.produce(
            production.create_topic('private'), ['x'], user=production.add_user('손님', acls.producer('public'))
        )


def test_a_consumer_reads_from_the_follower_in_its_rack(production):
    topic = production.create_topic('nearby', replica_assignment=[[0, 1, 2]])
    production.produce(topic, ['x'])
    statistics = {}
    settings = {
        'client.rack': production.cluster.racks[2],
        'statistics.interval.ms': 200,
        'stats_cb': lambda text: statistics.update(json.loads(text)['topics']),
    }
    with production.consumer(settings=settings) as consumer:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        assert consumer.poll(WAIT_S).value() == b'x'

        def serving_broker():
            consumer.poll(0.2)
            return statistics.get(topic, {}).get('partitions', {}).get('0', {}).get('broker')

        eventually(serving_broker, lambda broker: broker == 2)


def test_a_quota_throttles_its_user(production):
    topic = production.create_topic('limited')
    production.cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'users',
        '--entity-name',
        '일괄',
        '--add-config',
        'producer_byte_rate=1000',
    )
    user = production.add_user('일괄', acls.producer(topic))
    throttles = []
    producer = Producer({**production.cluster.client_config(user), 'throttle_cb': throttles.append})
    producer.produce(topic, bytes(20_000))
    assert producer.flush(WAIT_S) == 0
    assert any(event.throttle_time > 0 for event in throttles)


@pytest.mark.parametrize('service', ['registry', 'connect'])
def test_services_require_the_proxy_and_a_login(production, service):
    anonymous = Api(production.network, getattr(production, service).url)
    assert anonymous.request('GET', '/').status_code == 401
    anonymous.session.proxies = {}
    assert anonymous.request('GET', '/').status_code == 403
