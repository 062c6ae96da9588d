"""Java connectors, whose clients inherit the worker's TLS and SASL settings and need only the documented ACLs."""

import subprocess

import pytest
from deployment import acls
from deployment.network import Api
from fixtures import eventually
from fixtures.java_plugins import java_worker_settings

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_java_source_and_sink_copy_through_the_registry(production, tmp_path):
    topic = production.create_topic('java-lines')
    internal = {f'{store}.storage.topic': f'java-{store}' for store in ('config', 'offset', 'status')}
    user = production.add_user(
        'java-connect',
        [
            *acls.on('topic', internal.values(), 'READ WRITE CREATE DESCRIBE_CONFIGS'),
            ('group', 'java', 'READ'),
            ('topic', topic, 'WRITE'),
            ('transactional_id', 'java-읽기-*', 'WRITE'),
            *acls.sink_connector('쓰기', topic),
        ],
    )
    worker = production.cluster.start_connect(
        {
            **java_worker_settings(tmp_path / 'plugins', 'probes'),
            **internal,
            'group.id': 'java',
            'exactly.once.source.support': 'enabled',
            'value.converter': 'io.confluent.connect.avro.AvroConverter',
            **{f'value.converter.{name}': value for name, value in production.registry_settings.items()},
        },
        user=user,
    )
    # This waits for the JVM, which shares its CPU with the whole deployment and can take minutes on a loaded machine.
    subprocess.run(
        ['curl', '-fsS', '--noproxy', '*', f'{worker.url}/connector-plugins/probe.Probes$Sink/config'], check=True
    )
    api = Api(production.network, production.network.publish(worker.url))
    directory, journal = tmp_path / 'input', tmp_path / 'journal'
    directory.mkdir()
    (directory / 'a').write_text('skipped\n하나\n둘\n', encoding='utf-8')
    journal.touch()
    api.call(
        'PUT',
        '/connectors/읽기/config',
        {'connector.class': 'probe.Probes$Source', 'directory': str(directory), 'topic': topic},
    )
    eventually(lambda: production.read(topic))
    api.call(
        'PUT',
        '/connectors/쓰기/config',
        {'connector.class': 'probe.Probes$Sink', 'file': str(journal), 'topics': topic},
    )
    eventually(
        lambda: journal.read_text(encoding='utf-8').split(),
        lambda calls: calls == ['open', 'Struct{text=하나}', 'Struct{text=둘}'],
    )
    eventually(
        lambda: api.get('/connectors/쓰기/status')['tasks'][0],
        lambda task: task.get('progress', {}).get('health') == 'HEALTHY',
    )
    assert worker.stop() == 0
