"""CRL files and distribution points, for clients and servers, and principals from alternative names."""

import concurrent.futures
import http.server
import json
import os
import pathlib
import ssl
import threading
import time
import urllib.request

from crl_server import TRUST_STORE, CrlServer, configs, crl, logs, replace, run, run_tests
from rig import (
    AUTHORITY,
    HTTPS,
    KEY_STORE,
    METRICS,
    OPEN,
    STRIMZI_VALIDATOR,
    Client,
    Node,
    certificate,
    eventually,
    oauth_listener,
    sh,
)

MUTUAL = [*KEY_STORE, *TRUST_STORE, 'ssl.client.auth=required']
JAVA_OPTIONS = '-Dcom.sun.net.ssl.checkRevocation=true -Dcom.sun.security.enableCRLDP=true'
server = CrlServer()


def issue(name, *paths, issuer='ca', extensions=''):
    points = 'crlDistributionPoints=' + ','.join(f'URI:{server.URL}{path}' for path in paths) if paths else ''
    certificate(name, name, issuer, f'{points}\n{extensions}')
    if issuer != 'ca':
        sh(f'cat {issuer}.crt >>{name}.pem')


def admitted(node, *names, listener='SECURE'):
    return [name for name in names if Client(node.ports[listener], name).is_served()]


for client in 'good', 'gone', 'later':
    issue(client, '/ca.crl')
certificate('impostor', 'kafka-ca', None, AUTHORITY)


def test_files_are_reloaded_and_close_open_connections():
    replace('ca.crl', crl('ca', 'gone', form='PEM'))
    node = Node(
        {'SECURE': 'SSL'},
        [
            *MUTUAL,
            'ssl.crl.location=ca.crl',
            f'metrics.listener=https://127.0.0.1:{METRICS}',
            'listener.name.metrics.ssl.client.auth=required',
        ],
    )
    assert (
        node.start()
        and admitted(node, 'good', 'gone', 'later') == ['good', 'later']
        and logs(node, 'CN=gone, issued by CN=kafka-ca, is revoked')
    )

    def scrapes(name):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations('ca.crt')
        context.load_cert_chain(f'{name}.pem')
        try:
            return urllib.request.urlopen(f'https://127.0.0.1:{METRICS}/metrics', context=context).status == 200
        except OSError:
            return False

    assert scrapes('good') and not scrapes('gone')
    good, later = Client(node.ports['SECURE'], 'good'), Client(node.ports['SECURE'], 'later')
    assert later.is_served()
    replace('ca.crl', crl('ca', 'gone', 'later'))
    eventually(lambda: not later.is_served())
    assert good.is_served() and admitted(node, 'good', 'gone', 'later') == ['good']
    replace('ca.crl', crl('ca')[:-5])
    eventually(lambda: 'Cannot load the CRL ca.crl' in node.log)
    assert admitted(node, 'good', 'gone', 'later') == ['good']
    replace('ca.crl', crl('impostor'))
    eventually(lambda: admitted(node, 'good') == [])
    assert admitted(node, 'gone') == [] and good.is_served() and not server.requests
    replace('other.crl', crl('ca', 'good'))
    assert configs('--alter', '--add-config', 'listener.name.secure.ssl.crl.location=missing.crl')[0] == 1
    assert configs('--alter', '--add-config', 'listener.name.secure.ssl.crl.location=other.crl')[0] == 0
    eventually(lambda: admitted(node, 'good', 'gone') == ['gone'])
    for listener, message in ('metrics', 'edit the file and restart'), ('SECURE', 'would have no effect'):
        status, output = configs('--alter', '--add-config', f'listener.name.{listener}.ssl.crl.location=other.crl')
        assert status == 1 and message in output, output


def test_a_large_file_is_verified_before_it_counts():
    entries = ''.join(f'R\t400101000000Z\t200101000000Z\t{serial:X}\tunknown\t/CN=x\n' for serial in range(4096, 7000))

    def large(issuer, *revoked):
        crl(issuer, *revoked)
        return sh('cat >>index; openssl ca -config ca.cnf -gencrl -crldays 2', entries.encode())

    replace('large.crl', large('ca', 'gone'))
    node = Node({'SECURE': 'SSL'}, [*MUTUAL, 'ssl.crl.location=small.crl,large.crl'])
    replace('small.crl', crl('ca'))
    assert node.start() and admitted(node, 'gone', 'good') == ['good'], node.log
    replace('large.crl', large('impostor', 'gone'))
    eventually(lambda: admitted(node, 'gone') == ['gone'])


def test_a_listener_name_may_contain_dots():
    node = Node({'A.B': 'SSL'}, MUTUAL)
    for setting, message in (
        ('listener.name.a.b.ssl.client.auth=', 'is empty'),
        ('listener.name.A.B.ssl.client.auth=none', 'Kafka would ignore it'),
    ):
        node.configure(setting)
        assert not node.start() and message in node.log, node.log
    node.configure('listener.name.a.b.ssl.client.auth=required', 'listener.name.typo.ssl.client.auth=required')
    assert (
        node.start()
        and logs(node, 'typo.ssl.client.auth has no effect')
        and 'ssl.client.auth is not known' not in node.log
    ), node.log


def test_settings_without_a_usable_source_stop_the_start():
    node = Node({'SECURE': 'SSL'}, MUTUAL)
    for setting, options, message in [
        ('ssl.crl.location=missing.crl', '', 'missing.crl'),
        ('ssl.crl.location=ca.crt', '', 'not a complete CRL'),
        ('', '-Dcom.sun.net.ssl.checkRevocation=true', 'need a source of CRLs'),
        ('ssl.principal.alternative.name=spiffe://*', '', 'expected URI:'),
    ]:
        node.configure(setting)
        assert not node.start(KAFKA_OPTS=options) and message in node.log, node.log


def test_javas_options_check_the_whole_chain_at_distribution_points():
    for name in 'branch', 'closed':
        issue(name, '/ca.crl', extensions=AUTHORITY)
        issue(f'of-{name}', f'/{name}.crl', issuer=name)
        server.pages[f'/{name}.crl'] = crl(name)
    cases = {
        'none': [],
        'second': ['/missing', '/ca.crl'],
        'moved': ['/old/'],
        'missing': ['/missing'],
        'forged': ['/forged'],
        'text': ['/text'],
        'expired': ['/expired'],
        'loop': ['/loop'],
    }
    for name, paths in cases.items():
        issue(name, *paths)
    server.pages.update(
        {
            '/ca.crl': crl('ca', 'gone', 'closed'),
            '/old/': 'next',
            '/old/next': '/ca.crl',
            '/forged': crl('impostor'),
            '/text': b'<html>',
            '/loop': '/loop',
            '/expired': crl('ca', options='-crl_lastupdate 20200101000000Z -crl_nextupdate 20200102000000Z'),
        }
    )
    names = ['good', 'gone', 'of-branch', 'of-closed', *cases]
    node = Node({'SECURE': 'SSL'}, MUTUAL)
    assert node.start(KAFKA_OPTS=JAVA_OPTIONS)
    assert admitted(node, *names) == admitted(node, *names) == ['good', 'of-branch', 'second', 'moved'], node.log
    assert '/closed.crl' not in server.requests and server.requests.count('/branch.crl') == 1
    node.stop()
    pathlib.Path('security').write_text('com.sun.security.onlyCheckRevocationOfEECert=true')
    assert node.start(KAFKA_OPTS=f'{JAVA_OPTIONS} -Djava.security.properties=security') and admitted(
        node, 'gone', 'of-closed'
    ) == ['of-closed']


def test_a_faster_distribution_point_does_not_override_an_earlier_one():
    issue('ordered', '/slow', '/fast')
    certificate(
        'partial',
        'partial',
        'ca',
        f'crlDistributionPoints=some,URI:{server.URL}/fast\n[some]\nfullname=URI:{server.URL}/slow\nreasons=keyCompromise\n[default]',
    )
    newer = crl('ca', 'ordered', 'partial')
    server.pages.update({'/slow': lambda: time.sleep(1) or newer, '/fast': crl('ca')})
    node = Node({'SECURE': 'SSL'}, [*MUTUAL, 'ssl.crl.distribution.points=true'])
    assert (
        node.start()
        and admitted(node, 'ordered', 'partial') == []
        and logs(node, 'CN=partial, issued by CN=kafka-ca, is revoked')
    ), node.log


def test_downloads_are_refreshed_and_expire():
    older = crl('ca', options='-crl_lastupdate 20200101000000Z -crldays 2')
    server.pages['/ca.crl'] = crl('ca')
    node = Node(
        {'SECURE': 'SSL'},
        [*MUTUAL, 'ssl.crl.distribution.points=true', 'ssl.crl.refresh.ms=1000', 'ssl.crl.expiry.ms=3000'],
    )
    assert node.start()
    good, later = Client(node.ports['SECURE'], 'good'), Client(node.ports['SECURE'], 'later')
    assert later.is_served()
    server.pages['/ca.crl'] = crl('ca', 'later')
    eventually(lambda: not later.is_served())
    server.pages['/ca.crl'] = older
    eventually(lambda: admitted(node, 'good') == [])
    assert logs(node, 'older than the previous one') and admitted(node, 'later') == [] and good.is_served()
    server.pages['/ca.crl'] = crl('ca', 'later')
    eventually(lambda: admitted(node, 'good', 'later') == ['good'])


def test_a_silent_server_admits_nobody_and_delays_nobody_else():
    issue('waiting', '/silent')
    server.pages.update({'/silent': threading.Event(), '/ca.crl': crl('ca')})
    node = Node({'SECURE': 'SSL'}, [*MUTUAL, 'ssl.crl.distribution.points=true', 'ssl.crl.timeout.ms=4000'])
    assert node.start()
    started = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        logins = [pool.submit(admitted, node, 'waiting') for _ in range(10)]
        eventually(lambda: '/silent' in server.requests)
        assert Client(OPEN).is_served() and admitted(node, 'good') and not any(login.done() for login in logins)
        assert not any(login.result() for login in logins)
    assert (
        time.monotonic() - started < 25 and server.requests.count('/silent') == 1 and logs(node, 'has no current CRL')
    ), node.log


def test_clients_and_requests_to_an_issuer_reject_a_revoked_server():
    issue('host', '/host.crl', extensions='subjectAltName=IP:127.0.0.1')
    server.pages['/host.crl'] = crl('ca')
    asked = []

    class Introspection(http.server.BaseHTTPRequestHandler):
        protocol_version = 'HTTP/1.1'

        def do_POST(self):
            asked.append(self.rfile.read(int(self.headers['Content-Length'])))
            body = json.dumps({'active': True, 'sub': 'app', 'exp': int(time.time()) + 600}).encode()
            self.wfile.write(
                b'HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body)
            )

    issuer, context = (
        http.server.ThreadingHTTPServer(('127.0.0.1', HTTPS), Introspection),
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER),
    )
    context.load_cert_chain('host.pem')
    issuer.socket, issuer.handle_error = context.wrap_socket(issuer.socket, server_side=True), lambda *_: None
    threading.Thread(target=issuer.serve_forever, daemon=True).start()
    options = (
        f'oauth.introspection.endpoint.uri="https://127.0.0.1:{HTTPS}/" oauth.check.issuer=false '
        'oauth.ssl.truststore.type=PEM oauth.ssl.truststore.location="ca.crt"'
    )
    node = Node(
        {'SECURE': 'SSL', 'TOKEN': 'SASL_PLAINTEXT'},
        [
            'ssl.keystore.type=PEM',
            'ssl.keystore.location=host.pem',
            *oauth_listener('token', 'oauthbearer', STRIMZI_VALIDATOR, options),
        ],
    )

    def lists(*settings, options=''):
        pathlib.Path('client.properties').write_text('\n'.join(['security.protocol=SSL', *TRUST_STORE, *settings]))
        return run(
            'topics',
            '--list',
            '--bootstrap-server',
            f'127.0.0.1:{node.ports["SECURE"]}',
            '--command-config',
            'client.properties',
            env={**os.environ, 'KAFKA_OPTS': options},
        )

    def accepts(token):
        return Client(node.ports['TOKEN']).bearer(token).is_served()

    assert node.start(KAFKA_OPTS=JAVA_OPTIONS) and accepts('first') and accepts('second') and len(asked) == 2, node.log
    assert lists(options=JAVA_OPTIONS)[0] == 0
    node.stop()
    server.pages['/host.crl'] = crl('ca', 'host')
    replace('host.crl', server.pages['/host.crl'])
    assert (
        node.start(KAFKA_OPTS=JAVA_OPTIONS) and not accepts('third') and len(asked) == 2 and logs(node, 'is revoked')
    ), node.log
    for status, output in lists(options=JAVA_OPTIONS), lists('ssl.crl.location=host.crl'):
        assert status == 1 and 'is revoked' in output, output
    assert lists()[0] == 0


def test_the_principal_is_the_one_matching_alternative_name():
    names = {
        'one': 'DNS:a.test,URI:spiffe://shop.test/billing',
        'two': 'URI:spiffe://shop.test/a,URI:spiffe://shop.test/b',
        'foreign': 'URI:spiffe://shop.test.evil/billing',
    }
    for name, alternatives in names.items():
        issue(name, extensions=f'subjectAltName={alternatives}')
    node = Node(
        {'SECURE': 'SSL', 'MAPPED': 'SSL'},
        [
            *MUTUAL,
            'ssl.principal.alternative.name=URI:spiffe://shop.test/*',
            'listener.name.mapped.ssl.principal.mapping.rules=RULE:^spiffe:..shop.test.(.*)$/$1/',
        ],
    )
    assert node.start()
    assert [Client(node.ports['SECURE'], name).user() for name in (*names, 'good')] == [
        'spiffe://shop.test/billing',
        None,
        None,
        None,
    ]
    assert Client(node.ports['MAPPED'], 'one').user() == 'billing'


def test_a_change_that_locks_out_the_nodes_or_has_no_effect_is_rejected():
    name, entry = (
        'ssl.principal.alternative.name=URI:spiffe://*',
        'plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required;',
    )
    node = Node(
        {'SECURE': 'SSL', 'LOGIN': 'SASL_SSL'},
        [*MUTUAL, 'inter.broker.listener.name=SECURE', 'sasl.enabled.mechanisms=PLAIN', f'listener.name.Login.{entry}'],
    )
    assert node.start(), node.log
    for setting, message in [
        (f'secure.{name}', 'no valid name'),
        (f'login.{name}', 'no effect'),
        ('typo.ssl.crl.location=ca.crl', 'no such listener'),
        (f'LOGIN.{entry}', 'overrides it'),
    ]:
        status, output = configs('--alter', '--add-config', f'listener.name.{setting}')
        assert status == 1 and message in output, output
    assert configs('--alter', '--add-config', 'listener.name.typo.ssl.client.auth=required')[0] == 0
    assert logs(node, 'listener.name.typo.ssl.client.auth has no effect')


run_tests(globals())
