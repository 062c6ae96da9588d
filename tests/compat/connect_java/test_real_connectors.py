"""Published connectors with real servers, while JVMs and workers are killed."""

import json
import os
import signal
from pathlib import Path

import dohle
import pytest
from fixtures import conda, eventually, python_with
from fixtures.java_plugins import java_worker_settings

from .mongodb_copy import TOPIC, MongoCopy
from .worker import EXACTLY_ONCE, PLAIN_JSON, QUICK_FAILOVER, Worker, process_state, produce

pytestmark = [pytest.mark.long, pytest.mark.requires('java', 'javac', 'mvn')]
HERE = Path(__file__).parent


def query(sandbox, address, statement):
    return sandbox.run(['psql', f'postgresql://dohle@{address}', '-qAtc', statement]).splitlines()


def kill_worker(worker):
    jvm = worker.jvm()
    assert jvm
    worker.process.kill()
    eventually(lambda: process_state(jvm)[0] == 'Z')


def test_mongodb_to_mongodb_and_postgres(dohle_broker, mongodb, postgres_address, sandbox, tmp_path):
    settings = (
        java_worker_settings(tmp_path / 'plugins', 'debezium-mongodb', 'mongodb', 'debezium-jdbc')
        | EXACTLY_ONCE
        | QUICK_FAILOVER
    )
    leader = Worker(dohle_broker.start_connect(settings))
    copy = MongoCopy(dohle_broker, leader, *mongodb)
    other = Worker(dohle_broker.start_connect(settings))
    query(sandbox, postgres_address, 'create table items (_id int primary key, name text, version int)')
    other.put(
        'to-postgres',
        'io.debezium.connector.jdbc.JdbcSinkConnector',
        {
            'connector.runtime': 'java',
            'topics': TOPIC,
            'connection.url': f'jdbc:postgresql://{postgres_address}',
            'connection.username': 'dohle',
            'connection.password': '-',
            'collection.name.format': 'items',
            'insert.mode': 'upsert',
            'primary.key.mode': 'record_key',
            'delete.enabled': 'true',
            'transforms': 'row,key',
            'transforms.row.type': 'io.debezium.connector.mongodb.transforms.ExtractNewDocumentState',
            'transforms.row.delete.tombstone.handling.mode': 'delete-to-tombstone',
            'transforms.key.type': 'org.apache.kafka.connect.transforms.ReplaceField$Key',
            'transforms.key.renames': 'id:_id',
        },
    )
    for fault in (lambda: None, lambda: os.kill(other.jvm(), signal.SIGKILL), lambda: kill_worker(leader)):
        copy.change()
        fault()
        copy.change()
        copy.verify()
        eventually(
            lambda: query(sandbox, postgres_address, 'select * from items order by 1'),
            lambda rows: rows == ['{_id}|{name}|{version}'.format(**row) for row in copy.rows()],
        )
    assert other.call('GET', '/connectors/to-postgres/tasks')[0]['config']['task.class'].startswith('io.debezium')


@pytest.fixture
def s3(sandbox):
    """Iceberg's properties for a MinIO with the bucket `lake`."""
    address, secret = f'127.0.0.1:{sandbox.reserve_port()}', 'iceberg-test'
    (sandbox.directory / 'objects/lake').mkdir(parents=True)
    server = sandbox.spawn(
        'minio',
        [conda('minio', 'minio-server') / 'bin/minio', 'server', '--address', address, sandbox.directory / 'objects'],
        env={
            'HOME': str(sandbox.directory),
            'MINIO_ROOT_USER': secret,
            'MINIO_ROOT_PASSWORD': secret,
            'MINIO_UPDATE': 'off',
            'MINIO_BROWSER': 'off',
            'MINIO_CI_CD': 'on',
        },
    )
    server.wait_until(lambda: 'API:' in server.log)
    return {
        's3.endpoint': f'http://{address}',
        's3.access-key-id': secret,
        's3.secret-access-key': secret,
        's3.path-style-access': 'true',
        'client.region': 'us-east-1',
        'warehouse': 's3://lake/',
    }


@pytest.mark.parametrize('victim', ['jvm', 'worker'])
def test_iceberg_table_has_each_record_once(s3, postgres_address, sandbox, tmp_path, victim):
    reader = [
        python_with('iceberg-python', HERE / 'requirements.txt'),
        HERE / 'read_iceberg.py',
        'shop.orders',
        json.dumps(s3 | {'type': 'sql', 'uri': f'postgresql+psycopg2://dohle@{postgres_address}'}),
    ]
    catalog = s3 | {
        'type': 'jdbc',
        'uri': f'jdbc:postgresql://{postgres_address}?user=dohle',
        'io-impl': 'org.apache.iceberg.aws.s3.S3FileIO',
    }
    rows = []

    def write():
        rows.extend([{'id': len(rows) + number, 'item': f'주문 {number}'} for number in range(300)])
        produce(broker, 'orders', map(json.dumps, rows[-300:]))

    # With SASL, the sink's own clients work only if it finds the worker's settings.
    with dohle.Broker(security='SASL_PLAINTEXT') as broker:
        worker = Worker(broker.start_connect(java_worker_settings(tmp_path / 'plugins', 'iceberg') | QUICK_FAILOVER))
        for topic in ('orders', 'control-iceberg'):
            broker.run('topics', '--create', '--topic', topic)
        worker.put(
            'lake',
            'org.apache.iceberg.connect.IcebergSinkConnector',
            {
                'topics': 'orders',
                **PLAIN_JSON,
                'iceberg.tables': 'shop.orders',
                'iceberg.tables.auto-create-enabled': 'true',
                'iceberg.control.commit.interval-ms': 2000,
                'iceberg.control.commit.timeout-ms': 5000,
                **{f'iceberg.catalog.{key}': value for key, value in catalog.items()},
            },
        )
        write()
        eventually(lambda: worker.offsets('lake') == [{'kafka_offset': len(rows)}])
        write()
        if victim == 'jvm':
            os.kill(worker.jvm(), signal.SIGKILL)
        else:
            kill_worker(worker)
            worker.process.start()
        write()
        eventually(lambda: worker.offsets('lake') == [{'kafka_offset': len(rows)}])
        table = eventually(lambda: json.loads(sandbox.run(reader)), lambda found: len(found) >= len(rows))
        assert sorted(table, key=lambda row: row['id']) == rows
