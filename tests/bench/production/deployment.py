"""The clusters that all parts of the production suite share, and Kafka's warm-up."""

import dataclasses
import os
import pathlib
import time
from collections.abc import Callable, Sequence

from harness import cluster as clusters
from harness import machine, tls
from harness.cluster import SpreadCluster
from harness.suite import FULL, Suite
from harness.warm_up import Jvms, WarmUp

Result = dict[str, float]

PARTITIONS = 12
DEFAULT_SHARDS = 0  # half the cores
# Each cluster has a topic with the product's defaults, and one with the other product's flush.messages.
DEFAULT_TOPIC, OTHER_TOPIC = 'default', 'other'
SINGLE_RECORDS = {'connections': 32, 'partitions': PARTITIONS}
LARGE_BATCHES = {'connections': PARTITIONS, 'records': 128, 'bytes': 1000}
REPEAT_FOR_S = 90  # in each part, for runs that the host disturbed
# A cluster is suspended while another one is measured. That must not cause a controller election at the start of its own next run.
QUORUM_TIMEOUTS = ['controller.quorum.fetch.timeout.ms=1200000', 'controller.quorum.request.timeout.ms=1200000']


def produce(cluster: SpreadCluster, topic: str = DEFAULT_TOPIC, **options: float | str) -> Result:
    result: Result = cluster.load('produce', topic=topic, **options)
    return result


def measure(cluster: SpreadCluster, topic: str = DEFAULT_TOPIC, **options: float | str) -> Result:
    """As produce(), and then flushes the page cache. Adds `compiler_share`, and up to the end of the flush `flushed_seconds` and `machine_cpu_s`."""

    def run() -> Result:
        load = cluster.begin_load('produce', topic=topic, **options)
        busy_s = machine.busy_s()
        result: Result = load.finish()
        ended = time.monotonic()
        if FULL:
            os.sync()
        return dict(
            result,
            flushed_seconds=result['seconds'] + time.monotonic() - ended,
            machine_cpu_s=machine.busy_s() - busy_s - result['load_cpu_s'],
        )

    return Jvms(cluster.pids()).with_compiler_share(run)


def warm_up_round(kafka: SpreadCluster) -> Result:
    """Every plaintext load is in every round: a JVM discards compiled code when it first takes a new branch.

    The compiler counts calls and not bytes, so most batches have tiny records.
    """
    produce(kafka, OTHER_TOPIC, seconds=0.5, **SINGLE_RECORDS)
    produce(kafka, seconds=1, consume=1, **SINGLE_RECORDS)
    for topic in (DEFAULT_TOPIC, OTHER_TOPIC):
        produce(kafka, topic, seconds=0.5, **{**LARGE_BATCHES, 'bytes': 1})
    for topic, consume in ((DEFAULT_TOPIC, 0), (DEFAULT_TOPIC, 1), (OTHER_TOPIC, 0)):
        produce(kafka, topic, requests=3 * PARTITIONS, consume=consume, **LARGE_BATCHES)
    return produce(kafka, seconds=3, **SINGLE_RECORDS)


@dataclasses.dataclass(frozen=True)
class Variant:
    """A column of a table."""

    name: str
    cluster: SpreadCluster
    run: Callable[[], Result]


class Deployment:
    """Three nodes of Dohle, and in a full run three warm nodes of Kafka. Each node also has a TLS listener for clients."""

    def __init__(self, suite: Suite, directory: pathlib.Path) -> None:
        self.suite = suite
        self.directory = directory
        self.settings = [*tls.broker_settings(directory), *QUORUM_TIMEOUTS, 'group.initial.rebalance.delay.ms=0']
        self.kafka: SpreadCluster | None = None
        self.warm_up: WarmUp | None = None
        if suite.libs:
            kafka = self.kafka = self._start(clusters.kafka(suite.libs, kind=SpreadCluster), other_flush_messages=1)
            self.warm_up = suite.warm_up_by(lambda: warm_up_round(kafka))
        self.dohle = self.start_dohle('Dohle', DEFAULT_SHARDS)
        self.clusters = [self.dohle, *filter(None, [self.kafka])]

    def start_dohle(self, name: str, shards: int) -> SpreadCluster:
        return self._start(
            clusters.dohle(shards, name=name, kind=SpreadCluster, flushes=True), other_flush_messages=2**63 - 1
        )

    def _start(self, cluster: SpreadCluster, other_flush_messages: int) -> SpreadCluster:
        self.suite.nodes.append(cluster)
        cluster.add_tls_listeners(self.settings)
        cluster.start()
        cluster.create(DEFAULT_TOPIC, PARTITIONS)
        cluster.create(OTHER_TOPIC, PARTITIONS, [f'flush.messages={other_flush_messages}'])
        return cluster

    def warm_up_kafka(self, run: Callable[[SpreadCluster], Result]) -> None:
        """For a load that warm_up_round() does not cover."""
        if kafka := self.kafka:
            with self.suite.alone(kafka):
                self.suite.warm_up_by(lambda: run(kafka))

    def compare(self, variants: Sequence[Variant], pairs: int) -> dict[str, list[Result]]:
        """Results by name. The variants run forwards and backwards in turn."""
        results: dict[str, list[Result]] = {variant.name: [] for variant in variants}
        for pair in range(pairs):
            for variant in variants if pair % 2 == 0 else reversed(variants):
                results[variant.name].append(self.suite.left_alone(lambda _, run=variant.run: run(), variant.cluster))
        return results
