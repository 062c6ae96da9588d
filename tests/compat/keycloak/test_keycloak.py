"""A broker and the console against a real Keycloak, with the settings of SECURITY.md and CONSOLE.md."""

import html
import json
import os
import re

import dohle
import pytest
import requests
from fixtures import WAIT_S, eventually, eventually_equal, jars

pytestmark = pytest.mark.long

SECRET = 'secret'
STRIMZI = 'io.strimzi.kafka.oauth'
LOGIN_MODULE = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required'
AUDIENCE = {
    'name': 'audience',
    'protocol': 'openid-connect',
    'protocolMapper': 'oidc-audience-mapper',
    'config': {'included.client.audience': 'kafka', 'access.token.claim': 'true', 'introspection.token.claim': 'true'},
}
GROUPS = {
    'name': 'groups',
    'protocol': 'openid-connect',
    'protocolMapper': 'oidc-group-membership-mapper',
    'config': {'claim.name': 'groups', 'full.path': 'false', 'id.token.claim': 'true', 'userinfo.token.claim': 'true'},
}
PEOPLE = {'anna': ['staff'], 'jimin': ['결제팀'], 'otto': ['on-call'], 'guest': []}


def realm(console_url):
    def client(name, **more):
        return {
            'clientId': name,
            'secret': SECRET,
            'serviceAccountsEnabled': True,
            'protocolMappers': [AUDIENCE],
            **more,
        }

    def person(name, groups):
        return {
            'id': name,
            'username': name,
            'enabled': True,
            'firstName': name,
            'lastName': name,
            'email': f'{name}@example.com',
            'groups': groups,
            'realmRoles': ['kafka-user'],
            'credentials': [{'type': 'password', 'value': SECRET}],
        }

    def service(name, **roles):
        return {'username': f'service-account-{name}', 'enabled': True, 'serviceAccountClientId': name, **roles}

    return {
        'realm': 'shop',
        'enabled': True,
        'sslRequired': 'none',
        'accessTokenLifespan': 3600,
        'roles': {'realm': [{'name': 'kafka-user'}]},
        'groups': [{'id': f'group-{name}', 'name': groups[0]} for name, groups in PEOPLE.items() if groups],
        'clients': [
            client('kafka'),
            client('billing'),
            client('no-role'),
            client('no-audience', protocolMappers=[]),
            client('manager'),
            client('console', redirectUris=[f'{console_url}/api/v1/oidc/callback'], protocolMappers=[AUDIENCE, GROUPS]),
        ],
        'users': [
            *(person(name, groups) for name, groups in PEOPLE.items()),
            service('billing', realmRoles=['kafka-user']),
            service('no-audience', realmRoles=['kafka-user']),
            service('manager', clientRoles={'realm-management': ['manage-users']}),
        ],
    }


class Browser:
    """Follows no redirect. Unlike requests, it sends Keycloak's Secure cookies to loopback, as browsers do."""

    def __init__(self):
        self.cookies = {}

    def request(self, method, url, **options):
        with requests.Session() as session:
            session.trust_env = False
            response = session.request(
                method, url, cookies=self.cookies, allow_redirects=False, timeout=WAIT_S, **options
            )
        self.cookies |= response.cookies.get_dict()
        return response


class Keycloak:
    def __init__(self, sandbox):
        port = sandbox.reserve_port()
        self.url = f'http://127.0.0.1:{port}'
        self.issuer = f'{self.url}/realms/shop'
        self.endpoints = f'{self.issuer}/protocol/openid-connect'
        self.console_url = f'http://127.0.0.1:{sandbox.reserve_port()}'
        home = sandbox.directory / 'keycloak'
        (home / 'data/import').mkdir(parents=True)
        sandbox.run(
            [
                'tar',
                '-xzf',
                next(jars('keycloak').glob('keycloak-quarkus-dist-*.tar.gz')),
                '--strip-components=1',
                '-C',
                home,
            ]
        )
        (home / 'data/import/shop-realm.json').write_text(json.dumps(realm(self.console_url)))
        process = sandbox.spawn(
            'keycloak',
            [home / 'bin/kc.sh', 'start-dev', '--import-realm', '--http-host=127.0.0.1', f'--http-port={port}'],
            env={**os.environ, 'JAVA_OPTS': '-Xmx768m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dfile.encoding=UTF-8'},
        )
        process.wait_until(lambda: Browser().request('GET', f'{self.endpoints}/certs').ok)

    def post(self, endpoint, client, **form):
        response = Browser().request('POST', f'{self.endpoints}/{endpoint}', auth=(client, SECRET), data=form)
        assert response.ok, response.text
        return response

    def token(self, client):
        return self.post('token', client, grant_type='client_credentials').json()['access_token']


@pytest.fixture(scope='module')
def keycloak():
    with dohle.Sandbox(timeout_s=480) as sandbox:
        yield Keycloak(sandbox)


@pytest.fixture(scope='module')
def broker(keycloak):
    """The listener KEYS verifies signatures, and ASKING uses introspection."""
    shared = {
        'valid.issuer.uri': keycloak.issuer,
        'client.id': 'kafka',
        'check.audience': 'true',
        'username.claim': 'preferred_username',
        'custom.claim.check': "'kafka-user' in @.realm_access.roles",
    }
    listeners = {
        'keys': {'jwks.endpoint.uri': f'{keycloak.endpoints}/certs'},
        'asking': {'introspection.endpoint.uri': f'{keycloak.endpoints}/token/introspect', 'client.secret': SECRET},
    }
    settings = {}
    for name, own in listeners.items():
        prefix, options = (
            f'listener.name.{name}',
            ' '.join(f'oauth.{key}="{value}"' for key, value in (shared | own).items()),
        )
        settings |= {
            f'{prefix}.sasl.enabled.mechanisms': 'OAUTHBEARER',
            f'{prefix}.scram-sha-512.sasl.jaas.config': None,
            f'{prefix}.oauthbearer.sasl.jaas.config': f'{LOGIN_MODULE} {options};',
            f'{prefix}.oauthbearer.sasl.server.callback.handler.class': f'{STRIMZI}.server.JaasServerOauthValidatorCallbackHandler',
        }
    with dohle.Sandbox() as files:
        settings['audit.log.file'] = files.directory / 'node.audit'
        with dohle.Broker(
            listeners={'KEYS': 'SASL_PLAINTEXT', 'ASKING': 'SASL_PLAINTEXT', 'INTERNAL': 'PLAINTEXT'}, settings=settings
        ) as started:
            yield started


def creators(broker, topic):
    lines = broker.settings['audit.log.file'].read_text().split('\n')[:-1]
    return [
        (event['principal'], event['listener'])
        for event in map(json.loads, lines)
        if event.get('resource', {}).get('name') == topic
    ]


def run_topics(broker, listener, options, *arguments):
    jaas = ' '.join(f'oauth.{key}="{value}"' for key, value in options.items())
    config = broker.properties_file(
        {
            'security.protocol': 'SASL_PLAINTEXT',
            'sasl.mechanism': 'OAUTHBEARER',
            'sasl.jaas.config': f'{LOGIN_MODULE} {jaas};',
            'sasl.login.callback.handler.class': f'{STRIMZI}.client.JaasClientOauthLoginCallbackHandler',
        }
    )
    broker.sandbox.run(
        [
            dohle.binary(),
            'topics',
            '--bootstrap-server',
            broker.nodes[0].addresses[listener],
            '--command-config',
            config,
            *arguments,
        ]
    )


def admits(broker, listener, token):
    try:
        run_topics(broker, listener, {'access.token': token}, '--list')
    except dohle.CommandError as error:
        assert 'authentication' in str(error).lower(), error
        return False
    return True


@pytest.mark.parametrize('listener', ['KEYS', 'ASKING'])
def test_a_broker_admits_tokens_with_its_audience_and_role(keycloak, broker, listener):
    credentials = {'client.id': 'billing', 'client.secret': SECRET, 'token.endpoint.uri': f'{keycloak.endpoints}/token'}
    run_topics(broker, listener, credentials, '--create', '--topic', listener)
    eventually_equal(lambda: creators(broker, listener), [('User:service-account-billing', listener)])
    header, claims, signature = keycloak.token('billing').split('.')
    rejected = [
        keycloak.token('no-role'),
        keycloak.token('no-audience'),
        f'{header}.{keycloak.token("billing").split(".")[1]}.{signature}',
    ]
    assert [admits(broker, listener, token) for token in (f'{header}.{claims}.{signature}', *rejected)] == [
        True,
        False,
        False,
        False,
    ]


def test_only_introspection_notices_a_revocation(keycloak, broker):
    token = keycloak.token('billing')
    keycloak.post('revoke', 'billing', token=token)
    assert (admits(broker, 'KEYS', token), admits(broker, 'ASKING', token)) == (True, False)


@pytest.fixture(scope='module')
def log_in(keycloak, broker):
    """Returns a function that calls the API as that person, or the URL of a failed login. The person's token goes to the broker."""
    url = keycloak.console_url
    settings = {
        'listeners': url,
        'bootstrap.servers': broker.nodes[0].addresses['KEYS'],
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': 'OAUTHBEARER',
        'oidc.issuer.url': keycloak.issuer,
        'oidc.client.id': 'console',
        'oidc.client.secret': SECRET,
        'oidc.redirect.uri': f'{url}/api/v1/oidc/callback',
        'oidc.refresh.interval.ms': 1000,
        'oidc.role.viewer': 'staff',
        'oidc.role.operator': 'on-call',
        'request.timeout.ms': 50_000,
        'default.api.timeout.ms': 50_000,
        'authorization.payments.members': '결제팀',
        'authorization.payments.role': 'administrator',
        'authorization.payments.resources': '*:payments-*',
    }
    process = broker.sandbox.spawn('console', [dohle.binary(), 'console', broker.properties_file(settings)])
    process.wait_until(lambda: Browser().request('GET', f'{url}/api/v1/clusters').ok)

    def as_person(name):
        browser = Browser()
        page = browser.request('GET', browser.request('GET', f'{url}/api/v1/oidc/login').headers['Location'])
        form = html.unescape(re.search(r'<form[^>]* action="([^"]+)"', page.text)[1])
        callback = browser.request('POST', form, data={'username': name, 'password': SECRET}).headers['Location']
        target = browser.request('GET', callback).headers['Location']
        if 'loginError' in target:
            return target
        return lambda method, path, body=None: browser.request(method, f'{url}/api/v1/clusters/local{path}', json=body)

    return as_person


def test_groups_give_roles_in_the_console(broker, log_in):
    assert log_in('guest') == '/?loginError=no_role'
    anna, jimin, otto = map(log_in, ['anna', 'jimin', 'otto'])
    assert [person('POST', '/topics', {'name': 'orders'}).status_code for person in (anna, jimin, otto)] == [
        403,
        403,
        201,
    ]
    assert jimin('POST', '/topics', {'name': 'payments-ledger'}).status_code == 201
    eventually_equal(lambda: creators(broker, 'payments-ledger'), [('User:jimin', 'KEYS')])
    assert [topic['name'] for topic in jimin('GET', '/topics').json()['topics']] == ['payments-ledger']
    eventually(lambda: anna('GET', '/topics/payments-ledger').ok)
    assert [person('DELETE', '/topics/payments-ledger').status_code for person in (anna, otto, jimin)] == [
        403,
        403,
        428,  # allowed, once it is confirmed
    ]


def test_a_role_ends_when_the_person_leaves_the_group(keycloak, log_in):
    otto = log_in('otto')
    assert otto('GET', '/topics').ok
    removal = Browser().request(
        'DELETE',
        f'{keycloak.url}/admin/realms/shop/users/otto/groups/group-otto',
        headers={'Authorization': f'Bearer {keycloak.token("manager")}'},
    )
    assert removal.ok, removal.text
    eventually_equal(lambda: otto('GET', '/topics').status_code, 403)
