"""What .ci/run runs, and when each job may start. There is no I/O here."""

import dataclasses
import enum
import fnmatch
from collections.abc import Mapping, Sequence

# Every run has the lint, `make test`, the other tiers of `make test-all`, and these.
REQUIRED = [
    'cluster/production',
    'cluster/sanitized',
    'scenarios/mutants',
    'oracle/*',
    'crash/power',
    'crash/rot',
    'cluster/protocol',
    'cluster/transactions',
    'compat/java',
]
# The other tiers start in this order while there is time: those that detect lost records, those that have most often
# come with a change to the product, and the rest.
OPTIONAL = [
    'crash/*',
    'cluster/defaults',
    'compat/transactions',
    'cluster/power_cut',
    'cluster/disk',
    'cluster/network',
    'cluster/pause',
    'cluster/roll',
    'cluster/moves',
    'compat/security',
    'compat/backup',
    'compat/registry',
    'compat/rest_proxy',
    'compat/schema_validation',
    'compat/consumer_protocol',
    'compat/share_groups',
    'compat/connect_exactly_once',
    'compat/streams_library',
    'compat/connect_property',
    'compat/connect_positions',
    '*',
]
# Most tiers wait more than they compute, and take one slot. These can keep all cores busy.
CPU_BOUND = ['unit/modules', 'scenarios/*', 'cluster/sanitized']
CPU_BOUND_SLOTS = 3
# The slots of each lane. Only one command at a time can compile in build/release.
LANES = {'release': 1, 'background': 1, 'downloads': 1, 'tiers': 7}
# `make test` runs the marker `smoke`.
MARKERS = '(short or interop) and not other_shards'
REPORTS = 'build/release/reports'
TIER_LIST = 'build/ci/tiers.json'


class State(enum.Enum):
    WAITING = 'not run'
    RUNNING = 'running'
    PASSED = 'passed'
    FAILED = 'failed'
    STOPPED = 'stopped'
    # The machine lacks something that no package provides, such as root, for all tests of the tier.
    SKIPPED = 'skipped'


@dataclasses.dataclass(frozen=True)
class Tier:
    """An entry of `tests/run --list-tiers`. The tests of a folder that have the marker `alone` are a separate entry."""

    name: str
    is_alone: bool
    is_short: bool
    targets: Sequence[str]


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    command: Sequence[str]
    lane: str
    needs: Sequence[str] = ()
    slots: int = 1
    is_required: bool = True
    is_low_priority: bool = False

    @property
    def is_cpu_bound(self) -> bool:
        return self.is_low_priority or self.slots > 1


def make(*targets: str) -> list[str]:
    return ['make', '--no-print-directory', *targets]


FIRST_JOBS = [
    # All packages first: a later one could upgrade the system's headers, and everything would be compiled again.
    Job('packages', make('lint-packages', 'interop-packages'), 'release'),
    Job('build', make('build'), 'release', ['packages']),
    Job('test', make('test'), 'release', ['build']),
    Job(
        'collect',
        ['tests/run', '--collect-only', '-qq', '-m', MARKERS, f'--list-tiers={TIER_LIST}', 'tests'],
        'downloads',
        ['packages'],
    ),
    Job('jars', ['tools/dev/fetch_jars.sh'], 'downloads', ['packages']),
    Job(
        'build/tsan-node',
        ['tools/dev/build.py', '--preset', 'tsan-node', 'dohle_node'],
        'background',
        ['packages'],
        is_low_priority=True,
    ),
    Job('lint', make('lint'), 'background', ['packages'], is_low_priority=True),
]


def matches(name: str, patterns: Sequence[str]) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


def is_required(tier: Tier) -> bool:
    return tier.is_short or matches(tier.name, REQUIRED)


def priority(tier: Tier) -> tuple[bool, bool, int]:
    order = [*REQUIRED, '*'] if is_required(tier) else OPTIONAL
    rank = next(at for at, pattern in enumerate(order) if matches(tier.name, [pattern]))
    return not is_required(tier), tier.is_alone, rank


def tier_job(tier: Tier) -> Job:
    name = f'{tier.name}-alone' if tier.is_alone else tier.name
    markers = f'{MARKERS} and {"alone" if tier.is_alone else "not alone"}'
    junit = f'--junitxml={REPORTS}/ci/{name.replace("/", "-")}.xml'
    builds = [*tier.targets, *(['tsan-node'] if tier.name == 'cluster/sanitized' else [])]
    return Job(
        name,
        ['tests/run', '--verbose', '--no-build', junit, '-m', markers, f'tests/{tier.name}'],
        'tiers',
        ['jars', *(f'build/{target}' for target in builds)],
        LANES['tiers'] if tier.is_alone else CPU_BOUND_SLOTS if matches(tier.name, CPU_BOUND) else 1,
        is_required(tier),
    )


def later_jobs(tiers: Sequence[Tier]) -> list[Job]:
    """The tiers by priority, each after the builds that it needs."""
    jobs: dict[str, Job] = {}
    for tier in sorted(tiers, key=priority):
        for target in tier.targets:
            name, command = f'build/{target}', ['tools/dev/build.py', target]
            build = Job(name, command, 'release', ['build'], is_required=is_required(tier), is_low_priority=True)
            jobs.setdefault(name, build)
        job = tier_job(tier)
        jobs[job.name] = job
    # pytest fails for a required tier that was renamed, or whose markers keep it out of CI.
    missing = [pattern for pattern in REQUIRED if not any(matches(tier.name, [pattern]) for tier in tiers)]
    return [*(tier_job(Tier(name, False, False, [])) for name in missing), *jobs.values()]


def waiting_jobs(jobs: Sequence[Job], states: Mapping[str, State]) -> list[Job]:
    """Excludes those that can never start. A job must come after those that it needs."""
    lost: set[str] = set()
    for job in jobs:
        if states[job.name] in (State.FAILED, State.STOPPED) or lost.intersection(job.needs):
            lost.add(job.name)
    return [job for job in jobs if states[job.name] is State.WAITING and job.name not in lost]


def next_job(jobs: Sequence[Job], states: Mapping[str, State], has_time: bool) -> Job | None:
    """The job to start now. Optional jobs need `has_time`, and get only the CPU that the required ones leave."""
    running = [job for job in jobs if states[job.name] is State.RUNNING]
    waiting = waiting_jobs(jobs, states)
    is_busy = len(running) > 1 and any(job.is_required and job.is_cpu_bound for job in running)
    candidates = [job for job in waiting if job.is_required] or (waiting if has_time and not is_busy else [])
    ready = [job for job in candidates if all(states[name] is State.PASSED for name in job.needs)]
    for lane, slots in LANES.items():
        # No job overtakes one that is ready, which might otherwise never find enough free slots.
        first = next((job for job in ready if job.lane == lane), None)
        if first and first.slots + sum(job.slots for job in running if job.lane == lane) <= slots:
            return first
    return None
