"""Requests and settings that would lose a node's state are rejected."""

import json
import re
from pathlib import Path

import dohle
import pytest
from fixtures import eventually
from fixtures.manual import page_text
from fixtures.probes import failure_of, outcome_of, retried

pytestmark = pytest.mark.shards(1)

STATE_TOPICS = {
    '__consumer_offsets': ('compact', 'delete'),
    '__transaction_state': ('compact', '[compact,delete]'),
    '__share_group_state': ('delete', 'compact'),
    '__remote_log_metadata': ('delete', 'compact'),
}


@pytest.mark.parametrize('topic', STATE_TOPICS)
def test_state_topic_is_protected_until_it_is_listed(broker, topic):
    safe_policy, unsafe_policy = STATE_TOPICS[topic]
    broker.run('topics', '--create', '--topic', topic, '--config', f'cleanup.policy={safe_policy}')
    alter = ('configs', '--alter', '--topic', topic)
    commands = [
        (*alter, '--delete-config', 'cleanup.policy'),
        (*alter, '--add-config', f'cleanup.policy={unsafe_policy}'),
        (*alter, '--add-config', 'retention.ms=1000'),
        (*alter, '--add-config', 'retention.bytes=1000'),
        ('topics', '--alter', '--topic', topic, '--partitions', 2),
        ('topics', '--delete', '--topic', topic),
    ]
    retried(broker.run, *alter, '--add-config', 'retention.ms=-1,segment.ms=60000')
    for command in commands:
        assert f'unprotected.internal.topics={topic}' in failure_of(broker.run, *command)
    offsets = broker.sandbox.directory / 'offsets.json'
    offsets.write_text(json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'offset': -1}]}))
    assert 'InvalidTopic' in outcome_of(broker.run, 'delete-records', '--offset-json-file', offsets)[1]

    broker.run('configs', '--alter', '--broker-defaults', '--add-config', f'unprotected.internal.topics={topic}')
    for command in commands:
        broker.run(*command)


@pytest.mark.parametrize('policy', ['delete', 'compact', 'compact,delete'])
def test_compacted_topic_with_records_grows_only_if_that_is_accepted(broker, policy):
    topic = policy.replace(',', '-')
    grow = ('topics', '--alter', '--topic', topic, '--partitions')
    broker.run('topics', '--create', '--topic', topic, '--partitions', 1, '--config', f'cleanup.policy={policy}')
    broker.run(*grow, 2)
    broker.run('console-producer', '--topic', topic, '--reader-property', 'parse.key=true', input='key\tvalue\n')
    if policy == 'delete':
        broker.run(*grow, 3)
    else:
        assert 'would not be an increase' in failure_of(broker.run, *grow, 1)
        command = re.search(r'run: dohle (.*)', failure_of(broker.run, *grow, 3))[1]
        assert 'PartitionCount: 2' in broker.run('topics', '--describe', '--topic', topic)
        broker.sandbox.run([dohle.binary(), *command.split(), '--bootstrap-server', broker.bootstrap_servers])
    assert 'PartitionCount: 3' in broker.run('topics', '--describe', '--topic', topic)


def test_state_topic_inherits_no_retention():
    settings = {'log.retention.ms': 1, 'log.retention.check.interval.ms': 100, 'log.initial.task.delay.ms': 0}
    with dohle.Broker(settings=settings) as broker:

        def log_start(topic):
            return int(broker.run('get-offsets', '--topic', topic, '--time', 'earliest').rpartition(':')[2])

        def write(topic):
            broker.run('console-producer', '--topic', topic, input='x\n')

        broker.run('topics', '--create', '--topic', '__remote_log_metadata')  # the only one that a client can write to
        write('__remote_log_metadata')
        for expired in (1, 2):
            write('ordinary')
            eventually(lambda expired=expired: log_start('ordinary') == expired)
        assert log_start('__remote_log_metadata') == 0


def test_misspelt_setting_stops_the_node_and_is_rejected_as_a_dynamic_one(broker):
    server = [dohle.binary(), 'server', broker.nodes[0].config_file, '--override', 'authorizer.classname=x']
    assert 'did you mean authorizer.class.name?' in failure_of(broker.sandbox.run, server)
    change = ('configs', '--alter', '--broker-defaults', '--add-config', 'retention.ms=-1')
    assert 'did you mean log.retention.ms?' in failure_of(broker.run, *change)


def test_formatting_needs_a_chosen_directory(broker):
    settings = {name: value for name, value in broker.nodes[0].settings.items() if name != 'log.dirs'}
    command = ['storage', 'format', '--standalone', '-t', broker.cluster_id, '-c', broker.properties_file(settings)]
    output = failure_of(broker.sandbox.run, [dohle.binary(), *command])
    assert 'log.dirs is not set' in output or Path('/tmp/kafka-logs/meta.properties').exists()


def test_doctor_names_the_new_defaults_until_the_file_sets_them(broker):
    def advice(settings):
        output = broker.sandbox.run([dohle.binary(), 'doctor', '--config', broker.properties_file(settings)])
        return dict(re.findall(r'To keep the previous behaviour: (\S+)=(\S+)', output))

    required = re.compile(r'node\.id|process\.roles|log\.dirs|.*listener.*|controller\.quorum\.(voters|bootstrap.*)')
    settings = {name: value for name, value in broker.nodes[0].settings.items() if required.fullmatch(name)}
    previous = advice(settings)
    assert {'default.replication.factor', 'offsets.retention.minutes', 'log.erase.delay.ms'} <= set(previous)
    assert [pair for pair in previous.items() if '`{}={}`'.format(*pair) not in page_text('UPGRADING.md')] == []
    settings |= previous
    assert advice(settings) == {}

    assert advice(settings | {'sasl.enabled.mechanisms': 'SCRAM-SHA-512'}) == {}
    assert advice(settings | {'sasl.enabled.mechanisms': 'GSSAPI'}) == {'connections.max.reauth.ms': '0'}
    settings['config.providers'] = 'file'
    settings['config.providers.file.class'] = 'org.apache.kafka.common.config.provider.FileConfigProvider'
    limit = {'config.providers.file.param.allowed.paths': '/'}
    assert advice(settings) == limit
    assert advice(settings | limit) == {}
