"""The health endpoints and `dohle safe-to-stop`, from the first start of a cluster to a restart of all its nodes."""

import concurrent.futures
import contextlib
import http.client
import json
import time

import dohle
import pytest
from fixtures import WAIT_S, eventually
from fixtures.manual_nodes import FormattedCluster, start_nodes
from fixtures.probes import metric, outcome_of, request, wait_until_in_sync

# A lagging follower stays in the ISR however slow the machine is.
SETTINGS = {'replica.lag.time.max.ms': 600_000, 'auto.create.topics.enable': False}
FAILED, UNSAFE = 1, 2  # exit statuses


@contextlib.contextmanager
def cluster_with_topic(shards):
    with dohle.Cluster(shards=shards, settings=SETTINGS) as started:
        create_topic(started, 't', '0:1:2,1:2:0,2:0:1')
        yield started


@pytest.fixture(scope='module')
def healthy(shards):
    """Shared by the tests that leave it healthy."""
    with cluster_with_topic(shards) as started:
        yield started


@pytest.fixture
def cluster(shards):
    with cluster_with_topic(shards) as started:
        yield started


@contextlib.contextmanager
def fourth_broker(shards, settings):
    """Node 3 has no vote, and shares with nodes 0 and 1 a topic that can lose one replica."""
    with dohle.Cluster(4, shards=shards, settings=SETTINGS, node_settings={3: settings}) as started:
        create_topic(started, 'shared', '0:1:3')
        yield started


def create_topic(cluster, name, assignment, *settings):
    cluster.run(
        'topics',
        '--create',
        '--topic',
        name,
        '--replica-assignment',
        assignment,
        *(f'--config={each}' for each in settings),
    )
    wait_until_in_sync(cluster, name)


def produce(cluster, topic, count, size, *options):
    cluster.run(
        'producer-perf-test',
        '--topic',
        topic,
        '--num-records',
        count,
        '--record-size',
        size,
        '--throughput',
        -1,
        *options,
    )


def health(node, path):
    return request(f'{node.url}/health/{path}')


def objections(node, path='safe-to-stop'):
    """The body of a response with status 503. Empty for any other status."""
    response = health(node, path)
    return response.text if response.status_code == 503 else ''


def safe_to_stop(cluster, node_id, *options):
    return outcome_of(cluster.run, 'safe-to-stop', '--node-id', node_id, *options)


def wait_until_unsafe(cluster, node_id, reason):
    """The endpoint and the command both reject the stop, and give the same reasons, which are returned."""

    def agree(verdicts):
        body, (status, output) = verdicts
        return reason in body and status == UNSAFE and sorted(body.splitlines()) == sorted(output.splitlines())

    return eventually(lambda: (objections(cluster.nodes[node_id]), safe_to_stop(cluster, node_id)), agree)[0]


def test_node_without_a_quorum_is_alive_but_not_ready(shards):
    with FormattedCluster(shards=shards) as cluster:
        first, *others = cluster.nodes
        first.start()
        assert health(first, 'alive').status_code == 200
        assert 'waiting for the metadata quorum' in objections(first, 'ready')
        assert 'controller is unreachable' in objections(first)
        start_nodes(*others)
        cluster.wait_until_ready()


def test_only_the_two_probes_are_open_without_the_password(shards, tmp_path):
    (tmp_path / 'passwords').write_text('ops: secret\n')
    with FormattedCluster(shards=shards, settings={'metrics.password.file': tmp_path / 'passwords'}) as cluster:
        start_nodes(*cluster.nodes)
        node = cluster.nodes[0]
        eventually(lambda: health(node, 'ready').ok)
        urls = [
            node.url + path for path in ('/health/alive', '/health/ready', '/health/safe-to-stop?wait=60', '/metrics')
        ]
        assert [request(url).status_code for url in urls] == [200, 200, 401, 401]
        assert [request(url, auth=('ops', 'secret')).status_code for url in urls] == [200] * 4


def test_node_of_a_healthy_cluster_is_safe_to_stop(healthy):
    response = health(healthy.nodes[0], 'safe-to-stop?wait=60')
    assert (response.status_code, response.text) == (200, 'Node 0 is safe to stop.\n')
    healthy.run('safe-to-stop', '--node-id', 1, '--wait', 60)


def test_unknown_node_and_negative_wait_are_errors(healthy):
    status, output = safe_to_stop(healthy, 7)
    assert status == FAILED
    assert 'has no node 7' in output
    assert safe_to_stop(healthy, 0, '--wait', -1)[0] == FAILED


@pytest.mark.parametrize('query', ['wait=601', 'wait=1x', 'ignore-unavoidable=no'])
def test_invalid_query_is_rejected(healthy, query):
    assert health(healthy.nodes[0], f'safe-to-stop?{query}').status_code == 400


def test_partitions_that_cannot_lose_a_replica_are_reported_unless_ignored(healthy):
    create_topic(healthy, 'single', '0')
    create_topic(healthy, 'strict', '0:1:2', 'min.insync.replicas=3')
    wait_until_unsafe(healthy, 0, 'single-0 would lose its only in-sync replica (unavoidable)')
    wait_until_unsafe(healthy, 1, 'strict-0 would fall below min.insync.replicas=3')
    assert health(healthy.nodes[0], 'safe-to-stop?ignore-unavoidable&wait=60').status_code == 200
    healthy.run('safe-to-stop', '--node-id', 0, '--ignore-unavoidable', '--wait', 60)
    healthy.run('topics', '--delete', '--topic', 'single,strict')


def test_internal_topic_is_checked_like_any_other(healthy):
    create_topic(healthy, '__consumer_offsets', '0:1:2', 'min.insync.replicas=3', 'cleanup.policy=compact')
    wait_until_unsafe(healthy, 1, '__consumer_offsets-0 would fall below min.insync.replicas=3')
    healthy.run(
        'configs', '--alter', '--broker-defaults', '--add-config', 'unprotected.internal.topics=__consumer_offsets'
    )
    healthy.run('topics', '--delete', '--topic', '__consumer_offsets')


def test_no_other_node_is_safe_to_stop_while_one_is_down(cluster):
    assert cluster.nodes[2].stop() == 0
    assert safe_to_stop(cluster, 0, '--ignore-unavoidable')[0] == UNSAFE
    assert 't-0 would fall below min.insync.replicas=2' in wait_until_unsafe(cluster, 0, 'down or lagging: 2')
    assert health(cluster.nodes[0], 'ready').status_code == 200


def test_replica_that_is_being_added_is_not_under_replication(cluster, tmp_path):
    leader, plan = cluster.nodes[0], tmp_path / 'plan.json'
    plan.write_text(json.dumps({'version': 1, 'partitions': [{'topic': 'moving', 'partition': 0, 'replicas': [0, 1]}]}))
    create_topic(cluster, 'moving', '0')
    produce(cluster, 'moving', 150, 100_000)
    cluster.run(
        'reassign-partitions', '--execute', '--reassignment-json-file', plan, '--throttle', 1000
    )  # too slow to finish
    eventually(lambda: metric(leader, 'kafka_server_replicamanager_reassigningpartitions') == 1)
    assert metric(leader, 'kafka_server_replicamanager_underreplicatedpartitions') == 0
    cluster.run('topics', '--delete', '--topic', 'moving')


def test_restarted_node_is_ready_once_it_is_back_in_the_isr(cluster):
    node = cluster.nodes[2]
    assert node.stop() == 0
    cluster.run('configs', '--alter', '--topic', 't', '--add-config', 'follower.replication.throttled.replicas=*')
    cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'brokers',
        '--entity-default',
        '--add-config',
        'follower.replication.throttled.rate=1000',
    )
    produce(cluster, 't', 300, 100_000)
    start_nodes(node)
    eventually(lambda: 'not in the ISR yet' in objections(node, 'ready'))
    # It has replayed the elections of its own shutdown, and must not count them as new ones.
    assert metric(node, 'kafka_controller_controllerstats_leaderelectionrateandtimems_count') == 0
    waiting = cluster.spawn('safe-to-stop', '--node-id', 0, '--wait', WAIT_S)
    waiting.wait_until(lambda: 'Waiting' in waiting.log)
    assert objections(node, 'ready')

    cluster.run('configs', '--alter', '--topic', 't', '--delete-config', 'follower.replication.throttled.replicas')
    eventually(lambda: health(node, 'ready').ok)
    wait_until_in_sync(cluster)
    assert waiting.wait() == 0


def test_waiting_check_does_not_delay_a_stop(cluster):
    node = cluster.nodes[2]
    create_topic(cluster, 'single', '2')
    wait_until_unsafe(cluster, 2, 'single-0')
    with contextlib.closing(http.client.HTTPConnection(node.url.removeprefix('http://'), timeout=WAIT_S)) as waiting:
        waiting.request('GET', '/health/safe-to-stop?wait=600')
        wait_until_unsafe(cluster, 2, 'single-0')  # The node has then read the earlier request too.
        assert node.stop() == 0
        assert b'interrupted' in waiting.getresponse().read()


def test_full_restart_does_not_wait_for_the_only_replica_of_a_partition(cluster):
    *others, last = cluster.nodes
    create_topic(cluster, 'single', '2')
    assert last.stop() == 0
    for node in others:
        node.kill()
    start_nodes(*others)
    eventually(lambda: all(health(node, 'ready').ok for node in others))
    last.start()
    wait_until_in_sync(cluster)


def test_hung_broker_does_not_count(shards):
    """It keeps its connections, its session and its place in the ISR, like a broker whose host has lost power."""
    with fourth_broker(shards, {}) as cluster:
        cluster.nodes[3].pause()
        time.sleep(
            1.5
        )  # The first check after this much silence must object. Polling would also accept the later fencing.
        assert objections(cluster.nodes[1])
        cluster.nodes[3].resume()
        assert cluster.nodes[3].stop() == 0


@pytest.mark.parametrize(('threshold_ms', 'objection'), [(500, 'unhealthy: 3'), (-1, 'not responding: 3')])
def test_unreachable_broker_does_not_count(shards, sandbox, threshold_ms, objection):
    """It follows the metadata log and stays in the ISR, but nothing listens at its address."""
    settings = {
        'advertised.listeners': f'PLAINTEXT://127.0.0.1:{sandbox.reserve_port()}',
        'broker.demotion.threshold.ms': threshold_ms,
    }
    with fourth_broker(shards, settings) as cluster:
        wait_until_unsafe(cluster, 1, f'shared-0 would fall below min.insync.replicas=2: its ISR is 0,1,3; {objection}')
        assert cluster.nodes[3].stop() == 0


def test_lagging_follower_does_not_count(shards):
    """It is alive and in the ISR, but its fetches wait for more bytes than are ever written."""
    reason = 'shared-0 would fall below min.insync.replicas=2: its ISR is 0,1,3; lagging: 3'
    settings = {
        'replica.fetch.max.in.flight': 1,  # the leader pushes nothing to it
        'replica.fetch.min.bytes': 1_000_000,
        'replica.fetch.wait.max.ms': 600_000,
        'replica.socket.timeout.ms': 600_000,
    }
    with fourth_broker(shards, settings) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:

        def both_report_the_lag():
            # Each attempt writes, because the follower's first fetch returns at once.
            produce(cluster, 'shared', 1, 10, '--command-property', 'acks=1', 'enable.idempotence=false')
            body = pool.submit(objections, cluster.nodes[1])
            status, output = safe_to_stop(cluster, 0)
            return reason in body.result() and reason in output and status == UNSAFE

        assert any(both_report_the_lag() for _ in range(5))
