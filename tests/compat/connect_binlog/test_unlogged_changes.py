"""Changes whose rows the binlog lacks: they matter only for a table that has sent records."""

import pytest
from fixtures import eventually_equal

from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

MODE = 'unlogged.changes.handling.mode'


def pass_marker(cdc):
    """Waits until the connector has read all earlier statements."""
    cdc.server.run('create table if not exists marker (id serial primary key); insert into marker values ()')
    cdc.wait_until_in_sync('marker')


@pytest.fixture
def cdc(server, capture):
    """A connector whose snapshot has sent the row of `t`, and nothing of `unused`."""
    server.run('create table t (id int primary key); insert into t values (1); create table unused like t')
    connector = capture(server, {'database.include.list': 'shop'})
    connector.wait_for_snapshot()
    return connector


@pytest.mark.parametrize(
    'sql',
    [
        """alter table t partition by range (id) (partition old values less than (5), partition new values less than maxvalue);
           alter table t drop partition old""",
        'create database archive; create table archive.n like t; rename table t to archive.o, archive.n to t',
        'create table _t_new like t; insert into _t_new values (9); rename table t to _t_old, _t_new to t',
        'create table _t_new like t; insert into _t_new values (9); drop table t; rename table _t_new to t',
    ],
    ids=['dropped_partition', 'swapped_table', 'reloaded_table', 'dropped_and_replaced_table'],
)
def test_moved_rows_fail_the_task_until_accepted(server, cdc, sql):
    server.run(f'{sql}; create table other (id int primary key); insert into other values (1)')
    for mode in 'fail', 'ignore_cascades':
        cdc.restart({MODE: mode})
        cdc.wait_for('Rows of shop.t have no records', state='FAILED')
    assert not cdc.topic('other').partitions()
    cdc.configure({MODE: 'ignore'})
    cdc.wait_until_in_sync('other')
    assert cdc.operations('t') == ['r']


@releases('mariadb')
def test_alter_ignore_fails_the_task_if_it_may_delete_rows(server, cdc):
    server.run('alter ignore table t add v int default 1, add index (v); insert into t (id) values (2)')
    cdc.wait_until_in_sync('t')
    server.run('alter ignore table t add unique (v)')
    cdc.wait_for('Rows of shop.t have no records', state='FAILED')


def test_rows_that_get_a_new_captured_name_fail_the_task(server, cdc):
    server.run('rename table t to renamed')
    cdc.wait_for('Rows of shop.renamed have no records', state='FAILED')


GH_OST = """
    create table _t_ghc (id int primary key); insert into _t_ghc values (1);
    create table _t_gho like t; insert into _t_gho select * from t;
    create table _t_del (id int primary key)"""
PERCONA = """
    create table {0} like t;
    CREATE TRIGGER `pt_osc_shop_t_ins` AFTER INSERT ON `shop`.`t` FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR 1146 begin end; REPLACE INTO `shop`.`{0}` (`id`) VALUES (NEW.`id`);END;
    insert into {0} select * from t"""
# The statements before the swap, and those from it on.
ONLINE_SCHEMA_CHANGES = {
    'gh-ost': (GH_OST, 'drop table _t_del; rename table t to _t_del, _t_gho to t; drop table _t_ghc, _t_del'),
    'gh-ost_two_step': (
        GH_OST,
        'drop table _t_del; alter table t rename _t_del; alter table _t_gho rename t; drop table _t_ghc, _t_del',
    ),
    'percona': (PERCONA.format('__t_new'), 'rename table t to _t_old, __t_new to t; drop table _t_old'),
    'percona_drop_swap': (PERCONA.format('named'), 'drop table t; rename table named to t'),
}


@pytest.mark.parametrize(('copy', 'swap'), ONLINE_SCHEMA_CHANGES.values(), ids=ONLINE_SCHEMA_CHANGES)
def test_online_schema_changes_neither_stop_the_task_nor_truncate(server, cdc, topics, copy, swap):
    for row in 2, 3:
        server.run(copy)
        pass_marker(cdc)
        cdc.restart()
        server.run(f'{swap}; insert into t values ({row})')
        cdc.wait_until_in_sync('t')
    cdc.restart()
    cdc.wait_for(health='HEALTHY')
    for topic in topics:
        assert not topic.name.startswith('cdc.') or '"op":"t"' not in ''.join(topic.values()), topic.name


def test_tables_without_records_come_and_go_unnoticed(server, cdc):
    cdc.restart()
    server.run("""
        drop table unused; create table unused like t; rename table unused to moved; drop table moved;
        create table emptied like t; insert into emptied values (1); truncate emptied; drop table emptied;
        set binlog_format = 'MIXED'; create temporary table t (n int); drop table t""")
    pass_marker(cdc)
    cdc.restart()
    cdc.wait_for(health='HEALTHY')
    assert not cdc.topic('unused').partitions() and not cdc.topic('moved').partitions()
    assert (cdc.operations('t'), cdc.operations('emptied')) == (['r'], ['c', 't'])


@pytest.mark.parametrize(
    'sql',
    [
        'drop table t',
        'create database archive; rename table t to archive.t',
        'drop database shop; create database shop',
    ],
    ids=['dropped_table', 'renamed_table', 'dropped_database'],
)
def test_missing_table_keeps_its_copy_and_is_reported_until_it_is_restored(server, cdc, sql):
    server.run(sql)
    pass_marker(cdc)
    for changes, health in ({}, 'FAILING'), ({MODE: 'ignore'}, 'HEALTHY'), ({MODE: None}, 'FAILING'):
        cdc.restart(changes)
        cdc.wait_for('The table shop.t was dropped' if health == 'FAILING' else '', health=health)
    assert cdc.operations('t') == ['r']
    server.run('drop table if exists t; create table t (id int primary key); insert into t values (2)')
    eventually_equal(lambda: cdc.operations('t'), ['r', 't', 'c'])
    cdc.wait_for(health='HEALTHY')


def test_all_tables_count_as_sent_after_an_offset_that_does_not_list_them(server, cdc):
    cdc.stop()
    offset = {name: value for name, value in cdc.offset().items() if name != 'sent_tables'}
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': offset}]})
    server.run('drop table t')
    cdc.resume()
    cdc.wait_for('The table shop.t was dropped', health='FAILING')
    cdc.configure({'table.exclude.list': 'shop.t'})
    cdc.wait_for(health='HEALTHY')


# Of these, only `child` is captured.
FAMILY = """
    create table top (note text, id int primary key);
    create table parent (id int primary key, note text, top int, foreign key (top) references top (id) on delete cascade on update cascade);
    create table child (id int primary key, parent int, foreign key (parent) references parent (id) on delete {});
    insert into top values (null, 1), ('a', 2);
    insert into parent values (1, null, 1), (2, 'a', 2);
    insert into child values (1, 1)"""
# The actions of the child's key, statements after the snapshot, and the cause in the task's error.
CASCADES = {
    'delete': ('cascade', 'delete from parent where id = 1', 'a delete from shop.parent'),
    'through_another_table': ('set null', 'delete from top where id = 1', 'a delete from shop.top'),
    'key_update_after_renames': (
        'restrict on update cascade',
        'rename table parent to p; alter table p rename column id to code; update p set code = 5 where code = 1',
        'a key update of shop.p',
    ),
    'key_that_is_dropped_again': (
        'restrict',
        """alter table child drop foreign key child_ibfk_1;
           alter table child add other int default 1 references parent (id) on delete cascade;
           delete from parent where id = 1; alter table child drop foreign key child_ibfk_1""",
        'a delete from shop.parent',
    ),
}


def capture_family(server, capture, actions):
    server.run(FAMILY.format(actions))
    cdc = capture(server, {'table.include.list': 'shop.child,shop.marker,shop.leaf.*'})
    cdc.wait_for_snapshot()
    return cdc


@releases('mariadb', long=['mysql-9'])
@pytest.mark.parametrize(('actions', 'sql', 'cause'), CASCADES.values(), ids=CASCADES)
def test_cascade_fails_the_task_unless_it_is_logged(server, capture, actions, sql, cause):
    cdc = capture_family(server, capture, actions)
    cdc.stop()
    server.run(sql)
    cdc.resume()
    if server.run("show variables like 'innodb_native_foreign_keys'") != [('innodb_native_foreign_keys', 'OFF')]:
        assert 'Rows of shop.child may have no records' in cdc.wait_for(cause, state='FAILED')['trace']
        cdc.configure({MODE: 'ignore_cascades'})
    pass_marker(cdc)


@releases('mariadb', long=['mysql-9', 'mysql-8.4'])
def test_actions_that_cannot_have_changed_a_copy_do_not_stop_the_task(server, capture):
    cdc = capture_family(server, capture, 'restrict on update cascade')
    server.run("""
        update parent set note = 'longer'; update top set id = id + 10; delete from top where id = 12;
        set foreign_key_checks = 0; update parent set id = 7; update parent set id = 1; set foreign_key_checks = 1;
        alter table child drop foreign key child_ibfk_1; update parent set id = 3;
        create table leaf_1 (id int primary key, top int, foreign key (top) references top (id) on delete cascade);
        insert into top values ('b', 4), ('c', 5); delete from top where id = 4;
        alter table leaf_1 add constraint named foreign key (id) references top (id) on delete cascade;
        rename table leaf_1 to leaf_2; insert into leaf_2 values (11, 11);
        alter table leaf_2 drop foreign key leaf_2_ibfk_1, drop constraint named; delete from top where id = 5""")
    pass_marker(cdc)
    cdc.wait_for(health='HEALTHY')
