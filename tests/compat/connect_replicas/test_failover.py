"""Connectors read a replica, move to its primary and back. MySQL begins without GTIDs, and MYSQL_VERSION may choose 9."""

import contextlib
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from fixtures import eventually

from ..connect_binlog.random_tables import RandomTables, tables_corrected_by_catalog
from .replication import start_replica, write_locally

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]
MYSQL = f'mysql-{os.environ.get("MYSQL_VERSION", "8.4")}'


@pytest.fixture(params=['mariadb', MYSQL])
def release(request):
    return request.param


@pytest.fixture
def primary(start_mysql, release):
    return start_mysql(release, *([] if release == 'mariadb' else ['--gtid-mode=OFF']))


@pytest.fixture
def replica(start_mysql, release, primary):
    return start_replica(
        start_mysql, release, primary, '--log-slave-updates' if primary.is_mariadb else '--gtid-mode=OFF'
    )


@pytest.fixture
def cdc(primary, replica, capture):
    """A connector that has streamed the first row of `t` from the replica."""
    connector = capture(replica, {'table.include.list': 'shop.t'})
    connector.wait_for_snapshot()
    primary.run('create table t (id int primary key); insert into t values (1)')
    connector.topic('t').wait_for('{"id":1}')
    return connector


def test_task_is_stalled_while_the_replica_cannot_apply(primary, replica, cdc):
    cdc.configure({'task.stall.timeout.ms': 1000})
    with ThreadPoolExecutor() as background:
        background.submit(replica.run, 'lock tables t read; do sleep(600)')
        lock_holders = eventually(replica.sleeping_sessions)
        try:
            primary.run('insert into t values (2)')
            cdc.wait_for(health='STALLED')
        finally:
            replica.kill_sessions(lock_holders)
    cdc.topic('t').wait_for('{"id":2}')
    cdc.wait_for(health='HEALTHY')


@pytest.mark.parametrize('release', [MYSQL])
def test_failover_without_gtids_fails_and_keeps_the_offset(primary, replica, cdc):
    cdc.restart({'database.port': primary.port})
    cdc.wait_for('gtid_mode=ON')
    primary.run('insert into t values (2)')
    cdc.restart({'database.port': replica.port})
    cdc.topic('t').wait_for('{"id":2}')
    assert cdc.operations('t') == ['c', 'c']


def test_every_snapshot_mode_follows_random_tables_through_failovers(primary, replica, capture, worker):
    scenario = Failovers(primary, replica, capture)
    scenario.start_on_the_replica()
    scenario.restart_after_local_writes_and_ddl()
    scenario.restart_within_a_backlog()
    scenario.move_to_the_primary()
    scenario.follow_the_promoted_replica()

    for connector in *scenario.followers, scenario.always:
        scenario.tables.assert_captured_by(connector)
    scenario.tables.assert_captured_by(scenario.start('initial_only'), every_change=False)
    assert scenario.when_needed.operations('prop.t_done').count('r') == 1, 'when_needed has lost its position'
    assert tables_corrected_by_catalog(worker) == []


class Failovers:
    """One connector for each snapshot mode. `always` misses changes while it is stopped, so it restarts only when it has caught up."""

    def __init__(self, primary, replica, capture):
        self.primary, self.replica, self.capture = primary, replica, capture
        self.tables = RandomTables(primary.flavor)
        self.marker = 100

    def start_on_the_replica(self):
        self.followers = [self.start('never'), self.start('no_data')]
        self.tables.run_round(0, self.primary)
        self.wait_for_replica()
        self.always = self.start('always')
        self.when_needed = self.start('when_needed')
        self.recovery = self.start('initial', name='recovery')
        self.followers += [self.start('initial'), self.when_needed, self.recovery]

    def restart_after_local_writes_and_ddl(self):
        write_locally(self.replica)
        self.tables.run_round(1, self.primary)
        self.catch_up()
        self.restart_always(self.replica)
        with self.followers_stopped():
            self.recovery.configure(
                {'snapshot.mode': 'recovery', 'schema.history.internal.kafka.topic': 'second-history'}
            )
        self.catch_up()

    def restart_within_a_backlog(self):
        with self.followers_stopped():
            write_locally(self.replica)
            self.tables.run_round(2, self.primary)
            if self.primary.is_mariadb:
                self.tables.run_round(3, self.primary)
            else:
                self.set_gtid_mode('off_permissive')
                self.set_gtid_mode('on_permissive')
        if not self.primary.is_mariadb:
            # With gtid_mode=ON, MySQL no longer sends transactions without GTIDs, so every reader must have passed them.
            self.catch_up()
            self.replica.wait_for(
                "show status like 'ongoing_anonymous_transaction_count'", [('Ongoing_anonymous_transaction_count', '0')]
            )
            self.set_gtid_mode('on')
            with self.followers_stopped():
                self.tables.run_round(3, self.primary)
        for connector in self.followers:
            connector.restart()
        self.catch_up()

    def move_to_the_primary(self):
        """The last transaction that the followers read is one that the primary does not have."""
        self.restart_always(self.primary)
        self.catch_up()
        write_locally(self.replica)
        self.replica.run('insert into prop.t_done values (-1)')
        for connector in self.followers:
            connector.topic('prop.t_done').wait_for('{"id":-1}')
        with self.followers_stopped():
            self.tables.run_round(4, self.primary)
            self.point_followers_at(self.primary)
        self.catch_up()

    def follow_the_promoted_replica(self):
        self.restart_always(self.replica)
        self.wait_for_replica()
        self.primary.kill()
        self.replica.run('stop replica; reset replica all')
        self.primary = self.replica
        self.tables.run_round(5, self.primary)
        self.point_followers_at(self.primary)
        self.catch_up()

    def start(self, mode, name=None):
        connector = self.capture(self.replica, self.tables.SETTINGS | {'snapshot.mode': mode}, name=name or mode)
        if mode != 'never':
            connector.wait_for_snapshot()
        return connector

    def wait_for_replica(self):
        """Writes a marker row on the primary, and waits for it on the replica."""
        self.marker += 1
        self.primary.run(f'insert into prop.t_done values ({self.marker})')
        self.replica.wait_for('select max(id) from prop.t_done', [self.marker])

    def catch_up(self):
        self.wait_for_replica()
        for connector in *self.followers, self.always:
            connector.topic('prop.t_done').wait_for(f'{{"id":{self.marker}}}')

    def restart_always(self, server):
        self.catch_up()
        self.always.restart({'database.port': server.port})
        self.always.topic('prop.t_done').wait_for(f'{{"id":{self.marker}}}', '"op":"r"')
        self.always.wait_for_snapshot()

    @contextlib.contextmanager
    def followers_stopped(self):
        for connector in self.followers:
            connector.stop()
        yield
        for connector in self.followers:
            connector.resume()

    def point_followers_at(self, server):
        for connector in self.followers:
            connector.configure({'database.port': server.port})

    def set_gtid_mode(self, mode):
        for server in self.replica, self.primary:
            server.set_global('gtid_mode', mode)
