"""The names and contents of the objects."""

import base64
import os
import random
from pathlib import Path

import pytest
from fixtures import eventually, eventually_equal, python_with

from .sink import FORMATS, JSON, PARTITIONERS, by_field, sink_to, stored_records

pytestmark = [
    pytest.mark.shards(1),
    pytest.mark.builds('objects_test'),
    pytest.mark.connectors,
    pytest.mark.asan,
    pytest.mark.tsan,
]

HERE = Path(__file__).parent
# One second apart, at the start of daylight saving time in Berlin.
VISITS = ['{"city":"Köln & Bonn","at":"2026-03-29T00:59:59Z"}', '{"city":"Oslo","at":1774746000000}']


def test_compressed_json_is_partitioned_by_field(worker, topics, bucket):
    topics['t'].write(VISITS)
    worker.create('sink', sink_to(bucket, {**JSON, **by_field('city'), 'flush.size': 2, 's3.compression.type': 'gzip'}))
    eventually_equal(
        bucket.keys, ['lake/t/city=Köln & Bonn/t+0+0000000000.json.gz', 'lake/t/city=Oslo/t+0+0000000001.json.gz']
    )
    assert stored_records(bucket) == VISITS


def test_json_is_partitioned_by_local_time(worker, topics, bucket):
    topics['t'].write(VISITS)
    worker.create(
        'sink',
        sink_to(
            bucket,
            {
                **JSON,
                'flush.size': 9,
                'rotate.schedule.interval.ms': 500,
                'partitioner.class': f'{PARTITIONERS}.HourlyPartitioner',
                'timezone': 'Europe/Berlin',
                'locale': 'de',
                'timestamp.extractor': 'RecordField',
                'timestamp.field': 'at',
            },
        ),
    )
    day = 'lake/t/year=2026/month=03/day=29'
    eventually_equal(bucket.keys, [f'{day}/hour=01/t+0+0000000000.json', f'{day}/hour=03/t+0+0000000001.json'])


def test_directory_that_the_server_rejects_fails_only_its_record(worker, topics, bucket):
    topics['t'].write({'f': value} for value in ['http://a', 'b/', '0' * 300, 'good'])
    worker.create('sink', sink_to(bucket, {**JSON, **by_field('f'), 'errors.tolerance': 'all'}))
    eventually_equal(lambda: stored_records(bucket), ['{"f":"good"}'])


@pytest.mark.parametrize('codec', ['null', 'deflate', 'snappy'])
def test_apache_avro_reads_the_objects(worker, topics, bucket, codec):
    schema = {
        'type': 'struct',
        'name': 'Item',
        'fields': [{'field': 'id', 'type': 'int64'}, {'field': 'note', 'type': 'string', 'optional': True}],
    }
    items = [{'id': -9007199254740993, 'note': 'a'}, {'id': 2, 'note': None}]
    topics['t'].write({'schema': schema, 'payload': item} for item in items)
    topics['t'].write({'schema': {'type': 'bytes'}, 'payload': encoded} for encoded in ['YWJj', ''])
    worker.create(
        'sink', sink_to(bucket, {'flush.size': 2, 'format.class': f'{FORMATS}.avro.AvroFormat', 'avro.codec': codec})
    )
    eventually_equal(lambda: stored_records(bucket), [*items, b'abc', b''])


def test_bytes_are_uploaded_in_parts_encrypted_and_tagged(worker, topics, bucket):
    lines = [base64.b64encode(random.randbytes(75_000)).decode() for _ in range(60)]
    topics['t'].write(lines)
    worker.create(
        'sink',
        sink_to(
            bucket,
            {
                'flush.size': 60,
                'format.class': f'{FORMATS}.bytearray.ByteArrayFormat',
                'value.converter': 'ByteArrayConverter',
                'format.bytearray.separator': '\n',
                's3.part.size': 5 << 20,
                's3.send.digest': True,
                's3.ssea.name': 'aws:kms',
                's3.sse.kms.key.id': bucket.server.kms_key,
                's3.object.tagging': True,
                's3.object.tagging.key.value.pairs': 'team:data',
                's3.object.behavior.on.tagging.error': 'fail',
            },
        ),
    )
    key = 'lake/t/partition=0/t+0+0000000000.bin'
    eventually_equal(bucket.keys, [key])

    stored = bucket.get(key)
    assert stored.content.decode().splitlines() == lines
    assert stored.headers['ETag'].endswith('-2"'), 'it does not have two parts'
    assert stored.headers['x-amz-server-side-encryption'] == 'aws:kms'
    assert bucket.server.kms_key in stored.headers['x-amz-server-side-encryption-aws-kms-key-id']
    eventually(
        lambda: bucket.get(key, tagging='').text,
        lambda tags: '<Key>endOffset</Key><Value>59<' in tags and '<Key>team</Key><Value>data<' in tags,
    )


@pytest.mark.parametrize(
    ('topic', 'codec'),
    [
        ('shapes', 'snappy'),
        ('shapes', 'gzip'),
        *(
            pytest.param(*case, marks=pytest.mark.long)
            for case in [('shapes', 'none'), ('shapes', 'zstd'), ('rows', 'zstd')]
        ),
    ],
)
def test_pyarrow_and_duckdb_read_generated_parquet(worker, topics, bucket, sandbox, topic, codec):
    cases = [python_with('parquet-python', HERE / 'requirements.txt'), HERE / 'parquet_cases.py']
    topics[topic].write(sandbox.run([*cases, 'write', topic]).splitlines())
    worker.create(
        'sink',
        sink_to(
            bucket,
            {
                'topics': topic,
                'flush.size': 100_000,
                's3.part.size': 5 << 20,
                'format.class': f'{FORMATS}.parquet.ParquetFormat',
                'parquet.codec': codec,
                'parquet.avro.write-old-list-structure': codec != 'gzip',
            },
        ),
    )
    schemas = 1 if topic == 'rows' else int(os.environ.get('DOHLE_PARQUET_SCHEMAS', '25')) + 6
    for key in eventually(bucket.keys, lambda keys: len(keys) == schemas):
        (sandbox.directory / key.removeprefix(f'lake/{topic}/partition=0/')).write_bytes(bucket.get(key).content)
    sandbox.run([*cases, 'check', topic, sandbox.directory, codec])


def test_placeholder_of_an_unchanged_value_is_written_only_on_request(worker, topics, bucket):
    events = ['{"after":{"id":1,"large":"__debezium_unavailable_value"},"op":"u"}']
    topics['t'].write(events)
    sink = worker.create('sink', sink_to(bucket, JSON))
    sink.wait_for('behavior.on.unavailable.values=write', state='FAILED')
    assert not bucket.keys()
    sink.configure({'behavior.on.unavailable.values': 'write'})
    eventually_equal(lambda: stored_records(bucket), events)
