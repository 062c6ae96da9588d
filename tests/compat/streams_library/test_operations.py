"""Metrics, a missing output topic, and the tools that reset an application."""

import re
import time

import dohle
import pytest
from deployment import acls
from fixtures import eventually

from .applications import BROKER_SETTINGS, Applications

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

RESET = ('streams-application-reset', '--application-id', 'app')


@pytest.fixture
def apps(compiled, shards):
    # A killed member stays in its group for the whole test.
    settings = {**BROKER_SETTINGS, 'auto.create.topics.enable': 'false', 'group.streams.session.timeout.ms': 600_000}
    with dohle.Broker(shards=shards, settings=settings) as broker:
        applications = Applications(broker, compiled)
        applications.create_topic('in')
        applications.write('in', dict.fromkeys('abcde', 'value'))
        yield applications


def metric(instance, name, label=''):
    """The latest value; -1 if there is none."""
    values = re.findall(rf'kafka_streams_{name}{{.*{label}.*}} (\S+)\n', instance.log)
    return float(values[-1]) if values else -1


def report_of(apps, command):
    """The tool's output, also if it fails."""
    try:
        return apps.cluster.run(*command.split())
    except dohle.CommandError as error:
        return str(error)


@pytest.mark.parametrize('guarantee', ['at_least_once', 'exactly_once_v2'])
def test_missing_output_shows_in_log_and_lag(apps, guarantee):
    instance = apps.start('one', 'monitored', {'processing.guarantee': guarantee, 'producer.max.block.ms': 600_000})
    instance.wait_until(lambda: 'Output topic out does not exist' in instance.log)
    instance.wait_until(lambda: metric(instance, 'records_lag') == 5 and metric(instance, 'missing_output_topics') == 1)
    apps.create_topic('out')
    instance.wait_until(lambda: metric(instance, 'records_lag') == 0 and metric(instance, 'missing_output_topics') == 0)
    eventually(lambda: len(apps.read('out')) == 5)


def test_missing_output_shows_before_the_first_write(apps):
    instance = apps.start('one', 'monitored', {'processing.guarantee': 'at_least_once', 'commit.interval.ms': 600_000})
    instance.wait_until(lambda: 'Output topic out does not exist' in instance.log)
    instance.wait_until(lambda: metric(instance, 'records_lag') == 5)
    assert metric(instance, 'records_produced_total') == 0


def test_deleted_output_shows_in_log_and_lag(apps):
    apps.create_topic('out')
    instance = apps.start('one', 'monitored')
    eventually(lambda: len(apps.read('out')) == 5)
    apps.cluster.run('topics', '--delete', '--topic', 'out')
    apps.write('in', {'f': 'value'})
    instance.wait_until(lambda: 'Output topic out does not exist' in instance.log)
    instance.wait_until(lambda: metric(instance, 'records_lag') == 1)


def test_latency_and_store_metrics(apps):
    apps.create_topic('out')
    apps.create_topic('names')
    apps.write('names', dict.fromkeys('abc', 'name'))
    instance = apps.start('one', 'monitored', {'client.id': 'global'})
    instance.wait_until(lambda: metric(instance, 'record_e2e_latency_max', 'SINK') > 0)
    age_ms = time.time() * 1000 - min(record.timestamp()[1] for record in apps.read('in'))
    assert 0 < metric(instance, 'record_e2e_latency_min', 'SOURCE') <= age_ms
    store = 'rocksdb_state_id="counts"'
    for name in ('put_rate', 'get_rate'):
        assert metric(instance, name, store) == pytest.approx(5 / 30, rel=0.5)
    assert metric(instance, 'delete_rate', store) == 0
    assert metric(instance, 'size_all_mem_tables', store) > 0
    global_store = 'in_memory_state_id="names"'
    instance.wait_until(lambda: metric(instance, 'num_keys', global_store) == 3)
    assert metric(instance, 'put_rate', f'"-1_-1",{global_store}') == pytest.approx(3 / 30, rel=0.5)
    assert metric(instance, 'get_rate', rf'"\d_0",{global_store}') == pytest.approx(5 / 30, rel=0.5)


@pytest.mark.parametrize('protocol', ['streams', 'classic'])
def test_reset_needs_an_empty_group_or_force(apps, protocol):
    def assert_rejected():
        with pytest.raises(dohle.CommandError, match='still active'):
            apps.cluster.run(*RESET)
        assert 'app-counts-changelog' in apps.cluster.run('topics', '--list')

    apps.create_topic('out')
    instance = apps.start('one', 'monitored', {'group.protocol': protocol})
    eventually(lambda: len(apps.read('out')) == 5)
    assert_rejected()
    other = 'consumer-groups --topic in' if protocol == 'streams' else 'streams-groups --input-topic in'
    for tool in ('share-groups --topic in', other):
        command = f'{tool} --reset-offsets --group app --to-earliest --execute'
        assert 'still active' in report_of(apps, command)
    instance.kill()
    apps.cluster.run(*RESET, '--force', '--dry-run')
    assert_rejected()
    apps.cluster.run(*RESET, '--force', '--input-topics', 'in')
    eventually(lambda: 'app-counts-changelog' not in apps.cluster.run('topics', '--list'))


def test_reset_keeps_the_topics_of_an_application_with_a_longer_id(apps):
    for topic in ('out', 'app-v2-changelog'):  # the second is for a store of `app`
        apps.create_topic(topic)
    apps.start('one', 'monitored', {'application.id': 'app-v2'})
    eventually(lambda: len(apps.read('out')) == 5)
    assert 'Keeping topic app-v2-counts-changelog' in apps.cluster.run(*RESET)
    eventually(lambda: re.findall('app-.*', apps.cluster.run('topics', '--list')) == ['app-v2-counts-changelog'])


def test_reset_deletes_only_what_is_certain(compiled, shards):
    settings = {**BROKER_SETTINGS, 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}
    with dohle.Broker(shards=shards, security='SASL_PLAINTEXT', settings=settings) as broker:
        apps = Applications(broker, compiled)
        user = apps.add_user('owner', acls.streams('app', 'in', 'out'))
        own, foreign = 'app-word-counts-changelog', 'app-v2-counts-changelog'
        for topic in ('in', 'out', foreign, 'app-old-changelog', 'app-KSTREAM-AGGREGATE-STATE-STORE-01-changelog'):
            apps.create_topic(topic)
        apps.write('in', {'key': 'value'})
        instance = apps.start('one', 'monitored', {**broker.java_config(user), 'client.id': 'word-counts'})
        eventually(lambda: apps.committed_offsets('app'))
        instance.kill()
        before = apps.committed_offsets('app')

        for caller in ({'user': user}, {}):  # a super user sees all groups, but one may have expired
            with pytest.raises(dohle.CommandError, match=rf'topics \[{foreign}\] may belong to another application'):
                broker.run(*RESET, '--force', '--input-topics', 'in', **caller)
        assert apps.committed_offsets('app') == before
        assert {own, foreign} < set(broker.run('topics', '--list').split())

        broker.run(*RESET, '--internal-topics', foreign, user=user)
        eventually(lambda: foreign not in broker.run('topics', '--list'))
        broker.run(*RESET, user=user)
        eventually(lambda: 'app-' not in broker.run('topics', '--list'))


def test_reset_rejects_an_active_share_group(apps):
    apps.cluster.spawn('console-share-consumer', '--topic', 'in', '--group', 'app')
    eventually(lambda: 'app' in apps.cluster.run('share-groups', '--list'))
    with pytest.raises(dohle.CommandError, match='active share group'):
        apps.cluster.run(*RESET, '--force')
