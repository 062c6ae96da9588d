"""Connect's S3 sink and the object store against MinIO."""

import pytest

from .mock_aws import MockAws


@pytest.fixture
def worker(minio, start_worker):
    return start_worker(distributed=True, env=minio.env)


@pytest.fixture
def aws(minio):
    with MockAws(minio) as mock:
        yield mock
