"""cases.py FOLDER PORT..."""

import os
import pathlib
import subprocess

from clusters import DOHLE, Cluster, eventually, mirror_file, run_cases, spawn, stop

JAVA = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', os.environ['KAFKA_JARS']]
a, b = Cluster('a'), Cluster('b')
FILE = mirror_file(
    a,
    b,
    'b.offset.flush.interval.ms = 500',
    'b.offset.flush.timeout.ms = 30000',
    'b.task.shutdown.graceful.timeout.ms = 30000',
)
a.create('orders', 2)
# So that offsets differ between the clusters.
b.create('a.orders', 2)
b.produce('a.orders', ['older'] * 30)
OLDER = b.contents('a.orders')


def is_copied():
    return b.contents('a.orders') == {
        partition: OLDER[partition] + records for partition, records in a.contents('orders').items()
    }


def copy_with(*command):
    a.produce('orders', range(1000))
    mirror = spawn('mirror.log', *command)
    eventually(is_copied, 300)
    return mirror


def has_stored_offsets():
    stored = b.contents('mm2-offsets.a.internal').get(0, [])
    return all(
        any(
            f'"partition":{partition},"topic":"orders"' in line and line.endswith(f'"offset":{records[-1][0]}}}')
            for line in stored
        )
        for partition, records in a.records('orders').items()
    )


def java_begins():
    mirror = copy_with(*JAVA, 'org.apache.kafka.connect.mirror.MirrorMaker', FILE, '--clusters', 'b')
    eventually(has_stored_offsets)
    stop(mirror)
    verified = subprocess.run(
        [
            DOHLE,
            'mirror',
            '--from',
            a.address,
            '--to',
            b.address,
            '--verify',
            '--source-alias',
            'a',
            '--topics',
            'orders',
        ],
        capture_output=True,
        text=True,
        check=False,
    )
    assert verified.returncode == 0 and 'Verified 1000 records' in verified.stdout, verified


def dohle_continues_and_java_reads_its_checkpoints():
    mirror = copy_with(DOHLE, 'connect-mirror-maker', FILE)
    b.commit('shop', 'a.orders', {partition: len(records) for partition, records in OLDER.items()})
    for group in ('shop', 'new'):
        a.commit(group, 'orders', {0: 777, 1: 800})
    eventually(lambda: b.unread('shop', 'a.orders') == a.unread('shop', 'orders') and 'a.heartbeats' in b.topics())
    # This group has not read the records that the copy had before Java wrote to it.
    assert eventually(lambda: b.unread('new', 'a.orders')) == b.contents('a.orders')
    # Checkpoints are written after the commit, so the mirror has to keep running.
    translate = [*JAVA, pathlib.Path(__file__).with_name('Translate.java'), b.address, 'a', 'shop']
    expected = {'[a]', f'a.orders-0 {777 + len(OLDER[0])}', f'a.orders-1 {800 + len(OLDER[1])}'}
    eventually(
        lambda: set(subprocess.check_output(translate, text=True, stderr=subprocess.DEVNULL).splitlines()) >= expected
    )
    assert stop(mirror) == 0


def java_continues_and_skips_nothing_with_dohles_offset_syncs():
    a.commit('late', 'orders', {partition: records[-1][0] + 1 for partition, records in a.records('orders').items()})
    mirror = copy_with(*JAVA, 'org.apache.kafka.connect.mirror.MirrorMaker', FILE, '--clusters', 'b')
    unread = eventually(lambda: len(found := b.unread('late', 'a.orders') or {}) == 2 and found)
    assert all(
        unread[partition][-len(records) :] == records for partition, records in a.unread('late', 'orders').items()
    )
    stop(mirror)


run_cases(
    java_begins,
    dohle_continues_and_java_reads_its_checkpoints,
    java_continues_and_skips_nothing_with_dohles_offset_syncs,
)
