"""Mixed load with seeded faults on the production deployment, for DOHLE_SOAK_SECONDS. Nothing may be lost, and resource usage must stay level.

A restart would hide a leak, so one broker, one controller and most services are never restarted, and those are measured.
"""

import collections
import os
import random
import re
import statistics
import time
from pathlib import Path

import dohle
import pytest
from deployment import AUTHORIZER, PREREQUISITES, production_deployment
from deployment.applications import (
    Archive,
    FileSink,
    JobQueue,
    Mirror,
    WordCount,
    compile_word_count,
    reassign,
    wait_for_progress,
)
from deployment.distance import Zones
from deployment.production import BROKER_SETTINGS
from deployment.traffic import NOTICES, ORDERS, Feed
from fixtures import ROOT, WAIT_S, eventually, eventually_equal
from fixtures.manual_nodes import restart
from fixtures.probes import demotions, metric

DURATION_S = int(os.environ.get('DOHLE_SOAK_SECONDS', '3600'))
SEED = int(os.environ.get('DOHLE_SEED', '1'))
MOVING = 'shop.moving'
# Relapses extend the probation of a demoted broker to this.
MAX_PROBATION_S = 600
# From the second quarter of the run to the last, a resource may grow by a quarter and by this much.
ALLOWANCE = {
    'resident KiB': 16 << 10,
    'resident KiB outside caches': 4 << 10,
    'descriptors': 10,
    'threads': 2,
    'disk KiB': 64 << 10,
    'KiB in all replicas': 1 << 10,
}
# These topics keep every record, so they count only towards their nodes' disks.
UNLIMITED_TOPICS = {ORDERS, NOTICES, MOVING, WordCount.INPUT, WordCount.OUTPUT, JobQueue.TOPIC, '__remote_log_metadata'}
# With the defaults, the internal logs would not roll within the run, and nothing could be removed from them.
METADATA_RETENTION = {
    'metadata.log.segment.ms': 60_000,
    'metadata.log.max.snapshot.interval.ms': 60_000,
    'metadata.max.retention.ms': 120_000,
}
INTERNAL_TOPICS = re.compile(r'__consumer_offsets|__transaction_state|__share_group_state|connect-.*|words-.*')
INTERNAL_RETENTION = 'segment.ms=60000,delete.retention.ms=60000'

pytestmark = [pytest.mark.builds('dohle_streams_library', 'dohle_volume'), pytest.mark.requires(*PREREQUISITES)]


class Faults:
    """Each fault is over when its method returns."""

    def __init__(self, production, zones, nodes, programs):
        self._production, self._cluster, self._zones = production, production.cluster, zones
        self._nodes, self._programs = nodes, programs
        self._random = random.Random(SEED)
        production.traffic.add(Feed(production.create_topic(MOVING, replica_assignment=[[0, 1]]), 2, 1))

    def __iter__(self):
        faults = [
            self.kill_node,
            self.restart_node,
            self.freeze_node,
            self.slow_disk,
            self.slow_link,
            self.kill_program,
            self.disconnect_store,
            self.move_partition,
            self.replace_topic,
        ]
        while True:
            yield from self._random.sample(faults, len(faults))

    def kill_node(self):
        node = self._random.choice(self._nodes)
        node.kill()
        self._production.traffic.wait_for_progress()
        node.start()

    def restart_node(self):
        restart(self._random.choice(self._nodes))

    def freeze_node(self):
        node = self._random.choice(self._cluster.nodes)
        node.pause()
        time.sleep(self._random.choice([5, 40]))  # shorter and longer than a session
        node.resume()

    def slow_disk(self):
        self._slow_down(self._zones.slow_disk)

    def slow_link(self):
        self._slow_down(self._zones.slow_link)

    def _slow_down(self, fault):
        broker, peer = self._random.sample(self._production.brokers, 2)
        with fault(broker):
            eventually(lambda: broker.id in demotions(peer))
            self._production.traffic.wait_for_progress()

    def kill_program(self):
        process = self._random.choice(self._programs).process
        assert process.is_running
        process.kill()
        process.start()

    def disconnect_store(self):
        proxy = self._production.network.proxy
        proxy.kill()
        time.sleep(20)  # two segments
        proxy.start()

    def move_partition(self):
        replicas = self._random.sample(range(3), 2)
        reassign(self._production, MOVING, replicas)
        eventually_equal(lambda: self._production.partitions(MOVING)[0].replicas, replicas)

    def replace_topic(self):
        topic = self._production.create_topic('temporary', 10)
        self._production.produce(topic, ['only'])
        assert self._production.values(topic) == ['only']
        self._production.delete_topic(topic)


def cached_kib(broker):
    """The tail cache and the cache of remote segments fill slowly up to their limits, which could hide a leak."""
    return int(metric(broker, 'dohle_buffer_bytes') + metric(broker, 'dohle_remote_cache_bytes')) >> 10


def usage_of(processes, cluster):
    """By process or topic, and by resource."""
    usage = collections.Counter()
    for process in processes:
        proc = Path(f'/proc/{process.pid}')
        usage[process.name, 'resident KiB'] = int(re.search(r'RssAnon:\s*(\d+)', (proc / 'status').read_text())[1])
        usage[process.name, 'descriptors'] = len(os.listdir(proc / 'fd'))
        usage[process.name, 'threads'] = len(os.listdir(proc / 'task'))
        if process in cluster.nodes[: cluster.brokers]:
            cached = cached_kib(process)
            usage[process.name, 'resident KiB outside caches'] = usage[process.name, 'resident KiB'] - cached
    for node in cluster.nodes:
        # du fails if a segment is deleted while it runs, but still prints the sizes.
        sizes = cluster.sandbox.run(['sh', '-c', 'cd "$0" && du -k --separate-dirs || true', node.directory])
        for size, path in re.findall(r'(?m)^(\d+)\t(.*)', sizes):
            partition = re.match(r'\./[^/]+/([^/]+)-\d+(\.\w+-\w+)?(/|$)', path)
            usage[node.name, 'disk KiB'] += int(size)
            usage[partition[1] if partition else 'other files', 'KiB in all replicas'] += int(size)
    return usage


def growing_resources(samples):
    quarter = len(samples) // 4
    assert quarter, 'the run is too short'
    for name, resource in sorted(set().union(*samples)):
        medians = [
            statistics.median_low(sample[name, resource] for sample in samples[at * quarter : (at + 1) * quarter])
            for at in range(4)
        ]
        print(f'{name}, {resource} by quarter: {medians}')
        if name not in UNLIMITED_TOPICS and medians[3] > medians[1] * 1.25 + ALLOWANCE[resource]:
            yield name, resource


def test_nothing_is_lost_and_usage_stays_level(tmp_path):
    word_count = compile_word_count(ROOT, dohle.binary().parent, tmp_path / 'word_count')
    # With this limit the tail cache takes 32 MiB, which the load fills in about 45 minutes.
    broker_settings = BROKER_SETTINGS | METADATA_RETENTION | {'memory.limit': 256 << 20}
    zones = Zones(tmp_path)
    with (
        production_deployment(
            zones=zones, broker_settings=broker_settings, controller_settings=METADATA_RETENTION
        ) as production,
        dohle.Broker(security='SASL_SSL', settings=AUTHORIZER) as target,
    ):
        cluster = production.cluster
        killed, lasting = (
            [WordCount(production, word_count), Mirror(production, target)],
            [FileSink(production), JobQueue(production)],
        )
        applications = [*killed, *lasting, Archive(production, [0, 1, 2])]
        measured = [
            cluster.nodes[0],
            cluster.nodes[3],
            production.console,
            *cluster.registries,
            *(program.process for program in lasting),
        ]
        console = production.log_in('admin')
        wait_for_progress(applications)
        for topic in filter(INTERNAL_TOPICS.fullmatch, cluster.run('topics', '--list').split()):
            cluster.run('configs', '--alter', '--topic', topic, '--add-config', INTERNAL_RETENTION)

        samples, started = [], time.monotonic()
        for fault in Faults(production, zones, [node for node in cluster.nodes if node not in measured], killed):
            eventually(lambda: not demotions(production.brokers[0]), wait_s=MAX_PROBATION_S + WAIT_S)
            cluster.wait_until_ready()
            production.traffic.wait_for_progress()
            wait_for_progress(applications)
            console.get('/topics')
            samples.append(usage_of(measured, cluster))
            if (elapsed_s := time.monotonic() - started) > DURATION_S:
                break
            print(f'{elapsed_s:.0f} s: {fault.__name__}')
            fault()

        with production.traffic.stopped():
            for application in applications:
                application.verify()
        print(
            f'{len(samples) - 1} faults, {sum(map(len, production.traffic.acknowledged.values()))} acknowledged records'
        )
    assert list(growing_resources(samples)) == []
