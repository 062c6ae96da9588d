"""What a worker and MirrorMaker do with only their required settings: no aborted record and no secret gets out."""

import json
from pathlib import Path

import confluent_kafka
import dohle
import pytest
from fixtures import WAIT_S, eventually, eventually_equal
from fixtures.topics import Topics

pytestmark = pytest.mark.shards(1)
STRINGS = {f'{part}.converter': 'org.apache.kafka.connect.storage.StringConverter' for part in ('key', 'value')}
WORKER = {'plugin.path': 'connect-file', **STRINGS}


def write_transactions(broker):
    producer = confluent_kafka.Producer(broker.client_config() | {'transactional.id': 'bank'})
    producer.init_transactions(WAIT_S)
    for value in 'first', 'aborted', 'last':
        producer.begin_transaction()
        producer.produce('payments', value)
        assert producer.flush(WAIT_S) == 0
        (producer.abort_transaction if value == 'aborted' else producer.commit_transaction)(WAIT_S)


def file_sink(file, settings):
    return {'connector.class': 'FileStreamSink', 'file': str(file), **settings}


def lines(file):
    return file.read_text().splitlines() if file.exists() else []


def test_sink_skips_aborted_records_and_the_workers_topics(start_worker, private_broker, tmp_path):
    write_transactions(private_broker)
    worker = start_worker(WORKER, distributed=True)
    all_topics = worker.create('all', file_sink(tmp_path / 'all', {'topics.regex': '[^_].*'}))
    eventually(lambda: 'last' in lines(tmp_path / 'all'))
    all_topics.wait_for(lag=0, health='HEALTHY')
    assert lines(tmp_path / 'all') == ['first', 'last']
    explicit = {'topics': 'payments', 'consumer.override.isolation.level': 'read_uncommitted'}
    worker.create('explicit', file_sink(tmp_path / 'explicit', explicit))
    eventually_equal(lambda: lines(tmp_path / 'explicit'), ['first', 'aborted', 'last'])


def test_records_behind_an_open_transaction_count_as_lag(start_worker, private_broker, tmp_path):
    producer = confluent_kafka.Producer(private_broker.client_config() | {'transactional.id': 'open'})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce('pending', 'value')
    assert producer.flush(WAIT_S) == 0
    sink = start_worker(WORKER).create('sink', file_sink(tmp_path / 'out', {'topics': 'pending'}))
    sink.wait_for(lag=1)
    producer.commit_transaction(WAIT_S)
    sink.wait_for(lag=0, health='HEALTHY')


def test_secret_does_not_follow_an_edited_address(start_worker):
    settings = {'topics': 't', 'db.url': 'old', 'db.password': 'SESAME'}
    sink = start_worker(WORKER).create('sink', file_sink('/dev/null', settings))
    shown = sink.request('GET', 'config').json()
    for method, body in ('PUT', shown), ('PATCH', {}):
        assert 'send it again' in sink.request(method, 'config', body | {'db.url': 'new'}, check=False).text
        sink.request(method, 'config', body | {'tasks.max': '2'})
    sink.request('PATCH', 'config', {'db.url': 'new', 'db.password': 'SESAME'})


def test_converter_settings_without_effect_are_rejected(start_worker):
    worker = start_worker(WORKER)
    settings = file_sink('/dev/null', {'topics': 't', 'value.converter.schemas.enable': 'false'})
    assert 'add value.converter' in worker.rejection(settings)
    assert 'add value.converter' in worker.validation_errors(settings)


def test_advice_names_the_converters_setting(start_worker):
    with dohle.Broker(registry=True) as registry:
        settings = {
            'connector.class': 'DatagenConnector',
            'kafka.topic': 'users',
            'quickstart': 'users',
            'transforms': 'wrap',
            'transforms.wrap.type': 'HoistField$Value',
            'transforms.wrap.field': 'not-a-name',
            'value.converter': 'AvroConverter',
            'value.converter.schema.registry.url': registry.registry_url,
        }
        source = start_worker().create('source', settings)
        source.wait_for('value.converter.scrub.invalid.names=true', state='FAILED')
        source.configure({'value.converter.scrub.invalid.names': True})
        eventually(lambda: source.summary().get('records'))
        source.delete()


def test_example_mirror_copies_no_aborted_record_and_stores_no_password(sandbox, private_broker):
    write_transactions(private_broker)
    example = (Path(__file__).parents[3] / 'config/connect-mirror-maker.properties').read_text()
    with dohle.Broker(shards=1) as backup:
        file = sandbox.directory / 'mirror.properties'
        file.write_text(
            f'{example}\nprimary.bootstrap.servers={private_broker.bootstrap_servers}\n'
            f'backup.bootstrap.servers={backup.bootstrap_servers}\n'
            'primary.ssl.key.password=SESAME\nprimary.unused.settings=ignore\n'
        )
        mirror = sandbox.spawn('mirror', [dohle.binary(), 'connect-mirror-maker', file, '--clusters', 'backup'])
        copies = Topics(backup)
        eventually(lambda: 'last' in copies['primary.payments'].values())
        assert copies['primary.payments'].values() == ['first', 'last']
        stored = json.dumps(copies['mm2-configs.primary.internal'].values())
        assert 'ssl.key.password' in stored and 'SESAME' not in stored
        copies.close()
        assert mirror.stop() == 0
