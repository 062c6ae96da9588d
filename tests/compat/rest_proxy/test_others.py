"""Other projects' programs: schemathesis as the client, and Apache Kafka as the broker."""

import json
from pathlib import Path

import dohle
import pytest
from fixtures import python_with

from .api import Api, values
from .test_administration import check_groups, check_topics
from .test_consume import check_queue

pytestmark = pytest.mark.long


def test_schemathesis_finds_no_server_error_or_undescribed_response():
    python = python_with('schemathesis-python', Path(__file__).with_name('schemathesis-requirements.txt'))
    with dohle.Broker(registry=True, settings={'auto.create.topics.enable': False}, timeout_s=1200) as broker:
        proxy = broker.start_rest_proxy(
            {
                'consumer.request.timeout.ms': 10,
                'api.endpoints.blocklist': 'api.v3.topics.delete,api.v2.consumers.delete',
            }
        )
        api = Api(proxy.url)
        topic = api.topic()
        api.produce(topic, [1])
        api.call('POST', f'{api.consumer(topic, "readers", name="one")}/offsets')
        # Existing names lead the generated requests past the 404s. Without a timeout, no poll waits for a minute.
        names = {
            'cluster': broker.cluster_id,
            'topic': topic,
            'topic_name': topic,
            'partition': 0,
            'broker': 0,
            'group': 'readers',
            'instance': 'one',
        }
        config = broker.sandbox.directory / 'schemathesis.toml'
        config.write_text(
            '[parameters]\n"query.timeout" = 0\n'
            + ''.join(f'"path.{name}" = {json.dumps(value)}\n' for name, value in names.items())
        )
        broker.sandbox.run(
            [
                python.with_name('schemathesis'),
                '--config-file',
                config,
                'run',
                f'{proxy.url}/openapi.json',
                '--seed',
                81,
                '--max-examples',
                10,
                '--phases',
                'fuzzing',
                '--request-timeout',
                60,
                '--suppress-health-check',
                'all',
                '--no-shrink',
                '--exclude-path',
                '/metrics',
                '--checks',
                'not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance',
            ],
            cwd=broker.sandbox.directory,
            env={},
        )
        assert api.metric('responses_total{status="200"}') > 50
        assert proxy.stop() == 0


def test_apache_kafka_as_the_broker(kafka):
    api = Api(f'http://127.0.0.1:{kafka.sandbox.reserve_port()}')
    proxy = kafka.sandbox.spawn(
        'rest-proxy',
        [dohle.binary(), 'rest-proxy'],
        env={
            'KAFKA_REST_BOOTSTRAP_SERVERS': kafka.bootstrap_servers,
            'KAFKA_REST_LISTENERS': api.url,
            'KAFKA_REST_SCHEMA_REGISTRY_URL': '',
        },
    )
    proxy.wait_until(lambda: api.request('GET', '/health').ok)
    check_topics(api)
    check_groups(api)
    check_queue(api, kafka)
    topic = api.topic(configs=[{'name': 'cleanup.policy', 'value': 'compact'}])
    invalid, valid = api.send(topic, [{'value': 1}, {'key': 2, 'value': 2}]).json()['offsets']
    assert 'without key' in invalid['error'] and valid['offset'] == 0
    assert (
        values(api.poll(api.consumer(topic)))
        == values(api.get(f'/topics/{topic}/partitions/0/records', format='json', timeout=60_000))
        == [2]
    )
    assert proxy.stop() == 0
