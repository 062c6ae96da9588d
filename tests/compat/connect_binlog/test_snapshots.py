"""Initial, incremental and blocking snapshots send every row, or report why they cannot."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from fixtures import eventually, eventually_equal
from fixtures.debezium import CREATE_SIGNALS, insert_signal, snapshot_of

from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

BY_SIGNAL = {'snapshot.mode': 'no_data', 'signal.data.collection': 'shop.signals', 'incremental.snapshot.chunk.size': 4}


@pytest.fixture
def numbers(server):
    """The table `numbers`, with the ids 1 to 40."""
    server.run(
        'create table numbers (id int primary key); insert into numbers values '
        + ', '.join(f'({n})' for n in range(1, 41))
    )


def test_delete_during_an_interrupted_snapshot_arrives(server, capture):
    server.run("""
        create table early (id int primary key); insert into early values (1), (2), (3), (4), (5);
        create table late (id int primary key); insert into late values (1);
        create table gate (seconds int); insert into gate values (600)""")
    cdc = capture(
        server,
        {
            'table.include.list': 'shop.early,shop.late',
            'max.batch.size': 2,
            'snapshot.select.statement.overrides': 'shop.late',
            'snapshot.select.statement.overrides.shop.late': 'select late.* from shop.late, shop.gate where sleep(seconds) = 0',
        },
    )
    cdc.topic('early').wait_for('{"id":1}')
    [snapshot] = eventually(server.sleeping_sessions)

    server.run('delete from early where id = 1; update gate set seconds = 0')
    server.kill_sessions([snapshot])
    cdc.wait_until_in_sync('early')
    cdc.wait_until_in_sync('late')


def test_snapshot_ignores_the_servers_select_limit(server, numbers, capture):
    server.set_global('sql_select_limit', 5)
    cdc = capture(server, {'table.include.list': 'shop.numbers', 'snapshot.mode': 'initial_only'})
    cdc.wait_for_snapshot()
    assert cdc.live_ids('numbers') == list(range(1, 41))


def test_table_that_the_user_cannot_read_is_reported(server, capture):
    server.create_user('partial', 'reload, replication slave, replication client')
    server.run(
        'create table shown (id int primary key); create table hidden like shown; grant select on shown to partial'
    )
    cdc = capture(server, {'database.user': 'partial', 'table.include.list': 'shop.shown,shop.hidden'})
    cdc.wait_for('names shop.hidden, for which the user lacks')


def test_snapshot_without_lock_or_gtids_misses_no_commit(start_mysql, capture):
    server = start_mysql('mysql-9')
    server.run('create table t (id int primary key)')
    server.create_user('no_reload', 'select, replication slave, replication client')
    for mode in 'on_permissive', 'off_permissive', 'off':
        server.set_global('gtid_mode', mode)
    settings = {'table.include.list': 'shop.t', 'snapshot.locking.mode': 'none'}
    denied = capture(server, settings | {'database.user': 'no_reload'}, name='denied')
    denied.wait_for('needs gtid_mode=ON or the privilege RELOAD', state='FAILED')
    denied.delete()

    # The delay keeps each transaction in the binlog, but invisible, for a second.
    server.set_global('binlog_group_commit_sync_delay', 1_000_000)
    with ThreadPoolExecutor() as background:
        writes = background.submit(server.run, ''.join(f'insert into t values ({n});' for n in range(1, 7)))
        cdc = capture(server, settings)
        writes.result()
    cdc.wait_until_in_sync('t')


def test_signal_starts_an_incremental_snapshot_between_heartbeats(server, numbers, capture, topics):
    server.run(f"""
        {CREATE_SIGNALS};
        create table beats (at int);
        create table items (id int, size enum('z', 'a'), name varchar(5) charset latin1, primary key (size, name, id));
        insert into items select id, id % 2 + 1, if(id = 30, '', concat('ä', id % 3)) from numbers;
        grant insert, delete on shop.* to debezium""")
    cdc = capture(
        server,
        {
            **BY_SIGNAL,
            'table.include.list': 'shop.items',
            'message.key.columns': 'shop.items:id',
            'heartbeat.interval.ms': 200,
            'heartbeat.action.query': 'delete from shop.beats; insert into shop.beats values (1)',
        },
    )
    cdc.wait_for_snapshot()

    server.run(f'{insert_signal(snapshot_of("shop.items"))}; delete from items where id % 7 = 0')
    cdc.wait_until_in_sync('items')
    cdc.topic('items').wait_for('"snapshot":"incremental"')
    topics['__debezium-heartbeat.cdc'].wait_for('ts_ms')


def test_incremental_snapshot_skips_no_invalid_date_tie_or_null(server, numbers, capture):
    server.run(f"""
        {CREATE_SIGNALS};
        grant insert on shop.* to debezium;
        set sql_mode = '';
        create table people (id int primary key, born date);
        insert into people select id, if(id = 10, '2021-02-00', '2000-01-01') from numbers;
        create table players (id int primary key, team int not null, shirt int);
        insert into players select id, id % 3, nullif(id, 20) from numbers where id <= 20""")
    cdc = capture(server, {**BY_SIGNAL, 'database.include.list': 'shop'})
    cdc.wait_for_snapshot()

    server.run(insert_signal(snapshot_of('shop.people')))
    cdc.wait_for('shop.people.born: 2021-02-00')
    server.run(insert_signal({}, 'stop-snapshot'))

    server.run(insert_signal(snapshot_of('shop.players', surrogate_key='team')))
    cdc.restart()
    cdc.wait_until_in_sync('players')

    server.run(insert_signal(snapshot_of('shop.players', surrogate_key='shirt')))
    cdc.wait_for('a row has NULL')


def test_two_blocking_snapshots_in_one_transaction_and_an_unlogged_alter(server, capture):
    server.run('create table t (id int primary key, n int); insert into t values (1, 1), (2, 2), (3, 3)')
    cdc = capture(server, {**BY_SIGNAL, 'database.include.list': 'shop'})
    cdc.wait_for('shop.signals, which does not exist')

    first, second = (
        insert_signal(snapshot_of('shop.t', f'select * from shop.t where id = {n}', type='blocking')) for n in (1, 3)
    )
    server.run(f'{CREATE_SIGNALS}; begin; {first}; {second}; commit')
    cdc.topic('t').wait_for('{"id":3}')
    server.run('insert into t values (4, 4)')
    cdc.topic('t').wait_for('{"id":4}')

    server.run(
        'set sql_log_bin = 0; alter table t modify n int unsigned; set sql_log_bin = 1; insert into t values (5, 4000000000)'
    )
    eventually_equal(
        lambda: cdc.after_images('t'), ['{"id":1,"n":1}', '{"id":3,"n":3}', '{"id":4,"n":4}', '{"id":5,"n":4000000000}']
    )


def test_blocking_snapshot_keeps_a_boolean_that_the_catalog_calls_tinyint(server, capture):
    server.run(CREATE_SIGNALS)
    cdc = capture(server, {**BY_SIGNAL, 'database.include.list': 'shop', 'boolean.handling.mode': 'declared'})
    cdc.wait_for_snapshot()
    server.run('create table flags (f boolean primary key); insert into flags values (true)')
    server.run(insert_signal(snapshot_of('shop.flags', type='blocking')))
    eventually_equal(lambda: cdc.after_images('flags'), ['{"f":true}', '{"f":true}'])


@releases('mariadb', 'mysql-9')
def test_kafka_signals_start_read_only_and_blocking_snapshots(server, numbers, capture, topics, private_broker):
    def signal(key, data):
        topics['signals'].write([{'type': 'execute-snapshot', 'data': data}], key=key)

    server.run('create table t (id int primary key); insert into t values (1), (2), (3)')
    cdc = capture(
        server,
        {
            'database.include.list': 'shop',
            'snapshot.mode': 'no_data',
            'read.only': True,
            'incremental.snapshot.chunk.size': 3,
            'signal.enabled.channels': 'kafka',
            'signal.kafka.topic': 'signals',
            'signal.kafka.bootstrap.servers': private_broker.bootstrap_servers,
            'transforms': 'row',
            'transforms.row.type': 'io.debezium.transforms.UnwrapFromEnvelope',
            'transforms.row.add.fields': 'op',
            'transforms.row.delete.tombstone.handling.mode': 'delete-to-tombstone',
        },
    )
    cdc.wait_for_snapshot()

    signal('another-connector', snapshot_of('shop.t'))
    signal(cdc.name, snapshot_of('shop.numbers', type='INCREMENTAL'))
    server.run('delete from numbers where id % 7 = 0')
    cdc.wait_until_in_sync('numbers')

    signal(cdc.name, snapshot_of('shop.t', 'select * from shop.t where id > 1', type='blocking'))
    cdc.topic('t').wait_for('{"id":3,"__op":"r"}')

    cdc.restart()  # It must not run the signals again.
    server.run('insert into t values (4)')
    cdc.topic('t').wait_for('{"id":4')
    cdc.wait_for(lag_ms=0)
    assert cdc.topic('t').values() == ['{"id":2,"__op":"r"}', '{"id":3,"__op":"r"}', '{"id":4,"__op":"c"}']
