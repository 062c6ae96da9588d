"""A broker with a registry, a worker and a console that have the same users and grants. Every secret here contains SECRET."""

import json
import secrets

import dohle
import pytest
import requests
from fixtures import WAIT_S, eventually

ROLES = ['viewer', 'operator', 'administrator']
# The users that are named after a role have it for the names pay-*.
GRANTS = {
    'root': ('administrator', '*'),
    'outsider': ('administrator', '*:other-*'),
    'on-call': ('operator', '*'),
    **{role: (role, '*:pay-*') for role in ROLES},
}
PASSWORDS = dict.fromkeys([*GRANTS, 'nobody'], 'SECRET')
GRANT_SETTINGS = {
    f'authorization.{user}.{field}': value
    for user, (role, resources) in GRANTS.items()
    for field, value in {'members': user, 'role': role, 'resources': resources}.items()
}


def confirmation(response):
    return {'X-Confirm': response.json()['preview']['id']}


class Server:
    def __init__(self, process, prefix=''):
        self.process = process
        self.prefix = prefix
        self._sessions = {}

    def request(self, user, method, path, body=None, headers=None):
        """A body that is a string is sent as it is."""
        if user not in self._sessions:
            session = self._sessions[user] = requests.Session()
            session.trust_env = False
            if self.prefix:
                assert self.request(user, 'POST', '/login', {'user': user, 'password': PASSWORDS[user]}).ok
            else:
                session.auth = user, PASSWORDS[user]
        content = {'data': body} if isinstance(body, str) else {'json': body}
        headers = {**({'Content-Type': 'application/json'} if isinstance(body, str) else {}), **(headers or {})}
        url = self.process.url + self.prefix + path
        return self._sessions[user].request(method, url, **content, headers=headers, timeout=WAIT_S)

    def call(self, user, method, path, body=None):
        response = self.request(user, method, path, body)
        if response.status_code == 428:
            response = self.request(user, method, path, body, confirmation(response))
        assert response.ok, f'{user}: {method} {path}: {response.text}'
        return response.json() if response.content else None

    def events(self):
        """All so far. They are written in order, so a request from a foreign origin marks their end."""
        marker = f'marker-{secrets.token_hex(8)}'
        with requests.Session() as session:
            session.trust_env = False
            session.get(
                f'{self.process.url}{self.prefix}/topics/{marker}',
                headers={'Origin': 'https://foreign.invalid'},
                timeout=WAIT_S,
            )
        text = eventually(
            self.process.settings['audit.log.file'].read_text, lambda text: marker in text and text.endswith('\n')
        )
        assert 'SECRET' not in text
        return [
            event
            for event in map(json.loads, text.splitlines())
            if event['category'] != 'login' and 'marker-' not in event.get('resource', {}).get('name', '')
        ]

    def audited(self, user, method, path, body=None, headers=None):
        """The response, and the events that the request has caused. A loss is confirmed."""
        before = len(self.events())
        response = self.request(user, method, path, body, headers)
        if response.status_code == 428:
            return self.audited(user, method, path, body, confirmation(response))
        return response, self.events()[before:]


@pytest.fixture(scope='package')
def cluster():
    authorizer = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:ANONYMOUS',
    }
    with dohle.Broker(settings=authorizer) as started:
        yield started


@pytest.fixture(scope='package')
def servers(cluster):
    def settings(name):
        return {**GRANT_SETTINGS, 'audit.log.file': cluster.sandbox.directory / f'{name}.audit'}

    registry = cluster.start_registry(settings('registry'), logins=PASSWORDS)
    worker = cluster.start_connect(settings('connect') | {'plugin.path': 'connect-file'}, logins=PASSWORDS)
    console = cluster.start_console(
        {
            **settings('console'),
            'audit.log.categories': 'denial,change,read',
            'password.file': registry.settings['rest.password.file'],
            'schema.registry.url': registry.url,
            'schema.registry.basic.auth.user.info': 'root:SECRET',
            'connect.url': worker.url,
            'connect.basic.auth.user.info': 'root:SECRET',
            'request.timeout.ms': 50_000,
            'default.api.timeout.ms': 50_000,
        }
    )
    return {
        'registry': Server(registry),
        'connect': Server(worker),
        'console': Server(console, '/api/v1/clusters/local'),
    }
