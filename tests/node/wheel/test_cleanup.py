"""Nothing outlives its owner, and nothing ends before it."""

import concurrent.futures
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time

import dohle
import pytest

OWNER = """
import dohle, os, signal, sys
signal.signal(signal.SIGINT, signal.default_int_handler)
cluster = dohle.Cluster(2).start()
cluster.nodes[0].pause()
cluster.sandbox.spawn('parent', ['sh', '-c', 'trap "" HUP TERM; tail -f /dev/null "$0" & wait', cluster.nodes[0].config_file])
if os.fork():  # The child survives, as a worker of multiprocessing does.
    print('ready', flush=True)
sys.stdin.read()
"""


def leftovers(temporary):
    """The files of the sandboxes in a directory, and their processes."""
    found = list(temporary.iterdir())
    for process in pathlib.Path('/proc').glob('[0-9]*'):
        with contextlib.suppress(OSError):
            if bytes(temporary / 'dohle-') in (process / 'cmdline').read_bytes():
                found.append(process)
    return found


def assert_cleaned(temporary):
    deadline = time.monotonic() + 60
    while leftovers(temporary) and time.monotonic() < deadline:
        time.sleep(0.02)
    assert not leftovers(temporary)


@pytest.mark.parametrize(
    ('send', 'how'), [(os.kill, signal.SIGKILL), (os.killpg, signal.SIGKILL), (os.killpg, signal.SIGINT)]
)
def test_a_killed_owner_leaves_nothing(send, how, temporary):
    with subprocess.Popen(
        [sys.executable, '-c', OWNER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
    ) as owner:
        assert owner.stdout.readline() == b'ready\n'
        assert len(leftovers(temporary)) >= 5
        send(owner.pid, how)
        assert_cleaned(temporary)


@pytest.mark.parametrize('launches', range(1, 7))
def test_an_owner_killed_at_any_step_of_the_start_leaves_nothing(launches, temporary):
    program = f"""
import dohle, itertools, os, sys
count = itertools.count()
sys.addaudithook(lambda event, _: event == 'subprocess.Popen' and next(count) == {launches} and os.kill(os.getpid(), 9))
dohle.Cluster(2, registry=True).start()
"""
    assert subprocess.run([sys.executable, '-c', program]).returncode == -signal.SIGKILL
    assert_cleaned(temporary)


def test_brokers_outlive_the_threads_that_started_them(temporary):
    with concurrent.futures.ThreadPoolExecutor(6) as threads:
        brokers = list(threads.map(dohle.Broker.start, [dohle.Broker() for _ in range(6)]))
    for broker in brokers:
        assert broker.cluster_id in broker.run('cluster', 'cluster-id')
        broker.close()
    assert not leftovers(temporary)


def test_closing_leaks_no_descriptor_and_a_forked_child_closes_nothing():
    subprocess.run(
        [
            sys.executable,
            '-W',
            'error',
            '-c',
            """
import dohle, os, sys
before = os.listdir('/proc/self/fd')
with dohle.Broker() as broker:
    if not (child := os.fork()):
        sys.exit()
    os.waitpid(child, 0)
    broker.run('topics', '--list')
assert os.listdir('/proc/self/fd') == before
""",
        ],
        check=True,
    )


def test_the_ports_of_a_killed_node_stay_bound(dohle_broker):
    node = dohle_broker.nodes[0]
    node.kill()
    for address in node.addresses.values():
        with socket.socket() as other, pytest.raises(OSError, match='in use'):
            other.bind(('127.0.0.1', int(address.split(':')[1])))
    node.start()


def test_waits_time_out_and_a_closed_sandbox_starts_nothing():
    with dohle.Sandbox(timeout_s=0.05) as sandbox:
        process = sandbox.spawn('sleeper', ['sleep', 600])
        for wait in (process.wait, lambda: process.wait_until(bool), lambda: sandbox.run(['sleep', 600])):
            with pytest.raises(dohle.Error, match='0.05 s'):
                wait()
    assert not process.is_running
    with pytest.raises(dohle.Error, match='closed'):
        process.start()
