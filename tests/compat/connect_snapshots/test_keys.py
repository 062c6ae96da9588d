"""A delete from PostgreSQL has the key of its row, and never removes another row from a compacted topic."""

import pytest

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]
SKIP_FAILURES = {'event.processing.failure.handling.mode': 'warn'}


def test_delete_has_the_primary_key_of_its_time(postgres, capture):
    postgres.run('create table t (id int primary key, n int not null); insert into t values (1, 10), (2, 20)')
    cdc = capture(postgres)
    cdc.wait_until_in_sync('t')
    postgres.run('begin; delete from t where id = 1; alter table t drop constraint t_pkey, add primary key (n); commit')
    cdc.wait_until_in_sync('t')


def test_delete_without_its_primary_key_needs_another_record_key(postgres, capture):
    postgres.run("""
        create table t (id int primary key, code int not null unique); alter table t replica identity using index t_code_key;
        insert into t values (1, 10)""")
    cdc = capture(postgres)
    cdc.wait_for('public.t.id is not in the replica identity')
    postgres.run('update t set code = 11')
    cdc.topic('t').wait_for('"after":{"id":1,"code":11}')
    assert 'd' not in cdc.operations('t')

    postgres.run('delete from t')
    cdc.wait_for('public.t.id: a delete lacks')
    cdc.configure({'message.key.columns': 'public.t:code'})
    cdc.topic('t').wait_for('{"code":11}\t{"before"')


def test_delete_without_its_custom_key_fails_the_task_or_is_skipped(postgres, capture):
    postgres.run('create table t (id int primary key, team int not null); insert into t values (1, 0), (2, 7)')
    cdc = capture(postgres, {'message.key.columns': 'public.t:team'})
    cdc.wait_for('public.t.team is not in the replica identity')
    postgres.run('update t set id = 3 where id = 2')
    cdc.topic('t').wait_for('"after":{"id":3,"team":7}')
    postgres.run('delete from t where id = 3')
    cdc.wait_for('public.t.team: a delete lacks')

    cdc.configure(SKIP_FAILURES)
    postgres.run('delete from t where id = 1; insert into t values (4, 8)')
    cdc.topic('t').wait_for('{"team":8}')
    assert 'd' not in cdc.operations('t')


def test_rows_that_pass_on_a_deferrable_key_are_not_deleted(postgres, capture):
    postgres.run("""
        create table t (id int primary key deferrable, n int); alter table t replica identity full;
        insert into t values (1, 1), (2, 2), (3, 3)""")
    cdc = capture(postgres)
    cdc.wait_until_in_sync('t')
    postgres.run("""
        update t set id = id + 1;
        begin; insert into t values (9, 9); delete from t where id = 9; commit;
        update t set n = 0""")
    cdc.topic('t').wait_for('"after":{"id":4,"n":0}')
    assert cdc.live_ids('t') == [2, 3, 4]

    cdc.restart()
    postgres.run('update t set id = id + 1')
    cdc.wait_for('gives up a DEFERRABLE key')
    cdc.configure(SKIP_FAILURES)
    cdc.wait_until_in_sync('t')
