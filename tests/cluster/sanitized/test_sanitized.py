"""Three sanitized nodes with four moving shards and overlapping flushes, through transactions, restarts and kills.

The nodes run under TSan, or under the sanitizer of `--preset`. The fixture `no_sanitizer_report` fails the test on any report.
"""

import itertools
import pathlib
import subprocess
import time

import confluent_kafka
import dohle
import pytest
from fixtures import ROOT, WAIT_S
from fixtures.probes import wait_until_in_sync
from fixtures.topics import Topics
from fixtures.verified_load import VerifiedLoad

# The time limit excludes the fixtures, because one of them builds the node.
pytestmark = [pytest.mark.asan, pytest.mark.tsan, pytest.mark.requires('cc'), pytest.mark.timeout(func_only=True)]

TOPIC, PARTITIONS = 'transactions', 4
OVERLAP = 'journal flushes overlap'
MIN_OVERLAPS = 10  # of a node, before each stop or kill
# Too large for the journal, so these commits use the lanes of the file stage.
LARGE_RECORD_BYTES = 100_000
SETTINGS = {
    'internal.shard.shuffle': 'true',
    # A slow node must not count as failed.
    'controller.quorum.fetch.timeout.ms': 6000,
    'controller.quorum.election.timeout.ms': 2000,
    'controller.quorum.request.timeout.ms': 6000,
}


@pytest.fixture
def node_command(request, tmp_path, sanitizer_reports):
    """Replaces the program in the command of a node."""
    program, options = dohle.binary(), request.config.option
    if options.preset == 'release':
        program = ROOT / 'build/tsan-node/dohle-node'
        # Also with --no-build, which refers to the release build: an outdated node would prove nothing.
        build = [ROOT / 'tools/dev/build.py', '--preset', 'tsan-node', 'dohle_node']
        subprocess.run(['setpriv', '--pdeathsig', 'TERM', *build], check=True)
    source, library = pathlib.Path(__file__).with_name('slow_flushes.c'), tmp_path / 'slow_flushes.so'
    subprocess.run(['cc', '-O1', '-Wall', '-Werror', '-shared', '-fPIC', source, '-o', library], check=True)
    reports = f'log_path="{sanitizer_reports}/report"'
    return [
        'env',
        f'LD_PRELOAD={library}',
        f'ASAN_OPTIONS={reports} verify_asan_link_order=0',
        f'TSAN_OPTIONS={reports} halt_on_error=1 suppressions="{ROOT}/tools/dev/tsan_suppressions.txt"',
        program,
    ]


@pytest.fixture
def cluster(node_command):
    class SanitizedCluster(dohle.Cluster):
        def _start_nodes(self):
            for node in self.nodes:
                node.command = [*node_command, *node.command[1:]]
            super()._start_nodes()

    with SanitizedCluster(shards=4, settings=SETTINGS, timeout_s=300) as started:
        yield started


def retry(call):
    deadline = time.monotonic() + WAIT_S
    while True:
        try:
            return call(WAIT_S)
        except confluent_kafka.KafkaException as error:
            if not error.args[0].retriable() or time.monotonic() > deadline:
                raise


class Transactions:
    """A producer whose transactions write to all partitions. Every third one is aborted."""

    def __init__(self, cluster):
        layout = ['--partitions', PARTITIONS, '--config', 'internal.segment.bytes=250000']
        cluster.run('topics', '--create', '--topic', TOPIC, *layout)
        wait_until_in_sync(cluster, TOPIC)
        self.committed = []
        self._numbers = itertools.count()
        self._producer = confluent_kafka.Producer(
            {
                **cluster.client_config(),
                'transactional.id': 'sanitized',
                'transaction.timeout.ms': 900_000,
                'max.in.flight': 1,
                'reconnect.backoff.max.ms': 500,
                'log_level': 0,
            }
        )
        retry(self._producer.init_transactions)

    def run(self, while_open=lambda: None):
        number = next(self._numbers)
        self._producer.begin_transaction()
        records = self._write(f'{number} first', LARGE_RECORD_BYTES if number % 2 == 0 else 0)
        while_open()
        records += self._write(f'{number} second', 0)
        if number % 3 == 1:
            retry(self._producer.abort_transaction)
        else:
            retry(self._producer.commit_transaction)
            self.committed += records

    def _write(self, text, size):
        records = [(str(partition), text.ljust(size)) for partition in range(PARTITIONS)]
        for key, value in records:
            self._producer.produce(TOPIC, value, key, partition=int(key))
        assert self._producer.flush(WAIT_S) == 0
        return records


def run_until_commits_overlap(node, transactions):
    wanted, deadline = node.log.count(OVERLAP) + MIN_OVERLAPS, time.monotonic() + WAIT_S
    while node.log.count(OVERLAP) < wanted:
        assert node.is_running, node
        assert time.monotonic() < deadline, f'the commits of {node} do not overlap'
        transactions.run()


def by_partition(records):
    """Keeps the order within each partition, and shortens the padding for the message of a failure."""
    return sorted(((key, value.rstrip(), len(value)) for key, value, *_ in records), key=lambda record: record[0])


def test_records_survive_restarts_and_kills_while_commits_overlap(cluster):
    transactions = Transactions(cluster)
    load = VerifiedLoad(cluster, pause_ms=200)
    for end, status in ((dohle.Node.stop, 0), (dohle.Node.kill, -9)):
        for node in cluster.nodes:

            def end_node(end=end, node=node, status=status):
                assert end(node) == status

            run_until_commits_overlap(node, transactions)
            transactions.run(while_open=end_node)
            node.start()
            load.wait_for_progress()

    topics = Topics(cluster)
    try:
        # The markers of the last transaction may still be on their way.
        topics[TOPIC].wait_for_count(len(transactions.committed))
        assert by_partition(topics[TOPIC].records()) == by_partition(transactions.committed)
    finally:
        topics.close()
    load.stop_and_verify(min_records=200)
    for node, partition in itertools.product(cluster.nodes, range(PARTITIONS)):
        assert len(list(node.log_dirs[0].glob(f'{TOPIC}-{partition}/*.log'))) > 1, 'no segment was rolled'
