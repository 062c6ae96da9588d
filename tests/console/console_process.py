"""A console as a process, and calls of its API."""

import http.client
import json
import os
import subprocess
import time
import urllib.parse


class ApiError(Exception):
    def __init__(self, status, body):
        super().__init__(f'{status} {body}')
        self.status = status
        self.body = body


def quoted(name):
    return urllib.parse.quote(name, safe='')


class Console:
    def __init__(self, *arguments, log=None):
        began = time.monotonic()
        self.process = subprocess.Popen(
            [os.environ['DOHLE'], 'console', '--port', '0', *arguments], stdout=subprocess.PIPE, stderr=log, text=True
        )
        self.address = self.process.stdout.readline().strip().removeprefix('Console: http://')
        self.start_s = time.monotonic() - began
        self.cookie = ''

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        assert self.process.wait(30) == 0

    def request(self, method, path, body=None, headers=()):
        """The response and its body."""
        connection = http.client.HTTPConnection(self.address, timeout=120)
        connection.request(
            method, path, body, {'Content-Type': 'application/json', 'Cookie': self.cookie, **dict(headers)}
        )
        response = connection.getresponse()
        content = response.read()
        connection.close()
        self.cookie = response.getheader('Set-Cookie', self.cookie).split(';')[0]
        return response, content

    def call(self, method, path, **body):
        """Confirms a loss."""
        request = method, '/api/v1/clusters/local' + path, json.dumps(body) if body else None
        response, content = self.request(*request)
        if response.status == 428:
            response, content = self.request(*request, {'X-Confirm': json.loads(content)['preview']['id']})
        if response.status >= 300:
            raise ApiError(response.status, json.loads(content))
        return json.loads(content)

    def get(self, path):
        return self.call('GET', path)

    def status_of(self, method, path, **body):
        try:
            self.call(method, path, **body)
            return 200
        except ApiError as error:
            return error.status

    def pages(self, topic, **search):
        cursor = None
        while True:
            page = self.call('POST', f'/topics/{topic}/records/search', **search, cursor=cursor)
            yield page
            if not (cursor := page['cursor']):
                return

    def records(self, topic, **search):
        return [record for page in self.pages(topic, **search) for record in page['records']]
