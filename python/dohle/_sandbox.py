"""Processes, ports and files that do not outlive the Python process, however it ends."""

from __future__ import annotations

import contextlib
import os
import secrets
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from subprocess import DEVNULL, PIPE
from typing import Any

from ._errors import CommandError, Error

HOST = '127.0.0.1'
TIMEOUT_S = 120.0
_REPORTED_LINES = 100

Command = Sequence[str | int | Path]

# Waits until its input ends, which the kernel ensures when Python dies. PR_SET_PDEATHSIG would remove no files, and fires as soon as the
# starting *thread* ends. The removal is retried because a killed process still completes its last system call.
_WATCHDOG = """
trap '' HUP INT TERM
read -r _
kill -KILL "-$1"
for _ in 1 2 3 4 5; do rm -rf "$2" && exit; chmod -R u+rwx "$2"; sleep 1; done
exit 1
"""

open_sandboxes: list[Sandbox] = []


class Sandbox:
    """Owns a temporary directory, ports and a process group until close() or the end of Python. Any thread may use it.

    It does not isolate its processes, and loses one that leaves the group: run servers in the foreground.
    """

    def __init__(self, timeout_s: float = TIMEOUT_S) -> None:
        self.timeout_s = timeout_s
        self.directory = Path(tempfile.gettempdir(), f'dohle-{secrets.token_hex(6)}')
        self._lock = threading.Lock()
        self._ports: list[socket.socket] = []
        self._processes: list[Process] = []
        self._children: list[subprocess.Popen[str]] = []
        # An idle leader keeps the group in existence. Children join it before they execute, so none is ever unknown to the watchdog.
        silent: dict[str, Any] = {'stdin': PIPE, 'stdout': DEVNULL, 'stderr': DEVNULL, 'bufsize': 0}
        self._leader = subprocess.Popen(['/bin/sh', '-c', 'read -r _'], process_group=0, **silent)
        self._watchdog = subprocess.Popen(
            ['/bin/sh', '-c', _WATCHDOG, 'watchdog', str(self._leader.pid), self.directory],
            env={'PATH': os.pathsep.join([os.defpath, *os.get_exec_path()])},
            start_new_session=True,
            **silent,
        )
        self.directory.mkdir(mode=0o700)
        open_sandboxes.append(self)

    def reserve_port(self, port: int = 0) -> int:
        """A loopback port for a server that sets SO_REUSEADDR, as nearly all do. It stays reserved while the server is down. 0 takes a free one."""
        # Linux never assigns a bound port to another socket, but lets a server name it as long as the holder does not listen.
        holder = socket.socket()
        self._ports.append(holder)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            holder.bind((HOST, port))
        except OSError as error:
            raise Error(
                f'Cannot listen on {HOST}:{port} ({error.strerror}): stop the program that has this port, or choose another'
            ) from None
        return int(holder.getsockname()[1])

    def run(self, command: Command, *, input: str = '', **options: Any) -> str:
        """Runs a command and returns its standard output, or raises CommandError. `options` are those of subprocess.Popen."""
        with self._popen(command, stdin=PIPE, stdout=PIPE, stderr=PIPE, **options) as child:
            try:
                output, errors = child.communicate(input, self.timeout_s)
            except subprocess.TimeoutExpired as timeout:
                printed = (timeout.stdout or b'') + (timeout.stderr or b'')
                raise Error(f'{timeout}\n{printed.decode(errors="replace")}') from None
            finally:
                child.kill()
        if child.returncode != 0:
            raise CommandError(child.returncode, child.args, output, errors)
        return output

    def spawn(self, name: str, command: Command, **options: Any) -> Process:
        """Starts a command in the background. `name` identifies its log, and `options` are those of subprocess.Popen."""
        process = Process(self, name, command, **options)
        process.start()
        return process

    def logs(self) -> list[tuple[str, str]]:
        """A title and the end of the log for each process that has written one."""
        return [
            (f'Log of {process}', '\n'.join(lines[-_REPORTED_LINES:]))
            for process in self._processes
            if (lines := process.log.splitlines())
        ]

    def close(self, error: BaseException | None = None) -> None:
        """Kills the processes, removes the directory and releases the ports. The logs are first added to `error` as notes."""
        with self._lock:
            if self not in open_sandboxes:
                return
            if isinstance(error, Exception):
                for title, text in self.logs():
                    error.add_note(f'\n{title}:\n{text}')
            open_sandboxes.remove(self)
            os.killpg(self._leader.pid, signal.SIGKILL)
            for child in self._children:
                child.kill()  # It may have left the group.
                child.wait()
            self._watchdog.communicate(b'\n')
            self._leader.communicate()  # Only now can the group's id be reused.
            for holder in self._ports:
                holder.close()
            if self.directory.exists():
                raise Error(f'{self.directory} could not be removed')

    def __enter__(self) -> Sandbox:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.close(error)

    def _require_open(self) -> None:
        if self not in open_sandboxes:
            raise Error('The sandbox is closed, or belongs to the parent of this process')

    def _popen(self, command: Command, env: Mapping[str, str] = os.environ, **options: Any) -> subprocess.Popen[str]:
        if isinstance(command, str):
            raise TypeError(f'A command is a list of arguments, not the string {command!r}')
        with self._lock:
            self._require_open()
            child = subprocess.Popen(
                [str(word) for word in command],
                process_group=self._leader.pid,
                env={**env, 'TMPDIR': str(self.directory)},
                encoding='utf-8',
                errors='replace',
                **options,
            )
            self._children.append(child)
            return child


def _disown_sandboxes() -> None:
    """A forked child must neither close its parent's sandboxes nor keep their watchdogs waiting."""
    for sandbox in open_sandboxes:
        sandbox._lock = threading.Lock()
        if sandbox._watchdog.stdin:
            sandbox._watchdog.stdin.close()
    open_sandboxes.clear()


os.register_at_fork(after_in_child=_disown_sandboxes)


class Process:
    """A background process that can be restarted. Each method returns when it has taken effect. Use it from one thread at a time."""

    def __init__(self, sandbox: Sandbox, name: str, command: Command, **options: Any) -> None:
        self.name = name
        self.command = command
        self.is_paused = False
        self._sandbox = sandbox
        self._options = options
        self._log_file = sandbox.directory / f'{name}-{secrets.token_hex(4)}.log'
        self._child: subprocess.Popen[str] | None = None
        sandbox._processes.append(self)

    def __repr__(self) -> str:
        if self.is_running:
            return f'{self.name} ({"paused" if self.is_paused else "running"})'
        return f'{self.name} (exit status {self._child.returncode})' if self._child else f'{self.name} (not started)'

    @property
    def is_running(self) -> bool:
        """Whether the process exists, paused or not."""
        return self._child is not None and self._child.poll() is None

    @property
    def pid(self) -> int:
        """Raises Error unless the process is running."""
        if not (self._child and self.is_running):
            raise Error(f'{self} is not running')
        return self._child.pid

    @property
    def log(self) -> str:
        """The standard output and error of all runs so far."""
        with contextlib.suppress(FileNotFoundError):
            return self._log_file.read_text(encoding='utf-8', errors='replace')
        return ''

    def start(self) -> None:
        """Raises Error if the process is running."""
        if self.is_running:
            raise Error(f'{self} has already been started')
        self._sandbox._require_open()
        with self._log_file.open('ab') as log:
            options: dict[str, Any] = {'stdin': DEVNULL, 'stdout': log, 'stderr': log, **self._options}
            self._child = self._sandbox._popen(self.command, **options)
        self.is_paused = False

    def stop(self) -> int:
        """Shuts the process down with SIGTERM, unless it has ended, and returns its exit status."""
        return self._end(signal.SIGTERM)

    def kill(self) -> int:
        """Ends the process with SIGKILL, unless it has ended, and returns its exit status."""
        return self._end(signal.SIGKILL)

    def pause(self) -> None:
        """Freezes the process with SIGSTOP. Its connections stay open, and get no responses."""
        pid = self.pid
        os.kill(pid, signal.SIGSTOP)
        os.waitid(os.P_PID, pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        self.is_paused = True

    def resume(self) -> None:
        """Lets a paused process continue."""
        os.kill(self.pid, signal.SIGCONT)
        self.is_paused = False

    def wait(self) -> int:
        """Waits for the process to end, and returns its exit status."""
        if not self._child:
            raise Error(f'{self} is not running')
        try:
            return self._child.wait(self._sandbox.timeout_s)
        except subprocess.TimeoutExpired:
            raise Error(f'{self.name} did not end within {self._sandbox.timeout_s:g} s') from None

    def wait_until(self, condition: Callable[[], object], *, watch: Sequence[Process] = ()) -> None:
        """Polls until `condition` is true and raises no OSError. Fails at once if this process or one in `watch` ends."""
        started = time.monotonic()
        while True:
            ended = [process for process in (self, *watch) if not process.is_running]
            try:
                if condition():
                    return
                cause = 'the condition is false'
            except OSError as error:
                cause = str(error)
            if ended:
                raise Error('\n'.join([f'{ended[0]} has ended:', *ended[0].log.splitlines()[-5:]]))
            elapsed_s = time.monotonic() - started
            if elapsed_s > self._sandbox.timeout_s:
                raise Error(f'Timed out after {self._sandbox.timeout_s:g} s of waiting for {self}: {cause}')
            time.sleep(min(0.001 + elapsed_s / 20, 0.1))

    def _end(self, how: signal.Signals) -> int:
        if self._child:
            if how != signal.SIGKILL:
                # Not afterwards: it could cancel the stop with which LeakSanitizer attaches at exit, which then hangs.
                self._child.send_signal(signal.SIGCONT)
            self._child.send_signal(how)
        self.is_paused = False
        return self.wait()
