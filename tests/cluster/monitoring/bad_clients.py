#!/usr/bin/env python3
"""bad_clients.py TLS_PORT PLAINTEXT_PORT: until it is killed, speaks plaintext to a TLS listener, and leaves large requests unfinished on another."""

import collections
import contextlib
import socket
import struct
import sys
import time

tls_port, plaintext_port = map(int, sys.argv[1:])
unfinished = collections.deque()
while True:
    with contextlib.suppress(OSError), socket.create_connection(('localhost', tls_port), timeout=5) as connection:
        connection.sendall(struct.pack('>ihhih', 10, 18, 0, 1, -1))  # ApiVersions
        connection.recv(100)
    for _ in range(8):
        unfinished.append(socket.create_connection(('localhost', plaintext_port), timeout=5))
        with contextlib.suppress(OSError):
            unfinished[-1].sendall(
                struct.pack('>ihhih', 1 << 20, 0, 3, 1, -1) + bytes(32 << 10)
            )  # the start of a Produce of 1 MiB
    while len(unfinished) > 64:
        unfinished.popleft().close()
    time.sleep(0.3)
