import pytest

from .api import Api


@pytest.fixture(scope='module')
def api(broker):
    """A proxy with a registry, which the tests of a file share."""
    broker.start_registry()
    proxy = broker.start_rest_proxy()
    yield Api(proxy.url)
    assert proxy.stop() == 0, proxy.log


@pytest.fixture
def start_proxy(broker):
    """Starts a proxy with other settings, and returns its API."""
    started = []

    def start(settings, **options):
        started.append(broker.start_rest_proxy(settings, **options))
        client = Api(started[-1].url)
        client.process = started[-1]
        return client

    yield start
    for proxy in started:
        assert not proxy.is_running or proxy.stop() == 0, proxy.log
