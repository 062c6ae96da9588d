"""A TCP relay on loopback that delays both directions, as a long link does. Its bandwidth and its window are unlimited."""

import contextlib
import queue
import socket
import threading
import time

CHUNK_BYTES = 2**20


def in_thread(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Relay:
    """From `port` to `to_port`, until the process ends."""

    def __init__(self, port, to_port, round_trip_s):
        self.address = f'127.0.0.1:{port}'
        self.to_port = to_port
        self.delay_s = round_trip_s / 2
        in_thread(self.accept, socket.create_server(('127.0.0.1', port)))

    def accept(self, listener):
        while True:
            near, _ = listener.accept()
            try:
                far = socket.create_connection(('127.0.0.1', self.to_port))
            except OSError:
                near.close()
                continue
            for sender, receiver in ((near, far), (far, near)):
                receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                chunks = queue.SimpleQueue()
                in_thread(self.receive, sender, chunks)
                in_thread(self.deliver, chunks, receiver)

    def receive(self, sender, chunks):
        with contextlib.suppress(OSError):
            while chunk := sender.recv(CHUNK_BYTES):
                chunks.put((time.monotonic() + self.delay_s, chunk))
        chunks.put(None)

    @staticmethod
    def deliver(chunks, receiver):
        with contextlib.suppress(OSError):
            for due, chunk in iter(chunks.get, None):
                if (early_s := due - time.monotonic()) > 0:
                    time.sleep(early_s)
                receiver.sendall(chunk)
            receiver.shutdown(socket.SHUT_WR)
