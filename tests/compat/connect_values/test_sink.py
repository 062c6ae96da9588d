"""A sink writes each record exactly and in order, or reports it."""

import json

import pytest
from confluent_kafka.admin import AdminClient, NewTopic
from fixtures.jdbc import DEAD_LETTERS, UPSERT_BY_ID, rows

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

UUID = '00000000-0000-0000-0000-000000000001'
GUARDED_ROWS = rows('string', (1, UUID), (-2, UUID), (3, 'soon'), (4, UUID))


@pytest.mark.parametrize('mode', ['upsert', 'update'])
def test_two_rows_swap_a_unique_value_in_topic_order(server, mode, jdbc, topics):
    server.run("create table t (id int primary key, v varchar(9) unique); insert into t values (1, 'a'), (2, 'b')")
    topics['swap'].write(rows('string', (1, 'aside'), (2, 'a'), (1, 'b')))
    jdbc.sink(server.jdbc(), 'swap', UPSERT_BY_ID | {'insert.mode': mode, 'table.name.format': 't'})
    server.wait_for('select v from t order by id', ['b', 'a'])


def test_interleaved_schemas_keep_their_order_and_only_the_rejected_row_is_skipped(postgres, jdbc, topics):
    postgres.run('create table t (id int primary key, v bigint unique)')
    pairs = [(1, 10), (2, 20), (1, 30), (2, 10), (3, 30), (1, 20)]
    topics['t'].write([rows('int64' if index % 2 else 'int32', pair)[0] for index, pair in enumerate(pairs)])
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | DEAD_LETTERS)
    postgres.wait_for('select v from t order by id', [20, 10])


def test_merged_partitions_are_written_in_batches_of_at_most_one_poll(postgres, private_broker, jdbc, topics):
    """A poll of every partition in one batch could exceed max.poll.interval.ms, so that no offset is ever committed."""
    admin = AdminClient(private_broker.client_config())
    admin.create_topics([NewTopic('t', 6, 1)])['t'].result()
    for i, row in enumerate(rows('int32', *((i, i) for i in range(120)))):
        topics.producer.produce('t', json.dumps(row), partition=i % 6)
    topics.producer.flush()
    postgres.run('create table t (id int primary key, v int, written_by bigint default txid_current())')
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | {'consumer.override.max.poll.records': 10})
    postgres.wait_for('select count(*) from t', [120])
    assert max(postgres.column('select count(*) from t group by written_by')) <= 10


def test_last_record_wins_among_keys_that_only_the_database_sees_as_equal(postgres, jdbc, topics):
    postgres.run('create table t (v numeric primary key, id int)')
    topics['t'].write(rows('string', (1, '1.0'), (2, '1.00')))
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | {'pk.fields': 'v'})
    postgres.wait_for('select id from t', [2])


def test_created_table_distinguishes_keys_by_trailing_spaces(mariadb, jdbc, topics):
    topics['t'].write(rows('string', (1, 'a'), (2, 'a ')))
    jdbc.sink(mariadb.jdbc(), 't', UPSERT_BY_ID | {'pk.fields': 'v', 'auto.create': True})
    mariadb.wait_for('select count(*) from t', [2])


def test_whole_double_fits_an_integer_column(postgres, jdbc, topics):
    postgres.run('create table t (id int, v bigint)')
    topics['t'].write(rows('double', (1, 3.0)))
    jdbc.sink(postgres.jdbc(), 't')
    postgres.wait_for('select v from t', [3])


@pytest.mark.parametrize(
    ('domain', 'value_type', 'value', 'problem'),
    [
        ('varchar(3)', 'string', 'abcdef', 'is too long'),
        ('numeric(5,2)', 'double', 0.125, 'has too many decimal places'),
    ],
    ids=['length', 'scale'],
)
def test_value_that_does_not_fit_a_domain_fails_the_task(postgres, jdbc, topics, domain, value_type, value, problem):
    postgres.run(f'create domain narrow as {domain}; create table t (id int, v narrow)')
    topics['t'].write(rows(value_type, (1, value)))
    jdbc.sink(postgres.jdbc(), 't').wait_for(f'column v: the value {problem}', state='FAILED')


def test_decimal_is_not_rounded_to_the_scale_of_a_created_column(postgres, mariadb, jdbc):
    postgres.run('create table bills (id serial, v numeric); insert into bills (v) values (10)')
    jdbc.source(postgres.jdbc(), 'bills', {'mode': 'incrementing'})
    sink = jdbc.sink(mariadb.jdbc(), 'bills', {'auto.create': True})
    mariadb.wait_for('select cast(v as char) from bills', ['10'])
    postgres.run('insert into bills (v) values (19.99)')
    sink.wait_for('column v: the value has too many decimal places', state='FAILED')


def test_rejected_rows_become_dead_letters(postgres, jdbc, topics):
    postgres.run("""
        create table t (id int, v uuid);
        create function guard() returns trigger language plpgsql as
            $$ begin if new.id < 0 then raise 'below zero' using errcode = '42501'; end if; return new; end $$;
        create trigger guard before insert on t for each row execute function guard()""")
    topics['t'].write(GUARDED_ROWS)
    jdbc.sink(postgres.jdbc(), 't', DEAD_LETTERS)
    postgres.wait_for('select id from t order by id', [1, 4])
    topics['dead'].wait_for('"id": -2', 'below zero')
    topics['dead'].wait_for('"id": 3', 'column v: PostgreSQL says: invalid input syntax')
    assert topics['dead'].count() == 2


def test_dead_letter_withholds_the_servers_message_on_request(mariadb, jdbc, topics):
    mariadb.run("""
        create table t (id int, v text);
        create trigger guard before insert on t for each row if new.id < 0 then signal sqlstate '45000'; end if""")
    topics['t'].write(GUARDED_ROWS)
    jdbc.sink(mariadb.jdbc(), 't', DEAD_LETTERS | {'trim.sensitive.log': True})
    mariadb.wait_for('select id from t order by id', [1, 3, 4])
    topics['dead'].wait_for('trim.sensitive.log withholds')
    assert topics['dead'].count() == 1


def test_table_without_transactions_gets_each_row_once(mariadb, jdbc, topics):
    """MyISAM keeps the rows of a statement that precede a rejected one."""
    mariadb.run('create table t (id int, v varchar(9) not null unique) engine = MyISAM')
    topics['t'].write(rows('string', (1, 'a'), (2, 'a'), (3, 'c')))
    jdbc.sink(mariadb.jdbc(), 't', DEAD_LETTERS)
    mariadb.wait_for('select id from t order by id', [1, 3])
    topics['dead'].wait_for_count(1)


@pytest.mark.parametrize('flavor', ['mariadb', 'mysql'])
def test_upsert_does_not_overwrite_a_row_with_the_same_unique_value(flavor, request, jdbc, topics):
    server = request.getfixturevalue(flavor)
    server.run("create table t (id int primary key, v varchar(9) unique); insert into t values (1, 'A')")
    topics['t'].write(rows('string', (2, 'a'), (3, 'b'), (3, 'c')))
    jdbc.sink(server.jdbc(), 't', UPSERT_BY_ID | DEAD_LETTERS)
    server.wait_for('select id, v from t order by id', [(1, 'A'), (3, 'c')])
    topics['dead'].wait_for('"id": 2', 'the same value in a unique index')


def test_placeholder_keeps_a_value_but_cannot_create_its_row(postgres, jdbc, topics):
    postgres.run("create table t (id int primary key, v text not null); insert into t values (1, 'large')")
    topics['t'].write(rows('string', (1, '__debezium_unavailable_value'), (2, '__debezium_unavailable_value')))
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | DEAD_LETTERS)
    topics['dead'].wait_for('"id": 2', 'lacks the row')
    assert (topics['dead'].count(), postgres.run('table t')) == (1, [(1, 'large')])


@pytest.mark.parametrize('package', ['io.confluent.connect.jdbc', 'io.debezium.connector.jdbc'])
def test_placeholder_is_inserted_only_on_request(postgres, jdbc, topics, package):
    postgres.run('create table t (id int, v text)')
    topics['t'].write(rows('string', (1, '__debezium_unavailable_value')))
    settings = {'connector.class': f'{package}.JdbcSinkConnector', 'connection.username': 'dohle'}
    sink = jdbc.sink(postgres.jdbc(), 't', settings)
    sink.wait_for('behavior.on.unavailable.values=write', state='FAILED')
    assert not postgres.run('table t')
    sink.configure({'behavior.on.unavailable.values': 'write'})
    postgres.wait_for('select v from t', ['__debezium_unavailable_value'])


def test_repeated_placeholder_of_a_deleted_row_is_harmless(postgres, jdbc, topics):
    postgres.run('create table t (id int primary key, v text not null)')
    large, other = rows('string', (1, '__debezium_unavailable_value'), (2, 'b'))
    topics['t'].write([large], key='1')
    topics.producer.produce('t', None, key='1')
    topics['t'].write([other], key='2')
    settings = {'pk.mode': 'record_key', 'delete.enabled': True, 'key.converter': 'StringConverter'}
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | settings)
    postgres.wait_for('select id from t', [2])


@pytest.mark.parametrize('package', ['io.confluent.connect.jdbc', 'io.debezium.connector.jdbc'])
def test_sink_needs_an_insert_mode(postgres, worker, package):
    settings = postgres.jdbc() | {'connector.class': f'{package}.JdbcSinkConnector', 'connection.username': 'dohle'}
    settings['topics'] = 't'
    rejection = worker.rejection(settings)
    assert 'insert.mode is missing' in rejection and 'With insert, a repeated record adds a second row' in rejection
    assert not worker.validation_errors(settings | {'insert.mode': 'insert'})
