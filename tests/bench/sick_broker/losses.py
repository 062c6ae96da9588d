"""How many records that were acknowledged with acks=1 are lost to a fault during which no session expires."""

import contextlib
import subprocess
import time
from collections.abc import Callable, Iterator

from harness.suite import FULL
from network import Drop, Fault
from nodes import LEADS, Cluster
from probe import probing

FAULT_S = 6
WARM_UP_RECORDS = 40
RECORDS_AFTER_FAULT = 100 if FULL else 40
RECORD_BYTES = 2000
SLOW_FLUSH_S = 0.7
# Less than the probe writes.
NARROW_BYTES_PER_SECOND = 30_000

Disturbance = Callable[[Cluster], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def bad_link(cluster: Cluster, fault: Fault) -> Iterator[None]:
    cluster.network.apply(fault)
    yield
    cluster.network.apply(Fault())


@contextlib.contextmanager
def slow_disk(cluster: Cluster) -> Iterator[None]:
    cluster.sick.delay_flushes(SLOW_FLUSH_S)
    yield
    cluster.sick.delay_flushes(0)


@contextlib.contextmanager
def frozen_process(cluster: Cluster) -> Iterator[None]:
    cluster.sick.stand_still()
    yield
    cluster.sick.go_on()


@contextlib.contextmanager
def frozen_file_system(cluster: Cluster) -> Iterator[None]:
    subprocess.run(['fsfreeze', '--freeze', cluster.sick.data], check=True)
    try:
        yield
    finally:
        subprocess.run(['fsfreeze', '--unfreeze', cluster.sick.data], check=True)


DISTURBANCES: dict[str, Disturbance] = {
    'is cut off from its peers': lambda cluster: bad_link(cluster, Fault(cluster.sick.number, drop=Drop.PEERS)),
    'has a narrow link': lambda cluster: bad_link(
        cluster, Fault(cluster.sick.number, bytes_per_second=NARROW_BYTES_PER_SECOND)
    ),
    'has a slow disk': slow_disk,
    'is frozen': frozen_process,
    'has a frozen file system': frozen_file_system,
}


def count_lost(offsets: list[int]) -> int:
    """A record is lost if a later one of the same writer got its offset, or a lower one."""
    kept: list[int] = []
    for offset in offsets:
        while kept and kept[-1] >= offset:
            kept.pop()
        kept.append(offset)
    return len(offsets) - len(kept)


def lost_to(cluster: Cluster, disturbance: Disturbance) -> int:
    cluster.restore_roles()
    with probing(cluster.healthy, acks=1, record_bytes=RECORD_BYTES) as probe:
        offsets = probe.acknowledged[LEADS]
        cluster.wait_for('the warm-up', lambda: len(offsets) >= WARM_UP_RECORDS)
        with disturbance(cluster):
            time.sleep(FAULT_S)
        wanted = len(offsets) + RECORDS_AFTER_FAULT
        cluster.wait_for('records after the fault', lambda: len(offsets) >= wanted)
    return count_lost(offsets)


def observe(cluster: Cluster) -> dict[str, int]:
    """By disturbance. A restart in between ends the sick broker's probation."""
    lost = {}
    for title, disturbance in DISTURBANCES.items():
        lost[title] = lost_to(cluster, disturbance)
        cluster.sick.stop()
        cluster.sick.start()
    return lost
