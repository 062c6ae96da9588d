import pytest

from .validated import RawProducer, validated_cluster


@pytest.fixture(scope='package')
def shared():
    with validated_cluster(brokers=1, shards=4) as started:
        yield started


@pytest.fixture
def raw(shared):
    with RawProducer(shared.brokers[0]) as producer:
        yield producer
