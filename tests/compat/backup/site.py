"""A cluster as librdkafka sees it, the commands on one backup location, and a bank whose balances add up to zero."""

import contextlib
import itertools
import os
import random
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import dohle
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaError, Producer, TopicPartition, admin
from fixtures import WAIT_S, eventually

REPARTITION_SETTINGS = {'cleanup.policy': 'delete', 'retention.ms': -1, 'segment.bytes': 52428800}
SECURED = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
}


class Site:
    def __init__(self, cluster):
        self.cluster, self.address = cluster, cluster.bootstrap_servers
        self.config = {**cluster.client_config(), 'log_level': 0}
        self.admin = admin.AdminClient(self.config)

    def topics(self):
        return self.admin.list_topics(timeout=WAIT_S).topics

    def create(self, topic, partitions=1, **settings):
        config = {key.replace('_', '.'): str(value) for key, value in settings.items()}
        self.admin.create_topics([admin.NewTopic(topic, partitions, config=config)])[topic].result(WAIT_S)
        eventually(lambda: topic in self.topics())

    def delete(self, topic):
        self.admin.delete_topics([topic])[topic].result(WAIT_S)
        eventually(lambda: topic not in self.topics())

    def settings(self, topic):
        [found] = self.admin.describe_configs([admin.ConfigResource('topic', topic)]).values()
        return {key: entry.value for key, entry in found.result(WAIT_S).items() if not key.startswith('mirror.')}

    def write(self, topic, values, **options):
        errors, producer = [], Producer({**self.config, 'enable.idempotence': True})
        for value in values:
            producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **options)
        assert producer.flush(WAIT_S) == 0 and not any(errors)

    def trim(self, topic, offset):
        [deleted] = self.admin.delete_records([TopicPartition(topic, 0, offset)]).values()
        deleted.result(WAIT_S)

    def read(self, topic, isolation='read_committed'):
        """(partition, offset, key, value, timestamp) of each record, in order."""
        records, unfinished = [], set(self.topics()[topic].partitions)
        settings = {
            'group.id': 'reader',
            'enable.auto.commit': False,
            'enable.partition.eof': True,
            'fetch.wait.max.ms': 5,
            'isolation.level': isolation,
        }
        with contextlib.closing(Consumer({**self.config, **settings})) as consumer:
            consumer.assign([TopicPartition(topic, partition, -2) for partition in unfinished])
            while unfinished:
                record = consumer.poll(WAIT_S)
                if record.error():
                    assert record.error().code() == KafkaError._PARTITION_EOF
                    unfinished.discard(record.partition())
                else:
                    records.append(
                        (record.partition(), record.offset(), record.key(), record.value(), record.timestamp())
                    )
        return sorted(records)

    def values(self, topic):
        return [record[3] for record in self.read(topic)]

    def change_acl(self, action, permission, user, topic, *options):
        """Adds or removes an ACL for Read."""
        entry = [f'--{permission}-principal=User:{user}', '--operation=Read', f'--topic={topic}']
        self.cluster.run('acls', f'--{action}', '--force', *entry, *options)

    def acls(self):
        """(permission, user, resource name) of each ACL."""
        kinds = admin.ResourceType.ANY, None, admin.ResourcePatternType.ANY
        every = admin.AclBindingFilter(*kinds, None, None, admin.AclOperation.ANY, admin.AclPermissionType.ANY)
        found = self.admin.describe_acls(every).result(WAIT_S)
        return {(acl.permission_type.name, acl.principal.removeprefix('User:'), acl.name) for acl in found}

    def commit(self, group, topic, offset):
        request = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, 0, offset, 'note')])
        assert not self.admin.alter_consumer_group_offsets([request])[group].result(WAIT_S).topic_partitions[0].error

    def offsets(self, group):
        found = self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result(WAIT_S)
        return {(each.topic, each.partition): each.offset for each in found.topic_partitions}


class Backup:
    def __init__(self, sandbox, location, env=None):
        self.sandbox, self.location = sandbox, location
        self.env = {name: value for name, value in {**os.environ, **(env or {})}.items() if value is not None}
        self._names = (f'command-{number}' for number in itertools.count())

    def _run(self, arguments, code):
        done = subprocess.run(
            [dohle.binary(), *map(str, arguments)],
            env=self.env,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=3 * WAIT_S,
            check=False,
        )
        assert code in (None, done.returncode), done.stdout
        return done.stdout

    def run(self, *arguments, code=0):
        return self._run(['backup', '--to', self.location, *arguments], code)

    def take(self, source, *arguments, code=0):
        return self.run('--from', source.address, *arguments, code=code)

    def restore(self, target, *arguments, code=0):
        return self._run(['restore', '--from', self.location, '--to', target.address, *arguments], code)

    def spawn(self, *arguments):
        return self.sandbox.spawn(next(self._names), [dohle.binary(), *arguments], env=self.env)

    def points(self):
        return [line.split()[0] for line in self.run('--list').splitlines() if line[0].isdigit()]

    def files(self, pattern):
        return sorted(self.location.glob(pattern))


class Bank:
    """Tellers that never pause. Each transfer writes two balances and a journal entry, and commits the teller's count as a group offset."""

    TELLERS, ACCOUNTS = 2, 6

    def __init__(self, site):
        self.site, self.transfers = site, 0
        self._stopping = threading.Event()
        # Without the lag, the cleaner overtakes a backup on a loaded machine, which is a doubt.
        site.create(
            'balances',
            3,
            cleanup_policy='compact',
            segment_ms=300,
            min_cleanable_dirty_ratio=0.01,
            min_compaction_lag_ms=3000,
        )
        # A backup reads a topic like those of Streams in another way than the others.
        site.create('journal-repartition', self.TELLERS, **REPARTITION_SETTINGS)
        site.create('orders', self.TELLERS)
        for teller in range(self.TELLERS):
            site.write('orders', ['x'] * 20_000, partition=teller)

    @contextlib.contextmanager
    def running(self):
        with ThreadPoolExecutor(self.TELLERS) as threads:
            self._tellers = [threads.submit(self._serve, teller) for teller in range(self.TELLERS)]
            try:
                yield self
            finally:
                self._stopping.set()
            for teller in self._tellers:
                teller.result()

    def await_transfers(self, count):
        wanted = self.transfers + count
        eventually(lambda: self.transfers >= wanted or any(teller.done() for teller in self._tellers))

    def _serve(self, teller):
        draw, balances, count = random.Random(teller), [0] * self.ACCOUNTS, 0
        producer = Producer(
            {**self.site.config, 'transactional.id': f'teller-{teller}', 'compression.type': 'lz4', 'linger.ms': 0}
        )
        producer.init_transactions(WAIT_S)
        with contextlib.closing(Consumer({**self.site.config, 'group.id': 'tellers'})) as consumer:
            group = consumer.consumer_group_metadata()
        while not self._stopping.is_set():
            changed, amount = dict(enumerate(balances)), draw.randrange(1, 100)
            producer.begin_transaction()
            for account, change in zip(draw.sample(range(self.ACCOUNTS), 2), (amount, -amount), strict=True):
                changed[account] += change
                producer.produce('balances', str(changed[account]), f'{teller}.{account}', partition=account % 3)
            producer.produce('journal-repartition', str(count), partition=teller)
            producer.send_offsets_to_transaction([TopicPartition('orders', teller, count + 1)], group, WAIT_S)
            if draw.random() < 0.2:
                producer.flush(WAIT_S)
                producer.abort_transaction(WAIT_S)
                continue
            producer.commit_transaction(WAIT_S)
            balances, count = list(changed.values()), count + 1
            self.transfers += 1

    def check(self, target, prefix):
        """Of a restore whose topics have this prefix."""
        balances = {key: int(value) for _, _, key, value, _ in target.read(f'{prefix}balances', 'read_uncommitted')}
        assert balances and sum(balances.values()) == 0
        journal = target.read(f'{prefix}journal-repartition', 'read_uncommitted')
        assert set(journal) <= set(self.site.read('journal-repartition'))
        offsets = target.offsets('tellers')
        for teller in range(self.TELLERS):
            assert [int(record[3]) for record in journal if record[0] == teller] == list(
                range(offsets.get((f'{prefix}orders', teller), 0))
            )
        return len(journal)

    def restore_and_check_all(self, backup, target):
        sizes = []
        for number, point in enumerate(backup.points()):
            backup.restore(
                target,
                '--at',
                point,
                '--topics',
                'balances,journal-repartition,orders',
                *(f'--rename={topic}={number}.{topic}' for topic in ('balances', 'journal-repartition', 'orders')),
            )
            sizes.append(self.check(target, f'{number}.'))
        return sizes
