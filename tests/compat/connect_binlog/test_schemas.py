"""Column types and DDL: generated, and the rare forms in this folder's SQL files."""

import re
from pathlib import Path

import pytest

from .random_tables import RandomTables, tables_corrected_by_catalog
from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]


def run_and_expect(cdc, file):
    """Runs a script, in which each line `-- expect TABLE TEXT` describes a record."""
    script = Path(__file__).with_name(file).read_text()
    expected = re.findall(r'(?m)^-- expect (\w+) (.*)', script)
    assert expected
    cdc.server.run(script)
    for table, text in expected:
        cdc.topic(table).wait_for(text)


def test_random_tables_in_mysql(mysql, capture, worker):
    tables = RandomTables(mysql.flavor, rounds=2)
    tables.run_round(0, mysql)
    cdc = capture(mysql, tables.SETTINGS)
    cdc.wait_for_snapshot()
    tables.run_round(1, mysql)
    cdc.topic('prop.t_done').wait_for('"id":1')
    cdc.stop()
    tables.assert_captured_by(cdc)
    assert tables_corrected_by_catalog(worker) == []


def test_random_tables_survive_kills(release, start_mysql, capture, worker):
    server = start_mysql(release)
    tables = RandomTables(server.flavor)
    tables.run_round(0, server)
    cdc = capture(server, tables.SETTINGS)
    cdc.wait_for_snapshot()
    tables.run_round(1, server)

    worker.kill()
    tables.run_round(2, server)
    tables.run_round(3, server)
    worker.start()
    cdc.configure()

    cdc.topic('prop.all').wait_for('"op":"u"')
    worker.kill()  # while the task catches up
    worker.start()
    cdc.configure()
    tables.run_round(4, server)

    server.kill()
    server.start()
    tables.run_round(5, server)

    cdc.topic('prop.t_done').wait_for('"id":1')
    cdc.stop()
    tables.assert_captured_by(cdc)
    assert tables_corrected_by_catalog(worker) == []


@releases('mariadb', 'mysql-9', long=['mysql-8.4'])
def test_labels_that_the_catalog_shows_as_question_marks(server, capture, worker):
    server.run("""
        create table labels (id int primary key, e enum('a', '?', '😀', 'b😁?'), s set('x', '😀', '?'));
        insert into labels values (1, '😀', 'x,😀')""")
    cdc = capture(server, {'database.include.list': 'shop'})
    cdc.wait_for_snapshot()
    cdc.restart()
    server.run("update labels set e = '?', s = '?'")
    cdc.topic('labels').wait_for(
        r'"before":{"id":1,"e":"\uD83D\uDE00","s":"x,\uD83D\uDE00"},"after":{"id":1,"e":"?","s":"?"}'
    )

    server.run("insert into labels values (2, 'b😁?', ''); delete from labels where id = 2")
    if not server.is_mariadb:  # MySQL 8 reveals a label that no row has only through a temporary table.
        server.run('grant create temporary tables on shop.* to debezium')
        cdc.restart()
    cdc.topic('labels').wait_for(r'"before":{"id":2,"e":"b\uD83D\uDE01?"')
    assert tables_corrected_by_catalog(worker) == []


def test_boolean_has_one_type_in_snapshots_and_changes_unless_the_offset_is_inherited(server, capture):
    server.run('create table t (f boolean); insert into t values (true)')
    cdc = capture(server, {'database.include.list': 'shop'})
    cdc.wait_for_snapshot()
    server.run('alter table t modify f boolean default false; insert into t values (2)')
    cdc.topic('t').wait_for('{"f":2}')
    cdc.restart()
    server.run('insert into t values (3)')
    cdc.topic('t').wait_for('{"f":3}')
    cdc.stop()

    [(file, position, *_)] = server.run('show master status' if server.is_mariadb else 'show binary log status')
    offset = {'file': file, 'pos': position, 'server_id': 1}
    if server.is_mariadb:
        offset['gtids'] = server.value('select @@gtid_binlog_pos')
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': offset}]})
    server.run('insert into t values (false)')
    cdc.resume()
    cdc.topic('t').wait_for('{"f":false}')


@releases('mariadb', 'mysql-9', long=['mysql-8.4'])
def test_rare_ddl(server, capture, worker):
    cdc = capture(server, {'database.include.list': 'shop', 'unlogged.changes.handling.mode': 'ignore'})
    cdc.wait_for_snapshot()
    run_and_expect(cdc, 'rare.sql')
    run_and_expect(cdc, f'rare_{server.flavor}.sql')
    if server.is_mariadb:
        assert cdc.topic('versions').count() == 4  # insert, update, delete and tombstone, but no history rows
    assert tables_corrected_by_catalog(worker) == ['shop.narrow', 'shop.unlogged']


@releases('mariadb', 'mysql-9')
def test_unusual_statements_for_a_user_without_the_global_lock(server, capture):
    server.create_user('hosted', 'select, lock tables, replication slave, replication client')
    server.run('create table t (id int primary key, twice int as (id * 2) virtual, hidden int invisible default 4)')
    cdc = capture(server, {'database.include.list': 'shop', 'database.user': 'hosted', 'include.query': True})
    cdc.wait_for_snapshot()
    run_and_expect(cdc, f'unusual_{server.flavor}.sql')

    server.run("""
        xa start 'x'; insert into t (id) values (1); xa end 'x'; xa prepare 'x'; xa commit 'x';
        create table copied select id, 'a' as word from t""")
    for row, checksum in (2, 'NONE'), (3, 'CRC32'):
        server.set_global('binlog_checksum', checksum)
        server.run(f'insert into t (id) values ({row})')
    cdc.wait_until_in_sync('t')
    cdc.stop()
    assert '{"id":3,"twice":6,"hidden":4}' in cdc.after_images('t')
    assert cdc.after_images('copied') == ['{"id":1,"word":"a"}']
