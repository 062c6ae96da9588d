"""From Debezium's PostgreSQL connector to Debezium's JDBC sink."""

import os
import signal
import threading
import time

import pytest

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

SINK = {
    'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
    'connection.username': 'dohle',
    'insert.mode': 'upsert',
    'primary.key.mode': 'record_key',
    'schema.evolution': 'basic',
}


@pytest.fixture
def cdc(postgres, capture):
    """It starts before its table exists. The update leaves the large value out of its event."""
    connector = capture(
        postgres,
        {
            'plugin.name': 'pgoutput',
            'table.include.list': 'public.rich',
            'publication.autocreate.mode': 'all_tables',
            'slot.drop.on.stop': True,
            'publication.name': 'rich',
        },
        plain=False,
    )
    postgres.wait_for('select state from pg_stat_replication', ['streaming'])
    postgres.run("""
        create table rich (id int primary key, n int, amount numeric, at timestamp default '2020-01-01', zoned timestamptz default '2020-01-01 00:00Z',
            day date, clock time, zoned_clock timetz, span interval, who uuid, doc json, flags bit(12), place point, moments timestamp[], large text);
        alter table rich alter large set storage external;
        insert into rich (id) values (1);
        truncate rich;
        insert into rich (id) values (2), (3);
        delete from rich where id = 2;
        insert into rich values (4, 1, 1.234567890123456789012, '2026-01-02 03:04:05.678901', '2026-01-02 03:04:05.678901+02', '1999-12-31',
            '23:59:59.999999', '12:00:00+00', '1:02:03.000004', gen_random_uuid(), '{"a": 1}', B'000100000011', '(1,2.5)', '{2026-01-01}', repeat('x', 10000));
        update rich set n = 2 where id = 4""")
    return connector


def test_copy_in_mariadb_has_the_sinks_time_zone(cdc, mariadb, jdbc):
    jdbc.sink(
        mariadb.jdbc(),
        'cdc.public.rich',
        SINK
        | {
            'field.exclude.list': 'place,moments',
            'use.time.zone': 'Asia/Seoul',
            'collection.name.format': '${source.table}',
        },
    )
    mariadb.wait_for(
        "select concat_ws('|', id, n, amount = 1.234567890123456789012, at, zoned, zoned_clock, bin(flags), length(large)) from rich where id <> 3",
        ['4|2|1|2026-01-02 03:04:05.678901|2026-01-02 10:04:05.678901|21:00:00.000000|100000011|10000'],
    )


def test_slot_is_dropped_on_stop_despite_a_slow_wal_sender(cdc, postgres):
    """The slot stays active until the WAL sender notices that its connection is closed."""
    cdc.topic('rich').wait_for('"id":4,"n":2')
    sender = postgres.value('select pid from pg_stat_replication')
    os.kill(sender, signal.SIGSTOP)
    threading.Timer(1, os.kill, [sender, signal.SIGCONT]).start()
    cdc.delete()
    postgres.wait_for('select slot_name from pg_replication_slots', [])
    assert postgres.column('select pubname from pg_publication') == ['rich']


@pytest.mark.parametrize('flavor', ['postgres', 'mariadb'])
def test_manuals_steps_rebuild_a_copy(request, flavor, postgres, capture, jdbc, private_broker):
    source = request.getfixturevalue(flavor)
    if flavor == 'postgres':
        source.run("""
            create table t (id int primary key) partition by list (id);
            create table one partition of t for values in (1); create table rest partition of t default""")
        settings = {'table.include.list': 'public.t', 'publish.via.partition.root': True}
        loss, remedy = 'drop table one', 'select 1'
    else:
        source.run("""
            create table parent (id int primary key); insert into parent values (1), (2), (3);
            create table t (id int primary key, constraint fk foreign key (id) references parent (id) on delete cascade)""")
        settings = {'table.include.list': 'shop.t'}
        loss, remedy = 'delete from parent where id = 1', 'alter table t drop foreign key fk'
    source.run('insert into t values (1), (2)')
    postgres.run('create table copied (id int primary key)')
    cdc = capture(source, settings, plain=False)
    topic = cdc.topic('t').name
    sink = jdbc.sink(postgres.jdbc(), topic, SINK | {'collection.name.format': 'copied'})
    postgres.wait_for('select id from copied order by id', [1, 2])
    cdc.wait_for_snapshot()
    source.run(loss)
    cdc.wait_for('Rebuild the copy', state='FAILED')
    source.run(remedy)

    for connector in cdc, sink:
        connector.stop()
        connector.request('DELETE', 'offsets')
    private_broker.run('topics', '--delete', '--topic', topic)
    postgres.run('truncate copied')
    for connector in cdc, sink:
        connector.resume()

    source.run('insert into t values (3)')
    postgres.wait_for('select id from copied order by id', [2, 3])
    for connector in cdc, sink:
        connector.wait_for(health='HEALTHY')


@pytest.fixture
def start_copy(server, postgres, capture, jdbc):
    """Captures `t` of either server, and returns a sink that has copied its row to PostgreSQL's `copied`."""

    def start(is_flat=False):
        server.run('create table t (id int primary key, a int, b int); insert into t values (1, 10, 11)')
        table = 'public.t' if server.flavor == 'postgres' else 'shop.t'
        cdc = capture(server, {'table.include.list': table}, plain=False)
        flat = {
            'insert.mode': 'upsert',
            'pk.mode': 'record_key',
            'delete.enabled': True,
            'auto.create': True,
            'auto.evolve': True,
            'transforms': 'row',
            'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
        }
        settings = (flat if is_flat else SINK) | {'table.name.format': 'copied'}
        sink = jdbc.sink(postgres.jdbc(), cdc.topic('t').name, settings)
        postgres.wait_for('select id from copied', [1])
        cdc.wait_for_snapshot()
        return sink

    return start


@pytest.mark.parametrize(
    ('server', 'column', 'is_flat'),
    [
        ('postgres', 'timestamptz not null default now()', False),
        ('postgres', 'uuid default gen_random_uuid()', False),
        ('postgres', 'date default current_date', True),
        ('mariadb', 'datetime not null default current_timestamp', False),
    ],
    indirect=['server'],
)
def test_stand_in_default_does_not_fill_existing_rows(server, postgres, start_copy, column, is_flat):
    sink = start_copy(is_flat)
    server.run(f'alter table t add c {column}; insert into t (id) values (2)')
    sink.wait_for('its default stands for an expression', state='FAILED')
    postgres.run('delete from copied')
    sink.restart()
    postgres.wait_for('select id from copied where c is not null', [2])


@pytest.mark.parametrize(('server', 'old'), [('postgres', 'b'), ('mariadb', 'a')], indirect=['server'])
def test_renamed_column_fails_the_sink_until_the_copy_has_it(server, postgres, start_copy, old):
    sink = start_copy()
    server.run(f'update t set {old} = 7; alter table t rename column {old} to c; insert into t (id, c) values (2, 8)')
    sink.wait_for(f'it may be the new name of {old}', state='FAILED')
    sink.restart()
    sink.wait_for(f'it may be the new name of {old}', state='FAILED')
    postgres.run('alter table copied add c int')
    sink.restart()
    postgres.wait_for(f'select {old}, c from copied order by id', [(7, None), (None, 8)])


@pytest.mark.parametrize('server', ['postgres'], indirect=True)
def test_ordinary_new_columns_do_not_stop_the_sink(postgres, start_copy):
    sink = start_copy()
    sink.stop()
    postgres.run('alter table t drop a, add c int not null default 0; insert into t (id) values (2)')
    sink.resume()
    postgres.wait_for('select c from copied', [0, 0])
    postgres.run('alter table copied add note text; insert into t (id, c) values (3, 1)')
    postgres.wait_for('select id from copied where c = 1', [3])
    postgres.run('alter table t drop c; insert into t (id) values (4)')
    postgres.wait_for('select count(*) from copied', [4])
    postgres.run("alter table t add d text default ''; insert into t (id) values (5)")
    postgres.wait_for('select d from copied', [''] * 5)


@pytest.mark.parametrize('server', ['postgres'], indirect=True)
def test_new_column_has_its_default_although_its_commit_becomes_visible_late(postgres, start_copy):
    start_copy()
    postgres.run("alter system set synchronous_standby_names = 'absent';\nselect pg_reload_conf()")
    migration = threading.Thread(
        target=postgres.run, args=['select pg_sleep(1); alter table t add c int default 7; insert into t values (2)']
    )
    migration.start()
    try:
        postgres.wait_for("select count(*) > 0 from pg_stat_activity where wait_event = 'SyncRep'", [True])
        time.sleep(1)  # The connector receives the commit.
    finally:
        postgres.run('alter system reset synchronous_standby_names;\nselect pg_reload_conf()')
        migration.join()
    postgres.wait_for('select c from copied', [7, 7])
