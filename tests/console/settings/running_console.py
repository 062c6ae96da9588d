"""A console that is started from the bytes of a settings file."""

import os
import signal
import subprocess

import dohle
import requests
from fixtures import WAIT_S


class RunningConsole:
    """`error` is the message of a console that did not start, and otherwise None."""

    def __init__(self, directory, content, *options):
        (directory / 'console.properties').write_bytes(content)
        self.log = directory / 'console.log'
        with self.log.open('w') as log:
            self.process = subprocess.Popen(
                [dohle.binary(), 'console', 'console.properties', *options],
                cwd=directory,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                env={name: value for name, value in os.environ.items() if not name.startswith('CONSOLE_')},
            )
        self.url = self.process.stdout.readline().strip().removeprefix('Console: ')
        self.error = None
        if not self.url:
            assert self.process.wait(WAIT_S) == 1
            self.error = self.log.read_text(errors='replace')
        self.session = requests.Session()
        self.session.trust_env = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.session.close()
        self.process.send_signal(signal.SIGTERM)
        self.process.communicate(timeout=WAIT_S)
        assert self.error or self.process.returncode == 0

    def request(self, method, path, body=None, cluster='production', **options):
        return self.session.request(
            method, f'{self.url}/api/v1/clusters/{cluster}{path}', json=body, timeout=WAIT_S, **options
        )

    def cluster(self):
        """What the page learns about the first cluster and its user."""
        return self.session.get(f'{self.url}/api/v1/clusters', timeout=WAIT_S).json()['clusters'][0]

    def records(self, topic):
        response = self.request('POST', f'/topics/{topic}/records/search', {'from': 'oldest', 'plain': True})
        assert response.ok, response.text
        return response.json()['records']
