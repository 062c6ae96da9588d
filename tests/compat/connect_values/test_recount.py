"""The source reads the rows that no wait can cover, or reports that it may lack some."""

import json
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from fixtures import eventually

from .test_late_commits import MODES, copied, create_table, in_mode

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]


def test_rows_of_an_application_with_its_own_ids_and_clock(server, jdbc, topics):
    """As with Hibernate's pooled ids, each instance of the application has a range, and stamps its rows itself."""

    def insert(*numbers):
        server.run('insert into t values ' + ','.join(f"({n}, '{n}', '2020-01-01 00:00:{n:02}')" for n in numbers))

    create_table(server)
    insert(1, 2, 3, 51, 52)
    connection = server.jdbc() | {'db.timezone': 'Asia/Seoul'}
    sources = {mode: jdbc.source(connection, 't', in_mode(mode)) for mode in MODES}
    for source in sources.values():
        source.wait_for(records=5)
    server.run("delete from t where id = 1; update t set changed = '2020-01-02' where id = 2; update t set v = 'new'")
    insert(4, 5)
    for mode, source in sources.items():
        eventually(lambda mode=mode: {'4', '5'} <= set(copied(topics, mode)))
        source.wait_for(health='HEALTHY')
        assert [copied(topics, mode).count(value) for value in ('3', '4', '5', '51')] == [1] * 4


def test_backdated_row_is_read_with_a_date_cursor(postgres, jdbc):
    postgres.run("create table t (d date not null); insert into t values ('2020-01-01'), ('2020-01-05')")
    source = jdbc.source(postgres.jdbc(), 't', {'mode': 'timestamp', 'timestamp.column.name': 'd'})
    source.wait_for(records=2)
    postgres.run("insert into t values ('2020-01-03')")
    source.wait_for(records=3, health='HEALTHY')


def test_an_import_beyond_the_window_is_not_understated(postgres, jdbc, worker, topics):
    create_table(postgres)
    postgres.run("insert into t (v) values ('0')")
    source = jdbc.source(postgres.jdbc(), 't', in_mode('timestamp') | {'recount.max.rows': 10})
    source.wait_for(records=1)
    postgres.run("insert into t (v, changed) select i, now() - i * interval '1 hour' from generate_series(1, 99) i")
    source.wait_for('earlier ones may be missing', health='FAILING')
    source.restart()
    reason = source.wait_for('earlier ones may be missing', health='FAILING')['health_reason']
    assert re.search(r'(?m)^dohle_connect_task_missed_rows.*t"} 1$', worker.metrics())
    remedy = json.loads(re.search('{.*}', reason)[0])
    source.stop()
    source.request('PATCH', 'offsets', remedy)
    source.resume()
    eventually(lambda: len(set(copied(topics, 'timestamp'))) == 100)


def change_rows(server, writer, seconds):
    generator, deadline = random.Random(writer), time.monotonic() + seconds
    with server.transaction() as session:
        while time.monotonic() < deadline:
            session.execute('select max(id) from t')
            row = session.fetchone()[0] - generator.randrange(1, 30)
            insert = "insert into t (v) values ('new')"
            update = f'update t set changed = current_timestamp(6) where id = {row}'
            session.execute(generator.choice([insert, insert, update, f'delete from t where id = {row}']))
            time.sleep(generator.choices([0.05, 2], [30, 1])[0])
            session.execute('commit')
            session.execute('begin')


@pytest.mark.long
def test_concurrent_updates_deletes_and_restarts_raise_no_alarm(server, jdbc, worker):
    create_table(server)
    server.run("insert into t (v) values ('first')")
    if server.flavor == 'mariadb':
        server.run('grant process on *.* to dohle')
    sources = [
        jdbc.source(server.jdbc(), 't', in_mode(mode) | {'batch.max.rows': 7, 'recount.max.rows': window})
        for window in (10_000, 25)
        for mode in MODES
    ]
    with ThreadPoolExecutor(4) as pool:
        writers = [pool.submit(change_rows, server, writer, 25) for writer in range(4)]
        for source in sources:
            eventually(source.summary, lambda summary: summary.get('records', 0) > 50)
            source.restart()
        for writer in writers:
            writer.result()
    # Deletes can hide a missed row until a restarted task has recounted once, which it does after its first read.
    for marker in ('read', 'recounted'):
        counts = [source.summary().get('records', 0) for source in sources]
        server.run(f"insert into t (v) values ('{marker}')")
        for source, count in zip(sources, counts, strict=True):
            eventually(source.summary, lambda summary, count=count: summary.get('records', 0) > count)
    server.run("insert into t values (-1, 'late', '2020-01-01')")
    eventually(lambda: worker.log.count('reading 1 rows of') == len(MODES))
    assert worker.log.count('appeared after later rows') == len(MODES)
    for source in sources:
        assert 'warning' not in source.wait_for(health='HEALTHY')
