"""What a backup meets in the months around a run: losses, keys, other stores, damage, plans, and the points of an earlier release."""

import base64
import hashlib
import http.server
import json
import os
import pathlib
import re
import shutil
import tarfile
import threading

import dohle
import pytest
from fixtures import ROOT, eventually
from fixtures.cloud_emulators import Azurite, FakeGcs
from fixtures.probes import request

from .site import Backup, Site

VALUES = [f'confidential-{number}'.encode().ljust(1000) for number in range(100)]


@pytest.fixture
def orders(source):
    source.create('orders')
    source.write('orders', VALUES)


def test_an_emptied_cluster_suspends_pruning_until_the_loss_is_accepted(source, backup, orders, sandbox):
    backup.take(source)
    [real] = backup.points()
    source.delete('orders')
    loss = f'Loss: The topic orders vanished; the last point with its records is {real}'
    assert loss in backup.take(source, '--keep', '1ms', code=3)
    assert loss in backup.run('--list')
    assert 'Removed 0 restore points' in backup.run('--prune', '--keep', '1ms', code=3)
    assert re.fullmatch(
        rf'{real} 100 records in 1 partitions, topic id \S+\n\S+ absent\n', backup.run('--history', 'orders')
    )

    address = f'127.0.0.1:{sandbox.reserve_port()}'
    schedule = backup.spawn(
        'backup',
        '--from',
        source.address,
        '--to',
        backup.location,
        '--every',
        '300ms',
        '--keep',
        '1ms',
        '--metrics-listener',
        address,
    )
    schedule.wait_until(lambda: 'Pruning is suspended' in schedule.log)

    def metric(name):
        return float(re.search(rf'(?m)^dohle_backup_{name} (.*)', request(f'http://{address}/metrics').text)[1])

    assert metric('pruning_suspended') == 1
    assert metric('consistent_point_timestamp_seconds') == metric('last_point_before_loss_timestamp_seconds') > 0
    assert f'before the loss with --at {real}' in backup.restore(source, code=1)
    backup.restore(source, '--at', real)
    assert source.values('orders') == VALUES
    backup.run('--accept-loss')
    eventually(lambda: metric('pruning_suspended') == 0 and real not in backup.points())
    source.delete('orders')
    eventually(lambda: metric('lost_topics_total') == 1)


def test_a_narrow_run_leaves_the_other_series_alone(source, target, backup, orders):
    source.create('small')
    backup.take(source)
    backup.take(source)
    full = backup.points()
    assert 'Left 2 points of other selections' in backup.take(source, '--topics', 'small', '--keep', '1ms')
    assert backup.points()[:-1] == full
    assert f'such as orders, that you can restore with --at {full[-1]}' in backup.restore(target, code=1)
    assert not target.topics()
    narrow = backup.points()[-1]
    backup.restore(target, '--plan', '--at', '9999-01-01T00:00:00Z', code=1)
    backup.restore(target, '--plan', '--topics', 'small')
    backup.restore(target, '--at', narrow)
    assert list(target.topics()) == ['small']


def test_a_time_includes_its_whole_second(source, target, backup, orders):
    backup.take(source)
    [point] = backup.points()
    assert f'Restore point {point}' in backup.restore(target, '--plan', '--at', re.sub(r'\.\d+', '', point))


def test_an_encrypted_backup_is_private_and_needs_its_key(source, target, backup, orders, sandbox):
    key, other, short = (sandbox.directory / name for name in ('key', 'other', 'short'))
    for file, size in ((key, 32), (other, 32), (short, 8)):
        file.write_bytes(base64.b64encode(os.urandom(size)) + b'\n')
    backup.take(source, '--key-file', key)
    files = backup.files('*/*')
    stored = b''.join(file.read_bytes() for file in files)
    assert b'confidential' not in stored and b'orders' not in stored and len(stored) < 20_000
    assert not any(path.stat().st_mode & 0o077 for path in [backup.location, *backup.files('**/*')])
    for option, message in (
        ([], 'give its key'),
        (['--key-file', other], 'another key'),
        (['--key-file', short], '32 random bytes'),
    ):
        for command in (
            ['--from', source.address],
            ['--from', source.address, '--full'],
            ['--from', source.address, '--every', '1h'],
            ['--prune', '--keep', '1ms'],
            ['--accept-loss'],
            ['--list'],
        ):
            assert message in backup.run(*command, *option, code=1)
        assert message in backup.restore(target, *option, code=1)
    assert backup.files('*/*') == files and not target.topics()
    backup.restore(target, '--key-file', key)
    assert target.read('orders') == source.read('orders')


def test_a_plan_has_all_refusals_and_a_refused_restore_changes_nothing(source, target, backup, orders):
    for site in (source, target):
        site.create('audit')
    source.commit('billing', 'orders', 7)
    source.cluster.run('configs', '--alter', '--user', 'ann', '--add-config', 'producer_byte_rate=12345')
    backup.take(source)
    refusals = re.findall('Refuse: (.*)', backup.restore(target, '--plan', '--replication-factor', 2, code=1))
    assert len(refusals) == 2 and '--exclude-topics' in refusals[0] and 'cannot create the topic orders' in refusals[1]
    assert '\n'.join(refusals) in backup.restore(target, '--replication-factor', 2, code=1)
    assert "leaves out the point's 0 ACLs and 1 quotas" in backup.restore(target, '--plan', '--topics', 'orders')
    assert re.findall('(?:Create|Leave out): .*', backup.restore(target, '--plan', '--exclude-topics', 'audit')) == [
        'Create: topic orders: 1 partitions, 1 replicas, 100 offsets',
        'Create: group billing: 1 offsets, 0 settings',
        'Create: 0 ACLs and 1 quotas, unless the target has them',
        'Leave out: topic audit: not selected',
    ]
    assert list(target.topics()) == ['audit']
    backup.restore(target, '--exclude-topics', 'audit')
    assert target.values('orders') == VALUES
    assert '12345' in target.cluster.run('configs', '--describe', '--user', 'ann')


def test_missing_rights_are_found_before_the_first_write(source, backup, orders):
    source.commit('billing', 'orders', 7)
    backup.take(source)
    settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found': True,
    }
    with dohle.Broker(settings=settings) as broker:
        target = Site(broker)
        broker.run('acls', '--add', '--allow-principal', 'User:*', '--producer', '--topic', 'orders')
        broker.run('acls', '--add', '--allow-principal', 'User:*', '--operation', 'Describe', '--group', 'billing')
        eventually(lambda: 'needs Read on the group billing' in backup.restore(target, '--plan', code=None))
        assert 'needs Read, DescribeConfigs, AlterConfigs on the topic orders' in backup.restore(target, code=1)
        assert not target.topics()


@pytest.mark.parametrize('lost', range(3))
def test_the_rest_is_restored_around_a_damaged_pack(source, target, backup, lost):
    source.create('t')
    packs = []
    for _ in range(3):
        source.write('t', VALUES)
        backup.take(source)
        packs += set(backup.files('data/*.pack')) - set(packs)
    packs[lost].write_bytes(bytes(packs[lost].stat().st_size))
    named = f'Offsets {lost * 100} to {lost * 100 + 99} of t-0 are lost'
    assert named in backup.run('--verify', code=1)
    assert '--skip-damaged' in backup.restore(target, code=1)
    assert named in backup.restore(target, '--skip-damaged', code=2)
    assert target.read('t') == [record for record in source.read('t') if record[1] // 100 != lost]


@pytest.mark.parametrize(('release', 'topics_option'), [('1_1', '.*'), ('1_1', 'orders,table'), ('1_2', '.*')])
def test_a_backup_of_an_earlier_release_is_restored_and_continued(target, backup, sandbox, release, topics_option):
    """That release wrote the archive: a node's data, two points of it, and what a consumer read at each point."""
    with tarfile.open(pathlib.Path(__file__).with_name(f'release_{release}.tar.xz')) as archive:
        archive.extractall(sandbox.directory)
    expected = json.loads((sandbox.directory / 'expected.json').read_text())

    def content(topic):
        return [[offset, value.decode()] for _, offset, _, value, _ in target.read(topic, 'read_uncommitted')]

    for number, (point, topics) in enumerate(zip(backup.points(), expected, strict=True)):
        backup.restore(target, '--at', point, *(f'--rename={topic}={number}.{topic}' for topic in topics))
        assert {topic: content(f'{number}.{topic}') for topic in topics} == topics
        assert f'{point} {len(topics["orders"])} records' in backup.run('--history', 'orders')
    assert target.offsets('billing') == {('0.orders', 0): 5, ('1.orders', 0): 5}

    with dohle.Broker() as broker:
        [node] = broker.nodes
        node.stop()
        shutil.rmtree(node.log_dirs[0])
        shutil.move(sandbox.directory / 'node', node.log_dirs[0])
        node.start()
        source, old_packs = Site(broker), set(backup.files('data/*.pack'))
        source.write('orders', ['new'])
        assert not re.search('Loss|Gap|Left', backup.take(source, '--topics', topics_option, '--keep', '1ms'))
        backup.run('--prune', '--keep', '1ms', '--trust-clock')  # The archive's age is a jump in time.
        assert len(backup.points()) == 1 and old_packs & set(backup.files('data/*.pack'))
        backup.restore(target)
        assert all(target.read(topic) == source.read(topic) for topic in expected[-1])


def test_the_start_of_a_restored_topic_is_not_a_gap(source, backup, orders):
    source.trim('orders', 10)
    backup.take(source)
    backup.restore(source, '--rename', 'orders=copy')
    assert 'Gap' not in backup.take(source)


def test_an_upload_has_the_digest_that_object_lock_requires(source, sandbox):
    """MinIO does not enforce this rule of Amazon S3."""
    matches = []

    class EmptyBucket(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b'<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>')

        def do_PUT(self):
            digest = hashlib.md5(self.rfile.read(int(self.headers['Content-Length']))).digest()
            matches.append(self.headers['Content-MD5'] == base64.b64encode(digest).decode())
            self.send_error(403)

    with http.server.HTTPServer(('127.0.0.1', 0), EmptyBucket) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        env = {
            'AWS_ENDPOINT_URL_S3': f'http://127.0.0.1:{server.server_port}',
            'AWS_ACCESS_KEY_ID': 'test',
            'AWS_SECRET_ACCESS_KEY': 'test',
            'no_proxy': '127.0.0.1',
        }
        Backup(sandbox, 's3://vault', env).take(source, code=1)
        server.shutdown()
    assert matches and all(matches)


def test_a_bucket_gets_no_secret_of_a_connector_in_the_clear(source, sandbox, bucket, backup):
    def configure(**settings):
        record = json.dumps({'properties': {'connector.class': 'JdbcSink', 'topics': 'orders'} | settings})
        options = ['--topic', 'settings', '--compression-codec', 'gzip', '--reader-property', 'parse.key=true']
        source.cluster.run('console-producer', *options, input=f'connector-shop\t{record}\n')

    def location(name):
        return Backup(sandbox, f's3://{bucket.name}/{name}', bucket.server.env)

    source.create('settings', cleanup_policy='compact')
    configure(password='${file:/secrets:db}', url='jdbc:postgresql://db/shop?password=${env:DB}')
    configure(
        **{
            'transforms.maskPassword.fields': 'pin',
            'aws.secretsmanager.region': 'eu-west-1',
            'keyfile': '/etc/gcp.json',
            'producer.override.sasl.jaas.config': 'software.amazon.msk.auth.iam.IAMLoginModule required;',
            'consumer.override.sasl.jaas.config': 'PlainLoginModule required username="a" password="${env:KAFKA}";',
            'connection.password': '',
        }
    )
    location('running').take(source)
    location('older').take(source, '--allow-plaintext-secrets')  # as release 1.3 began a location

    configure(url='jdbc:postgresql://db/shop?password=canary&user=${env:USER}')
    for name in ('running', 'older', 'new'):
        packs = [key for key in bucket.keys() if key.endswith('.pack')]
        rejection = location(name).take(source, code=1)
        assert re.search('"url" of "connector-shop".*--key-file.*--allow-plaintext-secrets', rejection)
        assert 'canary' not in rejection and packs == [key for key in bucket.keys() if key.endswith('.pack')]
    assert 'intact' in location('running').run('--verify')

    key = sandbox.directory / 'key'
    key.write_text(base64.b64encode(os.urandom(32)).decode())
    location('encrypted').take(source, '--key-file', key)
    location('running').take(source, '--allow-plaintext-secrets')
    backup.take(source)


def test_the_command_of_the_systemd_unit_takes_points(source, backup, orders, sandbox):
    unit, defaults = ((ROOT / 'packaging/debian' / name).read_text() for name in ('dohle-backup.service', 'backup.env'))
    settings = dict(re.findall(r'(?m)^(\w+)="?(.*?)"?$', defaults)) | {
        'BACKUP_FROM': source.address,
        'BACKUP_TO': str(backup.location),
    }
    command = re.sub(
        r'\$\{?(\w+)\}?', lambda found: settings[found[1]], re.search('ExecStart=/usr/bin/dohle (.*)', unit)[1]
    )
    service = backup.spawn(*command.replace(':9405', f':{sandbox.reserve_port()}').split())
    service.wait_until(lambda: ' consistent: 1 topics' in service.log and 'Removed 0' in service.log)


@pytest.mark.long
@pytest.mark.parametrize(('emulator', 'scheme'), [(FakeGcs, 'gs'), (Azurite, 'azure')])
def test_other_clouds(source, target, sandbox, orders, emulator, scheme):
    server = emulator(sandbox, 'vault')
    backup = Backup(
        sandbox,
        f'{scheme}://vault/shop',
        {
            'STORAGE_EMULATOR_HOST': server.url,
            'AZURE_STORAGE_CONNECTION_STRING': server.plugin_settings.get('azure.connection.string'),
        },
    )
    backup.take(source)
    source.trim('orders', 90)
    assert 'Removed 1 restore points' in backup.take(source, '--keep', '1ms')
    backup.restore(target)
    assert target.read('orders') == source.read('orders')
