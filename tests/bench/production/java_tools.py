"""Kafka's own performance tools as the clients, with their default settings."""

import functools
import re
import subprocess

from deployment import DEFAULT_TOPIC, PARTITIONS, Deployment, Result, Variant
from harness.broker import JAVA, LOAD_TIMEOUT_S
from harness.cluster import SpreadCluster
from harness.connect_worker import java_libs
from harness.suite import FEW_PAIRS, FULL

TOPIC = 'java'
RECORDS = 200_000 if FULL else 2000
RECORD_BYTES = 1000
ROUND_TRIPS = 2000 if FULL else 20
GIB = RECORDS * RECORD_BYTES / 2**30
# The heap of the tools' scripts. The locale decides their decimal separator.
JAVA_TOOL = [
    JAVA[0],
    '-Xmx512m',
    *(word for word in JAVA[1:] if not word.startswith('-Xm')),
    '-Duser.language=en',
    '-Duser.country=US',
    *([] if FULL else ['-XX:TieredStopAtLevel=1']),
]


def run_tool(
    libs: str, cluster: SpreadCluster, name: str, arguments: list[object], expected: str
) -> tuple[list[float], float]:
    """The groups of the regular expression `expected` in the tool's output, and the brokers' CPU seconds."""
    command = [
        *JAVA_TOOL,
        '-cp',
        f'{libs}/*',
        f'org.apache.kafka.tools.{name}',
        '--bootstrap-server',
        cluster.bootstrap,
        *map(str, arguments),
    ]
    before = cluster.cpu_s()[0]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=LOAD_TIMEOUT_S, check=False)
    if ran.returncode != 0 or not (match := re.search(expected, ran.stdout, re.MULTILINE)):
        raise SystemExit(f'{name} on {cluster.name} failed:\n{ran.stdout[-2000:]}{ran.stderr[-2000:]}')
    return [float(group) for group in match.groups()], cluster.cpu_s()[0] - before


def transfer(libs: str, cluster: SpreadCluster) -> Result:
    """The consumer continues at its group's offsets, so it reads exactly what the producer has just written."""
    both: list[object] = ['--topic', TOPIC, '--num-records', RECORDS]
    (records_per_s,), producer_cpu_s = run_tool(
        libs,
        cluster,
        'ProducerPerformance',
        [*both, '--record-size', RECORD_BYTES, '--throughput', -1, '--warmup-records', RECORDS // 4],
        rf'^{RECORDS} records sent, .*\n\d+ steady state records sent, ([\d.]+) records/sec',
    )
    # After the count: records/s, rebalance ms, fetch ms, and MiB/s without the rebalance.
    (consumer_mib_per_s,), consumer_cpu_s = run_tool(
        libs,
        cluster,
        'ConsumerPerformance',
        [*both, '--group', 'perf', '--timeout', 60_000],
        rf', {RECORDS}, [\d.]+, \d+, \d+, ([\d.]+), [\d.]+$',
    )
    return {
        'requests': RECORDS,
        'cpu_s': producer_cpu_s + consumer_cpu_s,
        'producer: MiB/s': records_per_s * RECORD_BYTES / 2**20,
        'producer: broker CPU, s/GiB': producer_cpu_s / GIB,
        'consumer: MiB/s': consumer_mib_per_s,
        'consumer: broker CPU, s/GiB': consumer_cpu_s / GIB,
    }


def round_trips(libs: str, cluster: SpreadCluster) -> Result:
    arguments: list[object] = [
        '--topic',
        DEFAULT_TOPIC,
        '--num-records',
        ROUND_TRIPS,
        '--producer-acks',
        'all',
        '--record-size',
        RECORD_BYTES,
    ]
    (mean_ms, p99_ms), _ = run_tool(
        libs, cluster, 'EndToEndLatency', arguments, r'^Avg latency: ([\d.]+) ms\n.* 99th = (\d+),'
    )
    return {'end-to-end latency: mean, ms': mean_ms, 'end-to-end latency: p99, whole ms': p99_ms}


def run_part(deployment: Deployment) -> None:
    suite = deployment.suite
    libs, reason = java_libs('tools')
    if not libs:
        suite.say(reason)
        return
    for cluster in deployment.clusters:
        cluster.create(TOPIC, PARTITIONS)
    deployment.warm_up_kafka(functools.partial(transfer, libs))
    table = suite.table(
        f"Kafka's tools with records of {RECORD_BYTES:,} bytes: {RECORDS:,} produced and consumed, and {ROUND_TRIPS:,} round trips",
        [cluster.name for cluster in deployment.clusters],
    )
    for run, gib in ((transfer, 3.5 * GIB), (round_trips, None)):
        suite.expect_writes(gib)
        results = deployment.compare(
            [Variant(cluster.name, cluster, functools.partial(run, libs, cluster)) for cluster in deployment.clusters],
            FEW_PAIRS,
        )
        for title in (key for key in results['Dohle'][0] if ':' in key):
            table.row(title, {name: [each[title] for each in runs] for name, runs in results.items()}, 1)
