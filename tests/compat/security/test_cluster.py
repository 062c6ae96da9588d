"""Three static voters with SASL_SSL, SCRAM and client certificates between them."""

import pytest
from fixtures import requires
from fixtures.certificates import keystore
from fixtures.manual_nodes import start_nodes

from .secured_node import SCRAM_USERS, ScramNode, login, node_login

pytestmark = pytest.mark.shards(1)


@pytest.fixture
@requires('kcat')
def nodes(sandbox, stores, shards):
    members = [ScramNode(sandbox, node_id, ['SASL', 'CONTROLLER'], stores, shards) for node_id in (1, 2, 3)]
    for node in members:
        node.settings |= {
            'controller.quorum.voters': [f'{each.id}@{each.addresses["CONTROLLER"]}' for each in members],
            'default.replication.factor': 3,
            'min.insync.replicas': 3,
            'listener.name.sasl.ssl.client.auth': 'required',
        }
        node.format(*SCRAM_USERS)
    start_nodes(*members)
    return members


def test_transactions_commit_before_and_after_a_restart_with_a_changed_password(nodes, pki):
    first, certificate = nodes[0], keystore(pki / 'alice.p12')
    alice = first.client('SASL', certificate | login('SCRAM-SHA-512'))
    producer = {
        **certificate,
        'sasl.mechanism': 'SCRAM-SHA-512',
        'sasl.username': 'alice',
        'sasl.password': 'alice-canary',
        'transactional.id': 't',
        'sticky.partitioning.linger.ms': 0,
    }

    def assert_transaction_commits(topic):
        first.run('topics', '--create', '--topic', topic, '--partitions', 3, client=alice)
        first.kcat('SASL', producer, '-P', '-t', topic, input=''.join(f'{number}\n' for number in range(30)))
        read = first.run(
            'console-consumer',
            '--topic',
            topic,
            '--from-beginning',
            '--isolation-level',
            'read_committed',
            '--max-messages',
            30,
            client=alice,
        )
        assert sorted(map(int, read.split())) == list(range(30))

    assert_transaction_commits('before')
    # The new password is only in the metadata log, which no voter has replayed when they have to authenticate each other.
    first.run(
        'configs',
        '--entity-type',
        'users',
        '--entity-name',
        'node',
        '--alter',
        '--add-config',
        'SCRAM-SHA-512=[password=next]',
        client=alice,
    )
    for node in nodes:
        node.kill()
        node.settings |= node_login('next')
    start_nodes(*nodes)
    assert_transaction_commits('after')
