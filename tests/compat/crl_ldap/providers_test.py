"""Config providers in dynamic settings."""

import os
import pathlib
import shutil
import time

from crl_server import configs, logs, replace, run_tests
from rig import HTTP, KEY_STORE, SECURITY, STRIMZI_VALIDATOR, Client, Node, eventually, oauth_listener

JAAS, PLAIN = 'listener.name.secure.plain.sasl.jaas.config', f'{SECURITY}.plain.PlainLoginModule required'
PROVIDERS, SECRETS = 'org.apache.kafka.common.config.provider', os.path.abspath('secrets')
PASSWORDS = [*KEY_STORE, 'sasl.enabled.mechanisms=PLAIN', f'{JAAS}={PLAIN} user_anna="former-secret";']
os.mkdir(SECRETS)


def declare(name, kind):
    prefix = f'config.providers.{name}'
    return [
        f'config.providers={name}',
        f'{prefix}.class={PROVIDERS}.{kind}ConfigProvider',
        f'{prefix}.param.allowed.paths={SECRETS}',
    ]


def add(*settings):
    pathlib.Path('change').write_text('\n'.join(settings))
    return configs('--alter', '--add-config-file', 'change')


def password(value):
    return f'{JAAS}={PLAIN} user_anna="{value}";'


def accepted(node, *passwords):
    return [
        one
        for one in ('former-secret', *passwords)
        if Client(node.ports['SECURE'], True).plain('anna', one).is_served()
    ]


def test_values_follow_their_files_and_are_never_stored():
    node = Node(
        {'SECURE': 'SASL_SSL'},
        [*PASSWORDS, *declare('file', 'File')],
    )
    variable, store = f'${{file:{SECRETS}/users:anna}}', os.path.abspath(shutil.copy('node.pem', 'store-secret.pem'))
    replace(f'{SECRETS}/users', f'anna=first-secret\nstore={store}\nentry={PLAIN} user_anna="whole-secret";'.encode())
    assert node.start()
    assert (
        add(
            f'{JAAS}=${{file:{SECRETS}/users:entry}}',
            f'listener.name.secure.ssl.keystore.location=${{file:{SECRETS}/users:store}}',
        )[0]
        == 0
    )
    eventually(lambda: accepted(node, 'whole-secret') == ['whole-secret'])
    assert add(password(variable))[0] == 0
    eventually(lambda: accepted(node, variable, 'first-secret') == ['first-secret'])
    second = f'anna=second-secret\nstore={store}'.encode()
    replace(f'{SECRETS}/users', second)
    eventually(lambda: accepted(node, 'first-secret', 'second-secret') == ['second-secret'])
    assert '-secret' not in node.log + configs('--describe', '--all')[1]
    node.stop()
    assert not any(b'-secret' in path.read_bytes() for path in pathlib.Path('data').glob('*/*.log'))
    os.remove(f'{SECRETS}/users')
    assert node.start() and accepted(node, variable, 'second-secret') == [] and logs(node, 'there is no value for')
    replace(f'{SECRETS}/users', second)
    eventually(lambda: accepted(node, 'second-secret') == ['second-secret'])
    os.remove(f'{SECRETS}/users')
    for key in JAAS, 'listener.name.secure.ssl.keystore.location':
        assert configs('--alter', '--delete-config', key)[0] == 0
    eventually(lambda: accepted(node) == ['former-secret'])


def test_a_change_cannot_disclose_a_value_or_exceed_the_limits_of_the_file():
    node = Node(
        {'SECURE': 'SASL_SSL'},
        [*PASSWORDS, *declare('file', 'File'), 'config.providers.env.param.allowlist.pattern=ANNA'],
    )
    for path in f'{SECRETS}/users', 'outside':
        replace(path, b'anna=inner-secret')
    inside, outside = f'${{file:{SECRETS}/users:anna}}', f'${{file:{os.path.abspath("outside")}:anna}}'
    assert node.start(ANNA='env-secret')
    for settings in [
        [password('${env:ANNA}')],
        [password(inside.replace(':anna', ':ben'))],
        [password(outside)],
        [password(outside), 'config.providers.file.param.allowed.paths=/'],
        [
            password(outside.replace('file:', 'own:')),
            'config.providers=own',
            f'config.providers.own.class={PROVIDERS}.FileConfigProvider',
        ],
        [f'{JAAS}={inside} required;'],
        [f'advertised.listeners={inside}'],
        *(
            [f'listener.name.secure.ssl.{key}={inside}']
            for key in ('keystore.location', 'keystore.type', 'cipher.suites', 'crl.location')
        ),
    ]:
        status, output = add(*settings)
        assert status == 1 and '-secret' not in output, (settings, output)
    assert accepted(node) == ['former-secret'] and '-secret' not in node.log
    assert (
        add(
            password('${env:ANNA}'),
            'config.providers=env',
            f'config.providers.env.class={PROVIDERS}.EnvVarConfigProvider',
        )[0]
        == 0
    )
    eventually(lambda: accepted(node, 'env-secret') == ['env-secret'])
    assert configs('--alter', '--delete-config', 'config.providers.env.class')[0] == 1


def test_a_provider_without_a_limit_serves_no_dynamic_setting():
    node = Node({'SECURE': 'SASL_SSL'}, [*PASSWORDS, *declare('file', 'File')[:-1]])
    replace(f'{SECRETS}/users', b'anna=inner-secret')
    assert node.start(ANNA='env-secret')
    assert 'config.providers.file.param.allowed.paths' in add(password(f'${{file:{SECRETS}/users:anna}}'))[1]
    own = 'config.providers=env', f'config.providers.env.class={PROVIDERS}.EnvVarConfigProvider'
    assert (
        'allowlist.pattern' in add(password('${env:ANNA}'), *own, 'config.providers.env.param.allowlist.pattern=.*')[1]
    )
    assert accepted(node, 'inner-secret', 'env-secret') == ['former-secret']


def test_a_change_cannot_send_any_file_as_a_token():
    def introspect_with(path):
        options = f'oauth.check.issuer="false" oauth.introspection.endpoint.uri="http://127.0.0.1:{HTTP}/" oauth.server.bearer.token.location="{path}"'
        return add(
            *oauth_listener(
                'secure',
                'oauthbearer',
                STRIMZI_VALIDATOR,
                options + ' oauth.check.access.token.type="true" oauth.http.retries="1"',
            )
        )

    node = Node({'SECURE': 'SASL_SSL'}, PASSWORDS)
    assert node.start(KAFKA_OPTS='-Dorg.apache.kafka.sasl.oauthbearer.allowed.files=token -Doauth.http.retries=2')
    assert 'allowed.files' in introspect_with('node.key')[1] and introspect_with('token')[0] == 0
    assert logs(node, 'it only applies with oauth.jwks.endpoint.uri', 'variable overrides it')


def test_an_empty_or_hanging_file_does_not_keep_older_credentials():
    replace('jaas', f'KafkaServer {{ {PLAIN} user_anna="former-secret"; }};'.encode())
    replace(f'{SECRETS}/entry', f'{PLAIN} user_anna="first-secret";'.encode())
    node = Node(
        {'SECURE': 'SASL_SSL'},
        [*PASSWORDS[:-1], *declare('dir', 'Directory')],
    )
    assert node.start(KAFKA_OPTS='-Djava.security.auth.login.config=jaas')
    assert add(f'{JAAS}=')[0] == 1 and add(f'{JAAS}=${{dir:{SECRETS}:entry}}')[0] == 0
    eventually(lambda: accepted(node, 'first-secret') == ['first-secret'])
    replace(f'{SECRETS}/entry', b'')
    assert logs(node, 'the variable in') and accepted(node, 'first-secret') == []
    replace(f'{SECRETS}/entry', f'{PLAIN} user_anna="first-secret";'.encode())
    eventually(lambda: accepted(node, 'first-secret') == ['first-secret'])
    os.mkfifo('pipe')
    os.link('pipe', 'hanging')
    os.rename('hanging', f'{SECRETS}/entry')
    time.sleep(4)  # until the next reload opens the pipe
    assert add(password('second-secret'))[0] == 0
    eventually(lambda: accepted(node, 'first-secret') == [])
    os.close(os.open('pipe', os.O_RDWR))
    eventually(lambda: accepted(node, 'first-secret', 'second-secret') == ['second-secret'])


run_tests(globals())
