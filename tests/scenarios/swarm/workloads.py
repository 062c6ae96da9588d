"""The workloads that a seed draws. Each returns scenario lines, or none where the cluster cannot run it.

Topic `t` always exists. A client that names a topic which was not drawn uses its other topics.
"""

import random
from collections.abc import Callable

from .cluster import Cluster

UNCLEAN_TOPIC = 'u'
COMPACT = 'cleanup.policy=compact internal.segment.bytes=1000 min.cleanable.dirty.ratio=0.01 file.delete.delay.ms=200'
KEYED = 'bytes=1..100 tombstones=0.3'


def base(_: Cluster, rng: random.Random) -> list[str]:
    return [
        f'topic t partitions={rng.randint(1, 3)} internal.segment.bytes={rng.choice((2000, 10000, 1000000))}',
        f'client producer topics=t acks=all idempotence={rng.choice(("true", "true", "false"))} rate=2..6',
    ]


def probe(cluster: Cluster, _: random.Random) -> list[str]:
    return [f'topic probe partitions={len(cluster.brokers)}', 'client probe topics=probe patience=700']


def reader(_: Cluster, rng: random.Random) -> list[str]:
    return [f'client reader topics=t pause=0.3..1 isolation={rng.choice(("committed", "uncommitted"))}']


def weak_acks(_: Cluster, rng: random.Random) -> list[str]:
    return [f'client producer topics=t acks={rng.choice(("0", "1", "1"))} rate=2..5']


def delete_records(_: Cluster, __: random.Random) -> list[str]:
    return ['client trimmer topics=t']


def recreation(_: Cluster, __: random.Random) -> list[str]:
    return ['client recreator topics=t']


def compaction(_: Cluster, rng: random.Random) -> list[str]:
    return [
        f'topic c partitions=1 {COMPACT} delete.retention.ms={rng.choice((100, 1000, 100000))}',
        f'client producer topics=c keys={rng.choice((8, 30))} {KEYED} rate=5..9',
    ]


def unclean(cluster: Cluster, rng: random.Random) -> list[str]:
    if not cluster.replicated:
        return []
    policy = (
        f'{COMPACT} delete.retention.ms={rng.choice((100, 1000))}'
        if rng.random() < 0.6
        else 'internal.segment.bytes=2000'
    )
    return [
        f'topic {UNCLEAN_TOPIC} partitions=1 unclean.leader.election.enable=true min.insync.replicas={rng.choice((1, 1, 2))} {policy}',
        f'client producer topics={UNCLEAN_TOPIC} idempotence=false keys=30 {KEYED} rate=5..9',
    ]


def transactions(_: Cluster, rng: random.Random) -> list[str]:
    shared = ' id=shared' if rng.random() < 0.2 else ''
    return [
        f'client transactions count={rng.randint(1, 2)} topics={rng.choice(("t", "t,c"))} keys=8 rate=0.7..2 timeout=2000..5000 late=true{shared}'
    ]


def classic_group(_: Cluster, rng: random.Random) -> list[str]:
    return [f'client member count={rng.randint(1, 2)} topics=t group=classic interval=5000']


def consumer_group(_: Cluster, rng: random.Random) -> list[str]:
    members = f'client member count={rng.randint(1, 3)} topics=t group=consumer protocol=consumer'
    return [members, 'fault churn every=1..4 kind=member'] if rng.random() < 0.6 else [members]


def share_group(_: Cluster, rng: random.Random) -> list[str]:
    lines = [
        f'client share count={rng.randint(1, 3)} topics=t,c,r,recreated',
        f'set share.coordinator.snapshot.update.records.per.snapshot={rng.choice((2, 10, 500))}',
        f'set share.coordinator.state.topic.prune.interval.ms={rng.choice((2000, 300000))}',
    ]
    if rng.random() < 0.3:
        lines += [
            'topic r partitions=1 internal.segment.bytes=1000 retention.ms=3000',
            'client producer topics=r rate=3..6',
        ]
    return [*lines, 'fault churn every=1..5 kind=share'] if rng.random() < 0.5 else lines


def sasl_and_acls(_: Cluster, rng: random.Random) -> list[str]:
    return [
        f'security {rng.choice(("PLAIN", "PLAIN", "SCRAM-SHA-256"))}',
        f'set connections.max.reauth.ms={rng.choice((0, 4000))}',
        'client intruder topics=t user=intruder',
    ]


def reassignment(cluster: Cluster, _: random.Random) -> list[str]:
    if not cluster.replicated:
        return []
    directories = f' directories={"|".join(cluster.log_dirs)}' if len(cluster.log_dirs) > 1 else ''
    return [f'client mover topics=t,c rate=0.3..1{directories}']


def balancer(cluster: Cluster, rng: random.Random) -> list[str]:
    if not cluster.replicated:
        return []
    return [
        'client balancer',
        'set balancer.interval.ms=500',
        f'set balancer.restart.wait.ms={rng.choice((0, 2000))}',
        f'set balancer.dead.broker.timeout.ms={rng.choice((1000, 4000, 1800000))}',
        f'set balancer.throttle.bytes.per.second={rng.choice((20000, 1000000))}',
    ]


def voter_changes(cluster: Cluster, _: random.Random) -> list[str]:
    return ['client voters rate=0.3..1 least=2'] if cluster.voters_can_change and set(cluster.roles) == {'bc'} else []


WORKLOADS: dict[str, tuple[float, Callable[[Cluster, random.Random], list[str]]]] = {
    'probe': (1, probe),
    'reader': (0.4, reader),
    'weak_acks': (0.4, weak_acks),
    'delete_records': (0.25, delete_records),
    'recreation': (0.45, recreation),
    'compaction': (0.4, compaction),
    'unclean': (0.25, unclean),
    'transactions': (0.35, transactions),
    'classic_group': (0.25, classic_group),
    'consumer_group': (0.35, consumer_group),
    'reassignment': (0.25, reassignment),
    'balancer': (0.2, balancer),
    'voter_changes': (0.15, voter_changes),
    'sasl_and_acls': (0.15, sasl_and_acls),
    'share': (0.25, share_group),
}
