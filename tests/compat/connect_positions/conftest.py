import pytest


@pytest.fixture
def worker(start_worker):
    return start_worker({'plugin.path': 'connect-file,sqlite-jdbc'})
