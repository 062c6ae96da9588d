"""Requests that no client library lets a test spell out, for the topic `t`."""

import struct
import typing

from node import wire

LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH, ALTER_REPLICA_LOG_DIRS, DESCRIBE_LOG_DIRS, DESCRIBE_CLUSTER = 2, 23, 34, 35, 60


def connect(node, listener=None):
    address = node.addresses[listener] if listener else next(iter(node.addresses.values()))
    host, _, port = address.rpartition(':')
    return wire.Connection((host, int(port)))


def call(node, key, version, body, listener=None):
    with connect(node, listener) as connection:
        return connection.ask(wire.request(key, version, body))


def topic_t(partitions):
    return wire.array([wire.text('t') + wire.array(partitions)])


class Row(typing.NamedTuple):
    """One partition of a Fetch response."""

    error: int
    high_watermark: int
    last_stable_offset: int
    log_start: int
    aborted: bytes
    preferred_replica: int
    records: bytes


def fetch(connection, offsets, rack, isolation, session=(0, -1)):
    """Version 11. Returns the session's id, and the rows by partition."""
    partitions = [struct.pack('>iiqqi', partition, -1, offset, -1, wire.MIB) for partition, offset in offsets.items()]
    body = struct.pack('>iiiibii', -1, 1, 1, 50 * wire.MIB, isolation, *session) + (
        topic_t(partitions) if offsets else wire.array([])
    )
    response = memoryview(connection.ask(wire.request(wire.FETCH, 11, body + wire.array([]) + wire.text(rack))))

    def take(size):
        nonlocal response
        taken, response = bytes(response[:size]), response[size:]
        return taken

    def read(layout):
        return struct.unpack(layout, take(struct.calcsize(layout)))

    _, error, session_id, topics = read('>ihii')
    assert error == 0
    rows = {}
    for _ in range(topics):
        take(*read('>h'))
        for _ in range(*read('>i')):
            partition, *fields, aborted_count = read('>ihqqqi')
            aborted = take(16 * max(aborted_count, 0))
            preferred_replica, size = read('>ii')
            rows[partition] = Row(*fields, aborted, preferred_replica, take(size))
    return session_id, rows
