"""The verdicts of the console and `dohle status`, compared with the records that are not processed yet."""

import contextlib
import json
import os
import random
import threading
import time

import dohle
import pytest
import requests
from confluent_kafka import Consumer, Producer, TopicPartition
from fixtures import WAIT_S, eventually, eventually_equal
from fixtures.terminal import Terminal

pytestmark = pytest.mark.shards(1)

SEED = int(os.environ.get('DOHLE_SEED', '1'))
HOUR_MS = 3_600_000
LIMIT_MS = HOUR_MS
BATCH_LIMIT_MS = 10 * HOUR_MS
# None is close to a limit, so the duration of the test does not matter.
AGES_MS = [0, 0, 3 * HOUR_MS, 3 * HOUR_MS, 48 * HOUR_MS, -5 * HOUR_MS]
PARTITIONS = 2
ROUNDS = 6
GROUPS = 5  # a problem names no more
GOOD = (set(), set())


def now_ms():
    return int(time.time() * 1000)


class Site:
    """A cluster with a console and a terminal."""

    def __init__(self, cluster, directory):
        self.cluster = cluster
        self.config = cluster.client_config() | {'log_level': 0}
        timeouts = {'request.timeout.ms': 60_000, 'default.api.timeout.ms': 60_000}
        self.console = cluster.start_console({'refresh.interval.ms': 500, 'lag.warning.ms': LIMIT_MS} | timeouts)
        self.terminal = Terminal(directory)
        connect = f'--connect {cluster.connect_url}' if cluster.workers else ''
        self.terminal.run(f'dohle profile add test --bootstrap-server {cluster.bootstrap_servers} {connect}')

    def call(self, method, path, body=None):
        return requests.request(method, f'{self.console.url}/api/v1/clusters/local{path}', json=body, timeout=WAIT_S)

    def overview(self):
        """From a sample that was begun after this call."""
        sampled_ms = now_ms()
        for _ in range(2):
            page = eventually(
                lambda: self.call('GET', '/overview').json(), lambda page, ms=sampled_ms: page.get('time', 0) > ms
            )
            sampled_ms = page['time']
        return page

    def status(self, wait='0s'):
        done = self.terminal.attempt(f'dohle status --json --lag-warning {LIMIT_MS}ms --wait {wait}')
        page = json.loads(done.stdout)
        assert done.returncode == (2 if page['problems'] else 3 if page['gaps'] else 0)
        return page

    def expect(self, summarize, expected):
        """Both verdicts must become `expected`, and may not be good meanwhile unless that is expected."""

        def observe(read):
            page = read()
            assert expected == GOOD or findings(page) != GOOD, f'All is well, but the truth is {expected}'
            return summarize(page)

        eventually_equal(lambda: observe(self.overview), expected)
        eventually_equal(lambda: observe(lambda: self.status('5s' if expected == GOOD else '0s')), expected)

    def restart(self):
        for process in (self.console, *self.cluster.nodes):
            process.stop()
        for node in self.cluster.nodes:
            node.start(wait=False)
        self.cluster.wait_until_ready()
        self.console.start()


def problems(page):
    return [each for each in page['problems'] if each['kind'] != 'disk_almost_full']  # that may really be so


def findings(page):
    """The names in problems, and what is unknown."""
    unknown = [gap['message'].split(', ') if gap['part'] == 'group_lag' else [gap['part']] for gap in page['gaps']]
    names = {name for each in problems(page) for name in each['names'] or [each['kind']]}
    return names, {name for each in unknown for name in each}


def kinds(page):
    return {(each['kind'], each['cause']) for each in problems(page)}


class Group:
    """A group with its own topic. The records, offsets, members and mark are random."""

    def __init__(self, site, number, rng):
        self.site, self.rng, self.topic = site, rng, f'topic-{number}'
        self.is_tool = rng.random() < 0.1
        self.id = f'console-consumer-{number}' if self.is_tool else f'group-{number}'
        self.limit_ms, self.is_retired = LIMIT_MS, False
        self.partitions = [TopicPartition(self.topic, index) for index in range(PARTITIONS)]
        site.cluster.run('topics', '--create', '--topic', self.topic, '--partitions', PARTITIONS)
        self.member = None

    def client(self, **settings):
        return contextlib.closing(
            Consumer(self.site.config | {'group.id': self.id, 'enable.auto.commit': False} | settings)
        )

    def write(self, plain, transactional):
        """Returns the offsets at which a consumer could have stopped, for each partition."""
        stops = [[0] for _ in range(PARTITIONS)]
        for index in self.rng.choices(range(PARTITIONS), k=5):
            kind = self.rng.choice(['plain', 'plain', 'committed', 'aborted'])
            producer = plain if kind == 'plain' else transactional
            if kind != 'plain':
                producer.begin_transaction()
            offsets = []
            for _ in range(self.rng.randint(1, 3)):
                producer.produce(
                    self.topic,
                    'x',
                    partition=index,
                    timestamp=now_ms() - self.rng.choice(AGES_MS),
                    on_delivery=lambda _, record, offsets=offsets: offsets.append(record.offset() + 1),
                )
            assert producer.flush(WAIT_S) == 0
            if kind == 'aborted':
                producer.abort_transaction(WAIT_S)
                continue
            if kind == 'committed':
                producer.commit_transaction(WAIT_S)
            stops[index] += offsets
        return stops

    def members(self):
        return self.site.call('GET', f'/groups/{self.id}').json().get('group', {}).get('members')

    def commit(self, offsets):
        with self.client() as client:
            positions = [TopicPartition(self.topic, index, offset) for index, offset in offsets.items()]
            client.commit(offsets=positions, asynchronous=False)

    def mark(self, mark):
        if self.rng.random() < 0.5:
            limit = f'--max-lag {BATCH_LIMIT_MS}ms' if mark == 'batch' else ''
            self.site.terminal.run(f'dohle groups mark {self.id} --as {mark} {limit}')
        else:
            limit = {'maxLagMs': BATCH_LIMIT_MS} if mark == 'batch' else {}
            response = self.site.call('PUT', f'/groups/{self.id}/mark', {'mark': mark} | limit)
            assert response.ok, response.text
        self.limit_ms, self.is_retired = BATCH_LIMIT_MS if mark == 'batch' else LIMIT_MS, mark == 'retired'

    def set_up(self, plain, transactional):
        self.stops = self.write(plain, transactional)
        offsets = {
            index: self.rng.choice([stops[-1], self.rng.choice(stops)]) for index, stops in enumerate(self.stops)
        }
        if self.rng.random() < 0.3:
            del offsets[self.rng.randrange(PARTITIONS)]
        self.commit(offsets)
        for mark in self.rng.choices(['batch', 'retired', 'none'], k=self.rng.choice([0, 1, 1, 2])):
            self.mark(mark)
        event = self.rng.choice(['none', 'none', 'runs again', 'stuck member', 'deletion'])
        if event == 'runs again' and any(offsets.values()):
            self.commit(dict.fromkeys(offsets, 0))
            self.is_retired = False
        if event == 'stuck member':
            self.member = self.site.cluster.spawn(
                'console-consumer',
                '--topic',
                self.topic,
                '--group',
                self.id,
                '--command-property',
                'enable.auto.commit=false',
            )
            eventually(self.members)
        if event == 'deletion' and self.stops[0][-1] >= 2 and offsets.get(0, 0) == 0:
            body = {'partitions': [{'topic': self.topic, 'partition': 0, 'offset': self.stops[0][-1]}], 'version': 1}
            file = self.site.cluster.properties_file({})
            file.write_text(json.dumps(body))
            self.site.cluster.run('delete-records', '--offset-json-file', file)

    def truth(self):
        """'reported', 'unknown' or 'well', from what a consumer that starts at the group's offsets receives."""
        if self.is_tool or (self.is_retired and not self.member):
            return 'well'
        first_ages_ms, ended = {}, set()
        with self.client(**{'enable.partition.eof': True, 'fetch.wait.max.ms': 10}) as client:
            positions = client.committed(self.partitions, WAIT_S)
            for position in positions:
                start, _ = client.get_watermark_offsets(position, WAIT_S)
                if 0 <= position.offset < start:
                    return 'reported'
                position.offset = max(position.offset, start)
            client.assign(positions)
            while len(ended) < PARTITIONS:
                record = client.poll(WAIT_S)
                if record.error():
                    ended.add(record.partition())
                else:
                    first_ages_ms.setdefault(record.partition(), now_ms() - record.timestamp()[1])
        ages_ms = first_ages_ms.values()
        return (
            'reported'
            if max(ages_ms, default=0) > self.limit_ms
            else 'unknown'
            if min(ages_ms, default=0) < 0
            else 'well'
        )

    def repair(self):
        if self.member:
            self.member.stop()
            self.member = None
            eventually_equal(self.members, 0)
        if self.rng.random() < 0.3:
            self.mark('retired')
        else:
            self.commit({index: stops[-1] for index, stops in enumerate(self.stops)})


def test_verdict_agrees_with_the_age_of_unprocessed_records(tmp_path):
    rng = random.Random(SEED)
    settings = {'log.message.timestamp.after.max.ms': 24 * HOUR_MS}
    with dohle.Cluster(brokers=2, shards=1, settings=settings) as cluster:
        site = Site(cluster, tmp_path)
        plain, transactional = Producer(site.config), Producer(site.config | {'transactional.id': 'writer'})
        transactional.init_transactions(WAIT_S)
        for number in range(ROUNDS):
            groups = [Group(site, number * GROUPS + index, rng) for index in range(GROUPS)]
            for producer in (plain, transactional):
                producer.list_topics(timeout=WAIT_S)
            for group in groups:
                group.set_up(plain, transactional)
            truths = {group.id: group.truth() for group in groups}
            print(truths)
            expected = tuple({id for id in truths if truths[id] == truth} for truth in ('reported', 'unknown'))

            def of_groups(page):  # a group that has lost records may also have some of unknown age
                names, unknown = findings(page)
                return names, unknown - names

            site.expect(of_groups, expected)
            if number == ROUNDS - 1:
                site.restart()
                site.expect(of_groups, expected)
            for group in groups:
                group.repair()
            site.expect(findings, GOOD)


def write_old_record(site, topic, value='{}', partition=0):
    producer = Producer(site.config)
    producer.produce(topic, value, partition=partition, timestamp=now_ms() - 3 * HOUR_MS)
    assert producer.flush(WAIT_S) == 0


def test_lag_of_share_groups_and_of_partitions_without_a_commit(tmp_path):
    with dohle.Broker(shards=1) as broker:
        site = Site(broker, tmp_path)
        broker.run('topics', '--create', '--topic', 'jobs', '--partitions', 2)
        write_old_record(site, 'jobs', partition=1)
        broker.run(
            'share-groups', '--reset-offsets', '--to-earliest', '--execute', '--group', 'pool', '--topic', 'jobs'
        )
        broker.run(
            'consumer-groups', '--reset-offsets', '--to-earliest', '--execute', '--group', 'half', '--topic', 'jobs:0'
        )
        site.expect(findings, ({'pool', 'half'}, set()))
        page = site.call('GET', '/groups/half').json()
        assert [(row['committed'], row['lag']) for row in page['offsets']] == [('0', '0'), (None, '1')]
        assert (page['group']['lag'], page['group']['lagMs'] // HOUR_MS) == ('1', 3)
        shown = site.terminal.json('dohle groups show half')['offsets']
        assert [(row['offset'], row['lag']) for row in shown] == [(0, 0), (None, 1)]

        assert 'no such group' in site.terminal.failure('dohle groups mark other --as batch')
        assert 'batch, retired or none' in site.terminal.failure('dohle groups mark half --as nightly')
        site.terminal.run('dohle groups mark half --as batch')
        broker.run('console-share-consumer', '--group', 'pool', '--topic', 'jobs', '--max-messages', 1)
        site.expect(findings, GOOD)
        eventually_equal(lambda: site.status()['marked_groups'], [{'group': 'half', 'mark': 'batch'}])
        topics = site.call('GET', '/topics').json()['topics']
        assert [topic['internal'] for topic in topics if topic['name'] == '__dohle_group_marks'] == [True]
        deletion = site.call('POST', '/groups/half/offsets/delete', {'topic': 'jobs'}).json()
        assert [value['name'] for value in deletion['preview']['changes'][0]['values']] == ['jobs-0']


def test_status_reports_an_outage_without_waiting_for_the_lag(tmp_path):
    with dohle.Cluster(brokers=2, controllers=1, shards=1) as cluster:
        coordinator, broker = cluster.nodes[:2]
        cluster.run('topics', '--create', '--topic', '__consumer_offsets', '--replica-assignment', coordinator.id)
        site = Site(cluster, tmp_path)
        cluster.run('topics', '--create', '--topic', 'jobs', '--replica-assignment', broker.id)
        write_old_record(site, 'jobs')
        cluster.run(
            'consumer-groups', '--reset-offsets', '--to-earliest', '--execute', '--group', 'g', '--topic', 'jobs'
        )
        broker.stop()
        eventually(lambda: 'group_lag' in [gap['part'] for gap in site.status()['gaps']])
        assert 'offline_partitions' in dict(kinds(site.status(wait='1h')))


def test_share_group_is_judged_by_its_unacknowledged_records_and_dead_letters(tmp_path):
    with dohle.Cluster(brokers=1, shards=1) as cluster:
        site = Site(cluster, tmp_path)

        def consume(*options):
            cluster.run('console-share-consumer', '--topic', 'jobs', '--group', 'work', '--max-messages', 1, *options)

        cluster.run('topics', '--create', '--topic', 'jobs', '--partitions', 1)
        cluster.run('topics', '--create', '--topic', 'dlq.work', '--config', 'errors.deadletterqueue.group.enable=true')
        settings = 'errors.deadletterqueue.topic.name=dlq.work,share.auto.offset.reset=earliest'
        cluster.run('configs', '--alter', '--group', 'work', '--add-config', settings)
        write_old_record(site, 'jobs')
        consume()
        producer = Producer(site.config)
        producer.produce('jobs', 'new')
        assert producer.flush(WAIT_S) == 0
        site.expect(findings, GOOD)
        consume('--reject')
        eventually_equal(lambda: kinds(site.overview()), {('share_dead_letters', None)})
        write_old_record(site, 'jobs')
        site.expect(kinds, {('share_dead_letters', None), ('stopped_groups', None)})


@contextlib.contextmanager
def busy_application(site):
    """Writes records with an event time of yesterday, and reads them in a group that always has some lag."""
    site.cluster.run('topics', '--create', '--topic', 'events', '--partitions', 1)
    producer, is_over = Producer(site.config), threading.Event()
    settings = {'group.id': 'busy', 'auto.offset.reset': 'earliest', 'auto.commit.interval.ms': 500}

    def work():
        with contextlib.closing(Consumer(site.config | settings)) as consumer:
            consumer.subscribe(['events'])
            while not is_over.is_set():
                producer.produce('events', 'x', timestamp=now_ms() - 24 * HOUR_MS)
                consumer.consume(1000, 0.05)

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def test_busy_cluster_is_well_until_a_sink_is_paused_skips_records_or_restarts(tmp_path):
    with dohle.Cluster(brokers=1, shards=1) as cluster:
        worker = cluster.start_connect({'plugin.path': 'connect-file', 'value.converter.schemas.enable': 'false'})
        site = Site(cluster, tmp_path)

        def connect(method, path, body=None):
            eventually(
                lambda: requests.request(method, f'{worker.url}/connectors/{path}', json=body, timeout=WAIT_S).ok
            )

        def task_state(name):
            status = requests.get(f'{worker.url}/connectors/{name}/status', timeout=WAIT_S).json()
            return ''.join(task['state'] for task in status.get('tasks', []))

        cluster.run('topics', '--create', '--topic', 'orders', '--partitions', 1)
        write_old_record(site, 'orders')
        sink = {'connector.class': 'FileStreamSink', 'topics': 'orders', 'file': str(tmp_path / 'orders.txt')}
        letters = {'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'letters'}
        connect('PUT', 'sink/config', sink | letters | {'errors.deadletterqueue.topic.replication.factor': '1'})
        with busy_application(site):
            eventually(lambda: site.call('GET', '/groups/busy').json().get('offsets'))
            site.expect(findings, GOOD)
            assert site.call('PUT', '/groups/busy/mark', {'mark': 'retired'}).status_code == 409
        site.terminal.run('dohle groups delete busy --yes')

        connect('PUT', 'sink/pause')
        eventually_equal(lambda: task_state('sink'), 'PAUSED')
        site.expect(findings, GOOD)
        write_old_record(site, 'orders', 'not JSON')
        site.expect(kinds, {('paused_connectors', None), ('stopped_groups', 'paused_connectors')})

        connect('PUT', 'sink/resume')
        eventually_equal(lambda: kinds(site.overview()), {('dead_letters', None)})
        worker.stop()
        worker.start()
        site.expect(kinds, {('dead_letters', None)})
        connect('DELETE', 'sink')

        # The directory of its file is missing at first, so it restarts until it is there.
        connect(
            'PUT',
            'loop/config',
            sink
            | {'file': str(tmp_path / 'late/out.txt'), 'topics': 'events'}
            | {
                'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
                'task.restart.delay.max.ms': '1000',
                'task.restart.max': '10000',
            },
        )
        eventually(lambda: task_state('loop') in ('FAILED', 'RESTARTING'))
        for _ in range(3):
            site.expect(lambda page: ('failed_connectors', None) in kinds(page), True)
        (tmp_path / 'late').mkdir()
        site.expect(kinds, {('restarted_connectors', None)})
