"""CRLs, a server for them, and the tools of this tier. The rest is the rig of compat/fail_closed."""

import http.server
import pathlib
import subprocess
import threading

from rig import DOHLE, HTTP, OPEN, case, eventually, sh

TRUST_STORE = ['ssl.truststore.type=PEM', 'ssl.truststore.location=ca.crt']


def run(*arguments, env=None):
    done = subprocess.run(
        [DOHLE, *arguments], env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120
    )
    return done.returncode, done.stdout


def configs(*arguments):
    return run(
        'configs',
        '--bootstrap-server',
        f'127.0.0.1:{OPEN}',
        '--entity-type',
        'brokers',
        '--entity-name',
        '1',
        *arguments,
    )


def logs(node, *texts):
    """The log is written asynchronously."""
    eventually(lambda: all(text in node.log for text in texts))
    return True


def replace(path, content):
    pathlib.Path('next').write_bytes(content)
    pathlib.Path('next').rename(path)


def crl(issuer, *revoked, options='-crldays 2', form='DER'):
    """A list of the authority in ISSUER.crt that revokes the named certificates."""
    pathlib.Path('ca.cnf').write_text(
        f'[ca]\ndefault_ca=own\n[own]\ndatabase=index\ncertificate={issuer}.crt\nprivate_key={issuer}.key\n'
        'default_md=sha256\nunique_subject=no\n'
    )
    revocations = ''.join(f'openssl ca -config ca.cnf -revoke {name}.crt >&2; ' for name in revoked)
    return sh(f': >index; {revocations}openssl ca -config ca.cnf -gencrl {options} | openssl crl -outform {form}')


class CrlServer:
    """`pages` maps a request's target to a body, to the target of a redirect, to an event that the response waits for, or to a function that returns one of these."""

    URL = f'http://127.0.0.1:{HTTP}'

    def __init__(self):
        pages, requests = self.pages, self.requests = {}, []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                requests.append(self.path)
                page = pages.get(self.path)
                if callable(page):
                    page = page()
                if isinstance(page, threading.Event):
                    page.wait()
                body = page if isinstance(page, bytes) else b''
                self.send_response(200 if body else 302 if isinstance(page, str) else 404)
                if isinstance(page, str):
                    self.send_header('Location', page)
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(('127.0.0.1', HTTP), Handler)
        server.handle_error = lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()


def run_tests(names):
    for name, test in list(names.items()):
        if name.startswith('test_'):
            case(name, test)
