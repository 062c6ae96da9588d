"""Whatever keeps rows, columns or changes from Debezium's PostgreSQL connector is reported."""

import pytest
from fixtures import eventually, eventually_equal
from fixtures.debezium import required_settings

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

PUBLISHED = {'publication.name': 'p'}
# The SQL, the connector's settings, and the text in its status.
OMISSIONS = {
    'unpublished_table': (
        'create table u (id int primary key); create publication p for table t',
        PUBLISHED | {'table.include.list': 'public.t,public.u'},
        'ADD TABLE',
    ),
    'unpublished_updates': (
        "create publication p for table t with (publish = 'insert')",
        PUBLISHED,
        'publish of publication p lacks update',
    ),
    'unpublished_truncates': (
        "create publication p for table t with (publish = 'insert, update, delete')",
        PUBLISHED | {'skipped.operations': 'none'},
        'lacks truncate',
    ),
    'row_filter': ('create publication p for table t where (id > 5)', PUBLISHED, 'row filter for public.t'),
    'column_list': ('create publication p for table t (id, label)', PUBLISHED, 'omits public.t.cost'),
    'generated_column': ('alter table t add twice int generated always as (id * 2) stored', {}, 'omits public.t.twice'),
    'unlogged_table': ('alter table t set unlogged', {}, 'UNLOGGED'),
    'row_level_security': (
        "alter table t enable row level security; create role reader login password 'secret'; grant select on t to reader",
        {'database.user': 'reader', 'snapshot.mode': 'initial_only'},
        'row-level security',
    ),
    'key_outside_replica_identity': (
        '',
        {'message.key.columns': 'public.t:cost'},
        'public.t.cost is not in the replica identity',
    ),
    'missing_signal_table': ('', {'signal.data.collection': 'public.typo'}, 'public.typo, which does not exist'),
}


@pytest.fixture(autouse=True)
def table(postgres):
    postgres.run("create table t (id int primary key, label text, cost int); insert into t values (1, 'nut', 3)")


@pytest.mark.parametrize(('sql', 'settings', 'message'), OMISSIONS.values(), ids=OMISSIONS)
def test_omission_is_reported(postgres, capture, sql, settings, message):
    postgres.run(sql)
    capture(postgres, {'table.include.list': 'public.t', 'slot.drop.on.stop': True, **settings}).wait_for(message)


def test_omission_is_reported_after_a_reconfiguration(postgres, capture):
    postgres.run(
        "create publication narrow for table t (id, label); create publication lasting for table t with (publish = 'insert, update, delete')"
    )
    cdc = capture(postgres, {'table.include.list': 'public.t'})
    cdc.wait_for_snapshot()
    cdc.configure({'message.key.columns': 'public.t:cost'})
    cdc.wait_for('public.t.cost is not in the replica identity')
    cdc.configure({'message.key.columns': None, 'publication.name': 'narrow'})
    cdc.wait_for('omits public.t.cost')
    cdc.configure({'publication.name': 'lasting', 'skipped.operations': 'none'})
    cdc.wait_for('lacks truncate')


def test_unsupported_failover_slot_is_rejected(postgres, worker):
    assert worker.validation_errors(required_settings(worker, postgres) | {'slot.failover': True}).startswith(
        'slot.failover'
    )


def test_uncaptured_child_table_is_logged(postgres, capture, worker):
    postgres.run('create table child () inherits (t)')
    capture(postgres, {'table.include.list': 'public.t'}).topic('t').wait_for('{"id":1}')
    assert 'public.child inherits from public.t but is not captured' in worker.log


def test_null_from_before_a_not_null_constraint_arrives(postgres, capture):
    cdc = capture(postgres, {'table.include.list': 'public.t'})
    cdc.topic('t').wait_for('{"id":1}')
    postgres.run(
        "begin; insert into t values (2, 'bolt', null); update t set cost = 1; alter table t alter cost set not null; commit"
    )
    cdc.topic('t').wait_for('"after":{"id":2,"label":"bolt","cost":null}')


def test_new_and_re_created_tables_are_published_and_read(postgres, capture):
    cdc = capture(postgres, {'table.include.list': 'public.t,public.t[0-9]'})
    cdc.wait_for_snapshot()
    postgres.run('create table t2 (id int primary key); insert into t2 values (1)')
    cdc.wait_until_in_sync('t2')
    postgres.run('insert into t2 values (2)')
    cdc.wait_until_in_sync('t2')
    postgres.run('drop table t; create table t (id int primary key); insert into t values (5)')
    eventually_equal(lambda: cdc.operations('t'), ['r', 't', 'r'])
    postgres.run('drop table t; alter table t2 rename to t')
    cdc.wait_for('The table public.t2 was dropped or renamed', state='FAILED')
    cdc.configure({'table.include.list': 'public.t'})
    eventually_equal(lambda: cdc.operations('t'), ['r', 't', 'r', 't', 'r', 'r'])
    cdc.wait_for(health='HEALTHY')


def test_dropped_table_fails_the_task_until_it_is_created_again(postgres, capture):
    postgres.run('create table u (id int primary key); insert into u values (1)')
    cdc = capture(postgres)
    cdc.wait_for_snapshot()
    postgres.run('drop table u')
    cdc.wait_for('The table public.u was dropped', state='FAILED')
    cdc.restart()
    cdc.wait_for('The table public.u was dropped', state='FAILED')
    cdc.configure({'unlogged.changes.handling.mode': 'ignore'})
    cdc.wait_for(health='HEALTHY')
    cdc.configure({'unlogged.changes.handling.mode': None})
    postgres.run('create table u (id int primary key); insert into u values (2)')
    eventually_equal(lambda: cdc.operations('u'), ['r', 't', 'r'])
    cdc.wait_for(health='HEALTHY')


def test_tables_without_records_come_and_go_unnoticed(postgres, capture):
    postgres.run('create table unused (id int primary key); create table emptied (id int primary key)')
    cdc = capture(postgres)
    cdc.wait_for_snapshot()
    postgres.run("""
        insert into emptied values (1); truncate emptied; create table keyless as select * from t;
        create schema repack; create table repack.log_1 (id int primary key); insert into repack.log_1 values (1)""")
    cdc.topic('repack.log_1').wait_for('{"id":1}')
    cdc.wait_for('such as public.keyless', health='FAILING')
    cdc.stop()
    postgres.run('drop table unused, emptied, keyless, repack.log_1; create table unused as select 2 as id')
    postgres.run('alter table unused add primary key (id)')
    cdc.resume()
    eventually_equal(lambda: cdc.operations('unused'), ['r'])
    cdc.wait_for(health='HEALTHY')


def test_published_tables_count_as_sent_after_an_offset_without_oids(postgres, capture):
    cdc = capture(postgres)
    cdc.wait_for_snapshot()
    cdc.stop()
    offset = {name: value for name, value in cdc.offset().items() if name != 'table_oids'}
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': offset}]})
    cdc.resume()
    cdc.wait_for(health='HEALTHY')
    postgres.run('drop table t')
    cdc.wait_for('The table public.t was dropped', state='FAILED')


@pytest.mark.parametrize('listed', ['public.t', 'public.t,public.u'])
def test_renamed_table_is_read_under_its_new_name(postgres, capture, listed):
    cdc = capture(postgres, {'table.include.list': listed})
    cdc.wait_until_in_sync('t')
    postgres.run('alter table t rename to u; insert into u values (2)')
    cdc.wait_for('The table public.t was dropped or renamed', state='FAILED')
    cdc.restart({'table.include.list': 'public.u'})
    cdc.wait_until_in_sync('u')
    cdc.wait_for(health='HEALTHY')
    cdc.restart()
    postgres.run('insert into u values (3)')
    cdc.wait_until_in_sync('u')
    cdc.wait_for(health='HEALTHY')
    assert cdc.operations('u').count('r') == 2


def test_table_that_is_truncated_and_dropped_during_a_stop_fails_nothing(postgres, capture):
    postgres.run('create table u (id int primary key); insert into u values (1)')
    cdc = capture(postgres)
    cdc.wait_for_snapshot()
    cdc.stop()
    postgres.run('truncate u;\ndrop table u;\ninsert into t values (2)')
    cdc.resume()
    cdc.wait_until_in_sync('t')
    cdc.wait_for(health='HEALTHY')
    assert cdc.operations('u') == ['r', 't']


@pytest.mark.parametrize('has_unread_row', [False, True])
def test_lost_partition_matters_only_if_its_table_has_records(postgres, capture, has_unread_row):
    postgres.run("""
        create table p (id int primary key) partition by list (id);
        create table one partition of p for values in (1); create table rest partition of p default""")
    cdc = capture(postgres, {'publish.via.partition.root': True})
    cdc.wait_for_snapshot()
    cdc.stop()
    if has_unread_row:
        postgres.run('insert into p values (1)')
    postgres.run('alter table p detach partition one; drop table one; insert into t values (2)')
    cdc.resume()
    if has_unread_row:
        cdc.wait_for('Rows of public.p have no records', state='FAILED')
    else:
        cdc.wait_until_in_sync('t')
        cdc.wait_for(health='HEALTHY')


def test_table_that_gets_its_name_back_is_read_again(postgres, capture):
    cdc = capture(postgres, {'table.include.list': 'public.t'})
    cdc.wait_for_snapshot()
    postgres.run('alter table t rename to hidden; insert into hidden values (2)')
    cdc.wait_for('The table public.t was dropped or renamed', state='FAILED')
    postgres.run('alter table hidden rename to t')
    eventually_equal(lambda: cdc.operations('t'), ['r', 't', 'r', 'r'])


@pytest.mark.parametrize(
    ('via_root', 'is_stopped', 'sql', 'message'),
    [
        (True, False, 'drop table low', 'Rows of public.p have no records'),
        (True, True, 'alter table middle detach partition low', 'Rows of public.p have no records'),
        (False, True, 'drop table low', 'The table public.low was dropped'),
    ],
    ids=['dropped', 'detached', 'dropped_with_own_topic'],
)
def test_lost_partition_fails_the_task_until_accepted(postgres, capture, via_root, is_stopped, sql, message):
    postgres.run("""
        create table p (id int primary key) partition by range (id);
        create table middle partition of p for values from (0) to (20) partition by range (id);
        create table low partition of middle for values from (0) to (10);
        insert into p values (1)""")
    cdc = capture(postgres, {'publish.via.partition.root': via_root})
    cdc.wait_for_snapshot()
    postgres.run('create table high partition of p for values from (20) to (30); insert into p values (21)')
    cdc.topic('p' if via_root else 'high').wait_for('{"id":21}')
    high = postgres.value("select 'high'::regclass::oid")
    eventually(lambda: cdc.offset()['table_oids'], lambda oids: str(high) in oids)
    cdc.restart()
    cdc.wait_for(health='HEALTHY')

    if is_stopped:
        cdc.stop()
    postgres.run(sql)
    cdc.resume()
    cdc.wait_for(message, state='FAILED')
    eventually(cdc.offset, lambda offset: 'unlogged_table' in offset or not via_root)
    cdc.restart()
    cdc.wait_for(message, state='FAILED')
    cdc.configure({'unlogged.changes.handling.mode': 'ignore'})
    cdc.wait_for(health='HEALTHY')
    eventually(cdc.offset, lambda offset: 'unlogged_table' not in offset)


@pytest.mark.parametrize('is_stopped', [False, True], ids=['running', 'stopped'])
def test_only_attached_partitions_get_a_snapshot(postgres, capture, is_stopped):
    postgres.run("""
        create table p (id int primary key, v text) partition by range (id);
        create table low partition of p for values from (0) to (10);
        insert into p values (1, 'a')""")
    cdc = capture(postgres, {'publish.via.partition.root': True, 'table.include.list': 'public.p'})
    cdc.wait_for_snapshot()
    if is_stopped:
        cdc.stop()
    postgres.run("""
        begin;
        create table created partition of p for values from (10) to (20);
        insert into p values (11, 'b');
        create table loaded (v text, id int not null);
        insert into loaded values ('c', 21);
        alter table p attach partition loaded for values from (20) to (30);
        commit""")
    cdc.resume()
    cdc.wait_until_in_sync('p')
    postgres.run("insert into p values (22, 'd')")
    cdc.wait_until_in_sync('p')
    assert cdc.after_images('p') == [f'{{"id":{n},"v":"{v}"}}' for n, v in zip((1, 11, 21, 22), 'abcd')]


def test_table_without_a_replica_identity_stays_writable_and_is_reported(postgres, capture):
    postgres.run('create table keyless (n int); insert into keyless values (1)')
    cdc = capture(postgres)
    cdc.wait_for('such as public.keyless, because it has no replica identity', health='FAILING')
    postgres.run('update keyless set n = 2; alter table keyless replica identity full')
    cdc.topic('keyless').wait_for('"after":{"n":2}')
    cdc.wait_for(health='HEALTHY')


def test_publication_of_another_owner_is_not_extended(postgres, capture):
    postgres.run('create table private (id int primary key); create publication dbz_publication for table t')
    capture(postgres).wait_for('such as public.private, because the publication lacks it')
    assert postgres.column('select tablename from pg_publication_tables') == ['t']


def test_connectors_that_share_a_publication_keep_their_tables(postgres, capture):
    postgres.run('create table u (id int primary key); insert into u values (1)')
    shared = PUBLISHED | {'publication.autocreate.mode': 'filtered'}
    first = capture(postgres, shared | {'table.include.list': 'public.t'}, name='first')
    first.wait_for_snapshot()
    capture(postgres, shared | {'table.include.list': 'public.u'}, name='second').wait_until_in_sync('u')
    postgres.run('insert into t values (2)')
    first.wait_until_in_sync('t')


@pytest.mark.parametrize(('column', 'cause'), [('cost', 'not a text column'), ('label', 'in the key')])
def test_column_that_cannot_be_masked_fails_the_task(postgres, capture, column, cause):
    postgres.run('alter table t replica identity full')
    cdc = capture(postgres, {'column.mask.with.3.chars': f'public.t.{column}', 'message.key.columns': 'public.t:label'})
    cdc.wait_for(f'public.t.{column} cannot be masked, because it is {cause}', state='FAILED')
    assert not cdc.topic('t').partitions()


def test_stored_connector_keeps_its_schemas_and_fails_what_they_lack(postgres, capture):
    postgres.run('alter table t add wait interval')
    cdc = capture(postgres)
    cdc.wait_for_snapshot()
    cdc.stop()
    as_debezium_stores_it = {name: value for name, value in cdc.offset().items() if name != 'lossless'}
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': as_debezium_stores_it}]})
    cdc.resume()
    postgres.run("update t set wait = '1 second'")
    cdc.topic('t').wait_for('"wait":1000000')
    postgres.run("update t set wait = '1 mon'")
    cdc.wait_for('interval.handling.mode=string', state='FAILED')
    cdc.configure({'interval.handling.mode': 'string'})
    cdc.topic('t').wait_for('"wait":"P0Y1M')
    postgres.run("alter table t add area box; update t set area = '(1,1),(0,0)'")
    cdc.wait_for('include.unknown.datatypes=text', state='FAILED')
