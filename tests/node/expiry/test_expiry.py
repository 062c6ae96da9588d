"""What expires has a metric, a warning ahead of time and a line in `dohle doctor`. Key sets are refreshed without logins."""

import datetime
import re
import time

import dohle
import pytest
from confluent_kafka.admin import AdminClient
from fixtures import WAIT_S, eventually
from fixtures.probes import outcome_of, request
from fixtures.token_issuer import Provider

DAY_S = 86_400
OAUTH = 'listener.name.oauth.oauthbearer.sasl'
AUTHORITY = """
[ca]
default_ca=own
[own]
database=index.txt
serial=serial
new_certs_dir=.
unique_subject=no
certificate=ca.crt
private_key=ca.key
default_md=sha256
policy=any
copy_extensions=copy
[any]
commonName=supplied
"""


class Site:
    """A node whose certificate and CRL are near the end of their lives."""

    def __init__(self, sandbox, pki, provider, shards):
        self.sandbox, self.pki, self.provider = sandbox, pki, provider
        self.directory, self.now = sandbox.directory, int(time.time())
        self.openssl(
            'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 900 -subj /CN=ca -keyout ca.key -out ca.crt'
        )
        for name, text in {'ca.cnf': AUTHORITY, 'index.txt': '', 'serial': '01'}.items():
            (self.directory / name).write_text(text)
        self.issue_certificate(-300, 5)
        self.issue_crl(-6, 1)
        self.ports = {name: sandbox.reserve_port() for name in ('PLAINTEXT', 'SSL', 'OAUTH', 'CONTROLLER')}
        self.node = dohle.Service(sandbox, 'node', 'server', {}, health_path='/health/ready')
        self.tls = {
            'ssl.keystore.type': 'PEM',
            'ssl.keystore.location': self.directory / 'node.pem',
            'ssl.truststore.type': 'PEM',
            'ssl.truststore.location': self.directory / 'ca.crt',
        }
        self.node.settings = {
            'process.roles': 'broker,controller',
            'node.id': 1,
            'shards': shards,
            'log.dirs': self.directory / 'data',
            'controller.listener.names': 'CONTROLLER',
            'listeners': ','.join(f'{name}://localhost:{port}' for name, port in self.ports.items()),
            'metrics.listener': self.node.url.removeprefix('http://'),
            'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,OAUTH:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
            'delegation.token.secret.key': 'key',
            'controller.quorum.voters': f'1@localhost:{self.ports["CONTROLLER"]}',
            **self.tls,
            'ssl.client.auth': 'required',
            'ssl.crl.location': self.directory / 'ca.crl',
            'sasl.enabled.mechanisms': 'OAUTHBEARER',
            'offsets.topic.replication.factor': 1,
            f'{OAUTH}.server.callback.handler.class': 'io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler',
            f'{OAUTH}.jaas.config': 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required '
            f'oauth.valid.issuer.uri="{provider.url}" oauth.jwks.endpoint.uri="{provider.url}/keys" '
            'oauth.jwks.refresh.seconds="1" oauth.jwks.expiry.seconds="600";',
        }
        sandbox.run(
            [
                dohle.binary(),
                'storage',
                'format',
                '-t',
                'ZXhwaXJ5LXRlc3QtMDAwMQ',
                '-c',
                self.properties(self.node.settings),
            ]
        )
        self.node.start()

    def openssl(self, words):
        return self.sandbox.run(['openssl', *words.split()], cwd=self.directory)

    def properties(self, settings):
        (self.directory / 'settings').write_text(''.join(f'{name}={value}\n' for name, value in settings.items()))
        return self.directory / 'settings'

    def date(self, days):
        return datetime.datetime.fromtimestamp(self.now + days * DAY_S, datetime.UTC).strftime('%Y%m%d%H%M%SZ')

    def issue_certificate(self, from_day, to_day):
        self.openssl(
            f'req -new -key {self.pki / "rsa.key"} -subj /CN=node -addext subjectAltName=DNS:localhost -out node.csr'
        )
        certificate = self.openssl(
            f'ca -config ca.cnf -batch -notext -in node.csr -startdate {self.date(from_day)} -enddate {self.date(to_day)}'
        )
        (self.directory / 'next').write_text((self.pki / 'rsa.key').read_text() + certificate)
        (self.directory / 'next').replace(self.directory / 'node.pem')

    def issue_crl(self, from_day, to_day):
        self.openssl(
            f'ca -config ca.cnf -gencrl -crl_lastupdate {self.date(from_day)} -crl_nextupdate {self.date(to_day)} -out next'
        )
        (self.directory / 'next').replace(self.directory / 'ca.crl')

    def doctor(self, *arguments):
        return outcome_of(self.sandbox.run, [dohle.binary(), 'doctor', *arguments])


def times(server, source):
    """When the entry whose source contains this text warns, and when it expires."""
    page = request(f'{server.url}/metrics').text
    return [
        float(value)
        for name in ('warning_timestamp', 'timestamp')
        for value in re.findall(rf'(?m)^dohle_expiry_{name}_seconds{{.*{re.escape(source)}.*}} (\S+)$', page)
    ]


@pytest.fixture
def site(sandbox, pki, shards):
    with Provider(pki) as provider:
        started = Site(sandbox, pki, provider, shards)
        yield started
        assert started.node.stop() == 0


def test_certificates_and_crls_warn_until_they_are_renewed(site):
    assert times(site.node, 'node.pem') == [site.now - 9 * DAY_S, site.now + 5 * DAY_S]
    assert times(site.node, 'ca.crl') == [site.now - 0.75 * DAY_S, site.now + DAY_S]
    registry = dohle.Service(site.sandbox, 'registry', 'schema-registry', {})
    registry.settings = {
        'listeners': registry.url,
        'kafkastore.bootstrap.servers': f'localhost:{site.ports["SSL"]}',
        'kafkastore.security.protocol': 'SSL',
        **{f'kafkastore.{name}': value for name, value in site.tls.items()},
    }
    registry.start()
    assert times(registry, 'node.pem') == times(site.node, 'node.pem')
    for server in site.node, registry:
        eventually(lambda server=server: re.search(r'The certificate CN=node of \S+node.pem expires on', server.log))
        assert 'CN=ca' not in server.log
    eventually(lambda: re.search(r'The CRL of \S+ca.crl expires on', site.node.log))
    assert registry.stop() == 0

    status, report = site.doctor('--config', site.node.config_file)
    assert status == 0
    assert re.findall(r'(?m)^  The (\w+).* UTC(: renew it now)?$', report) == [
        ('key', ''),
        ('CRL', ': renew it now'),
        ('certificate', ': renew it now'),
        ('certificate', ''),
    ]
    site.issue_certificate(-1, 300)
    site.issue_crl(-1, 6)
    eventually(
        lambda: (
            times(site.node, 'node.pem')[1:] + times(site.node, 'ca.crl')[1:]
            == [site.now + 300 * DAY_S, site.now + 6 * DAY_S]
        )
    )

    site.issue_crl(-8, -1)
    status, report = site.doctor('--config', site.node.config_file)
    assert status == 1
    assert 'ca.crl expired on' in report


def test_key_set_is_refreshed_while_idle_and_warns_in_an_outage(site):
    loads = site.provider.key_loads
    eventually(lambda: site.provider.key_loads >= loads + 2)
    assert times(site.node, '/keys')[0] > time.time()
    site.provider.is_up = False
    eventually(lambda: times(site.node, '/keys')[0] < time.time())
    eventually(lambda: 'The key set of oauth.jwks.endpoint.uri' in site.node.log)
    token = site.provider.token(sub='app', typ='Bearer')
    client = AdminClient(
        {
            'bootstrap.servers': f'localhost:{site.ports["OAUTH"]}',
            'security.protocol': 'SASL_PLAINTEXT',
            'sasl.mechanism': 'OAUTHBEARER',
            'oauth_cb': lambda _: (token, time.time() + 600),
        }
    )
    client.poll(0)
    assert client.list_topics(timeout=WAIT_S).brokers


def test_delegation_token_and_fixed_access_token(site):
    login = {
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': 'OAUTHBEARER',
        'sasl.login.callback.handler.class': 'io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler',
        'sasl.jaas.config': 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required '
        f'oauth.access.token="{site.provider.token(sub="app", typ="Bearer")}";',
    }
    client = ['--bootstrap-server', f'localhost:{site.ports["OAUTH"]}', '--command-config', site.properties(login)]
    site.sandbox.run([dohle.binary(), 'delegation-tokens', *client, '--create', '--max-life-time-period', '-1'])
    warns_at, expires_at = eventually(lambda: times(site.node, 'User:app'))
    assert expires_at - warns_at == pytest.approx(3600)
    assert expires_at == pytest.approx(site.now + DAY_S, abs=WAIT_S * 3)
    status, report = site.doctor(*client)
    assert status == 0
    assert re.search(
        r'The access token of oauth.access.token expires on .*\n  The delegation token \S+ of User:app expires on',
        report,
    ), report
