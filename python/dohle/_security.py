"""A cluster's users and certificates, and the settings with which each kind of client presents them."""

import base64
import hashlib
import re
import secrets
import shutil
import threading
from collections.abc import Mapping
from pathlib import Path

from ._errors import Error
from ._sandbox import HOST, Sandbox

PROTOCOLS = ('PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL')
MECHANISM = 'SCRAM-SHA-512'
ADMIN = 'admin'
NODE = 'node'

_OPENSSL_CONFIG = f"""
[req]
distinguished_name = subject
[subject]
[authority]
basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign, cRLSign
subjectKeyIdentifier = hash
[leaf]
subjectAltName = DNS:localhost, IP:{HOST}
authorityKeyIdentifier = keyid
"""


class Credentials:
    """Passwords by user, and a private certificate authority that is created on first use."""

    def __init__(self, sandbox: Sandbox, users: Mapping[str, str]) -> None:
        self.passwords = {ADMIN: secrets.token_hex(12), NODE: secrets.token_hex(12), **users}
        self._sandbox = sandbox
        self._lock = threading.RLock()

    @property
    def ca_file(self) -> Path:
        """The authority's certificate, as PEM."""
        path = self._sandbox.directory / 'ca.crt'
        with self._lock:
            if not path.exists():
                path.with_name('openssl.cnf').write_text(_OPENSSL_CONFIG)
                self._request(
                    'Dohle test CA', path.with_name('ca.key'), '-x509', '-extensions', 'authority', '-out', path
                )
        return path

    def certificate(self, name: str) -> Path:
        """A PEM file with a key and its certificate for CN=`name`. It is valid for a client, and for a server on loopback."""
        path = self._sandbox.directory / f'{name.encode().hex()}.pem'
        with self._lock:
            if not path.exists():
                signed = self._openssl(
                    'x509',
                    '-req',
                    '-CA',
                    self.ca_file,
                    '-CAkey',
                    'ca.key',
                    '-CAcreateserial',
                    '-extfile',
                    'openssl.cnf',
                    '-extensions',
                    'leaf',
                    input=self._request(name, path),
                )
                path.write_text(path.read_text() + signed)
        return path

    def _request(self, name: str, key: Path, *arguments: str | Path) -> str:
        subject = '/CN=' + re.sub(r'[/+\\]', r'\\\g<0>', name)
        return self._openssl(
            'req',
            '-config',
            'openssl.cnf',
            '-utf8',
            '-subj',
            subject,
            '-newkey',
            'ec',
            '-pkeyopt',
            'ec_paramgen_curve:P-256',
            '-nodes',
            '-keyout',
            key,
            *arguments,
        )

    def _openssl(self, *arguments: str | Path, input: str = '') -> str:
        if not shutil.which('openssl'):
            raise Error('TLS needs the command openssl to create certificates, and it is not on the PATH')
        return self._sandbox.run(['openssl', *arguments], input=input, cwd=self._sandbox.directory)


def scram_arguments(credentials: Credentials) -> list[str]:
    """The arguments of `dohle storage format` that create the users. Passwords are salted here because that syntax cannot quote them."""
    arguments = []
    for user, password in credentials.passwords.items():
        salt = secrets.token_bytes(16)
        salted = hashlib.pbkdf2_hmac('sha512', password.encode(), salt, 4096)
        arguments += [
            '--add-scram',
            f'{MECHANISM}=[name={user},iterations=4096,salt="{base64.b64encode(salt).decode()}",'
            f'saltedpassword="{base64.b64encode(salted).decode()}"]',
        ]
    return arguments


def server_settings(credentials: Credentials, protocols: Mapping[str, str]) -> dict[str, str]:
    """What a node needs to serve and to reach listeners with these protocols, by listener name."""
    settings = {}
    for listener, protocol in protocols.items():
        if protocol != 'PLAINTEXT':
            settings['super.users'] = f'User:{ADMIN};User:{NODE}'
        if 'SSL' in protocol:
            settings |= pem_store('truststore', credentials.ca_file) | pem_store(
                'keystore', credentials.certificate(NODE)
            )
        if protocol == 'SSL':
            settings |= {'ssl.client.auth': 'requested', 'ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/,DEFAULT'}
        if 'SASL' in protocol:
            settings |= dict.fromkeys(
                [
                    'sasl.enabled.mechanisms',
                    'sasl.mechanism.inter.broker.protocol',
                    'sasl.mechanism.controller.protocol',
                ],
                MECHANISM,
            )
            settings[f'listener.name.{listener}.{MECHANISM}.sasl.jaas.config'.lower()] = _jaas(credentials, NODE)
    return settings


def java_settings(credentials: Credentials, protocol: str, user: str) -> dict[str, str]:
    settings = {'security.protocol': protocol}
    if 'SSL' in protocol:
        settings |= pem_store('truststore', credentials.ca_file)
    if protocol == 'SSL':
        settings |= pem_store('keystore', credentials.certificate(user))
    if 'SASL' in protocol:
        settings |= {'sasl.mechanism': MECHANISM, 'sasl.jaas.config': _jaas(credentials, user)}
    return settings


def librdkafka_settings(credentials: Credentials, protocol: str, user: str) -> dict[str, str]:
    settings = {'security.protocol': protocol}
    if 'SSL' in protocol:
        settings['ssl.ca.location'] = str(credentials.ca_file)
    if protocol == 'SSL':
        settings['ssl.certificate.location'] = settings['ssl.key.location'] = str(credentials.certificate(user))
    if 'SASL' in protocol:
        settings |= {'sasl.mechanism': MECHANISM, 'sasl.username': user, 'sasl.password': credentials.passwords[user]}
    return settings


def kafka_python_name(librdkafka_name: str) -> str:
    renamed = {
        'ssl.ca.location': 'ssl_cafile',
        'ssl.certificate.location': 'ssl_certfile',
        'ssl.key.location': 'ssl_keyfile',
        'sasl.username': 'sasl_plain_username',
        'sasl.password': 'sasl_plain_password',
    }
    return renamed.get(librdkafka_name, librdkafka_name.replace('.', '_'))


def pem_store(kind: str, path: Path) -> dict[str, str]:
    return {f'ssl.{kind}.type': 'PEM', f'ssl.{kind}.location': str(path)}


def _jaas(credentials: Credentials, user: str) -> str:
    name, password = (re.sub(r'["\\]', r'\\\g<0>', text) for text in (user, credentials.passwords[user]))
    return f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{name}" password="{password}";'
