"""A self-signed RSA 2048 certificate for brokers on loopback."""

import pathlib
import subprocess

CERTIFICATE = 'certificate'


def broker_settings(directory: pathlib.Path) -> list[str]:
    """Writes the key store and CERTIFICATE to `directory`, and returns the settings for a listener named SSL."""
    key, certificate, store = (directory / name for name in ('key', CERTIFICATE, 'store.pem'))
    subprocess.run(
        [
            'openssl',
            'req',
            '-x509',
            '-newkey',
            'rsa:2048',
            '-nodes',
            '-subj',
            '/CN=bench',
            '-addext',
            'subjectAltName=IP:127.0.0.1',
            '-keyout',
            key,
            '-out',
            certificate,
        ],
        check=True,
        stderr=subprocess.DEVNULL,
    )
    store.write_text(key.read_text() + certificate.read_text())
    return [
        'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL',
        'ssl.keystore.type=PEM',
        f'ssl.keystore.location={store}',
    ]
