"""The binlog has prepared and rolled-back rows too. Exactly the committed ones arrive."""

import pytest
from fixtures import eventually, eventually_equal

from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

ONLY_T = {'table.include.list': 'shop.t'}


@pytest.fixture(autouse=True)
def table(server):
    server.run('create table t (id int primary key)')


@pytest.fixture
def may_list_xa_transactions(server):
    if not server.is_mariadb:
        server.run('grant xa_recover_admin on *.* to debezium')


def prepare_xa(server, xid, statement):
    server.run(f"xa start '{xid}'; {statement}; xa end '{xid}'; xa prepare '{xid}'")


def finish_xa(server, xid, outcome='commit'):
    """MariaDB rejects this until it has closed the session that prepared the transaction."""
    server.wait_for(f"xa {outcome} '{xid}'", [])


@releases('mariadb', 'mysql-9')
def test_rolled_back_rows_never_arrive(server, capture):
    server.run('create table plain (id int) engine = MyISAM')
    cdc = capture(
        server, ONLY_T | {'max.queue.size.in.bytes': 2000}
    )  # The large transactions do not fit, and are read twice.
    cdc.wait_for_snapshot()

    many_writes = '; '.join(f'insert into t values ({n})' for n in range(100, 401))
    if server.is_mariadb:  # MySQL's GTIDs forbid it.
        many_writes += '; insert into plain values (1)'
    server.run(f"""
        begin; insert into t values (90); create temporary table scratch (n int); rollback;
        begin; {many_writes}; drop temporary table scratch; create temporary table scratch (n int); rollback;
        begin; insert into t values (1); savepoint p; {many_writes}; rollback to p; insert into t values (2); commit""")
    prepare_xa(server, 'kept', 'insert into t values (5)')
    prepare_xa(server, 'undone', 'insert into t values (91)')
    server.run('insert into t values (3)')
    cdc.topic('t').wait_for('{"id":3}')

    cdc.restart()
    server.run('insert into t values (4)')
    finish_xa(server, 'undone', 'rollback')
    finish_xa(server, 'kept')
    eventually_equal(lambda: cdc.after_images('t'), ['{"id":1}', '{"id":2}', '{"id":3}', '{"id":4}', '{"id":5}'])


@releases('mariadb', 'mysql-9')
def test_snapshot_waits_for_a_prepared_xa_transaction(server, may_list_xa_transactions, capture, worker):
    server.run('create table other (id int)')
    prepare_xa(server, 'before', 'insert into t values (1)')
    cdc = capture(server, ONLY_T | {'snapshot.lock.timeout.ms': 120_000})
    eventually(lambda: 'waits for prepared XA' in worker.log)
    finish_xa(server, 'before')
    cdc.wait_for_snapshot()

    # None of these may be mistaken for a transaction from before the snapshot.
    prepare_xa(server, 'uncaptured', 'insert into other values (1)')
    finish_xa(server, 'uncaptured')
    server.run("""
        xa start 'reader'; do (select 1 from t); xa end 'reader'; xa prepare 'reader'; xa commit 'reader';
        xa start 'direct'; insert into t values (2); xa end 'direct'; xa commit 'direct' one phase""")
    cdc.wait_until_in_sync('t')


def test_xa_transaction_that_outlasts_the_snapshot_fails_the_task(server, may_list_xa_transactions, capture):
    prepare_xa(server, 'before', 'insert into t values (1)')
    cdc = capture(server, ONLY_T | {'snapshot.lock.timeout.ms': 200})
    cdc.wait_for_snapshot()
    finish_xa(server, 'before')
    cdc.wait_for('was prepared before', state='FAILED')


@releases('mariadb', long=['mysql-8.4'])
def test_rows_of_excluded_gtid_sources_are_skipped(server, capture):
    source = '7' if server.is_mariadb else '77777777-7777-7777-7777-777777777777'
    cdc = capture(server, ONLY_T | {'gtid.source.excludes': source})
    cdc.wait_for_snapshot()
    use_source = f'set gtid_domain_id = {source}' if server.is_mariadb else f"set gtid_next = '{source}:1'"
    server.run(f'{use_source}; insert into t values (1)')
    server.run('insert into t values (2)')
    eventually_equal(lambda: cdc.after_images('t'), ['{"id":2}'])
