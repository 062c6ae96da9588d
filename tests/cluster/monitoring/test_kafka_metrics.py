"""The metrics with Kafka's names have the values that a known load causes, in both namings."""

import contextlib
import socket
import struct

import dohle
import pytest
from fixtures import eventually

from .outage import STRINGS, WORKER, add_connector, add_sink
from .prometheus import http, page, values


@pytest.fixture(scope='module', params=['strimzi', 'confluent'])
def kafka(request):
    naming = {'metrics.naming': request.param}
    with dohle.Broker(
        controllers=1,
        shards=2,
        settings=naming,
        connect=WORKER | naming,
        registry=True,
        listeners={'CLIENT': 'PLAINTEXT', 'QUIET': 'PLAINTEXT', 'INTERNAL': 'PLAINTEXT'},
    ) as started:
        yield started


def named(kafka, strimzi, confluent):
    return strimzi if kafka.settings['metrics.naming'] == 'strimzi' else confluent


def expect(server, name, expected, **labels):
    """Waits until exactly one series matches, with that value or with one that satisfies that function."""
    is_right = expected if callable(expected) else lambda value: value == expected
    eventually(
        lambda: (name, values(page(server), name, **labels)), lambda found: len(found[1]) == 1 and is_right(found[1][0])
    )


def expect_of_task(kafka, connector, bean, **attributes):
    for attribute, expected in attributes.items():
        expect(
            kafka.workers[0],
            f'kafka_connect_{bean}{named(kafka, "", "_metrics")}_{attribute}',
            expected,
            connector=connector,
            task=0,
        )


def expect_tasks(kafka, connector, **counts):
    for state, count in counts.items():
        expect(
            kafka.workers[0],
            f'kafka_connect_{named(kafka, "worker", "connect_worker_metrics")}_connector_{state}_task_count',
            count,
            connector=connector,
        )


def fill(kafka, topic, text, *options):
    kafka.run('topics', '--create', '--topic', topic, *options)
    kafka.run('console-producer', '--topic', topic, '--sync', input=text)


def test_appends_and_their_failures_are_counted_by_topic(kafka):
    fill(kafka, 'counted', 'a\nb\nc\n', '--config', 'max.message.bytes=200')
    with contextlib.suppress(dohle.CommandError):
        kafka.run('console-producer', '--topic', 'counted', input='x' * 300)
    for name, count in {'messagesin': 3, 'totalproducerequests': 4, 'failedproducerequests': 1}.items():
        expect(
            kafka.nodes[0],
            f'kafka_server_brokertopicmetrics_{name}{named(kafka, "_total", "persec")}',
            count,
            topic='counted',
        )
    expect(kafka.nodes[0], 'kafka_server_brokertopicmetrics_messagesin_total', 3, topic='counted')


def test_wait_for_records_is_remote_time(kafka):
    for phase, is_right in {
        'remote': lambda ms: ms > 50,
        'total': lambda ms: ms > 50,
        'local': lambda ms: 0 < ms < 50,
        'responsesend': lambda ms: 0 < ms < 50,
    }.items():
        expect(
            kafka.nodes[0],
            f'kafka_network_requestmetrics_{phase}timems',
            is_right,
            request='FetchConsumer',
            quantile='0.75',
        )
    expect(
        kafka.nodes[0],
        f'kafka_network_socketserver_networkprocessoravgidle{named(kafka, "_", "")}percent',
        lambda share: 0 < share < 1,
    )


def test_connections_are_counted_by_listener_and_software(kafka):
    node, prefix = (
        kafka.nodes[0],
        named(kafka, 'kafka_server_socket_server_metrics', 'kafka_server_socketservermetrics'),
    )
    with socket.create_connection(node.addresses['QUIET'].split(':')) as connection:
        api_versions = struct.pack('>hhih', 18, 3, 1, -1) + b'\0\x05shop\x041.2\0'
        connection.sendall(struct.pack('>i', len(api_versions)) + api_versions)
        expect(node, f'{prefix}_connection_count', 1, listener='QUIET')
        expect(
            node,
            f'{prefix}_connections{named(kafka, "_software", "")}',
            1,
            **{named(kafka, 'clientSoftwareName', 'client_software_name'): 'shop'},
        )
    expect(node, f'{prefix}_connection_count', 0, listener='QUIET')
    expect(node, f'{prefix}_connection_close_rate', lambda rate: rate > 0, listener='QUIET')


def test_dedicated_controller_does_not_count_as_a_broker(kafka):
    pages = ''.join(map(page, kafka.nodes))
    assert len(values(pages, 'kafka_server_replicamanager_leadercount')) == 1
    assert values(pages, 'kafka_server_kafkaserver_brokerstate') == [3]
    assert values(pages, f'kafka_server_raft{named(kafka, "", "_")}metrics_current_vote') == [-1, 1]


def test_sink_counts_records_errors_and_commits(kafka):
    fill(kafka, 'mixed', '1\nbad\n2\n')
    add_sink(
        kafka.workers[0],
        'mixed',
        'mixed',
        {
            'errors.tolerance': 'all',
            'errors.deadletterqueue.topic.name': 'letters',
            'errors.deadletterqueue.topic.replication.factor': 1,
        },
    )
    expect_of_task(
        kafka,
        'mixed',
        'sink_task',
        sink_record_read_total=3,
        sink_record_send_total=2,
        partition_count=1,
        sink_record_active_count=0,
    )
    expect_of_task(
        kafka,
        'mixed',
        'task_error',
        total_records_skipped=1,
        total_record_failures=1,
        total_errors_logged=0,
        deadletterqueue_produce_requests=1,
        deadletterqueue_produce_failures=0,
    )
    expect_of_task(kafka, 'mixed', 'connector_task', offset_commit_success_percentage=1)


def test_source_counts_records_and_bytes(kafka, tmp_path):
    (tmp_path / 'lines').write_text(('x' * 1000 + '\n') * 50)
    add_connector(
        kafka.workers[0],
        'lines',
        {'connector.class': 'FileStreamSource', 'file': str(tmp_path / 'lines'), 'topic': 'lines', **STRINGS},
    )
    expect_of_task(
        kafka,
        'lines',
        'source_task',
        source_record_poll_total=50,
        source_record_write_total=50,
        source_record_active_count=0,
    )
    expect(
        kafka.workers[0],
        f'kafka_producer{named(kafka, "", "_producer_metrics")}_outgoing_byte_total',
        lambda sent: sent > 50_000,
        **{named(kafka, 'clientid', 'client_id'): 'connector-producer-lines-0'},
    )


def test_task_counts_follow_pause_failure_and_deletion(kafka):
    worker = kafka.workers[0]
    fill(kafka, 'states', '1\n')
    add_sink(worker, 'states', 'states')
    expect_tasks(kafka, 'states', running=1, failed=0, paused=0, total=1, unassigned=0)
    http.put(f'{worker.url}/connectors/states/pause').raise_for_status()
    expect_tasks(kafka, 'states', paused=1, running=0)
    expect_of_task(kafka, 'states', 'connector_task', pause_ratio=lambda ratio: 0 < ratio < 1)
    http.put(f'{worker.url}/connectors/states/resume').raise_for_status()
    kafka.run('console-producer', '--topic', 'states', input='bad\n')
    expect_tasks(kafka, 'states', failed=1, running=0)
    expect(
        worker,
        named(kafka, 'kafka_connect_connector_status', 'kafka_connect_connector_metrics'),
        1,
        connector='states',
        status='failed',
    )
    http.delete(f'{worker.url}/connectors/states').raise_for_status()
    eventually(lambda: 'states' not in page(worker))


@pytest.mark.parametrize('forwards', ['true', 'false'])
def test_mirror_counts_records_and_latency(kafka, forwards):
    worker, topic, name = kafka.workers[0], f'original-{forwards}', f'a->b.{forwards}'
    fill(kafka, topic, 'a\nb\nc\n')
    add_connector(
        worker,
        name,
        {
            'connector.class': 'MirrorSourceConnector',
            'source.cluster.alias': 'a',
            'target.cluster.alias': 'b',
            'topics': topic,
            'replication.factor': 1,
            'offset-syncs.topic.replication.factor': 1,
            'batch.forwarding.enabled': forwards,
            **{f'{side}.cluster.bootstrap.servers': kafka.bootstrap_servers for side in ('source', 'target')},
            **{
                f'{part}.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter'
                for part in ('key', 'value', 'header')
            },
        },
    )
    for attribute, expected in {
        'record_count': 3,
        'record_age_ms': lambda ms: 0 < ms < 600_000,
        'replication_latency_ms': lambda ms: 0 < ms < 600_000,
    }.items():
        expect(
            worker,
            f'kafka_connect_mirror_mirrorsourceconnector_{attribute}',
            expected,
            source='a',
            target='b',
            topic=f'a.{topic}',
            partition=0,
        )
    expect(
        worker,
        f'kafka_consumer_{named(kafka, "fetch_manager", "consumer_fetch_manager_metrics")}_records_lag',
        0,
        topic=topic,
    )
    expect_tasks(kafka, f'"{name}"', running=1)  # JMX quotes such a name.


def test_registry_counts_schemas_by_type(kafka):
    for subject, body in {'kept': {'schema': '"int"'}, 'deleted': {'schema': '{}', 'schemaType': 'JSON'}}.items():
        http.post(f'{kafka.registry_url}/subjects/{subject}/versions', json=body).raise_for_status()
    http.delete(f'{kafka.registry_url}/subjects/deleted').raise_for_status()
    text = page(kafka.registries[0])
    assert values(text, 'kafka_schema_registry_registered_count') == [2]
    assert values(text, 'kafka_schema_registry_schemas_created') == [1, 1, 0]
    assert values(text, 'kafka_schema_registry_schemas_deleted', schema_type='json') == [1]
    assert values(text, 'kafka_schema_registry_jersey_metrics_request_latency_99')[0] > 0


def test_series_are_unique_and_known_to_the_doctor(kafka, tmp_path):
    for server in (*kafka.nodes, *kafka.workers, *kafka.registries):
        series = [line.rpartition(' ')[0] for line in page(server).splitlines() if not line.startswith('#')]
        assert len(series) == len(set(series))
        (tmp_path / 'all.yml').write_text(
            ''.join(f'- expr: {one}\n' for one in {one.partition('{')[0]: one for one in series}.values())
        )
        assert kafka.sandbox.run(
            [dohle.binary(), 'doctor', tmp_path / 'all.yml', '--naming', kafka.settings['metrics.naming']]
        ).startswith('0 of ')
