"""Whatever keeps rows, columns or changes from Debezium's PostgreSQL connector is reported."""

import pytest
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
    cdc = capture(postgres, {'table.include.list': 'public.t', 'value.converter.replace.null.with.default': None})
    cdc.topic('t').wait_for('{"id":1}')
    postgres.run(
        "begin; insert into t values (2, 'bolt', null); update t set cost = 1; alter table t alter cost set not null; commit"
    )
    cdc.topic('t').wait_for('"after":{"id":2,"label":"bolt","cost":null}')


def test_new_and_re_created_tables_outside_a_filtered_publication_are_reported(postgres, capture):
    cdc = capture(
        postgres,
        {**PUBLISHED, 'table.include.list': 'public.t,public.t[0-9]', 'publication.autocreate.mode': 'filtered'},
    )
    cdc.wait_for_snapshot()
    postgres.run('create table t2 (id int primary key)')
    cdc.wait_for('do not arrive, such as public.t2')
    postgres.run('drop table t; create table t (id int primary key)')
    cdc.wait_for('changes of public.t would never arrive', health='WAITING')
    cdc.request('POST', 'tasks/0/restart')
    cdc.wait_for('were not in the publication')
