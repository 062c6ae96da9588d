"""Latency against offered load in an open loop: of Produce, and from producer to consumer, in plaintext and with TLS."""

import functools
import json
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Mapping

from deployment import SINGLE_RECORDS, Deployment, Result, Variant, measure, produce
from harness import open_loop
from harness.cluster import SpreadCluster
from harness.suite import FEW_PAIRS, FULL, RESULTS, Suite
from harness.warm_up import COMPILER_ROW

# By offered load, and then by product.
Curves = dict[int, dict[str, list[Result]]]

RATES = [500 * 2**step for step in range(10)] if FULL else [500, 1000]
ALWAYS_REPORTED = RATES[:2]  # the manual shows the second
RUN_S = 3 if FULL else 0.3
MIN_REQUESTS = 3000 if FULL else 0  # so that three are above the p99.9
SETTLE_S = 0.3 if FULL else 0.05
KINDS = {'Produce': '', 'End to end': 'end_to_end_'}
PERCENTILES = {'p50': 'p50_us', 'p99': 'p99_us', 'p99.9': 'p999_us'}
PLOTTER = pathlib.Path(__file__).with_name('plot.py')
# Debian's matplotlib is installed for the system's interpreter, which may not be the one that runs the suite.
INTERPRETERS = [sys.executable, '/usr/bin/python3']


def load_of(cluster: SpreadCluster, transport: str) -> dict[str, float | str]:
    listener: dict[str, float | str] = {'broker': cluster.tls_bootstrap, 'tls': 1} if transport == 'TLS' else {}
    return {**SINGLE_RECORDS, 'in_flight': 5, 'consume': 1, **listener}


def measure_curves(deployment: Deployment, transport: str) -> tuple[Curves, dict[str, float]]:
    def measure_rate(rate: int, names: list[str]) -> dict[str, list[Result]]:
        run = functools.partial(measure, rate=rate, seconds=max(RUN_S, MIN_REQUESTS / rate), settle=SETTLE_S)
        return deployment.compare(
            [
                Variant(cluster.name, cluster, functools.partial(run, cluster, **load_of(cluster, transport)))
                for cluster in deployment.clusters
                if cluster.name in names
            ],
            FEW_PAIRS,
        )

    def warm_up_round(kafka: SpreadCluster) -> Result:
        """At a low rate, fetches wait and are woken; at full speed they rarely do."""
        produce(kafka, seconds=1, rate=RATES[0], **load_of(kafka, transport))
        return produce(kafka, seconds=2, **load_of(kafka, transport))

    deployment.warm_up_kafka(warm_up_round)
    return open_loop.sweep(RATES, [cluster.name for cluster in deployment.clusters], measure_rate)


def add_table(suite: Suite, transport: str, names: list[str], curves: Curves, highest: Mapping[str, float]) -> None:
    table = suite.table(
        f'{transport}: requests of one record of 100 bytes at a fixed rate, with a consumer for each partition', names
    )
    for rate in sorted({*curves, *ALWAYS_REPORTED}):
        runs = curves.get(rate, {})
        for kind, prefix in KINDS.items():
            for percentile, key in PERCENTILES.items():
                table.row(
                    f'{rate:,}/s: {kind} {percentile}, µs',
                    {name: [run[prefix + key] for run in of] for name, of in runs.items()},
                )
        table.row(
            f'{rate:,}/s: broker CPU, µs/request',
            {name: [run['cpu_s'] / run['requests'] * 1e6 for run in of] for name, of in runs.items()},
        )
        table.row(
            f'{rate:,}/s: {COMPILER_ROW}',
            {name: [run['compiler_share'] * 100 for run in of] for name, of in runs.items()},
            1,
        )
    table.row('highest rate achieved, requests/s', {name: [rate] for name, rate in highest.items()})


def panel(title: str, prefix: str, names: list[str], curves: Curves) -> dict[str, object]:
    """As plot.py reads it."""

    def points(name: str, key: str) -> list[tuple[int, float]]:
        return [
            (rate, statistics.median(run[prefix + key] for run in runs[name]) / 1000)
            for rate, runs in curves.items()
            if name in runs
        ]

    return {
        'title': title,
        'lines': {name: {percentile: points(name, key) for percentile, key in PERCENTILES.items()} for name in names},
    }


def plot(suite: Suite, names: list[str], by_transport: Mapping[str, Curves]) -> None:
    panels = [
        [
            panel(f'{kind}, {transport if transport == "TLS" else transport.lower()}', prefix, names, curves)
            for kind, prefix in KINDS.items()
        ]
        for transport, curves in by_transport.items()
    ]
    image, data = RESULTS / 'latency.svg', RESULTS / 'latency.plot'
    RESULTS.mkdir(parents=True, exist_ok=True)
    image.unlink(missing_ok=True)
    data.write_text(json.dumps(panels))
    for python in filter(lambda path: pathlib.Path(path).exists(), INTERPRETERS):
        if subprocess.run([python, '-c', 'import matplotlib'], stderr=subprocess.DEVNULL, check=False).returncode == 0:
            subprocess.run([python, PLOTTER, data, image], check=True)
            suite.say(f'\nThe plot is {image.name}.')
            return
    suite.say('\nThere is no plot, because matplotlib is not installed; `make bench` installs it.')


def run_part(deployment: Deployment) -> None:
    names = [cluster.name for cluster in deployment.clusters]
    by_transport = {}
    for transport in ('Plaintext', 'TLS'):
        by_transport[transport], highest = measure_curves(deployment, transport)
        add_table(deployment.suite, transport, names, by_transport[transport], highest)
    plot(deployment.suite, names, by_transport)
