"""Each setting of the manual's table "Protective settings", with each prefix and in each way of saving a file, protects or stops the start."""

import itertools
import json
import os
import re
import subprocess
import unicodedata
import uuid
from typing import NamedTuple

import dohle
import pytest
import requests
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually
from fixtures.certificates import keystore, prefixed
from fixtures.manual import page_text
from fixtures.token_issuer import Provider

from .running_console import RunningConsole

pytestmark = pytest.mark.shards(1)

SECTION = page_text('CONSOLE.md').split('\n### Protective settings\n')[1].split('\n#')[0]
SCOPES = {
    name: scope
    for names, scope in re.findall(r'(?m)^\| (`.*?) \| (a cluster|the console)', SECTION)
    for name in re.findall('`(.*?)`', names)
}
GROUP = 'CN=운영팀,OU=Groups,DC=example,DC=com'


class Trial(NamedTuple):
    """The setting under test, the others that it needs, and a function that tells whether a running console is protected."""

    key: str
    value: str
    others: dict
    is_protected: object


class Site:
    def __init__(self, broker, pki, provider, directory):
        self.broker, self.pki, self.provider, self.directory = broker, pki, provider, directory
        self.port = broker.sandbox.reserve_port()
        (directory / '사용자').write_text('ann: secret\n')
        (directory / 'users').write_text('ann: secret\n')
        self.oidc = {
            'oidc.issuer.url': provider.url,
            'oidc.client.id': 'console',
            'oidc.redirect.uri': f'http://127.0.0.1:{self.port}/api/v1/oidc/callback',
        }

    def trials(self):
        sasl = {
            'security.protocol': 'SASL_PLAINTEXT',
            'sasl.mechanism': 'PLAIN',
            'sasl.username': 'console',
            'sasl.password': 'secret',
        }
        https = {
            'listeners': f'https://localhost:{self.port}',
            **prefixed(
                'listeners.https.',
                {
                    **keystore(self.pki / 'node.p12'),
                    'ssl.truststore.location': self.pki / 'ca.crt',
                    'ssl.truststore.type': 'PEM',
                },
            ),
        }
        audit_file = self.directory / f'감사-{uuid.uuid4()}'
        reads_file = self.directory / f'reads-{uuid.uuid4()}'
        without_issuer = {name: value for name, value in self.oidc.items() if name != 'oidc.issuer.url'}
        return {
            'read.only': Trial(
                'read.only', 'true', {}, lambda console: console.request('DELETE', '/topics/absent').status_code == 403
            ),
            'kafka.login': Trial(
                'kafka.login', 'true', sasl, lambda console: console.request('GET', '/topics').status_code == 401
            ),
            'mask.*': Trial(
                'mask.private.fields',
                'value.고객, value.iban',
                {},
                lambda console: 'PRIVATE' not in json.dumps(console.records('customers')),
            ),
            'oidc.role.*': Trial('oidc.role.operator', GROUP, {**self.oidc, 'oidc.role.viewer': '*'}, self.has_role),
            'oidc.*': Trial(
                'oidc.issuer.url', self.provider.url, {**without_issuer, 'oidc.role.viewer': '*'}, needs_login
            ),
            'password.file': Trial('password.file', '사용자', {}, needs_login),
            'login.timeout.ms': Trial('login.timeout.ms', '1000', {'password.file': 'users'}, ends_idle_session),
            'listeners.https.ssl.client.auth': Trial(
                'listeners.https.ssl.client.auth', 'required', https, self.needs_certificate
            ),
            'audit.log.file': Trial(
                'audit.log.file', audit_file.name, {}, lambda console: records_change(console, audit_file.read_text)
            ),
            'audit.log.topic': Trial(
                'audit.log.topic',
                'audit',
                {'audit.log.producer.bootstrap.servers': self.broker.bootstrap_servers},
                lambda console: records_change(console, lambda: self.last_audit_events(console)),
            ),
            'audit.log.categories': Trial(
                'audit.log.categories',
                'read',
                {'audit.log.file': reads_file.name},
                lambda console: (
                    console.records('customers') and eventually(lambda: 'customers' in reads_file.read_text())
                ),
            ),
        }

    def has_role(self, console):
        self.provider.log_in(console.session, console.url, [GROUP])
        return console.cluster()['role'] == 'operator'

    def needs_certificate(self, console):
        assert console.request('GET', '/brokers', verify=str(self.pki / 'ca.crt'), cert=str(self.pki / 'alice.pem')).ok
        console.session.close()
        try:
            console.request('GET', '/brokers', verify=str(self.pki / 'ca.crt'))
        except requests.ConnectionError:
            return True
        return False

    def last_audit_events(self, console):
        return console.request('POST', '/topics/audit/records/search', {'from': 'newest'}).text

    def start(self, trial, key, save):
        settings = {
            'clusters': 'production',
            'bootstrap.servers': self.broker.bootstrap_servers,
            'listeners': f'127.0.0.1:{self.port}',
            'request.timeout.ms': 50_000,
            'default.api.timeout.ms': 50_000,
        }
        # First, where a byte order mark sticks to it.
        return RunningConsole(self.directory, save({key: trial.value, **settings, **trial.others}))


def needs_login(console):
    return console.request('GET', '/topics').status_code == 401


def ends_idle_session(console):
    assert console.request('POST', '/login', {'user': 'ann', 'password': 'secret'}).ok
    return eventually(lambda: console.cluster()['user'] is None)


def records_change(console, read_log):
    topic = f'absent-{uuid.uuid4()}'
    console.request('DELETE', f'/topics/{topic}')
    return eventually(lambda: topic in read_log())


def lines(settings, form='{}={}', end='\n'):
    return ''.join(form.format(name, value) + end for name, value in settings.items())


def escaped(text):
    return ''.join(each if each.isascii() else f'\\u{ord(each):04x}' for each in text).encode()


def nested_yaml(settings):
    return 'console:\n' + lines(settings, '  {}: {}')


# These must work.
READABLE = {
    'UTF-8': lambda settings: lines(settings).encode(),
    'Notepad': lambda settings: lines(settings, end='\r\n').encode('utf-8-sig'),
    'escapes': lambda settings: escaped(lines(settings)),
    'spaces': lambda settings: lines(settings, '  {} = {} \t').rstrip('\n').encode(),
    'colons': lambda settings: lines(settings, '{}: {}', '\r').encode(),
}
# These must stop the start, with this word in the message.
FOREIGN = {
    'JSON': lambda settings: json.dumps(settings, indent=2, default=str).encode(),
    'YAML': lambda settings: nested_yaml(settings).encode(),
    'INI': lambda settings: (
        '[production]\n' + lines(settings) + '[staging]\nbootstrap.servers=localhost:1\n'
    ).encode(),
    'XML': lambda settings: (
        '<properties>\n' + lines(settings, '<entry key="{}">{}</entry>') + '</properties>'
    ).encode(),
    'another encoding': lambda settings: '# Größe\n'.encode('latin-1') + lines(settings).encode(),
    'UTF-16': lambda settings: lines(settings, end='\r\n').encode('utf-16'),
    'UTF-32': lambda settings: lines(settings).encode('utf-32'),
}


def with_first(form):
    """Only the setting under test has this form."""
    return lambda settings: (
        lines(dict(list(settings.items())[:1]), form) + lines(dict(list(settings.items())[1:]))
    ).encode()


# These may do either.
DOUBTFUL = {
    'CP949': lambda settings: lines(settings).encode('cp949'),
    'decomposed': lambda settings: unicodedata.normalize('NFD', lines(settings)).encode(),
    'quotes': with_first('{}="{}"'),
    'trailing comment': with_first('{}={} # important'),
    'no-break space after the key': with_first('{}\u00a0={}'),
    'no-break space after the value': with_first('{}={}\u00a0'),
    'concatenated files': lambda settings: b'# first file\n' + lines(settings).encode('utf-8-sig'),
}
SAVES = READABLE | FOREIGN | DOUBTFUL
PREFIXES = ['', 'production.', 'prod.', 'Production.', 'console.', 'clusters.production.']
MISSPELLINGS = [
    str.upper,
    lambda key: key.replace('.', '_'),
    lambda key: key.replace('.', '-'),
    lambda key: key.title().replace('.', ''),
    lambda key: key[:-2] + key[-1] + key[-2],
    lambda key: key[:2] + key[3:],
    lambda key: key.replace('.', 's.', 1),
]


@pytest.fixture(scope='module')
def site(broker, pki, tmp_path_factory):
    for topic in 'customers', 'audit':
        broker.run('topics', '--create', '--topic', topic)
    producer = Producer(broker.client_config())
    producer.produce('customers', json.dumps({'고객': 'PRIVATE-1', 'iban': 'PRIVATE-2'}))
    assert producer.flush(WAIT_S) == 0
    with Provider(pki) as provider:
        yield Site(broker, pki, provider, tmp_path_factory.mktemp('console'))


def check(site, name, prefix, save, misspell=None):
    trial = site.trials()[name]
    key = prefix + (misspell(trial.key) if misspell else trial.key)
    is_correct = not misspell and prefix in ('', 'production.' if SCOPES[name] == 'a cluster' else '')
    if name == 'kafka.login':  # It is the default, which the setting under test must override.
        trial = trial._replace(others=trial.others | ({'kafka.login': 'false'} if key != 'kafka.login' else {}))
    with site.start(trial, key, SAVES[save]) as console:
        case = f'{key} saved as {save}: {console.error}'
        if save in FOREIGN:
            assert save in (console.error or ''), case
        elif console.error:
            assert not (is_correct and save in READABLE), case
        elif name == 'audit.log.file' and save in DOUBTFUL:  # Any text is a file's name.
            assert records_change(
                console, lambda: ''.join(file.read_text() for file in site.directory.glob(f'*{trial.value[3:]}*'))
            ), case
        else:
            assert trial.is_protected(console), case


def test_the_manual_lists_exactly_the_settings_that_have_trials(site):
    assert set(SCOPES) == set(site.trials())


@pytest.mark.parametrize('name', SCOPES)
def test_setting_protects_or_stops_the_start(site, name):
    for save in SAVES:
        check(site, name, '', save)
    for prefix in PREFIXES[1:]:
        check(site, name, prefix, 'UTF-8')
    for prefix, misspell in itertools.product(PREFIXES[:2], MISSPELLINGS):
        check(site, name, prefix, 'UTF-8', misspell)


@pytest.mark.long
@pytest.mark.parametrize('name', SCOPES)
def test_each_prefix_in_each_way_of_saving(site, name):
    for prefix, save in itertools.product(PREFIXES[1:], SAVES):
        check(site, name, prefix, save)


@pytest.mark.parametrize(
    'name', ['read.only', 'mask.*', 'oidc.role.*', 'password.file', 'listeners.https.ssl.client.auth']
)
def test_trial_fails_without_its_setting(site, name):
    trial = site.trials()[name]
    with site.start(trial, '#', READABLE['UTF-8']) as console:
        assert not console.error
        assert not trial.is_protected(console)


def test_a_changed_role_applies_to_a_user_who_is_logged_in(site):
    trial, file = site.trials()['oidc.role.*'], site.directory / 'console.properties'
    with site.start(trial, trial.key, READABLE['UTF-8']) as console:
        assert site.has_role(console)
        file.write_text(file.read_text().replace(GROUP, 'others'))
        eventually(lambda: console.cluster()['role'] == 'viewer')


def test_read_only_option_overrides_each_cluster(site):
    content = f'clusters=production\nproduction.read.only=false\nbootstrap.servers={site.broker.bootstrap_servers}\n'
    with RunningConsole(site.directory, content.encode(), '--read-only', '--port', '0') as console:
        assert console.request('DELETE', '/topics/absent').json()['error'] == 'READ_ONLY'


def test_variables_and_overrides_are_checked_too(site):
    command = [dohle.binary(), 'console', '--bootstrap-server', site.broker.bootstrap_servers, '--port', '0']
    for options, variables in (['--override', 'readonly=true'], {}), ([], {'CONSOLE_READONLY': 'true'}):
        result = subprocess.run(
            command + options, env=os.environ | variables, capture_output=True, text=True, timeout=WAIT_S, check=False
        )
        assert 'readonly is not a setting of the console; did you mean read.only?' in result.stderr


def test_a_client_file_is_latin_1_and_may_have_settings_of_other_programs(site):
    client = site.directory / 'client.properties'
    content, options = f'bootstrap.servers={site.broker.bootstrap_servers}\n'.encode(), ['--command-config', client]
    client.write_bytes('# Größe\nspring.profiles=prod\n'.encode('latin-1'))
    with RunningConsole(site.directory, content, *options, '--port', '0') as console:
        assert not console.error
    for key in 'mask.a.fields', 'readonly':
        client.write_text(f'{key}=true\n')
        with RunningConsole(site.directory, content, *options, '--port', '0') as console:
            assert f"{key} belongs in the console's own file" in console.error
