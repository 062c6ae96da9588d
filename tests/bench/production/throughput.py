"""Closed loops of single records and of large batches: with each product's defaults, with both flushing, and with neither."""

import functools
import statistics
from collections.abc import Callable, Mapping, Sequence

from deployment import (
    DEFAULT_TOPIC,
    LARGE_BATCHES,
    OTHER_TOPIC,
    PARTITIONS,
    SINGLE_RECORDS,
    Deployment,
    Result,
    Variant,
    measure,
)
from harness import disk
from harness.cluster import IDS, SpreadCluster
from harness.suite import FULL, PAIRS, SECONDS, Mark
from harness.table import Table
from harness.warm_up import COMPILER_ROW

Runs = Mapping[str, Sequence[Result]]

BATCHES = 1600 if FULL else 120
BYTES = BATCHES * LARGE_BATCHES['records'] * LARGE_BATCHES['bytes']
DOHLE_UNFLUSHED, KAFKA_FLUSHING = 'Dohle, not flushing', 'Kafka, flushing'
ONE_SHARD, FOUR_SHARDS = 'Dohle, 1 shard', 'Dohle, 4 shards'
DISK_IS_DIRECT = {'direct I/O': True, 'page cache': False}
SMALL, BULK, TAILED = 'single records', 'large batches', 'large batches with consumers'
THROUGHPUT, BROKER_CPU, P99 = 'throughput', 'broker CPU', 'p99'
HALF = {BROKER_CPU: Mark(0.5), P99: Mark(0.5)}
# For each table: the variants in its two columns, and the targets by load.
TABLES: dict[str, tuple[str, str, dict[str, dict[str, Mark]]]] = {
    'Defaults: Dohle flushes before it acknowledges, and Kafka does not': (
        'Dohle',
        'Kafka',
        {
            SMALL: {BROKER_CPU: Mark(0.15), P99: Mark(0.3)},
            BULK: {THROUGHPUT: Mark(1.5, at_least=True), BROKER_CPU: Mark(0.3)},
        },
    ),
    'Both flush before they acknowledge': ('Dohle', KAFKA_FLUSHING, {}),
    'Neither flushes': (DOHLE_UNFLUSHED, 'Kafka', {SMALL: HALF, BULK: HALF}),
}


def variant(name: str, cluster: SpreadCluster, topic: str, load: Mapping[str, float]) -> Variant:
    return Variant(name, cluster, functools.partial(measure, cluster, topic, **load))


def with_defaults(deployment: Deployment, load: Mapping[str, float]) -> list[Variant]:
    return [variant(cluster.name, cluster, DEFAULT_TOPIC, load) for cluster in deployment.clusters]


def with_and_without_flushing(deployment: Deployment, load: Mapping[str, float]) -> list[Variant]:
    others = [
        variant(name, cluster, OTHER_TOPIC, load)
        for name, cluster in zip((DOHLE_UNFLUSHED, KAFKA_FLUSHING), deployment.clusters)
    ]
    return with_defaults(deployment, load) + others


def compare(deployment: Deployment, variants: Sequence[Variant]) -> Runs:
    if FULL:
        deployment.compare([each for each in variants if each.name not in DISK_IS_DIRECT], 1)  # discarded
    return deployment.compare(variants, PAIRS)


def measure_small(deployment: Deployment) -> Runs:
    load = {**SINGLE_RECORDS, 'seconds': SECONDS}
    sharded = [deployment.start_dohle(ONE_SHARD, 1), deployment.start_dohle(FOUR_SHARDS, 4)]
    variants = [variant(cluster.name, cluster, DEFAULT_TOPIC, load) for cluster in sharded]
    results = compare(deployment, [*variants, *with_and_without_flushing(deployment, load)])
    for cluster in sharded:
        cluster.remove()
        deployment.suite.nodes.remove(cluster)
    return results


def measure_bulk(deployment: Deployment) -> tuple[Runs, Runs]:
    """Without consumers, and with them."""
    load = {**LARGE_BATCHES, 'requests': BATCHES}
    floors = [
        Variant(
            name,
            deployment.dohle,
            functools.partial(disk.write_and_flush, deployment.directory, len(IDS), BYTES, is_direct),
        )
        for name, is_direct in DISK_IS_DIRECT.items()
    ]
    deployment.suite.expect_writes(1.2 * len(IDS) * BYTES / 2**30)
    results = (
        compare(deployment, [*floors, *with_and_without_flushing(deployment, load)]),
        compare(deployment, with_defaults(deployment, {**load, 'consume': 1})),
    )
    deployment.suite.expect_writes(None)
    return results


def mib_per_s(run: Result, seconds: str = 'seconds') -> float:
    return run['bytes'] / run[seconds] / 2**20


def add_rows(table: Table, load: str, runs: Runs, marks: Mapping[str, Mark]) -> None:
    def row(title: str, figure: Callable[[Result], float], digits: int = 0, target: str = '') -> None:
        table.row(
            f'{load}: {title}',
            {name: [figure(run) for run in of] for name, of in runs.items()},
            digits,
            [marks[target]] if target in marks else [],
        )

    if load == SMALL:
        unit, per, scale, digits = 'µs/request', 'requests', 1e6, 1
        row('requests/s', lambda run: run['requests'] / run['seconds'])
    else:
        unit, per, scale, digits = 's/GiB', 'bytes', 2**30, 2
        row('MiB/s', mib_per_s, target=THROUGHPUT)
        row('MiB/s until all is on disk', lambda run: mib_per_s(run, 'flushed_seconds'))
    row(f'broker CPU, {unit}', lambda run: run['cpu_s'] / run[per] * scale, digits, BROKER_CPU)
    row("broker CPU, the kernel's share, %", lambda run: run['system_s'] / run['cpu_s'] * 100)
    row(COMPILER_ROW, lambda run: run['compiler_share'] * 100, 1)
    row(f'machine CPU, {unit}', lambda run: run['machine_cpu_s'] / run[per] * scale, digits)
    row(f'load generator CPU, {unit}', lambda run: run['load_cpu_s'] / run[per] * scale, digits)
    row('p50, µs', lambda run: run['p50_us'])
    row('p99, µs', lambda run: run['p99_us'], target=P99)
    row('resident memory, MiB', lambda run: run['memory_mib'])


def run_part(deployment: Deployment) -> None:
    suite = deployment.suite
    small = measure_small(deployment)
    bulk, tailed = measure_bulk(deployment)
    suite.say(
        f'\nProduce to {PARTITIONS} partitions with acks=all. Single records have 100 bytes and come from {SINGLE_RECORDS["connections"]} connections; '
        f'large batches have 128 records of 1,000 bytes and come from {PARTITIONS}. CPU and memory are the sums over three brokers.'
    )
    for title, (ours, theirs, marks) in TABLES.items():
        table = suite.table(title, [cluster.name for cluster in deployment.clusters])
        has_defaults = (ours, theirs) == ('Dohle', 'Kafka')
        for load, runs in [(SMALL, small), (BULK, bulk)] + [(TAILED, tailed)] * has_defaults:
            add_rows(
                table,
                load,
                {column: runs[name] for column, name in (('Dohle', ours), ('Kafka', theirs)) if name in runs},
                marks.get(load, {}),
            )
        if not has_defaults:
            continue
        ratios = [
            many['cpu_s'] / many['requests'] / (few['cpu_s'] / few['requests'])
            for many, few in zip(small[FOUR_SHARDS], small[ONE_SHARD], strict=True)
        ]
        table.row(f'{SMALL}: broker CPU with four shards, over that with one', {'Dohle': ratios}, 2, [Mark(1.3, '')])
        if warm_up := deployment.warm_up:
            table.row(
                "Kafka's warm-up, s",
                {'Kafka': [warm_up.seconds]},
                notes={'Kafka': '(converged)' if warm_up.has_converged else '(DID NOT CONVERGE)'},
            )
    table = suite.table('The disk without a broker, in turn with the large batches', ['disk'])
    rates = {name: [mib_per_s(run) for run in bulk[name]] for name in DISK_IS_DIRECT}
    for name, figures in (*rates.items(), ('the faster', max(rates.values(), key=statistics.median))):
        table.row(f'MiB/s for each of {len(IDS)} writers, flushed: {name}', {'disk': figures})
