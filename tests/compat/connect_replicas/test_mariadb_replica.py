"""Capture from a MariaDB replica, whose settings may keep changes out of its binlog."""

import pytest
from fixtures.debezium import required_settings

from .replication import start_replica, write_locally

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

ORDERS = "create table orders (id int primary key, state enum('new', 'paid')); insert into orders values (1, 'new')"


def test_replica_that_does_not_log_a_table_is_rejected(mariadb, start_mysql, worker):
    replica = start_replica(start_mysql, 'mariadb', mariadb, '--binlog-ignore-db=secret')
    mariadb.run(ORDERS)
    replica.wait_for('select id from orders', [1])
    replica.run('create database secret; create table secret.t (id int)')

    settings = required_settings(worker, replica)
    assert 'log_slave_updates=OFF' in worker.rejection(settings | {'table.include.list': 'shop.orders'})
    assert 'binlog_ignore_db=secret' in worker.rejection(settings | {'table.include.list': 'secret.t'})


def test_restart_after_local_writes_keeps_an_alter(mariadb, start_mysql, capture):
    replica = start_replica(start_mysql, 'mariadb', mariadb, '--log-slave-updates')
    mariadb.run(ORDERS)
    replica.wait_for('select id from orders', [1])
    cdc = capture(replica, {'table.include.list': 'shop.orders'})
    cdc.wait_for_snapshot()

    write_locally(replica)
    mariadb.run("alter table orders modify state enum('new', 'held', 'paid'); insert into orders values (2, 'paid')")
    cdc.topic('orders').wait_for('{"id":2}')
    cdc.restart()
    mariadb.run("insert into orders values (3, 'paid')")
    cdc.topic('orders').wait_for('"after":{"id":3,"state":"paid"}')


def test_filtered_tables_and_stopped_replication_are_reported(mariadb, start_mysql, capture):
    replica = start_replica(
        start_mysql,
        'mariadb',
        mariadb,
        '--log-slave-updates',
        '--binlog-ignore-db=later',
        '--replicate-wild-ignore-table=shop.o_d%',
        '--replicate-wild-do-table=shop.orders',
    )
    mariadb.run(ORDERS)
    replica.wait_for('select id from orders', [1])
    cdc = capture(replica, {'table.include.list': 'shop.orders,shop.old,later.t'})
    cdc.wait_for_snapshot()
    mariadb.run("insert into orders values (2, 'paid')")
    cdc.topic('orders').wait_for('{"id":2}')

    replica.run('create table old (id int)')
    cdc.wait_for('replicate_wild_ignore_table leaves out the captured table shop.old')
    replica.run('stop replica')
    cdc.wait_for('replication is not running')
    replica.run('create database later; create table later.t (id int)')
    cdc.wait_for('binlog_ignore_db=later')
