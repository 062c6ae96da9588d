"""Tiered storage in a real S3 server, MinIO, and in emulators of GCS and Azure. Each record has 1,000 bytes."""

import re
import subprocess
import tempfile

import dohle
import pytest
from fixtures import built, eventually, eventually_equal
from fixtures.cloud_emulators import Azurite, FakeGcs
from fixtures.minio import Bucket, Minio

pytestmark = pytest.mark.builds('dohle_streams_workloads')

QUICK_TIERING = {
    'remote.log.manager.task.interval.ms': 500,
    'log.retention.check.interval.ms': 500,
    'log.initial.task.delay.ms': 500,
    'log.segment.delete.delay.ms': 100,
    'log.segment.bytes': 1 << 20,
    'rlmm.config.remote.log.metadata.topic.num.partitions': 3,
}
QUICK_STREAMS = {
    'group.streams.initial.rebalance.delay.ms': 0,
    'group.streams.session.timeout.ms': 6000,
    'group.streams.min.session.timeout.ms': 6000,
    'group.streams.heartbeat.interval.ms': 500,
    'group.streams.min.heartbeat.interval.ms': 500,
}
LINES = [f'{n:08}'.ljust(1000, '0') for n in range(22_000)]
OBJECTS_PER_SEGMENT = 3


class TieredBroker(dohle.Broker):
    def __init__(self, bucket, shards, store_settings=None):
        store_settings = store_settings or {'remote.log.storage.url': f's3://{bucket.name}/cluster'}
        super().__init__(
            shards=shards,
            env=bucket.server.env if bucket else {},
            settings={**store_settings, **QUICK_TIERING, **QUICK_STREAMS},
        )

    def create_tiered(self, topic, segment_bytes=10_000_000):
        """A segment of the default size is uploaded in parts."""
        self.run(
            'topics',
            '--create',
            '--topic',
            topic,
            '--config',
            'remote.storage.enable=true',
            '--config',
            'local.retention.bytes=1',
            '--config',
            f'segment.bytes={segment_bytes}',
        )

    def write(self, topic, lines):
        self.run(
            'console-producer',
            '--topic',
            topic,
            '--reader-property',
            'parse.key=true',
            '--request-timeout-ms',
            60_000,
            '--message-send-max-retries',
            1000,
            input=''.join(f'key\t{line}\n' for line in lines),
        )

    def read(self, topic, count):
        return self.run(
            'console-consumer', '--topic', topic, '--partition', 0, '--offset', 'earliest', '--max-messages', count
        ).splitlines()

    def local_start(self, topic):
        return int(self.run('get-offsets', '--topic', topic, '--time', 'earliest-local').split(':')[2])

    def wait_until_only_remote(self, topic, offset):
        eventually(lambda: self.local_start(topic), lambda start: start > offset)

    def wait_for_log(self, pattern):
        eventually(lambda: re.search(pattern, self.nodes[0].log))


@pytest.fixture
def broker(bucket, shards):
    with TieredBroker(bucket, shards) as started:
        yield started


def test_records_stay_on_disk_until_the_bucket_exists(minio, shards):
    bucket = Bucket(minio, f'late-{shards}')
    with TieredBroker(bucket, shards) as broker:
        broker.wait_for_log(f'is misconfigured: s3://{bucket.name}/cluster/: the bucket does not exist')
        broker.create_tiered('t')
        broker.write('t', LINES[:12_000])
        broker.wait_for_log('an upload failed.*bucket')
        assert broker.local_start('t') == 0

        minio.create_bucket(bucket.name)
        broker.wait_until_only_remote('t', 9000)
        eventually_equal(lambda: len(bucket.keys('cluster/t-')), OBJECTS_PER_SEGMENT)
        assert broker.read('t', 12_000) == LINES[:12_000]


def test_share_group_reads_remote_records(broker):
    broker.create_tiered('t')
    broker.write('t', LINES[:12_000])
    broker.wait_until_only_remote('t', 9000)
    broker.run(
        'configs',
        '--alter',
        '--entity-type',
        'groups',
        '--entity-name',
        'queue',
        '--add-config',
        'share.auto.offset.reset=earliest',
    )
    assert (
        sorted(
            broker.run(
                'console-share-consumer', '--topic', 't', '--group', 'queue', '--max-messages', 12_000
            ).splitlines()
        )
        == LINES[:12_000]
    )


def test_streams_reads_a_tiered_source_and_restores_from_a_tiered_changelog(broker):
    """Only a changelog that is not compacted can be tiered, such as that of a stream-stream join."""

    def join_without_local_state(records):
        state = tempfile.mkdtemp(dir=broker.sandbox.directory)
        broker.sandbox.run(
            [built('tests/dohle_streams_workloads'), 'join', 'app', broker.bootstrap_servers, state, records]
        )

    broker.create_tiered('events', segment_bytes=1 << 20)
    for topic in 'others', 'results':
        broker.run('topics', '--create', '--topic', topic)
    broker.write('events', LINES[:3000])
    broker.wait_until_only_remote('events', 1000)
    join_without_local_state(3000)

    [changelog] = re.findall('.*JOINTHIS.*changelog', broker.run('topics', '--list'))
    broker.run(
        'configs', '--alter', '--topic', changelog, '--add-config', 'remote.storage.enable=true,local.retention.bytes=1'
    )
    broker.wait_until_only_remote(changelog, 1000)
    broker.write('others', ['+'])
    join_without_local_state(1)
    assert sorted(broker.read('results', 3000)) == [f'{line}+' for line in LINES[:3000]]


def test_uploads_resume_after_an_outage_and_leave_no_extra_objects(sandbox, shards):
    minio = Minio(sandbox)
    bucket = minio.create_bucket('tier')
    with TieredBroker(bucket, shards) as broker:
        broker.create_tiered('t')
        broker.write('t', LINES[:12_000])
        broker.wait_until_only_remote('t', 9000)

        minio.kill()
        broker.write('t', LINES[12_000:])
        assert broker.local_start('t') <= 12_000
        minio.start()
        broker.wait_until_only_remote('t', 12_000)

        broker.nodes[0].kill()
        broker.nodes[0].start()
        assert broker.read('t', len(LINES)) == LINES
        eventually_equal(lambda: len(bucket.keys('cluster/t-')), 2 * OBJECTS_PER_SEGMENT)


def test_replaced_credentials_file_is_read_and_a_deleted_topics_objects_are_removed(broker, bucket, minio, tmp_path):
    def write_keys(secret):
        (tmp_path / 'keys').write_text(f'aws.access.key.id={minio.access_key}\naws.secret.access.key={secret}\n')

    broker.create_tiered('t', segment_bytes=1 << 20)
    broker.write('t', LINES[:2500])
    broker.wait_until_only_remote('t', 1500)
    [node] = broker.nodes
    assert node.stop() == 0

    write_keys('outdated')
    node.settings['rsm.config.storage.aws.credentials.file'] = tmp_path / 'keys'
    node.start()
    broker.wait_for_log('is misconfigured: .*the secret key is wrong')
    write_keys(minio.secret_key)
    broker.wait_for_log('(?s)the secret key is wrong.*The object store works')

    eventually_equal(lambda: len(bucket.keys('cluster/t-')), 2 * OBJECTS_PER_SEGMENT)
    broker.run('topics', '--delete', '--topic', 't')
    eventually_equal(lambda: bucket.keys('cluster/t-'), [])


def delete_metadata_topic(broker):
    topic = '__remote_log_metadata'
    broker.run('configs', '--alter', '--broker-defaults', '--add-config', f'unprotected.internal.topics={topic}')
    broker.run('topics', '--delete', '--topic', topic)


def test_doctor_reports_segments_without_metadata_and_deletes_them_on_request(broker, bucket):
    def doctor(*arguments):
        command = [
            built('dohle'),
            'doctor',
            '--bootstrap-server',
            broker.bootstrap_servers,
            '--tiered-storage',
            *arguments,
        ]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    broker.run('topics', '--create', '--topic', 't', '--config', 'remote.storage.enable=true')
    broker.write('t', LINES[:1500])
    eventually(
        lambda: broker.run('get-offsets', '--topic', 't', '--time', 'latest-tiered'),
        lambda text: re.search(r':0:\d\d', text),
    )
    delete_metadata_topic(broker)
    eventually_equal(lambda: len(bucket.keys('cluster/t-')), 2 * OBJECTS_PER_SEGMENT)
    assert broker.nodes[0].stop() == 0
    broker.nodes[0].start()

    eventually(doctor, lambda text: 't-0: not deleted: the store has 1 segments' in text)
    assert 'being deleted: 1' in doctor('--topic', 't', '--delete-unknown-segments')
    eventually(doctor, lambda text: 'none reported' in text)
    assert len(bucket.keys('cluster/t-')) == OBJECTS_PER_SEGMENT


def test_deleting_a_topic_removes_its_segments_without_metadata(bucket, shards):
    with TieredBroker(
        bucket, shards, {'remote.log.storage.url': f's3://{bucket.name}', 'remote.log.storage.request.timeout.ms': 2000}
    ) as broker:
        broker.run('topics', '--create', '--topic', 't', '--config', 'remote.storage.enable=true')
        broker.write('t', LINES[:1500])
        eventually(
            lambda: broker.run('get-offsets', '--topic', 't', '--time', 'latest-tiered'),
            lambda text: re.search(r':0:\d\d', text),
        )
        broker.run('configs', '--alter', '--topic', 't', '--add-config', 'remote.log.copy.disable=true')
        delete_metadata_topic(broker)
        broker.wait_for_log('was re-created or truncated')
        assert len(bucket.keys('t-')) == OBJECTS_PER_SEGMENT

        broker.run('topics', '--delete', '--topic', 't')
        eventually_equal(lambda: bucket.keys('t-'), [])


@pytest.mark.long
@pytest.mark.builds('objects_test')
@pytest.mark.parametrize(
    ('emulator', 'name', 'deviations'),
    [(FakeGcs, 'Gcs', []), (Azurite, 'Azure', ['code_of(co_await store.get(key, {10, 1}))'])],
)  # it rejects a range only if it starts after the blob's end, not at it
def test_store_keeps_its_contract(sandbox, emulator, name, deviations):
    server = emulator(sandbox, 'contract')
    try:
        output = sandbox.run(
            [
                built('src/objects/objects_test'),
                '--gtest_also_run_disabled_tests',
                f'--gtest_filter=RealServerTest.DISABLED_{name}*',
            ],
            env={'STORE_ENDPOINT': server.url, 'STORE_KEY': server.key},
        )
    except dohle.CommandError as error:
        output = error.output
    assert '1 test from 1 test suite ran' in output, output
    assert re.findall(r': Failure\n.*\n *(.*)', output) == deviations, output


@pytest.mark.long
@pytest.mark.parametrize('emulator', [FakeGcs, Azurite])
def test_records_are_tiered_with_the_plugins_settings(sandbox, shards, emulator):
    settings = {
        f'rsm.config.storage.{name}': value for name, value in emulator(sandbox, 'tier').plugin_settings.items()
    }
    settings |= {
        'remote.log.storage.system.enable': 'true',
        'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    }
    with TieredBroker(None, shards, settings) as broker:
        broker.create_tiered('t')
        broker.write('t', LINES[:12_000])
        broker.wait_until_only_remote('t', 9000)
        assert broker.read('t', 12_000) == LINES[:12_000]
