"""The JDBC connectors through unixODBC, with PostgreSQL's driver; and the SQL for Oracle and SQL Server in H2's compatibility modes."""

import os
from pathlib import Path

import pytest
from fixtures import JAVA, ROOT, eventually, eventually_equal, jars
from fixtures.jdbc import DEAD_LETTERS, ONCE, UPSERT_BY_ID, WITHOUT_V

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

HERE = Path(__file__).parent
PASSWORD = 's;e}c{r =t'
ODBC = {
    'connection.url': 'jdbc:odbc:shop',
    'dialect.name': 'PostgreSqlDatabaseDialect',
    'connection.user': 'odd',
    'connection.password': PASSWORD,
}


@pytest.fixture
def worker(postgres, start_worker):
    postgres.run(f"create user odd superuser password '{PASSWORD}'")
    started = start_worker(env=postgres.odbc_env())
    yield started
    assert started.stop() == 0
    assert 'abandoning' not in started.log, 'a call could not be cancelled'


def test_password_is_escaped(jdbc):
    assert not jdbc.validation_errors(ODBC)
    assert 'password authentication failed' in jdbc.validation_errors(ODBC | {'connection.password': 'wrong}c{r =t'})


def test_missing_data_source_or_driver_is_named(jdbc, postgres):
    assert 'Data source name not found' in jdbc.validation_errors(ODBC | {'connection.url': 'jdbc:odbc:missing'})
    assert 'no ODBC Driver 18 for SQL Server' in jdbc.validation_errors(
        {'connection.url': f'jdbc:sqlserver://127.0.0.1:{postgres.port}'}
    )
    assert 'no driver whose name begins with Oracle' in jdbc.validation_errors(
        {'connection.url': f'jdbc:oracle:thin:@127.0.0.1:{postgres.port}:X'}
    )


def test_memory_is_bounded_by_bytes(jdbc, postgres, topics, worker):
    """The view has 190 MiB."""
    postgres.run("create view wide as select i as id, repeat('a', 500000)::bytea as v from generate_series(1, 400) i")
    assert not jdbc.validation_errors(ODBC)  # loads the driver
    before_mib = worker.peak_memory_mib()
    jdbc.source(ODBC, 'wide', ONCE | WITHOUT_V | {'table.types': 'VIEW'})
    topics['wide'].wait_for_count(400)
    if not os.environ.get('DOHLE_SANITIZER'):
        assert worker.peak_memory_mib() - before_mib < 120


def test_large_values_arrive(jdbc, postgres):
    """The sizes are around those at which the reader fetches another piece, and the writer binds another type."""
    postgres.run("""
        create table large as select n as id, repeat('a', n % 2) || repeat('🐦', n / 2) as words, decode(repeat('00ff', n), 'hex') as data
            from unnest(array[0, 1, 999, 1001, 2001, 4001, 32766, 32767, 32768, 32769, 65536, 100001]) n""")
    jdbc.source(ODBC, 'large', ONCE)
    jdbc.sink(ODBC, 'large', UPSERT_BY_ID | {'table.name.format': 'copied', 'auto.create': True})
    digests = 'select id, md5(words), md5(data) from {} order by id'
    postgres.wait_for(digests.format('copied'), postgres.run(digests.format('large')))


def test_rejected_rows_of_a_batch_become_dead_letters(jdbc, postgres, topics):
    postgres.run(
        'create table numbers as select i as id, i as v from generate_series(1, 300) i; create table checked (id int, v int check (v % 100 <> 50))'
    )
    jdbc.source(ODBC, 'numbers', ONCE)
    topics['numbers'].wait_for_count(300)
    jdbc.sink(ODBC, 'numbers', DEAD_LETTERS | {'table.name.format': 'checked'})
    topics['dead'].wait_for_count(3)
    postgres.wait_for('select id from checked order by id', [n for n in range(1, 301) if n % 100 != 50])


def test_lost_connections_are_reopened(jdbc, postgres):
    postgres.run('create table t (id serial primary key); insert into t default values')
    jdbc.source(ODBC, 't', {'mode': 'incrementing', 'transaction.wait.mode': 'all'})
    jdbc.sink(ODBC, 't', {'table.name.format': 'copied', 'auto.create': True})
    postgres.wait_for('select id from copied', [1])

    postgres.kill_sessions(postgres.column("select pid from pg_stat_activity where usename = 'odd'"))
    postgres.run('insert into t default values')
    postgres.wait_for('select id from copied order by id', [1, 2])


@pytest.mark.parametrize('column', ['timestamptz', 'date'])
def test_timestamp_cursor_needs_a_delay(jdbc, postgres, topics, column):
    postgres.run(f"""
        create table t (id serial primary key, changed {column} not null);
        insert into t (changed) values (now() - interval '3 days'), (now())""")
    source = jdbc.source(ODBC, 't', {'mode': 'timestamp', 'timestamp.column.name': 'changed'})
    source.wait_for('timestamp.delay.interval.ms', state='FAILED')
    source.configure({'timestamp.delay.interval.ms': 600_000})
    source.wait_for(health='HEALTHY', lag=0, records=1)
    assert topics['t'].count() == 1


BLOCKED = ONCE | {'topic.prefix': 'slow', 'query': 'select 1 as a from pg_sleep(900)'}


def test_blocked_query_times_out(jdbc, postgres):
    source = jdbc.source(ODBC, None, BLOCKED | {'connection.socketTimeout': 1000, 'query.retry.attempts': 1})
    source.wait_for('timeout', state='FAILED')
    source.delete()
    eventually_equal(postgres.sleeping_sessions, [])


def test_deleting_a_connector_cancels_its_query(jdbc, postgres):
    source = jdbc.source(ODBC, None, BLOCKED)
    assert len(eventually(postgres.sleeping_sessions)) == 1
    source.delete()
    eventually_equal(postgres.sleeping_sessions, [])


@pytest.mark.long
def test_sql_for_oracle_and_sql_server_runs_in_h2(sandbox):
    """Run it when the golden file changes. A unit test compares the connectors' SQL with that file."""
    rows = sandbox.run(
        [
            *JAVA,
            '-Dfile.encoding=UTF-8',
            '-Dstdout.encoding=UTF-8',
            '-cp',
            jars('h2') / '*',
            HERE / 'RunDialects.java',
            ROOT / 'tests/golden/connect/dialects.txt',
        ]
    )
    assert rows == (HERE / 'rows.txt').read_text()
