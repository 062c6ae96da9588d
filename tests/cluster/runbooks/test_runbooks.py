"""Causes each incident of docs/RUNBOOKS.md, runs the page's commands as they are written there, and checks their effects."""

import re
import shutil
import socket
import struct
import subprocess
import tarfile
import time

import dohle
import pytest
from confluent_kafka import Producer
from fixtures import built, eventually
from fixtures.manual import Section, commands_by_section
from fixtures.manual_nodes import restart, start_nodes, stop_nodes
from fixtures.outcomes import WAIT_S
from fixtures.probes import failure_of, metric, partitions, retried, wait_until_in_sync

PAGE = 'RUNBOOKS.md'
SECTIONS = LOST_QUORUM, BACKUP, TRUNCATION, LAG, STUCK, STALLS, DESCRIPTORS, CRASH = (
    'The quorum is lost',
    'Restoring disks',
    'Committed records were truncated',
    'Consumer lag and rebalance storms',
    'A consumer is stuck on a record',
    'A shard is saturated or stalls',
    'File descriptors and kernel limits',
    'After a crash',
)
TRUNCATED_FILES = 'dohle_log_truncated_committed_files'


@pytest.fixture
def cluster(shards):
    """Node 1 leads the topic `orders`, which has ten records."""
    with dohle.Cluster(
        shards=shards,
        settings={'replica.high.watermark.checkpoint.interval.ms': 200, 'auto.create.topics.enable': False},
    ) as started:
        started.run('topics', '--create', '--topic', 'orders', '--replica-assignment', '1:2:0')
        started.run('topics', '--create', '--topic', 'idle', '--partitions', 3)
        wait_until_in_sync(started, 'idle')
        write_orders(started, 0, 10)
        yield started


def runbook(cluster, heading):
    return Section(
        PAGE, heading, cluster.sandbox, {'HOST:9092': cluster.bootstrap_servers, 'CLUSTER_ID': cluster.cluster_id}
    )


def on(node):
    return {'/var/lib/dohle/data': node.log_dirs[0], 'my.properties': node.config_file}


def orders(start, stop):
    return ''.join(f'header:{number}\tkey{number}\t{number}\n' for number in range(start, stop))


def write_orders(cluster, start, stop):
    cluster.run(
        'console-producer',
        '--topic',
        'orders',
        '--message-send-max-retries',
        100,
        '--reader-property',
        'parse.key=true',
        '--reader-property',
        'parse.headers=true',
        input=orders(start, stop),
    )


def assert_has_orders(cluster, count):
    assert cluster.run(
        'console-consumer',
        '--topic',
        'orders',
        '--from-beginning',
        '--max-messages',
        count,
        '--formatter-property',
        'print.key=true',
        '--formatter-property',
        'print.headers=true',
    ) == orders(0, count)
    assert cluster.run('get-offsets', '--topic', 'orders') == f'orders:0:{count}\n'


def wait_for_checkpoint(offset, *nodes):
    for node in nodes:
        node.wait_until(
            lambda: f'\norders 0 {offset}\n' in (node.log_dirs[0] / 'replication-offset-checkpoint').read_text()
        )


def restore(copy, directory):
    shutil.rmtree(directory)
    shutil.move(copy, directory)


def empty_controller(cluster, page, node, intact):
    directories = re.findall(r'"voterDirectoryId": *"([^"]*)"', page.run('KRaftVoters', on(intact)))
    controllers = [each for each in cluster.nodes if 'controller' in each.roles]
    voters = ','.join(
        f'{each.id}@{each.addresses["CONTROLLER"]}:{directory}'
        for each, directory in zip(controllers, directories, strict=True)
    )
    shutil.rmtree(node.log_dirs[0])
    page.run('storage.sh format', {**on(node), 'VOTERS': voters})


def test_page_has_no_other_section_with_commands():
    assert set(commands_by_section(PAGE)) == set(SECTIONS)


@pytest.mark.parametrize('checkpoint', ['current', 'outdated'])
def test_records_that_an_unclean_election_truncated_are_restored(cluster, checkpoint):
    stale, leader, voter = cluster.nodes
    wait_for_checkpoint(10, *cluster.nodes)
    stop_nodes(stale)
    high_watermarks = leader.log_dirs[0] / 'replication-offset-checkpoint'
    outdated = high_watermarks.read_bytes()
    write_orders(cluster, 10, 40)
    wait_for_checkpoint(40, leader, voter)
    cluster.run('configs', '--alter', '--topic', 'orders', '--add-config', 'unclean.leader.election.enable=true')
    stop_nodes(voter)
    leader.kill()
    if checkpoint == 'outdated':
        high_watermarks.write_bytes(outdated)  # as after a crash within the checkpoint interval
    shutil.rmtree(voter.log_dirs[0] / 'orders-0')  # It must vote, but its replica must not be elected.
    start_nodes(stale, voter)
    eventually(
        lambda: (
            [(each.leader, len(each.isrs)) for each in partitions(stale.addresses['PLAINTEXT'], 'orders')]
            == [(stale.id, 2)]
        )
    )
    leader.start()
    wait_until_in_sync(cluster)
    eventually(lambda: metric(leader, TRUNCATED_FILES) == 1)
    assert metric(stale, TRUNCATED_FILES) == 0

    with runbook(cluster, TRUNCATION) as page:
        report = page.run('for file in', on(leader))
        assert 'Offsets 10 to 39 of orders-0' in report
        assert '30 to restore' in report
        [file] = leader.log_dirs[0].glob('*.truncated')
        assert 'Restored 30 records' in page.run('--execute', {'FILE': file})
    assert_has_orders(cluster, 40)
    eventually(lambda: metric(leader, TRUNCATED_FILES) == 0)


def test_lagging_group_is_described_and_reset(cluster):
    consume = ['console-consumer', '--topic', 'orders', '--group', 'shop']
    cluster.run(*consume, '--from-beginning', '--max-messages', 3)
    with runbook(cluster, LAG) as page:
        assert re.search(r'orders +0 +7 ', page.run('--times'))
        member = cluster.spawn(*consume, '--command-property', 'enable.auto.commit=false')
        eventually(lambda: 'orders' in retried(page.run, '--members'))
        assert 'Stable' in page.run('--state')
        member.stop()
        assert 'orders-0 3 -> 10' in retried(page.run, 'groups reset')


def test_stuck_group_skips_one_record(cluster):
    consume = ['console-consumer', '--topic', 'orders', '--group', 'shop', '--from-beginning', '--max-messages']
    cluster.run(*consume, 3)
    with runbook(cluster, STUCK) as page:
        assert re.search(r'orders +0 +3 +10 +7 ', page.run('--describe'))
        assert '"key3"' in page.run('skipped.json')
        retried(page.run, '--reset-offsets')
    assert cluster.run(*consume, 1) == '4\n'


def topics_page(cluster, heading):
    return Section('TOPICS.md', heading, cluster.sandbox, {'localhost:9092': cluster.bootstrap_servers})


@pytest.mark.requires('jq')
def test_largest_topic_is_found_and_its_records_are_deleted(cluster):
    with topics_page(cluster, 'Free disk space') as page:
        page.run('kafka-log-dirs.sh')
        assert re.fullmatch(r'[1-9]\d+ orders\n0 idle\n', page.run('jq'))
        page.run('echo')
        page.run('kafka-delete-records.sh')
    assert cluster.run('get-offsets', '--topic', 'orders', '--time', 'earliest') == 'orders:0:5\n'


def test_topic_gets_more_partitions_and_replicas(cluster):
    cluster.run('topics', '--create', '--topic', 'single', '--replication-factor', 1)
    wait_until_in_sync(cluster, 'single')
    with topics_page(cluster, 'Add partitions or replicas') as page:
        page.run('--alter', {'orders': 'single'})
        eventually(lambda: all(len(partitions(node.addresses['PLAINTEXT'], 'single')) == 12 for node in cluster.nodes))
        page.run('--set-replication-factor', {'orders': 'single'})
    eventually(
        lambda: cluster.run('topics', '--describe', '--topic', 'single'),
        lambda text: len(re.findall(r'Isr: \d,\d,\d', text)) == 12,
    )


def stall_during_requests(node):
    """Stops the process for 0.3 s while it serves pipelined DescribeConfigs requests of the client `exporter`."""
    request = struct.pack('>hhih8sibhciB', 32, 1, 7, 8, b'exporter', 1, 4, 1, str(node.id).encode(), -1, 1)
    host, port = node.addresses['PLAINTEXT'].split(':')
    with socket.create_connection((host, int(port)), WAIT_S) as connection:
        connection.sendall((struct.pack('>i', len(request)) + request) * 200)
        connection.recv(1)
        node.pause()
        time.sleep(0.3)
        node.resume()
    return node.log


def test_a_stall_is_counted_and_logged_with_its_client(cluster):
    node = cluster.nodes[1]
    culprit = 'in a DescribeConfigs request of client "exporter"'
    eventually(lambda: stall_during_requests(node), lambda log: culprit in log)
    (cluster.sandbox.directory / 'journal').write_text(node.log)
    with runbook(cluster, STALLS) as page:
        assert culprit in page.run('journalctl', {'journalctl -u dohle': 'cat journal'})
        busy = page.run('curl', {'http://HOST:9404': node.url})
    assert sum(map(float, re.findall(r'(?m)^dohle_shard_busy_seconds_total{shard="\d+"} (\S+)$', busy))) >= 0.3


def test_descriptors_are_counted_and_connections_limited(cluster):
    leader = cluster.nodes[1]
    with runbook(cluster, DESCRIPTORS) as page:
        assert 'Max open files' in page.run('open files', {'PID': leader.pid})
        assert re.search(
            r'(?m)^ *\d+ .*127.0.0.1', page.run('ss -', {'9092': leader.addresses['PLAINTEXT'].split(':')[1]})
        )
        page.run('max.connections')
        eventually(
            lambda: (
                'max.connections.per.ip=1000 ' in cluster.run('configs', '--describe', '--broker', leader.id, '--all')
            )
        )
        page.run('somaxconn')


def test_evidence_is_collected_after_a_crash(cluster):
    node, directory = cluster.nodes[0], cluster.sandbox.directory
    node.kill()
    with runbook(cluster, CRASH) as page:
        for name in ('version.txt', 'doctor.txt', 'metadata.tar.gz'):
            page.run(name, on(node))
            assert (directory / name).read_bytes().strip()
    with tarfile.open(directory / 'metadata.tar.gz') as archive:
        assert '__cluster_metadata-0/quorum-state' in archive.getnames()
    node.start()
    wait_until_in_sync(cluster)


def test_internal_records_are_copied_only_on_request(cluster):
    stop_nodes(node := cluster.nodes[0])
    file = cluster.sandbox.directory / '__consumer_offsets-0.0-10.0.1.truncated'
    file.write_bytes(
        b'dohle-truncated 1 __consumer_offsets 0 0 10 10\n'
        + (node.log_dirs[0] / 'orders-0' / f'{0:020}.log').read_bytes()
    )
    node.start()
    with_file = [
        dohle.binary(),
        'restore-records',
        '--file',
        file,
        '--execute',
        '--bootstrap-server',
        cluster.bootstrap_servers,
        '--topic',
        'orders',
    ]
    assert '--internal-records' in failure_of(cluster.sandbox.run, with_file)
    assert_has_orders(cluster, 10)
    assert 'Restored 10 records' in cluster.sandbox.run([*with_file, '--internal-records'])


def write_transaction(cluster, value):
    producer = Producer({**cluster.client_config(), 'transactional.id': 'shop'})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce('payments', value)
    producer.commit_transaction(WAIT_S)


@pytest.mark.parametrize(
    'copy_order',
    [
        pytest.param((3, 4, 5, 0, 1, 2), id='controllers_first'),
        pytest.param((2, 5, 1, 0, 3, 4), id='mixed', marks=pytest.mark.long),
    ],
)
def test_copies_from_different_times_are_restored_up_to_the_newest(shards, copy_order):
    """Nodes 0 to 2 are brokers. The nodes with the oldest copies start first, and the second controller has no copy."""
    with dohle.Cluster(controllers=3, shards=shards) as cluster, runbook(cluster, BACKUP) as page:
        nodes = [cluster.nodes[index] for index in copy_order]
        brokers, controllers = ([node for node in nodes if role in node.roles] for role in ('broker', 'controller'))
        for topic in ('orders', 'payments'):
            cluster.run('topics', '--create', '--topic', topic, '--replica-assignment', '0:1:2')
        count = 0
        for node in nodes:
            if node in brokers:
                write_orders(cluster, count, count + 10)
                write_transaction(cluster, f'{count}')
                count += 10
            else:
                cluster.run('topics', '--create', '--topic', f'before-copy-{node.id}')
            stop_nodes(node)
            cluster.sandbox.run(['cp', '-a', node.log_dirs[0], node.directory / 'copy'])
            page.run('doctor', {'/var/lib/dohle/data': node.directory / 'copy'})
            node.start()
        write_orders(cluster, 1000, 1010)
        stop_nodes(*brokers)
        stop_nodes(*controllers)

        for node in nodes:
            restore(node.directory / 'copy', node.log_dirs[0])
        [segment] = (brokers[0].log_dirs[0] / 'orders-0').glob('*.log')
        segment.unlink()
        assert 'orders-0: ' in failure_of(page.run, 'restore-disks', on(brokers[0]))
        cluster.sandbox.run([dohle.binary(), 'restore-disks', '--config', brokers[0].config_file, '--accept-damage'])
        empty_controller(cluster, runbook(cluster, LOST_QUORUM), controllers[1], controllers[0])
        for node in brokers[1:] + controllers:
            assert f'Node {node.id} is prepared' in page.run('restore-disks', on(node))

        start_nodes(*controllers)
        for node in brokers:
            start_nodes(node)
        cluster.wait_until_ready()
        for node in brokers:
            page.run('find-hanging', {'BROKER_ID': node.id})
        assert f'before-copy-{controllers[-1].id}' in cluster.run('topics', '--list').split()
        write_orders(cluster, 30, 40)
        write_transaction(cluster, '30')
        assert_has_orders(cluster, 40)
        assert cluster.run(
            'console-consumer',
            '--topic',
            'payments',
            '--from-beginning',
            '--max-messages',
            4,
            '--isolation-level',
            'read_committed',
        ).split() == ['0', '10', '20', '30']


@pytest.mark.long
@pytest.mark.builds('tools_test')
def test_all_orders_of_copying_and_starting():
    command = [
        built('apps/tools_test'),
        '--gtest_also_run_disabled_tests',
        '--gtest_filter=RestoreDisks.DISABLED_AllPairsOfOrders',
    ]
    assert '[  PASSED  ] 1 test' in subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_two_emptied_controllers_follow_the_intact_third(cluster):
    *emptied, intact = cluster.nodes
    assert_has_orders(cluster, 10)
    wait_until_in_sync(cluster)
    stop_nodes(*cluster.nodes)
    with runbook(cluster, LOST_QUORUM) as page:
        for node in emptied:
            empty_controller(cluster, page, node, intact)
        start_nodes(intact, *emptied)
        assert 'LeaderId' in retried(page.run, 'describe --status')
    wait_until_in_sync(cluster)
    assert_has_orders(cluster, 10)


def test_records_survive_a_restore_of_older_metadata(cluster):
    copies = {node.directory / 'copy': node.log_dirs[0] / '__cluster_metadata-0' for node in cluster.nodes}
    assert_has_orders(cluster, 10)
    stop_nodes(*cluster.nodes)
    for copy, metadata_log in copies.items():
        cluster.sandbox.run(['cp', '-a', metadata_log, copy])
    start_nodes(*cluster.nodes)
    wait_until_in_sync(cluster)
    # Each restart of the leader raises its epoch beyond that in the copies.
    for number in range(10, 13):
        [partition] = partitions(cluster.bootstrap_servers, 'orders')
        restart(cluster.nodes[partition.leader])
        wait_until_in_sync(cluster)
        write_orders(cluster, number, number + 1)

    stop_nodes(*cluster.nodes)
    for copy, metadata_log in copies.items():
        restore(copy, metadata_log)
    start_nodes(*cluster.nodes)
    wait_until_in_sync(cluster)
    write_orders(cluster, 13, 15)
    assert_has_orders(cluster, 15)
    assert any('later leader epoch than the cluster' in node.log for node in cluster.nodes)
