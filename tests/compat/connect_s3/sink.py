"""The S3 sink's settings, and readers of its objects that are not Dohle's."""

import gzip
import io

from avro.datafile import DataFileReader
from avro.io import DatumReader

FORMATS = 'io.confluent.connect.s3.format'
PARTITIONERS = 'io.confluent.connect.storage.partitioner'
JSON = {
    'format.class': f'{FORMATS}.json.JsonFormat',
    'value.converter': 'JsonConverter',
    'value.converter.schemas.enable': False,
}


def sink_to(bucket, settings):
    """Copies the topic `t` to the directory `lake`."""
    return {
        'connector.class': 'io.confluent.connect.s3.S3SinkConnector',
        'store.url': bucket.server.url,
        's3.bucket.name': bucket.name,
        'topics': 't',
        'topics.dir': 'lake',
        'flush.size': 1,
        'key.converter': 'StringConverter',
        **settings,
    }


def by_field(name):
    return {'partitioner.class': f'{PARTITIONERS}.FieldPartitioner', 'partition.field.name': name}


def stored_records(bucket):
    """Avro's values or lines of text, in the order of the keys."""
    records = []
    for key in bucket.keys():
        content = bucket.get(key).content
        if key.endswith('.avro'):
            records += DataFileReader(io.BytesIO(content), DatumReader())
        else:
            records += (gzip.decompress(content) if key.endswith('.gz') else content).decode().splitlines()
    return records
