import json
import os
import subprocess

import dohle
import pytest
import requests
from fixtures import WAIT_S

# Other tests' tools and proxies use the usual ports by default.
FREE_PORTS = {
    f'{server}_LISTENERS': 'http://127.0.0.1:0' for server in ('SCHEMA_REGISTRY', 'CONNECT', 'KAFKA_REST', 'CONSOLE')
}


class Dev:
    """A `dohle dev --json --exit-on-eof`. Later options replace the defaults."""

    def __init__(self, sandbox, options, variables):
        self.sandbox = sandbox
        address = [] if '--config' in options else ['--host', '127.0.0.1', '--port', 0]
        command = [dohle.binary(), 'dev', '--json', '--exit-on-eof', *address, *options]
        command += ['--override', 'offsets.topic.num.partitions=1']
        reader, writer = os.pipe()
        self.input = os.fdopen(writer, 'w')
        environment = {**os.environ, 'TMPDIR': sandbox.directory, **variables}
        self.process = sandbox.spawn('dev', command, stdin=reader, env=environment)
        os.close(reader)

    @property
    def addresses(self):
        """Waits until all servers are ready."""
        self.process.wait_until(lambda: '"console_url"' in self.process.log)
        return json.loads(next(line for line in self.process.log.splitlines() if line.startswith('{')))

    def call(self, server, path, body=None, content_type='application/json'):
        with requests.Session() as session:
            session.trust_env = False
            method, url = 'GET' if body is None else 'POST', self.addresses[f'{server}_url'] + path
            return session.request(method, url, json=body, headers={'Content-Type': content_type}, timeout=WAIT_S)

    def tool(self, command, input=''):
        """Both output streams of a tool, whatever its exit status."""
        words = [dohle.binary(), *command.split(), '--bootstrap-server', self.addresses['bootstrap_servers']]
        done = subprocess.run(words, input=input, capture_output=True, text=True, timeout=WAIT_S, check=False)
        return done.stdout + done.stderr

    def stop(self):
        self.input.close()
        assert self.process.wait() == 0

    def failure(self):
        """The only line of a start that fails."""
        assert self.process.wait() == 1
        [line] = self.process.log.splitlines()
        return line


@pytest.fixture
def start(sandbox):
    started = []

    def start(*options, variables=FREE_PORTS):
        started.append(Dev(sandbox, options, variables))
        return started[-1]

    yield start
    for dev in started:
        dev.input.close()
