"""From Debezium's PostgreSQL connector to Debezium's JDBC sink."""

import os
import signal
import threading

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
