"""slow_s3.py PORT DIRECTORY SECONDS: a read-only S3 bucket on loopback that serves the files of DIRECTORY, each request after a delay. It checks no signature."""

import contextlib
import http.server
import pathlib
import re
import sys
import time
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        time.sleep(float(sys.argv[3]))
        root = pathlib.Path(sys.argv[2]).resolve()
        path = root.joinpath(*urllib.parse.unquote(self.path.partition('?')[0]).split('/')[2:]).resolve()
        if root not in path.parents or not path.is_file():
            self.send_error(404)
            return
        size = path.stat().st_size
        wanted = re.fullmatch(r'bytes=(\d+)-(\d+)', self.headers.get('Range', ''))
        first, end = (int(wanted[1]), min(int(wanted[2]) + 1, size)) if wanted else (0, size)
        self.send_response(206 if wanted else 200)
        self.send_header('Content-Length', str(end - first))
        if wanted:
            self.send_header('Content-Range', f'bytes {first}-{end - 1}/{size}')
        self.end_headers()
        with contextlib.suppress(ConnectionError), path.open('rb') as file:
            self.connection.sendfile(file, first, end - first)

    def log_message(self, *_: object) -> None:
        pass


if __name__ == '__main__':
    http.server.ThreadingHTTPServer(('127.0.0.1', int(sys.argv[1])), Handler).serve_forever()
