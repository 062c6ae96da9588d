"""A producer that leaves a leader as soon as the metadata names another, so that its waits are the cluster's."""

import contextlib
import socket
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import wire
from network import BROKER_PORT, routed
from nodes import FOLLOWS, LEADS, SETUP_TIMEOUT_S, TOPIC, Node

METADATA_INTERVAL_S = 0.1
PAUSE_S = 0.05  # between records, and before a retry
CONNECT_TIMEOUT_S = 0.5
RECORD_BYTES = 100


class Commit(NamedTuple):
    """From the first attempt until the acknowledgement, or else until the probe stopped."""

    sent: float
    seconds: float
    is_acknowledged: bool = True


class Probe:
    def __init__(self, observer: Node, acks: int, record_bytes: int) -> None:
        self.observer = observer
        self.acks = acks
        self.record_bytes = record_bytes
        self.acknowledged: dict[int, list[int]] = {FOLLOWS: [], LEADS: []}  # offsets
        self.partitions = observer.metadata().partitions
        self.commits: dict[int, list[Commit]] = {FOLLOWS: [], LEADS: []}
        self.history: list[dict[int, wire.Partition]] = []  # one entry for each refresh of the metadata
        self.stopping = threading.Event()

    def follow_metadata(self) -> None:
        while not self.stopping.wait(METADATA_INTERVAL_S):
            self.partitions = self.observer.metadata().partitions or self.partitions
            self.history.append(self.partitions)

    def offsets(self, partition: int) -> Iterator[int]:
        """Writes a record for each item, with retries, until the probe stops."""
        request = wire.produce_request(TOPIC, partition, bytes(self.record_bytes), self.acks)

        def is_current() -> bool:
            return not self.stopping.is_set() and self.partitions[partition].leader == leader

        while not self.stopping.is_set():
            if (leader := self.partitions[partition].leader) >= 0:
                address = routed(leader), BROKER_PORT
                with contextlib.suppress(OSError), socket.create_connection(address, CONNECT_TIMEOUT_S) as connection:
                    while is_current():
                        yield wire.read_offset(wire.call(connection, request, is_current))
            if is_current():
                time.sleep(PAUSE_S)

    def produce(self, partition: int) -> None:
        sent, previous = time.monotonic(), -1
        for offset in self.offsets(partition):
            self.commits[partition].append(Commit(sent, time.monotonic() - sent))
            self.acknowledged[partition].append(offset)
            if offset <= previous and self.acks == -1:
                raise SystemExit(f'Partition {partition} lost records: it acknowledged {offset} after {previous}')
            time.sleep(PAUSE_S)
            sent, previous = time.monotonic(), offset
        self.commits[partition].append(Commit(sent, time.monotonic() - sent, is_acknowledged=False))


@contextlib.contextmanager
def probing(observer: Node, acks: int = -1, record_bytes: int = RECORD_BYTES) -> Iterator[Probe]:
    probe = Probe(observer, acks, record_bytes)
    with ThreadPoolExecutor() as threads:
        tasks = [
            threads.submit(probe.follow_metadata),
            *(threads.submit(probe.produce, each) for each in probe.commits),
        ]
        try:
            yield probe
        finally:
            probe.stopping.set()
    for task in tasks:
        task.result()


def fill(leader: Node, topic: str, records: int, record_bytes: int) -> None:
    """Writes to the topic's first partition without pauses."""
    request = wire.produce_request(topic, 0, bytes(record_bytes))
    deadline = time.monotonic() + SETUP_TIMEOUT_S
    with socket.create_connection((routed(leader.number), BROKER_PORT)) as connection:
        for _ in range(records):
            wire.read_offset(wire.call(connection, request, lambda: time.monotonic() < deadline))
