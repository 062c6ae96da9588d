"""Seeds in which one broker is sick and nothing else fails, so that C29 can demand a quick recovery.

A power loss of all nodes may follow while the ISRs are small. Other seeds have only a disturbance for which no broker
may be demoted (C30).
"""

import random

from .cluster import Cluster

# Percentiles of the draw. The seeds of regressions.list are in neither, so they keep their own faults.
SICK = range(25, 40)
HARMLESS = range(40, 46)
BEGIN_S = 8
DURATION_S = 12
# They move replicas or voters, or leave less than the default time for a response.
CONFLICTS = ('reassignment', 'balancer', 'voter_changes', 'lag_time', 'probe', 'distance')


def faults(cluster: Cluster, sick: int, rng: random.Random) -> list[str]:
    def links(peers: list[int], arguments: str) -> list[str]:
        return [f'link peer={peer} {arguments}' for peer in peers if peer != sick]

    direction = rng.choice(('in', 'out', 'both'))
    return rng.choice(
        (
            [f'slow delay={rng.choice((0.2, 0.3))}'],
            [f'hang path={rng.choice(cluster.log_dirs)} what={rng.choice(("sync", "all"))}'],
            ['pause'],
            ['isolate'],
            links(cluster.brokers, f'direction={direction}'),
            links(cluster.nodes, f'direction={direction} by=0.2'),
        )
    )


def harmless_faults(cluster: Cluster, rng: random.Random) -> list[str]:
    nodes = ','.join(map(str, cluster.nodes))
    far = rng.choice(cluster.brokers)
    period_s = DURATION_S / len(cluster.brokers)
    pause_of_the_machine = [f'pause on={nodes} at={BEGIN_S} for={rng.uniform(0.3, 7):.2f}']
    slow_disks = [f'slow on={nodes} at={BEGIN_S} for={DURATION_S} delay={rng.choice((0.03, 0.1, 0.2))}']
    rolling_restart = [
        f'restart on={broker} at={BEGIN_S + turn * period_s} down={rng.uniform(0.05, 1):.2f}'
        for turn, broker in enumerate(rng.sample(cluster.brokers, len(cluster.brokers)))
    ]
    distant_broker = [
        f'link on={far} peer={peer} direction=both by=0.015 at={BEGIN_S} for={DURATION_S}'
        for peer in cluster.nodes
        if peer != far
    ]
    return rng.choice((pause_of_the_machine, slow_disks, rolling_restart, distant_broker))


def steady_load(cluster: Cluster, rng: random.Random) -> list[str]:
    """With the default timeouts, so that they do not act before a demotion."""
    return [
        'set broker.session.timeout.ms=9000',
        'set log.dir.stall.timeout.ms=30000',
        f'topic steady partitions={len(cluster.brokers)} min.insync.replicas={rng.choice((1, 2))}',
        'client producer topics=steady acks=all linger=0 rate=20 patience=25000',
        f'topic early partitions={len(cluster.brokers)}',
        'client producer topics=early acks=1 linger=0 rate=10',
    ]


def draw(cluster: Cluster, rng: random.Random) -> dict[str, list[str]]:
    """The features that replace the seed's incidents; none for most seeds."""
    percentile = int(100 * rng.random())
    if percentile not in (*SICK, *HARMLESS) or len(cluster.brokers) < 3 or not cluster.durable:
        return {}
    if percentile in HARMLESS:
        return {'harmless': [*steady_load(cluster, rng), *(f'fault {line}' for line in harmless_faults(cluster, rng))]}
    sick, healthy = rng.sample(cluster.brokers, 2)
    features = {
        'sick_broker': [
            *steady_load(cluster, rng),
            f'client isr_watch topics=steady from={healthy}',
            *(f'fault {line} on={sick} at={BEGIN_S} for={DURATION_S}' for line in faults(cluster, sick, rng)),
        ]
    }
    if rng.random() < 0.4:
        nodes = ','.join(map(str, cluster.nodes))
        downs = ','.join(f'{rng.uniform(0.1, 3):.2f}' for _ in cluster.nodes)
        features['blackout:0'] = [f'fault power on={nodes} down={downs} at={BEGIN_S + rng.uniform(0.5, 11):.2f}']
    return features
