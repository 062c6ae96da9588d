"""Generated migrations: the same applications run before and after the switch. DOHLE_SEED is the first seed.

A seed draws the defaults of both clusters, the ACLs and the quotas. Odd seeds keep their offsets. The test fixes only what the mirror reports.
"""

import collections
import contextlib
import itertools
import os
import random
import re
import socket
import subprocess
import time
import urllib.request

import dohle
import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition, admin
from fixtures import JAVA, ROOT, WAIT_S, eventually, jars
from fixtures.kafka import ONE_REPLICA, QUICK_GROUPS
from fixtures.migration import fix_differences

pytestmark = pytest.mark.builds('dohle_streams_library')

SEED = int(os.environ.get('DOHLE_SEED', '1'))
HOUR_MS = 3_600_000
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
ORDERS, CLICKS, STOCK, STATE, INPUT, OUTPUT = (
    'shop.orders',
    'shop.clicks',
    'shop.stock',
    '__shop_state',
    'streams-plaintext-input',
    'streams-wordcount-output',
)
# For each broker setting: the topic's name for it, and the values to draw from.
DEFAULTS = {
    'message.max.bytes': ('max.message.bytes', [500_000, 3_000_000]),
    'log.retention.ms': ('retention.ms', [-1, 3_600_000]),
    'log.cleanup.policy': ('cleanup.policy', ['delete', 'compact']),
    'log.message.timestamp.type': ('message.timestamp.type', ['CreateTime', 'LogAppendTime']),
    'log.message.timestamp.before.max.ms': ('message.timestamp.before.max.ms', [86_400_000, 2**63 - 1]),
    'log.cleaner.delete.retention.ms': ('delete.retention.ms', [600_000, 86_400_000]),
    'compression.type': ('compression.type', ['producer', 'gzip']),
}


class Node:
    """Dohle, or a release of Kafka. The test is a super user on one listener, and the applications log in on another."""

    def __init__(self, sandbox, name, choices, release=None, settings=None):
        self.address, self.secure, controller = (f'127.0.0.1:{sandbox.reserve_port()}' for _ in range(3))
        self.defaults = {key: choices.choice(values) for key, (_, values) in DEFAULTS.items()}
        self.sandbox, self.name = sandbox, name
        file = sandbox.directory / f'{name}.properties'
        file.write_text(
            ''.join(
                f'{key}={value}\n'
                for key, value in {
                    'process.roles': 'broker,controller',
                    'node.id': 1,
                    'controller.listener.names': 'CONTROLLER',
                    'controller.quorum.voters': f'1@{controller}',
                    'listeners': f'PLAINTEXT://{self.address},SECURE://{self.secure},CONTROLLER://{controller}',
                    'log.dirs': sandbox.directory / name,
                    'shards': 1,
                    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_PLAINTEXT',
                    'sasl.enabled.mechanisms': 'PLAIN',
                    'listener.name.secure.plain.sasl.jaas.config': f'{PLAIN} user_app="pw" user_former="pw";',
                    'super.users': 'User:ANONYMOUS',
                    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
                    'auto.create.topics.enable': 'false',
                    'log.retention.check.interval.ms': 500,
                    'log.initial.task.delay.ms': 0,
                    'log.cleaner.backoff.ms': 500,
                    'group.initial.rebalance.delay.ms': 0,
                    **ONE_REPLICA,
                    **({} if release else QUICK_GROUPS),
                    **self.defaults,
                    **(settings or {}),
                }.items()
            )
        )
        java = [*JAVA, '-Xmx400m', '-cp', jars(release) / '*'] if release else None
        storage, server = (
            ([*java, 'kafka.tools.StorageTool'], [*java, 'kafka.Kafka'])
            if java
            else ([dohle.binary(), 'storage'], [dohle.binary(), 'server'])
        )
        sandbox.run([*storage, 'format', '-t', f'{name:A<21}A', '-c', file], cwd=sandbox.directory)
        sandbox.spawn(name, [*server, file], cwd=sandbox.directory).wait_until(
            lambda: socket.create_connection(self.address.split(':'))
        )
        self.run('topics', '--list')
        self.admin = admin.AdminClient({'bootstrap.servers': self.address, 'log_level': 0})

    def run(self, tool, *arguments):
        return self.sandbox.run([dohle.binary(), tool, '--bootstrap-server', self.address, *arguments])

    def login(self, user='app'):
        return {
            'bootstrap.servers': self.secure,
            'security.protocol': 'SASL_PLAINTEXT',
            'sasl.mechanism': 'PLAIN',
            'sasl.username': user,
            'sasl.password': 'pw',
        }

    def settings(self, topic):
        [described] = self.admin.describe_configs([admin.ConfigResource('topic', topic)]).values()
        return {key: described.result(WAIT_S)[key].value for key, _ in DEFAULTS.values()}

    def read(self, topic):
        with contextlib.closing(
            Consumer(
                {
                    'bootstrap.servers': self.address,
                    'group.id': 'unused',
                    'enable.auto.commit': False,
                    'enable.partition.eof': True,
                    'auto.offset.reset': 'earliest',
                    'fetch.wait.max.ms': 20,
                }
            )
        ) as consumer:
            consumer.assign([TopicPartition(topic, 0, -2)])
            return list(
                itertools.takewhile(lambda record: not record.error(), iter(lambda: consumer.poll(WAIT_S), None))
            )


class Applications:
    """They remember what they have written and read, and expect to continue from there on any cluster."""

    def __init__(self, choices, word_count, largest, protocol):
        self.choices, self.word_count, self.largest, self.protocol = choices, word_count, largest, protocol
        self.numbers, self.unread, self.stock, self.words = (
            itertools.count(),
            collections.deque(),
            {},
            collections.Counter(),
        )

    def produce(self, node):
        producer = Producer(
            {
                **node.login(),
                'transactional.id': 'shop-writer',
                'message.max.bytes': 4_000_000,
                'compression.type': 'zstd',
            }
        )
        producer.init_transactions(WAIT_S)
        for is_committed in (True, False, True):
            producer.begin_transaction()
            orders = [str(next(self.numbers)).encode() for _ in range(self.choices.randint(20, 60))] + [
                self.choices.randbytes(self.largest)
            ]
            stock = {
                str(self.choices.randrange(9)).encode(): self.choices.choice([order, None]) for order in orders[:20]
            }
            words = self.choices.choices(['apple', 'pear', 'plum'], k=30)
            for topic, key, value in [
                *((ORDERS, b'k', order) for order in orders),
                *((STOCK, *entry) for entry in stock.items()),
                *((INPUT, b'k', word) for word in words),
            ]:
                producer.produce(topic, value, key)
            producer.flush(WAIT_S)
            if not is_committed:
                producer.abort_transaction(WAIT_S)
                continue
            producer.commit_transaction(WAIT_S)
            self.unread += orders
            self.stock |= stock
            self.words.update(words)

    def consume(self, node, count):
        with contextlib.closing(
            Consumer(
                {
                    **node.login(),
                    'group.id': 'shop.billing',
                    'auto.offset.reset': 'earliest',
                    'enable.auto.commit': False,
                }
            )
        ) as consumer:
            consumer.subscribe([ORDERS])
            for _ in range(count):
                record = consumer.poll(WAIT_S)
                assert not record.error() and record.value() == self.unread.popleft()
            consumer.commit(record, asynchronous=False)

    def count_words(self, node):
        """Without local state, so it restores its counts from the changelog."""
        settings = {
            **node.login(),
            'application.id': 'shop.words',
            'processing.guarantee': 'exactly_once_v2',
            'state.dir': node.sandbox.directory / f'state-{node.name}',
            'group.protocol': self.protocol,
        }
        process = node.sandbox.spawn(
            f'streams-{node.name}',
            [self.word_count, node.secure, *(f'{key}={value}' for key, value in settings.items())],
        )
        eventually(
            lambda: {record.key().decode(): int.from_bytes(record.value()) for record in node.read(OUTPUT)},
            lambda counts: counts == self.words,
        )
        assert process.stop() == 0


def create_topics(source, choices):
    topics = {
        ORDERS: ['cleanup.policy=delete'],
        INPUT: ['cleanup.policy=delete'],
        OUTPUT: [],
        STATE: [],
        CLICKS: ['cleanup.policy=delete', 'retention.ms=600000', 'segment.ms=900', 'message.timestamp.type=CreateTime'],
        STOCK: [
            f'cleanup.policy={choices.choice(["compact", "compact,delete"])}',
            'segment.ms=100',
            'min.cleanable.dirty.ratio=0',
        ],
    }
    for topic, configs in topics.items():
        source.run(
            'topics', '--create', '--topic', topic, '--partitions', '1', *(f'--config={config}' for config in configs)
        )


def prepare(source, target, choices):
    """Returns the names of the differences that no mirror can fix on its own."""
    create_topics(source, choices)
    grant = ('acls', '--add', '--allow-principal', 'User:app', '--operation', 'All')
    source.run(*grant, '--resource-pattern-type=prefixed', '--topic=shop.', '--transactional-id=shop')
    source.run(
        *grant,
        *choices.choice(
            [(f'--topic={INPUT}', f'--topic={OUTPUT}'), ('--topic=streams-', '--resource-pattern-type=prefixed')]
        ),
    )
    groups = choices.choice(
        [
            ('--group=shop.billing', '--group=shop.words'),
            ('--group=shop.', '--resource-pattern-type=prefixed'),
            ('--group=*',),
        ]
    )
    source.run(*grant, *groups)
    source.run('configs', '--alter', '--user', 'app', '--add-config', 'producer_byte_rate=90000000')
    expected = set()
    others = [
        (
            source,
            'user:batch',
            ('configs', '--alter', '--user', 'batch', '--add-config', 'SCRAM-SHA-256=[password=secret]'),
        ),
        (
            source,
            'quota:user=default:request_percentage',
            ('configs', '--alter', '--user-defaults', '--add-config', 'request_percentage=900'),
        ),
        (
            target,
            'acl:User:app:TOPIC:shop.o',
            (
                'acls',
                '--add',
                '--deny-principal',
                'User:app',
                '--topic=shop.o',
                '--resource-pattern-type=prefixed',
                '--operation=Read',
            ),
        ),
        (
            target,
            f'acl:User:former:TOPIC:{ORDERS}',
            ('acls', '--add', '--allow-principal', 'User:former', f'--topic={ORDERS}', '--operation=Write'),
        ),
    ]
    for node, name, command in choices.sample(others, choices.randint(1, len(others))):
        node.run(*command)
        expected.add(name)
    # From now on, a segment expires on the source every second, for ten minutes.
    producer = Producer({'bootstrap.servers': source.address, 'batch.num.messages': 1})
    for second in range(600):
        producer.produce(CLICKS, str(second), timestamp=int(time.time() + 30 + second - 600) * 1000)
    producer.produce(STATE, 'state', 'key')
    assert not producer.flush(WAIT_S)
    return expected


def report(command, *options):
    """The names of the differences, and all that was printed."""
    ran = subprocess.run([*command, *options], capture_output=True, text=True, check=False)
    return set(re.findall(r'^DIFFERENT: (\S+): ', ran.stdout, re.MULTILINE)), ran.stdout + ran.stderr


@pytest.fixture(scope='module')
def word_count(tmp_path_factory):
    program = tmp_path_factory.mktemp('streams') / 'word_count'
    subprocess.run(
        [
            'g++',
            '-std=c++20',
            '-I',
            ROOT / 'include',
            ROOT / 'examples/streams/word_count.cc',
            '-o',
            program,
            '-L',
            dohle.binary().parent,
            '-ldohle_streams',
            '-ldohle',
            '-lrocksdb',
            '-lssl',
            '-lcrypto',
            '-lisal',
            '-pthread',
        ],
        check=True,
    )
    return program


@pytest.mark.parametrize(
    ('release', 'seed'),
    [
        (None, SEED),
        (None, SEED + 1),
        *(
            pytest.param(release, SEED + 2 + more, marks=pytest.mark.long)
            for release in (None, '3.9.1', 'libs')
            for more in range(4)
        ),
    ],
)
def test_a_migration_becomes_safe_and_the_applications_continue(sandbox, word_count, release, seed):
    choices = random.Random(seed)
    source, target = Node(sandbox, 'source', choices, release), Node(sandbox, 'target', choices)
    expected = prepare(source, target, choices)
    applications = Applications(
        choices,
        word_count,
        source.defaults['message.max.bytes'] * 2 // 5,
        'classic' if release == '3.9.1' else 'streams',
    )
    applications.produce(source)
    command = [
        dohle.binary(),
        'mirror',
        '--from',
        source.address,
        '--to',
        target.address,
        '--keep-offsets' if seed % 2 else '--accept=offsets',
    ]

    # Kafka does not return its super users.
    accepted = {'broker:super.users'} if release else set()
    names, plan = report(command, '--plan')
    assert names == expected | accepted and re.search(r'To copy: \d{6,} bytes', plan), plan
    command += [f'--accept={name}' for name in (*accepted, 'changelog')]
    assert not target.run('topics', '--list').strip()

    mirror = sandbox.spawn('mirror', command)
    mirror.wait_until(lambda: 'caught up' in mirror.log)
    applications.produce(source)
    applications.consume(source, choices.randrange(1, len(applications.unread)))
    applications.count_words(source)
    names, plan = report(command, '--plan', '--exclude-topics', '.*-changelog')
    assert any(re.fullmatch(r'topic:shop\.words-\S+-changelog', name) for name in names), plan
    earlier = len(mirror.log)
    mirror.wait_until(
        lambda: re.search('check this before you switch clients: (acl|user|quota):', mirror.log[earlier:])
    )
    assert 'it is safe' not in mirror.log
    assert fix_differences(command) == expected
    mirror.wait_until(lambda: re.search('it is safe to switch|run --promote', mirror.log[earlier:]))
    assert mirror.stop() == 0
    eventually(lambda: source.read(CLICKS)[0].value() != b'0')
    sandbox.run([*command, '--promote'])

    for topic in source.admin.list_topics(timeout=WAIT_S).topics.keys() - {'__consumer_offsets', '__transaction_state'}:
        assert target.settings(topic) == source.settings(topic)
    assert [record.value() for record in target.read(STATE)] == [b'state']
    clicks = {record.value() for record in target.read(CLICKS)}
    assert {
        record.value() for record in source.read(CLICKS) if record.timestamp()[1] > (time.time() - 600) * 1000
    } <= clicks
    assert 'producer_byte_rate=9' in target.run('configs', '--describe', '--user', 'app')
    applications.produce(target)
    applications.consume(target, len(applications.unread))
    applications.count_words(target)
    stock = {record.key(): record.value() for record in target.read(STOCK)}
    assert {key: stock.get(key) for key in applications.stock} == applications.stock
    errors = []
    former = Producer({**target.login('former'), 'log_level': 0})
    try:
        former.produce(ORDERS, 'x', on_delivery=lambda error, _: errors.append(error and error.code()))
    except KafkaException as error:  # the topic's metadata can arrive before the record is queued
        errors.append(error.args[0].code())
    former.flush(WAIT_S)
    assert errors == [KafkaError.TOPIC_AUTHORIZATION_FAILED]


def start_pair(sandbox, source_settings, target_settings):
    """With the same defaults for topics, and the command that mirrors them."""
    common = {
        'log.message.timestamp.type': 'CreateTime',
        'log.message.timestamp.before.max.ms': 2**63 - 1,
        'log.cleanup.policy': 'delete',
    }
    source, target = (
        Node(sandbox, name, random.Random(SEED), settings=common | settings)
        for name, settings in (('source', source_settings), ('target', target_settings))
    )
    return source, target, [dohle.binary(), 'mirror', '--from', source.address, '--to', target.address]


def test_stricter_brokers_users_without_acls_and_a_freeze_are_differences(sandbox):
    stricter = {
        'transaction.max.timeout.ms': 60_000,
        'group.min.session.timeout.ms': 30_000,
        'delete.topic.enable': 'false',
        'allow.everyone.if.no.acl.found': 'true',
    }
    source, target, command = start_pair(
        sandbox, {'super.users': 'User:ANONYMOUS;User:root', 'group.max.size': 5}, stricter
    )
    command.append('--accept=offsets')
    source.run('topics', '--create', '--topic', ORDERS)
    for user in ('root', 'other'):
        source.run('configs', '--alter', '--user', user, '--add-config', 'SCRAM-SHA-256=[password=secret]')
    source.run('acls', '--add', '--allow-principal', 'User:other', '--topic', 'unselected', '--operation', 'Read')
    source.run('acls', '--add', '--deny-principal', 'User:*', '--topic', ORDERS, '--operation', 'Write')
    # With allow.everyone.if.no.acl.found, this ACL closes all topics to the others.
    target.run('acls', '--add', '--allow-principal', 'User:mirror', '--topic', '*', '--operation', 'All')
    expected = {
        *(f'broker:{key}' for key in (*stricter, 'super.users')),
        'user:root',
        f'acl:User:*:TOPIC:{ORDERS}',
        'acl:User:mirror:TOPIC:*',
    }
    eventually(lambda: report(command, '--plan', '--topics', ORDERS)[0], lambda names: names == expected)
    sandbox.run([*command, '--plan', '--topics', ORDERS, *(f'--accept={name}' for name in expected)])


def start_replay(sandbox, topics):
    """Also returns a function that commits a record of a given age. The target deletes expired records at once."""
    source, target, command = start_pair(
        sandbox,
        {'log.retention.check.interval.ms': HOUR_MS, 'log.initial.task.delay.ms': HOUR_MS},
        {'log.retention.check.interval.ms': 20},
    )
    for topic in topics:
        source.run('topics', '--create', '--topic', topic, '--partitions', '1', f'--config=retention.ms={HOUR_MS}')
    producer = Producer({'bootstrap.servers': source.address, 'transactional.id': 'replay'})
    producer.init_transactions(WAIT_S)

    def commit(topic, age_ms):
        producer.begin_transaction()
        producer.produce(topic, 'x', timestamp=int(time.time() * 1000) - age_ms)
        producer.commit_transaction(WAIT_S)

    return source, target, [*command, '--accept=offsets'], commit


def test_transactional_records_with_old_timestamps_do_not_expire_early(sandbox):
    _, target, command, commit = start_replay(sandbox, ('early', 'late', 'recent'))
    commit('early', HOUR_MS // 2)
    commit('recent', 1000)
    names, plan = report(command, '--plan')
    assert names == {'setting:retention.ms:early'}, plan
    command.append('--accept=setting:retention.ms')
    mirror = sandbox.spawn('mirror', command)
    eventually(lambda: 'late' in target.run('topics', '--list'))
    commit('late', 2 * HOUR_MS)
    mirror.wait_until(lambda: re.search('Verified 3 records .* it is safe', mirror.log))
    assert mirror.stop() == 0 and len(target.read('late')) == 1
    assert [int(target.settings(topic)['retention.ms']) // (HOUR_MS // 2) for topic in ('early', 'late', 'recent')] == [
        3,
        6,
        2,
    ]
    # The copy has this record for now, but would delete it half an hour before the source.
    target.run('configs', '--alter', '--topic', 'early', '--add-config', f'retention.ms={HOUR_MS}')
    names, text = report(command, '--promote')
    assert names == {'expiry:early'} and 'Read 0 records' in text, text
    assert fix_differences(command) == {'expiry:early'}
    assert 'it is safe to switch' in sandbox.run([*command, '--promote'])


@pytest.mark.parametrize('forwards_batches', ['true', 'false'])
def test_a_mirror_maker_file_reports_or_prevents_early_expiry(sandbox, forwards_batches):
    source, target, command, commit = start_replay(sandbox, ('old', 'expired', 'recent'))
    rest = f'http://127.0.0.1:{sandbox.reserve_port()}'
    factors = ('', 'checkpoints.topic.', 'offset-syncs.topic.', 'offset.storage.', 'status.storage.', 'config.storage.')

    def start(name, **more):
        file = sandbox.directory / f'{name}.properties'
        file.write_text(
            ''.join(
                f'{key}={value}\n'
                for key, value in {
                    'clusters': 'a,b',
                    'a.bootstrap.servers': source.address,
                    'b.bootstrap.servers': target.address,
                    'a->b.enabled': 'true',
                    'a->b.listeners': rest,
                    'emit.heartbeats.enabled': 'false',
                    'a.consumer.isolation.level': 'read_committed',
                    'batch.forwarding.enabled': forwards_batches,
                    'sync.topic.configs.interval.seconds': 1,
                    'offset.storage.partitions': 1,
                    'status.storage.partitions': 1,
                    **{f'{topic}replication.factor': 1 for topic in factors},
                    **more,
                }.items()
            )
        )
        return sandbox.spawn(name, [dohle.binary(), 'connect-mirror-maker', file])

    def has_warning():
        with urllib.request.urlopen(f'{rest}/connectors/MirrorSourceConnector/status', timeout=WAIT_S) as response:
            return re.findall(r'The copy (\S+) may delete old transactional records', response.read().decode())

    commit('recent', 1000)
    mirror = start('reporting', **{'keep.source.retention.enabled': 'false'})
    eventually(lambda: 'a.old' in target.run('topics', '--list'))
    commit('old', HOUR_MS // 2)
    eventually(lambda: target.read('a.old') and target.read('a.recent'))
    assert set(eventually(has_warning)) == {'a.old'} and re.search(
        r'a\.old has retention.ms=3600000, .*it needs 54\d{5},', mirror.log
    )
    assert mirror.stop() == 0 and int(target.settings('a.old')['retention.ms']) == HOUR_MS
    _, text = report(command, '--verify', '--source-alias', 'a')
    assert re.search(r'DIFFERENT: old: .*it needs 54\d{5}, because', text), text

    commit('expired', 2 * HOUR_MS)
    mirror = start('default')
    eventually(lambda: target.read('a.expired'))
    assert int(target.settings('a.expired')['retention.ms']) >= 3 * HOUR_MS
    # The earlier warning outlasts the restart.
    assert set(eventually(has_warning)) == {'a.old'}
    # The copy keeps its surplus when the source's retention changes.
    source.run('configs', '--alter', '--topic', 'expired', '--add-config', f'retention.ms={4 * HOUR_MS}')
    eventually(lambda: int(target.settings('a.expired')['retention.ms']) >= 6 * HOUR_MS)
    assert int(target.settings('a.recent')['retention.ms']) == HOUR_MS and len(target.read('a.expired')) == 1


def test_changed_offsets_block_the_switch_until_they_are_accepted(sandbox):
    source, target, command = start_pair(sandbox, {}, {})
    for topic in 'plain', 'transactional':
        source.run('topics', '--create', '--topic', topic, '--partitions', '1')
    write = [dohle.binary(), 'console-producer', '--bootstrap-server', source.address, '--topic', 'plain']
    sandbox.run(write, input='a\n')
    producer = Producer({'bootstrap.servers': source.address, 'transactional.id': 'writer'})
    producer.init_transactions(WAIT_S)
    for value in 'ab':
        producer.begin_transaction()
        producer.produce('transactional', value)
        producer.commit_transaction(WAIT_S)

    assert not report(command, '--plan', '--keep-offsets')[0]
    assert report(command, '--plan')[0] == {'offsets:plain', 'offsets:transactional'}
    mirror = sandbox.spawn('mirror', command)
    mirror.wait_until(lambda: re.search('it is safe|offsets:transactional', mirror.log))
    assert mirror.stop() == 0
    assert 'it is safe' not in mirror.log and '--keep-offsets' in mirror.log and '--accept offsets' in mirror.log
    assert [record.offset() for record in target.read('transactional')] == [0, 1]
    assert report(command, '--promote')[0] == {'offsets:transactional'}
    assert 'it is safe to switch' in sandbox.run([*command, '--promote', '--accept=offsets:transactional'])

    # A copy that lags has not changed any offset.
    sandbox.run(write, input='b\n')
    assert report(command, '--verify')[0] == {'offsets:transactional', 'plain-0'}


def test_renumbered_changelog_blocks_the_switch_and_wildcard_acl_stays_revocable(sandbox):
    source, target, command = start_pair(sandbox, {}, {})
    acl = ['--allow-principal=User:app', '--operation=Read', '--topic=*']
    source.run('acls', '--add', *acl)
    for topic in 'plain-changelog', 'eos-changelog':
        source.run('topics', '--create', '--topic', topic, '--config=cleanup.policy=compact')
    producer = Producer({'bootstrap.servers': source.address})
    producer.produce('plain-changelog', key='k', value='1')
    assert producer.flush(WAIT_S) == 0
    producer = Producer({'bootstrap.servers': source.address, 'transactional.id': 'eos'})
    producer.init_transactions(WAIT_S)
    for key in 'abc':
        producer.begin_transaction()
        producer.produce('eos-changelog', key=key, value='1')
        producer.commit_transaction(WAIT_S)

    assert not report(command, '--plan', '--keep-offsets')[0]
    assert report(command, '--plan')[0] == {'changelog:plain-changelog', 'changelog:eos-changelog'}
    mirror = sandbox.spawn('mirror', command)
    mirror.wait_until(lambda: 'changelog:eos-changelog' in mirror.log)
    eventually(lambda: report(command, '--verify')[0] == {'changelog:eos-changelog'})
    assert mirror.stop() == 0
    assert '--keep-offsets' in mirror.log and 'state.dir' in mirror.log and 'it is safe' not in mirror.log
    sandbox.run([*command, '--verify', '--accept=changelog'])

    assert 'User:app' in target.run('acls', '--list')
    target.run('acls', '--remove', '--force', *acl)
    eventually(lambda: 'User:app' not in target.run('acls', '--list'))
