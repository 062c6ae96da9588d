"""A sink stops before it passes records that were deleted unread, and continues past other unused offsets."""

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient
from fixtures import WAIT_S, eventually, eventually_equal
from fixtures.java_plugins import java_worker_settings
from fixtures.jdbc import UPSERT_BY_ID, rows

from .pipelines import S3Sink

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]


@pytest.fixture(params=['built-in', pytest.param('java', marks=pytest.mark.long)])
def create_sink(request, start_worker, tmp_path):
    """create_sink(overrides) copies the topic `t` to a file, whose lines `sink.copy()` returns."""
    is_java = request.param == 'java'
    plugins = java_worker_settings(tmp_path / 'plugins', 'file') if is_java else {'plugin.path': 'connect-file'}
    worker = start_worker(plugins | {'offset.flush.interval.ms': 500})

    def create(overrides=None):
        file = tmp_path / 'sink'
        file.touch()
        settings = {'connector.class': 'FileStreamSink', 'topics': 't', 'file': str(file)}
        settings |= {'value.converter': 'StringConverter'} | ({'connector.runtime': 'java'} if is_java else {})
        sink = worker.create('sink', settings | (overrides or {}))
        sink.copy = lambda: ''.join(file.read_text().split())
        return sink

    return create


def delete_records(broker, before, topic='t', partition=0):
    admin = AdminClient(broker.client_config())
    [deleted] = admin.delete_records([confluent_kafka.TopicPartition(topic, partition, before)]).values()
    deleted.result()


def stopped_after(sink, topic, values):
    topic.write(values)
    eventually_equal(sink.offset, {'kafka_offset': len(values)})
    sink.stop()
    return sink


@pytest.mark.parametrize(
    ('remaining', 'overrides'),
    [('', {}), ('ef', {}), ('ef', {'consumer.override.group.id': 'own'})],
    ids=['all', 'some', 'own-group'],
)
def test_sink_stops_at_a_gap_until_its_offsets_are_altered(create_sink, topics, private_broker, remaining, overrides):
    sink = stopped_after(create_sink(overrides), topics['t'], 'ab')
    topics['t'].write('cd' + remaining)
    delete_records(private_broker, 4)
    for _ in range(2):
        sink.resume()
        trace = sink.wait_for('The offsets 2 to 3 of t-0 were deleted', state='FAILED')['trace']
        assert 'auto.offset.reset' in trace and 'Automatic restart' not in trace
        sink.stop()
        assert (sink.copy(), sink.offset()) == ('ab', {'kafka_offset': 2})

    sink.request('PATCH', 'offsets', sink.request('GET', 'offsets').json())
    sink.resume()
    topics['t'].write('g')
    eventually_equal(sink.copy, f'ab{remaining}g')
    sink.wait_for(health='HEALTHY')

    sink.stop()
    sink.request('DELETE', 'offsets')
    sink.resume()
    eventually_equal(sink.copy, f'ab{remaining}g{remaining}g')


def test_partition_that_was_empty_can_have_a_gap(create_sink, topics, private_broker):
    sink = stopped_after(create_sink(), topics['t'], '')
    topics['t'].write('abc')
    delete_records(private_broker, 2)
    sink.resume()
    sink.wait_for('The offsets 0 to 1 of t-0 were deleted', state='FAILED')


@pytest.mark.parametrize('partition', [0, 1])
def test_sink_that_has_never_delivered_a_record_detects_a_gap(postgres, jdbc, topics, private_broker, partition):
    private_broker.run('topics', '--create', '--topic', 't', '--partitions', '2')
    for number in 0, 1:
        topics['t'].write(rows('string', (1, 'a'), (2, 'b'), (3, 'c')), partition=number)
    settings = {'task.restart.max': 0, 'consumer.override.max.poll.records': 1}
    sink = jdbc.sink(postgres.jdbc(), 't', settings)
    sink.wait_for(state='FAILED')
    delete_records(private_broker, 2, partition=partition)
    postgres.run('create table t (id int, v text)')
    sink.restart()
    sink.wait_for(f'The offsets 0 to 1 of t-{partition} were deleted', state='FAILED')


def test_explicit_reset_policy_skips_a_gap_for_good(create_sink, topics, private_broker):
    sink = stopped_after(create_sink(), topics['t'], 'ab')
    topics['t'].write('cde')
    delete_records(private_broker, 4)
    sink.restart({'consumer.override.auto.offset.reset': 'earliest'})
    eventually_equal(sink.copy, 'abe')
    sink.wait_for('The offsets 2 to 3 of t-0 were deleted', state='RUNNING', health='FAILING')

    # Release 1.3 leaves the same state by default.
    eventually_equal(sink.offset, {'kafka_offset': 5})
    sink.restart({'consumer.override.auto.offset.reset': None})
    topics['t'].write('f')
    eventually_equal(sink.copy, 'abef')
    sink.wait_for('The offsets 2 to 3 of t-0 were deleted', state='RUNNING', health='FAILING')


def test_sink_continues_if_no_unread_record_was_deleted(create_sink, topics, private_broker):
    topics['t'].write('ab')
    producer = confluent_kafka.Producer(private_broker.client_config() | {'transactional.id': 'writer'})
    producer.init_transactions(WAIT_S)

    def write(values, end):
        producer.begin_transaction()
        for value in values:
            producer.produce('t', value)
        producer.flush(WAIT_S)
        end(WAIT_S)

    for values, end in ('xx', producer.abort_transaction), ('c', producer.commit_transaction):
        write(values, end)
    write('xx', producer.abort_transaction)
    eventually_equal(lambda: topics.consumer.get_watermark_offsets(confluent_kafka.TopicPartition('t', 0)), (0, 10))
    delete_records(private_broker, 1)

    sink = create_sink()
    eventually_equal(sink.offset, {'kafka_offset': 10})
    sink.stop()
    delete_records(private_broker, 10)
    sink.resume()
    write('xx', producer.abort_transaction)
    eventually_equal(sink.offset, {'kafka_offset': 13})
    sink.stop()
    delete_records(private_broker, 13)
    sink.resume()
    topics['t'].write('d')
    eventually_equal(sink.copy, 'bcd')
    sink.wait_for(health='HEALTHY')


def test_sink_continues_after_compaction(start_worker, topics, private_broker):
    compaction = ['cleanup.policy=compact', 'segment.ms=100', 'min.cleanable.dirty.ratio=0']
    private_broker.run('topics', '--create', '--topic', 't', *(f'--config={setting}' for setting in compaction))
    topics['t'].write('a', key='k')
    settings = {'connector.class': 'FileStreamSink', 'topics': 't', 'file': '/dev/null'}
    settings |= dict.fromkeys(['key.converter', 'value.converter'], 'StringConverter')
    sink = start_worker({'plugin.path': 'connect-file'}).create('sink', settings)
    eventually_equal(sink.offset, {'kafka_offset': 1})
    sink.stop()
    topics['t'].write('bbb', key='k')
    eventually(lambda: topics['t'].write('c', key='k') or 'b' not in topics['t'].values())
    sink.resume()
    sink.wait_for(health='HEALTHY', lag=0)


def test_records_that_expire_during_retries_are_a_gap(postgres, jdbc, topics, private_broker):
    postgres.run("""
        create table t (id int primary key, v text);
        create function busy() returns trigger language plpgsql as $$ begin raise 'busy' using errcode = '40001'; end $$;
        create trigger busy before insert on t for each row execute function busy()""")
    topics['t'].write(rows('string', (1, 'a'), (2, 'b'), (3, 'c')))
    sink = jdbc.sink(postgres.jdbc(), 't', UPSERT_BY_ID | {'errors.retry.delay.max.ms': 100})
    sink.wait_for('busy')
    delete_records(private_broker, 2)
    sink.wait_for('The offsets 0 to 1 of t-0 were deleted', state='FAILED')


def test_buffered_records_are_written_before_the_stop(request, worker, private_broker):
    pipeline = S3Sink(request.getfixturevalue, worker, '')
    pipeline.prepare(None)
    pipeline.write('ab')
    pipeline.connector.configure(pipeline.settings() | {'flush.size': 1000})
    pipeline.connector.wait_for(buffered=2)

    # The task cannot read past an open transaction.
    producer = confluent_kafka.Producer(private_broker.client_config() | {'transactional.id': 'writer'})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce('items', 'x')
    producer.flush(WAIT_S)
    pipeline.write('cd')
    delete_records(private_broker, 5, 'items')
    pipeline.connector.wait_for('The offsets 2 to 4 of items-0 were deleted', state='FAILED')
    assert pipeline.copy() == {'a', 'b'}
