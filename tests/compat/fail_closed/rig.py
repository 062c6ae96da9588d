"""A node, an issuer of tokens, certificates and a raw client, all on loopback and in the current directory."""

import atexit
import base64
import http.server
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time
import traceback
import urllib.parse

DOHLE = os.environ['DOHLE']
OPEN, CONTROLLER, HTTP, HTTPS, METRICS, *FREE_PORTS = map(int, os.environ['PORTS'].split())
SECURITY = 'org.apache.kafka.common.security'
AUTHORITY = 'basicConstraints=critical,CA:TRUE'
JAVA = ['java', '-Xmx400m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


def sh(command, data=None):
    return subprocess.run(['bash', '-ec', command], input=data, capture_output=True, check=True).stdout


def eventually(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, 'timed out'
        time.sleep(0.2)


def case(name, check):
    try:
        check()
        print('ok     ', name, flush=True)
    except Exception:
        print('FAILED ', name, traceback.format_exc(limit=-2), flush=True)


def certificate(
    name, subject, issuer=None, extensions='', key='ec -pkeyopt ec_paramgen_curve:P-256', options='-days 30'
):
    """NAME.crt, NAME.key, and both in NAME.pem. A certificate does not identify the key of its issuer."""
    pathlib.Path('extensions').write_text(f'{extensions}\nauthorityKeyIdentifier=none\n')
    signer = f'-CA {issuer}.crt -CAkey {issuer}.key' if issuer else f'-signkey {name}.key'
    sh(
        f'openssl req -new -newkey {key} -nodes -subj /CN={subject} -keyout {name}.key -out {name}.csr; '
        f'openssl x509 -req -in {name}.csr {signer} {options} -extfile extensions -out {name}.crt; cat {name}.key {name}.crt >{name}.pem'
    )


class Node:
    """`listeners` maps names to protocols. With a `classpath`, it is Apache Kafka."""

    latest = None

    def __init__(self, listeners, settings, classpath=None):
        if Node.latest:
            Node.latest.kill()
        Node.latest = self
        self.ports, self.classpath, self.process = dict(zip(listeners, FREE_PORTS)), classpath, None
        own = ','.join(f'{name}://127.0.0.1:{port}' for name, port in {'OPEN': OPEN, **self.ports}.items())
        protocols = ','.join(f'{name}:{protocol}' for name, protocol in listeners.items())
        self.settings = [
            'process.roles=broker,controller',
            'node.id=1',
            'controller.listener.names=CONTROLLER',
            'inter.broker.listener.name=OPEN',
            'log.dirs=data',
            f'controller.quorum.voters=1@127.0.0.1:{CONTROLLER}',
            f'listeners={own},CONTROLLER://127.0.0.1:{CONTROLLER}',
            f'advertised.listeners={own}',
            f'listener.security.protocol.map=OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT,{protocols}',
            'delegation.token.secret.key=key',
            'log.cleaner.enable=false',
            'connection.failed.authentication.delay.ms=0',
            f'shards={os.environ.get("DOHLE_SHARDS", 1)}',
            *settings,
        ]
        self.configure()
        shutil.rmtree('data', ignore_errors=True)
        sh(f'{DOHLE} storage format -t ZmFpbC1jbG9zZWQtdGVzdA -c server.properties')
        atexit.register(self.kill)

    def configure(self, *more):
        pathlib.Path('server.properties').write_text('\n'.join([*self.settings, *more, '']))

    def start(self, **variables):
        """Whether it serves; False if it has exited."""
        command = [DOHLE, 'server']
        if self.classpath:
            command = [*JAVA, *variables.get('KAFKA_OPTS', '').split(), '-cp', self.classpath, 'kafka.Kafka']
        with open('server.log', 'w') as log:
            self.process = subprocess.Popen(
                [*command, 'server.properties'], stdout=log, stderr=log, env={**os.environ, **variables}
            )
        eventually(lambda: self.process.poll() is not None or Client(OPEN).is_served(), 200)
        return self.process.poll() is None

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait()

    @property
    def log(self):
        return pathlib.Path('server.log').read_text()


class Client:
    """`tls` is True, or the name of the client's certificate. Every failure gives None."""

    def __init__(self, port, tls=None):
        try:
            self.socket = socket.create_connection(('127.0.0.1', port), 60)
            if tls:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.load_verify_locations('ca.crt')
                if tls is not True:
                    context.load_cert_chain(f'{tls}.pem')
                self.socket = context.wrap_socket(self.socket, server_hostname='127.0.0.1')
            self.input = self.socket.makefile('rb')
        except OSError:
            self.socket = None

    def call(self, key, version, body=b''):
        frame = struct.pack('>hhih', key, version, 1, 0) + body
        if not self.socket:
            return None
        try:
            self.socket.sendall(struct.pack('>i', len(frame)) + frame)
            return self.input.read(int.from_bytes(self.input.read(4), 'big'))[4:] or None
        except OSError:
            return None

    def is_served(self):
        return self.call(3, 1, bytes(4)) is not None

    def log_in(self, mechanism, message):
        self.call(17, 1, struct.pack('>h', len(mechanism)) + mechanism.encode())
        response = self.call(36, 1, struct.pack('>i', len(message.encode())) + message.encode())
        if not response or response[:2] != b'\0\0' or b'status' in response:
            self.socket = None
        else:
            self.session_lifetime_ms = int.from_bytes(response[-8:], 'big')
        return self

    def bearer(self, token):
        return self.log_in('OAUTHBEARER', f'n,,\1auth=Bearer {token}\1\1')

    def plain(self, user, password):
        return self.log_in('PLAIN', f'\0{user}\0{password}')

    def user(self):
        """The name of the principal, which is the owner of a new delegation token."""
        response = self.call(38, 1, struct.pack('>iq', 0, -1))
        if response is None:
            return None
        assert response[:8] == b'\0\0\0\4User', response
        return response[10 : 10 + int.from_bytes(response[8:10], 'big')].decode()


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b'=').decode()


class Issuer:
    """`pages` maps a request's target to a function of the form and the Authorization header. It returns JSON, a status, or a URL to redirect to."""

    NAME = 'https://issuer.test'

    def __init__(self):
        modulus = bytes.fromhex(
            sh('openssl genrsa -out signing.key 2048; openssl rsa -in signing.key -noout -modulus')
            .decode()
            .split('=')[1]
        )
        key = {'kty': 'RSA', 'n': base64url(modulus), 'e': 'AQAB'}
        self.keys = [{**key, 'kid': 'one', 'use': 'sig'}, {**key, 'kid': 'no-use'}]
        pages = self.pages = {}

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                form = dict(
                    urllib.parse.parse_qsl(self.rfile.read(int(self.headers.get('Content-Length', 0))).decode())
                )
                page = pages[self.path](form, self.headers.get('Authorization')) if self.path in pages else 404
                body = json.dumps(page).encode() if isinstance(page, dict) else b''
                self.send_response(page if isinstance(page, int) else 200 if body else 302)
                if isinstance(page, str):
                    self.send_header('Location', page)
                self.send_header('Content-Type', 'application/json')
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        for port in HTTP, HTTPS:
            server = http.server.ThreadingHTTPServer(('127.0.0.1', port), Handler)
            server.handle_error = lambda *_: None
            if port == HTTPS:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain('node.pem')
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def claims(self, **changes):
        """A claim that is changed to None is left out."""
        now = int(time.time())
        claims = {
            'iss': self.NAME,
            'aud': 'kafka',
            'sub': 'app',
            'typ': 'Bearer',
            'org': 'staff',
            'iat': now,
            'exp': now + 3600,
            **changes,
        }
        return {name: value for name, value in claims.items() if value is not None}

    def token(self, kid='one', **changes):
        signed = '.'.join(
            base64url(json.dumps(part).encode()) for part in ({'alg': 'RS256', 'kid': kid}, self.claims(**changes))
        )
        return f'{signed}.{base64url(sh("openssl dgst -sha256 -sign signing.key", signed.encode()))}'


def oauth_listener(name, mechanism, handler, options=''):
    module = 'plain.PlainLoginModule' if mechanism == 'plain' else 'oauthbearer.OAuthBearerLoginModule'
    if mechanism == 'oauthbearer':
        options += ' unsecuredLoginStringClaim_sub="unused"'
    prefix = f'listener.name.{name}.{mechanism}.sasl'
    return [
        f'listener.name.{name}.sasl.enabled.mechanisms={mechanism.upper()}',
        f'{prefix}.server.callback.handler.class={handler}',
        f'{prefix}.jaas.config={SECURITY}.{module} required {options};',
    ]


KAFKA_VALIDATOR = f'{SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler'
STRIMZI_VALIDATOR = 'io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler'
STRIMZI_PLAIN = 'io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler'
certificate('ca', 'kafka-ca', None, AUTHORITY)
certificate('node', 'node', 'ca', 'subjectAltName=IP:127.0.0.1')
KEY_STORE = ['ssl.keystore.type=PEM', 'ssl.keystore.location=node.pem']
