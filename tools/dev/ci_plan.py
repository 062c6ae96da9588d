"""The named lists of jobs that ci.py runs, and when each job may start. There is no I/O here."""

import dataclasses
import enum
import fnmatch
from collections.abc import Mapping, Sequence

# Every run of CI has the lint, `make test`, the tiers with the marker `short`, and these.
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
CI_MARKERS = '(short or interop) and not other_shards'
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


@dataclasses.dataclass(frozen=True)
class Plan:
    """A list of jobs. If it has `markers`, the job `collect` adds a job for each tier with such tests."""

    jobs: Sequence[Job]
    # An `or` must be in parentheses.
    markers: str = ''
    preset: str = 'release'
    # The tiers that are not required then run only until the time limit.
    has_time_limit: bool = False
    # For a part of the gate: its estimated duration on two cores, with empty caches.
    minutes: int = 0


def make(*targets: str) -> list[str]:
    return ['make', '--no-print-directory', *targets]


def build(preset: str, *arguments: str) -> list[str]:
    return ['tools/dev/build.py', *([] if preset == 'release' else ['--preset', preset]), *arguments]


def junit(name: str) -> str:
    return f'--junitxml={REPORTS}/ci/{name.replace("/", "-")}.xml'


def collect(markers: str, paths: Sequence[str] = ('tests',)) -> Job:
    command = ['tests/run', '--collect-only', '-qq', '-m', markers, f'--list-tiers={TIER_LIST}', *paths]
    return Job('collect', command, 'downloads', ['packages'])


JARS = Job('jars', ['tools/dev/fetch_jars.sh'], 'downloads', ['packages'])
BUILD_AND_TEST = [Job('build', make('build'), 'release', ['packages']), Job('test', make('test'), 'release', ['build'])]
CI_JOBS = [
    # All packages first: a later one could upgrade the system's headers, and everything would be compiled again.
    Job('packages', make('lint-packages', 'interop-packages'), 'release'),
    *BUILD_AND_TEST,
    collect(CI_MARKERS),
    JARS,
    Job('build/tsan-node', build('tsan-node', 'dohle_node'), 'background', ['packages'], is_low_priority=True),
    Job('lint', make('lint'), 'background', ['packages'], is_low_priority=True),
]
SHORT_MARKERS = 'short and not other_shards'
SHORT_JOBS = [Job('packages', make('test-packages'), 'release'), *BUILD_AND_TEST, collect(SHORT_MARKERS)]


def preparation(preset: str = 'release') -> list[Job]:
    return [
        Job('packages', make('interop-packages'), 'release'),
        # CMake runs again, because a package for the tests may have been installed since.
        Job('build', build(preset, '--configure', 'tier_programs'), 'release', ['packages']),
        JARS,
    ]


def is_preparation(job: Job) -> bool:
    """Later jobs depend on the files that it leaves, so a resumed run repeats it."""
    return job.name.partition('/')[0] in ('packages', 'build', 'collect', 'jars')


def marked(markers: str, *paths: str, preset: str = 'release', minutes: int = 0) -> Plan:
    """The tests with these markers, as one job for each tier."""
    return Plan([*preparation(preset), collect(markers, paths or ['tests'])], markers, preset, minutes=minutes)


def long_test(
    name: str, *arguments: str, variables: Sequence[str] = (), keyword: str = '', slots: int = LANES['tiers']
) -> Job:
    """One pytest process without a time limit, with four shards. By default, no other test runs beside it."""
    selection = f'{keyword} and not shards1' if keyword else 'not shards1'
    options = ['--verbose', '--capture=no', '--timeout=0', junit(name), '-k', selection]
    return Job(name, ['env', *variables, 'tests/run', *options, *arguments], 'tiers', ['build', 'jars'], slots)


def listed(*tests: Job, minutes: int = 0) -> Plan:
    return Plan([*preparation(), *tests], minutes=minutes)


def other_platform(name: str) -> Plan:
    """A tier that does its own build."""
    test = dataclasses.replace(long_test(name, '--no-build', f'tests/{name}'), needs=['packages'])
    return Plan([Job('packages', make('test-packages'), 'release'), test])


def folders(*names: str, variables: Sequence[str] = (), slots: int = 2) -> list[Job]:
    return [long_test(name, f'tests/{name}', variables=variables, slots=slots) for name in names]


def sanitized(preset: str, *paths: str, minutes: int = 0) -> Plan:
    return marked(f'{preset} and not long and not other_shards', *paths, preset=preset, minutes=minutes)


NODE_TIERS = [
    'tests/node',
    'tests/crash',
    'tests/cluster',
    *(f'tests/compat/{name}' for name in ('kcat', 'compaction', 'consumer_protocol', 'transactions')),
]
CRASH_TIERS = ['crash/kill', 'crash/power', 'cluster/kill']
# That of librdkafka's idempotent producer. Other tests of clusters send one request at a time.
DEFAULT_IN_FLIGHT = 'DOHLE_IN_FLIGHT=5'
TAKEOVER_TIERS = [
    'cluster/takeover',
    'cluster/takeover_secured',
    'cluster/tiered_takeover',
    'cluster/old_releases',
    'compat/takeover',
    'compat/takeover_transactions',
    'compat/takeover_shares',
]
ALL_CASES = '--script-argument=all'
KAFKA_JOBS = 4
# The builds whose stored data must open. A cluster upgrades node by node only from the last one.
RELEASES = {
    '4775288': '4775288',
    '9bcd7c80': '9bcd7c80',
    '1.0': 'cdfe87b4',
    '1.1': 'd5c2adf8',
    '1.2': 'bf68623c',
    '1.3': 'e7adb116',
}
*OLDER_RELEASES, LAST_RELEASE = RELEASES


def from_release(release: str, path: str) -> Job:
    return long_test(f'from/{release}', path, keyword=RELEASES[release])


# The parts of the release gate, in their order. docs/development/RELEASING.md has the basis of the estimates.
GATE = {
    'gate/ci': Plan(CI_JOBS, CI_MARKERS, minutes=100),
    'gate/packages': listed(*folders('node/package', 'node/tarball', 'node/wheel', 'node/image', slots=3), minutes=20),
    'gate/crash': listed(
        *folders(*CRASH_TIERS, variables=['DOHLE_CRASH_SECONDS=300', DEFAULT_IN_FLIGHT]),
        long_test('crash/long', '-m', 'long', 'tests/crash', slots=1),
        minutes=20,
    ),
    'gate/asan': sanitized('asan', *NODE_TIERS, minutes=55),
    'gate/tsan': sanitized('tsan', *NODE_TIERS, minutes=50),
    'gate/upgrade': listed(from_release(LAST_RELEASE, 'tests/upgrade'), minutes=35),
    'gate/stored-data': listed(
        *(from_release(release, 'tests/upgrade/test_upgrade.py') for release in OLDER_RELEASES), minutes=75
    ),
    'gate/takeover': listed(
        long_test('compat/takeover_releases', ALL_CASES, 'tests/compat/takeover_releases', slots=2),
        *folders(*TAKEOVER_TIERS),
        minutes=45,
    ),
    'gate/librdkafka': listed(long_test('compat/librdkafka', ALL_CASES, 'tests/compat/librdkafka'), minutes=25),
    'gate/kafka': listed(
        *(
            long_test(f'kafka/{n}', ALL_CASES, f'--script-argument=--part={n}/{KAFKA_JOBS}', 'tests/compat/kafka_tests')
            for n in range(1, KAFKA_JOBS + 1)
        ),
        minutes=100,
    ),
    'gate/soak': listed(
        long_test('soak/node', 'tests/soak/run', slots=1),
        long_test('soak/production', 'tests/soak/test_production.py', slots=1),
        minutes=70,
    ),
}
# .github/workflows/long.yml runs these every week, beside the fuzzer and long runs of the simulator.
SCHEDULED = {
    'extra': marked('(long or other_shards)'),
    'asan': sanitized('asan'),
    'tsan': sanitized('tsan'),
    'crash': listed(*folders(*CRASH_TIERS, variables=['DOHLE_CRASH_SECONDS=3600', DEFAULT_IN_FLIGHT])),
    'arm64': other_platform('arm64'),
    'distributions': other_platform('distributions'),
}
PLANS = {
    'short': Plan(SHORT_JOBS, SHORT_MARKERS),
    'ci': Plan(CI_JOBS, CI_MARKERS, has_time_limit=True),
    **SCHEDULED,
    'pods': listed(long_test('pods', 'tests/pods')),
    **GATE,
}


def matches(name: str, patterns: Sequence[str]) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


def is_required_in_ci(tier: Tier) -> bool:
    return tier.is_short or matches(tier.name, REQUIRED)


def priority(tier: Tier) -> tuple[bool, bool, int]:
    order = [*REQUIRED, '*'] if is_required_in_ci(tier) else OPTIONAL
    rank = next(at for at, pattern in enumerate(order) if matches(tier.name, [pattern]))
    return not is_required_in_ci(tier), tier.is_alone, rank


def tier_job(plan: Plan, tier: Tier) -> Job:
    name = f'{tier.name}-alone' if tier.is_alone else tier.name
    markers = f'{plan.markers} and {"alone" if tier.is_alone else "not alone"}'
    is_sanitized = plan.preset != 'release'
    options = [f'--preset={plan.preset}', '--timeout=7200'] if is_sanitized else []
    builds = [*tier.targets, *(['tsan-node'] if tier.name == 'cluster/sanitized' and plan.jobs is CI_JOBS else [])]
    slots = CPU_BOUND_SLOTS if is_sanitized or matches(tier.name, CPU_BOUND) else 1
    return Job(
        name,
        ['tests/run', '--verbose', '--no-build', *options, junit(name), '-m', markers, f'tests/{tier.name}'],
        'tiers',
        [*(['jars'] if JARS in plan.jobs else []), *(f'build/{target}' for target in builds)],
        LANES['tiers'] if tier.is_alone else slots,
        is_required_in_ci(tier) or not plan.has_time_limit,
    )


def later_jobs(plan: Plan, tiers: Sequence[Tier]) -> list[Job]:
    """The tiers by priority, each after the builds that it needs."""
    jobs: dict[str, Job] = {}
    for tier in sorted(tiers, key=priority):
        job = tier_job(plan, tier)
        for target in tier.targets:
            name, command = f'build/{target}', build(plan.preset, target)
            jobs.setdefault(
                name, Job(name, command, 'release', ['build'], is_required=job.is_required, is_low_priority=True)
            )
        jobs[job.name] = job
    # pytest fails for a required tier that was renamed, or whose markers keep it out of CI.
    required = REQUIRED if plan.jobs is CI_JOBS else []
    missing = [pattern for pattern in required if not any(matches(tier.name, [pattern]) for tier in tiers)]
    return [*(tier_job(plan, Tier(name, False, False, [])) for name in missing), *jobs.values()]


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
