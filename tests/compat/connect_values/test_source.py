"""A source reads each row of the chosen tables, or reports it."""

import json
import os

import pytest
from fixtures import eventually
from fixtures.connect import STORES
from fixtures.jdbc import DEAD_LETTERS, ONCE, WITHOUT_V, Jdbc

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

BY_ID = {'mode': 'incrementing', 'incrementing.column.name': 'id'}
BY_TIME = {'mode': 'timestamp', 'timestamp.column.name': 'changed'}
WITH_INFINITY = (
    "create table t (id serial, v date not null); insert into t (v) values ('2025-01-01'), ('infinity'), ('2025-02-01')"
)
WITH_NULL_ID = 'create table t (id int); insert into t values (1), (null)'


def create_24_rows_with_3_timestamps(server):
    server.run(f'create table t (id int, changed {"timestamp" if server.flavor == "postgres" else "datetime"})')
    server.run('insert into t values ' + ', '.join(f"({n}, '2020-01-01 00:00:0{n // 8}')" for n in range(24)))


def test_unrepresentable_value_fails_the_task(postgres, jdbc):
    postgres.run(WITH_INFINITY)
    jdbc.source(postgres.jdbc(), 't', {'mode': 'bulk'}).wait_for('column v: infinity', state='FAILED')


def test_unrepresentable_value_becomes_a_dead_letter_but_a_new_null_does_not(postgres, jdbc, topics):
    postgres.run(WITH_INFINITY)
    jdbc.source(postgres.jdbc(), 't', {'mode': 'incrementing', **DEAD_LETTERS})
    topics['t'].wait_for_count(2)
    topics['dead'].wait_for('column v: infinity', '"v":"infinity"')
    postgres.run('alter table t alter v drop not null; insert into t (v) values (null)')
    topics['t'].wait_for_count(3)
    assert topics['dead'].count() == 1


@pytest.mark.parametrize(
    ('settings', 'message'),
    [({}, 'id of public.t is NULL in a row'), ({'validate.non.null': True}, 'is nullable')],
    ids=['default', 'validated'],
)
def test_null_in_the_cursor_column_fails_the_task(postgres, jdbc, settings, message):
    postgres.run(WITH_NULL_ID)
    jdbc.source(postgres.jdbc(), 't', BY_ID | settings).wait_for(message, state='FAILED')


def test_null_in_the_cursor_column_is_skipped_without_validation(postgres, jdbc, topics):
    postgres.run(WITH_NULL_ID)
    source = jdbc.source(postgres.jdbc(), 't', BY_ID | {'validate.non.null': False})
    topics['t'].wait_for_count(1)
    postgres.run('insert into t values (2)')
    source.wait_for(records=2)
    assert topics['t'].count() == 2


def test_limit_does_not_split_equal_timestamps(server, jdbc, topics):
    create_24_rows_with_3_timestamps(server)
    jdbc.source(server.jdbc(), 't', BY_TIME | {'query.suffix': 'LIMIT 5'})
    topics['t'].wait_for_count(24)


def test_servers_select_limit_is_ignored(mariadb, jdbc, topics):
    create_24_rows_with_3_timestamps(mariadb)
    mariadb.set_global('sql_select_limit', 20)
    jdbc.source(mariadb.jdbc(), 't', BY_TIME)
    topics['t'].wait_for_count(24)


def test_table_is_read_once_its_name_exists_and_is_unambiguous(postgres, jdbc, topics):
    source = jdbc.source(postgres.jdbc(), 'later', {'mode': 'incrementing'})
    source.wait_for('no table later yet', state='RUNNING')

    postgres.run(
        'create table later (id serial); insert into later default values; create schema south; create table south.later (id serial)'
    )
    assert 'public.later and south.later' in jdbc.validation_errors(postgres.jdbc() | {'table.whitelist': 'later'})
    source.wait_for('would share a topic', state='FAILED')

    postgres.run('drop schema south cascade')
    topics['later'].wait_for_count(1)


def test_tables_are_chosen_by_type(postgres, jdbc, topics):
    postgres.run("""
        create table sales (id int) partition by range (id);
        create table rest partition of sales default;
        insert into sales values (1);
        create materialized view totals as table sales""")
    jdbc.source(postgres.jdbc(), None, ONCE | {'table.types': 'partitioned table,MATERIALIZED VIEW'})
    topics['sales'].wait_for_count(1)
    topics['totals'].wait_for_count(1)


def test_table_of_another_database_is_chosen_by_name_or_pattern(mariadb, jdbc, topics):
    mariadb.run(
        'create database other; grant all on other.* to dohle; create table other.far (id int); insert into other.far values (1)'
    )
    jdbc.source(mariadb.jdbc(), 'other.far', ONCE)
    topics['far'].wait_for_count(1)
    jdbc.source(
        mariadb.jdbc(), 'far', ONCE | {'catalog.pattern': 'oth%', 'transaction.isolation.mode': 'READ_COMMITTED'}
    )
    topics['far'].wait_for_count(2)


def test_memory_is_bounded_by_bytes(postgres, mariadb, jdbc, topics, worker):
    """Each view has 190 MiB. Narrow rows come first, so that no estimate from earlier rows helps."""
    before_mib = worker.peak_memory_mib()
    for server, numbers in (postgres, 'generate_series(1, 1500) seq'), (mariadb, 'seq_1_to_1500'):
        server.run(
            f"create view wide as select seq as id, repeat('a', case when seq > 1100 then 500000 else 1 end) as v from {numbers}"
        )
        jdbc.source(
            server.jdbc(), 'wide', ONCE | WITHOUT_V | {'table.types': 'VIEW', 'topic.prefix': f'{server.flavor}-'}
        )
    topics['postgres-wide'].wait_for_count(1500)
    topics['mariadb-wide'].wait_for_count(1500)
    if not os.environ.get('DOHLE_SANITIZER'):
        assert worker.peak_memory_mib() - before_mib < 150


def test_rows_in_the_hour_that_summer_time_skips_arrive_unchanged(postgres, jdbc, topics):
    def insert(*times):
        postgres.run('insert into t (changed) values ' + ', '.join(f"('2025-03-30 {time}')" for time in times))

    postgres.run('create table t (id serial, changed timestamp not null)')
    insert('01:50', '02:05')
    settings = BY_TIME | {'mode': 'timestamp+incrementing', 'db.timezone': 'Europe/Berlin', 'recount.max.rows': 0}
    source = jdbc.source(postgres.jdbc(), 't', settings)
    topics['t'].wait_for('"2025-03-30T00:50:00.000000Z"')
    topics['t'].wait_for('"2025-03-30T02:05:00.000000"')
    insert('02:15')
    topics['t'].wait_for('T02:15')
    assert topics['t'].count() == 3
    source.restart()
    insert('02:30')
    topics['t'].wait_for('T02:30')


def test_stored_source_keeps_milliseconds_and_fails_a_finer_value(postgres, jdbc, topics):
    postgres.run("create table t (id int, v timestamp); insert into t values (1, '1970-01-01')")
    source = jdbc.source(postgres.jdbc(), 't', BY_ID)
    topics['t'].wait_for('IsoTimestamp')
    source.restart()
    postgres.run("insert into t values (2, '1970-01-01 00:00:00.000002')")
    topics['t'].wait_for('00.000002Z')

    source.stop()
    as_confluent_stores_it = {'partition': {'protocol': '1', 'table': 'public.t'}, 'offset': {'incrementing': 2}}
    source.request('PATCH', 'offsets', {'offsets': [as_confluent_stores_it]})
    postgres.run("insert into t values (3, '1970-01-01 00:00:00.003'), (4, '1970-01-01 00:00:00.004004')")
    source.resume()
    source.wait_for('timestamp.granularity=lossless', state='FAILED')
    topics['t'].wait_for('{"id":3,"v":3}')
    source.configure({'timestamp.granularity': 'connect_logical'})
    topics['t'].wait_for('{"id":4,"v":4}')


def test_bulk_source_keeps_the_schema_that_its_topic_has(postgres, start_worker, topics):
    for table in ('old', 'new'):
        postgres.run(f"create table {table} (v timestamp); insert into {table} values ('1970-01-01 00:00:00.003')")
    worker = start_worker(distributed=True)
    assert worker.stop() == 0
    as_kafka_tracks_it = {'topic': {'name': 'old', 'connector': 'source-1', 'task': 0, 'discoverTimestamp': 1}}
    topics[STORES['status']].write([json.dumps(as_kafka_tracks_it)], key='status-topic-old:connector-source-1')
    worker.start()
    source = Jdbc(worker).source(postgres.jdbc(), 'old,new', ONCE)

    # The offsets and the tracked topics each suffice.
    for count, (method, path) in enumerate([('DELETE', 'offsets'), ('PUT', 'topics/reset'), ('GET', '')], 1):
        eventually(lambda: len(source.request('GET', 'offsets').json()['offsets']) == 2)
        for table, value in ('old', 3), ('new', '1970-01-01T00:00:00.003000Z'):
            topics[table].wait_for_count(count)
            assert [json.loads(text)['payload']['v'] for text in topics[table].values()] == [value] * count
        source.stop()
        source.request(method, path)
        source.resume()


def test_timestamp_in_the_servers_zone_needs_a_setting(mariadb, jdbc, topics):
    mariadb.set_global('time_zone', '+09:00')
    mariadb.run('create table t (v timestamp); create table copy like t; insert into t values (from_unixtime(86400))')
    source = jdbc.source(mariadb.jdbc(), 't', ONCE | {'timestamp.granularity': 'connect_logical'})
    source.wait_for('Set db.timezone', state='FAILED')
    source.configure({'db.timezone': '+09:00'})
    topics['t'].wait_for('{"v":86400000}')
    sink = jdbc.sink(mariadb.jdbc(), 't', {'table.name.format': 'copy'})
    sink.wait_for('Set db.timezone', state='FAILED')
    sink.configure({'db.timezone': '+09:00'})
    eventually(lambda: mariadb.column('select count(*) from t join copy using (v)') == [1])


def test_protobuf_subject_without_labels_keeps_its_schema_and_fails_a_null(postgres, jdbc, private_broker):
    postgres.run('create table t (id int not null, v int); insert into t values (1, 1)')
    converter = {
        'value.converter': 'io.confluent.connect.protobuf.ProtobufConverter',
        'value.converter.schema.registry.url': private_broker.start_registry().url,
        'value.converter.optional.for.nullables': False,
    }
    source = jdbc.source(postgres.jdbc(), 't', BY_ID | converter)
    source.wait_for(records=1)
    source.restart({'value.converter.optional.for.nullables': None})
    postgres.run('insert into t values (2, null)')
    source.wait_for('optional.for.nullables=true registers', state='FAILED')
