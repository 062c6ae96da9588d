"""The command-line tools, with the ACLs of ACLS.md."""

import functools
import json
import re

import dohle
import pytest
from confluent_kafka import Producer
from deployment import acls
from deployment.traffic import GROUP, ORDERS
from fixtures import eventually
from fixtures.probes import failure_of

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_a_team_manages_its_topic_and_group(production):
    topic, group = 'billing.invoices', '정산팀'
    user = production.add_user(
        '정산',
        [('topic', 'billing.*', 'CREATE WRITE READ ALTER ALTER_CONFIGS DELETE'), ('group', '정산*', 'READ DELETE')],
    )
    run = functools.partial(production.cluster.run, user=user)
    run('topics', '--create', '--topic', topic)
    production.wait_for_metadata()
    assert run('topics', '--list').split() == [topic]

    run(
        'console-producer',
        '--topic',
        topic,
        '--request-timeout-ms',
        60_000,
        '--message-send-max-retries',
        1000,
        input='하나\n둘\n셋\n',
    )
    consume = functools.partial(
        run, 'console-consumer', '--topic', topic, '--group', group, '--from-beginning', '--max-messages'
    )
    assert consume(2) == '하나\n둘\n'
    assert re.search(rf'{group} +{topic} +0 +2 +3 +1 ', run('consumer-groups', '--describe', '--group', group))
    run('consumer-groups', '--reset-offsets', '--group', group, '--topic', topic, '--to-offset', 1, '--execute')
    assert consume(2) == '둘\n셋\n'

    run('topics', '--alter', '--topic', topic, '--partitions', 2)
    run('configs', '--alter', '--topic', topic, '--add-config', 'retention.ms=3600000')
    production.wait_for_metadata()
    assert re.search(
        r'PartitionCount: 2\s+ReplicationFactor: 3.*retention.ms=3600000', run('topics', '--describe', '--topic', topic)
    )

    run('consumer-groups', '--delete', '--group', group)
    assert not production.committed_offsets(group)
    run('topics', '--delete', '--topic', topic)
    eventually(lambda: not production.partitions(topic))


def test_doctor_checks_a_transactional_id_without_ending_its_transaction(production):
    cluster, topic = production.cluster, production.create_topic('receipts')
    user = production.add_user('영수증', acls.producer(topic))
    settings = {'transactional.id': 'receipts-1'}
    doctor = [dohle.binary(), 'doctor', '--bootstrap-server', cluster.bootstrap_servers, '--topic', topic]
    doctor += ['--command-config', cluster.properties_file(cluster.java_config(user) | settings)]
    assert 'needs Write on the transactional-id receipts-1' in failure_of(cluster.sandbox.run, doctor)

    production.grant(user, acls.producer(topic, 'receipts-1'))
    producer = Producer(cluster.client_config(user) | settings)
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(topic, '하나')
    producer.flush()
    verdict = cluster.sandbox.run(doctor)
    assert 'has the ACLs it needs' in verdict
    assert 'health is unknown: this user lacks Describe on the cluster' in verdict
    producer.commit_transaction()
    eventually(lambda: production.values(topic) == ['하나'])
    production.delete_topic(topic)


def test_an_auditor_describes_the_cluster(production):
    user = production.add_user(
        '감사',
        [
            *acls.on_cluster('DESCRIBE DESCRIBE_CONFIGS'),
            ('topic', 'shop.*', 'DESCRIBE'),
            ('transactional_id', 'shop-*', 'DESCRIBE'),
        ],
    )
    run = functools.partial(production.cluster.run, user=user)
    assert sorted(
        re.findall(r'(?m)^(\d).*(?:Leader|Follower)', run('metadata-quorum', 'describe', '--replication'))
    ) == ['3', '4', '5']
    assert sorted(re.findall(r'rack: ([\w-]+)', run('broker-api-versions'))) == production.cluster.racks
    log_dirs = run('log-dirs', '--describe', '--topic-list', ORDERS)
    assert (log_dirs.count('"logDir"'), log_dirs.count(ORDERS)) == (6, 9)
    assert GROUP in run('consumer-groups', '--list').split()
    assert 'User:배송' in run('acls', '--list', '--group', GROUP)
    assert 'consumer_byte_rate' in run('configs', '--describe', '--entity-type', 'users', '--entity-default')
    assert 'shop-orders' in run('transactions', 'list')


def test_an_operator_moves_a_partition(production, tmp_path):
    topic = production.create_topic('moved', replica_assignment=[[0, 1]])
    production.produce(topic, ['하나', '둘'])
    user = production.add_user(
        '운영', [*acls.on_cluster('ALTER ALTER_CONFIGS'), ('topic', topic, 'DESCRIBE ALTER_CONFIGS')]
    )
    plan = tmp_path / 'plan.json'
    plan.write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'replicas': [2, 1]}]}))
    reassign = functools.partial(
        production.cluster.run, 'reassign-partitions', '--reassignment-json-file', plan, user=user
    )
    reassign('--execute', '--throttle', 10_000_000)
    eventually(lambda: production.partitions(topic)[0].replicas == [2, 1])
    production.wait_for_metadata()
    assert 'is completed' in reassign('--verify')
    assert production.values(topic) == ['하나', '둘']
    production.delete_topic(topic)
