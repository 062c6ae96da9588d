"""With default settings, no record is dropped, whatever the program does with its polls and results."""

import random
import time
import uuid

import pytest
from confluent_kafka import Producer, admin
from fixtures import eventually

from compat.backup.site import Site

from .driver import SEEDS, WAIT_S
from .test_consumer import PROTOCOLS

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

HISTORY = 3  # records in each of the first two partitions that are older than the group
SETTINGS = {'max.poll.records': 5, 'fetch.max.wait.ms': 20, 'auto.commit.interval.ms': 0, 'metadata.max.age.ms': 200}
WAYS = ['ignore', 'hold', 'loop', 'loop_throw', 'index', 'index_throw']
ALL = ('loop', 1000)


def pairs(numbers):
    return set(zip(numbers[::2], numbers[1::2], strict=True))


def add_partition(site, topic):
    count = len(site.topics()[topic].partitions) + 1
    site.admin.create_partitions([admin.NewPartitions(topic, count)])[topic].result(WAIT_S)
    eventually(lambda: len(site.topics()[topic].partitions) == count)


class Group(random.Random):
    """Members that come and go, and the records that they still owe."""

    def __init__(self, seed, site, driver):
        super().__init__(seed)
        self.site, self.driver, self.topic = site, driver, uuid.uuid4().hex[:8]
        self.settings = {**SETTINGS, **PROTOCOLS[seed % 3], 'group.id': self.topic}
        self.members, self.owed, self.ends = set(), set(), [HISTORY, HISTORY]
        site.create(self.topic, 2)
        for partition in (0, 1):
            site.write(self.topic, ['old'] * HISTORY, partition=partition)
        self.toggle_member()
        assert driver(*self.members, 'committed', self.topic, 0)  # waits for the coordinator, unlike librdkafka
        driver.until(lambda: self.work(*ALL) or len(site.offsets(self.topic)) == 2)

    def finish(self, numbers):
        assert all(partition > 1 or offset >= HISTORY for partition, offset in pairs(numbers))
        self.owed -= pairs(numbers)

    def work(self, way=None, last=None):
        for member in sorted(self.members):
            reply = self.driver(member, 'work', 30, way or self.choice(WAYS), last or self.randrange(6))
            self.finish(reply.numbers[1:])

    def resume_work(self):
        self.finish(self.driver('-', 'resume_work', self.choice(['loop', 'ignore'])).numbers)

    def write(self):
        partition, count = self.randrange(len(self.ends)), self.randint(1, 12)
        self.site.write(self.topic, ['v'] * count, partition=partition)
        self.owed |= {(partition, self.ends[partition] + index) for index in range(count)}
        self.ends[partition] += count

    def grow(self):
        add_partition(self.site, self.topic)
        self.ends.append(0)

    def trim(self):
        start = self.randint(HISTORY, self.ends[0])
        self.site.trim(self.topic, start)
        self.owed -= {(0, offset) for offset in range(start)}

    def toggle_member(self):
        member = self.choice('ab')
        if member in self.members:
            self.driver(member, self.choice(['close', 'unsubscribe', 'assignment']), 30_000)
            self.driver(member, 'destroy')
        else:
            self.driver.open(member, 'consumer', self.settings)
            assert self.driver(member, 'subscribe', self.topic)
        self.members ^= {member}

    def step(self):
        weights = {self.work: 12, self.resume_work: 2, self.write: 5, self.grow: 1, self.trim: 1, self.toggle_member: 2}
        self.choices(list(weights), list(weights.values()))[0]()
        # A member could be killed at any time.
        committed = self.site.offsets(self.topic)
        assert [record for record in self.owed if record[1] < committed.get((self.topic, record[0]), 0)] == []

    def run(self):
        for _ in range(60):
            self.step()
        self.resume_work()
        if not self.members:
            self.toggle_member()
        self.driver.until(lambda: self.work(*ALL) or not self.owed)
        self.driver.finish()


@pytest.mark.parametrize('seed', [*SEEDS[:6], *(pytest.param(seed, marks=pytest.mark.long) for seed in SEEDS[6:])])
def test_group_finishes_every_record(site, start_driver, seed):
    Group(seed, site, start_driver(uses_loop=seed % 4 == 3)).run()


@pytest.mark.long
@pytest.mark.parametrize('seed', SEEDS[:6])
def test_group_finishes_every_record_on_kafka(kafka, start_driver, seed):
    driver = start_driver()
    driver.servers = kafka.bootstrap_servers
    Group(seed, Site(kafka), driver).run()


def read(driver, client, count):
    found = []
    driver.until(lambda: found.extend(driver(client, 'poll', 30).numbers) or len(found) >= 2 * count)
    return pairs(found)


def test_new_group_starts_at_the_same_ends_in_all_members(site, topic, start_driver):
    """The second member gets its partition after the first has committed, and after more records have arrived."""
    driver = start_driver()
    for partition in (0, 1):
        site.write(topic, ['old'] * HISTORY, partition=partition)
    for member in 'ab':
        driver.open(member, 'consumer', {**SETTINGS, 'group.id': topic, 'enable.auto.commit': 'false'})
    assert driver('b', 'assign', topic, 0)
    assert driver('b', 'position', topic, 0).numbers == [HISTORY]
    assert driver('b', 'end_offsets', topic, 1).numbers == [HISTORY]
    assert driver('a', 'commit', topic, 0, HISTORY)
    site.write(topic, ['v'], partition=1)
    assert driver('b', 'assign', topic, 1)
    assert read(driver, 'b', 1) == {(1, HISTORY)}


@pytest.mark.parametrize('seeks_back', [False, True])
def test_first_commit_of_a_new_group_stores_its_start_in_quiet_partitions(site, topic, start_driver, seeks_back):
    driver = start_driver()
    for partition in (0, 1):
        site.write(topic, ['old'] * HISTORY, partition=partition)
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic, 'enable.auto.commit': 'false'})
    assert driver('c', 'assign', topic, 0, 1)
    assert [driver('c', 'position', topic, partition).numbers for partition in (0, 1)] == [[HISTORY]] * 2
    if seeks_back:
        assert driver('c', 'seek', topic, 1, 0)
        assert len(read(driver, 'c', HISTORY)) == HISTORY
    assert driver('c', 'commit', topic, 0, HISTORY)
    assert site.offsets(topic) == {(topic, partition): HISTORY for partition in ([0] if seeks_back else [0, 1])}


@pytest.mark.parametrize('protocol', PROTOCOLS)
@pytest.mark.parametrize('committer', ['other member', 'transaction', 'nobody'])
def test_member_without_commits_stores_its_start_once_the_group_has_offsets(
    site, topic, start_driver, protocol, committer
):
    driver = start_driver()
    for partition in (0, 1):
        site.write(topic, ['old'] * HISTORY, partition=partition)
    driver.open('c', 'consumer', {**SETTINGS, **protocol, 'group.id': topic, 'enable.auto.commit': 'false'})
    if committer == 'other member':
        assert driver('c', 'assign', topic, 1)
    else:
        assert driver('c', 'subscribe', topic)
    driver.until(lambda: driver('c', 'poll', 30) and driver('c', 'position', topic, 1))  # fails until it is assigned
    assert driver('c', 'position', topic, 1).numbers == [HISTORY]
    if committer == 'other member':
        site.commit(topic, topic, HISTORY)
        driver.until(lambda: driver('c', 'poll', 30) and len(site.offsets(topic)) == 2)
    elif committer == 'transaction':
        assert driver('c', 'generation')  # reads the group metadata, as for send_offsets_to_transaction()
        eventually(lambda: (topic, 1) in site.offsets(topic))
    assert driver('c', 'close', 30_000)
    assert site.offsets(topic).get((topic, 1)) == (None if committer == 'nobody' else HISTORY)


def test_program_that_only_counts_records_gets_an_error_before_a_repeat(site, topic, start_driver):
    site.write(topic, ['v'] * 15, partition=0)
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic, 'auto.offset.reset': 'earliest'})
    assert driver('c', 'assign', topic, 0)
    assert driver('c', 'work', 60_000, 'count', 0).numbers == [5]
    assert 'call commit()' in driver('c', 'work', 60_000, 'count', 0).text
    assert site.offsets(topic).get((topic, 0), 0) == 0
    assert driver('c', 'work', 60_000, 'count', 0).numbers == [5]
    assert driver('c', 'commit')
    assert driver('c', 'poll', 60_000).numbers[:2] == [0, 5]
    # A program that reads records may leave a poll for later.
    assert driver('c', 'work', 60_000, 'count', 0).numbers == [5]
    assert driver('c', 'poll', 60_000).numbers[:2] == [0, 10]


@pytest.mark.parametrize(('policy', 'positions'), [({}, [4, 0]), ({'auto.offset.reset': 'latest'}, [6, 2])])
def test_start_after_retention_and_in_added_partition(site, topic, start_driver, policy, positions):
    site.write(topic, ['v'] * 6, partition=0)
    site.commit(topic, topic, 1)
    site.trim(topic, 4)
    add_partition(site, topic)
    site.write(topic, ['v'] * 2, partition=2)
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic, **policy})
    assert driver('c', 'assign', topic, 0, 2)

    def has_started():
        assert driver('c', 'work', 30, 'ignore', 0)
        return [driver('c', 'position', topic, partition).numbers[0] for partition in (0, 2)] == positions

    driver.until(has_started)


def test_assigned_consumer_commits_what_it_has_read_or_skipped(site, topic, start_driver):
    site.write(topic, ['v'] * 15, partition=0)
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic, 'auto.offset.reset': 'earliest'})
    assert driver('c', 'assign', topic, 0)
    assert driver('c', 'work', 60_000, 'ignore', 0).numbers == [5]
    assert driver('c', 'commit')
    assert driver('c', 'poll', 60_000).numbers[:2] == [0, 5]
    assert driver('c', 'work', 60_000, 'ignore', 0).numbers == [5]
    driver.finish()
    assert site.offsets(topic) == {(topic, 0): 10}


@pytest.mark.parametrize('polls_again', [False, True])
@pytest.mark.parametrize('count', [1, 3])
def test_last_record_of_a_poll_is_committed_unless_a_loop_stops_at_it(site, topic, start_driver, count, polls_again):
    site.write(topic, ['v'] * count, partition=0)
    driver = start_driver()
    finishing = ['loop', 'filter', 'index', 'span', 'counted', 'postfix', *(['front', 'reverse'] if count == 1 else [])]
    for way, stops in [('loop', True), ('filter', True), *((way, False) for way in finishing)]:
        group = f'{topic}-{way}-{stops}'
        driver.open('c', 'consumer', {**SETTINGS, 'group.id': group, 'auto.offset.reset': 'earliest'})
        assert driver('c', 'assign', topic, 0)
        assert driver('c', 'work', 60_000, way, count - 1 if stops else count).numbers[0] == count
        if polls_again:
            assert driver('c', 'work', 60_000 if stops else 30, 'ignore', 0).numbers == [int(stops)], way
        driver('c', 'destroy')
        assert site.offsets(group).get((topic, 0), 0) == count - stops, way


def test_consumer_skips_aborted_records_unlike_kafkas_tools(site, topic, start_driver):
    producer = Producer({'bootstrap.servers': site.address, 'transactional.id': topic})
    producer.init_transactions(WAIT_S)
    for end in (producer.abort_transaction, producer.commit_transaction, producer.flush):
        producer.begin_transaction()
        producer.produce(topic, 'v', partition=0)
        assert producer.flush(WAIT_S) == 0
        end(WAIT_S)
    driver = start_driver()
    for settings, offsets in [({}, {2}), ({'isolation.level': 'read_uncommitted'}, {0, 2, 4})]:
        driver.open('c', 'consumer', {**SETTINGS, 'auto.offset.reset': 'earliest', **settings})
        assert driver('c', 'assign', topic, 0)
        assert read(driver, 'c', len(offsets)) == {(0, offset) for offset in offsets}
        driver('c', 'destroy')
    # Each tool ends only when it has read the open transaction, or a record after it.
    for command in [
        'console-consumer --from-beginning --max-messages 3',
        'consumer-perf-test --num-records 3 --timeout 600000',
        f'verifiable-consumer --group-id {topic} --max-messages 3',
    ]:
        site.cluster.run(*command.split(), '--topic', topic)
    producer.abort_transaction(WAIT_S)


def test_held_records_are_not_returned_twice(site, topic, start_driver):
    site.write(topic, ['v'] * 15, partition=0)
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic, 'auto.offset.reset': 'earliest'})
    assert driver('c', 'subscribe', topic)
    for _ in range(2):
        assert driver('c', 'work', 60_000, 'hold', 0).numbers == [5]
    assert driver('-', 'resume_work', 'loop').numbers[1::2] == list(range(10))
    assert driver('c', 'poll', 60_000).numbers[1::2] == list(range(10, 15))


@pytest.mark.parametrize('commits', [False, True])
@pytest.mark.parametrize(('way', 'first'), [('ignore', 0), ('loop_throw', 0), ('loop', 2)])
def test_share_consumer_releases_unfinished_records(site, topic, start_driver, way, first, commits):
    site.cluster.run('configs', '--alter', '--group', topic, '--add-config', 'share.auto.offset.reset=earliest')
    site.write(topic, ['v'] * 5, partition=0)
    driver = start_driver()
    driver.open('s', 'share_consumer', {'group.id': topic, 'fetch.max.wait.ms': 20})
    assert driver('s', 'subscribe', topic)
    count = driver('s', 'work', 60_000, way, 2).numbers[0]
    assert count == 5
    if commits:  # which accepts the record that the loop has stopped at
        assert driver('s', 'commit_sync', 60_000)
        first += way == 'loop'
    assert read(driver, 's', count - first) == {(0, offset) for offset in range(first, count)}


def test_share_consumer_releases_the_last_record_if_a_loop_stops_at_it(site, topic, start_driver):
    site.cluster.run('configs', '--alter', '--group', topic, '--add-config', 'share.auto.offset.reset=earliest')
    site.write(topic, ['v'], partition=0)
    driver = start_driver()
    driver.open('s', 'share_consumer', {'group.id': topic, 'fetch.max.wait.ms': 20})
    assert driver('s', 'subscribe', topic)
    assert driver('s', 'work', 60_000, 'loop', 0).numbers == [1]
    assert read(driver, 's', 1) == {(0, 0)}


@pytest.mark.parametrize('call', [['flush'], ['close', 30_000]])
@pytest.mark.parametrize(
    ('send', 'size', 'is_reported'),
    [
        ('~send_and_wait', 7000, True),
        ('~send_and_wait', 2_000_000, True),
        ('send_without_callback', 7000, True),
        ('send_and_wait', 7000, False),
        ('send_with_callback', 7000, False),
        ('send', 7000, False),
    ],
)
def test_failure_that_the_program_has_not_received_is_reported(topic, start_driver, call, send, size, is_reported):
    driver = start_driver()
    driver.open('p', 'producer', {})
    driver('p', send, topic, 0, 1, size)
    driver.until(lambda: driver('p', 'metric', 'record-error-total').numbers == [1])
    assert ('1 of the records' in driver('p', *call).text) == is_reported
    assert driver('p', 'flush') or call != ['flush']


def test_librdkafka_settings_need_a_partitioner_for_keys(topic, start_driver):
    driver = start_driver()
    driver.open('p', 'producer', {'queue.buffering.max.ms': 0})
    assert 'partitioner=consistent_random' in driver('p', 'send_and_wait', topic, 'any', 'key', 1).text
    assert driver('p', 'send_and_wait', topic, 'any', 'null', 1)
    assert driver('p', 'send_and_wait', topic, 0, 'key', 1)
    driver.open('named', 'producer', {'queue.buffering.max.ms': 0, 'partitioner': 'murmur2_random'})
    assert driver('named', 'send_and_wait', topic, 'any', 'key', 1)


def test_message_timeout_applies_before_the_first_contact(sandbox, start_driver):
    driver = start_driver()
    driver.open(
        'p', 'producer', {'bootstrap.servers': f'127.0.0.1:{sandbox.reserve_port()}', 'message.timeout.ms': 300}
    )
    start = time.monotonic()
    assert driver('p', 'send_and_wait', 'orders', 'any', 'null', 1).code == 'REQUEST_TIMED_OUT'
    assert time.monotonic() - start < 50  # max.block.ms is 60 s
