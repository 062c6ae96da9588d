"""A cluster of an older commit stores some state, and is upgraded: node by node under load from release 1.3, and otherwise all at once."""

import re

import dohle
import pytest
from fixtures import eventually
from fixtures.manual_nodes import FormattedCluster, restart, start_nodes, stop_nodes
from fixtures.probes import active_controller, request, wait_until_in_sync
from fixtures.verified_load import VerifiedLoad

from .conftest import RELEASE_1_3, from_commits_since, includes

FIRST_WITH_ACLS_AND_SHARE_GROUPS = '9bcd7c80'
SETTINGS = {'auto.create.topics.enable': False, 'log.dir.reserve.bytes': None, 'log.dir.journal.bytes': None}
AUTHORIZER = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
}


def has_acls(commit):
    return includes(commit, FIRST_WITH_ACLS_AND_SHARE_GROUPS)


@pytest.fixture
def cluster(commit, old_binary, shards, monkeypatch):
    """The old program formats and runs the nodes. The tools are the new ones."""
    monkeypatch.setenv('DOHLE_BINARY', old_binary)
    with FormattedCluster(
        shards=shards, settings=SETTINGS | (AUTHORIZER if has_acls(commit) else {}), timeout_s=200
    ) as formatted:
        monkeypatch.undo()
        start_nodes(*formatted.nodes)
        yield formatted


@pytest.fixture
def upgrade(cluster, commit):
    """A function that upgrades all nodes, the active controller last. The load is verified after the test, and must have had no error."""

    def upgrade_stopped_nodes(after_each=lambda: None):
        stop_nodes(*cluster.nodes)
        for node in cluster.nodes:
            node.command[0] = dohle.binary()
        start_nodes(*cluster.nodes)
        wait_until_in_sync(cluster)
        for _ in cluster.nodes:
            after_each()

    def upgrade_nodes(after_each=lambda: None):
        controller = active_controller(cluster)
        for node in sorted(cluster.nodes, key=lambda node: node is controller):
            cluster.run('safe-to-stop', '--node-id', node.id, '--wait', 120)
            stop_nodes(node)
            node.command[0] = dohle.binary()
            start_nodes(node)
            load.wait_for_progress()
            after_each()

    if not includes(commit, RELEASE_1_3):
        yield upgrade_stopped_nodes
        return
    load = VerifiedLoad(cluster, pause_ms=10)
    yield upgrade_nodes
    load.stop_and_verify(min_records=1000)
    assert load.events('failed') == []


def create_topic(cluster, name, *options):
    cluster.run('topics', '--create', '--topic', name, '--partitions', 1, *options)
    wait_until_in_sync(cluster, name)


def start_old(cluster, old_binary, command, health_path, settings):
    server = dohle.Service(cluster.sandbox, command, command, {}, health_path)
    server.command[0], server.settings = old_binary, {'listeners': server.url, **settings}
    server.start()
    return server


def upgrade_server(server):
    server.command[0] = dohle.binary()
    restart(server)


def test_topic_settings_and_transactions_are_kept(cluster, upgrade):
    def transact():
        cluster.run(
            'producer-perf-test',
            '--topic',
            'ledger',
            '--num-records',
            10,
            '--record-size',
            10,
            '--throughput',
            -1,
            '--transactional-id',
            'ledger',
            '--transaction-duration-ms',
            100,
        )

    create_topic(cluster, 'ledger', '--config', 'retention.ms=12345678')
    transact()
    upgrade(after_each=transact)
    assert 'retention.ms=12345678' in cluster.run('topics', '--describe', '--topic', 'ledger')
    read = cluster.run(
        'console-consumer',
        '--topic',
        'ledger',
        '--partition',
        0,
        '--offset',
        'earliest',
        '--isolation-level',
        'read_committed',
        '--max-messages',
        40,
    )
    assert len(read.splitlines()) == 40


@from_commits_since(FIRST_WITH_ACLS_AND_SHARE_GROUPS)
def test_acl_is_kept_and_a_share_group_continues(cluster, upgrade):
    def assert_group_receives_only(numbers):
        cluster.run('console-producer', '--topic', 'jobs', input=''.join(f'{number}\n' for number in numbers))
        received = cluster.run(
            'console-share-consumer', '--topic', 'jobs', '--group', 'workers', '--max-messages', len(numbers)
        )
        assert sorted(map(int, received.split())) == list(numbers)

    cluster.run(
        'acls',
        '--add',
        '--deny-principal',
        'User:alice',
        '--operation',
        'Read',
        '--topic',
        'secret.',
        '--resource-pattern-type',
        'prefixed',
    )
    cluster.run(
        'configs',
        '--alter',
        '--entity-type',
        'groups',
        '--entity-name',
        'workers',
        '--add-config',
        'share.auto.offset.reset=earliest',
    )
    create_topic(cluster, 'jobs')
    assert_group_receives_only(range(20))
    upgrade()
    for node in cluster.nodes:
        acls = cluster.sandbox.run(
            [dohle.binary(), 'acls', '--list', '--bootstrap-server', node.addresses['PLAINTEXT']]
        )
        assert re.search(r'(?s)name=secret\., patternType=PREFIXED.*User:alice.*READ.*DENY', acls)
    assert_group_receives_only(range(20, 30))


def test_connectors_continue_at_their_offsets(cluster, upgrade, old_binary, tmp_path):
    def assert_lines_arrive_once(prefix):
        with source.open('a') as file:
            file.writelines(f'{prefix} {number}\n' for number in range(100))
        worker.wait_until(lambda: sink.read_text() == source.read_text())

    source, sink = tmp_path / 'source', tmp_path / 'sink'
    source.touch()
    create_topic(cluster, 'lines')
    worker = start_old(
        cluster,
        old_binary,
        'connect-distributed',
        '/connectors',
        {
            'bootstrap.servers': cluster.bootstrap_servers,
            'group.id': 'connect',
            'plugin.path': 'connect-file',
            'offset.storage.partitions': 2,
            **{f'{store}.storage.topic': f'connect-{store}' for store in ('config', 'offset', 'status')},
            **dict.fromkeys(['key.converter', 'value.converter'], 'org.apache.kafka.connect.json.JsonConverter'),
        },
    )
    for name, config in {
        'source': {'connector.class': 'FileStreamSource', 'file': str(source), 'topic': 'lines'},
        'sink': {'connector.class': 'FileStreamSink', 'file': str(sink), 'topics': 'lines'},
    }.items():
        eventually(lambda: request(f'{worker.url}/connectors', 'POST', json={'name': name, 'config': config}).ok)
    assert_lines_arrive_once('before')
    # Releases before 2.0 do not repeat a commit that the restart of the brokers interrupts.
    eventually(
        lambda: re.search(r'lines +0 +100 ', cluster.run('consumer-groups', '--describe', '--group', 'connect-sink'))
    )
    upgrade()
    upgrade_server(worker)
    assert_lines_arrive_once('after')
    assert worker.stop() == 0


def test_registry_keeps_its_schemas_and_ids(cluster, upgrade, old_binary):
    def register(subject, schema):
        return request(f'{registry.url}/subjects/{subject}/versions', 'POST', json={'schema': schema}).json()['id']

    registry = start_old(
        cluster, old_binary, 'schema-registry', '/subjects', {'kafkastore.bootstrap.servers': cluster.bootstrap_servers}
    )
    assert register('names', '"string"') == 1
    stored = request(f'{registry.url}/subjects/names/versions/1')
    assert stored.ok
    upgrade()
    upgrade_server(registry)
    assert request(stored.url).text == stored.text
    assert register('numbers', '"long"') == 2
    assert registry.stop() == 0
