"""Saturates each kind of quota on Dohle with four shards and on Apache Kafka, and compares rates and throttle times."""

import asyncio
import contextlib
import itertools
import multiprocessing
import random
import resource
import struct
import time
import uuid

import dohle
import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S
from fixtures.kafka import apache_kafka

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.requires('java')]

# Multiples of Kafka's 11 windows, with which its rate oscillates.
WARM_UP_S, MEASURED_S = 22, 44
QUOTAS = {
    'consumer_byte_rate': 1_000_000,
    'producer_byte_rate': 50_000,
    'controller_mutation_rate': 1,
    'connection_creation_rate': 4,
    # A request costs the two brokers different times. Their rates are comparable only at the longest throttle time.
    'request_percentage': 0.00001,
}
# The quotas of a round are saturated at the same time. More would overload Kafka on a small machine.
ROUNDS = (
    ('request_percentage',),
    ('consumer_byte_rate', 'producer_byte_rate'),
    ('controller_mutation_rate', 'connection_creation_rate'),
)
# Each quota and number of connections has its own client ID, which is also its address.
CLIENTS = {case: f'127.0.0.{host}' for host, case in enumerate(itertools.product(QUOTAS, (1, 30, 300)), 2)}


def limit_of(quota, connections):
    """Kafka cannot hold a produce quota unless a request from each connection fits well into its window."""
    return max(QUOTAS[quota], 3_000 * connections if quota == 'producer_byte_rate' else 0)


def string(text):
    return struct.pack('>h', len(text)) + text.encode()


ONE_PARTITION = struct.pack('>i', 1) + string('t') + struct.pack('>ii', 1, 0)


class Connection:
    """Has one method for each quota. It returns the amount that was granted, and the throttle time in milliseconds."""

    def __init__(self, address, client, batch=b''):
        self.address, self.client, self.batch = address.split(':'), client, batch
        self.reader = self.writer = None

    def close(self):
        if self.writer:
            self.writer.close()
        self.writer = None

    async def call(self, key, version, body):
        if not self.writer:
            self.reader, self.writer = await asyncio.open_connection(*self.address, local_addr=(self.client, 0))
        request = struct.pack('>hhi', key, version, 1) + string(self.client) + body
        self.writer.write(struct.pack('>i', len(request)) + request)
        return (await self.reader.readexactly(int.from_bytes(await self.reader.readexactly(4))))[4:]

    async def fetch(self, max_bytes):
        limits = struct.pack('>iiiibii', -1, 500, 1, max_bytes, 0, 0, -1)
        response = await self.call(1, 8, limits + ONE_PARTITION + struct.pack('>qqii', 0, -1, max_bytes, 0))
        return response[59:], int.from_bytes(response[:4])

    async def consumer_byte_rate(self):
        records, throttle = await self.fetch(500_000)
        return len(records), throttle

    async def producer_byte_rate(self):
        records = struct.pack('>i', len(self.batch)) + self.batch
        response = await self.call(0, 7, struct.pack('>hhi', -1, 1, 30_000) + ONE_PARTITION + records)
        assert response[15:17] == bytes(2)
        return len(self.batch), int.from_bytes(response[-4:])

    async def controller_mutation_rate(self):
        # CreateTopics v6, the first version that is rejected above the quota.
        body = struct.pack('>BBB32sihBBBi?B', 0, 2, 33, uuid.uuid4().hex.encode(), 1, 1, 1, 1, 0, 30_000, False, 0)
        throttle, error = struct.unpack_from('>xi34xh', await self.call(19, 6, body))
        assert error in (0, 89)  # THROTTLING_QUOTA_EXCEEDED
        return int(error == 0), throttle

    async def connection_creation_rate(self):
        with contextlib.closing(self), contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):
            await self.call(18, 0, b'')
            return 1, 0
        return 0, 0

    async def request_percentage(self):
        return 1, int.from_bytes((await self.call(3, 7, struct.pack('>i?', 0, False)))[:4])


async def saturate(address, quota, connections, batch):
    """Returns the rate, the longest throttle time of each half of the measurement, and a response after a pause."""
    client = CLIENTS[quota, connections]
    warm_up_s, measured_s = (10, 22) if quota == 'request_percentage' else (WARM_UP_S, MEASURED_S)
    start, amounts, throttles = time.monotonic() + warm_up_s, [], [0, 0]

    async def repeat():
        with contextlib.closing(Connection(address, client, batch)) as connection, contextlib.suppress(TimeoutError):
            async with asyncio.timeout(warm_up_s + measured_s):
                await asyncio.sleep(random.uniform(0, connections / 60))  # Kafka's backlog holds 50 connections
                while True:
                    amount, throttle = await getattr(connection, quota)()
                    if (elapsed := time.monotonic() - start) >= 0:
                        amounts.append(amount)
                        half = int(elapsed > measured_s / 2)
                        throttles[half] = max(throttles[half], throttle)
                    # Without a backoff, rejected connections would use all CPU time of a small machine.
                    await asyncio.sleep(throttle / 1000 + (0 if amount else random.uniform(0, connections / 10)))

    await asyncio.gather(*(repeat() for _ in range(connections)))
    await asyncio.sleep(0 if quota == 'request_percentage' else 15)
    with contextlib.closing(Connection(address, client, batch)) as last:
        return sum(amounts) / measured_s, throttles, await getattr(last, quota)()


def prepare(node):
    node.run('topics', '--create', '--topic=t', '--partitions=1')
    producer = Producer({**node.client_config(), 'batch.num.messages': 1})
    for _ in range(100):
        producer.produce('t', bytes(10_000))
    assert producer.flush(WAIT_S) == 0
    for (quota, count), client in CLIENTS.items():
        entity = '--ip' if quota == 'connection_creation_rate' else '--client'
        node.run('configs', '--alter', entity, client, f'--add-config={quota}={limit_of(quota, count)}')


async def read_batch(address):
    with contextlib.closing(Connection(address, '127.0.0.1')) as connection:
        return (await connection.fetch(1))[0]


def run_client(*arguments):
    return asyncio.run(saturate(*arguments))


def saturate_all(addresses, cases):
    """Each client has its own process. In one event loop, a single connection would wait for hundreds of others."""
    batch = asyncio.run(read_batch(addresses[0]))
    with multiprocessing.get_context('fork').Pool(len(cases) * len(addresses)) as pool:
        pending = {case: [pool.apply_async(run_client, (each, *case, batch)) for each in addresses] for case in cases}
        results = {case: [result.get(3 * WAIT_S) for result in pair] for case, pair in pending.items()}
        pool.close()
        pool.join()
    return results


@pytest.fixture(scope='module')
def results():
    _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))
    with apache_kafka() as kafka, dohle.Broker(shards=4) as broker:
        for node in broker, kafka:
            prepare(node)
        addresses = broker.bootstrap_servers, kafka.bootstrap_servers
        measured = {}
        for quotas in ROUNDS:
            measured |= saturate_all(addresses, [case for case in CLIENTS if case[0] in quotas])
        return measured


@pytest.mark.parametrize(('quota', 'connections'), CLIENTS)
def test_rate_matches_kafka_and_throttle_does_not_grow(results, quota, connections):
    (rate, (early, late), (idle_amount, idle_throttle)), (kafka_rate, kafka_throttles, _) = results[quota, connections]
    print(f'{quota}, {connections}: {rate:.2f}/s, {[early, late]} ms; Kafka {kafka_rate:.2f}/s, {kafka_throttles} ms')
    assert rate == pytest.approx(kafka_rate, rel=0.2)
    assert late <= early * 1.2 + 200
    if quota == 'request_percentage':
        assert late == kafka_throttles[1] == 1000
    else:
        assert kafka_rate > 0.8 * limit_of(quota, connections), 'the clients did not reach the quota'
        assert idle_amount > 0 and idle_throttle == 0, 'the client is still throttled after it has been idle'
