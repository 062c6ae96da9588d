"""MinIO with one bucket, behind nginx. DOHLE_MINIO names the program."""
import os
import secrets
from pathlib import Path
from urllib.parse import quote
from xml.etree import ElementTree

from fixtures import conda

from .network import KEEP_HOST

NO_AWS = Path(__file__).parents[2] / 'tools/dev/no-aws.env'


class ObjectStore:
    bucket = 'company'
    region = 'us-east-1'

    def __init__(self, network):
        self._sandbox = sandbox = network.sandbox
        self._address = f'127.0.0.1:{sandbox.reserve_port()}'
        self._user, self._secret = 'company', secrets.token_hex(12)
        program = os.environ.get('DOHLE_MINIO') or conda('minio', 'minio-server') / 'bin/minio'
        self.server = sandbox.spawn('minio', [program, 'server', '--quiet', '--address', self._address, sandbox.directory / 'objects'], env={
            'HOME': str(sandbox.directory), 'MINIO_ROOT_USER': self._user, 'MINIO_ROOT_PASSWORD': self._secret,
            'MINIO_UPDATE': 'off', 'MINIO_BROWSER': 'off', 'MINIO_CI_CD': 'on'})
        self.url = network.publish(f'http://{self._address}', f'{KEEP_HOST} client_max_body_size 0;')
        self._request('', '-X', 'PUT')

    @property
    def env(self):
        """The variables that lead a client to this store, and never to AWS or to the machine's credentials."""
        return {**{name: None for name in os.environ if name.startswith('AWS_')},
                **dict(line.split('=', 1) for line in NO_AWS.read_text().splitlines() if line.startswith('AWS_')),
                'AWS_ENDPOINT_URL': self.url, 'AWS_REGION': self.region, 'AWS_ACCESS_KEY_ID': self._user, 'AWS_SECRET_ACCESS_KEY': self._secret}

    def keys(self, prefix):
        """The names of the first 1,000 objects with this prefix."""
        return [key.text for key in ElementTree.fromstring(self._request(f'?prefix={quote(prefix, safe="")}')).iterfind('.//{*}Key')]

    def text(self, key):
        return self._request(f'/{quote(key)}')

    def _request(self, path, *options):
        return self._sandbox.run(['curl', '-fsS', '--noproxy', '*', '--retry', 100, '--retry-delay', 1, '--retry-connrefused',
                                  '--aws-sigv4', f'aws:amz:{self.region}:s3', '--user', f'{self._user}:{self._secret}',
                                  '-H', 'x-amz-content-sha256: UNSIGNED-PAYLOAD', *options, f'http://{self._address}/{self.bucket}{path}'])
