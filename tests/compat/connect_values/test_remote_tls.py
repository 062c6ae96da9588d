"""By default, a connector does not log in to a remote server without TLS."""

import os

import dohle
import pytest
from fixtures.debezium import required_settings
from fixtures.programs import requires

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

REMOTE = '192.0.2.1'
# The URL parameter and the setting of change data capture that allow an unencrypted connection.
OPT_OUTS = {
    'postgres': ('sslmode=prefer', 'database.sslmode=prefer'),
    'mariadb': ('sslMode=PREFERRED', 'database.ssl.mode=preferred'),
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


@pytest.fixture(params=OPT_OUTS)
def server(request, start_postgres, start_mysql):
    if request.param == 'mariadb':
        return start_mysql('mariadb', f'--bind-address={REMOTE}')
    started = start_postgres({'listen_addresses': REMOTE})
    (started.data / 'pg_hba.conf').write_text(f'local all all trust\nhost all all {REMOTE}/32 scram-sha-256\n')
    started.run('select pg_reload_conf()')
    return started


def enable_tls(server):
    key, certificate = server.data / 'server.key', server.data / 'server.crt'
    request = 'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=database'
    server.sandbox.run([*request.split(), '-keyout', key, '-out', certificate])
    os.chown(key, server.data.stat().st_uid, -1)
    os.chown(certificate, server.data.stat().st_uid, -1)
    server.stop()
    if server.flavor == 'postgres':
        server.settings['ssl'] = 'on'
    else:
        server.options += [f'--ssl-key={key}', f'--ssl-cert={certificate}']
    server.start()


def test_remote_server_needs_tls_or_an_explicit_mode(server, worker, jdbc, capture):
    server.run('create table t (id int primary key); insert into t values (1)')
    parameter, setting = OPT_OUTS[server.flavor]
    remote = {'database.hostname': REMOTE}
    changes = required_settings(worker, server) | remote
    name, value = setting.split('=')

    assert parameter in jdbc.validation_errors(server.jdbc(host=REMOTE))
    assert setting in worker.rejection(changes)
    assert not jdbc.validation_errors(server.jdbc(parameter, REMOTE))
    assert not worker.validation_errors(changes | {name: value})

    enable_tls(server)
    assert not jdbc.validation_errors(server.jdbc(host=REMOTE))
    capture(server, remote).wait_until_in_sync('t')
