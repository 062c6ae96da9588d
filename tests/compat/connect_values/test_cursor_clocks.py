"""Generated over the zones of server, session and column, the column's type, and the ways to assign its values."""

import datetime
import itertools
import json
import random
import time
from pathlib import Path

import pytest
from fixtures import eventually, eventually_equal

from .test_late_commits import INSTRUMENTED, long

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

ZONES = [-5, 0, 9]
TYPES = {
    'postgres': ['timestamptz', 'timestamp', 'timestamp(0)'],
    'mysql': ['timestamp(6)', 'datetime(6)', 'datetime'],
}
CURSOR = {'mode': 'timestamp+incrementing', 'timestamp.column.name': 'changed', 'incrementing.column.name': 'id'}


def zone(hours):
    return f'{hours:+03}:00'


def ids(topics, table):
    return [json.loads(value)['payload']['id'] for value in topics[table].values()]


class Case:
    """`writer` is the zone of the application, which takes the time from its own clock or from the database."""

    def __init__(self, server, server_zone, number, choice):
        self.kind, self.writer, self.configured, self.stamp, session = self.choice = choice
        self.server, self.table = server, f't{number}'
        self.is_postgres = server.flavor == 'postgres'
        self.is_instant = self.kind in ('timestamptz', 'timestamp(6)')
        self.parameters = '' if self.is_postgres or session is None else 'timezone=UTC'
        # Without a db.timezone, a source on MySQL assumes the session's zone.
        assumed = server_zone if not (self.is_postgres or self.parameters or self.configured) else self.configured
        self.is_ahead = not self.is_instant and self.writer > max(assumed, self.configured)
        server.run(f'create table {self.table} (id serial primary key, changed {self.kind} not null)')

    def insert(self, session):
        offset = zone(self.writer)
        session.execute(f"set time zone interval '{offset}'" if self.is_postgres else f"set time_zone = '{offset}'")
        skew = datetime.timedelta(hours=self.writer, seconds=-20 if self.stamp == 'slow clock' else 0)
        own = f"timestamp '{datetime.datetime.now(datetime.UTC) + skew:%F %T.%f}'"
        now = 'current_timestamp(6)' if self.stamp == 'database' else own
        session.execute(f'insert into {self.table} (changed) values ({now})')


@pytest.mark.parametrize('server_zone', [9, *long(-5, 0)])
@pytest.mark.parametrize('release', ['postgres', *long('mysql-9', 'mariadb')])
def test_late_rows_arrive_or_the_status_names_the_zone(request, jdbc, topics, release, server_zone):
    if release == 'postgres':
        server = request.getfixturevalue('postgres')
        server.run(f"alter database shop set timezone = 'Etc/GMT{-server_zone:+}'")
    else:
        server = request.getfixturevalue('start_mysql')(release, *INSTRUMENTED)
        server.run('grant select on performance_schema.metadata_locks to dohle')
        server.set_global('time_zone', zone(server_zone))
    stamps = ['database', 'application', 'slow clock']
    choices = list(itertools.product(TYPES.get(release, TYPES['mysql']), ZONES, ZONES, stamps, [None, 0]))
    drawn = random.Random(f'{release}{server_zone}').sample(choices, 24)
    cases = [Case(server, server_zone, number, choice) for number, choice in enumerate(drawn)]

    def insert_everywhere(session):
        for case in cases:
            case.insert(session)

    with server.transaction() as first:
        insert_everywhere(first)
    for case in cases:
        settings = CURSOR | {
            'db.timezone': zone(case.configured),
            'poll.interval.ms': 1000,
            'table.poll.interval.ms': 60_000,
        }
        case.source = jdbc.source(server.jdbc(case.parameters), case.table, settings)
    for case in cases:
        case.source.wait_for(*['in the future'] * case.is_ahead, records=0 if case.is_ahead else 1)
    with server.transaction() as slow:
        insert_everywhere(slow)
        with server.transaction() as quick:
            insert_everywhere(quick)
        for case in cases:
            case.source.wait_for('set db.timezone' if case.is_ahead else 'wait for the transaction')
    for case in cases:
        if case.is_ahead:
            assert case.source.summary()['lag_ms'] > 3_600_000, case.choice
        else:
            eventually_equal(lambda case=case: (case.choice, ids(topics, case.table)), (case.choice, [1, 2, 3]))


@pytest.mark.parametrize('mode', ['timestamp', 'timestamp+incrementing'])
@pytest.mark.parametrize('release', ['postgres', *long('mariadb')])
def test_a_day_is_read_when_it_has_ended(request, jdbc, topics, release, mode):
    server = request.getfixturevalue(release)
    server.run('create table t (id serial primary key, changed date not null)')
    today = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=10)).date()
    server.run(f"insert into t (changed) values ('{today}'), ('2020-01-01'), ('2020-01-01')")
    jdbc.source(server.jdbc(), 't', CURSOR | {'mode': mode}).wait_for('when it has ended', health='HEALTHY', lag=0)
    server.run("insert into t (changed) values ('2020-01-02')")
    eventually_equal(lambda: sorted(ids(topics, 't')), [2, 3, 4])


def test_rows_of_the_future_and_a_corrected_zone_skip_nothing(postgres, jdbc, topics):
    postgres.run("alter database shop set timezone = 'Asia/Seoul'")
    postgres.run("""
        create table t (id serial, changed timestamp not null default now());
        insert into t (changed) values ('9999-12-31'), (now() + interval '1 day'), (now() - interval '10 hours')""")
    source = jdbc.source(postgres.jdbc(), 't', CURSOR)
    source.wait_for(records=1)
    postgres.run('insert into t default values')
    postgres.run("insert into t (changed) values (now() at time zone 'UTC')")
    source.wait_for('9 h 0 min in the future', records=2)
    source.restart({'db.timezone': 'Asia/Seoul'})
    postgres.run("insert into t (changed) values (now() + interval '1 hour'), (now())")
    eventually_equal(lambda: ids(topics, 't'), [3, 5, 4, 7])
    source.wait_for('in the future', health='HEALTHY')


@pytest.mark.parametrize('column', ['datetime', 'timestamp'])
def test_a_future_row_on_a_western_server_skips_nothing(mariadb, jdbc, topics, column):
    mariadb.set_global('time_zone', zone(-5))
    mariadb.run(f'create table t (id serial primary key, changed {column} not null default now())')
    mariadb.run('insert into t (changed) values (now()), (utc_timestamp())')
    source = jdbc.source(mariadb.jdbc(), 't', CURSOR)
    source.wait_for('in the future', records=1)
    source.restart()
    source.wait_for('in the future')
    mariadb.run('insert into t values ()')
    eventually_equal(lambda: ids(topics, 't'), [1, 3])


def test_a_last_row_as_old_as_the_servers_offset_delays_nothing(mariadb, jdbc, topics):
    mariadb.set_global('time_zone', zone(9))
    mariadb.run('create table t (id serial primary key, changed datetime not null default now())')
    mariadb.run('insert into t (changed) values (now() - interval 9 hour)')
    jdbc.source(mariadb.jdbc(), 't', CURSOR).wait_for(records=1)
    mariadb.run('insert into t values ()')
    eventually_equal(lambda: ids(topics, 't'), [1, 2])


@pytest.mark.requires('faketime')
def test_changes_of_the_clock(start_postgres, jdbc, topics, sandbox, monkeypatch):
    clock = sandbox.directory / 'clock'
    sandbox.directory.chmod(0o755)

    def set_clock(utc):
        clock.with_suffix('.new').write_text(f'{datetime.datetime.fromisoformat(utc).timestamp() - time.time():+.0f}')
        clock.with_suffix('.new').rename(clock)

    server = start_postgres({'timezone': 'Europe/Berlin'})
    server.run('create table t (id serial, changed timestamp not null default now())')
    server.stop()
    set_clock('2040-10-28T00:50Z')
    with monkeypatch.context() as patch:
        patch.setenv('LD_PRELOAD', str(min(Path('/usr/lib').glob('*/faketime/libfaketime.so.1'))))
        for name, value in ('TIMESTAMP_FILE', clock), ('NO_CACHE', 1), ('DONT_FAKE_MONOTONIC', 1):
            patch.setenv(f'FAKETIME_{name}', str(value))
        server.start()
    server.run('insert into t default values')
    source = jdbc.source(server.jdbc(), 't', CURSOR | {'db.timezone': 'Europe/Berlin'})
    source.wait_for('daylight saving time', records=0)
    set_clock('2040-10-28T01:10Z')
    server.run('insert into t default values')
    eventually(lambda: ids(topics, 't') == [2])
    set_clock('2040-10-28T02:10Z')
    server.run('insert into t default values')
    eventually_equal(lambda: ids(topics, 't'), [2, 1, 3])
    set_clock('2040-10-28T02:05Z')
    server.run('insert into t default values')
    eventually_equal(lambda: ids(topics, 't'), [2, 1, 3, 4])
