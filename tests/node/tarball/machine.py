"""The tarball in a root file system that has only BusyBox: no C library, no loader and no ps."""

import os
import shlex
import shutil
import signal

from fixtures.probes import outcome_of

# The shell is process 1, and collects the daemons that end.
BOOT = """ip link set lo up && mount -t proc proc proc && mount --bind /dev dev &&
          exec chroot . /bin/sh -c 'echo ready; while :; do /bin/sleep 1; done' """


class Machine:
    """In its own namespaces the default ports are free, and kafka-server-stop.sh sees no other node."""

    def __init__(self, sandbox, unpacked):
        self._sandbox, self._home = sandbox, f'/opt/with space/{unpacked.name}'
        self.root = sandbox.directory / 'root'
        for directory in ('bin', 'dev', 'etc', 'opt/with space', 'proc', 'tmp'):
            (self.root / directory).mkdir(parents=True)
        sandbox.run(['cp', '--archive', '--link', unpacked, self.root / 'opt/with space'])
        shutil.copy(shutil.which('busybox'), self.root / 'bin')
        sandbox.run(['chroot', self.root, '/bin/busybox', '--install', '-s', '/bin'])
        (self.root / 'bin/ps').unlink()
        nohup = self.root / 'bin/nohup'  # POSIX has it, but Debian builds BusyBox without it.
        nohup.unlink(missing_ok=True)
        nohup.write_text('#!/bin/sh\ntrap "" HUP\nexec "$@"\n')
        nohup.chmod(0o755)
        (self.root / 'etc/hosts').write_text('127.0.0.1 localhost\n')

        self._unshare = sandbox.spawn(
            'machine',
            ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', 'sh', '-c', BOOT],
            cwd=self.root,
        )
        self._unshare.wait_until(lambda: 'ready' in self._unshare.log.split())
        self._init = int(sandbox.run(['pgrep', '--parent', self._unshare.pid]))

    def run(self, script):
        """Runs shell commands in the tarball's directory."""
        return self._sandbox.run(
            [
                'nsenter',
                '--target',
                self._init,
                '--net',
                '--mount',
                '--pid',
                'chroot',
                self.root,
                '/bin/env',
                '-i',
                'PATH=/bin',
                'sh',
                '-ec',
                f'cd {shlex.quote(self._home)}; {script}',
            ]
        )

    def get(self, url):
        """The body of a response from inside the machine. Empty if the request fails."""
        return outcome_of(
            self._sandbox.run,
            ['nsenter', '--target', self._init, '--net', 'curl', '-sf', '--compressed', '--noproxy', '*', url],
        )[1]

    def count_processes(self):
        return len(self.run('pidof dohle || true').split())

    def close(self):
        """Returns when all its processes have ended."""
        os.kill(self._init, signal.SIGKILL)
        self._unshare.wait()
