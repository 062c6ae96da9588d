"""A thin volume fails writes while its pool is full. Linux reports that to syncfs only once for each descriptor."""

import contextlib
import os

import dohle
import pytest
from fixtures import WAIT_S, require
from fixtures.topics import Topics

PARTITIONS = 150  # so many that a clean stop syncs the file system, and not each file
SETTINGS = {
    'log.dir.journal.bytes': 4 << 20,
    'log.flush.offset.checkpoint.interval.ms': 3600000,
    'replica.high.watermark.checkpoint.interval.ms': 3600000,
}

pytestmark = pytest.mark.shards(1)


class ThinVolume:
    """Holds the node's second log directory. The mounts are in a namespace that ends with the sandbox."""

    def __init__(self, broker):
        if os.geteuid() != 0:
            pytest.skip('mounting images needs root')
        require('mkfs.xfs', 'fstrim', 'unshare', 'nsenter')
        self._sandbox, node = broker.sandbox, broker.nodes[0]
        self.path, self._pool = node.log_dirs[1], self._sandbox.directory / 'pool'
        self._pool.mkdir()
        self._enter = []
        try:
            self._run('unshare', '--mount', 'losetup', '--find')
        except dohle.CommandError as error:
            pytest.skip(f'images of disks: {error}')
        holder = self._sandbox.spawn('mounts', ['unshare', '--mount', 'sh', '-c', 'echo ready && exec sleep infinity'])
        holder.wait_until(lambda: 'ready' in holder.log)
        self._enter = ['nsenter', '--target', holder.pid, '--mount']
        self._run('mount', '-t', 'tmpfs', '-o', 'size=330m', 'pool', self._pool)
        self._run('truncate', '-s', '320M', self._pool / 'volume')
        self._run('mkfs.xfs', '-q', '-K', self._pool / 'volume')
        self._run('fallocate', '-l', '320M', self._pool / 'volume')

        assert node.stop() == 0
        formatted = self.path.rename(node.directory / 'formatted')
        self.path.mkdir()
        self._mount()
        self._run('fstrim', self.path)  # only its free blocks need space from the pool
        self._run('cp', '-a', f'{formatted}/.', self.path)
        node.command = [*self._enter, *node.command]
        node.settings['cordoned.log.dirs'] = node.log_dirs[0]
        node.start()

    @contextlib.contextmanager
    def failing(self):
        self.sync()
        with pytest.raises(dohle.CommandError):
            self._run('dd', 'if=/dev/zero', f'of={self._pool}/others', 'bs=1M')
        yield
        self._run('rm', self._pool / 'others')

    def sync(self):
        self._run('sync', '-f', self.path)

    def write_file(self):
        self._run('dd', 'if=/dev/zero', f'of={self.path}/other', 'bs=1M', 'count=4', 'conv=fsync')

    def forget_page_cache(self):
        self._run('umount', self.path)
        self._mount()

    def _mount(self):
        self._run('mount', '-o', 'loop', self._pool / 'volume', self.path)

    def _run(self, *command):
        self._sandbox.run([*self._enter, *command], env={**os.environ, 'PATH': f'{os.environ["PATH"]}:/usr/sbin'})


def write(topics, values, wait_s=WAIT_S):
    """Writes a value to each of the first partitions. Returns those that were acknowledged."""
    acknowledged = []

    def on_delivery(error, message):
        if not error:
            acknowledged.append(message.value().decode())

    for partition, value in enumerate(values):
        topics.producer.produce('orders', value, partition=partition, on_delivery=on_delivery)
    topics.producer.flush(wait_s)
    return acknowledged


def test_error_that_another_program_has_received(shards):
    with dohle.Broker(shards=shards, log_dirs=2, settings=SETTINGS) as broker:
        volume, [node] = ThinVolume(broker), broker.nodes
        broker.run('topics', '--create', '--topic', 'orders', '--partitions', PARTITIONS)
        topics = Topics(broker)
        for _ in range(5):  # the journal is created meanwhile
            write(topics, ['early'] * PARTITIONS)
        with volume.failing():
            # The journal acknowledges these, unless a checkpoint meets the error first.
            acknowledged = write(topics, [os.urandom(25000).hex() for _ in range(20)], wait_s=20)
            with contextlib.suppress(dohle.CommandError):
                volume.sync()
        topics.close()
        node.stop()
        volume.forget_page_cache()
        node.start()
        stored = broker.run('consume', 'orders', '--raw').split()
        assert stored.count('early') == 5 * PARTITIONS
        assert len(set(acknowledged) - set(stored)) == 0


def test_error_from_before_the_start(shards):
    with dohle.Broker(shards=shards, log_dirs=2, settings=SETTINGS) as broker:
        volume, [node] = ThinVolume(broker), broker.nodes
        broker.run('topics', '--create', '--topic', 'orders')
        broker.run('console-producer', '--topic', 'orders', input='kept\n')
        node.kill()
        with volume.failing(), pytest.raises(dohle.CommandError):
            volume.write_file()
        node.start()
        assert 'is offline' not in node.log
        assert broker.run('consume', 'orders', '--raw') == 'kept\n'
