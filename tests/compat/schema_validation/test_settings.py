"""The broker's settings for the registry, and the topic settings in mirrors and in Apache Kafka."""

import json
import subprocess
import re
import socket

import dohle
import pytest
from fixtures import JAVA, ROOT, eventually, jars
from fixtures.probes import outcome_of, request

from .validated import IDS, INVALID, PAYLOADS, RETRIABLE, RawProducer, order, wait_for_leader


def create(cluster, topic, config):
    cluster.run(
        'topics',
        '--create',
        '--topic',
        topic,
        *(word for name, value in config.items() for word in ('--config', f'{name}={value}')),
    )
    wait_for_leader(cluster, topic)


def produce_after_restart(node, settings, values):
    node.stop()
    node.settings |= settings
    node.start()
    with RawProducer(node) as raw:
        return raw.produce('orders', values)


def test_commands_of_the_guide(sandbox):
    start, *blocks = re.findall(r'(?s)```sh\n(.*?)```', (ROOT / 'docs/SCHEMA-VALIDATION.md').read_text())
    dev = sandbox.spawn('dev', [dohle.binary(), *start.split()[1:], '--host', '127.0.0.1', '--port', 0])
    registry = eventually(lambda: re.search(r'Schema Registry: (\S+)', dev.log))[1]
    brokers = re.search(r'(?m)^127\.0\.0\.1:\d+$', dev.log)[0]

    def run(script):
        script = script.replace('--property', f'--property schema.registry.url={registry} --property').replace(
            'localhost:9092', brokers
        )
        script = re.sub(r'bin/kafka-([a-z-]+)(\.sh)?', rf'{dohle.binary()} \1', script)
        return sandbox.run(['bash'], input=f'exec 2>&1\n{script}\ntrue', env={'PATH': '/usr/bin:/bin'})

    assert 'Invalid value: it was not written with a Schema Registry' in run(blocks[0])
    run(blocks[1])
    eventually(lambda: 'Invalid value' not in run(blocks[0].splitlines()[-1]))
    assert run('bin/kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic payments').strip() == 'payments:0:2'
    assert dev.stop() == 0


def test_https_and_logins_with_confluents_names(dohle_broker):
    registry, node, ca = (
        dohle_broker.start_registry(https=True, logins={'broker': 'secret'}),
        dohle_broker.nodes[0],
        dohle_broker.credentials.ca_file,
    )
    schema = request(
        f'{registry.url}/subjects/orders-value/versions',
        'POST',
        json={'schema': json.dumps('string')},
        auth=('broker', 'secret'),
        verify=str(ca),
    ).json()['id']
    create(dohle_broker, 'orders', IDS)
    values = [order(schema, 'tea')]
    steps = [
        ({}, 'the broker has no confluent.schema.registry.url'),
        ({'confluent.schema.registry.url': 'no URL'}, 'its startup log says why'),
        ({'confluent.schema.registry.url': registry.url}, 'certificate'),
        ({'confluent.ssl.truststore.type': 'PEM', 'confluent.ssl.truststore.location': ca}, '401'),
    ]
    for settings, reason in steps:
        response = produce_after_restart(node, settings, values)
        assert response.error == RETRIABLE and reason in response.message
    for settings in (
        {'confluent.basic.auth.credentials.source': 'USER_INFO', 'confluent.basic.auth.user.info': 'broker:secret'},
        {
            'confluent.basic.auth.credentials.source': 'URL',
            'confluent.schema.registry.url': registry.url.replace('//', '//broker:secret@'),
        },
    ):
        produce_after_restart(node, settings, values)
        with RawProducer(node) as raw:
            assert raw.produce_with_retries('orders', values).error == 0
    assert (
        'Schema validation is unavailable: schema.registry.url' in node.log
        and 'is not known and is ignored' not in node.log
    )
    assert 'secret@' not in node.log + dohle_broker.run(
        'configs', '--describe', '--entity-type', 'brokers', '--entity-name', 0, '--all'
    )


def warnings(cluster, tool, *arguments):
    command = [dohle.binary(), tool, '--bootstrap-server', cluster.bootstrap_servers, '--topic', 'warned']
    return subprocess.run([*command, *arguments], capture_output=True, text=True, check=True).stderr


def test_the_tools_warn_about_brokers_without_a_registry(shared, dohle_broker):
    create_topic = ('topics', '--create', '--config', 'confluent.value.schema.validation=true')
    alter = ('configs', '--alter', '--add-config')
    expected = 'These brokers have no confluent.schema.registry.url: 0.'
    assert expected in warnings(dohle_broker, *create_topic)
    assert expected in warnings(dohle_broker, *alter, 'confluent.key.schema.validation=TRUE')
    assert warnings(dohle_broker, *alter, 'confluent.key.schema.validation=false') == ''
    assert warnings(shared.cluster, *create_topic) == ''


def test_the_tools_warn_if_they_may_not_check_for_a_registry():
    settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found': True,
    }
    turn_on = ('configs', '--alter', '--add-config', 'confluent.value.schema.validation=true')
    with dohle.Broker(settings=settings) as broker:
        create(broker, 'warned', {})
        broker.run('acls', '--add', '--allow-principal', 'User:*', '--operation', 'ClusterAction', '--cluster')
        eventually(lambda: 'It is unknown whether every broker has' in warnings(broker, *turn_on))


def mirror_command(source, target, topic, *options):
    return [
        dohle.binary(),
        'mirror',
        '--from',
        source.bootstrap_servers,
        '--to',
        target.bootstrap_servers,
        '--topics',
        topic,
        *options,
    ]


def topic_with_an_invalid_record(shared, raw, topic):
    schema = shared.topic(topic, {})
    assert raw.produce(topic, [b'old']).error == 0
    shared.configure(topic, IDS)
    assert raw.produce_with_retries(topic, [order(schema, 'new')]).error == 0


def end_offset(cluster, topic):
    return outcome_of(cluster.run, 'get-offsets', '--topic', topic)[1].strip().rpartition(':')[2]


def test_a_mirror_that_keeps_offsets_is_not_validated(shared, raw, dohle_broker):
    topic_with_an_invalid_record(shared, raw, 'kept')
    dohle_broker.sandbox.spawn('mirror', mirror_command(shared.cluster, dohle_broker, 'kept', '--keep-offsets'))
    eventually(lambda: end_offset(dohle_broker, 'kept') == '2')
    assert 'confluent.value.schema.validation=true' in dohle_broker.run('topics', '--describe', '--topic', 'kept')


def test_an_ordinary_copy_is_validated_only_after_its_promotion(shared, raw, dohle_broker):
    topic_with_an_invalid_record(shared, raw, 'moved')
    command = mirror_command(shared.cluster, dohle_broker, 'moved')
    mirror = dohle_broker.sandbox.spawn('mirror', command)
    eventually(lambda: end_offset(dohle_broker, 'moved') == '2')
    eventually(lambda: 'run --promote for setting:confluent.value.schema.validation:moved' in mirror.log)
    mirror.stop()
    dohle_broker.sandbox.run([*command, '--promote'])
    eventually(
        lambda: 'confluent.value.schema.validation=true' in dohle_broker.run('topics', '--describe', '--topic', 'moved')
    )


def test_a_restore_is_not_validated(shared, raw, dohle_broker):
    """The target has no registry."""
    topic_with_an_invalid_record(shared, raw, 'restored')
    backups = dohle_broker.sandbox.directory / 'backups'
    dohle_broker.sandbox.run(
        [dohle.binary(), 'backup', '--from', shared.cluster.bootstrap_servers, '--to', backups, '--topics', 'restored']
    )
    dohle_broker.sandbox.run(
        [dohle.binary(), 'restore', '--from', backups, '--to', dohle_broker.bootstrap_servers, '--topics', 'restored']
    )
    assert end_offset(dohle_broker, 'restored') == '2'
    assert 'confluent.value.schema.validation=true' in dohle_broker.run('topics', '--describe', '--topic', 'restored')


def test_mirrormaker_does_not_copy_the_settings(shared, raw, dohle_broker):
    topic_with_an_invalid_record(shared, raw, 'renamed-copy')
    factors = {
        f'{topic}replication.factor': 1
        for topic in (
            '',
            'checkpoints.topic.',
            'heartbeats.topic.',
            'offset-syncs.topic.',
            'offset.storage.',
            'status.storage.',
            'config.storage.',
        )
    }
    file = dohle_broker.properties_file(
        {
            'clusters': 'a,b',
            'a.bootstrap.servers': shared.cluster.bootstrap_servers,
            'a->b.enabled': True,
            'b.bootstrap.servers': dohle_broker.bootstrap_servers,
            'a->b.topics': 'renamed-copy',
            **factors,
        }
    )
    dohle_broker.sandbox.spawn('mirror', [dohle.binary(), 'connect-mirror-maker', file])
    eventually(lambda: end_offset(dohle_broker, 'a.renamed-copy') == '2')


@pytest.mark.long
def test_a_mirror_to_apache_kafka_names_the_setting_to_exclude(shared, raw, kafka):
    topic_with_an_invalid_record(shared, raw, 'to-kafka')
    command = mirror_command(shared.cluster, kafka, 'to-kafka')
    status, output = outcome_of(kafka.sandbox.run, [*command, '--plan'])
    assert status == 1 and 'confluent.value.schema.validation' in output, output
    mirror = kafka.sandbox.spawn('mirror', [*command, '--exclude-configs', 'confluent.*,schema.validation.*'])
    eventually(lambda: end_offset(kafka, 'to-kafka') == '2')
    mirror.stop()
    status, output = outcome_of(kafka.sandbox.run, [*command, '--verify'])
    assert status == 1 and 'setting:confluent.value.schema.validation:to-kafka' in output, output


@pytest.mark.long
def test_apache_kafka_opens_the_directory_and_does_not_validate(dohle_broker):
    node, sandbox = dohle_broker.nodes[0], dohle_broker.sandbox
    create(
        dohle_broker,
        'orders',
        {**PAYLOADS, 'confluent.value.subject.name.strategy': 'RecordNameStrategy', 'schema.validation.mode': 'reject'},
    )
    assert (
        produce_after_restart(
            node, {'confluent.schema.registry.url': f'http://127.0.0.1:{sandbox.reserve_port()}'}, [b'text']
        ).error
        == INVALID
    )
    node.stop()

    kafka = sandbox.spawn(
        'kafka', [*JAVA, '-Xmx400m', '-cp', jars() / '*', 'kafka.Kafka', node.config_file], cwd=sandbox.directory
    )
    kafka.wait_until(lambda: socket.create_connection(node.addresses['PLAINTEXT'].split(':')))
    dohle_broker.run('console-producer', '--topic', 'orders', input='text\n')
    dohle_broker.run('configs', '--alter', '--topic', 'orders', '--add-config', 'retention.ms=86400000')
    assert end_offset(dohle_broker, 'orders') == '1'
    assert 'validation' not in dohle_broker.run('topics', '--describe', '--topic', 'orders')
    kafka.stop()

    node.start()
    assert end_offset(dohle_broker, 'orders') == '1'
