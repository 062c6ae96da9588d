"""A node whose log directory is a file system in an image, which can be copied as it is at one instant."""

import os
from pathlib import Path

import dohle
import pytest
from fixtures import require


class Disk:
    """The mounts are in a namespace of their own, which ends with the sandbox. `path` is the log directory as this process sees it."""

    def __init__(self, broker, file_system):
        if os.geteuid() != 0:
            pytest.skip('mounting images needs root')
        require('mkfs.xfs', f'mkfs.{file_system}', 'unshare', 'nsenter')
        self._sandbox, node = broker.sandbox, broker.nodes[0]
        self._log_dir = node.log_dirs[0]
        self._images = self._sandbox.directory / 'images'
        self._images.mkdir()
        self._enter = []
        outer = self._create(self._sandbox.directory / 'images.xfs', '4G', 'xfs', '-m', 'reflink=1')
        try:
            self._run('unshare', '--mount', 'mount', '-o', 'loop,ro', outer, self._images)
        except dohle.CommandError as error:
            pytest.skip(f'images of disks: {error}')
        holder = self._sandbox.spawn('mounts', ['unshare', '--mount', 'sh', '-c', 'echo ready && exec sleep infinity'])
        holder.wait_until(lambda: 'ready' in holder.log)
        self._enter = ['nsenter', '--target', holder.pid, '--mount']
        self.path = Path(f'/proc/{holder.pid}/root{self._log_dir}')
        self._run('mount', '-o', 'loop', outer, self._images)

        assert node.stop() == 0
        formatted = self._log_dir.rename(node.directory / 'formatted')
        self._log_dir.mkdir()
        self._run('mount', '-o', 'loop', self._create(self._images / 'disk', '512M', file_system), self._log_dir)
        self._run('cp', '-a', f'{formatted}/.', self._log_dir)
        self._run('sync', '-f', self._log_dir)
        node.command = [*self._enter, *node.command]
        node.start()

    def copy(self, name):
        self._run('cp', '--reflink=always', self._images / 'disk', self._images / name)

    def replace_with(self, name):
        self._run('umount', self._log_dir)
        self._run('mount', '-o', 'loop', self._images / name, self._log_dir)

    def _create(self, image, size, file_system, *options):
        self._run('truncate', '-s', size, image)
        self._run(f'mkfs.{file_system}', '-q', *options, image)
        return image

    def _run(self, *command):
        self._sandbox.run([*self._enter, *command], env={**os.environ, 'PATH': f'{os.environ["PATH"]}:/usr/sbin'})
