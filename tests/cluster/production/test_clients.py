"""`dohle clients` and the console's map show what the tests started."""

import functools
import json
import random

import confluent_kafka
import dohle
import pytest
from deployment import acls
from deployment.traffic import GROUP, ORDERS, PRODUCER
from fixtures import JAVA, WAIT_S, eventually, eventually_equal, jars

pytestmark = pytest.mark.builds('dohle_streams_library')

RECORDS = 100
RECORD_BYTES = 5000  # The headers of a record and of its batch add less than 2 %.


def listing(production, *arguments, user='admin'):
    return json.loads(production.cluster.run('clients', '--json', *arguments, user=user))


def uses(found, *kinds):
    """Each resource with the fields of its client, by user, kind and name."""
    return {
        (client['principal'].removeprefix('User:'), usage['kind'], usage['name']): client | usage
        for client in found['clients']
        for usage in client['resources']
        if usage['kind'] in kinds
    }


def write_with(producer, topic):
    for number in range(RECORDS):
        producer.produce(topic, random.Random(number).randbytes(RECORD_BYTES))
    assert producer.flush(WAIT_S) == 0


def read_with(consumer, count):
    records = consumer.consume(count, WAIT_S)
    assert [record.error() for record in records] == [None] * count


def run_java(cluster, tool, *arguments, user):
    config = cluster.properties_file(cluster.java_config(user))
    command = [*JAVA, '-cp', jars('tools') / '*', f'org.apache.kafka.tools.{tool}', '--command-config', config]
    cluster.sandbox.run([*command, '--bootstrap-server', cluster.bootstrap_servers, *arguments])


def change_leader(production, topic, replicas, plan):
    plan.write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'replicas': replicas}]}))
    production.cluster.run('reassign-partitions', '--reassignment-json-file', plan, '--execute')
    production.cluster.run('leader-election', '--election-type', 'preferred', '--topic', topic, '--partition', 0)
    production.wait_for_metadata()
    assert production.partitions(topic)[0].leader == replicas[0]


@pytest.mark.long
@pytest.mark.requires('java', 'mvn')
def test_counts_match_three_kinds_of_clients_across_a_leader_change(production, data_flow, tmp_path):
    cluster = production.cluster
    topic = production.create_topic('listed', replica_assignment=[[0, 1, 2]])
    java, librdkafka, ours = (
        production.add_user(name, acls.producer(topic) + acls.consumer(topic, name))
        for name in ('listed-java', '목록-librdkafka', 'listed-dohle')
    )
    load = ['--topic', topic, '--num-records', RECORDS, '--record-size', RECORD_BYTES, '--throughput', -1]
    write_with_ours = functools.partial(cluster.run, 'producer-perf-test', *load, user=ours)
    producer = confluent_kafka.Producer({**cluster.client_config(librdkafka), 'client.id': '주문'})
    with production.consumer(librdkafka, {'group.id': librdkafka, 'enable.auto.commit': True}) as consumer:
        consumer.subscribe([topic])
        run_java(cluster, 'ProducerPerformance', *load, user=java)
        write_with(producer, topic)
        write_with_ours()
        read_with(consumer, 3 * RECORDS)
        change_leader(production, topic, [1, 2, 0], tmp_path / 'plan.json')
        write_with(producer, topic)
        write_with_ours()
        read_with(consumer, 2 * RECORDS)
    everything = ['--topic', topic, '--from-beginning', '--max-messages', 5 * RECORDS]
    everything += ['--formatter-property', 'print.value=false']
    run_java(cluster, 'consumer.ConsoleConsumer', *everything, '--group', java, user=java)
    cluster.run('console-consumer', *everything, '--partition', 0, user=ours)

    found = listing(production, '--topic', topic)
    assert found['complete'] and [broker['coverage'] for broker in found['brokers']] == ['watching'] * 3
    # The console reads a record to measure the age of a group's lag.
    traffic = {key: use for key, use in uses(found, 'write', 'read').items() if use['client_id'] != 'dohle-console'}
    assert len(traffic) == 6, list(traffic)  # The followers are not among them.
    for user, software, rounds in (java, 'apache-kafka-java', 1), (librdkafka, 'confluent', 2), (ours, 'dohle', 2):
        written, read = traffic[user, 'write', topic], traffic[user, 'read', topic]
        assert written['bytes'] == pytest.approx(rounds * RECORDS * RECORD_BYTES, rel=0.05)
        assert read['bytes'] == pytest.approx(5 * RECORDS * RECORD_BYTES, rel=0.05)
        assert (written['records'], written['acks'], written['compression']) == (rounds * RECORDS, -1, 'none')
        assert software in written['software_name'] and written['address'] == '127.0.0.1'
        assert not any(usage['error'] and usage['error']['keeps_failing'] for usage in (written, read))
    assert traffic[librdkafka, 'write', topic]['client_id'] == '주문'
    assert set(uses(found, 'group')) == {(java, 'group', java), (librdkafka, 'group', librdkafka)}

    on_map = {('producer', user, 'write'): traffic[user, 'write', topic]['bytes'] for user in (java, librdkafka, ours)}
    for kind, user in ('group', java), ('group', librdkafka), ('consumer', ours):
        on_map[kind, user, 'read'] = traffic[user, 'read', topic]['bytes']
    eventually_equal(lambda: {key: edge['bytes'] for key, edge in data_flow(topic).items()}, on_map)
    production.delete_topic(topic)


def test_the_running_shop_has_rates_and_no_errors(production, data_flow):
    eventually(
        lambda: {key for key, edge in data_flow(ORDERS).items() if edge['bytesPerSecond'] and not edge['error']},
        lambda found: found >= {('producer', PRODUCER, 'write'), ('group', GROUP, 'read')},
    )
    assert 'User:CN=node' not in {client['principal'] for client in listing(production)['clients']}


def test_a_waiting_consumer_fails_until_it_gets_its_acl(production):
    topic = production.create_topic('listed.forgotten')
    production.produce(topic, ['x'])
    user = production.add_user('listed-waiting', [('group', 'waiting', 'READ')])
    with production.consumer(user, {'group.id': 'waiting'}) as consumer:
        consumer.subscribe([topic])
        assert consumer.poll(WAIT_S).error().name() == 'TOPIC_AUTHORIZATION_FAILED'
        assert 'KEEPS FAILING' in production.cluster.run('clients', '--topic', topic)
    production.grant(user, acls.consumer(topic, 'waiting'))
    with production.consumer(user, {'group.id': 'waiting'}) as consumer:
        consumer.subscribe([topic])
        read_with(consumer, 1)
    assert 'KEEPS FAILING' not in production.cluster.run('clients', '--topic', topic)
    production.delete_topic(topic)


@pytest.mark.parametrize('denied', ['group', 'read'])
def test_a_consumer_that_exits_after_one_denial_keeps_failing(production, denied):
    user = production.add_user(f'listed-no-{denied}', [('topic', ORDERS, 'DESCRIBE'), ('group', 'no-read', 'READ')])
    with production.consumer(user, {'group.id': f'no-{denied}'}) as consumer:
        consumer.subscribe([ORDERS])
        assert consumer.poll(WAIT_S).error().name().endswith('AUTHORIZATION_FAILED')
    [usage] = uses(listing(production, '--user', user), denied).values()
    assert usage['error']['keeps_failing']


def test_librdkafka_looks_up_a_deleted_topic_without_failing(production):
    """The topic's ACLs are deleted with it, so the lookups are denied."""
    topic = production.create_topic('listed.retired')
    user = production.add_user('listed-retired', acls.producer(topic))
    console = production.log_in('admin')
    producer = confluent_kafka.Producer(
        {**production.cluster.client_config(user), 'topic.metadata.refresh.interval.ms': 1000}
    )
    write_with(producer, topic)
    production.delete_topic(topic)
    production.cluster.run('acls', '--remove', '--force', '--topic', topic)

    overview = eventually(lambda: console.get('/overview'), lambda page: topic in page['missingTopics'])
    assert not [detail for problem in overview['problems'] for detail in problem['details'] if topic in detail]
    assert [use['use'] for use in console.get(f'/clients?topic={topic}')['clients'] if use['missingTopic']] == [
        'lookup'
    ]
    text = production.cluster.run('clients', '--user', user)
    assert 'MISSING TOPIC' in text and 'KEEPS FAILING' not in text

    production.create_topic(topic)
    eventually(lambda: 'KEEPS FAILING' in production.cluster.run('clients', '--user', user))
    production.delete_topic(topic)


def test_a_paused_consumer_uses_its_topic(production):
    def pause(consumer, partitions):
        consumer.assign(partitions)
        consumer.pause(partitions)

    topic = production.create_topic('listed.paused')
    with production.consumer('admin', {'group.id': 'paused', 'client.id': 'resting'}) as consumer:
        consumer.subscribe([topic], on_assign=pause)
        eventually(lambda: consumer.poll(0.1) is None and consumer.assignment())
        assert 'resting' in [client['client_id'] for client in listing(production, '--topic', topic)['clients']]
    production.delete_topic(topic)


def test_missing_brokers_are_reported():
    with dohle.Cluster(
        controllers=1, listeners={'OUTER': 'PLAINTEXT', 'INNER': 'PLAINTEXT'}, timeout_s=WAIT_S
    ) as cluster:
        stopped, hidden = cluster.nodes[1:3]
        hidden.stop()
        hidden.settings['advertised.listeners'] = f'INNER://{hidden.addresses["INNER"]}'
        hidden.start()
        stopped.stop()
        found = json.loads(cluster.run('clients', '--json'))
    assert [broker['coverage'] for broker in found['brokers']] == ['watching', 'no_response', 'no_response']
    assert not found['complete']


def test_denials_are_listed_for_those_who_may_describe_the_topic(production):
    topic = production.create_topic('listed.secret')
    user = production.add_user('listed-denied', [])
    expected = {
        (user, 'lookup', topic): 'TOPIC_AUTHORIZATION_FAILED',
        (user, 'group', '거부'): 'GROUP_AUTHORIZATION_FAILED',
    }

    def errors(caller='admin'):
        found = uses(listing(production, '--user', user, user=caller), 'lookup', 'group')
        return {key: usage['error']['name'] for key, usage in found.items()}

    with production.consumer(user, {'group.id': '거부', 'client.id': 'a\x1b[2J\nb'}) as consumer:
        assert consumer.list_topics(topic, WAIT_S).topics[topic].error
        eventually(errors, expected.__eq__)
    text = production.cluster.run('clients', '--user', f'User:{user}')
    assert 'KEEPS FAILING: TOPIC_AUTHORIZATION_FAILED in Metadata' in text
    assert '\x1b' not in text and '\nb' not in text and text.count('has been watching since') == 3

    def rejection(*arguments, caller):
        with pytest.raises(dohle.CommandError) as failure:
            listing(production, *arguments, user=caller)
        return failure.value.stderr

    assert 'Describe on the cluster' in rejection(caller=user)
    production.grant(user, acls.on_cluster('DESCRIBE'))
    assert list(errors(caller=user)) == [(user, 'group', '거부')]
    assert 'Describe on that topic' in rejection('--topic', topic, caller=user)
    assert 'was not found' in rejection('--topic', 'listed.mistyped', caller='admin')
    production.delete_topic(topic)


def test_a_throttled_producer_without_acks(production):
    cluster = production.cluster
    topic = production.create_topic('listed.flooded')
    user = production.add_user('listed-flood', acls.producer(topic))
    cluster.run('configs', '--alter', '--user', user, '--add-config', 'producer_byte_rate=10')
    production.wait_for_metadata()
    producer = confluent_kafka.Producer({**cluster.client_config(user), 'acks': 0, 'compression.type': 'lz4'})
    producer.produce(topic, 'x' * 50_000)
    assert producer.flush(WAIT_S) == 0
    [usage] = eventually(lambda: uses(listing(production, '--user', user), 'write')).values()
    assert (usage['acks'], usage['compression'], usage['records']) == (0, 'lz4', 1)
    assert usage['throttle_ms'] > 0 and 0 < usage['mean_batch_bytes'] < 1000
    production.delete_topic(topic)
