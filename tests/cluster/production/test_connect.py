"""Connect, which reaches the registry and the object store through the proxy."""

import json

import pytest
from deployment import acls
from deployment.network import Api
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')

TOPIC = 'reviews'


def create_pipeline(production, file):
    """Copies a file's lines to a new topic with a schema, and from there to the object store."""
    connect = production.connect
    production.grant('connect', [*acls.source_connector('수집', TOPIC), *acls.sink_connector('적재', TOPIC)])
    converter = {
        'value.converter': 'io.confluent.connect.json.JsonSchemaConverter',
        **{f'value.converter.{name}': value for name, value in production.registry_settings.items()},
    }
    connect.call(
        'PUT',
        '/connectors/수집/config',
        {
            'connector.class': 'FileStreamSource',
            'file': str(file),
            'topic': TOPIC,
            **converter,
            'topic.creation.default.partitions': '1',
            'topic.creation.default.replication.factor': '-1',
            'transforms': 'wrap',
            'transforms.wrap.type': 'org.apache.kafka.connect.transforms.HoistField$Value',
            'transforms.wrap.field': '후기',
        },
    )
    eventually(lambda: production.partitions(TOPIC))
    connect.call(
        'PUT',
        '/connectors/적재/config',
        {
            'connector.class': 'io.confluent.connect.s3.S3SinkConnector',
            'topics': TOPIC,
            **converter,
            'store.url': production.store.url,
            's3.bucket.name': production.store.bucket,
            's3.region': production.store.region,
            'format.class': 'io.confluent.connect.s3.format.json.JsonFormat',
            'flush.size': '10',
        },
    )


def test_each_line_reaches_the_store_once_across_a_restart(production, data_flow, tmp_path):
    def stored():
        return [
            json.loads(line)['후기']
            for key in production.store.keys(f'topics/{TOPIC}/')
            for line in production.store.text(key).splitlines()
        ]

    lines = [f'맛있어요 {number}' for number in range(40)]
    file = tmp_path / 'reviews.txt'
    file.write_text('\n'.join(lines[:25]) + '\n', encoding='utf-8')
    create_pipeline(production, file)
    assert eventually(stored, lambda found: len(found) >= 20) == lines[:20]

    worker = production.cluster.workers[0]
    worker.stop()
    with file.open('a', encoding='utf-8') as appended:
        appended.write('\n'.join(lines[25:]) + '\n')
    worker.start()
    assert eventually(stored, lambda found: len(found) >= 40) == lines
    assert len(production.read(TOPIC)) == 40
    eventually(
        lambda: {key for key, edge in data_flow(TOPIC).items() if edge['bytes']},
        lambda found: found >= {('source', '수집', 'write'), ('sink', '적재', 'read')},
    )

    for name in ('수집', '적재'):
        eventually(
            lambda: production.connect.get(f'/connectors/{name}/status')['tasks'][0],
            lambda task: task.get('progress', {}).get('health') == 'HEALTHY',
        )
        production.connect.call('DELETE', f'/connectors/{name}')


def test_existing_topics_need_no_create_acl(production, tmp_path):
    internal = {
        f'{store}.storage.topic': production.create_topic(f'team-{store}', config={'cleanup.policy': 'compact'})
        for store in ('config', 'offset', 'status')
    }
    topic, dead_letters = production.create_topic('team-input'), production.create_topic('team-dead-letters')
    user = production.add_user(
        'team-connect',
        [
            *acls.on('topic', internal.values(), 'READ WRITE DESCRIBE_CONFIGS'),
            ('group', 'team', 'READ'),
            *acls.sink_connector('file', topic),
            *acls.producer(dead_letters),
        ],
    )
    worker = production.cluster.start_connect(
        {**internal, 'group.id': 'team', 'plugin.path': 'connect-file'}, user=user
    )
    Api(production.network, production.network.publish(worker.url)).call(
        'PUT',
        '/connectors/file/config',
        {
            'connector.class': 'FileStreamSink',
            'file': str(tmp_path / 'output'),
            'topics': topic,
            'errors.tolerance': 'all',
            'errors.deadletterqueue.topic.name': dead_letters,
        },
    )
    production.produce(topic, ['not JSON'])
    assert eventually(lambda: set(production.values(dead_letters))) == {'not JSON'}
    worker.stop()


@pytest.mark.parametrize(
    ('name', 'clients', 'is_worker_granted'),
    [('shared', [], True), ('own', ['consumer'], False), ('admin', ['consumer', 'admin'], True)],
    ids=['login_of_worker', 'login_of_sink', 'both_logins'],
)
def test_offsets_of_a_sink_change_with_any_authorized_login(production, tmp_path, name, clients, is_worker_granted):
    name = f'offsets-{name}'
    topic = production.create_topic(name)
    production.produce(topic, ['a', 'b'])
    user = production.add_user(name, acls.consumer(topic, f'connect-{name}'))
    if not clients:
        production.grant('connect', acls.consumer(topic, f'connect-{name}'))
    login = production.cluster.java_config(user)['sasl.jaas.config']
    connect, path = production.connect, f'/connectors/{name}'
    connect.call(
        'PUT',
        f'{path}/config',
        {
            'connector.class': 'FileStreamSink',
            'file': str(tmp_path / 'output'),
            'topics': topic,
            'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
            **{f'{client}.override.sasl.jaas.config': login for client in clients},
        },
    )
    eventually(lambda: (tmp_path / 'output').exists() and (tmp_path / 'output').read_text() == 'a\nb\n')
    connect.call('PUT', f'{path}/stop')
    eventually(lambda: connect.get(f'{path}/status')['connector']['state'] == 'STOPPED')

    offsets = {'offsets': [{'partition': {'kafka_topic': topic, 'kafka_partition': 0}, 'offset': {'kafka_offset': 1}}]}
    connect.call('PATCH', f'{path}/offsets', offsets)
    assert connect.get(f'{path}/offsets') == offsets
    assert f'Delete on the group connect-{name}' in connect.request('DELETE', f'{path}/offsets').text
    production.grant('connect' if is_worker_granted else user, acls.sink_connector(name, topic))
    connect.call('DELETE', f'{path}/offsets')
    assert connect.get(f'{path}/offsets') == {'offsets': []}
    connect.call('DELETE', path)
