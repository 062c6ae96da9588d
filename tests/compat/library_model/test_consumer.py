"""Generated calls of a consumer: each has its effect or an error, and no commit passes an unprocessed record."""

import random

import pytest

from .driver import SEEDS
from .test_producer import frozen

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

END = 40
SETTINGS = {
    'auto.offset.reset': 'earliest',
    'max.poll.records': 4,
    'fetch.max.wait.ms': 20,
    'auto.commit.interval.ms': 3_600_000,
}
PROTOCOLS = [
    {'partition.assignment.strategy': 'range', 'heartbeat.interval.ms': 50},
    {'partition.assignment.strategy': 'cooperative-sticky', 'heartbeat.interval.ms': 50},
    {'group.protocol': 'consumer'},
]
GROUP_ERRORS = ('REBALANCE_IN_PROGRESS', 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION')


@pytest.fixture(autouse=True)
def records(site, topic):
    for partition in (0, 1):
        site.write(topic, ['v'] * END, partition=partition)


class Model(random.Random):
    def __init__(self, seed, site, topic, driver):
        super().__init__(seed)
        self.site, self.topic, self.driver = site, topic, driver
        self.settings = {**SETTINGS, **PROTOCOLS[seed % 3], 'group.id': topic}
        self.is_classic = seed % 3 < 2
        self.commits = self.choice(['automatic', 'automatic', 'manual', 'stored'])
        self.has_peer = False
        self.open()

    def open(self):
        own = {'enable.auto.commit': self.commits == 'automatic', 'enable.auto.offset.store': self.commits != 'stored'}
        self.driver.open('c', 'consumer', {**self.settings, **{key: str(value).lower() for key, value in own.items()}})
        self.is_closed = self.is_subscribed = False
        self.positions = {}  # of the assigned partitions; None: at the committed offset
        self.paused, self.stored = set(), {}
        self.unprocessed = {}  # where an interrupted poll began
        self.unread = {}  # where the program stopped within a poll; only the final commit stops there

    def call(self, *words):
        reply = self.driver('c', *words)
        for client, event, partitions in self.driver.rebalances:
            if client == 'c' and self.is_subscribed:
                owned = self.positions.keys()
                self.own(owned | partitions if event == 'assigned' else owned - partitions)
        self.driver.rebalances.clear()
        return reply

    def own(self, partitions):
        self.positions = {one: self.positions.get(one) for one in partitions}
        self.paused &= set(partitions)
        for by_partition in (self.stored, self.unprocessed, self.unread):
            for one in by_partition.keys() - partitions:
                del by_partition[one]

    def committed(self, partition):
        return self.site.offsets(self.topic).get((self.topic, partition))

    def position_of(self, partition):
        if self.positions[partition] is None:
            self.positions[partition] = self.committed(partition) or 0
        return self.positions[partition]

    def expect(self, succeeds, name, *arguments):
        """An error is returned, or logged if the Future is dropped."""
        succeeds = bool(succeeds) and not self.is_closed
        if self.random() < 0.5:
            assert bool(self.call(name, *arguments)) == succeeds
            return
        self.driver.log.clear()
        self.call(f'~{name}', *arguments)
        if not succeeds:
            self.driver.until(lambda: any(line.startswith(f'{name}() failed') for line in self.driver.log))

    def some_partitions(self):
        return self.sample([0, 1], self.choice([0, 1, 1, 2]))

    def subscribe(self):
        name = self.choice(['subscribe', 'subscribe_if', 'subscribe_pattern'])
        succeeds = not self.is_closed and not (name == 'subscribe_pattern' and self.is_classic)
        assert bool(self.call(name, self.topic)) == succeeds
        self.is_subscribed |= succeeds

    def assign(self):
        partitions = self.some_partitions()
        self.expect(True, 'assign', self.topic, *partitions)
        self.is_subscribed = False
        self.own([] if self.is_closed else partitions)

    def move(self, partitions, offset):
        for one in self.positions.keys() & partitions:
            self.positions[one] = offset
            self.unprocessed.pop(one, None)
            self.unread.pop(one, None)

    def seek(self):
        partition, offset = self.randrange(2), self.randrange(-3, END)
        self.expect(partition in self.positions and offset >= 0, 'seek', self.topic, partition, offset)
        self.move([partition] if offset >= 0 else [], offset)

    def seek_to_edge(self):
        named, (name, offset) = self.some_partitions(), self.choice([('seek_to_beginning', 0), ('seek_to_end', END)])
        self.expect(self.positions and self.positions.keys() >= set(named), name, self.topic, *named)
        self.move(named or list(self.positions), offset)

    def rewind(self):
        self.expect(True, 'rewind')
        self.move([0, 1], None)

    def pause_or_resume(self):
        named, name = set(self.some_partitions()), self.choice(['pause', 'resume', 'resume'])
        self.expect(self.positions.keys() >= named, name, self.topic, *named)
        self.paused = (self.paused | named if name == 'pause' else self.paused - named) & self.positions.keys()

    def poll(self, name='poll', way='', last=0):
        if self.has_peer:
            assert self.driver('peer', 'poll', 0)
        self.positions |= self.unprocessed
        self.unprocessed, self.unread = {}, {}
        reply = self.call(name, 30, way, last)
        assert bool(reply) != self.is_closed
        numbers = reply.numbers if reply else []
        count = len(numbers) // 2
        for index, (partition, offset) in enumerate(zip(numbers[::2], numbers[1::2], strict=True)):
            assert partition not in self.paused
            assert offset == self.position_of(partition)
            self.positions[partition] += 1
            if name == 'poll_and_throw' or (way == 'loop_throw' and last < count):
                self.unprocessed.setdefault(partition, offset)
            elif way and last <= index and (last < count - 1 or way == 'loop'):
                self.unread.setdefault(partition, offset)
        return numbers

    def read(self, *call):
        """Polls until records arrive, if any are due."""

        def is_done():
            has_records = self.poll(*call)
            if self.is_subscribed and len(self.positions) != (1 if self.has_peer else 2):
                return False
            return has_records or all(one in self.paused or self.position_of(one) == END for one in self.positions)

        self.driver.until(is_done)

    def fail_in_poll(self):
        way = self.choice(['', 'loop', 'loop_throw', 'index', 'index_throw'])
        self.read('poll_and_stop' if way else 'poll_and_throw', way, self.randrange(5))
        self.choice([self.seek, self.commit_offset, self.commit, self.query])()
        self.choice([self.leave, self.read])()

    def wakeup(self):
        self.call('wakeup')

    def rebalance(self):
        self.expect(self.is_subscribed and self.is_classic, 'enforce_rebalance')

    def toggle_peer(self):
        if self.has_peer:
            assert self.driver('peer', 'close', 30_000)
            self.driver('peer', 'destroy')
        else:
            self.driver.open('peer', 'consumer', {**self.settings, 'enable.auto.commit': 'false'})
            assert self.driver('peer', 'subscribe', self.topic)
        self.has_peer = not self.has_peer

    def resolve_positions(self):
        # A request to the coordinator would wait behind a join, which waits for the peer's next poll.
        if self.has_peer and self.is_subscribed and self.is_classic:
            self.toggle_peer()
        for one in (0, 1):
            reply = self.call('position', self.topic, one)
            if one in self.positions:
                assert reply.numbers == [self.unprocessed.get(one, self.position_of(one))]
            else:
                assert not reply

    def query(self):
        self.resolve_positions()
        one = self.randrange(2)
        committed = self.committed(one)
        expected = {'beginning_offsets': [0], 'end_offsets': [END], 'offsets_for_times': [0], 'partitions_for': [0, 1]}
        if self.commits != 'automatic':
            expected['committed'] = [-1 if committed is None else committed]
        for name, numbers in expected.items():
            reply = self.call(name, self.topic, one)
            assert not reply if self.is_closed else reply.numbers == numbers
        if not self.is_closed:
            assert self.call('assignment').numbers == sorted(self.positions)
            assert self.call('paused').numbers == sorted(self.paused)
            assert self.call('metric', 'assigned-partitions').numbers == [len(self.positions)]
            assert self.call('lag', self.topic, one).numbers[0] in (-1, END - self.positions.get(one, END + 1))
            assert self.is_subscribed or self.call('generation').numbers == [-1]

    def store(self):
        partition, offset = self.randrange(2), self.randrange(END)
        succeeds = self.commits == 'stored' and partition in self.positions
        self.call('resume', self.topic)  # waits for dropped calls
        assert bool(self.call('store_offsets', self.topic, partition, offset)) == succeeds
        if succeeds:
            self.stored[partition] = offset

    def check_commit(self, reply, offsets):
        if self.is_closed:
            assert not reply
        elif reply:
            assert {one: self.committed(one) for one in offsets} == offsets
            self.stored = {one: offset for one, offset in self.stored.items() if offset > offsets.get(one, -1)}
        else:
            assert reply.code in GROUP_ERRORS
            assert self.is_subscribed or self.has_peer

    def commit(self):
        self.resolve_positions()
        self.check_commit(
            self.call('commit'), self.stored if self.commits == 'stored' else self.positions | self.unprocessed
        )
        self.unread = {}

    def commit_offset(self):
        self.resolve_positions()
        partition, offset = self.randrange(2), self.randrange(END)
        self.check_commit(self.call('commit', self.topic, partition, offset), {partition: offset})
        for remainder in (self.unprocessed, self.unread):
            if partition in remainder:
                remainder[partition] = min(offset, self.positions[partition])

    def leave(self):
        if self.is_closed:
            assert not self.call('unsubscribe')
            self.call('destroy')
            self.open()
            return
        self.resolve_positions()
        expected = {one: self.committed(one) for one in (0, 1)}
        if self.commits == 'automatic':
            expected = self.positions | self.unprocessed | self.unread
        name = self.choice(['unsubscribe', 'close'])
        reply = self.call(name, 30_000)
        self.stored = {}
        self.check_commit(reply, expected)
        self.is_closed, self.is_subscribed = name == 'close', False
        self.own([])

    def step(self):
        weights = {
            self.subscribe: 2,
            self.assign: 2,
            self.seek: 3,
            self.seek_to_edge: 2,
            self.rewind: 1,
            self.pause_or_resume: 3,
            self.poll: 4,
            self.read: 5,
            self.fail_in_poll: 3,
            self.wakeup: 1,
            self.rebalance: 1,
            self.toggle_peer: 1,
            self.query: 1,
            self.store: 2,
            self.commit: 2,
            self.commit_offset: 1,
            self.leave: 8 if self.is_closed else 1,
        }
        self.choices(list(weights), list(weights.values()))[0]()


@pytest.mark.parametrize('seed', SEEDS)
def test_generated_calls(site, topic, start_driver, seed):
    model = Model(seed, site, topic, start_driver(uses_loop=seed % 4 == 3))
    for _ in range(80):
        model.step()
    model.driver.finish()


@pytest.fixture(params=PROTOCOLS)
def member(request, topic, start_driver):
    """A driver whose consumer has read four records of one partition."""
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, **request.param, 'group.id': topic})
    assert driver('c', 'subscribe', topic)
    assert len(driver('c', 'poll', 60_000).numbers) == 8
    return driver


@pytest.mark.parametrize(
    'calls', [['poll_and_throw 60000'], ['poll_and_throw 60000 ahead'], ['poll 60000', 'close_in_handler']]
)
def test_interrupted_poll_is_not_committed(site, topic, member, calls):
    for call in calls:
        assert member('c', call)
    member.finish()
    assert sum(site.offsets(topic).values()) == 4


@pytest.mark.parametrize(
    ('way', 'last', 'committed'),
    [
        ('loop_throw', 1, 0),
        ('loop_throw', 3, 0),
        ('index_throw', 1, 1),
        ('loop', 0, 0),
        ('loop', 2, 2),
        ('loop', 3, 3),
        ('loop', 4, 4),
        ('index', 3, 4),
        ('span', 3, 4),
    ],
)
def test_destructor_does_not_commit_unread_records(site, topic, start_driver, way, last, committed):
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic})
    assert driver('c', 'subscribe', topic)
    assert driver('c', 'poll_and_stop', 60_000, way, last).numbers
    driver.finish()
    assert sum(site.offsets(topic).values()) == committed
    assert any('read again' in line for line in driver.log) == (committed < 4)


def test_close_reports_a_failed_commit(site, member):
    with frozen(site):
        assert 'final commit' in member('c', 'close', 200).text


def test_calls_follow_an_unsubscribe_that_is_not_awaited(site, topic, member):
    with frozen(site):
        for call in (['~unsubscribe'], ['~assign', topic, 1], ['~seek', topic, 1, 30]):
            member('c', *call)
    assert member('c', 'poll', 60_000).numbers[:2] == [1, 30]


def test_exception_in_the_listener_fails_the_poll(topic, start_driver):
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, 'group.id': topic})
    assert driver('c', 'subscribe_and_throw', topic)
    assert 'no offset' in driver('c', 'poll', 60_000).text


@pytest.mark.parametrize('protocol', PROTOCOLS)
def test_listener_commits_during_close(site, topic, start_driver, protocol):
    driver = start_driver()
    driver.open('c', 'consumer', {**SETTINGS, **protocol, 'group.id': topic, 'enable.auto.commit': 'false'})
    assert driver('c', 'subscribe_and_commit', topic)
    assert driver('c', 'poll', 60_000).numbers
    assert driver('c', 'close', 30_000)
    assert sum(site.offsets(topic).values()) == 4
