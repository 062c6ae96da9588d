"""Connect's contract, with the plug-ins of tests/java/Probes.java. The cases share a worker, because a JVM takes seconds to start."""

import json
import os
import random
import re
import signal
import time
from pathlib import Path

import dohle
import pytest
from confluent_kafka import Message, Producer
from fixtures import WAIT_S, eventually
from fixtures.java_plugins import OLDER_RUNTIMES, java_worker_settings

from .mongodb_copy import MongoCopy
from .recorder import Recorder
from .values import random_envelope
from .worker import (
    EXACTLY_ONCE,
    PLAIN_JSON,
    QUICK_FAILOVER,
    SINK,
    SOURCE,
    STRINGS,
    SUFFIX,
    Worker,
    consume,
    file_lines,
    produce,
    source_lines,
)

pytestmark = [pytest.mark.long, pytest.mark.requires('java', 'javac', 'mvn')]
ONLY_FOR_THE_JAR = {'connector.class': 'io.confluent.connect.s3.S3SinkConnector', 'format.class': 'com.example.Csv'}
DEBEZIUM_LAG = re.compile(r'debezium_metrics_MilliSecondsBehindSource\{context="streaming",name="mongo",.*\} \d')


@pytest.fixture(scope='module', params=['runtime', *OLDER_RUNTIMES])
def kafka(request):
    options = '--add-opens java.base/java.nio=ALL-UNNAMED -javaagent:/missing.jar=hunter2'
    with dohle.Broker(registry=True, env={'MARK': '?', 'KAFKA_OPTS': options, 'CLASSPATH': '/missing.jar'}) as broker:
        settings = java_worker_settings(
            broker.sandbox.directory / 'plugins', 'probes', 'debezium-mongodb', 'mongodb', runtime=request.param
        )
        settings['java.options'] += ' -Xmx1g -Dsome.password=hunter2 -XX:-CreateCoredumpOnCrash'
        settings['java.options'] += f' -XX:ErrorFile={broker.sandbox.directory}/crash-%p'
        broker.start_connect(
            {
                **settings,
                **EXACTLY_ONCE,
                **QUICK_FAILOVER,
                'config.providers': 'env,reverse',
                'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
                'config.providers.env.param.allowlist.pattern': 'MARK',
                'config.providers.reverse.class': 'probe.Probes$Reverse',
                'group.id': '${reverse:srekrow}',
            }
        )
        yield broker


@pytest.fixture
def worker(kafka):
    api = Worker(kafka.workers[0])
    yield api
    for name in api.call('GET', '/connectors'):
        api.call('DELETE', f'/connectors/{name}')


def test_sink_gets_no_aborted_record_and_none_of_the_workers_topics(kafka, worker, tmp_path):
    producer = Producer(kafka.client_config() | {'transactional.id': 'bank'})
    producer.init_transactions(WAIT_S)
    for value, end in ('aborted', producer.abort_transaction), ('committed', producer.commit_transaction):
        producer.begin_transaction()
        producer.produce('connect-payments', json.dumps({'state': value, 'pin': 1234}))
        assert producer.flush(WAIT_S) == 0
        end(WAIT_S)
    settings = {
        'topics': '',
        'topics.regex': '.*connect-.*',
        'transforms': 'mask',
        'transforms.mask.type': 'org.apache.kafka.connect.transforms.MaskField$Value',
        'transforms.mask.fields': 'pin',
    }
    sink = Recorder(worker, tmp_path, 'payments', 'Sink', settings).start()
    sink.wait_for(records=1, lag=0)
    [call] = sink.calls('task put')
    assert 'committed' in call and 'aborted' not in call and 'pin=0' in call
    produce(kafka, 'connect-payments', [json.dumps({'after': {'pin': 1234}})])
    assert 'is nested' in sink.wait_for(state='FAILED')['trace']


def test_sink_keeps_a_null_and_fails_a_value_that_a_transform_would_change(kafka, worker, tmp_path):
    fields = [
        {'field': 'n', 'type': 'int64'},
        {'field': 'day', 'type': 'string'},
        {'field': 'note', 'type': 'string', 'optional': True, 'default': 'fallback'},
    ]
    transforms = {
        'rename': {'type': 'ReplaceField', 'renames': 'note:remark'},
        'cast': {'type': 'Cast', 'spec': 'n:int32'},
        'date': {'type': 'TimestampConverter', 'field': 'day', 'target.type': 'Date', 'format': 'yyyy-MM-dd'},
    }
    settings = {'transforms': ','.join(transforms), 'value.converter.schemas.enable': 'true'}
    for alias, own in transforms.items():
        own['type'] = f'org.apache.kafka.connect.transforms.{own["type"]}$Value'
        settings |= {f'transforms.{alias}.{key}': value for key, value in own.items()}

    def record(**changes):
        payload = {'n': 1, 'day': '2020-01-01', 'note': None} | changes
        return json.dumps({'schema': {'type': 'struct', 'fields': fields}, 'payload': payload})

    for topic, changes in {'wrapped': {'n': 3_000_000_000}, 'overflowed': {'day': '2020-01-35'}}.items():
        produce(kafka, topic, [record()])
        sink = Recorder(worker, tmp_path, topic, 'Sink', settings).start()
        sink.wait_for(records=1)
        produce(kafka, topic, [record(**changes)])
        assert 'lenient' in sink.wait_for(state='FAILED')['trace']
        [call] = sink.calls('task put')
        assert 'n=1' in call and 'fallback' not in call


def test_lists_and_validates_the_jars(worker):
    plugins = worker.call('GET', '/connector-plugins?connectorsOnly=false')
    assert {'class': SOURCE, 'type': 'source', 'version': '7'} in plugins
    assert [plugin['class'] for plugin in plugins].count('io.debezium.transforms.ExtractNewRecordState') == 1
    assert 'pin' in [key['name'] for key in worker.call('GET', f'/connector-plugins/{SOURCE}/config')]
    result = worker.call('PUT', f'/connector-plugins/{SOURCE}/config/validate', {'name': 'a'})
    assert [info['value']['name'] for info in result['configs'] if info['value']['errors']] == ['directory']


@pytest.mark.parametrize(
    ('config', 'cause'),
    [
        ({'connector.class': 'com.example.Missing'}, 'plugin.path'),
        ({'connector.class': 'java.lang.String'}, 'plugin.path'),
        ({'connector.class': 'FileStreamSource', 'connector.runtime': 'java'}, 'plugin.path'),
        ({'connector.runtime': 'jar'}, 'connector.runtime'),
        ({'tasks.max': '${reverse:terces}'}, '${reverse:terces}'),
        ({'transaction.boundary': 'connector'}, 'cannot define transactions'),
        (
            {'value.converter': 'io.confluent.connect.avro.AvroConverter', 'value.converter.schema.registry.url': ''},
            'schema.registry.url',
        ),
        (
            {'connector.class': 'FileStreamSource', 'transforms': 't', 'transforms.t.type': 'probe.Probes$Suffix'},
            'suffix',
        ),
        (
            {'connector.class': 'FileStreamSource', 'transforms': 't', 'transforms.t.type': 'com.example.Missing'},
            'plugin.path',
        ),
        ({'connector.class': 'FileStreamSource', 'value.converter': 'com.example.Missing'}, 'plugin.path'),
    ],
)
def test_rejects_with_the_cause(worker, config, cause):
    response = worker.request(
        'PUT', '/connectors/wrong/config', {'connector.class': SOURCE, 'directory': '.', 'topic': 't', **config}
    )
    assert response.status_code == 400
    assert cause in response.text


def test_source_reconfigures_tasks_and_alters_offsets(kafka, worker, tmp_path):
    (tmp_path / 'a').write_text('1\n2\n')
    worker.put(
        'lines', SOURCE, {'directory': tmp_path, 'topic': 'lines', 'tasks.max': 2, 'exactly.once.support': 'required'}
    )
    assert source_lines(kafka, 'lines', 2) == ['1', '2']
    assert 'lag' not in worker.wait_for_task('lines', state='RUNNING', records=2, source_verified=False)
    eventually(lambda: worker.call('GET', '/connectors/lines/topics') == {'lines': {'topics': ['lines']}})
    (tmp_path / 'b').write_text('3\n')
    assert source_lines(kafka, 'lines', 3) == ['1', '2', '3']
    assert len(worker.status('lines')['tasks']) == 2

    def alter(line):
        return worker.request(
            'PATCH',
            '/connectors/lines/offsets',
            {'offsets': [{'partition': {'file': str(tmp_path / 'a')}, 'offset': {'line': line}}]},
        )

    worker.call('PUT', '/connectors/lines/stop')
    assert 'negative line' in alter(-1).text
    assert alter(1).ok
    assert worker.offsets('lines') == [{'line': 1}] * 2
    worker.call('PUT', '/connectors/lines/resume')
    assert source_lines(kafka, 'lines', 4) == ['1', '2', '3', '2']


def test_secrets_are_not_stored_or_shown(kafka, worker, tmp_path):
    (tmp_path / 'a').write_text('1\n')
    worker.put('secret', SOURCE, {'directory': tmp_path, 'topic': 'secret', 'pin': '${reverse:2retnuh}${env:MARK}'})
    assert source_lines(kafka, 'secret', 1) == ['hunter2?1']
    assert (
        'hunter2'
        not in str(consume(kafka, 'connect-configs'))
        + worker.process.log
        + Path(f'/proc/{worker.jvm()}/cmdline').read_text()
    )
    assert (
        worker.call('GET', '/connectors/secret/config')['pin']
        == worker.call('GET', '/connectors/secret/tasks')[0]['config']['pin']
        == '[hidden]'
    )
    assert 'workers' in kafka.run('groups', '--list')


def test_sink_seeks_pauses_reports_and_commits(kafka, worker, tmp_path):
    journal = tmp_path / 'journal'
    produce(kafka, 'calls', ['skipped', 'first', 'bad', 'pause'])
    worker.put(
        'calls',
        SINK,
        {
            'topics': 'calls',
            'file': journal,
            **STRINGS,
            'errors.tolerance': 'all',
            'errors.deadletterqueue.topic.name': 'dead',
            'errors.deadletterqueue.topic.replication.factor': 1,
        },
    )
    worker.wait_for_task('calls', health='WAITING')
    produce(kafka, 'calls', ['second'])
    assert eventually(lambda: consume(kafka, 'dead')) == [b'bad']
    eventually(lambda: worker.offsets('calls') == [{'kafka_offset': 2}])
    assert file_lines(journal, 2) == ['open', 'first']
    (tmp_path / 'resume').touch()
    worker.wait_for_task('calls', health='HEALTHY', lag=0, records=3, errors=1)
    worker.call('PUT', '/connectors/calls/stop')
    assert file_lines(journal, 4) == ['open', 'first', 'second', 'close']
    worker.call('DELETE', '/connectors/calls/offsets')
    assert worker.offsets('calls') == []


def test_blocked_sink_is_stalled(kafka, worker, tmp_path):
    produce(kafka, 'is.blocked', ['skipped', 'hang', 'a', 'b'])
    worker.put(
        'blocked',
        SINK,
        {
            'topics': 'is.blocked',
            'file': tmp_path / 'journal',
            **STRINGS,
            'task.stall.timeout.ms': 500,
            'consumer.override.max.poll.records': 1,
        },
    )
    worker.wait_for_task('blocked', health='STALLED', records=0, lag=3)


def test_sink_with_a_missing_topic_is_not_healthy(kafka, worker, tmp_path):
    produce(kafka, 'present', ['skipped', 'first'])
    worker.put(
        'typo',
        SINK,
        {
            'topics': 'present,missing',
            'file': tmp_path / 'journal',
            **STRINGS,
            'consumer.override.allow.auto.create.topics': 'false',
        },
    )
    assert 'The topic missing does not exist' in str(worker.wait_for_task('typo', health='UNKNOWN', records=1))


def test_sink_reports_deleted_records_and_a_replaced_topic(kafka, worker, tmp_path):
    produce(kafka, 'expired', ['a'] * 5)
    (tmp_path / 'plan').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': 'expired', 'partition': 0, 'offset': 5}]})
    )
    kafka.run('delete-records', '--offset-json-file', tmp_path / 'plan')
    settings = {'topics': 'expired', 'file': tmp_path / 'journal', 'consumer.override.auto.offset.reset': 'earliest'}
    worker.put('expired', SINK, settings | STRINGS)
    assert 'The offsets 1 to 4 of expired-0 were deleted' in str(worker.wait_for_task('expired', health='FAILING'))
    kafka.run('topics', '--delete', '--topic', 'expired')
    produce(kafka, 'expired', ['new'] * 8)
    assert 'created again' in worker.wait_for_task('expired', state='FAILED')['trace']
    assert 'new' not in (tmp_path / 'journal').read_text()


def test_sink_that_cannot_flush_is_failing(kafka, worker, tmp_path):
    produce(kafka, 'unflushed', ['skipped', 'first'])
    (tmp_path / 'broken').touch()
    worker.put('unflushed', SINK, {'topics': 'unflushed', 'file': tmp_path / 'journal', **STRINGS})
    assert 'cannot flush' in str(worker.wait_for_task('unflushed', health='FAILING'))
    (tmp_path / 'broken').unlink()
    worker.wait_for_task('unflushed', health='HEALTHY')


def test_sink_that_reports_every_record_is_failing(kafka, worker, tmp_path):
    produce(kafka, 'errant', ['skipped'] + ['bad'] * 10)
    worker.put(
        'errant',
        SINK,
        {
            'topics': 'errant',
            'file': tmp_path / 'journal',
            **STRINGS,
            'errors.tolerance': 'all',
            'errors.log.enable': 'true',
        },
    )
    worker.wait_for_task('errant', health='FAILING', records=0, errors=10)


def test_java_connectors_use_the_built_in_avro_converter(kafka, worker, tmp_path_factory):
    directory, journal = tmp_path_factory.mktemp('input'), tmp_path_factory.mktemp('output') / 'journal'
    (directory / 'a').write_text('skipped\n한글\n')
    avro = {'value.converter': 'io.confluent.connect.avro.AvroConverter'}  # with the worker's default registry
    worker.put('to-avro', SOURCE, {'directory': directory, 'topic': 'avro', **avro})
    assert eventually(lambda: consume(kafka, 'avro'))[0] == b'\0\0\0\0\1\x0eskipped'
    worker.put('from-avro', SINK, {'topics': 'avro', 'file': journal, **avro})
    assert file_lines(journal, 2) == ['open', 'Struct{text=한글}']
    assert avro.items() <= worker.call('GET', '/connectors/from-avro/tasks')[0]['config'].items()


def test_built_in_connector_mixes_java_and_built_in_classes(kafka, worker, tmp_path):
    (tmp_path / 'input').write_text('one\nbad\ndrop\nlonger\n')
    worker.put(
        'mixed',
        'FileStreamSource',
        {
            'file': tmp_path / 'input',
            'topic': '${reverse:dexim}',
            **PLAIN_JSON,
            'value.converter': 'probe.Probes$Json',
            'errors.tolerance': 'all',
            **SUFFIX,
            'transforms': 'java,hoist,mark',
            'transforms.hoist.type': 'HoistField$Value',
            'transforms.hoist.field': 'f',
            'transforms.mark.type': 'InsertHeader',
            'transforms.mark.header': 'h',
            'transforms.mark.value.literal': 'x',
            'transforms.java.predicate': 'short',
            'predicates': 'short',
            'predicates.short.type': 'probe.Probes$IsShort',
        },
    )
    assert eventually(lambda: consume(kafka, 'mixed'), lambda found: len(found) >= 2) == [
        b'{"f":"one!"}',
        b'{"f":"longer"}',
    ]
    assert consume(kafka, 'mixed', Message.headers) == [[('h', b'x'), ('format', b'json after 1')]] * 2
    worker.wait_for_task('mixed', errors=1)


def test_generated_values_cross_the_pipe_unchanged(kafka, worker, tmp_path):
    count = 200
    producer = Producer(kafka.client_config())
    for seed in range(count):
        value = json.dumps(random_envelope(random.Random(seed)))
        producer.produce('values', value, headers={'payload': value})
    assert producer.flush(WAIT_S) == 0
    variants = {
        'built-in': {},
        'transform': SUFFIX,
        'converter': dict.fromkeys(['value.converter', 'header.converter'], 'probe.Probes$Json'),
    }
    # The default of this setting differs between the two JsonConverters.
    nulls = {'value.converter': 'JsonConverter', 'value.converter.replace.null.with.default': 'false'}
    for name, config in variants.items():
        worker.put(name, 'FileStreamSink', {'topics': 'values', 'file': tmp_path / name, **nulls, **config})
    assert (
        file_lines(tmp_path / 'built-in', count)
        == file_lines(tmp_path / 'transform', count)
        == file_lines(tmp_path / 'converter', count)
    )


def test_generated_schemas_cross_the_pipe_with_their_defaults(kafka, worker, tmp_path):
    count = 200
    produce(kafka, 'seeds', ['-'] * count)
    transforms = {
        'transforms': 'generate,compare',
        'transforms.generate.type': 'probe.RandomData',
        'transforms.compare.type': 'probe.RandomData',
        'transforms.compare.verify': 'true',
    }
    worker.put('seeds', 'FileStreamSink', {'topics': 'seeds', 'file': tmp_path / 'results', **STRINGS, **transforms})
    worker.wait_for_task('seeds', records=count)
    assert file_lines(tmp_path / 'results', count) == ['unchanged'] * count


def test_tasks_wait_for_the_registry_and_read_a_struct_with_a_default(kafka, worker, tmp_path):
    address = {'type': 'record', 'name': 'Address', 'fields': [{'name': 'city', 'type': 'string'}]}
    schema = {'type': 'record', 'name': 'Row', 'fields': [{'name': 'home', 'type': address, 'default': {'city': ''}}]}
    url = f'{kafka.registry_url}/subjects/outage-value/versions'
    schema_id = worker.session.post(url, json={'schema': json.dumps(schema)}, timeout=WAIT_S).json()['id']
    produce(kafka, 'outage', [schema_id.to_bytes(5, 'big') + b'\x08Oslo'] * 11)
    settings = {'value.converter': 'io.confluent.connect.avro.AvroConverter', 'errors.tolerance': 'all'}
    kafka.registries[0].stop()
    try:
        sink = Recorder(worker, tmp_path, 'outage', 'Sink', settings).start()
        source = Recorder(worker, tmp_path, 'unregistered', 'Source', settings).start()
        source.add_source_record()
        for recorder in (sink, source):
            recorder.wait_for(health='WAITING', errors=0)
            # Neither the stop of the waiting task nor the timeout of the next one may skip a record.
            assert recorder.request('PATCH', 'config', {'errors.retry.timeout': '1'}).ok
            recorder.wait_for(state='FAILED', errors=0)
            recorder.start()
    finally:
        kafka.registries[0].start()
    source.wait_for(records=1, errors=0)
    sink.wait_for(records=11, errors=0)
    assert sink.calls('task put') == ['task put Struct{home=Struct{city=Oslo}}'] * 11


def test_denied_schema_lookup_skips_no_record(kafka, worker, tmp_path):
    registry = kafka.start_registry(logins={'owner': 'secret'})
    produce(kafka, 'denied', [b'\0\0\0\0\1\0'])
    settings = {'value.converter': 'io.confluent.connect.avro.AvroConverter', 'errors.tolerance': 'all'}
    sink = Recorder(
        worker, tmp_path, 'denied', 'Sink', settings | {'value.converter.schema.registry.url': registry.url}
    )
    assert 'DeniedException' in sink.start().wait_for(state='FAILED', errors=0)['trace']
    registry.stop()


def test_change_of_one_task_restarts_all(worker, tmp_path):
    for name in 'ab':
        (tmp_path / name).write_text('1\n')
    worker.put('pair', SOURCE, {'directory': tmp_path, 'topic': 'pair', 'tasks.max': 2})
    worker.wait_for_task('pair', records=1)
    (tmp_path / 'b').rename(tmp_path / 'c')
    worker.wait_for_task('pair', state='RUNNING', records=0)


def test_failed_task_restarts_only_on_request(worker, tmp_path):
    failed = Recorder(worker, tmp_path, 'failed', settings={'task.restart.delay.max.ms': '1'})
    explicit = Recorder(worker, tmp_path, 'explicit', settings={'task.restart.max': '1'})
    failed.touch('allocate-in-work')
    failed.start()
    jvm = worker.jvm()
    assert 'OutOfMemoryError' in failed.wait_for(state='FAILED')['trace']
    explicit.touch('throw-in-work')
    explicit.start()
    eventually(lambda: len(explicit.calls('task start')) == 2)
    assert (failed.calls('task'), worker.jvm()) == (['task start 0', 'task stop'], jvm)
    assert failed.request('POST', 'tasks/0/restart').ok
    failed.wait_for(state='RUNNING')


def test_failed_connector_ignores_pause_and_resume(worker, tmp_path):
    source = Recorder(worker, tmp_path, 'unpausable').start()
    eventually(lambda: source.calls('task start'))
    source.touch('throw-in-connector-start')
    source.request('POST', 'restart')
    eventually(lambda: source.states() == ['FAILED', 'RUNNING'])
    for operation, state in (('pause', 'PAUSED'), ('resume', 'RUNNING')):
        source.request('PUT', operation)
        source.wait_for(state=state)
        assert source.states() == ['FAILED', state]
    assert len(source.calls('connector start')) == 2


def test_task_configs_is_retried_on_the_same_instance(worker, tmp_path):
    source = Recorder(worker, tmp_path, 'discovering')
    source.touch('throw-in-task-configs')
    source.start()
    eventually(lambda: source.states() == ['RUNNING'] * 2)
    assert source.calls('connector') == ['connector start 0', *['connector taskConfigs 1'] * 2]


def test_fenced_task_stays_failed(kafka, worker, tmp_path):
    source = Recorder(worker, tmp_path, 'fenced', settings={'task.restart.delay.max.ms': '1'}).start()
    source.add_source_record()
    eventually(lambda: worker.offsets('fenced'))
    Producer(kafka.client_config() | {'transactional.id': 'workers-fenced-0'}).init_transactions(WAIT_S)
    source.add_source_record()
    eventually(lambda: 'Task 0 of fenced has failed' in worker.process.log)
    time.sleep(1)  # much longer than the restart delay
    assert source.states() == ['RUNNING', 'FAILED']
    source.request('POST', 'tasks/0/restart')
    eventually(lambda: consume(kafka, 'fenced') == [b'1', b'2'])


def test_paused_task_stays_started(worker, tmp_path):
    source = Recorder(worker, tmp_path, 'paused').start()
    eventually(lambda: source.calls('task'))
    source.request('PUT', 'pause')
    source.wait_for(state='PAUSED')
    source.add_source_record()
    worker.call('PUT', '/admin/loggers/probe', {'level': 'DEBUG'})
    time.sleep(1)  # ten polls of a task that is not paused
    assert source.calls('task') == ['task start 0']
    source.request('PUT', 'resume')
    source.wait_for(state='RUNNING', records=1, version='7')
    assert source.calls('task') == ['task start 0', 'task poll 1']
    eventually(lambda: 'task poll 1 in detail' in source.logged())


def test_metrics_of_plugins_and_their_tasks(kafka, worker, tmp_path):
    produce(kafka, 'letters', ['1', '{x', '{y', '{z', '2'])
    settings = {
        'errors.tolerance': 'all',
        'errors.deadletterqueue.topic.name': 'dead-letters',
        'errors.deadletterqueue.topic.replication.factor': '1',
    }
    Recorder(worker, tmp_path, 'letters', 'Sink', settings).start()
    Recorder(worker, tmp_path, 'beans').start().add_source_record()
    expected = {
        'kafka_connect_task_error_total_records_skipped{connector="letters",task="0"} 3',
        'kafka_connect_task_error_deadletterqueue_produce_requests{connector="letters",task="0"} 3',
        'debezium_metrics_Connected{name="beans",plugin="probe"} 1',
        'debezium_metrics_RowsScanned{name="beans",plugin="probe",table="주문"} 1',
        'com_example_reader_position{id="beans"} 1',
        'com_example_reader_nioopen{id="beans"} 1',  # the --add-opens of KAFKA_OPTS
    }
    worker.wait_for_task('letters', records=2)
    lines = eventually(lambda: worker.request('GET', '/metrics').text.splitlines(), expected.issubset)
    series = [line.rpartition(' ')[0] for line in lines if not line.startswith('#')]
    assert len(series) == len(set(series))


def test_dropped_jvm_option_is_named_without_its_value(worker):
    assert 'does not receive -javaagent:/missing.jar of KAFKA_OPTS' in worker.process.log
    assert 'does not receive CLASSPATH' in worker.process.log


def test_rejected_setting_selects_the_jar_or_names_it(kafka, worker, tmp_path):
    sink = Recorder(worker, tmp_path, 'fallback', 'Sink', ONLY_FOR_THE_JAR).start()
    eventually(lambda: sink.calls('task start'))
    assert sink.request('GET', 'config').json()['connector.runtime'] == 'java'
    assert 'the built-in class rejects a setting: format.class' in worker.process.log
    postgres = {
        'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
        **dict.fromkeys(['database.user', 'database.password', 'database.dbname', 'topic.prefix'], 'shop'),
        'database.hostname': '127.0.0.1',
        'database.port': str(kafka.sandbox.reserve_port()),
    }
    for extra, has_advice in (({'post.processors': 'again'}, True), ({}, False)):
        response = worker.request('PUT', '/connectors/cdc/config', postgres | extra)
        assert (response.status_code, 'io.debezium:debezium-connector-postgres:' in response.text) == (400, has_advice)


def test_configuration_of_kafkas_worker_selects_the_jar(kafka, worker, tmp_path):
    sink = Recorder(worker, tmp_path, 'stored', 'Sink', {'name': 'stored', **ONLY_FOR_THE_JAR})
    produce(kafka, 'connect-configs', [json.dumps({'properties': sink.config})], key='connector-stored')
    eventually(lambda: sink.calls('task start'))
    assert 'stored: The jar is used' in worker.process.log


def test_rejected_setting_of_a_transform_selects_its_jar(kafka, worker, tmp_path):
    (tmp_path / 'input').write_text('one\n')
    router = {'type': 'RegexRouter', 'regex': r'\p{InBasicLatin}+', 'replacement': 'latin'}
    transforms = {'transforms': 't'} | {f'transforms.t.{key}': value for key, value in router.items()}
    worker.put('router', 'FileStreamSource', {'file': tmp_path / 'input', 'topic': 'any', **STRINGS, **transforms})
    assert eventually(lambda: consume(kafka, 'latin')) == [b'one']
    assert 'The jar of org.apache.kafka.connect.transforms.RegexRouter is used' in worker.process.log


@pytest.mark.parametrize(('how', 'cause'), [('exit', 'System.exit'), ('crash', 'native code')])
def test_task_that_ends_the_jvm_fails_alone(worker, tmp_path, how, cause):
    neighbour = Recorder(worker, tmp_path, f'beside-{how}', settings={'task.restart.max': '0'}).start()
    eventually(lambda: neighbour.calls('task start'))
    culprit = Recorder(worker, tmp_path, how).start()
    eventually(lambda: culprit.calls('task start'))
    culprit.touch(f'{how}-in-work')
    eventually(lambda: len(neighbour.calls('task start')) == 2)
    neighbour.wait_for(state='RUNNING')
    assert cause in culprit.wait_for(state='FAILED')['trace']
    assert len(culprit.calls('task start')) == 1


def test_killed_jvm_fails_only_its_tasks_and_loses_nothing(kafka, worker, mongodb, tmp_path):
    copy = MongoCopy(kafka, worker, *mongodb)
    produce(kafka, 'words', ['before'])
    tolerant = {**SUFFIX, 'errors.tolerance': 'all', 'task.restart.max': 0}
    for name, config in {'native': {'task.restart.max': 0}, 'tolerant': tolerant}.items():
        worker.put(name, 'FileStreamSink', {'topics': 'words', 'file': tmp_path / name, **STRINGS, **config})
        file_lines(tmp_path / name, 1)
    copy.verify()
    eventually(lambda: worker.request('GET', '/metrics').text, DEBEZIUM_LAG.search)
    copy.change()
    os.kill(worker.jvm(), signal.SIGKILL)
    produce(kafka, 'words', ['after'])
    assert 'signal 9' in worker.wait_for_task('from-mongodb', health='FAILING')['trace']
    copy.change()
    copy.verify()
    assert file_lines(tmp_path / 'native', 2)[-1] == 'after'
    eventually(lambda: 'after!' in file_lines(tmp_path / 'tolerant', 2))
    for name in ('native', 'tolerant', 'from-mongodb', 'to-mongodb'):
        worker.wait_for_task(name, state='RUNNING', errors=0)
