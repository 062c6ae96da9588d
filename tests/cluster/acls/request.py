"""request.py FROM PORT create|find NAME: sends CreateTopics or FindCoordinator to 127.0.0.1 from a loopback address; prints the error code."""

import socket
import struct
import sys


def string(text: str) -> bytes:
    return struct.pack('>h', len(text)) + text.encode()


def exchange(source: str, port: int, key: int, version: int, body: bytes) -> bytes:
    frame = struct.pack('>hhi', key, version, 1) + string('acls') + body
    with socket.create_connection(('127.0.0.1', port), 60, (source, 0)) as connection:
        connection.sendall(struct.pack('>i', len(frame)) + frame)
        response = connection.makefile('rb')
        return response.read(int.from_bytes(response.read(4), 'big'))[4:]


def main(source: str, port: str, verb: str, name: str) -> None:
    if verb == 'create':
        topic = string(name) + struct.pack('>ihii', 1, 2, 0, 0)
        response = exchange(source, int(port), 19, 2, struct.pack('>i', 1) + topic + struct.pack('>i?', 30000, False))
        print(struct.unpack_from('>h', response, 8 + len(string(name)))[0])
    else:
        print(struct.unpack_from('>h', exchange(source, int(port), 10, 0, string(name)))[0])


if __name__ == '__main__':
    main(*sys.argv[1:])
