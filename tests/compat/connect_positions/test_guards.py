"""Losses that need no change of the source, and the ways to continue after one."""

import json
import sqlite3

import dohle
import pytest
import requests
from fixtures import eventually
from fixtures.connect import Connector, Worker
from fixtures.java_plugins import java_worker_settings
from fixtures.jdbc import Jdbc
from fixtures.topics import Topics

from .pipelines import ChangeCapture, FileSource, JdbcSource, JdbcTimestamp, S3Sink

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

REBUILD = 'alter table items add column rebuilt float default random()'


def started(request, worker, make_pipeline, kind='', settings=None, values='ab'):
    pipeline = make_pipeline(request.getfixturevalue, worker, kind)
    pipeline.prepare(None)
    pipeline.write(list(values))
    pipeline.connector.configure(pipeline.settings() | (settings or {}))
    eventually(pipeline.connector.summary, lambda summary: summary.get('records', 0) >= len(values))
    return pipeline


def run_sql(pipeline, sql, is_stopped):
    if is_stopped:
        pipeline.connector.stop()
    pipeline.server.run(sql)
    if is_stopped:
        pipeline.connector.resume()


def test_patched_offset_is_trusted(request, worker):
    pipeline = started(request, worker, FileSource)
    connector = pipeline.connector
    pipeline.file.write_text('x\ny\nz\n')
    connector.wait_for('truncated or replaced')
    connector.stop()
    connector.request('PATCH', 'offsets', connector.request('GET', 'offsets').json())
    connector.resume()
    eventually(pipeline.copy, {'a', 'b', 'z'}.__eq__)


def test_timestamp_offset_of_release_1_0_gets_an_identity(request, worker):
    pipeline = started(request, worker, JdbcTimestamp, 'postgres')
    connector = pipeline.connector
    connector.stop()
    connector.request('PATCH', 'offsets', connector.request('GET', 'offsets').json())
    assert connector.offset() == {'timestamp': 1577836802500, 'timestamp_nanos': 500_000_000, 'lossless': True}
    connector.resume()
    identity = eventually(lambda: connector.offset().get('source_identity'))

    # A staging table that is emptied, and then gets only newer rows, loses nothing.
    pipeline.server.run("truncate items; insert into items values (1, 'c', '2021-01-01')")
    eventually(pipeline.copy, {'a', 'b', 'c'}.__eq__)
    eventually(connector.offset, lambda offset: offset['source_identity'].split('|')[0] != identity.split('|')[0])
    pipeline.server.run("truncate items; insert into items values (1, 'd', '2020-06-01')")
    connector.wait_for('public.items was replaced', state='FAILED')


@pytest.mark.parametrize(
    ('change', 'continues'),
    [
        ("update items set id = 4, v = 'c' where id = 2", True),
        ("delete from items; insert into items (id, v) values (1, 'unread'), (4, 'c')", False),
        ('delete from items where id = 2', False),
    ],
    ids=['updated', 'refilled', 'rewound'],
)
@pytest.mark.parametrize('is_stopped', [False, True], ids=['running', 'stopped'])
def test_rebuilt_table_without_the_last_row(request, worker, change, continues, is_stopped):
    pipeline = started(request, worker, JdbcSource, 'postgres', {'table.poll.interval.ms': 500})
    run_sql(pipeline, f'begin; {REBUILD}; {change}; commit', is_stopped)
    if continues:
        eventually(pipeline.copy, {'a', 'b', 'c'}.__eq__)
        run_sql(pipeline, "insert into items (id, v) values (2, 'late')", is_stopped)
        pipeline.connector.wait_for('it has new rows at or below', state='FAILED')
    else:
        pipeline.connector.wait_for('it lacks the row at', health='WAITING')


@pytest.mark.parametrize('is_stopped', [False, True], ids=['running', 'stopped'])
def test_rebuilt_table_without_its_oldest_and_newest_row(request, worker, is_stopped):
    pipeline = started(request, worker, JdbcTimestamp, 'postgres', values='abcde')
    run_sql(
        pipeline,
        f"begin; {REBUILD}; update items set v = upper(v), at = '2021-01-01' where v <> 'c'; commit",
        is_stopped,
    )
    eventually(pipeline.copy, set('abcdeABDE').__eq__)
    # The task has compared the table by the time that it reads a row after a restart.
    run_sql(pipeline, "insert into items (id, v, at) values (9, 'f', '2022-01-01')", is_stopped=True)
    eventually(pipeline.copy, set('abcdeABDEf').__eq__)


def test_rebuild_after_an_update_of_the_row_before_the_last_poll(request, worker):
    pipeline = started(request, worker, JdbcSource, 'postgres', {'poll.interval.ms': 600_000})
    run_sql(pipeline, "insert into items (id, v) values (3, 'c')", is_stopped=True)
    eventually(pipeline.copy, set('abc').__eq__)
    run_sql(
        pipeline,
        f"update items set v = 'B' where id = 2; {REBUILD}; insert into items (id, v) values (4, 'd')",
        is_stopped=True,
    )
    eventually(pipeline.copy, set('abcd').__eq__)


def test_when_needed_takes_a_snapshot_after_a_reset(request, worker):
    pipeline = started(request, worker, ChangeCapture, 'mariadb', {'snapshot.mode': 'when_needed'})
    eventually(pipeline.copy, {'a', 'b'}.__eq__)
    pipeline.connector.stop()
    pipeline.reset()
    pipeline.write(map(str, range(30)))
    pipeline.connector.resume()
    eventually(pipeline.copy, pipeline.source().__eq__)


def test_key_outside_the_replica_identity_is_not_healthy(request, worker):
    pipeline = started(request, worker, ChangeCapture, 'postgres', {'message.key.columns': 'public.items:v'})
    pipeline.connector.wait_for('REPLICA IDENTITY FULL', health='FAILING')
    pipeline.server.run('alter table items replica identity full')
    pipeline.connector.wait_for(health='HEALTHY')


def test_reset_offsets_replace_no_objects(request, worker):
    pipeline = started(request, worker, S3Sink)
    connector = pipeline.connector
    eventually(pipeline.copy, {'a', 'b'}.__eq__)
    for cause in 'before the offsets were reset', 'has the records of the topic with the id':
        connector.stop()
        if 'topic' in cause:
            pipeline.replaced()
            pipeline.write(['c', 'd'])
        connector.request('DELETE', 'offsets')
        connector.resume()
        connector.wait_for(cause, state='FAILED')
        assert pipeline.copy() == {'a', 'b'}


def test_new_connector_replaces_objects_only_on_request(request, worker):
    pipeline = started(request, worker, S3Sink)
    eventually(pipeline.copy, {'a', 'b'}.__eq__)
    pipeline.connector.delete()
    again = worker.create('again', pipeline.settings() | {'flush.size': 2})
    again.wait_for('another topics.dir', state='FAILED')
    again.configure({'enable.conditional.writes': False})
    again.wait_for(health='HEALTHY', lag=0)
    eventually(lambda: pipeline.bucket.get(pipeline.bucket.keys()[0]).text.count('\n') == 2)
    again.delete()
    assert len({pipeline.bucket.get(key).headers['x-amz-meta-kafka-topic-id'] for key in pipeline.bucket.keys()}) == 1
    pipeline.replaced()
    pipeline.write(['c', 'd'])
    worker.create('other', pipeline.settings()).wait_for('has the records of the topic with the id', state='FAILED')
    assert pipeline.copy() == {'a', 'b'}


@pytest.mark.parametrize('limit', ['retention.ms=10000', 'retention.bytes=400', 'DeleteRecords'])
def test_buffered_records_are_uploaded_for_retention(request, worker, limit):
    pipeline = started(request, worker, S3Sink, settings={'flush.size': 1000})
    assert not pipeline.copy()
    if limit == 'DeleteRecords':
        pipeline.expired()
    else:
        worker.broker.run('configs', '--alter', '--topic', 'items', '--add-config', limit)
    eventually(pipeline.copy, {'a', 'b'}.__eq__)


@pytest.mark.parametrize(
    ('runtime', 'is_stopped'),
    [
        ('built-in', True),
        pytest.param('java', True, marks=pytest.mark.long),
        pytest.param('java', False, marks=pytest.mark.long),
    ],
)
def test_sink_stops_after_an_unclean_election(tmp_path, runtime, is_stopped):
    is_java = runtime == 'java'
    settings = java_worker_settings(tmp_path / 'plugins', 'file') if is_java else {'plugin.path': 'connect-file'}
    with dohle.Cluster(
        brokers=3, controllers=1, settings={'min.insync.replicas': 1, 'unclean.leader.election.enable': True}
    ) as cluster:

        def write(count):
            topics = Topics(cluster)
            topics['items'].write(range(count))
            topics.close()

        cluster.run('topics', '--create', '--topic', 'items', '--replica-assignment', '0:1')
        write(3)
        connector = Worker(cluster, settings).create(
            'copy',
            {
                'connector.class': 'FileStreamSink',
                'connector.runtime': 'java' if is_java else None,
                'topics': 'items',
                'file': '/dev/null',
                'value.converter': 'StringConverter',
            },
        )
        connector.wait_for(records=3)
        cluster.nodes[1].stop()
        write(3)
        eventually(connector.offset, {'kafka_offset': 6}.__eq__)
        if is_stopped:
            connector.stop()
        cluster.nodes[0].stop()
        cluster.nodes[1].start()
        write(10)
        connector.resume()
        connector.wait_for("truncated below the task's position 6, and would be read from 3", state='FAILED')
        connector.restart()
        connector.wait_for('truncated below', state='FAILED')
        connector.stop()
        connector.request(
            'PATCH',
            'offsets',
            {'offsets': [{'partition': {'kafka_topic': 'items', 'kafka_partition': 0}, 'offset': {'kafka_offset': 3}}]},
        )
        connector.resume()
        connector.wait_for(health='HEALTHY', records=10)


def test_worker_outside_its_group_is_not_healthy(start_worker):
    worker = start_worker(distributed=True)
    worker.stop()
    worker.settings['session.timeout.ms'] = 2000  # The broker's minimum is higher.
    worker.start(wait=False)
    worker.wait_until(lambda: 'cannot join' in worker.request('GET', 'health', check=False).text)
    assert worker.request('GET', 'health', check=False).status_code == 500


@pytest.mark.parametrize('registers', [True, False])
@pytest.mark.parametrize('converter', ['avro.AvroConverter', 'json.JsonSchemaConverter', 'protobuf.ProtobufConverter'])
def test_precision_is_added_only_to_new_subjects(worker, converter, registers):
    """In SQLite, a value beyond the column's precision gives the schema without one, which is that of release 1.0."""
    registry = worker.broker.start_registry()
    database = sqlite3.connect(worker.directory / 'db', isolation_level=None)
    database.executescript(
        'create table t (id integer primary key, price numeric(7, 2)); insert into t values (1, 123456789)'
    )
    settings = {
        'connector.class': 'JdbcSourceConnector',
        'connection.url': f'jdbc:sqlite:{worker.directory}/db',
        'mode': 'bulk',
        'poll.interval.ms': 600000,
        'value.converter': f'io.confluent.connect.{converter}',
        'value.converter.schema.registry.url': registry.url,
    }

    def latest_schema(name, prefix, may_register=True):
        worker.create(
            name, settings | {'topic.prefix': prefix, 'value.converter.auto.register.schemas': may_register}
        ).wait_for(records=1)
        with requests.Session() as session:
            session.trust_env = False
            return session.get(f'{registry.url}/subjects/{prefix}t-value/versions/latest').json()['schema']

    old = latest_schema('first', 'old')
    database.execute('update t set price = 19.99')
    assert '"7"' not in old and latest_schema('second', 'old', registers) == old
    assert '"7"' in latest_schema('third', 'new')


@pytest.mark.long
def test_mysql_json_has_exact_numbers_or_fails(worker, topics, mysql):
    exact = [
        '18446744073709551615',
        '-9223372036854775808',
        '0.1',
        '1.50',
        '1e300',
        'true',
        r'"\" 1.234567890123456789"',
    ]
    rounded = ['18446744073709551616', '123456789012345678901', '1.234567890123456789', '1e-400']
    schema = {'type': 'struct', 'fields': [{'field': 'id', 'type': 'int32'}, {'field': 'doc', 'type': 'string'}]}
    mysql.run('create table docs (id int, doc json)')
    topics['docs'].write(
        {'schema': schema, 'payload': {'id': n, 'doc': f'[{text}]'}} for n, text in enumerate(rounded + exact)
    )
    sink = Jdbc(worker).sink(mysql.jdbc(), 'docs', {'errors.tolerance': 'all'})
    sink.wait_for(records=len(exact), errors=len(rounded))
    assert [json.loads(doc)[0] for doc in mysql.column('select doc from docs order by id')] == list(
        map(json.loads, exact)
    )


SECRET_FORMS = {
    'connection.url': [
        'jdbc:postgresql://h/d?password=#&ssl=true',
        'jdbc:odbc:shop;UID=u;PWD={#};A=b',
        'jdbc:oracle:thin:u/"#"@h',
        'https://h/?api_key=#',
    ],
    'connection.uri': ['mongodb://u:#@h:27017,i:27017/d', 'http://u:#@h,http://u@example.com:#@i', 'redis://:#@h'],
    'options': ['{"client_secret": "#", "a": 1}', 'host=h password=#', 'Server=h; Password = #'],
    'http.headers': ['Accept:a|Authorization: Bearer #', 'X-API-Key:#'],
    **{
        name: ['#']
        for name in (
            'aws.secret.key',
            'private.key',
            'tls.passphrase',
            'camel.secretKey',
            'db.pwd',
            'gcs.credentials.json',
        )
    },
}


def test_secrets_are_hidden_in_every_form(worker):
    forms = [
        (name, form.replace('#', f'SESAME{sign}SESAME'))
        for name, texts in SECRET_FORMS.items()
        for form in texts
        for sign in ' /,;:@?=#'
    ]
    public = {
        'a.url': 'jdbc:sqlserver://h:1433;user=a@b',
        'b.url': 'http://[::1]:80/a@b?sort_key=1',
        'query': 'select 1 where token = 1',
        'aws.access.key.id': 'a',
    }
    connector = Connector(worker, 'secrets', {'connector.class': 'FileStreamSink', 'topics': 't', **public})
    connector.configure({f'{n}.{name}': value for n, (name, value) in enumerate(forms)})
    shown = connector.request('GET', 'config').json()
    assert not [value for value in shown.values() if 'SESAME' in value]
    assert public.items() <= shown.items()
