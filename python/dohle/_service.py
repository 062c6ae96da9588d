"""One of Dohle's servers: a process with a properties file and a health check."""

import base64
import contextlib
import http.client
import ssl
import tempfile
from collections.abc import Mapping
from pathlib import Path

from ._program import binary, environment
from ._properties import to_properties
from ._sandbox import HOST, Process, Sandbox
from ._security import Credentials, pem_store


class Service(Process):
    """A node, registry, Connect worker, REST proxy or console. Changes to `settings` apply at the next start; ports and data stay."""

    def __init__(
        self,
        sandbox: Sandbox,
        name: str,
        subcommand: str,
        env: Mapping[str, str | None],
        health_path: str = '/health',
        port: int = 0,
    ) -> None:
        self.settings: dict[str, object] = {}
        self.directory = Path(tempfile.mkdtemp(prefix=f'{name}-', dir=sandbox.directory))
        self.config_file = self.directory / f'{subcommand}.properties'
        self._http_address = f'{HOST}:{port or sandbox.reserve_port()}'
        self.url = f'http://{self._http_address}'
        """The REST API, or a node's metrics and health checks."""
        self._health_path = health_path
        self._tls: ssl.SSLContext | None = None
        self._headers: dict[str, str] = {}
        super().__init__(sandbox, name, [binary(), subcommand, self.config_file], env=environment(env))

    def start(self, *, wait: bool = True) -> None:
        """Starts the server, and by default waits until it is ready."""
        self._sandbox._require_open()
        self._write_config()
        super().start()
        if wait:
            self._wait_for_start()

    def _serve_https(self, credentials: Credentials, prefix: str) -> None:
        """`prefix` is what this server expects in front of its ssl.* settings."""
        self.url = f'https://{self._http_address}'
        self.settings |= {
            prefix + name: value for name, value in pem_store('keystore', credentials.certificate(self.name)).items()
        }
        self._tls = ssl.create_default_context(cafile=credentials.ca_file)

    def _require_login(self, passwords: Mapping[str, str]) -> None:
        file = self.directory / 'passwords'
        lines = (f'{user}: {{noop}}{password}\n' for user, password in passwords.items())
        file.write_text(''.join(lines), encoding='utf-8')
        self.settings['rest.password.file'] = file
        user, password = next(iter(passwords.items()))
        self._headers['Authorization'] = 'Basic ' + base64.b64encode(f'{user}:{password}'.encode()).decode()

    def _write_config(self) -> None:
        self.config_file.write_text(to_properties(self.settings))

    def _wait_for_start(self) -> None:
        self.wait_until(lambda: self._get(self._health_path))

    def _get(self, path: str) -> str:
        """Raises OSError unless the status is 200. Unlike urllib, this ignores the proxy variables."""
        connection = (
            http.client.HTTPSConnection(self._http_address, timeout=5, context=self._tls)
            if self._tls
            else http.client.HTTPConnection(self._http_address, timeout=5)
        )
        with contextlib.closing(connection):
            try:
                connection.request('GET', path, headers=self._headers)
                response = connection.getresponse()
                body = response.read().decode(errors='replace')
            except http.client.HTTPException as error:
                raise OSError(f'GET {path}: {error!r}') from error
        if response.status != http.client.OK:
            raise OSError(f'GET {path}: {response.status} {body.strip()}')
        return body
