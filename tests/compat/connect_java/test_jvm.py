"""When a JVM exists, and what happens without one."""

import json
import os
import re
import shutil
import signal
import zipfile

import dohle
import pytest
from fixtures import eventually
from fixtures.java_plugins import java_worker_settings

from .recorder import Recorder
from .worker import SOURCE, Worker, consume, process_state, produce, source_lines

pytestmark = [pytest.mark.long, pytest.mark.requires('java', 'javac', 'mvn')]
CUSTOM_MIRROR = {'connector.class': 'MirrorSourceConnector', 'replication.policy.class': 'Policy'}


@pytest.fixture
def settings(tmp_path):
    return java_worker_settings(tmp_path / 'plugins', 'probes')


@pytest.fixture
def input_file(tmp_path):
    (tmp_path / 'input').mkdir()
    (tmp_path / 'input/a').write_text('1\n')
    return tmp_path / 'input/a'


@pytest.mark.parametrize(
    ('missing', 'remedy'),
    [('plugin.path', 'plugin.path'), ('java.home', 'install Java'), ('java.libs', 'connect-get-jars.sh')],
)
def test_connector_of_kafkas_worker_fails_with_the_remedy(dohle_broker, settings, tmp_path, missing, remedy):
    dohle_broker.run('topics', '--create', '--topic', 'connect-configs', '--config', 'cleanup.policy=compact')
    config = {'name': 'old', 'connector.class': SOURCE}
    for key, value in {
        'connector-old': {'properties': config},
        'task-old-0': {'properties': {'task.class': 'x'}},
        'commit-old': {'tasks': 1},
    }.items():
        produce(dohle_broker, 'connect-configs', [json.dumps(value)], key=key)
    worker = Worker(dohle_broker.start_connect(settings | {missing: tmp_path / 'nothing'}))
    assert (
        remedy
        in eventually(lambda: worker.status('old')['connector'], lambda found: found['state'] == 'FAILED')['trace']
    )
    assert remedy in worker.wait_for_task('old', state='FAILED')['trace']
    assert remedy in worker.request('PUT', '/connectors/old/config', config).text
    assert worker.call('GET', '/connector-plugins')
    # Without a JVM, it is unknown whether the jars have the class.
    for response in (
        worker.request('GET', f'/connector-plugins/{SOURCE}/config'),
        worker.request('PUT', f'/connector-plugins/{SOURCE}/config/validate', config),
    ):
        assert (response.status_code, remedy in response.text) == (404 if missing == 'plugin.path' else 503, True)


def test_runtime_without_a_private_field_is_rejected_with_the_supported_releases(dohle_broker, settings, tmp_path):
    libs = shutil.copytree(settings['java.libs'], tmp_path / 'libs', copy_function=os.symlink)
    [jar] = libs.glob('connect-runtime-*.jar')
    with zipfile.ZipFile(jar) as original, zipfile.ZipFile(libs / 'connect-runtime.jar', 'w') as changed:
        for name in original.namelist():
            changed.writestr(name, original.read(name).replace(b'messageBatch', b'renamedBatch'))
    jar.unlink()
    worker = Worker(dohle_broker.start_connect(settings | {'java.libs': libs}))
    response = worker.request('PUT', '/connectors/new/config', {'connector.class': SOURCE})
    assert 'Kafka 4.1 to 4.3' in response.text and 'WorkerSinkTask.messageBatch' in response.text


def test_rejection_explains_how_to_get_the_jar(dohle_broker):
    worker = Worker(dohle_broker.start_connect({'plugin.path': 'connect-file'}))
    file = {'connector.class': 'FileStreamSource', 'topic': 't'}
    router = {'type': 'RegexRouter', 'regex': r'\p{InBasicLatin}', 'replacement': 't'}
    for config, advice in (
        (CUSTOM_MIRROR, 'org.apache.kafka:connect-mirror'),
        (file | {'batch.size': '0'}, 'org.apache.kafka:connect-file'),
        (file | {'transforms': 't'} | {f'transforms.t.{key}': value for key, value in router.items()}, 'its jar'),
    ):
        assert advice in worker.request('PUT', '/connectors/rejected/config', config).text


def test_mirror_with_a_custom_policy_runs_from_the_jar(dohle_broker, tmp_path):
    settings = java_worker_settings(tmp_path / 'plugins', 'mirror')
    jars, policy = tmp_path / 'plugins/mirror', tmp_path / 'Policy.java'
    policy.write_text("""public class Policy extends org.apache.kafka.connect.mirror.DefaultReplicationPolicy {
        @Override public String formatRemoteTopic(String cluster, String topic) { return "copy." + topic; } }""")
    dohle_broker.sandbox.run(['javac', '-proc:none', '-cp', f'{jars}/*:{settings["java.libs"]}/*', policy])
    with zipfile.ZipFile(jars / 'policy.jar', 'w') as jar:
        jar.write(tmp_path / 'Policy.class', 'Policy.class')
    produce(dohle_broker, 'orders', ['first'])
    worker = Worker(dohle_broker.start_connect(settings))
    config = {
        **CUSTOM_MIRROR,
        **{f'{side}.cluster.bootstrap.servers': dohle_broker.bootstrap_servers for side in ('source', 'target')},
        **dict.fromkeys(['replication.factor', 'offset-syncs.topic.replication.factor'], '1'),
        'source.cluster.alias': 'a',
        'topics': 'orders',
        'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
    }
    # The jar would ignore this setting.
    assert worker.request('PUT', '/connectors/copy/config', config | {'offsets.preserved': 'true'}).status_code == 400
    worker.call('PUT', '/connectors/copy/config', config)
    assert eventually(lambda: consume(dohle_broker, 'copy.orders')) == [b'first']


def test_built_in_connector_starts_no_jvm(dohle_broker, settings, input_file):
    worker = Worker(dohle_broker.start_connect(settings))
    worker.put('file', 'FileStreamSource', {'file': input_file, 'topic': 'file'})
    worker.wait_for_task('file', records=1)
    assert worker.jvm() is None


def test_metrics_report_a_java_connector_as_running(dohle_broker, settings, input_file):
    worker = Worker(dohle_broker.start_connect(settings))
    worker.put('lines', SOURCE, {'directory': input_file.parent, 'topic': 'lines'})
    worker.wait_for_task('lines', records=1)
    for sample in (
        r'connector_status\{.*status="running"',
        'connector_type="source"',
        r'connector_startup_success_total\S* 1\b',
    ):
        eventually(lambda: worker.request('GET', '/metrics').text, re.compile(sample).search)


def test_source_whose_records_are_all_rejected_is_failing(dohle_broker, settings, input_file):
    input_file.write_text(f'{"x" * 2000}\n' * 10)
    worker = Worker(dohle_broker.start_connect(settings))
    worker.put(
        'large',
        SOURCE,
        {
            'directory': input_file.parent,
            'topic': 'large',
            'errors.tolerance': 'all',
            'producer.override.max.request.size': 1000,
        },
    )
    worker.wait_for_task('large', health='FAILING', records=0, errors=10)


def test_jvm_ends_when_it_hangs_or_its_worker_does_or_it_is_idle(dohle_broker, settings, input_file):
    worker = Worker(dohle_broker.start_connect(settings | {'java.timeout.ms': 8000}))
    # No jar has this transform.
    worker.put(
        'lines',
        SOURCE,
        {
            'directory': input_file.parent,
            'topic': 'unrouted',
            'transforms': 't',
            'transforms.t.topic.regex': 'un(.*)',
            'transforms.t.type': 'io.debezium.transforms.ByLogicalTableRouter',
            'transforms.t.topic.replacement': '$1',
        },
    )
    for count, is_worker_frozen in enumerate([False, True], 1):
        eventually(lambda count=count: worker.offsets('lines') == [{'line': count}])
        jvm = worker.jvm()
        os.kill(worker.process.pid if is_worker_frozen else jvm, signal.SIGSTOP)
        eventually(lambda jvm=jvm: process_state(jvm)[0] == 'Z')
        worker.process.resume()
        assert is_worker_frozen or 'java.timeout.ms' in worker.wait_for_task('lines', health='FAILING')['trace']
        input_file.write_text(f'{input_file.read_text()}{count + 1}\n')
    assert source_lines(dohle_broker, 'routed', 3) == ['1', '2', '3']
    worker.call('PUT', '/connectors/lines/stop')
    worker.call('DELETE', '/connectors/lines/offsets')
    assert worker.offsets('lines') == []
    eventually(lambda: worker.jvm() is None)


def test_only_the_connector_that_keeps_ending_the_jvm_stays_failed(dohle_broker, settings, tmp_path):
    worker = Worker(dohle_broker.start_connect(settings))
    quick = {'task.restart.delay.max.ms': '1'}
    culprit, neighbour = (Recorder(worker, tmp_path, name, settings=quick) for name in ('culprit', 'neighbour'))
    for source in (culprit, neighbour):
        source.start().add_source_record()
        source.wait_for(records=1)
    culprit.touch('halt-in-work')
    # The neighbour is newer, so the fifth death suspends it, and the sixth clears it.
    for restarts in range(6):
        eventually(lambda restarts=restarts: len(culprit.calls('task start')) > restarts)
    eventually(lambda: 'is suspended' in culprit.wait_for(state='FAILED')['trace'])
    neighbour.add_source_record()
    eventually(lambda: b'2' in consume(dohle_broker, 'neighbour'))
    eventually(lambda: neighbour.states() == ['RUNNING'] * 2)
    assert len(culprit.calls('task start')) == 6
    (culprit.directory / 'halt-in-work').unlink()
    assert culprit.request('POST', 'restart?includeTasks=true').ok
    eventually(lambda: culprit.states() == ['RUNNING'] * 2)


def test_standalone_worker_resumes_on_a_jre_without_a_compiler(dohle_broker, settings, input_file, tmp_path):
    sandbox = dohle_broker.sandbox
    java = tmp_path / 'jre/bin/java'
    java.parent.mkdir(parents=True)
    java.write_text(
        '#!/bin/bash\nexec java --limit-modules java.se,jdk.unsupported,jdk.zipfs "${@/jdk.compiler/no.compiler}"\n'
    )
    java.chmod(0o755)
    settings |= {
        'java.home': tmp_path / 'jre',
        'offset.flush.interval.ms': 600_000,
        'bootstrap.servers': dohle_broker.bootstrap_servers,
        'listeners': f'http://127.0.0.1:{sandbox.reserve_port()}',
        'key.converter': 'JsonConverter',
        'value.converter': 'JsonConverter',
        'offset.storage.file.filename': tmp_path / 'offsets',
    }
    connector = {'name': 'lines', 'connector.class': SOURCE, 'directory': input_file.parent, 'topic': 'lines'}
    process = sandbox.spawn(
        'standalone', [dohle.binary(), 'connect-standalone', *map(dohle_broker.properties_file, (settings, connector))]
    )
    assert source_lines(dohle_broker, 'lines', 1) == ['1']
    assert process.stop() == 0
    input_file.write_text('1\n2\n')
    process.start()
    assert source_lines(dohle_broker, 'lines', 2) == ['1', '2']


def test_schemaless_dates_and_floats_pass_through_built_in_classes(dohle_broker, settings, tmp_path):
    worker = Worker(dohle_broker.start_connect(settings))
    produce(dohle_broker, 'typed', ['{"at": "1970-01-11 00:00:00.999999", "price": 0.1}'])
    transforms = {
        'transforms': 'date,float,route',
        'transforms.date.type': 'org.apache.kafka.connect.transforms.TimestampConverter$Value',
        'transforms.date.field': 'at',
        'transforms.date.format': 'yyyy-MM-dd HH:mm:ss.SSSSSS',
        'transforms.date.target.type': 'Timestamp',
        'transforms.float.type': 'org.apache.kafka.connect.transforms.Cast$Value',
        'transforms.float.spec': 'price:float32',
        'transforms.route.type': 'io.debezium.transforms.ByLogicalTableRouter',
        'transforms.route.topic.regex': 'other',
        'transforms.route.topic.replacement': 'routed',
    }
    sink = Recorder(worker, tmp_path, 'typed', 'Sink', transforms).start()
    [call] = eventually(lambda: sink.calls('task put'))
    assert re.search(r'at=\w+ Jan .*0:00 \w+ 1970', call) and re.search(r'price=0\.1\b', call)
