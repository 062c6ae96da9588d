"""AWS's credential services on loopback, and a proxy to MinIO that can hold back a write."""

import collections
import contextlib
import datetime
import http.client
import http.server
import json
import threading
import urllib.parse

ROLES = '/latest/meta-data/iam/security-credentials/'
TOKEN = 'the token'


class MockAws(http.server.ThreadingHTTPServer):
    """Its credentials are MinIO's, and expire after two seconds. AssumeRole is passed to MinIO, which verifies it."""

    # A connection that does not fit the queue takes a second, which is the time limit of a credential service.
    request_queue_size = 128

    def __init__(self, minio):
        super().__init__(('127.0.0.1', 0), Handler)
        self.url = f'http://127.0.0.1:{self.server_port}'
        self.issued = collections.Counter()
        """How often each service has returned credentials."""
        self.held_put = None
        """The first PUT of an object, which gets no response. forward() delivers it."""
        self._minio = minio
        self._first_put = threading.Lock()
        self._closing = threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def server_close(self):
        self._closing.set()
        self.shutdown()
        super().server_close()

    def forward(self, request):
        with contextlib.closing(http.client.HTTPConnection(self._minio.address, timeout=60)) as connection:
            connection.request(*request)
            response = connection.getresponse()
            return response.status, response.getheaders(), response.read()

    def respond(self, method, path, body, headers):
        if text := self._credential_response(method, path, body, headers):
            return 200, [], text.encode()
        request = method, path, body, dict(headers)
        if method == 'PUT' and self._first_put.acquire(blocking=False):
            self.held_put = request
            self._closing.wait()
            return 503, [], b''
        self.issued['role'] += body.startswith(b'Action=AssumeRole&')
        return self.forward(request)

    def _credential_response(self, method, path, body, headers):
        if (method, path) == ('PUT', '/latest/api/token'):
            return 'session'
        if path.startswith(ROLES) and headers['x-aws-ec2-metadata-token'] == 'session':
            return json.dumps(self._issue('instance')) if path == ROLES + 'writer' else 'writer'
        if path == '/container' and headers['Authorization'] == TOKEN:
            return json.dumps(self._issue('container'))
        if path == '/' and urllib.parse.parse_qs(body.decode()).get('WebIdentityToken') == [TOKEN]:
            return (
                '<Credentials>'
                + ''.join(f'<{name}>{value}</{name}>' for name, value in self._issue('web').items())
                + '</Credentials>'
            )
        return None

    def _issue(self, service):
        self.issued[service] += 1
        expiration = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=2)
        return {
            'AccessKeyId': self._minio.access_key,
            'SecretAccessKey': self._minio.secret_key,
            'Expiration': expiration.isoformat(),
        }


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, headers, body = self.server.respond(
            self.command, self.path, self.rfile.read(int(self.headers['Content-Length'] or 0)), self.headers
        )
        with contextlib.suppress(ConnectionError):  # The client may have given up.
            self.send_response_only(status)
            for name, value in headers:
                if name.lower() not in ('transfer-encoding', 'connection'):
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

    do_PUT = do_POST = do_HEAD = do_DELETE = do_GET
