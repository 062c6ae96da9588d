"""A generated mix of applications: the console and `dohle status` must name exactly those that saw failures themselves."""

import concurrent.futures
import json
import os
import random
import re
import time

import dohle
import pytest
import requests
from confluent_kafka import Consumer, Producer
from fixtures import eventually, eventually_equal
from fixtures.terminal import Terminal

SEED = int(os.environ.get('DOHLE_SEED', '1'))
FAULTS = ['password', 'no_acl', 'no_key', 'too_large', 'future', 'group_denied', 'deleted_unread', 'skips_deleted']
FAULTS += ['quota', 'slow_poll']
ROUNDS = 3
RECORDS = 30


class Application:
    """Writes its topic, and reads it in a group. `errors` has what it has noticed."""

    def __init__(self, cluster, name, fault):
        self.cluster, self.name, self.fault, self.errors = cluster, name, fault, []
        self.settings = cluster.client_config(user=name) | {
            'client.id': name,
            'log_level': 0,
            'error_cb': self.on_error,
        }
        if fault == 'password':
            self.settings['sasl.password'] = 'outdated'
        limits = ['--config', 'cleanup.policy=compact,delete', '--config', 'max.message.bytes=2000']
        cluster.run('topics', '--create', '--topic', name, '--partitions', 1, *limits)
        if fault != 'no_acl':
            group = 'another' if fault == 'group_denied' else name
            cluster.run('acls', '--add', '--allow-principal', f'User:{name}', '--topic', name, '--group', group)
        self.consumer = None

    def on_error(self, error, _=None):
        if error and error.name() not in ('_TRANSPORT', '_ALL_BROKERS_DOWN'):
            self.errors.append(error.name())

    def produce(self, rng):
        producer = Producer(self.settings)
        if self.fault == 'password':
            # A login is reported after three failures at one broker, and each attempt goes to a random broker.
            attempts = 2 * self.cluster.brokers + 1
            eventually(lambda: (producer.poll(0.1), len(self.errors) >= attempts or self.log_in_again())[1])
            return
        bad = {'no_key': {'key': None}, 'too_large': {'value': 'x' * 3000}, 'future': {'timestamp': 2**42}}
        # The last record is always good.
        affected = rng.sample(range(RECORDS - 1), rng.choice([1, 3, 20]))
        for number in range(1 if self.fault == 'no_acl' else RECORDS):
            record = {'key': str(number), 'value': 'x'} | (bad.get(self.fault, {}) if number in affected else {})
            producer.produce(self.name, on_delivery=self.on_error, **record)
            assert producer.flush(60) == 0

    def log_in_again(self):
        Producer(self.settings).poll(5)

    def exceed_quota(self):
        self.cluster.run('configs', '--alter', '--user', self.name, '--add-config', 'producer_byte_rate=500')
        producer = Producer(self.settings | {'message.timeout.ms': 8000, 'batch.size': 1500})
        for _ in range(300):
            producer.produce(self.name, 'x' * 1000, 'key', on_delivery=self.on_error)
            producer.poll(0)
            time.sleep(0.1)
        producer.flush(60)

    def poll_slowly(self):
        limits = {'max.poll.interval.ms': 6000, 'session.timeout.ms': 6000, 'auto.offset.reset': 'earliest'}
        self.consumer = Consumer(self.settings | limits | {'group.id': self.name, 'auto.commit.interval.ms': 500})
        self.consumer.subscribe([self.name])
        while (error := self.consumer.poll(60).error()) or len(self.errors) < 3:
            self.on_error(error)
            time.sleep(0 if error else 7)  # the application's work

    def read_one(self):
        """Starts a new instance, which commits one record."""
        self.close()
        settings = {'group.id': self.name, 'auto.offset.reset': 'earliest', 'enable.auto.commit': False}
        self.consumer = Consumer(self.settings | settings)
        self.consumer.subscribe([self.name])
        record = self.consumer.poll(60)
        self.on_error(record.error())
        if not record.error():
            self.consumer.commit(record, asynchronous=False)
        return record.offset()

    def run(self):
        rng = random.Random(f'{SEED} {self.name}')
        self.produce(rng)
        if self.fault == 'quota':
            self.exceed_quota()
        if self.fault == 'slow_poll':
            self.poll_slowly()
        if self.errors or self.read_one() != 0:
            return
        # Every application loses the records that it has read, and some also lose others.
        start = rng.randrange(5, RECORDS) if 'deleted' in self.fault else 1
        file = self.cluster.properties_file({})
        file.write_text(
            json.dumps({'version': 1, 'partitions': [{'topic': self.name, 'partition': 0, 'offset': start}]})
        )
        self.cluster.run('delete-records', '--offset-json-file', file)
        if self.fault == 'deleted_unread':
            self.close()
        elif self.read_one() != 1:
            self.errors.append('skipped records')

    def finish(self):
        """An application that was stopped notices its loss only now."""
        if self.fault == 'deleted_unread' and self.read_one() != 1:
            self.errors.append('skipped records')
        self.close()

    def close(self):
        if self.consumer is not None:
            self.consumer.close()
            self.consumer = None


def named(page):
    return set(re.findall(r'app-\d+', json.dumps(page['problems'])))


@pytest.mark.parametrize('part', range(ROUNDS))
def test_verdict_agrees_with_the_applications(part, shards, tmp_path):
    # A problem lists five applications at most, so the faults are spread over the rounds. The first has none.
    rng = random.Random(SEED)
    faults = ['none'] * 3 + (rng.sample(FAULTS, len(FAULTS))[part - 1 :: ROUNDS - 1] if part else [])
    names = [f'app-{number}' for number in rng.sample(range(100), len(faults))]
    settings = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}
    with dohle.Cluster(
        brokers=2, shards=shards, security='SASL_PLAINTEXT', users=dict.fromkeys(names, 'secret'), settings=settings
    ) as cluster:
        console = cluster.start_console(cluster.java_config() | {'kafka.login': 'false', 'refresh.interval.ms': 1000})
        terminal = Terminal(tmp_path)
        terminal.run(f'dohle profile add test --command-config {cluster.properties_file(cluster.java_config())}')
        applications = [Application(cluster, name, fault) for name, fault in zip(names, faults, strict=True)]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(Application.run, applications))

        done = terminal.attempt('dohle status --json')
        status = json.loads(done.stdout)
        url = f'{console.url}/api/v1/clusters/local/overview'
        eventually_equal(lambda: named(requests.get(url, timeout=60).json()), named(status))
        for application in applications:
            application.finish()
        seen = {each.name: each.errors for each in applications if each.errors}
        assert named(status) == set(seen), (seen, status)
        assert len(seen) == len(faults) - faults.count('none')
        # The machine's disk may really be almost full.
        assert (done.returncode, status['gaps']) == (2 if status['problems'] else 0, [])
        assert seen or {problem['kind'] for problem in status['problems']} <= {'disk_almost_full'}


@pytest.mark.no_shards
def test_topics_of_the_platform_are_internal():
    with dohle.Broker(registry=True, connect=True, console=True) as broker:
        broker.run('topics', '--create', '--topic', 'orders')
        url = f'{broker.console_url}/api/v1/clusters/local/topics'
        topics = eventually(
            lambda: {topic['name']: topic['internal'] for topic in requests.get(url, timeout=60).json()['topics']},
            lambda topics: [name for name, is_internal in topics.items() if not is_internal] == ['orders'],
        )
    assert len(topics) > 5
