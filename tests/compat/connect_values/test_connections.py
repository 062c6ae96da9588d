"""The time zone, TLS, failover and timeouts of a JDBC connection."""

import pytest
from fixtures import eventually, eventually_equal
from fixtures.jdbc import UPSERT_BY_ID, rows

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]


def test_sessions_keep_the_servers_time_zone(mariadb, postgres, jdbc, topics):
    seoul = mariadb.jdbc() | {'db.timezone': 'Asia/Seoul'}
    mariadb.set_global('time_zone', '+09:00')
    mariadb.run(
        'create table t (id int auto_increment primary key, v int, made datetime(3) default now(3), moment timestamp(3) default now(3))'
    )
    topics['t'].write(rows('int32', (1, 1)))
    jdbc.sink(seoul, 't')
    mariadb.wait_for('select timestampdiff(hour, made, now()) from t', [0])

    jdbc.source(seoul, 't', {'mode': 'timestamp', 'timestamp.column.name': 'moment', 'topic.prefix': 'utc_'})
    jdbc.sink(postgres.jdbc(), 'utc_t', {'auto.create': True})
    postgres.wait_for(
        "select made = moment, abs(extract(epoch from moment - (now() at time zone 'UTC'))) < 3000 from utc_t",
        [(True, True)],
    )


@pytest.mark.parametrize('mode', ['bulk', 'incrementing', 'timestamp'])
def test_timestamp_keeps_its_instant_without_a_zone_setting(mariadb, postgres, jdbc, mode):
    mariadb.set_global('time_zone', '+09:00')
    mariadb.run("""
        create table t (id int auto_increment primary key, at timestamp not null, fine timestamp(6) null, local datetime);
        insert into t values (1, from_unixtime(1767312000), from_unixtime(1.000001), '2026-01-02 03:04:05'),
            (2, from_unixtime(1767312001), null, null)""")
    jdbc.source(mariadb.jdbc(), 't', {'mode': mode} | ({'timestamp.column.name': 'at'} if mode == 'timestamp' else {}))
    jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | {'auto.create': True})
    postgres.wait_for(
        "select concat_ws('|', extract(epoch from at)::int, extract(epoch from fine), local) from t order by id",
        ['1767312000|1.000001|2026-01-02 03:04:05', '1767312001'],
    )


def test_tls_modes_verify_the_certificate(sandbox, start_mysql, jdbc):
    key, certificate = sandbox.directory / 'key', sandbox.directory / 'certificate'
    sandbox.run(
        [
            'openssl',
            'req',
            '-x509',
            '-newkey',
            'rsa:2048',
            '-nodes',
            '-subj',
            '/CN=127.0.0.1',
            '-addext',
            'subjectAltName=IP:127.0.0.1',
            '-keyout',
            key,
            '-out',
            certificate,
        ]
    )
    server = start_mysql('mariadb', f'--ssl-key={key}', f'--ssl-cert={certificate}')

    def errors(parameters, host='127.0.0.1'):
        return jdbc.validation_errors(server.jdbc(parameters, host))

    assert not errors('')
    assert not errors('sslMode=REQUIRED')
    assert not errors(f'sslMode=VERIFY_IDENTITY&serverSslCert={certificate}')
    assert not errors(f'sslMode=VERIFY_CA&serverSslCert={certificate}', 'localhost')
    assert 'certificate' in errors(f'sslMode=VERIFY_IDENTITY&serverSslCert={certificate}', 'localhost')
    assert 'certificate' in errors('sslMode=VERIFY_CA')
    assert 'serverSslCert' in errors('trustCertificateKeyStoreUrl=file:x')


def test_required_tls_rejects_a_server_without_it(mariadb, postgres, jdbc):
    assert not jdbc.validation_errors(mariadb.jdbc())
    assert 'SSL is required' in jdbc.validation_errors(mariadb.jdbc('sslMode=REQUIRED'))
    assert 'SSL is required' in jdbc.validation_errors(mariadb.jdbc() | {'connection.requireSSL': True})
    assert 'does not support SSL' in jdbc.validation_errors(postgres.jdbc('sslmode=require'))


def test_sink_follows_the_primary(postgres, start_postgres, jdbc, topics):
    def assign_roles(primary, standby):
        for server, read_only in (primary, 'off'), (standby, 'on'):
            server.run(f'alter system set default_transaction_read_only = {read_only}')
            server.run('select pg_reload_conf()')
            server.wait_for('show transaction_read_only', [read_only])

    first, second = postgres, start_postgres()
    for server in first, second:
        server.run('create table t (id int, v int)')
    assign_roles(primary=second, standby=first)
    topics['t'].write(rows('int32', (1, 1)))
    jdbc.sink(
        first.jdbc(),
        't',
        {
            'connection.url': f'jdbc:postgresql://127.0.0.1:{first.port},127.0.0.1:{second.port}/shop?targetServerType=primary'
        },
    )
    second.wait_for('select id from t', [1])

    assign_roles(primary=first, standby=second)
    topics['t'].write(rows('int32', (2, 2)))
    first.wait_for('select id from t', [2])


def query(sql):
    return {'mode': 'bulk', 'topic.prefix': 'slow', 'query': sql}


def test_query_that_times_out_is_cancelled_and_retried(postgres, jdbc):
    source = jdbc.source(postgres.jdbc('socketTimeout=1'), None, query('select pg_sleep(900)'))
    source.wait_for('has not responded for 1000 ms', state='RUNNING')
    source.delete()
    eventually_equal(postgres.sleeping_sessions, [])


def test_timeout_of_the_last_attempt_fails_the_task(mariadb, jdbc):
    source = jdbc.source(
        mariadb.jdbc('socketTimeout=1000'), None, query('select sleep(900)') | {'query.retry.attempts': 1}
    )
    source.wait_for('query.retry.attempts is 1', state='FAILED')


def test_attempts_count_although_the_query_for_the_bound_succeeds(postgres, jdbc):
    postgres.run("""
        create table t as select 1 as id;
        create function slow(int) returns text stable language plpgsql as 'begin return pg_sleep(900); end'""")
    settings = {'mode': 'incrementing', 'incrementing.column.name': 'id', 'query.retry.attempts': 2}
    source = jdbc.source(postgres.jdbc('queryTimeout=1'), None, query('select id, slow(id) from t') | settings)
    source.wait_for('query.retry.attempts is 2', state='FAILED')


def test_deleting_a_connector_cancels_its_query(postgres, jdbc):
    source = jdbc.source(postgres.jdbc(), None, query('select pg_sleep(900)'))
    assert len(eventually(postgres.sleeping_sessions)) == 1
    source.delete()
    eventually_equal(postgres.sleeping_sessions, [])
