"""packaging/monitoring in a real Prometheus: every dashboard query returns data, a healthy cluster raises no alert, and each fault raises its own."""

import json
import re
import subprocess

import pytest
from fixtures import eventually, requires

from .outage import HERE, Outage
from .prometheus import SHIPPED, address, page, values

pytestmark = pytest.mark.shards(1)

# The methods of Outage in the order of their injection, with their alerts and labels. Faults that do not interfere are injected together.
ALERTS = {
    'clients_misbehave': [
        'DohleCertificateExpiring',
        'DohleConnectTaskFailed connector=strict',
        'DohleConnectRecordsSkipped connector=tolerant',
        'DohleConnectTaskWaiting connector=stranded',
        'DohleUncleanablePartitions',
        'DohleLogCorruption',
        'DohleAuthenticationFailures',
        'DohleMemoryPressure',
        'DohleLongTransaction',
        'DohleConsumerGroupBehind consumergroup=stopped topic=unread',
        'KafkaTaskFailed connector=strict',
        'KafkaConnectorFailed connector=strict',
        'KafkaGroupBehind consumergroup=stopped topic=unread',
    ],
    'node_2_dies': [
        'DohleTargetDown instance={node_2}',
        'DohleOfflinePartitions',
        'DohleUnderMinIsrPartitions',
        'DohleUnderReplicatedPartitions',
        'DohleBrokerFenced',
        'DohleVoterMissing',
        'KafkaBelowMinIsr topic=strict',
        'KafkaReplicaMissing topic=t',
        'KafkaNoLeader topic=only2',
    ],
    'node_1_dies_too': ['DohleNoActiveController', 'DohleRegistryKafkaUnreachable', 'DohleRegistryServerErrors'],
    'node_2_returns_with_a_failed_disk': ['DohleLogDirectoryOffline', 'DohleUncleanLeaderElection'],
    'node_1_returns_with_a_lost_record': ['DohleCommittedRecordsTruncated'],
    'node_0_runs_low_on_disk': ['DohleDiskSpaceLow'],
    'node_0_runs_out_of_disk_and_descriptors': [
        'DohleDiskFull',
        'DohleNodeCannotWrite',
        'DohleNodeNotReady',
        'DohleFileDescriptorsLow',
    ],
    'worker_dies': ['DohleAllTargetsDown job=dohle-connect'],
}
CASES = [(fault, alert) for fault, alerts in ALERTS.items() for alert in alerts]
# These get recorded series in outages.yml.
RECORDED = [
    'DohleSlowProduceRequests',
    'DohleShardSaturated',
    'DohleShardStalls',
    'DohleBrokerDegraded',
    'DohleSlowFollower',
    'DohleFlushesSlow',
    'DohleListenerClosed',
    'DohleStuckMoves',
    'DohleConnectTaskStalled',
    'DohleConnectTaskHealthUnknown',
    'DohleConnectRowsMissed',
    'DohleShareRecordsStuck',
    'DohleDeadLettersBlocked',
    'DohleRemoteUploadsFailing',
    'DohleRemoteReadsFailing',
    'DohleRemoteUploadLagGrowing',
    'DohleRemoteDeletionsFailing',
    'DohleBackupTooOld',
    'DohleBackupMissedRecords',
    'DohleBackupSourceLostData',
    'DohleBackupTopicLost',
    'DohleRenewalOverdue',
]


@pytest.fixture(scope='module')
@requires('prometheus', 'promtool', 'openssl', 'nsenter')
def outage(shards):
    if subprocess.run(['unshare', '--map-root-user', '--mount', 'true'], check=False).returncode != 0:
        pytest.skip('mounting file systems needs root, or user namespaces')
    with Outage() as started:
        started.start(shards, 'strimzi' if shards == 1 else 'confluent')
        yield started


def wait_for_alert(outage, fault, alert):
    """At any time since the injection: an alert may be over before its test runs."""
    name, *labels = alert.format(node_2=address(outage.nodes[2])).split()
    wanted = dict((label.split('=') for label in labels), alertname=name)
    eventually(
        lambda: outage.prometheus.firing(outage.injected_at[fault]),
        lambda firing: any(wanted.items() <= one.items() for one in firing),
    )


def advance_to(outage, fault):
    """Injects the fault, after the earlier ones have had their effects."""
    if not outage.injected_at:
        eventually(
            lambda: len(outage.prometheus.query('count_over_time(up[1m]) > 1')) == 5
        )  # Alerts on an increase need earlier samples.
    for step, alerts in ALERTS.items():
        is_new = step not in outage.injected_at
        outage.inject(step)
        if step == fault:
            return
        for alert in alerts if is_new else []:
            wait_for_alert(outage, step, alert)


@pytest.mark.requires('promtool')
def test_shipped_configuration_and_rules_are_valid(sandbox):
    sandbox.run(['promtool', 'check', 'config', SHIPPED / 'prometheus.yml'])


@pytest.mark.requires('promtool')
def test_alerts_fire_and_clear_in_outages_that_are_too_long_to_inject(sandbox):
    sandbox.run(['promtool', 'test', 'rules', HERE / 'outages.yml'])


def test_every_shipped_alert_is_tested():
    injected = [alert.split()[0] for _, alert in CASES if alert.startswith('Dohle')]
    assert sorted(re.findall(r'- alert: (\w+)', (SHIPPED / 'alerts.yml').read_text())) == sorted(injected + RECORDED)


@pytest.mark.parametrize('server', ['worker', 'registry'])
def test_page_is_valid(outage, server):
    result = subprocess.run(
        ['promtool', 'check', 'metrics'],
        input=page(getattr(outage, server)),
        capture_output=True,
        text=True,
        check=False,
    )
    # Kafka's names predate Prometheus' conventions for suffixes and units.
    assert [
        line for line in result.stderr.splitlines() if not re.match(r'kafka_\w+ .*(suffix|abbreviated units)', line)
    ] == []
    assert result.returncode in (0, 3)


def test_registry_counts_its_subject(outage):
    assert values(page(outage.registry), 'dohle_registry_subjects') == [1]


@pytest.mark.parametrize('path', sorted(SHIPPED.glob('dashboards/*.json')), ids=lambda path: path.stem)
def test_every_query_of_a_dashboard_returns_data(outage, path):
    eventually(lambda: outage.prometheus.gaps(json.loads(path.read_text())), lambda gaps: not gaps)


def test_each_partition_and_topic_is_listed_once(outage):
    for query, expected in {
        'sum(kafka_topic_partitions{topic="t"})': '6',
        'sum(kafka_topic_partition_in_sync_replica{topic="t"})': '18',
        'sum(kafka_cluster_partition_replicascount{topic="t"})': '18',
        'sum(kafka_brokers)': '3',
    }.items():
        eventually(lambda: [series['value'][1] for series in outage.prometheus.query(query)], [expected].__eq__)


def test_quorum_and_replication_are_measured(outage):
    for name, nodes in {
        'append_records_rate': 1,
        'commit_latency_avg': 1,
        'fetch_records_rate': 2,
        'outgoing_byte_total': 2,
        'response_total': 2,
    }.items():
        eventually(lambda: len(outage.prometheus.query(f'{{__name__=~"kafka_server_raft.*_{name}"}} > 0')) >= nodes)
    # The quorum's followers keep fetching. Those of partitions stop once their leaders push.
    waits = 'kafka_network_requestmetrics_remotetimems{request="FetchFollower", quantile="0.99"} > 1'
    eventually(lambda: outage.prometheus.query(waits))
    eventually(lambda: len(outage.prometheus.query('dohle_replication_pushed_replicas > 0')) == 3)


def test_healthy_cluster_raises_no_alert(outage):
    eventually(lambda: len(outage.prometheus.query('up')) == 5)
    # Requests can really be slow on a busy machine.
    of_busy_machine = {'DohleSlowProduceRequests', 'DohleShardSaturated', 'DohleShardStalls'}
    eventually(outage.prometheus.firing, lambda firing: all(alert['alertname'] in of_busy_machine for alert in firing))


@pytest.mark.parametrize(('topic', 'partitions'), [('t', 6), ('unread', 3)])
def test_lag_is_reported_for_partitions_that_the_coordinator_does_not_lead(outage, topic, partitions):
    advance_to(outage, 'clients_misbehave')
    eventually(
        lambda: values(
            ''.join(map(page, outage.nodes)), 'kafka_consumergroup_lag', consumergroup='stopped', topic=topic
        ),
        lambda lags: len(lags) == partitions,
    )


@pytest.mark.parametrize(('fault', 'alert'), CASES, ids=[f'{fault}-{alert.split()[0]}' for fault, alert in CASES])
def test_alert_fires(outage, fault, alert):
    advance_to(outage, fault)
    wait_for_alert(outage, fault, alert)
