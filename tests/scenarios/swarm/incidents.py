"""The faults that a seed draws, each an incident with a time, a duration and a place.

The fault budget: copies of data are destroyed on one node only, the cluster's victim, and only where other nodes hold the data as well. An
incident that would exceed the budget is not drawn. So every acknowledged record of a topic without unclean elections has to survive.
"""

import dataclasses
import random
import re
from collections.abc import Callable

from . import damage
from .cluster import Cluster

# Shorter than any time-out; around the time-outs; longer than the bound of C17.
DURATIONS_S = ((0.1, 2.0), (2.0, 9.0), (13.0, 15.0))
DURATION_WEIGHTS = (3, 4, 3)


@dataclasses.dataclass(frozen=True)
class Incident:
    cluster: Cluster
    rng: random.Random
    node: int
    seconds: float
    at: float

    def between(self, low: float, high: float) -> float:
        return round(self.rng.uniform(low, high), 2)

    def directory(self) -> str:
        return self.rng.choice((self.cluster.metadata_dir, *self.cluster.log_dirs, self.cluster.log_dirs[-1]))


def kill(it: Incident) -> str | None:
    return f'kill on={it.node} down={it.seconds}'


def kill_two(it: Incident) -> str | None:
    if not it.cluster.replicated:
        return None
    first, second = it.rng.sample(it.cluster.brokers, 2)
    return f'kill on={first},{second} down={it.seconds},{it.seconds}'


def restart(it: Incident) -> str | None:
    return f'restart on={it.node} down={it.seconds}'


def pause(it: Incident) -> str | None:
    return f'pause on={it.node} for={it.seconds}'


def power(it: Incident) -> str | None:
    if it.cluster.durable:
        return f'power on={it.node} down={it.seconds}'
    # Without flushes, a power loss destroys a copy.
    return f'power on={it.cluster.victim} down={it.seconds}' if it.cluster.replicated else None


def blackout(it: Incident) -> str | None:
    """All nodes lose power, or without flushes their processes, at once. Any subset returns first."""
    downs = [it.seconds if it.rng.random() < 0.35 else it.between(0.05, min(it.seconds, 1.5)) for _ in it.cluster.nodes]
    return f'{"power" if it.cluster.durable else "kill"} on={",".join(map(str, it.cluster.nodes))} down={",".join(map(str, downs))}'


def isolate(it: Incident) -> str | None:
    return f'isolate on={it.node} for={it.seconds}'


def cut_link(it: Incident) -> str | None:
    others = [node for node in it.cluster.nodes if node != it.node]
    if not others:
        return None
    return (
        f'link on={it.node} peer={it.rng.choice(others)} direction={it.rng.choice(("in", "out", "both"))} '
        f'reset={it.rng.choice(("true", "false"))} for={it.seconds}'
    )


def slow_link(it: Incident) -> str | None:
    link = cut_link(it)
    return link and f'{link} by={it.between(0.5, 2.2)}'


def narrow_link(it: Incident) -> str | None:
    link = cut_link(it)
    return link and f'{link} rate={it.rng.choice((2000, 10_000, 50_000))}'


def flapping_link(it: Incident) -> str | None:
    """A slow link to a controller, which breaks again and again."""
    peers = [node for node in it.cluster.controllers if node != it.node]
    if not peers:
        return None
    return f'link on={it.node} peer={it.rng.choice(peers)} direction={it.rng.choice(("in", "out"))} reset=true by={it.between(0.5, 1.1)} for={it.seconds}'


def latency(it: Incident) -> str | None:
    return f'latency for={it.seconds}'


def late_requests(it: Incident) -> str | None:
    return f'hold api={it.rng.choice((0, 1, 10009, 8, 21, 24, 26, 27, 52, 53, 56, 62, 63, 68))} by={it.between(0.5, 6)} for={it.seconds}'


def broken_connections(it: Incident) -> str | None:
    return it.rng.choice(('reset', 'half_open'))


def client_churn(it: Incident) -> str | None:
    return f'churn kind={it.rng.choice(("member", "member", "member", "transactions"))}'


def full_disk(it: Incident) -> str | None:
    return f'full on={it.node} room=0..2000 for={it.seconds}{it.rng.choice(("", " hungry=1"))}'


def failed_disk(it: Incident) -> str | None:
    return f'failed on={it.node} path={it.directory()} mend=restart for={it.seconds}'


def io_errors(it: Incident) -> str | None:
    return f'eio on={it.node} path={it.directory()} mend=restart for={it.seconds}'


def slow_disk(it: Incident) -> str | None:
    return f'slow on={it.node} for={it.seconds}'


def hung_disk(it: Incident) -> str | None:
    return f'hang on={it.node} path={it.directory()} what={it.rng.choice(("sync", "sync", "all"))} for={it.seconds}'


def connection_leak(it: Incident) -> str | None:
    return f'leak on={it.node} for={it.seconds}'


def safe_stop(it: Incident) -> str | None:
    return f'safe_stop on={it.node} down={round(it.seconds + 4, 2)} for={it.seconds}' if it.cluster.replicated else None


def corrupt_disk(it: Incident) -> str | None:
    if not it.cluster.replicated or it.cluster.victim not in it.cluster.brokers:
        return None
    return f'rot on={it.cluster.victim} files=.log path={it.rng.choice(("/t-", "/t-", "/c-"))} where=covered|length'


def lost_files(it: Incident) -> str | None:
    if not it.cluster.replicated or it.cluster.victim not in it.cluster.brokers:
        return None
    return f'lose on={it.cluster.victim} path=/t- down={it.seconds}'


def replaced_disk(it: Incident) -> str | None:
    cluster = it.cluster
    directories = {cluster.metadata_dir, *cluster.log_dirs}
    if cluster.controllers == [cluster.victim]:
        directories.remove(cluster.metadata_dir)  # the only copy of the metadata
    if cluster.victim in cluster.brokers and not cluster.replicated:
        directories -= set(cluster.log_dirs)
    if not directories:
        return None
    chosen = sorted(directories) if it.rng.random() < 0.6 else [it.rng.choice(sorted(directories))]
    return f'replace on={cluster.victim} directories={",".join(chosen)} down={it.seconds}'


# The weight multiplies the seed's probability that a kind is enabled.
FAULTS: dict[str, tuple[float, Callable[[Incident], str | None]]] = {
    'kill': (1.5, kill),
    'kill_two': (1, kill_two),
    'restart': (1, restart),
    'pause': (1, pause),
    'power': (1, power),
    'blackout': (2, blackout),
    'isolate': (1, isolate),
    'cut_link': (1, cut_link),
    'slow_link': (1.5, slow_link),
    'narrow_link': (0.7, narrow_link),
    'flapping_link': (1, flapping_link),
    'latency': (0.5, latency),
    'late_requests': (0.7, late_requests),
    'broken_connections': (0.7, broken_connections),
    'client_churn': (2.5, client_churn),
    'full_disk': (1.3, full_disk),
    'failed_disk': (1, failed_disk),
    'io_errors': (0.5, io_errors),
    'slow_disk': (0.5, slow_disk),
    'hung_disk': (1.3, hung_disk),
    'connection_leak': (0.5, connection_leak),
    'safe_stop': (2, safe_stop),
    'corrupt_disk': (1.3, corrupt_disk),
    'lost_files': (1, lost_files),
    'replaced_disk': (2, replaced_disk),
    'damaged_files': (2, damage.damaged_files),
    'restored_disk': (1, damage.restored_disk),
}
REPEATING_FAULTS = ('flapping_link',)
DISK_FAULTS = ('full_disk', 'hung_disk', 'failed_disk', 'io_errors', 'corrupt_disk', 'lost_files', 'damaged_files')


def draw_incident(
    kind: str, cluster: Cluster, moments: list[float], rng: random.Random
) -> tuple[list[str], float] | None:
    """Fault lines and the time at which they are over. Incidents gather around a few moments, so that they overlap."""
    seconds = round(rng.uniform(*rng.choices(DURATIONS_S, DURATION_WEIGHTS)[0]), 2)
    at = round(rng.choice(moments) + rng.choice((0.3, 1.0, 4.0)) * rng.random(), 2)
    line = FAULTS[kind][1](Incident(cluster, rng, rng.choice(cluster.nodes), seconds, at))
    if line is None:
        return None
    if ' at=' in line:  # several faults, each at its own time
        lines = [f'fault {part}' if ' at=' in part else f'fault {part} at={at}' for part in line.split(';')]
        return lines, max(sum(map(float, re.findall(r' (?:at|down)=(\S+)', each))) for each in lines)
    lines = [f'fault {line} at={at}']
    elapsed = 0.0
    while kind in REPEATING_FAULTS and (elapsed := elapsed + rng.uniform(0.5, 6)) < seconds:
        lines.append(f'fault {line.replace(f"for={seconds}", f"for={seconds - elapsed:.2f}")} at={at + elapsed:.2f}')
    lasts = f'={seconds}' in line or f',{seconds}' in line
    return lines, at + (seconds if lasts else 2)
