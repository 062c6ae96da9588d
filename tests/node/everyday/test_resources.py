"""`dohle NOUN VERB`: random commands against a model and against Kafka's flags, consent, and users' files."""

import copy
import json
import os
import pty
import random
import subprocess
import time

import dohle
import pytest
from confluent_kafka import Producer
from fixtures import eventually, eventually_equal
from fixtures.terminal import Terminal

pytestmark = pytest.mark.no_shards

AUTHORIZER = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}
DAY_MS = 86_400_000
GRANTS = {
    '--read': ('READ', 'TOPIC'),
    '--write': ('WRITE', 'TOPIC'),
    '--group': ('READ', 'GROUP'),
    '--transactional-id': ('WRITE', 'TRANSACTIONAL_ID'),
}
ACL_FIELDS = ('principal', 'operation', 'resource_type', 'resource_name', 'pattern_type')


class Model:
    """Each method chooses a command, and yields it with its expected outcome before it changes the model.

    The outcome is `error`, `ok`, or the number of lost records (None if they have none) of a change that needs consent.
    """

    def __init__(self, seed, producer):
        self.rng, self.producer, self.prefix = random.Random(seed), producer, f's{seed}-'
        self.topics, self.configs, self.groups, self.quotas = {}, {}, {}, {}
        self.users, self.acls = set(), set()

    def name(self, existing=()):
        names = sorted(existing) if existing and self.rng.random() < 0.8 else [self.prefix + c for c in 'abc']
        return self.rng.choice(names)

    def create_topic(self):
        name, count = self.name(), self.rng.randint(1, 3)
        yield f'topics create {name} --partitions {count}', 'error' if name in self.topics else 'ok'
        # The ages of each partition's records, in days. None is near a whole number.
        logs = [sorted((self.rng.randrange(9) + 0.5 for _ in range(6)), reverse=True) for _ in range(count)]
        for partition, ages in enumerate(logs):
            for age in ages:
                self.producer.produce(name, b'x', partition=partition, timestamp=int(time.time() * 1000 - age * DAY_MS))
        assert self.producer.flush(60) == 0
        self.topics[name], self.configs[name] = logs, {}

    def set_retention(self):
        name, days = self.name(self.topics), self.rng.randint(1, 9)
        outcome = 'ok' if name in self.topics else 'error'
        if outcome == 'ok' and days * DAY_MS < float(self.configs[name].get('retention.ms', 'inf')):
            outcome = sum(age > days for ages in self.topics[name] for age in ages)
        yield f'topics set {name} retention.ms={days}d', outcome
        self.configs[name]['retention.ms'] = str(days * DAY_MS)

    def unset_retention(self):
        name = self.name(self.topics)
        yield f'topics set {name} --unset retention.ms', 'ok' if self.configs.get(name) else 'error'
        self.configs[name].clear()

    def set_partitions(self):
        name, count = self.name(self.topics), self.rng.randint(1, 4)
        added = count - len(self.topics[name]) if name in self.topics else -1
        yield f'topics set {name} --partitions {count}', 'error' if added < 0 else None if added else 'ok'
        self.topics[name] += [[] for _ in range(added)]

    def delete_topic(self):
        name = self.name(self.topics)
        yield f'topics delete {name}', sum(map(len, self.topics[name])) if name in self.topics else 'error'
        del self.topics[name], self.configs[name]
        for offsets in self.groups.values():
            offsets.pop(name, None)
        # A name is not used again, because a producer remembers its sequence numbers.
        self.prefix += 'x'

    def reset_group(self):
        group, topic = self.name(self.groups), self.name(self.topics)
        to, days = self.rng.choice([('earliest', 99), ('latest', 0), ('3d', 3), ('144h', 6)])
        new = [sum(age > days for age in ages) for ages in self.topics.get(topic, [])]
        old = self.groups.get(group, {}).get(topic, []) + [0] * len(new)
        skipped = sum(max(after - before, 0) for before, after in zip(old, new, strict=False))
        yield f'groups reset {group} --topic {topic} --to {to}', (skipped or 'ok') if new else 'error'
        self.groups.setdefault(group, {})[topic] = new

    def delete_group(self):
        group = self.name(self.groups)
        # The coordinator may have dropped a group whose topics were deleted.
        if self.groups.get(group) != {}:
            yield f'groups delete {group}', None if group in self.groups else 'error'
            del self.groups[group]

    def grant(self, user):
        option, name = self.rng.choice(sorted(GRANTS)), self.rng.choice(['t', 't*'])
        return f"{option} '{name}'", (f'User:{user}', *GRANTS[option], 't', 'PREFIXED' if '*' in name else 'LITERAL')

    def create_user(self):
        name = self.name()
        option, acl = self.grant(name)
        line = f'users create {name} {option} --output {self.rng.random()}'
        yield line, 'error' if name in self.users else 'ok'
        self.users.add(name)
        self.acls.add(acl)

    def delete_user(self):
        name = self.name(self.users)
        acls = {acl for acl in self.acls if acl[0] == f'User:{name}'}
        yield f'users delete {name}', None if name in self.users or acls or name in self.quotas else 'error'
        self.users.discard(name)
        self.quotas.pop(name, None)
        self.acls -= acls

    def change_acl(self):
        name, verb = self.name(self.users), self.rng.choice(['create', 'delete'])
        option, acl = self.grant(name)
        yield f'acls {verb} {name} {option}', 'ok' if verb == 'create' or acl in self.acls else 'error'
        (self.acls.add if verb == 'create' else self.acls.remove)(acl)

    def set_quota(self):
        name, size = self.name(self.users), self.rng.randint(1, 3)
        yield f'quotas set --user {name} producer_byte_rate={size}MiB', 'ok'
        self.quotas[name] = size << 20

    def delete_quota(self):
        name = self.name(self.quotas)
        yield f'quotas delete --user {name}', 'ok' if name in self.quotas else 'error'
        del self.quotas[name]

    def state(self):
        groups = {name: offsets for name, offsets in self.groups.items() if offsets}
        topics = {name: (len(logs), self.configs[name]) for name, logs in self.topics.items()}
        return copy.deepcopy((topics, groups, self.users, self.acls, self.quotas))


def read_state(terminal, prefix, kafka_flags):
    def read(verb_form, flag_form):
        return terminal.json(f'dohle {flag_form if kafka_flags else verb_form}')

    def own(rows):
        return [row['name'] for row in rows if row['name'].startswith(prefix)]

    topics, groups = {}, {}
    for name in own(read('topics list', 'topics --describe')):
        shown = read(f'topics show {name}', f'topics --describe --topic {name}')
        shown = shown[0] if kafka_flags else shown
        retention = {key: value for key, value in shown['configs'].items() if key == 'retention.ms' and value != '-1'}
        topics[name] = (len(shown['partitions']), retention)
    for name in own(read('groups list', 'groups --list')):
        shown = read(f'groups show {name}', f'consumer-groups --describe --group {name}')
        for row in (shown[0] if kafka_flags else shown)['offsets']:
            groups.setdefault(name, {}).setdefault(row['topic'], []).append(row['offset'])
    acls = {tuple(row[key] for key in ACL_FIELDS) for row in read('acls list', 'acls --list')}
    if kafka_flags:
        rows = terminal.json('dohle configs --describe --entity-type users')
        users = {row['entity']['user'] for row in rows if 'SCRAM-SHA-512' in row['configs']}
        quotas = {row['entity']['user']: int(row['configs'].get('producer_byte_rate', 0)) for row in rows}
    else:
        users = {row['name'] for row in terminal.json('dohle users list') if row['mechanisms']}
        quotas = {row['user']: row['value'] for row in terminal.json('dohle quotas list')}
    return (
        topics,
        groups,
        {name for name in users if name.startswith(prefix)},
        {acl for acl in acls if acl[0].startswith(f'User:{prefix}')},
        {name: rate for name, rate in quotas.items() if rate and name.startswith(prefix)},
    )


@pytest.mark.parametrize('seed', [1, *(pytest.param(seed, marks=pytest.mark.long) for seed in range(2, 20))])
def test_random_commands(platform, terminal, seed):
    model = Model(seed, Producer(platform.client_config()))
    steps = [model.create_topic, model.set_retention, model.reset_group] * 2
    steps += [model.unset_retention, model.set_partitions, model.delete_topic, model.delete_group]
    steps += [model.create_user, model.delete_user, model.change_acl, model.set_quota, model.delete_quota]
    outcomes = set()
    for number in range(80):
        for line, outcome in model.rng.choice(steps)():
            print(line, outcome)
            outcomes.add(outcome if isinstance(outcome, str) else 'consent')
            if outcome == 'error':
                terminal.failure(f'dohle {line} --yes')
                break
            changes = terminal.json(f'dohle {line} --dry-run')['changes']
            losses = [change['lost_records'] for change in changes if change['harm']]
            assert losses == ([] if outcome == 'ok' else [outcome])
            if losses:
                assert '--yes' in terminal.failure(f'dohle {line}')
            # The same changes are still to be made, so neither command has made any.
            assert terminal.json(f'dohle {line} {"--yes" if losses else ""}')['changes'] == changes
        if number % 10 == 9:
            for kafka_flags in False, True:
                eventually_equal(lambda flags=kafka_flags: read_state(terminal, f's{seed}-', flags), model.state())
    assert outcomes == {'error', 'ok', 'consent'}


@pytest.mark.parametrize('reply, status', [('\n', 1), ('no\n', 1), ('y\n', 0)])
def test_a_terminal_is_asked(terminal, new_topic, reply, status):
    topic = new_topic('--partitions 2')
    terminal.run(f'seq 1234 | dohle produce {topic}')
    ours, theirs = pty.openpty()
    os.write(ours, reply.encode())
    command = ['dohle', 'topics', 'delete', topic]
    done = subprocess.run(command, env=terminal.env, stdin=theirs, stdout=theirs, stderr=subprocess.PIPE, check=False)
    os.close(ours)
    os.close(theirs)
    assert done.returncode == status and b'deletes 1,234 records in 2 partitions' in done.stderr
    assert (topic in terminal.json('dohle topics --list')) == bool(status)


def test_consequences_of_other_settings(terminal, new_topic):
    topic, kept = new_topic(), new_topic('--config retention.ms=-1')
    terminal.run(f'seq 1000 | dohle produce {topic}; seq 7 | dohle produce {kept}')
    assert 'deletes about 9' in terminal.failure(f'dohle topics set {topic} retention.bytes=1KB')
    assert 'last record of each key' in terminal.failure(f'dohle topics set {topic} cleanup.policy=compact')
    both = terminal.failure(f'dohle topics set {topic} cleanup.policy=compact,delete retention.ms=1ms')
    assert 'deletes 1,000 of 1,000 records now, and keeps only the last record' in both

    def lost_by_default():
        return terminal.json('dohle brokers set log.retention.ms=1 --dry-run')['changes'][0]['lost_records']

    before = lost_by_default()
    terminal.run(f'dohle topics set {topic} retention.ms=-1')
    assert before - lost_by_default() == 1000


def test_hidden_topics_are_not_counted_as_empty(terminal, new_topic):
    topic = new_topic()
    terminal.run(f'seq 5 | dohle produce {topic}; dohle groups reset audit --topic {topic} --to earliest')
    terminal.run(
        'dohle users create ops --allow All:group:audit --allow AlterConfigs:cluster --allow DescribeConfigs:cluster'
    )
    terminal.run('dohle profile add ops --command-config ops.properties')
    eventually(lambda: terminal.attempt('dohle brokers show 0 --profile ops').returncode == 0)
    assert 'may not describe' in terminal.failure('dohle groups delete audit --profile ops')
    assert 'an unknown number' in terminal.failure('dohle brokers set log.retention.ms=1 --profile ops')


def test_reset_of_a_streams_application(terminal):
    names = ['views', 'clicks-a-repartition', 'clicks-b-subscription-response-topic']
    for name in names:
        terminal.run(f'dohle topics create {name} && seq 5 | dohle produce {name}')
        terminal.run(f'dohle groups reset clicks --topic {name} --to latest --yes')
    [change] = terminal.json('dohle groups reset clicks --to earliest --dry-run')['changes']
    assert ([value['name'] for value in change['values']], change['harm']) == (['views-0'], None)
    terminal.run('dohle topics create clicks-counts-changelog')
    assert 'aggregates records twice' in terminal.failure('dohle groups reset clicks --to earliest')


@pytest.mark.parametrize('name', ['User:eve', 'user:eve'])
def test_a_user_may_have_its_prefix(terminal, name):
    terminal.run(f'dohle acls create {name} --deny Read:topic:a && dohle quotas set --user {name} request_percentage=5')
    shown = terminal.json('dohle users show eve')
    assert (len(shown['acls']), len(shown['quotas'])) == (1, 1)
    terminal.run(f'dohle users delete {name} --yes')


def test_share_group_and_active_group(platform, terminal, new_topic):
    topic = new_topic()
    terminal.run(f'seq 5 | dohle produce {topic}')
    terminal.run(f'dohle share-groups --reset-offsets --group queue --topic {topic} --to-offset 2 --execute')
    assert 'skips 3 unread records' in terminal.failure('dohle groups reset queue --to latest')
    assert 'reads 2 records again' in terminal.run('dohle groups reset queue --to 2h')
    shown = terminal.json('dohle groups show queue')
    assert (shown['type'], shown['offsets'][0]['offset']) == ('Share', 0)
    assert '5 unread records' in terminal.run('dohle groups delete queue --yes')
    with terminal.spawn(f'dohle console-consumer --topic {topic} --group busy') as member:
        try:
            eventually(lambda: 'Stable' in terminal.attempt('dohle groups show busy').stdout)
            assert 'has members' in terminal.failure(f'dohle groups reset busy --topic {topic} --to earliest')
        finally:
            member.kill()


def test_mistakes_change_nothing(terminal, new_topic):
    topic = new_topic()
    for line, message in {
        f'topics set {topic} segment.ms=1h retention.ms': 'not KEY=VALUE',
        f'topics set {topic} retention.mss=7d': 'retention.mss',
        f'topics set {topic} retention.bytes=7d': 'GiB',
        f'topics set {topic} retention.ms=1w': 'h and d',
        f'topics set {topic} --replication-factor 2': 'only 1 broker',
        f'topics show {topic} other': "unexpected argument 'other'",
        'topics delete __consumer_offsets --yes': 'the brokers manage',
        'topics delete "" --yes': 'empty',
        f'groups reset typo --topic {topic} --to 7200': '2h',
        'groups reset typo --to earliest': 'does not exist',
        "acls create ann --read 'a,b'": 'one name',
        'acls create ann --read a Write': "unexpected argument 'Write'",
        'acls create ann --allow Reed:topic:a': 'Read, Write',
        'users create ann --password secret': 'no option --password',
        'users delete admin --yes': 'lock you out',
        'users delete node': 'brokers may depend',
        'brokers set 0 log.retention.ms=-1': 'not KEY=VALUE',
        'brokers set log.retention.mss=1': 'not a broker setting',
        'quotas set producer_byte_rate=1': '--user',
    }.items():
        assert message in terminal.failure(f'dohle {line}'), line
    assert terminal.json(f'dohle topics show {topic}')['configs'] == {}


def test_brokers(terminal):
    [broker] = terminal.json('dohle brokers list')
    assert (broker['id'], broker['state']) == (0, 'active')
    terminal.run('dohle brokers set message.max.bytes=2MiB')
    assert 'message.max.bytes=2097152\n' in terminal.run('dohle brokers show 0')
    terminal.run('dohle brokers set --unset message.max.bytes')
    assert terminal.run("dohle completion -- brokers show ''; dohle completion -- users show adm") == '0\nadmin\n'


def test_a_new_user_works_with_its_file_alone(tmp_path):
    listeners = {'CLIENT': 'SASL_SSL', 'INTERNAL': 'SSL'}
    with dohle.Broker(listeners=listeners, settings=AUTHORIZER) as broker:
        terminal = Terminal(tmp_path)
        terminal.run(f'dohle profile add prod --command-config {broker.properties_file(broker.java_config())}')
        terminal.run('dohle topics create orders.eu && dohle topics create other')
        output = terminal.run("dohle users create billing --read 'orders*' --write orders.eu --group billing 2>&1")
        file = tmp_path / 'billing.properties'
        text = file.read_text()
        assert file.stat().st_mode & 0o77 == 0 and text.split('"')[3] not in output
        assert 'location' not in text and broker.client_config()['sasl.password'] not in text

        def works(name, topic='orders.eu'):
            return (
                terminal.attempt(f"DOHLE_PROFILE='' dohle produce {topic} --command-config {name} <<<x").returncode == 0
            )

        assert works(file) and not works(file, 'other')
        assert 'exists' in terminal.failure('dohle users set billing --new-password --yes')
        assert 'already exists' in terminal.failure('dohle users create billing --output second')
        assert not (tmp_path / 'second').exists() and file.read_text() == text
        terminal.run('dohle users set billing --new-password --output second --yes')
        eventually(lambda: works('second') and not works(file))

        with_certificate = broker.properties_file(broker.java_config(listener='INTERNAL'))
        create = f'dohle users create shop --read orders.eu --write orders.eu --command-config {with_certificate}'
        assert '--sasl-server' in terminal.failure(create)
        terminal.run(f'{create} --sasl-server {broker.bootstrap_servers}')
        assert works('shop.properties') and 'PRIVATE KEY' not in (tmp_path / 'shop.properties').read_text()


def test_help_is_short(terminal):
    assert terminal.run('dohle --help').count('\n') <= 45
    assert 'consumer-groups' in terminal.run('dohle help kafka')
    assert json.loads(terminal.run('dohle topics --json')) == terminal.json('dohle topics list')
