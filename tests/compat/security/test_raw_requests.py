"""What no client library sends to a SASL_PLAINTEXT listener."""

import base64
import hashlib
import hmac
import pathlib
import re
import socket
import struct
import time

import pytest
from fixtures import WAIT_S, eventually
from node import wire

pytestmark = pytest.mark.shards(1)

METADATA, HANDSHAKE, API_VERSIONS, AUTHENTICATE = 3, 17, 18, 36
ILLEGAL_SASL_STATE, AUTHENTICATION_FAILED = 34, 58


class Connection:
    def __init__(self, node, mechanism=None, version=1):
        self.socket = socket.create_connection(('localhost', node.ports['OPEN']), timeout=WAIT_S)
        self.input = self.socket.makefile('rb')
        if mechanism:
            assert self.call(HANDSHAKE, version, struct.pack('>h', len(mechanism)) + mechanism)[:2] == b'\0\0'

    def exchange(self, frame):
        """The response, or None when the connection is closed."""
        try:
            self.socket.sendall(struct.pack('>i', len(frame)) + frame)
            size = self.input.read(4)
        except ConnectionError:
            return None
        return self.input.read(int.from_bytes(size, 'big')) if size else None

    def call(self, key, version, body):
        response = self.exchange(struct.pack('>hhih', key, version, 1, -1) + body)
        return response and response[4:]

    def authenticate(self, message):
        response = self.call(AUTHENTICATE, 1, struct.pack('>i', len(message)) + message)
        code, length = struct.unpack('>hh', response[:4])
        return code, response[4 + max(length, 0) + 4 : -8]

    def is_served(self):
        return self.call(METADATA, 1, struct.pack('>i', 0)) is not None


def resident_kib(node):
    return int(re.search(r'VmRSS:\s*(\d+)', pathlib.Path(f'/proc/{node.pid}/status').read_text()).group(1))


def scram(node, change_nonce):
    connection = Connection(node, b'SCRAM-SHA-256')
    first = b'n=alice,r=abc'
    challenge = connection.authenticate(b'n,,' + first)[1]
    fields = dict(field.split(b'=', 1) for field in challenge.split(b','))
    key = hmac.digest(
        hashlib.pbkdf2_hmac('sha256', b'alice-canary', base64.b64decode(fields[b's']), int(fields[b'i'])),
        b'Client Key',
        'sha256',
    )
    final = b'c=biws,r=' + change_nonce(fields[b'r'])
    signature = hmac.digest(hashlib.sha256(key).digest(), b','.join([first, challenge, final]), 'sha256')
    return connection.authenticate(final + b',p=' + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))))[0]


def test_nothing_is_served_before_authentication(node):
    assert not Connection(node).is_served()
    assert not Connection(node, b'PLAIN').is_served()


def test_starting_over_in_a_login_is_an_illegal_state(node):
    for request in (API_VERSIONS, 0, b''), (HANDSHAKE, 1, wire.text('PLAIN')):
        connection = Connection(node, b'PLAIN')
        assert connection.call(*request)[:2] == struct.pack('>h', ILLEGAL_SASL_STATE)
        assert not connection.is_served()


def test_bare_tokens_after_handshake_v0(node):
    connection = Connection(node, b'PLAIN', version=0)
    assert connection.exchange(b'\0alice\0alice-canary') == b''
    assert connection.is_served()
    assert Connection(node, b'PLAIN', version=0).exchange(b'\0alice\0wrong') is None


def test_one_delayed_attempt_per_connection(node):
    connection, start = Connection(node, b'PLAIN'), time.monotonic()
    assert connection.authenticate(b'\0alice\0wrong')[0] == AUTHENTICATION_FAILED
    assert time.monotonic() - start >= 0.1
    assert connection.call(AUTHENTICATE, 1, struct.pack('>i', 19) + b'\0alice\0alice-canary') is None


def test_api_versions_is_not_served_for_ever(node):
    connection = Connection(node)
    assert [connection.call(API_VERSIONS, 0, b'') is not None for _ in range(4)] == [True, True, True, False]


def test_cve_2017_12610_authorization_id_of_another_user(node):
    assert Connection(node, b'PLAIN').authenticate(b'node\0alice\0alice-canary')[0] == AUTHENTICATION_FAILED


def test_cve_2024_56128_altered_scram_nonce(node):
    assert scram(node, lambda nonce: nonce) == 0
    assert scram(node, lambda nonce: nonce + b'x') == AUTHENTICATION_FAILED


def test_cve_2022_34917_large_frame_before_authentication(node):
    before, connections = resident_kib(node), [Connection(node) for _ in range(300)]
    for connection in connections:
        connection.socket.sendall(struct.pack('>i', 100 << 20))
    assert all(connection.input.read() == b'' for connection in connections)
    assert resident_kib(node) - before < 30_000


def test_cve_2026_111115_tag_count_in_the_header(node):
    before = resident_kib(node)
    assert Connection(node).call(API_VERSIONS, 3, b'\x80\xda\xc4\x09' + b'\0\0' * 200_000) is None  # 20 million
    assert resident_kib(node) - before < 30_000


def test_quota_applies_to_its_user_alone(node):
    def throttle_time_ms(user):
        connection = Connection(node, b'PLAIN')
        assert connection.authenticate(f'\0{user}\0{user}-canary'.encode())[0] == 0
        return int.from_bytes(connection.exchange(request)[-4:])

    request = wire.produce('quota', wire.batch(wire.record(bytes(50_000))))[4:]
    node.run('topics', '--create', '--topic', 'quota')
    node.run('configs', '--alter', '--user', 'alice', '--add-config', 'producer_byte_rate=1000')
    eventually(lambda: throttle_time_ms('alice') > 0)
    assert throttle_time_ms('node') == 0
    node.run('configs', '--alter', '--user', 'alice', '--delete-config', 'producer_byte_rate')
