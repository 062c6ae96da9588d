"""Draws the text of a scenario from a seed.

Every feature has a random stream of its own, so switching one off leaves what the others drew unchanged.
"""

import dataclasses
import math
import random
import re
from collections.abc import Callable, Collection

from . import incidents, listeners, releases, sickness, tiering, workloads
from .cluster import (
    OPTIONAL_SETTINGS,
    PAGE_CACHE,
    Cluster,
    draw_cluster,
    draw_distance,
    draw_fetch_depths,
    draw_setting,
)

SHORTEST_LIFE_S = 10
SETTLE_S = 45
WRITES_RESUME_S = 12
FAULT_PROBABILITIES = (0.04, 0.1, 0.2)

# A node may report a disk's faults as errors. It may exit over a failed disk, but over a full one only when it cannot record a vote.
ALLOWED = {
    'full_disk': ['start_failed: .*(no space|is full)', 'fatal: .*quorum-state.tmp: no space'],
    'failed_disk': ['(fatal|start_failed): .*(injected|offline|no online log directory)'],
    'io_errors': ['(fatal|start_failed): .*(injected|offline|no online log directory)'],
    # A partition's files can vanish between the scan and the load. The next start finds them missing.
    'damaged_files': ['start_failed: ([^ ]*/[tc]-[0-9]+[^ ]*: )+no such file or directory'],
    # Queued slow operations can exceed the stall timeout, and the node then hands over as it does for a hung disk.
    'slow_disk': [
        '^log: error (storage: log directory [^ ]* has stalled|raft: stalled disk in|broker: Shard [0-9]+ is blocked)',
    ],
    'sick_broker': ['^log: error raft: stalled disk in'],
    'unclean': ['^log: error storage: .*/u-[0-9]+: the leader lacks the committed offsets'],
}


@dataclasses.dataclass(frozen=True)
class Plan:
    cluster: Cluster
    seconds: int
    base: list[str]
    features: dict[str, list[str]]  # scenario lines by label; an incident's label is KIND:N

    def text(self, without: Collection[str] = ()) -> str:
        """`without` holds labels, or kinds of incidents."""
        kept = {
            label: lines
            for label, lines in self.features.items()
            if label not in without and kind_of(label) not in without
        }
        kinds = {kind_of(label) for label in kept}
        adapt: Callable[[str], str] = tiering.enable if 'tiered' in kinds else str
        lines = [*self.cluster.lines(), f'seconds {self.seconds}', f'settle {SETTLE_S}', *map(adapt, self.base)]
        lines += [f'{adapt(line)}  # {label}' for label, feature in kept.items() for line in feature]
        lines += [f'check {" ".join(self.checks(kinds))}', self.budget(kinds)]
        if kinds & set(incidents.DISK_FAULTS):
            lines.append('allow ^log: error')
        lines += sorted({f'allow {pattern}' for kind in kinds for pattern in ALLOWED.get(kind, ())})
        return '\n'.join(lines) + '\n'

    def checks(self, kinds: set[str]) -> list[str]:
        checks = ['C1', 'C2', 'C3', 'C4', 'C5', 'C6', 'C7', 'C9', 'C12', 'C13', 'C14', 'C15', 'C16', 'C19']
        if self.cluster.replicated:
            checks += ['C11', 'C18', 'C22', 'C31']
        if 'probe' in kinds and 'voter_changes' not in kinds:  # C17 knows the initial voters only
            checks.append('C17')
        if {'probe', 'safe_stop'} <= kinds and 'voter_changes' not in kinds:
            checks.append('C23')
        if 'sick_broker' in kinds:
            checks.append('C29')
        if 'harmless' in kinds:
            checks.append('C30')
        if 'share' in kinds:
            checks.append('C21')
        if 'tiered' in kinds:
            checks.append('C26')
        if {'tiered', 'delete_records'} <= kinds:
            checks.append('C27')
        return checks

    def budget(self, kinds: set[str]) -> str:
        cluster = self.cluster
        return (
            f'budget brokers={",".join(map(str, cluster.brokers))} controllers={",".join(map(str, cluster.controllers))} '
            f'durable={int(cluster.durable)} unclean={workloads.UNCLEAN_TOPIC} resume={WRITES_RESUME_S} '
            f'transactional={"t" if "transactions" in kinds else ""}'
        )


def kind_of(label: str) -> str:
    return label.split(':')[0]


def drop_conflicts(cluster: Cluster, features: dict[str, list[str]]) -> None:
    """Leaves out the combinations that the simulator does not model."""

    def labels(kind: str) -> list[str]:
        return [label for label in features if kind_of(label) == kind]

    # Connections that a node has not accepted count as its descriptors, so it keeps up with one leaking client only.
    leaks = {features[label][0].split()[2]: label for label in reversed(labels('connection_leak'))}
    dropped = [label for label in labels('connection_leak') if label not in leaks.values()]
    # A restored marker of a clean stop would vouch for the metadata log that is kept, after a power loss has torn it.
    loses_power = any(
        re.match(rf'fault power on=(\d+,)*{cluster.victim}\b', line) for lines in features.values() for line in lines
    )
    if loses_power and cluster.victim in cluster.controllers and cluster.metadata_dir in cluster.log_dirs:
        dropped += labels('restored_disk')
    for label in dropped:
        del features[label]


def draw(seed: int) -> Plan:
    def stream(name: str) -> random.Random:
        return random.Random(f'{seed}/{name}')

    cluster = draw_cluster(stream('cluster'))
    features = {name: draw_setting(name, stream(name)) for name in OPTIONAL_SETTINGS}
    features['page_cache'] = [] if cluster.durable else [PAGE_CACHE]
    if cluster.voters_can_change and stream('auto_join').random() < 0.6:
        features['auto_join'] = ['set controller.quorum.auto.join.enable=true']
    for name, (probability, workload) in workloads.WORKLOADS.items():
        rng = stream(name)
        features[name] = workload(cluster, rng) if rng.random() < probability else []
    timing = stream('timing')
    moments = [timing.uniform(2, 11) for _ in range(timing.randint(1, 3))]
    end = 0.0
    for attempt in range(100):  # until there is a fault
        probability = timing.choice(FAULT_PROBABILITIES)
        for kind, (weight, _) in incidents.FAULTS.items():
            rng = stream(f'{kind}/{attempt}')
            for number in range(rng.choice((1, 1, 2, 3)) if rng.random() < probability * weight else 0):
                if incident := incidents.draw_incident(kind, cluster, moments, rng):
                    features[f'{kind}:{number}'] = incident[0]
                    end = max(end, incident[1])
        if end:
            break
    if any(kind_of(label) == 'replaced_disk' for label in features):
        features['voter_changes'] = []  # the victim could be one of only two voters, which exceeds the budget
    features['tiered'] = tiering.draw_settings(stream('tiered'))
    features['store_faults'], store_end = (
        tiering.draw_faults(moments, stream('store_faults')) if features['tiered'] else ([], 0.0)
    )
    if features['tiered'] and features['delete_records']:
        end = max(end, store_end) + tiering.DELETION_S
    features.update(listeners.draw_features(cluster, stream))
    seconds = max(SHORTEST_LIFE_S, math.ceil(end) + 1)
    features['fetch_depths'] = draw_fetch_depths(cluster, stream('fetch_depths'))
    features['distance'] = draw_distance(cluster, seconds, stream('distance'))
    if sick := sickness.draw(cluster, stream('sickness')):
        replaced = {*incidents.FAULTS, *sickness.CONFLICTS, 'store_faults'}
        features = {label: lines for label, lines in features.items() if kind_of(label) not in replaced} | sick
        deletion = tiering.DELETION_S if features['tiered'] and features['delete_records'] else 0
        seconds = sickness.BEGIN_S + sickness.DURATION_S + deletion + 4
    drop_conflicts(cluster, features)
    releases.add_release(cluster, features, stream('versions'))
    return Plan(
        cluster,
        seconds,
        workloads.base(cluster, stream('base')),
        {label: lines for label, lines in features.items() if lines},
    )
