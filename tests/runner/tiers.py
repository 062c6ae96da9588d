"""The properties of each tier, which is a folder tests/KIND/NAME. In the lists below, a kind stands for all of its tiers.

A pytest file can also set them for itself or for one case, with the markers in pyproject.toml.
"""
import pytest
from fixtures import ROOT

# `make test`: unit tests, simulation, and a short end-to-end run of each component without another project's server. Most others are `make test-interop`.
SHORT = ['unit/modules', 'scenarios/seeds', 'scenarios/swarm', 'node/start', 'node/fetch', 'node/tools', 'node/doctor', 'node/dev', 'node/compatibility',
         'oracle/tools', 'compat/kcat', 'compat/connect_rest', 'crash/kill', 'cluster/kill', 'node/getting_started', 'console/api', 'compat/mirror',
         'node/secure_cluster', 'node/first_mistakes']
# `make test-long TIER=extra`: CI has no time for these. Each is followed by its short form, which CI runs.
LONG = {
    'bench': 'bench/instructions',
    'builds/fetch_content': 'compat/library',
    'cluster/balancer_kafka': 'cluster/balancer',
    'cluster/power_cut_mixed': 'cluster/power_cut',
    'cluster/shares_mixed': 'compat/takeover_shares',
    'cluster/takeover': 'cluster/takeover_secured',
    'cluster/tiered_takeover': 'compat/tiered_s3',
    'cluster/transactions_mixed': 'compat/takeover_transactions',
    'compat/connect': 'compat/connect_takeover',
    'compat/connect_elasticsearch': 'compat/connect_search',
    'compat/console_kafka': 'console/browser',
    'compat/frameworks': 'compat/transactions',
    'compat/kafka_python': 'compat/python',
    'compat/keycloak': 'compat/fail_closed',
    'compat/librdkafka': 'compat/librdkafka-c',
    'compat/takeover_releases': 'compat/takeover',
    'node/package': 'node/tarball',
    'scenarios/mutants': 'unit/modules',  # which tests that the bugs still apply, and that the checkers reject wrong histories
}

# They test a worker against an external system, and the broker only stores the records.
CONNECTORS = [f'compat/connect_{name}' for name in ('binlog', 'changes', 'databases', 'elasticsearch', 'odbc', 'property', 's3', 'search',
                                                    'snapshots', 'tables', 'values', 'health', 'replicas', 'positions')]
# Scripts that start no node, or choose its shards themselves.
WITHOUT_SHARDS = ['node/options', 'scenarios', 'builds', 'console/web_lint', 'compat/streams_differential', 'compat/console_kafka', 'node/compatibility',
                  'node/package', 'node/wheel', 'bench/parquet', 'bench/controller_scale', 'cluster/balancer_kafka', 'cluster/shard_affinity', 'arm64',
                  'distributions', 'compat/kafka_tests']
# A tier runs with one shard and with four. These lists say which of the two runs is left to `make test-long TIER=shards`.
# The subject is a program beside the node.
ONLY_ONE_SHARD = [*CONNECTORS, 'cluster/kubernetes', 'cluster/monitoring', 'cluster/operations_page', 'console', 'bench/console', 'node/getting_started',
                  'compat/mirror', 'compat/mirror_takeover', 'compat/mirror_kafka', 'compat/mirror_migration', 'compat/mirror_secured', 'bench/mirror',
                  'compat/mirror_offsets', 'compat/mirror_verify', 'compat/mirror_switch', 'bench/promotion', 'node/first_mistakes',
                  'node/secure_rest', 'node/secure_cluster', 'cluster/acls', 'cluster/takeover_secured', 'compat/security', 'bench/share',
                  'cluster/securing', 'compat/library', 'compat/streams_library', 'cluster/power_cut_mixed', 'cluster/shares_mixed', 'compat/takeover_shares',
                  'node/connect_demo', 'node/streams_demo', 'compat/streams_extensions', 'bench/clients', 'bench/connect_java', 'bench/streams',
                  'compat/backup', 'bench/backup', 'compat/rest_proxy', 'bench/rest_proxy']
# They run with both. Every other tier runs with four, where requests both stay on a shard and cross to another.
BOTH_SHARD_COUNTS = [*SHORT, 'bench/instructions', 'crash/power']

# They measure time or memory.
ALONE = ['bench', 'scenarios/speed', 'node/overload', 'node/hostile']
# All other tiers run side by side, these first.
LONGEST = ['unit/modules', 'builds/sanitizers', 'scenarios/mutants', 'compat/librdkafka', 'cluster/takeover', 'scenarios/seeds', 'scenarios/swarm',
           'node/first_mistakes', 'compat/mirror', 'cluster/kill', 'crash/kill', 'compat/connect_binlog', 'compat/connect_values', 'compat/kafka_broker',
           'compat/streams_library', 'cluster/production', 'console/browser', 'cluster/kubernetes', 'crash/disk', 'compat/library', 'compat/connect_changes',
           'node/wheel', 'compat/connect_search', 'console/web_lint', 'compat/connect_s3', 'compat/connect_positions',
           'compat/connect_java', 'compat/kafka_tests', 'cluster/monitoring', 'compat/transactions', 'node/metrics', 'crash/rot',
           'compat/mirror_migration', 'compat/mirror_verify', 'oracle/share_groups', 'crash/clock', 'compat/consumer_protocol', 'cluster/takeover_secured',
           'crash/power', 'compat/security', 'compat/streams', 'compat/takeover', 'node/tarball', 'unit/runner', 'oracle/fetch']
# A session fixture exists once for each worker. These tiers run on the worker of another, to share its servers.
WORKER_OF = {'compat/streams_extensions': 'compat/kafka_broker', 'compat/tiered_s3': 'compat/connect_s3', 'compat/connect_property': 'compat/connect_binlog',
             'compat/connect_odbc': 'compat/connect_values', 'compat/connect_snapshots': 'compat/connect_values'}

# The CMake targets that a tier runs, in addition to `tier_programs`. A tier's own entry replaces that of its kind.
TARGETS = {'bench': ['all'], 'bench/instructions': ['dohle_instructions'],
           'scenarios': ['dohle_simulator'], 'scenarios/mutants': ['dohle_simulator', 'dohle_planted'],
           'compat/connect_s3': ['objects_test'], 'bench/parquet': ['all', 'connect_bench'], 'bench/controller_scale': ['dohle_load', 'dohle_floor', 'dohle_controller_scale'],
           'compat/kerberos': ['security_test'], 'compat/streams_differential': ['streams_cases'], 'compat/streams_library': ['dohle_streams_library'],
           'node/streams_demo': ['dohle_streams_library'], 'node/package': ['dohle_streams_library'], 'compat/streams_extensions': ['dohle_streams_library'],
           'node/tarball': ['dohle_streams_library'], 'cluster/production': ['dohle_streams_library'], 'compat/mirror_switch': ['dohle_streams_library'],
           'console/browser': ['dohle_streams_workloads'], 'compat/console_kafka': ['dohle_streams_workloads'], 'compat/tiered_s3': ['dohle_streams_workloads']}

# What `make sanitize` runs. A tier that measures memory or speed would measure the sanitizer.
SANITIZED = ['unit/modules', 'scenarios/seeds', 'node/start', 'node/fetch', 'node/tools', 'node/hostile', 'compat/kcat', 'crash/kill', 'crash/disk',
             'compat/transactions', 'compat/consumer_protocol', 'compat/compaction', 'compat/registry',
             *(f'compat/connect_{name}' for name in ('changes', 'databases', 'exactly_once', 'plugins', 'rest', 'schemas', 'search', 'tables', 'worker',
                                                     'values', 'property', 'binlog', 'replicas', 'snapshots', 's3'))]
# The thread sanitizer finds nothing in one thread, and is too slow for the time limits of node/hostile.
NOT_FOR_THREADS = ['scenarios/seeds', 'node/hostile']

# It counts instructions, so it is quick and independent of other load, unlike the rest of its kind.
COUNTING_BENCHMARK = 'bench/instructions'
# With an empty compiler cache and a seventh of two slow cores, it needs more than the usual time limit.
COMPILING_TIER = 'builds/sanitizers'


def tier_of(file):
    """Empty for a file in no tier."""
    return '/'.join(file.relative_to(ROOT / 'tests').parts[:-1][:2]) if file.is_relative_to(ROOT / 'tests') else ''


def is_in(tier, names):
    return tier in names or (tier.partition('/')[0] in names and tier != COUNTING_BENCHMARK)


def suite_of(tier):
    return 'short' if is_in(tier, SHORT) else 'long' if is_in(tier, LONG) else 'interop'


def marks_of(tier):
    if '/' not in tier:
        return []
    mark = pytest.mark
    conditions = [(mark.alone, is_in(tier, ALONE)), (mark.connectors, tier in CONNECTORS), (mark.asan, tier in SANITIZED),
                  (mark.tsan, tier in SANITIZED and tier not in NOT_FOR_THREADS), (mark.timeout(3600), tier == COMPILING_TIER)]
    shards = [1] if is_in(tier, ONLY_ONE_SHARD) else [1, 4] if is_in(tier, BOTH_SHARD_COUNTS) else [4]
    targets = TARGETS.get(tier, TARGETS.get(tier.partition('/')[0], []))
    return [mark.shards(*shards), mark.builds(*targets), *(each for each, applies in conditions if applies)]
