"""Snapshots of Debezium's PostgreSQL connector: interrupted, from a standby, with column privileges, and by signal."""

import pytest
from fixtures import eventually, eventually_equal
from fixtures.debezium import CREATE_SIGNALS, insert_signal, snapshot_of

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

BY_SIGNAL = {'snapshot.mode': 'no_data', 'signal.data.collection': 'public.signals'}


def test_delete_during_an_interrupted_snapshot_arrives(postgres, capture):
    postgres.run("""
        create table early (id int primary key); insert into early select generate_series(1, 20);
        create table late (id int primary key, unselected text); insert into late values (1);
        create table gate (seconds int primary key); insert into gate values (600)""")
    debezium_1_names = {
        'topic.prefix': None,
        'database.server.name': 'cdc',
        'table.whitelist': 'public.early,public.late',
    }
    cdc = capture(
        postgres,
        {
            **debezium_1_names,
            'max.batch.size': 5,
            'snapshot.select.statement.overrides': 'public.late',
            'snapshot.select.statement.overrides.public.late': 'select late.id from late, gate, pg_sleep(gate.seconds)',
        },
    )
    cdc.topic('early').wait_for('{"id":2}')
    [snapshot] = eventually(postgres.sleeping_sessions)

    postgres.run('delete from early where id = 1; update gate set seconds = 0')
    postgres.kill_sessions([snapshot])
    cdc.wait_until_in_sync('late')
    cdc.wait_until_in_sync('early')


def test_only_the_listed_columns_and_the_key_are_selected(postgres, capture):
    postgres.run("""
        create table parts (id int primary key, label text, cost int); insert into parts values (1, 'nut', 3);
        create role reader login password 'secret'; grant select (id, label) on parts to reader""")
    cdc = capture(
        postgres,
        {
            'database.user': 'reader',
            'snapshot.mode': 'initial_only',
            'table.include.list': 'public.parts',
            'column.include.list': 'public.parts.label',
        },
    )
    cdc.topic('parts').wait_for('{"id":1}', '"after":{"label":"nut"}')


def test_snapshot_is_read_from_a_standby(postgres, start_postgres, capture, worker):
    postgres.run('create table t (id int primary key); insert into t select generate_series(1, 20)')
    cdc = capture(
        start_postgres(standby_of=postgres), {'snapshot.mode': 'initial_only', 'table.include.list': 'public.t'}
    )
    eventually_equal(lambda: cdc.live_ids('t'), list(range(1, 21)))
    assert worker.stop() == 0


def test_signal_starts_an_incremental_snapshot_between_heartbeats(postgres, capture):
    postgres.run(f"""
        {CREATE_SIGNALS};
        create table items (id int, name text, primary key (name, id)); alter table items replica identity full;
        insert into items select i, 'it''s ' || i % 3 from generate_series(1, 30) i""")
    cdc = capture(
        postgres,
        {
            **BY_SIGNAL,
            'table.include.list': 'public.items',
            'incremental.snapshot.chunk.size': 4,
            'message.key.columns': 'public.items:I.',
            'heartbeat.interval.ms': 200,
            'heartbeat.action.query': 'create table if not exists pulse (at timestamp); insert into pulse values (now())',
        },
    )
    postgres.wait_for('select count(*) > 0 from pulse', [True])

    postgres.run(insert_signal(snapshot_of('public.items')))
    postgres.run('delete from items where id % 7 = 0')
    cdc.wait_until_in_sync('items')
    cdc.topic('items').wait_for('"snapshot":"incremental"')


def test_kafka_signals_start_read_only_and_blocking_snapshots(postgres, capture, topics, private_broker):
    postgres.run("""
        create table players (id int primary key, team int); insert into players select i, i % 3 from generate_series(1, 30) i;
        create table t (id int primary key); insert into t values (1), (2);
        create table keyless (n int); alter table keyless replica identity full; insert into keyless values (1)""")
    cdc = capture(
        postgres,
        {
            'table.include.list': 'public.players,public.t,public.keyless',
            'snapshot.mode': 'no_data',
            'read.only': True,
            'incremental.snapshot.chunk.size': 4,
            'signal.enabled.channels': 'kafka',
            'signal.kafka.bootstrap.servers': private_broker.bootstrap_servers,
        },
    )
    cdc.wait_for_snapshot()

    # The connector's consumer creates the topic, and must notice a partition that is added later.
    signals = topics['cdc-signal']
    eventually(signals.partitions)
    private_broker.run('topics', '--alter', '--topic', signals.name, '--partitions', 3)
    eventually_equal(signals.partitions, [0, 1, 2])

    def signal(data):
        signals.write([{'type': 'execute-snapshot', 'data': data}], key=cdc.name, partition=2)

    signal(snapshot_of('public.players', surrogate_key='team'))
    postgres.run('delete from players where id % 7 = 0')
    cdc.wait_until_in_sync('players')

    signal(snapshot_of('public.t', type='blocking'))
    cdc.wait_until_in_sync('t')
    postgres.run('insert into t values (3)')
    cdc.wait_until_in_sync('t')

    signal(snapshot_of('public.keyless'))
    cdc.wait_for('the table has no key')
    assert cdc.topic('t').count() == 3


def test_change_during_a_chunk_hides_no_other_row_or_large_value(postgres, capture):
    """The condition waits for the gate, so the update falls between the chunk's read and its watermark. Both rows have the same record key."""
    postgres.run(f"""
        {CREATE_SIGNALS};
        create table docs (id int primary key, team int, n int, body text); alter table docs alter body set storage external;
        insert into docs select i, 7, 0, repeat('x', 9000) from generate_series(1, 2) i;
        create table gate (closed bool primary key); insert into gate values (true);
        create function gated() returns bool volatile language plpgsql as $$ begin
            while current_query() not like '%DESC%' and (select closed from gate) loop perform pg_sleep(0.1); end loop; return true; end $$""")
    cdc = capture(
        postgres, {**BY_SIGNAL, 'table.include.list': 'public.docs', 'message.key.columns': 'public.docs:team'}
    )
    cdc.wait_for_snapshot()
    postgres.run(insert_signal(snapshot_of('public.docs', 'gated()')))
    assert len(eventually(postgres.sleeping_sessions)) == 1

    postgres.run('update docs set n = 1 where id = 1')
    postgres.run('update gate set closed = false')
    cdc.topic('docs').wait_for('"after":{"id":1,"team":7,"n":1,"body":"xxx')
    cdc.topic('docs').wait_for('"after":{"id":2,"team":7,"n":0,"body":"xxx')
    assert cdc.topic('docs').count() == 2
