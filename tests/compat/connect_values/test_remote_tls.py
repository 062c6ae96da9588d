"""By default, a connector does not log in to a remote server without TLS and a trusted certificate."""

import os

import dohle
import pytest
from fixtures.debezium import required_settings
from fixtures.jdbc import Jdbc
from fixtures.programs import requires

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

REMOTE = '192.0.2.1'
# The URL parameter and the setting of change data capture that allow plain text, skip the check, and name an authority.
SETTINGS = {
    'postgres': [
        ('sslmode=prefer', 'database.sslmode=prefer'),
        ('sslmode=require', 'database.sslmode=require'),
        ('sslrootcert={}', 'database.sslrootcert={}'),
    ],
    'mariadb': [
        ('sslMode=PREFERRED', 'database.ssl.mode=preferred'),
        ('sslMode=REQUIRED', 'database.ssl.mode=trust'),
        ('serverSslCert={}', 'database.ssl.truststore={}'),
    ],
}


@pytest.fixture(autouse=True)
@requires('ip')
def own_network():
    """Moves this thread, and so all that the test starts, to a network namespace in which REMOTE is a local address."""
    with open('/proc/thread-self/ns/net') as original, dohle.Sandbox() as sandbox:
        try:
            os.unshare(os.CLONE_NEWNET)
        except OSError as error:
            pytest.skip(f'networks of its own: {error}')
        try:
            sandbox.run(['ip', 'link', 'set', 'lo', 'up'])
            sandbox.run(['ip', 'address', 'add', REMOTE, 'dev', 'lo'])
            yield
        finally:
            os.setns(original, os.CLONE_NEWNET)


@pytest.fixture(params=SETTINGS)
def server(request, start_postgres, start_mysql):
    if request.param == 'mariadb':
        return start_mysql('mariadb', f'--bind-address={REMOTE}')
    started = start_postgres({'listen_addresses': REMOTE})
    (started.data / 'pg_hba.conf').write_text(f'local all all trust\nhost all all {REMOTE}/32 scram-sha-256\n')
    started.run('select pg_reload_conf()')
    return started


def enable_tls(server, address):
    """Returns the self-signed certificate."""
    key, certificate = server.data / 'server.key', server.data / 'server.crt'
    request = f'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={address} -addext subjectAltName=IP:{address}'
    server.sandbox.run([*request.split(), '-keyout', key, '-out', certificate])
    os.chown(key, server.data.stat().st_uid, -1)
    os.chown(certificate, server.data.stat().st_uid, -1)
    server.stop()
    if server.flavor == 'postgres':
        server.settings['ssl'] = 'on'
    else:
        server.options += [f'--ssl-key={key}', f'--ssl-cert={certificate}']
    server.start()
    return certificate


def test_remote_server_needs_a_trusted_certificate_or_an_explicit_mode(server, worker, jdbc, capture):
    server.run('create table t (id int primary key); insert into t values (1)')
    plain, unverified, authority = SETTINGS[server.flavor]
    remote = {'database.hostname': REMOTE}

    def errors(settings=('', 'name=validated'), certificate=''):
        """Those of the JDBC source, and of change data capture."""
        parameter, setting = (text.format(certificate) for text in settings)
        changes = required_settings(worker, server) | remote | dict([setting.split('=')])
        return jdbc.validation_errors(server.jdbc(parameter, REMOTE)), worker.validation_errors(changes)

    def assert_rejected(found):
        assert unverified[0] in found[0] and unverified[1].removeprefix('database.') in found[1], found

    assert_rejected(errors())
    assert errors(plain) == ('', '')

    other = enable_tls(server, '192.0.2.2')
    assert all('trusted certificate' in error for error in errors(authority, other))

    certificate = enable_tls(server, REMOTE)
    assert_rejected(errors())
    assert errors(unverified) == errors(authority, certificate) == ('', '')
    capture(server, remote | {authority[1].split('=')[0]: str(certificate)}).wait_until_in_sync('t')


@pytest.mark.parametrize('server', ['postgres'], indirect=True)
def test_system_certificates_are_trusted(server, start_worker):
    worker = start_worker(env={'SSL_CERT_FILE': str(enable_tls(server, REMOTE))})
    for parameter in '', 'sslmode=verify-full', 'ssl=true':
        assert not Jdbc(worker).validation_errors(server.jdbc(parameter, REMOTE))
    assert 'root certificate' in Jdbc(worker).validation_errors(server.jdbc('sslmode=verify-ca', REMOTE))
