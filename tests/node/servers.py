"""Dohle's servers as processes on free ports, for the tiers of security features."""

import os
import pathlib
import random
import socket
import ssl
import struct
import subprocess
import time
import traceback

from wire import request, text

DOHLE = os.environ['DOHLE']
PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
running = []
given_ports = set()


def free_port():
    first, count = map(int, os.environ.get('DOHLE_PORTS', '10000 22000').split())
    while True:
        port = random.randrange(first, first + count)
        try:
            if port not in given_ports:
                socket.create_server(('127.0.0.1', port)).close()
                given_ports.add(port)
                return port
        except OSError:
            pass


def eventually(check, what, seconds=90):
    deadline = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < deadline, f'timed out waiting for {what}'
        time.sleep(0.1)
    return result


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(('127.0.0.1', port)) == 0


def write_settings(path, settings):
    pathlib.Path(path).write_text(''.join(f'{key}={value}\n' for key, value in settings.items()))
    return path


def tool(*arguments, data=''):
    """The exit status and all output of a subcommand."""
    done = subprocess.run(
        [DOHLE, *map(str, arguments)],
        input=data,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=120,
    )
    return done.returncode, done.stdout


class Server:
    def __init__(self, name, command, port, settings, environment=None):
        self.name, self.command, self.port, self.settings, self.environment = (
            name,
            command,
            port,
            settings,
            environment or {},
        )
        self.process = None

    def log(self):
        return pathlib.Path(f'{self.name}.log').read_text(errors='replace')

    def try_start(self):
        with open(f'{self.name}.log', 'a') as log:
            self.process = subprocess.Popen(
                [DOHLE, self.command, write_settings(f'{self.name}.properties', self.settings)],
                stdout=log,
                stderr=log,
                env={**os.environ, **self.environment},
            )
        running.append(self.process)
        eventually(lambda: self.process.poll() is not None or self.serves(), f'{self.name} to start')
        return self.process.poll() is None

    def serves(self):
        return listens(self.port)

    def start(self):
        assert self.try_start(), self.log()[-1500:]
        return self

    def stop(self):
        self.process.terminate()
        assert self.process.wait(60) == 0, self.log()[-1500:]


class Node(Server):
    """Broker and controller. `protocols` are those of its listeners besides PLAINTEXT, by name."""

    def __init__(self, name, protocols, settings, environment=None):
        self.ports = {listener: free_port() for listener in ['PLAINTEXT', 'CONTROLLER', *protocols]}
        protocols = {'PLAINTEXT': 'PLAINTEXT', 'CONTROLLER': 'PLAINTEXT', **protocols}
        super().__init__(
            name,
            'server',
            self.ports['PLAINTEXT'],
            {
                'process.roles': 'broker,controller',
                'node.id': 1,
                'log.dirs': f'{os.getcwd()}/{name}-data',
                'shards': os.environ.get('DOHLE_SHARDS', 1),
                'controller.listener.names': 'CONTROLLER',
                'controller.quorum.bootstrap.servers': self.address('CONTROLLER'),
                'listeners': ','.join(f'{listener}://{self.address(listener)}' for listener in protocols),
                'listener.security.protocol.map': ','.join(map(':'.join, protocols.items())),
                'connection.failed.authentication.delay.ms': 0,
                'offsets.topic.replication.factor': 1,
                'offsets.topic.num.partitions': 1,
                'transaction.state.log.replication.factor': 1,
                'transaction.state.log.min.isr': 1,
                'transaction.state.log.num.partitions': 1,
                **settings,
            },
            environment,
        )
        status, output = tool(
            'storage',
            'format',
            '--standalone',
            '-t',
            'b3BzLXdlZWstY2x1c3RlcQ',
            '-c',
            write_settings(f'{name}.properties', self.settings),
        )
        assert status == 0, output

    def address(self, listener='PLAINTEXT'):
        return f'127.0.0.1:{self.ports[listener]}'

    def serves(self):
        return listens(self.port) and self.connect().is_served()

    def connect(self, listener='PLAINTEXT', context=None, session=None):
        return Client(self.ports[listener], context, session)


class Client:
    def __init__(self, port, context, session):
        self.socket = socket.create_connection(('127.0.0.1', port), 60)
        if context:
            self.socket = context.wrap_socket(
                self.socket, server_hostname='localhost', do_handshake_on_connect=False, session=session
            )

    def call(self, key, version, body=b''):
        self.socket.sendall(request(key, version, body))
        with self.socket.makefile('rb') as stream:
            return stream.read(struct.unpack('>i', stream.read(4))[0])[4:]

    def is_served(self):
        try:
            return bool(self.call(18, 0))
        except ConnectionError, ssl.SSLError, struct.error:
            return False

    def log_in(self, user, password):
        """With PLAIN: Kafka's error code, or None if the node closed the connection."""
        self.call(17, 1, text('PLAIN'))
        message = f'\0{user}\0{password}'.encode()
        try:
            return struct.unpack_from('>h', self.call(36, 1, struct.pack('>i', len(message)) + message))[0]
        except ConnectionError, struct.error:
            return None


def run_in(directory, cases):
    os.chdir(directory)
    try:
        for case in cases:
            try:
                case()
                print('ok     ', case.__name__.replace('_', ' '), flush=True)
            except Exception:
                print('FAILED ', case.__name__.replace('_', ' '))
                print(traceback.format_exc()[-2500:], flush=True)
    finally:
        for process in running:
            process.kill()
            process.wait()
