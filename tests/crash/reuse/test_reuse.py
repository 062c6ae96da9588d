"""A busy log overwrites the files of its expired segments. No stale batch may reappear, and no reader may notice."""

import contextlib
import copy
import os
import random
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import time

import dohle
import pytest
from fixtures import JAVA, WAIT_S, eventually, jars

from .disks import Disk
from .load import BATCH_BYTES, PARTITIONS, SETTINGS, TOPIC, Load, value_of

long = pytest.mark.long


@pytest.fixture
def reusable_files():
    directory = tempfile.gettempdir()
    kind = subprocess.check_output(
        ['findmnt', '--noheadings', '--first-only', '--output', 'FSTYPE', '--target', directory], text=True
    ).strip()
    if kind not in ('ext4', 'xfs'):
        pytest.skip(f'segment reuse needs ext4 or XFS, and {directory} is on {kind}')
    usage = shutil.disk_usage(directory)
    if usage.free < usage.total * 0.13:
        pytest.skip(f'segment reuse needs an eighth of the disk to be free, and {directory} has less')


@contextlib.contextmanager
def busy_node(shards, settings=None):
    with dohle.Broker(shards=shards, settings=SETTINGS | (settings or {})) as broker:
        yield broker, broker.nodes[0], Load(broker, broker.nodes[0].log_dirs)


def assert_no_damage(node):
    assert not re.findall(r'.*(?:ERROR|damaged|is offline).*', node.log)


def batches_in(data):
    """The base offset and the bytes of each complete batch."""
    position = 0
    while position + 12 <= len(data):
        offset, length = struct.unpack_from('>qi', data, position)
        if position + 12 + length > len(data):
            return
        yield offset, data[position : position + 12 + length]
        position += 12 + length


def assert_is_start_of(segment, data, load, partition):
    batches = list(batches_in(data))
    assert len(batches) >= 8
    for expected, (offset, batch) in enumerate(batches, int(segment.stem)):
        assert offset == expected
        assert len(batch) == BATCH_BYTES[partition]
        assert batch[:-1].endswith(value_of(partition, load.acknowledged[partition][offset])), offset


@pytest.mark.parametrize('kills', [2, pytest.param(12, marks=long)])
def test_kill_under_load(reusable_files, shards, kills):
    with busy_node(shards) as (_, node, load):
        for kill in range(kills):
            with load.producer(acks=('all', 1)[kill % 2]):
                load.run_until_reuse()
                load.start_burst()
                node.kill()
            node.start()
            load.verify()
            assert not any(segments.stale_bytes() for segments in load.segments)
        assert_no_damage(node)


@pytest.mark.parametrize('with_kafka', [False, pytest.param(True, marks=long)])
def test_others_read_the_directory_after_a_kill(reusable_files, shards, with_kafka):
    with busy_node(shards) as (broker, node, load):
        with load.producer():
            load.rest_in_reused_file(load.segments[0])
        node.kill()
        active = load.segments[0].active()
        expected = [offset for offset in sorted(load.acknowledged[0]) if offset >= int(active.stem)]
        dump = broker.sandbox.run([dohle.binary(), 'dump-log', '--files', active])
        assert [int(offset) for offset in re.findall(r'baseOffset: (-?\d+)', dump)] == expected
        report = broker.sandbox.run([dohle.binary(), 'doctor', node.log_dirs[0]])
        assert 'intact: yes' in report
        if with_kafka:
            theirs = broker.sandbox.run(
                [*JAVA, '-cp', jars('tools') / '*', 'org.apache.kafka.tools.DumpLogSegments', '--files', active]
            )
            assert theirs.splitlines() == [line for line in dump.splitlines() if 'not corruption' not in line]
            broker.sandbox.run([dohle.binary(), 'recover', '--config', node.config_file])
            kafka = broker.sandbox.spawn(
                'kafka', [*JAVA, '-Xmx400m', '-cp', jars() / '*', 'kafka.Kafka', node.config_file]
            )
            host, port = broker.bootstrap_servers.split(':')
            kafka.wait_until(lambda: socket.create_connection((host, int(port))))
            assert [max(log) for log in load.verify()] == [max(offsets) for offsets in load.acknowledged]
            kafka.kill()
        node.start()
        assert [max(log) for log in load.verify()] == [max(offsets) for offsets in load.acknowledged]


@long
def test_power_loss_takes_the_end_marker(reusable_files, shards):
    """The last batch has reached the disk and the next block has not, so a stale batch with a valid checksum follows it."""
    with busy_node(shards) as (_, node, load):
        with load.producer():
            load.rest_in_reused_file(load.segments[0])
        node.kill()
        remove_end_marker(load.segments[0])
        node.start()
        assert max(load.verify()[0]) == max(load.acknowledged[0])
        assert_no_damage(node)


def remove_end_marker(segments):
    size = BATCH_BYTES[0]
    with segments.active().open('r+b') as file:
        end = os.fstat(file.fileno()).st_size - segments.stale_bytes()
        stale = os.pread(file.fileno(), size, end + size)
        assert next(batches_in(stale))[0] < int(segments.active().stem)
        os.pwrite(file.fileno(), stale, end)


def fetch_without_reading(broker, partition, offset):
    """A connection with a response to Fetch v4 that fits into the broker's socket buffer, so that only the kernel refers to the file."""
    host, port = broker.bootstrap_servers.split(':')
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(WAIT_S)
    connection.connect((host, int(port)))
    request = (
        struct.pack('>hhih', 1, 4, 1, -1)
        + struct.pack('>iiiibih', -1, 0, 1, 1 << 20, 0, 1, len(TOPIC))
        + TOPIC.encode()
        + struct.pack('>iiqi', 1, partition, offset, 1 << 17)
    )
    connection.sendall(struct.pack('>i', len(request)) + request)
    connection.recv(1, socket.MSG_PEEK)
    return connection


def test_readers_of_expired_segments_and_the_time_limit(reusable_files, shards):
    """A hard link, an open file and a stalled consumer each hold a different segment. Afterwards the topic is idle."""
    with (
        busy_node(shards, {'log.segment.reuse.max.ms': 4000, 'socket.send.buffer.bytes': 200_000}) as (
            broker,
            node,
            load,
        ),
        contextlib.ExitStack() as stack,
    ):

        def newest_closed(partition):
            load.run_until_reuse()
            load.flush()
            return sorted(load.segments[partition].directory.glob('*.log'))[-2]

        with load.producer():
            link = node.directory / 'snapshot'
            link.hardlink_to(linked := newest_closed(0))
            file = stack.enter_context((opened := newest_closed(1)).open('rb'))
            last = newest_closed(0)
            connection = stack.enter_context(fetch_without_reading(broker, 0, int(last.stem)))
            load.run_until(lambda: not last.exists())
            load.run_until(lambda: not last.with_suffix('.log.deleted').exists())
            load.run_until_reuse(2)
            load.rest_in_reused_file(load.segments[0])

        stream = stack.enter_context(connection.makefile('rb'))
        response = stream.read(*struct.unpack('>i', stream.read(4)))
        assert_is_start_of(linked, link.read_bytes(), load, 0)
        assert_is_start_of(opened, file.read(), load, 1)
        assert_is_start_of(last, response[48 + len(TOPIC) :], load, 0)

        idle_since = time.monotonic()
        eventually(lambda: not any(segments.spares() or segments.stale_bytes() for segments in load.segments))
        assert time.monotonic() - idle_since < 30
        load.verify()


@pytest.mark.parametrize(
    ('file_system', 'copies'), [('ext4', 2), pytest.param('xfs', 12, marks=long), pytest.param('ext4', 12, marks=long)]
)
def test_power_loss(shards, file_system, copies):
    with dohle.Broker(shards=shards, settings=SETTINGS) as broker:
        node, disk = broker.nodes[0], Disk(broker, file_system)
        load, histories = Load(broker, [disk.path]), []
        with load.producer():
            for index in range(copies):
                load.run_until_reuse()
                load.start_burst()
                histories.append(copy.deepcopy(load.acknowledged))
                load.send(random.randrange(40))
                disk.copy(f'copy-{index}')
        for index, acknowledged in enumerate(histories):
            node.kill()
            disk.replace_with(f'copy-{index}')
            node.start()
            load.verify(acknowledged)
        assert_no_damage(node)


@long
def test_filling_disk_gives_up_the_spares(shards):
    with dohle.Broker(shards=shards, settings=SETTINGS) as broker:
        disk = Disk(broker, 'ext4')
        load = Load(broker, [disk.path])
        with load.producer():
            load.run_until_reuse(2)
            load.rest_in_reused_file(load.segments[0])
            eventually(lambda: any(segments.spares() for segments in load.segments))
            usage = shutil.disk_usage(disk.path)
            with (disk.path / 'other').open('wb') as file:
                os.posix_fallocate(file.fileno(), 0, usage.free - usage.total // 10)
            eventually(lambda: not any(segments.spares() or segments.stale_bytes() for segments in load.segments))
            (disk.path / 'other').unlink()
            load.run_until_reuse()
        load.verify()


@long
def test_replica_truncates_a_reused_file(reusable_files, shards):
    """The leader appends records that its frozen followers never receive, and truncates them when it has lost the leadership."""
    settings = SETTINGS | {
        'broker.session.timeout.ms': 3000,
        'broker.heartbeat.interval.ms': 500,
        'replica.fetch.wait.max.ms': 50,
        'replica.fetch.max.in.flight': 1,  # each pending fetch may take records to a frozen follower
    }
    with dohle.Cluster(controllers=1, shards=shards, settings=settings) as cluster:
        brokers = cluster.nodes[:3]
        load = Load(cluster, [node.log_dirs[0] for node in brokers])
        for fault in ('pause', 'kill', 'pause'):
            leader = brokers[load.leader_of(0)]
            followers = [node for node in brokers if node is not leader]
            with load.producer():
                load.run_until_reuse()
                load.rest_in_reused_file(load.segments[leader.id * len(PARTITIONS)])
            committed = copy.deepcopy(load.acknowledged)
            with load.producer(acks=1):
                load.send()
                load.flush()
                for node in followers:
                    node.pause()
                for _ in range(3):
                    before = len(load.acknowledged[0])
                    load.send(2, partitions=[0])
                    load.flush()
                    assert len(load.acknowledged[0]) > before
            getattr(leader, fault)()
            for node in followers:
                node.resume()
            lost, load.acknowledged = max(load.acknowledged[0].items()), committed
            load.config['bootstrap.servers'] = ','.join(node.addresses['PLAINTEXT'] for node in followers)
            eventually(lambda leader=leader: load.leader_of(0) not in (-1, leader.id))
            (leader.resume if fault == 'pause' else leader.start)()
            cluster.wait_until_ready()
            with load.producer():
                load.send(8)
                load.flush()
            assert load.verify()[0].get(lost[0]) != lost[1]
            for partition in PARTITIONS:
                eventually(
                    lambda partition=partition: (
                        len({last_batches(each) for each in load.segments[partition :: len(PARTITIONS)]}) == 1
                    )
                )
        for node in brokers:
            assert not re.findall(r'.*(?:damaged|is offline).*', node.log)


def last_batches(segments):
    """Not whole files, because replicas may roll at different offsets."""
    files = sorted(segments.directory.glob('*.log'))[-2:]
    return tuple(batch for file in files for batch in batches_in(file.read_bytes()))[-30:]
