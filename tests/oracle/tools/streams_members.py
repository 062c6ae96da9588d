#!/usr/bin/env python3
"""Creates the streams groups of streams_groups.txt: streams_members.py HOST:PORT

The member of `busy` stays until its session expires. Those of `idle` and `other` commit offsets and leave.
"""

import socket
import struct
import sys
import time

from young_member import MEMBER, NOTHING, TAGS, array, ask, commit, text

HEARTBEAT = 88
EMPTY, NO_STRUCT, STRUCT = array([]), b'\xff', b'\1'
NOT_READY = (14, 15, 16)  # the coordinator is loading, unavailable or elsewhere


def topology(group):
    changelog = text(f'{group}-store-changelog') + struct.pack('>ih', 0, 0) + EMPTY + TAGS
    subtopology = text('0') + array([text('inputs')]) + EMPTY + array([changelog]) + EMPTY * 3 + TAGS
    return STRUCT + struct.pack('>i', 0) + array([subtopology]) + TAGS


def heartbeat(connection, group, epoch):
    """The error code and the member's epoch."""
    body = text(group) + text(MEMBER) + struct.pack('>ii', epoch, 0) + NOTHING * 2 + struct.pack('>i', 60_000)
    body += (
        (topology(group) if epoch == 0 else NO_STRUCT)
        + EMPTY * 3
        + text('process')
        + NO_STRUCT
        + NOTHING * 3
        + b'\0'
        + TAGS
    )
    response = ask(connection, HEARTBEAT, 0, body)
    (error,) = struct.unpack('>h', response[4:6])
    if error not in (0, *NOT_READY):
        raise SystemExit(f'error {error}: {response!r}')
    return error, None if error else struct.unpack_from('>i', response, 7 + len(text(MEMBER)))[0]


def main():
    host, port = sys.argv[1].rsplit(':', 1)
    connection = socket.create_connection((host, int(port)), timeout=20)
    for group in ('idle', 'other', 'busy'):
        while (joined := heartbeat(connection, group, 0))[0]:
            time.sleep(0.1)
        commit(connection, group, 'inputs', joined[1])
        if group != 'busy':
            heartbeat(connection, group, -1)


if __name__ == '__main__':
    main()
