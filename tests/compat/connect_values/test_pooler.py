"""The connectors share PgBouncer's connections with an application, and neither side sees the other's settings."""

import json
import shutil

import pytest
from fixtures import eventually
from fixtures.postgres import OWNER
from fixtures.sql_server import HOST, PASSWORD

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.requires('pgbouncer')]


def test_no_setting_stays_in_the_pool(postgres, jdbc, topics, sandbox):
    import psycopg  # Slow to import, and most runs do not need it.

    postgres.run("""
        alter database shop set bytea_output = 'escape'; alter database shop set timezone = 'Asia/Seoul';
        create table t (id serial primary key, v bytea, at timestamptz(3)); create table copy (like t)""")
    port, config = sandbox.reserve_port(), postgres.sandbox.directory / 'pgbouncer.ini'
    config.write_text(
        f'[databases]\nshop = host={HOST} port={postgres.port} user=dohle password={PASSWORD}\n'
        f'[pgbouncer]\nlisten_addr = {HOST}\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\n'
        'pool_mode = transaction\ndefault_pool_size = 1\n'
    )
    pooler = sandbox.spawn('pgbouncer', [shutil.which('pgbouncer') or '/usr/sbin/pgbouncer', config], **OWNER)
    pooler.wait_until(lambda: 'process up' in pooler.log)
    with psycopg.connect(host=HOST, port=port, user='dohle', dbname='shop', autocommit=True) as application:

        def settings():
            return dict(application.execute("select name, setting from pg_settings where name <> 'application_name'"))

        before = settings()
        url = f'jdbc:postgresql://{HOST}:{port}/shop?queryTimeout=50'
        reader = postgres.jdbc() | {'connection.url': f'{url}&readOnly=true'}
        source = jdbc.source(reader, 't', {'mode': 'incrementing', 'transaction.isolation.mode': 'SERIALIZABLE'})
        source.wait_for(health='HEALTHY')
        application.execute("insert into t (v, at) values ('abc', '1970-01-01 00:00:01+00')")
        assert json.loads(eventually(topics['t'].values)[0])['payload'] == {'id': 1, 'v': 'YWJj', 'at': 1000}
        jdbc.sink(postgres.jdbc() | {'connection.url': url}, 't', {'table.name.format': 'copy'})
        postgres.wait_for('table copy', postgres.run('table t'))
        assert settings() == before
