"""The company's HTTP network: a forward proxy, nginx in front of each server, and a private CA."""

import shutil
import socket

import dohle
import requests
from fixtures import WAIT_S


# nginx accepts only this source address, so a request that bypasses the proxy gets 403.
PROXY_ADDRESS = '127.0.0.2'

TINYPROXY = """
Listen 127.0.0.1
Port {port}
Bind {proxy_address}
MaxClients 200
Timeout 600
LogLevel Warning
Filter "{allowed_hosts}"
FilterDefaultDeny Yes
"""

NGINX = """
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server {{
    listen 127.0.0.1:{port} ssl;
    ssl_certificate "{certificate}";
    ssl_certificate_key "{certificate}";
    allow {proxy_address};
    deny all;
    location / {{ proxy_pass {upstream}; {directives} }}
  }}
}}
"""
KEEP_HOST = 'proxy_set_header Host $http_host;'


class Network:
    """Its CA is not the cluster's, so a program cannot succeed with its Kafka trust store."""

    def __init__(self, sandbox):
        self.sandbox = sandbox
        self.credentials = dohle.Credentials(sandbox, {})
        port = sandbox.reserve_port()
        config, allowed_hosts = sandbox.directory / 'tinyproxy.conf', sandbox.directory / 'allowed-hosts'
        allowed_hosts.write_text('^127\\.0\\.0\\.1$\n')
        config.write_text(TINYPROXY.format(port=port, proxy_address=PROXY_ADDRESS, allowed_hosts=allowed_hosts))
        self.proxy = self._start('tinyproxy', port, ['tinyproxy', '-d', '-c', config])
        self.proxy_url = f'http://127.0.0.1:{port}'
        trust_store = sandbox.directory / 'truststore.p12'
        sandbox.run(
            [
                'keytool',
                '-importcert',
                '-noprompt',
                '-file',
                self.credentials.ca_file,
                '-keystore',
                trust_store,
                '-storepass',
                'changeit',
            ]
        )
        self.jvm_options = (
            f'-Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort={port} -Dhttp.nonProxyHosts= '
            f'-Djavax.net.ssl.trustStore={trust_store} -Djavax.net.ssl.trustStorePassword=changeit'
        )

    def publish(self, upstream, directives=''):
        """Starts nginx in front of a URL, with its default settings apart from `directives`, and returns the public URL."""
        port = self.sandbox.reserve_port()
        config = self.sandbox.directory / f'nginx-{port}' / 'nginx.conf'
        config.parent.mkdir()
        config.write_text(
            NGINX.format(
                port=port,
                certificate=self.credentials.certificate('nginx'),
                proxy_address=PROXY_ADDRESS,
                upstream=upstream,
                directives=directives,
            )
        )
        self._start(
            'nginx',
            port,
            [shutil.which('nginx') or '/usr/sbin/nginx', '-e', 'stderr', '-p', config.parent, '-c', config],
        )
        return f'https://127.0.0.1:{port}'

    def _start(self, name, port, command):
        server = self.sandbox.spawn(name, command)
        server.wait_until(lambda: socket.create_connection(('127.0.0.1', port)))
        return server


class Api:
    """A client of a published JSON API. It keeps cookies."""

    def __init__(self, network, url, login=None):
        self.url = url
        self.session = requests.Session()
        self.session.trust_env = False
        self.session.proxies = {'https': network.proxy_url}
        self.session.verify = str(network.credentials.ca_file)
        self.session.auth = login and tuple(text.encode() for text in login)

    def request(self, method, path, body=None):
        """Returns the response, whatever its status."""
        return self.session.request(method, self.url + path, json=body, timeout=WAIT_S)

    def call(self, method, path, body=None):
        """Returns the JSON of a response, which must be successful."""
        response = self.request(method, path, body)
        assert response.ok, f'{method} {path}: {response.text}'
        return response.json() if response.content else None

    def get(self, path):
        return self.call('GET', path)
