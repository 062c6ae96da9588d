"""A task that would lose a change fails, and names the setting with which it can continue."""

import pytest
from fixtures import eventually, eventually_equal

from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]


@pytest.fixture
def cdc(server, capture):
    """A connector that has streamed the first row of `t`."""
    server.run('create table t (id int primary key, big bigint unsigned)')
    connector = capture(server, {'database.whitelist': 'shop'})
    connector.wait_for_snapshot()
    server.run('insert into t values (1, 1)')
    connector.wait_until_in_sync('t')
    return connector


def purge_binlog(server):
    def purge():
        newest = server.column('flush binary logs; show binary logs')[-1]
        return server.column(f"purge binary logs to '{newest}'; show binary logs") == [newest]

    server.disconnect_clients()
    eventually(purge)


def test_overflowing_row_arrives_after_recovery_of_the_schema_history(server, cdc):
    server.run('insert into t values (2, 2); insert into t values (3, 18446744073709551615)')
    cdc.wait_for('shop.t.big: 18446744073709551615 does not fit INT64', state='FAILED')
    assert cdc.live_ids('t') == [1, 2]

    cdc.restart({'bigint.unsigned.handling.mode': 'precise', 'schema.history.internal.kafka.topic': 'empty-history'})
    cdc.wait_for('snapshot.mode=recovery rebuilds it', state='FAILED')
    cdc.restart({'snapshot.mode': 'recovery'})
    cdc.wait_until_in_sync('t')


@releases('mariadb', 'mysql-9')
def test_purged_binlog_needs_a_new_snapshot(server, cdc):
    cdc.stop()
    server.run('insert into t values (2, 2)')
    purge_binlog(server)
    for mode in 'initial', 'recovery':
        cdc.restart({'snapshot.mode': mode})
        cdc.wait_for('snapshot.mode=when_needed', state='FAILED')
    cdc.restart({'snapshot.mode': 'when_needed'})
    cdc.wait_until_in_sync('t')


def test_change_logged_as_a_statement_fails_the_task(server, cdc):
    server.run("set binlog_format = 'STATEMENT'; delete from shop.t", database=None)
    cdc.wait_for('a change of shop.t is logged as a statement', state='FAILED')


def test_statements_that_write_indirectly_fail_the_task_until_ignored(server, capture):
    server.run("""
        create table t (id int primary key);
        create table with_trigger (id int);
        create trigger copies after insert on with_trigger for each row insert into t values (new.id);
        create view a_view as select * from t;
        create function a_function() returns int deterministic begin insert into t values (3); return 1; end""")
    cdc = capture(server, {'table.include.list': 'shop.t'})
    cdc.wait_for_snapshot()
    server.run(
        "set binlog_format = 'STATEMENT'; insert into with_trigger values (1); insert into a_view values (2); do a_function()"
    )
    server.run('insert into t values (4)')

    ignored = []
    for name in 'shop.with_trigger', 'shop.a_view', 'shop.a_function':
        cdc.wait_for(f'a write through {name}', state='FAILED')
        ignored.append(name)
        cdc.restart({'statement.ignore.list': ','.join(ignored)})
    cdc.topic('t').wait_for('{"id":4}')


IGNORE_UNLOGGED = {'unlogged.changes.handling.mode': 'ignore'}


def test_unlogged_alter_is_not_applied_to_earlier_rows(server, cdc):
    cdc.stop()
    server.run('insert into t values (2, 2); set sql_log_bin = 0; alter table t change big other bigint unsigned')
    cdc.resume()
    cdc.wait_for('shop.t was altered without the binlog', state='FAILED')
    assert cdc.live_ids('t') == [1]
    cdc.configure(IGNORE_UNLOGGED)
    cdc.topic('t').wait_for('{"id":2,"other":2}')


def test_zero_date_does_not_become_the_epoch(server, cdc):
    server.run(
        "set sql_mode = ''; create table days (id int primary key, day date not null); insert into days values (1, 0)"
    )
    cdc.wait_for('shop.days.day: 0000-00-00 is not a date', state='FAILED')
    cdc.configure({'zero.date.handling.mode': 'null'})
    cdc.topic('days').wait_for('"after":{"id":1,"day":null}')


def test_recreated_table_begins_with_a_truncate_event(server, cdc):
    cdc.restart(IGNORE_UNLOGGED)
    server.run('drop table t; create table other (id int primary key); insert into other values (1)')
    cdc.topic('other').wait_for('{"id":1}')
    cdc.stop()
    server.run('create table t (id int primary key); insert into t values (2)')
    cdc.resume()
    eventually_equal(lambda: cdc.operations('t'), ['c', 't', 'c'])

    # An online schema change swaps in a table with the same rows.
    server.run("""
        create table ghost like t; insert into ghost select * from t;
        rename table t to old, ghost to t; drop table old; insert into t values (3)""")
    eventually_equal(lambda: cdc.operations('t'), ['c', 't', 'c', 'c'])
    assert cdc.operations('other') == ['c']
