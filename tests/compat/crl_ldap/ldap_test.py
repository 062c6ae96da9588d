"""PLAIN against OpenLDAP's slapd, and against servers that are silent or do not speak LDAP."""

import atexit
import base64
import concurrent.futures
import os
import pathlib
import socket
import subprocess
import threading
import time

from crl_server import configs, crl, logs, replace, run_tests
from rig import FREE_PORTS, OPEN, Client, Node, certificate, eventually, oauth_listener, sh

HANDLER = 'io.confluent.security.auth.provider.ldap.LdapAuthenticateCallbackHandler'
LDAP, LDAPS, MOCK, UNUSED = FREE_PORTS[-4:]
BASE, ODD = 'dc=shop,dc=test', 'o,d+d (*)\\ü'
URL, SECURE_URL = (
    f'java.naming.provider.url=ldap://127.0.0.1:{LDAP}/{BASE}',
    f'java.naming.provider.url=ldaps://127.0.0.1:{LDAPS}/{BASE}',
)
ACCOUNT = [f'java.naming.security.principal=cn=reader,{BASE}', 'java.naming.security.credentials=reader-secret']
TRUST = ['ssl.truststore.type=PEM', 'ssl.truststore.location=ca.crt']


def start_slapd():
    def entry(dn, **attributes):
        return (
            ''.join(
                f'{name}:: {base64.b64encode(value.encode()).decode()}\n'
                for name, value in {'dn': dn, **attributes}.items()
            )
            + '\n'
        )

    def user(dn, uid, password, **more):
        return entry(
            f'{dn},{BASE}', objectClass='inetOrgPerson', sn='x', cn='x', uid=uid, userPassword=password, **more
        )

    certificate('directory', 'directory', 'ca', 'subjectAltName=IP:127.0.0.1')
    os.mkdir('directory')
    pathlib.Path('entries').write_text(
        entry(BASE, objectClass='domain', dc='shop')
        + entry(f'cn=reader,{BASE}', objectClass='person', cn='reader', sn='x', userPassword='reader-secret')
        + entry(f'ou=users,{BASE}', objectClass='organizationalUnit', ou='users')
        + entry(f'ou=guests,{BASE}', objectClass='organizationalUnit', ou='guests')
        + user('uid=anna,ou=users', 'anna', 'anna-secret', employeeType='kafka')
        + user('uid=ben,ou=users', 'ben', 'ben-secret')
        + user('uid=ben,ou=guests', 'ben', 'ben-secret')
        + user('uid=o\\2cd\\2bd (*)\\5cü,ou=users', ODD, 'odd-secret')
    )
    # bind_anon_dn makes a bind with a name and no password succeed, as Active Directory does.
    pathlib.Path('slapd.conf').write_text(
        '\n'.join(
            [
                *(f'include /etc/ldap/schema/{name}.schema' for name in ('core', 'cosine', 'inetorgperson')),
                'modulepath /usr/lib/ldap',
                'moduleload back_mdb',
                'allow bind_anon_dn',
                'TLSCertificateFile directory.crt',
                'TLSCertificateKeyFile directory.key',
                'database mdb',
                f'suffix "{BASE}"',
                'directory directory',
                'dbnosync',
                'access to attrs=userPassword by anonymous auth',
                'access to * by users read',
                '',
            ]
        )
    )
    sh('slapadd -q -f slapd.conf -l entries')
    process = subprocess.Popen(
        ['slapd', '-d', '0', '-f', 'slapd.conf', '-h', f'ldap://127.0.0.1:{LDAP} ldaps://127.0.0.1:{LDAPS}']
    )
    atexit.register(process.kill)
    eventually(lambda: Client(LDAPS).socket)


def start_mock():
    """It sends `mock['response']` after a request, and keeps the connection open."""
    listener = socket.create_server(('127.0.0.1', MOCK), backlog=64)

    def serve(connection):
        try:
            while request := connection.recv(4096):
                mock['received'] += request
                connection.sendall(mock['response'])
        except OSError:
            pass

    def accept():
        while True:
            threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()


def ldap_node(**listeners):
    settings = []
    for name, own in listeners.items():
        settings += [
            *oauth_listener(name.lower(), 'plain', HANDLER, 'user_local="local-secret"'),
            *(f'listener.name.{name.lower()}.ldap.{one}' for one in own),
        ]
    node = Node(dict.fromkeys(listeners, 'SASL_PLAINTEXT'), settings)
    node.user = lambda listener, name='anna', password='anna-secret': (
        Client(node.ports[listener]).plain(name, password).user()
    )
    return node


mock = {'response': b'', 'received': b''}
start_slapd()
start_mock()


def test_only_the_right_name_and_password_are_admitted():
    direct = [URL, f'user.dn.template=uid={{0}},ou=users,{BASE}']
    node = ldap_node(
        SEARCH=[URL, *ACCOUNT],
        DIRECT=direct,
        SPELLED=[URL, *ACCOUNT, 'principal.mapping=ldap'],
        ANONYMOUS=[URL],
        SUBTREE=[URL, *ACCOUNT, 'user.search.base=', 'user.search.scope=2'],
        FILTERED=[URL, *ACCOUNT, 'user.search.filter=(&(employeeType=kafka)(!(sn=y)))'],
        OWN=[*direct, 'user.search.filter=employeeType=kafka'],
    )
    assert node.start(), node.log
    for listener in 'SEARCH', 'DIRECT':
        assert node.user(listener) == 'anna' and node.user(listener, ODD, 'odd-secret') == ODD, node.log
        for name, password in [
            ('anna', 'ben-secret'),
            ('anna', ''),
            ('anna', ' '),
            ('local', 'local-secret'),
            ('a' * 300, 'anna-secret'),
            *(
                (name, 'anna-secret')
                for name in ('nobody', 'ANNA', ' anna', 'a*', '*', 'anna)(uid=anna', '\\61nna', f'anna,ou=users,{BASE}')
            ),
        ]:
            assert node.user(listener, name, password) is None, (listener, name, password)
        assert not Client(node.ports[listener]).log_in('PLAIN', 'ben\0anna\0anna-secret').is_served()
    assert node.user('SPELLED', 'ANNA') == node.user('SPELLED', ' anna ') == 'anna' and node.user('ANONYMOUS') is None
    assert node.user('SEARCH', 'ben', 'ben-secret') == 'ben'
    for listener in 'SUBTREE', 'FILTERED', 'OWN':
        assert node.user(listener) == 'anna' and node.user(listener, 'ben', 'ben-secret') is None, listener
    with concurrent.futures.ThreadPoolExecutor(40) as pool:
        assert (
            list(pool.map(lambda i: node.user('SEARCH', 'anna', ['anna-secret', 'wrong'][i % 2]), range(80)))
            == ['anna', None] * 40
        )
    assert configs('--alter', '--add-config', 'listener.name.search.ldap.user.search.base=[ou=guests]')[0] == 0
    eventually(lambda: node.user('SEARCH') is None)
    assert '-secret' not in node.log + configs('--describe', '--all')[1]


def test_sessions_last_an_hour_unless_the_lifetime_is_set():
    lifetimes = {'UNSET': 3_600_000, 'UNLIMITED': 0, 'LONG': 86_400_000}
    settings = [f'ldap.{each}' for each in (URL, *ACCOUNT)]
    for name, lifetime in lifetimes.items():
        settings += oauth_listener(name.lower(), 'plain', HANDLER, '')
        if name != 'UNSET':
            settings.append(f'listener.name.{name.lower()}.connections.max.reauth.ms={lifetime}')
    node = Node(dict.fromkeys(lifetimes, 'SASL_PLAINTEXT'), settings)
    assert node.start(), node.log
    logins = {name: Client(port).plain('anna', 'anna-secret') for name, port in node.ports.items()}
    assert {name: client.session_lifetime_ms for name, client in logins.items()} == lifetimes


def test_tls_verifies_the_directory():
    certificate('other', 'other', None, 'basicConstraints=CA:TRUE')
    replace('directory.crl', crl('ca', 'directory'))
    untrusted = ['ssl.truststore.type=PEM', 'ssl.truststore.location=other.crt']
    node = ldap_node(
        LDAPS=[SECURE_URL, *ACCOUNT, *TRUST],
        UPGRADE=[URL, 'starttls=true', *ACCOUNT, *TRUST],
        UNTRUSTED=[SECURE_URL, *ACCOUNT, *untrusted],
        DOWNGRADE=[URL, 'starttls=true', *ACCOUNT, *untrusted],
        NAME=[SECURE_URL.replace('127.0.0.1', 'localhost'), *ACCOUNT, *TRUST],
        REVOKED=[SECURE_URL, *ACCOUNT, *TRUST, 'ssl.crl.location=directory.crl'],
    )
    assert node.start(), node.log
    assert [name for name in node.ports if node.user(name)] == ['LDAPS', 'UPGRADE'], node.log
    assert logs(node, 'is not trusted', 'is not valid for the host', 'is revoked')
    status, output = configs('--alter', '--add-config', 'listener.name.ldaps.ldap.ssl.truststore.location=absent.crt')
    assert status == 1 and 'absent.crt' in output and node.user('LDAPS'), output
    assert configs('--alter', '--add-config', 'listener.name.untrusted.ldap.ssl.truststore.location=ca.crt')[0] == 0
    eventually(lambda: node.user('UNTRUSTED'))


def test_plaintext_beyond_loopback_needs_an_explicit_setting():
    remote = URL.replace('127.0.0.1', '0.0.0.0')  # not a loopback address, but it reaches the same slapd
    node = ldap_node(REMOTE=[remote, *ACCOUNT])
    assert not node.start() and 'ldap.starttls=false' in node.log, node.log
    node = ldap_node(REMOTE=[remote, 'starttls=false', *ACCOUNT])
    assert node.start() and node.user('REMOTE') == 'anna', node.log


def test_invalid_settings_stop_the_start():
    for settings, message in [
        ([], 'needs ldap.java.naming.provider.url'),
        ([URL, 'user.password.attribute=userPassword'], 'ldap.user.password.attribute'),
        ([URL, 'user.name.attribute.pattern=x'], 'ldap.user.name.attribute.pattern'),
        ([URL, ACCOUNT[0]], 'must be set together'),
        ([SECURE_URL, 'ssl.truststore.location=missing.jks'], 'missing.jks'),
        ([URL, 'ssl.ocsp=true'], 'ldap.ssl.ocsp'),
        *(
            ([URL, f'user.search.filter={text}'], 'attribute=value')
            for text in ('(&(a=b)(staff))', r'(cn=a\\, b)', '(!(a=b)(c=d))')
        ),
    ]:
        node = ldap_node(SECURE=settings)
        assert not node.start() and message in node.log, node.log


def test_a_failing_server_admits_nobody_and_delays_nobody_else():
    url = f'java.naming.provider.url=ldap://127.0.0.1:{MOCK}'
    alone = [url, 'user.dn.template={0}@shop.test', 'user.name.exact.match=false']
    node = ldap_node(
        SILENT=[*alone, 'com.sun.jndi.ldap.read.timeout=3000'],
        BROKEN=[*alone, 'com.sun.jndi.ldap.read.timeout=1000'],
        UPGRADE=[*alone, 'starttls=true', *TRUST],
        SPARE=[
            f'{url} ldap://127.0.0.1:{UNUSED} ldap://127.0.0.1:{LDAP}/{BASE}',
            *ACCOUNT,
            'com.sun.jndi.ldap.read.timeout=2000',
        ],
    )
    assert node.start(), node.log
    started = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(40) as pool:
        logins = [pool.submit(node.user, 'SILENT') for _ in range(40)]
        eventually(lambda: b'anna@shop.test' in mock['received'])
        assert Client(OPEN).is_served() and not all(login.done() for login in logins)
        assert not any(login.result() for login in logins)
    assert time.monotonic() - started < 25 and logs(node, 'did not respond in time')
    eventually(lambda: node.user('SPARE') == 'anna')

    def result(tag, code, message_id=1):
        return bytes([0x30, 12, 2, 1, message_id, tag, 7, 10, 1, code, 4, 0, 4, 0])

    success = result(0x61, 0)
    for mock['response'] in [
        b'HTTP/1.1 400 Bad Request\r\n\r\n',
        b'\x30\x84\x7f\xff\xff\xff' + success,
        b'\x30\0' * 8,
        success[:-1],
        result(0x61, 0, 2),
        result(0x65, 0),
        result(0x78, 0, 0),
        result(0x61, 10),
        result(0x61, 14),
        result(0x61, 51),
        b'\x30\x05\x02\x01\x01\x61\x00' + bytes(9),
    ]:
        assert node.user('BROKEN') is None, mock['response']
    mock['response'] = success
    eventually(lambda: node.user('BROKEN') == 'anna')
    node.user('BROKEN', "o'bü,x")
    assert "o'bü\\2cx@shop.test".encode() in mock['received']
    for mock['response'] in result(0x78, 2), result(0x78, 0) + result(0x61, 0, 2):
        mock['received'] = b''
        assert node.user('UPGRADE') is None and b'anna' not in mock['received']


run_tests(globals())
