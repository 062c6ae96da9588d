"""Accidents on the backup's side: vanished objects, wrong clocks, mistaken options, a full store and a purged bucket."""

import contextlib
import http.server
import itertools
import os
import re
import secrets
import threading
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest

from .site import Backup

RULES = ['--keep', '2d', '--keep-daily', 7, '--keep-monthly', 12]
needs_faketime = pytest.mark.requires('faketime')


@pytest.fixture(autouse=True)
def orders(source):
    source.create('orders', retention_ms=-1)
    source.write('orders', ['first'] * 10)


def shifted(backup, offset):
    library = str(min(Path('/usr/lib').glob('*/faketime/libfaketimeMT.so.1')))
    env = {'LD_PRELOAD': library, 'FAKETIME': offset, 'FAKETIME_DONT_FAKE_MONOTONIC': '1'}
    return Backup(backup.sandbox, backup.location, env | {'FAKETIME_FORCE_MONOTONIC_FIX': '0'})


@pytest.mark.parametrize('deleted', [0, 4, 10])
def test_a_vanished_pack_is_copied_again_or_reported(source, target, backup, deleted):
    backup.take(source)
    [pack] = backup.files('data/*.pack')
    pack.unlink()
    source.trim('orders', deleted)
    assert '1 kept points are incomplete' in backup.take(source, *RULES)
    assert re.findall(r'(?m)^\d\S+ (\w+)', backup.run('--list', code=1)) == ['incomplete', 'consistent']
    backup.restore(target)
    assert target.read('orders') == source.read('orders')


@needs_faketime
@pytest.mark.parametrize('offset', ['+400d', '+3d', '-400d'])
def test_runs_with_a_wrong_clock_remove_nothing_and_do_not_stay_the_newest(source, target, backup, offset):
    for _ in range(3):
        backup.take(source, *RULES)
    earlier, wrong = backup.points(), shifted(backup, offset)
    assert 'clock' in wrong.run('--prune', *RULES)
    for _ in range(2):
        assert 'clock' in wrong.take(source, *RULES)
    wrong.run('--accept-loss')
    source.write('orders', ['later'])
    backup.take(source, *RULES)
    assert backup.points()[:3] == earlier
    backup.restore(target)
    assert target.read('orders') == source.read('orders')
    newest = backup.points()[-1]
    backup.run('--prune', '--keep', '1ms', '--trust-clock')
    assert backup.points() == [newest]
    source.delete('orders')
    backup.take(source, code=3)


@needs_faketime
def test_minutes_do_not_pass_for_months_and_a_plan_is_exact(source, backup):
    for days in 88, 59, 30, 0:  # With equal pauses, the duration of a run decides whether one is still in doubt.
        source.write('orders', ['more'])
        shifted(backup, f'-{days}d').take(source)
    files, points = backup.files('*/*'), backup.points()
    for command in ['--prune'], ['--from', source.address]:
        assert '--keep-monthly 6 for months, or --keep 360s' in backup.run(*command, '--keep', '6m', code=1)
    plan = backup.run('--prune', '--keep', '360s', '--plan')
    assert backup.files('*/*') == files and re.findall('Remove: (.*)', plan) == points[:-1]
    assert re.search('would remove (.* objects)', plan)[1] in backup.run('--prune', '--keep', '360s')


@needs_faketime
@pytest.mark.parametrize(
    'hours',
    [
        [-6, -5, 9600, -3, -2, 0, 9606],
        [-24, 0, 70],
        [-721, -720, 0, 960],
        [-3, -2, -9600, 0, 720],
        [-8, -7, 9594, -5, 9596, -3, 9598, -1, 9600],
    ],
)
def test_a_later_jump_removes_nothing_either(source, backup, hours):
    for hour in hours:
        shifted(backup, f'{hour:+}h').take(source, '--keep', '2d')
    assert len(backup.points()) == len(hours)


@contextlib.contextmanager
def small_bucket(capacity):
    """Yields the variables for an S3 server that holds so many bytes."""
    objects = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self, status, body=b'', headers=()):
            self.send_response_only(status)
            common = {'Content-Length': len(body), 'ETag': '"0"', 'Last-Modified': self.date_time_string()}
            for header in (common | dict(headers)).items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(b'' if self.command == 'HEAD' else body)

        def do_PUT(self):
            body = self.rfile.read(int(self.headers['Content-Length']))
            if fits := sum(map(len, objects.values())) + len(body) <= capacity:
                objects[self.path] = body
            self.respond(200 if fits else 507)

        def do_DELETE(self):
            objects.pop(self.path, None)
            self.respond(204)

        def do_HEAD(self):
            self.respond(200 if self.path in objects else 404, objects.get(self.path, b''))

        def do_GET(self):
            if query := parse_qs(urlsplit(self.path).query):
                entries = ''.join(
                    f'<Contents><Key>{path.removeprefix("/vault/")}</Key><Size>{len(body)}</Size>'
                    '<LastModified>2027-01-01T00:00:00Z</LastModified></Contents>'
                    for path, body in objects.items()
                    if path.startswith(f'/vault/{query["prefix"][0]}')
                )
                page = f'<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>'
                self.respond(501 if 'versions=' in self.path else 200, page.encode())
            elif whole := objects.get(self.path):
                first, last = map(int, re.findall(r'\d+', self.headers['Range']))
                part = whole[first : last + 1]
                self.respond(206, part, {'Content-Range': f'bytes {first}-{first + len(part) - 1}/{len(whole)}'})
            else:
                self.respond(404, b'<Error><Code>NoSuchKey</Code></Error>')

    with http.server.HTTPServer(('127.0.0.1', 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        keys = dict.fromkeys(['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'], 'test')
        yield keys | {'AWS_ENDPOINT_URL_S3': f'http://127.0.0.1:{server.server_port}', 'no_proxy': '127.0.0.1'}
        server.shutdown()


def test_a_run_prunes_a_full_store(source, target, sandbox):
    with small_bucket(250_000) as env:
        backup = Backup(sandbox, 's3://vault', env)
        for number, keep in enumerate(['1d', '1d', '1ms']):
            source.trim('orders', 10 + number)
            source.write('orders', [os.urandom(100_000)])
            assert ('The store is full' in backup.take(source, '--keep', keep)) == (keep == '1ms')
        backup.restore(target)
    assert target.read('orders') == source.read('orders')


@pytest.mark.parametrize('folder', ['', 'data/', 'manifests/', 'all but the first manifest'])
def test_a_locked_bucket_is_restored_after_plain_deletes(source, target, sandbox, minio, folder):
    bucket = minio.create_bucket(f'locked-{secrets.token_hex(4)}', is_locked=True)
    backup = Backup(sandbox, f's3://{bucket.name}/my shop', minio.env)
    backup.take(source)
    source.write('orders', ['<Error><Code>AccessDenied</Code></Error>'])
    backup.take(source, '--compression', 'none')
    points = backup.points()
    for key in bucket.keys(f'my shop/{folder}') or set(bucket.keys()) - {bucket.keys('my shop/manifests/')[0]}:
        minio.request('DELETE', f'{bucket.name}/{key}')
    assert points[0] in backup.run('--list', code=None)
    assert '--include-deleted' in backup.run('--verify', code=1)
    choice = ['--at', points[-1]] if folder.startswith('all') else []
    assert 'noncurrent versions' in backup.restore(target, *choice)
    assert target.read('orders') == source.read('orders')
    backup.take(source)
    if not folder:  # The new point does not know the deleted ones.
        for output in backup.run('--list'), backup.restore(target, '--plan', code=None):
            assert f'2 deleted or pruned restore points, from {points[0]}' in output
    assert f'{points[0]} consistent' in backup.run('--list', '--include-deleted')
    backup.restore(target, '--at', points[0], '--rename', 'orders=early')
    assert target.values('early') == [b'first'] * 10


@pytest.mark.parametrize(('folder', 'size'), [('', None), ('data/', None), ('data/', 0), ('manifests/', 1)])
def test_a_locked_bucket_is_restored_after_overwrites(source, target, sandbox, minio, folder, size):
    bucket = minio.create_bucket(f'locked-{secrets.token_hex(4)}', is_locked=True)
    backup = Backup(sandbox, f's3://{bucket.name}', minio.env)
    backup.take(source)
    for key in 2 * bucket.keys(folder):
        body = os.urandom(len(minio.request('GET', f'{bucket.name}/{key}').content) if size is None else size)
        minio.request('PUT', f'{bucket.name}/{key}', body=body)
    assert '--include-deleted' in backup.run('--verify', code=1)
    assert 'intact' in backup.run('--verify', '--include-deleted')
    assert 'noncurrent versions' in backup.restore(target)
    assert target.read('orders') == source.read('orders')


def test_a_missing_pack_does_not_change_the_point(source, target, sandbox, minio):
    bucket = minio.create_bucket(f'locked-{secrets.token_hex(4)}', is_locked=True)
    backup = Backup(sandbox, f's3://{bucket.name}', minio.env)
    backup.take(source)
    packs = [key for key in bucket.keys() if key.endswith('.pack')]
    source.write('orders', ['wrong'])
    backup.take(source)
    good, later = backup.points()
    for key in [*packs, bucket.keys('manifests/')[-1]]:
        minio.request('DELETE', f'{bucket.name}/{key}')
    assert f'--include-deleted --at {good}' in backup.run('--verify', code=1)
    assert f'--at {later}, or the newest remaining one with --at {good}' in backup.restore(target, code=1)
    assert f'Restore point {good}' in backup.restore(target, '--at', good)
    assert target.values('orders') == [b'first'] * 10


@needs_faketime
def test_a_weekly_schedule_becomes_usual(source, backup):
    for days in range(-28, 1, 7):
        shifted(backup, f'{days:+}d').take(source, '--keep', '2d')
    assert len(backup.points()) == 1


@needs_faketime
@pytest.mark.parametrize(('keep_hours', 'hours'), [(48, [1, 3]), (48, [9, 11, 13, 15, 17]), (6, [9, 11, 13])])
def test_a_schedule_that_pauses_every_night_is_pruned(source, backup, keep_hours, hours):
    for day, hour in itertools.product(range(-10, 0), hours):
        shifted(backup, f'{24 * day + hour:+}h').take(source, '--keep', f'{keep_hours}h')
    points = backup.points()
    assert len(points) <= 4 * len(hours)
    shifted(backup, '+400d').take(source, '--keep', f'{keep_hours}h')
    assert set(points[-len(hours) :]) <= set(backup.points())
