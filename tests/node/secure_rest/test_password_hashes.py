"""Hashes in users files, made by other programs, and settings that were meant to turn a login on."""

import base64
import hashlib
import random
import shutil
from concurrent.futures import ThreadPoolExecutor, as_completed

import dohle
import pytest
from fixtures import require
from fixtures.probes import outcome_of, request

pytestmark = pytest.mark.shards(1)

PASSWORD = 'sésame'


def system_hash(sandbox, password, setting):
    require('perl')
    return sandbox.run([shutil.which('perl'), '-e', 'print crypt($ARGV[0], $ARGV[1])', password, setting])


def hashes(sandbox, pki):
    """The password and its stored form, by user."""
    salt, generator = 'abcdefghijklmnopqrstuu', random.Random(80)
    bcrypt = system_hash(sandbox, PASSWORD, f'$2a$04${salt}')
    stored = {
        'md5': 'MD5:' + hashlib.md5(PASSWORD.encode()).hexdigest(),
        'sha': '{SHA}' + base64.b64encode(hashlib.sha1(PASSWORD.encode()).digest()).decode(),
        'des': 'CRYPT:' + system_hash(sandbox, PASSWORD, 'de'),
        'spring': '{bcrypt}' + bcrypt,
        'bcrypt': system_hash(sandbox, PASSWORD, f'$2y$05${salt}'),
        'yescrypt': system_hash(sandbox, PASSWORD, '$y$j75$abcdefgh$'),
        'noop': '{noop}' + PASSWORD,
        **{f'crypt{kind}': pki.openssl(f'passwd -{kind}', PASSWORD).decode().strip() for kind in '156'},
    }
    users = {user: (PASSWORD, text) for user, text in stored.items()} | {
        'obf': ('keypwd', 'OBF:1u2u1wml1z7s1z7a1wnl1u2g')
    }
    for size in 1, 2, 7, 15, 16, 17, 33, 100:
        password = ''.join(generator.choices('aZ9$ é한', k=size))
        users[f'apr{size}'] = (
            password,
            pki.openssl('passwd -apr1 -stdin', input=password.encode() + b'\n').decode().strip(),
        )
    return users


def status_of(server, user, password):
    return request(f'{server.url}/subjects', auth=(user.encode(), password.encode())).status_code


def start_registry(broker, sandbox, text):
    (sandbox.directory / 'users').write_text(text, encoding='utf-8')
    server = dohle.Service(sandbox, 'registry', 'schema-registry', {})
    server.settings = {
        'listeners': server.url,
        'kafkastore.bootstrap.servers': broker.bootstrap_servers,
        'rest.password.file': sandbox.directory / 'users',
    }
    server.start(wait=False)
    server.wait_until(lambda: request(f'{server.url}/subjects').status_code == 401)
    return server


def test_password_logs_in_and_its_hash_does_not(broker, sandbox, pki):
    users = hashes(sandbox, pki)
    server = start_registry(broker, sandbox, ''.join(f'{user}:{text}\r\n' for user, (_, text) in users.items()))
    for user, (password, text) in users.items():
        attempts = [(user, text), (user, password), (user, password), (user, 'x' + password), ('nobody', password)]
        assert [status_of(server, *attempt) for attempt in attempts] == [401, 200, 200, 401, 401], user
    console = broker.start_console({'password.file': sandbox.directory / 'users'})
    assert [
        request(
            f'{console.url}/api/v1/clusters/local/login', 'POST', json={'user': 'bcrypt', 'password': password}
        ).status_code
        for password in users['bcrypt']
    ] == [200, 401]


def test_hash_without_a_prefix_prevents_startup(broker, sandbox):
    for number in range(3):
        bare = system_hash(sandbox, f'secret{number}', 'de')
        (sandbox.directory / 'users').write_text(f'ann:{bare}\n')
        output = failure_with(broker, sandbox, f'rest.password.file={sandbox.directory}/users')
        assert 'user ann: put CRYPT: in front' in output and bare not in output
    assert start_registry(broker, sandbox, f'ann:CRYPT:{bare}\nben:{{noop}}{bare}\n').stop() == 0


def test_slow_hash_is_computed_once_and_delays_no_other_request(broker, sandbox):
    server = start_registry(broker, sandbox, f'ann:{system_hash(sandbox, "secret", "$2y$11$abcdefghijklmnopqrstuu")}\n')
    assert status_of(server, 'ann', 'secret') == 200
    with ThreadPoolExecutor(30) as pool:
        guesses = [pool.submit(status_of, server, 'ann', 'wrong') for _ in range(30)]
        next(as_completed(guesses))
        assert [status_of(server, 'ann', 'secret') for _ in range(5)] == [200] * 5
        assert not all(guess.done() for guess in guesses)
        assert server.stop() == 0


def failure_with(broker, sandbox, setting):
    file = sandbox.directory / 'registry.properties'
    file.write_text(
        f'kafkastore.bootstrap.servers={broker.bootstrap_servers}\nlisteners=http://127.0.0.1:{sandbox.reserve_port()}\n{setting}\n'
    )
    status, output = outcome_of(sandbox.run, [dohle.binary(), 'schema-registry', file])
    assert status == 1
    return output


@pytest.mark.parametrize(
    'text',
    [
        '$argon2id$v=19$m=16,t=2,p=1$c2FsdHNhbHQ$AAAA',
        '{SSHA}AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA',
        '{pbkdf2}00ff',
        'MD5:00ff',
        '$2y$05$truncated',
        'pbkdf2_sha256$600000$salt$AAAAAAAA',
        'SHA256:' + '0' * 64,
        'MD5:' + '0' * 32 + ',admin',
    ],
)
def test_unknown_or_damaged_hash_stops_the_start(broker, sandbox, text):
    (sandbox.directory / 'users').write_text(f'ann: {text}\n')
    output = failure_with(broker, sandbox, f'rest.password.file={sandbox.directory}/users')
    assert 'user ann' in output
    assert text not in output


@pytest.mark.parametrize(
    'key',
    [
        'password.file',
        'rest.passwords.file',
        'rest.users.file',
        'kafkastore.rest.password.file',
        'REST_PASSWORD_FILE',
        'authentication_method',
    ],
)
def test_misspelt_login_stops_the_start(broker, sandbox, key):
    assert f'{key} is not a setting' in failure_with(broker, sandbox, f'{key}=BASIC')
