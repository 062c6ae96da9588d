import base64
import json
import subprocess
import time

import dohle
import pytest
from fixtures import JAVA, requires
from fixtures.certificates import STORE_PASSWORD

from .secured_node import KEY_PASSWORD, SecuredNode


@pytest.fixture(scope='session')
@requires('keytool')
def stores(pki):
    """`pki` with stores in every format, and with an OAuth token and its key set."""

    def keytool(words):
        subprocess.run(
            ['keytool', *(f'-J{option}' for option in JAVA[1:]), '-noprompt', *words.split()],
            cwd=pki.directory,
            check=True,
        )

    pki.issue('expired', '/CN=node', days=-1)
    pki.issue('renewed', '/CN=node', days=40)
    pki.issue('odd', '/DC=org/C=DE/O=Müller, "Söhne" <#1>/OU=a+UID=b/serialNumber=7/emailAddress=a@b.example/CN= x=y ')
    pki.openssl(f'pkcs12 -export -legacy -in alice.pem -passout pass:{STORE_PASSWORD} -out legacy.p12')
    encrypted_key = pki.openssl(f'pkcs8 -topk8 -v1 PBE-SHA1-3DES -in alice.key -passout pass:{KEY_PASSWORD}')
    (pki / 'encrypted.pem').write_bytes(encrypted_key + (pki / 'alice.crt').read_bytes())
    keytool(
        f'-importkeystore -srckeystore node.p12 -srcstorepass {STORE_PASSWORD} -srcalias own '
        f'-destkeystore node.jks -deststoretype JKS -deststorepass {STORE_PASSWORD} -destkeypass {KEY_PASSWORD}'
    )
    keytool(f'-importcert -file ca.crt -keystore trust.jks -storetype JKS -storepass {STORE_PASSWORD}')
    keytool(f'-importcert -file ca.crt -keystore trust.p12 -storetype PKCS12 -storepass {STORE_PASSWORD}')
    write_token(pki)
    return pki


def write_token(pki):
    def base64url(data):
        return base64.urlsafe_b64encode(data).decode().rstrip('=')

    header, now = {'alg': 'RS256', 'kid': '1'}, int(time.time())
    claims = {'sub': 'alice', 'iss': 'test', 'aud': 'kafka', 'iat': now, 'exp': now + 86_400}
    signed = '.'.join(base64url(json.dumps(part).encode()) for part in (header, claims))
    (pki / 'token').write_text(
        signed + '.' + base64url(pki.openssl('dgst -sha256 -sign rsa.key', input=signed.encode()))
    )
    modulus = bytes.fromhex(pki.openssl('rsa -in rsa.key -noout -modulus').decode().removeprefix('Modulus='))
    (pki / 'jwks.json').write_text(
        json.dumps({'keys': [{**header, 'kty': 'RSA', 'e': 'AQAB', 'n': base64url(modulus)}]})
    )


@pytest.fixture(scope='module')
def node(stores, kdc, shards):
    yield from checked_node(stores, kdc, shards)


@pytest.fixture
def own_node(stores, kdc, shards):
    """For a test that changes the node."""
    yield from checked_node(stores, kdc, shards)


def checked_node(*arguments):
    """Whatever the tests have done, the node has revealed no secret and stops cleanly."""
    with dohle.Sandbox() as sandbox:
        started = SecuredNode(sandbox, *arguments)
        started.start()
        yield started
        assert started.revealed_secrets() == []
        assert started.authentications('failed_reauthentication') == 0
        assert started.stop() == 0
