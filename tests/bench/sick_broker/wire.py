"""Metadata version 4 and Produce version 3, for a client without a library's timeouts and backoffs."""

import io
import socket
import struct
import time
from collections.abc import Callable
from typing import NamedTuple

PRODUCE, METADATA = 0, 3
PRODUCE_TIMEOUT_MS = 30_000
POLL_S = 0.02
CRC32C_POLYNOMIAL = 0x82F63B78


class Partition(NamedTuple):
    leader: int
    isr: list[int]


class Metadata(NamedTuple):
    brokers: list[int]
    partitions: dict[int, Partition]


class Reader(io.BytesIO):
    def integer(self, size: int = 4) -> int:
        return int.from_bytes(self.read(size), 'big', signed=True)

    def integers(self) -> list[int]:
        return [self.integer() for _ in range(self.integer())]

    def string(self) -> bytes:
        return self.read(max(self.integer(2), 0))


def sized(data: bytes, size: int = 4) -> bytes:
    return len(data).to_bytes(size, 'big') + data


def varint_sized(data: bytes) -> bytes:
    prefix, rest = bytearray(), len(data) << 1
    while rest >= 0x80:
        prefix.append(rest & 0x7F | 0x80)
        rest >>= 7
    return bytes([*prefix, rest]) + data


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (CRC32C_POLYNOMIAL if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def request(key: int, version: int, body: bytes) -> bytes:
    return sized(struct.pack('>hhi', key, version, 0) + sized(b'probe', 2) + body)


def metadata_request(topic: str) -> bytes:
    return request(METADATA, 4, struct.pack('>i', 1) + sized(topic.encode(), 2) + b'\0')


def read_metadata(response: Reader) -> Metadata:
    metadata = Metadata([], {})
    response.integer()  # throttle time
    for _ in range(response.integer()):
        node, _host, _port, _rack = response.integer(), response.string(), response.integer(), response.string()
        metadata.brokers.append(node)
    _cluster, _controller, _topics = response.string(), response.integer(), response.integer()
    _error, _name, _is_internal = response.integer(2), response.string(), response.integer(1)
    for _ in range(response.integer()):
        _error, index, leader = response.integer(2), response.integer(), response.integer()
        _replicas, isr = response.integers(), response.integers()
        metadata.partitions[index] = Partition(leader, isr)
    return metadata


def produce_request(topic: str, partition: int, value: bytes, acks: int = -1) -> bytes:
    """One record without key, headers or producer id."""
    now_ms = time.time_ns() // 1_000_000
    record = varint_sized(b'\0\0\0\1' + varint_sized(value) + b'\0')
    content = struct.pack('>hiqqqhii', 0, 0, now_ms, now_ms, -1, -1, -1, 1) + record
    batch = bytes(8) + sized(struct.pack('>ibI', -1, 2, crc32c(content)) + content)
    topic_data = sized(topic.encode(), 2) + struct.pack('>ii', 1, partition) + sized(batch)
    return request(PRODUCE, 3, struct.pack('>hhii', -1, acks, PRODUCE_TIMEOUT_MS, 1) + topic_data)


def read_offset(response: Reader) -> int:
    """Raises ConnectionError if the broker rejected the record."""
    _topics, _name, _partitions, _index = response.integer(), response.string(), response.integer(), response.integer()
    if error := response.integer(2):
        raise ConnectionError(f'Produce failed with error code {error}')
    return response.integer(8)


def call(connection: socket.socket, message: bytes, keeps_waiting: Callable[[], bool]) -> Reader:
    """The body of the response. Raises OSError if the connection closes, or once `keeps_waiting` is false."""
    connection.settimeout(PRODUCE_TIMEOUT_MS / 1000)
    connection.sendall(message)
    connection.settimeout(POLL_S)
    received = b''
    while len(received) < 4 + int.from_bytes(received[:4], 'big'):
        try:
            if not (chunk := connection.recv(65536)):
                raise ConnectionError('The broker closed the connection')
            received += chunk
        except TimeoutError:
            if not keeps_waiting():
                raise
    return Reader(received[8:])
