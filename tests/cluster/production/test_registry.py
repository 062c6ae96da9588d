"""The Schema Registry and its console tools."""

import json

import pytest
from confluent_kafka import KafkaException
from deployment import acls
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


def schema(**types):
    return json.dumps(
        {
            'type': 'object',
            'additionalProperties': False,
            'properties': {name: {'type': kind} for name, kind in types.items()},
        }
    )


def test_a_schema_evolves_and_survives_a_crash(production):
    registry, topic = production.registry, production.create_topic('members')
    user = production.add_user('회원', [*acls.producer(topic), *acls.consumer(topic, '회원팀')])
    options = [
        '--topic',
        topic,
        *(word for name, value in production.registry_settings.items() for word in ('--property', f'{name}={value}')),
    ]
    production.cluster.run(
        'json-schema-console-producer',
        *options,
        '--property',
        f'value.schema={schema(이름="string")}',
        '--request-timeout-ms',
        60_000,
        '--message-send-max-retries',
        1000,
        input='{"이름": "서연"}\n',
        user=user,
    )

    production.cluster.registries[0].kill()
    production.cluster.registries[0].start()

    versions = f'/subjects/{topic}-value/versions'
    assert (
        registry.request('POST', versions, {'schemaType': 'JSON', 'schema': schema(이름='integer')}).status_code == 409
    )
    registry.call('POST', versions, {'schemaType': 'JSON', 'schema': schema(이름='string', 나이='integer')})
    assert registry.get(versions) == [1, 2]
    printed = production.cluster.run(
        'json-schema-console-consumer',
        *options,
        '--group',
        '회원팀',
        '--from-beginning',
        '--max-messages',
        1,
        user=user,
    )
    assert json.loads(printed) == {'이름': '서연'}
    assert len(production.partitions('_schemas')[0].replicas) == 3


def test_a_broker_validates_through_the_proxy(production):
    """The followers have no registry."""
    broker, settings = (
        production.brokers[0],
        {f'confluent.{name}': value for name, value in production.registry_settings.items()},
    )
    broker.stop()
    broker.settings |= settings
    broker.start()
    config = {'confluent.value.schema.validation': 'true', 'schema.validation.payload': 'true'}
    topic = production.create_topic(
        'validated', replica_assignment=[[each.id for each in production.brokers]], config=config
    )
    user = production.add_user('검증', acls.producer(topic))
    schema_id = production.registry.call(
        'POST', f'/subjects/{topic}-value/versions', {'schemaType': 'JSON', 'schema': schema(이름='string')}
    )['id']
    good, bad = (schema_id.to_bytes(5) + json.dumps({'이름': name}).encode() for name in ('서연', 7))

    def log_after_rejection():
        with pytest.raises(KafkaException, match='INVALID_RECORD'):
            production.produce(topic, [bad], user=user)
        return broker.log

    # Only one reason is logged each minute, and the first can be that the registry is slow.
    eventually(log_after_rejection, lambda log: '이름: expected string, found number' in log)
    production.produce(topic, [good], user=user)
    assert [record.value() for record in production.read(topic)] == [good]
    production.delete_topic(topic)
