"""Runs the image's scripts without an engine, with their paths moved into a directory and their ports to loopback."""

import re
import tempfile
from pathlib import Path

import dohle
from fixtures import ROOT

IMAGE_PATHS = re.compile(
    r'(?<![\w/.-])/(opt/kafka|etc/kafka|mnt/shared|var/lib/kafka|tmp/kafka-logs|tmp/kraft-combined-logs|bitnami|kafka(?![\w-])|docker-entrypoint-initdb)'
)


class Container:
    def __init__(self, sandbox):
        self.sandbox = sandbox
        self.root = Path(tempfile.mkdtemp(dir=sandbox.directory))
        self.address, self.internal, self.controller = (f'127.0.0.1:{sandbox.reserve_port()}' for _ in range(3))
        self.scripts, self.data = self.root / 'etc/kafka/docker', self.root / 'var/lib/kafka/data'
        for source in (ROOT / 'docker').iterdir():
            text = IMAGE_PATHS.sub(rf'{self.root}\g<0>', source.read_text()).replace('localhost:19093', self.controller)
            self.write(self.scripts / source.name, re.sub(r'//\w*:9092', f'//{self.address}', text)).chmod(0o755)
        for directory in 'opt/kafka/bin', 'opt/kafka/config', 'bitnami/kafka':
            (self.root / directory).mkdir(parents=True)
        (self.root / 'opt/kafka/bin/dohle').symlink_to(Path(dohle.binary()).resolve())
        self.starts = 0

    def write(self, path, text):
        path = self.root / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def configure(self, variables):
        """The settings that a node would start with."""
        self.sandbox.run([self.scripts / 'configure'], env={'PATH': '/usr/bin:/bin'} | variables)
        return dict(re.findall(r'(?m)^([\w.-]+)=(.*)', (self.root / 'opt/kafka/config/server.properties').read_text()))

    def spawn(self, variables):
        self.starts += 1
        environment = {'PATH': '/usr/bin:/bin', 'KAFKA_SHARDS': 1, 'KAFKA_LOG_DIRS': self.data} | variables
        return self.sandbox.spawn(
            f'{self.root.name}-{self.starts}',
            [self.scripts / 'run'],
            env={name: str(value) for name, value in environment.items()},
        )

    def start(self, variables):
        process = self.spawn(variables)
        process.wait_until(lambda: 'Kafka Server started' in process.log)
        return process

    def rejection(self, variables):
        """The output of a start that must fail."""
        process = self.spawn(variables)
        process.wait_until(lambda: not process.is_running or 'Kafka Server started' in process.log)
        assert 'Kafka Server started' not in process.log
        assert process.wait() == 1
        return process.log

    def tool(self, name, *arguments, settings=None):
        config = self.write('client.properties', ''.join(f'{key}={value}\n' for key, value in (settings or {}).items()))
        return self.sandbox.run(
            [dohle.binary(), name, '--bootstrap-server', self.address, '--command-config', config, *arguments]
        )

    def accepts(self, settings=None):
        """For a client that must be rejected: tool() waits longer."""
        try:
            return bool(self.tool('broker-api-versions', settings=settings))
        except dohle.CommandError:
            return False

    def kraft(self, prefix, protocol, listener='CLIENT', internal_protocol='PLAINTEXT'):
        """The variables of a combined node."""
        variables = {
            'PROCESS_ROLES': 'controller,broker',
            'NODE_ID': 0,
            'CONTROLLER_QUORUM_VOTERS': f'0@{self.controller}',
            'CONTROLLER_LISTENER_NAMES': 'CONTROLLER',
            'INTER_BROKER_LISTENER_NAME': 'INTERNAL',
            'LISTENERS': f'{listener}://{self.address},INTERNAL://{self.internal},CONTROLLER://{self.controller}',
            'LISTENER_SECURITY_PROTOCOL_MAP': f'{listener}:{protocol},INTERNAL:{internal_protocol},CONTROLLER:{internal_protocol}',
        }
        return {prefix + name: value for name, value in variables.items()}


def login(mechanism, user, password):
    return {
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': mechanism,
        'sasl.username': user,
        'sasl.password': password.replace('\\', '\\\\'),
    }
