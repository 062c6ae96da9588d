#!/usr/bin/env python3
"""Counts what runs often, for cmake/dohle.profdata: see docs/decisions/007-profile.md.

    tools/dev/profile.py [--no-build]

Builds the node and the simulator with counters (build/profile), puts loads on one and seeds through the other, and merges what they counted.
Which functions and branches are hot hardly depends on the machine. Needs llvm-22 and libclang-rt-22-dev beside what builds Dohle.
"""
import argparse
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / 'build' / 'profile'
COUNTED = BUILD / 'counted'
INTO = ROOT / 'cmake' / 'dohle.profdata'
MERGE = 'llvm-profdata-22'
os.environ.update(DOHLE=str(BUILD / 'dohle-node'), LLVM_PROFILE_FILE=str(COUNTED / '%m-%p.profraw'))
sys.path.insert(0, str(ROOT / 'tests' / 'bench'))
from harness import broker, cluster  # noqa: E402: it reads DOHLE

import profile_age  # noqa: E402

LARGE = {'records': 128, 'bytes': 1000}
SMALL = {'records': 145, 'bytes': 100}
MANY = 100
KEYED_PARTITIONS = 288
SEEDS = {'speed/speed': 2, 'plain': 4, 'groups': 2, 'kill': 2, 'power': 2, 'topics': 2, 'storm': 2, 'groups_young': 2, 'transactions': 2, 'compaction': 2,
         'trim': 1, 'recovery': 1, 'cluster_kill': 2, 'cluster_moves': 1, 'cluster_transactions': 1, 'cluster_compaction': 1,
         'cluster_tiered': 1, 'shares': 2}
# Functions that ran less often are left out, which halves the profile.
HOT_COUNT = 1000
# The loads above cover the node, so a function of these namespaces that never ran is cold, and is compiled as such. Elsewhere it only was not measured.
# The broker-only program cannot validate schemas.
COVERED = re.compile(r'_ZZ?NK?5dohle(6broker(?!16SchemaValidation)|8metadata|4raft|11coordinator|11replication|7storage)')


def build():
    subprocess.run(['cmake', '--preset', 'release', '-B', str(BUILD), '-DDOHLE_PROFILE=make'], cwd=ROOT, check=True)
    subprocess.run(['ninja', '-C', str(BUILD), 'dohle_node', 'dohle_sim', 'dohle_load'], check=True)


def produce(node):
    for connections in (1, 32, MANY):
        node.create(f'small-{connections}', connections)
        node.load('produce', topic=f'small-{connections}', connections=connections, requests=40_000)
    node.create('synced', MANY, flush__messages=1)
    node.load('produce', topic='synced', connections=32, partitions=MANY, requests=20_000)
    for codec in ('none', 'lz4', 'zstd', 'snappy', 'gzip'):
        node.create(codec)
        node.load('produce', topic=codec, codec=codec, requests=2_000, **SMALL)
        node.load('produce', topic=codec, codec=codec, requests=200, **LARGE)
    node.create('once')
    node.load('produce', topic='once', idempotent=1, in_flight=5, requests=5_000, **SMALL)


def consume(node):
    node.load('fetch', topic='none', connections=4, once=1, seconds=60)
    node.create('tail')
    node.load('tail', topic='tail', readers=4, rate=2_000, seconds=3)
    node.create('quiet', MANY)
    node.load('idle', topic='quiet', connections=10, partitions=MANY, seconds=2)
    node.load('join', group='joins', members=MANY)
    node.load('commit', group='commits-', groups=20, topic=f'small-{MANY}', partitions=16, rate=2_000, seconds=3)


def transact(node):
    node.create('transacted', 4)
    node.load('transact', topic='transacted', partitions=4, records=100, producers=4, seconds=3)


def replicate(shards):
    """Three nodes as they run in production: each leads a third of the partitions, and flushes before it acknowledges."""
    nodes = cluster.dohle(shards, kind=cluster.SpreadCluster, flushes=True)
    try:
        nodes.start()
        nodes.create('flushed', 12)
        nodes.create('cached', 12, [f'flush.messages={2**63 - 1}'])
        for topic, consume in (('flushed', 0), ('flushed', 1), ('cached', 0)):
            nodes.load('produce', topic=topic, consume=consume, connections=32, partitions=12, requests=30_000)
            nodes.load('produce', topic=topic, consume=consume, connections=12, requests=600, **LARGE)
        nodes.create('keyed', KEYED_PARTITIONS)
        for rate, in_flight in ((0, 1), (100, 5)):
            nodes.load('keyed', topic='keyed', partitions=KEYED_PARTITIONS, width=16, seconds=15, rate=rate, in_flight=in_flight)
        for member in nodes.members:
            member.stop()
    finally:
        nodes.remove()


def serve():
    node = broker.dohle(settings=['transaction.state.log.replication.factor=1', 'transaction.state.log.min.isr=1'])
    try:
        node.start_until_accepted('first')
        produce(node)
        consume(node)
        transact(node)
        node.stop()
        node.start_until_accepted('first')
        node.stop()
    finally:
        node.remove()


def simulate():
    for scenario, seeds in SEEDS.items():
        for seed in range(1, seeds + 1):
            subprocess.run([str(BUILD / 'dohle_sim'), str(ROOT / 'tests' / 'scenarios' / f'{scenario}.txt'), '--seed', str(seed)], check=True,
                           stdout=subprocess.DEVNULL)


def is_kept(record):
    """Of a function in the text form of a profile: its name, hash, number of counters and the counters, with comments between them."""
    values = [line for line in record.splitlines() if not line.startswith(('#', ':'))]
    if len(values) < 3:
        return True
    highest = max(map(int, values[3:3 + int(values[2])]))
    return highest >= HOT_COUNT or (highest == 0 and COVERED.search(values[0]))


def merge():
    everything, kept = COUNTED / 'everything.txt', COUNTED / 'kept.txt'
    subprocess.run([MERGE, 'merge', '--text', '-o', str(everything), *map(str, COUNTED.glob('*.profraw'))], check=True)
    # Local functions are named FOLDER/FILE;FUNCTION while they are counted, and are looked up without the folder.
    first, *records = re.sub(r'^\S*/(?=[^/\s]*;)', '', everything.read_text(), flags=re.MULTILINE).split('\n\n')
    kept.write_text('\n\n'.join([first, *filter(is_kept, records)]))
    subprocess.run([MERGE, 'merge', '-o', str(INTO), str(kept)], check=True)
    profile_age.record()


def main():
    parser = argparse.ArgumentParser(description='Counts what runs often.')
    parser.add_argument('--no-build', action='store_true', help='what is in build/profile is up to date')
    if not parser.parse_args().no_build:
        build()
    shutil.rmtree(COUNTED, ignore_errors=True)
    COUNTED.mkdir()
    serve()
    replicate(shards=1)
    replicate(shards=4)
    simulate()
    merge()
    print(f'{INTO}: {INTO.stat().st_size} bytes')


main()
