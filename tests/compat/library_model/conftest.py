import contextlib
import uuid
from pathlib import Path

import dohle
import pytest

from compat.backup.site import Site

from .driver import Driver

SETTINGS = {
    'auto.create.topics.enable': False,
    'group.initial.rebalance.delay.ms': 0,
    'offsets.adjustment.enable': False,  # as with Kafka's coordinator, the client has to handle added partitions
    'group.consumer.heartbeat.interval.ms': 50,
    'group.consumer.min.heartbeat.interval.ms': 50,
    'group.share.heartbeat.interval.ms': 50,
    'group.share.min.heartbeat.interval.ms': 50,
    'group.share.max.delivery.count.limit': 25,
    'share.coordinator.state.topic.num.partitions': 1,
}


@pytest.fixture(scope='module')
def site(shards):
    """Observes the broker with librdkafka."""
    with dohle.Broker(shards=shards, settings=SETTINGS) as broker:
        yield Site(broker)


@pytest.fixture
def topic(site):
    """Its name is also that of the test's group and transactional id."""
    name = uuid.uuid4().hex[:8]
    site.create(name, 2, max_message_bytes=6000)
    return name


@pytest.fixture
def start_driver(library, site):
    program = library.compile(Path(__file__).with_name('driver.cc'), package='dohle')
    with contextlib.ExitStack() as stack:

        def start(uses_loop=False):
            driver = Driver(program, site.address, uses_loop)
            stack.enter_context(driver.process)
            stack.callback(driver.process.kill)
            return driver

        yield start
