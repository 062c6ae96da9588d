"""MinIO with one bucket, behind nginx."""

from fixtures.minio import Minio

from .network import KEEP_HOST


class ObjectStore:
    bucket = 'company'
    region = Minio.region

    def __init__(self, network):
        self.server = Minio(network.sandbox)
        self.url = network.publish(self.server.url, f'{KEEP_HOST} client_max_body_size 0;')
        self.env = self.server.env | {'AWS_ENDPOINT_URL': self.url}
        self._objects = self.server.create_bucket(self.bucket)

    def keys(self, prefix):
        return self._objects.keys(prefix)

    def text(self, key):
        return self._objects.get(key).content.decode()
