"""cases.py FOLDER PORT..."""

import itertools
import json
import os
import random
import shutil
import subprocess

from clusters import DOHLE, KCAT, PORTS, WORK, Cluster, Migration, eventually, run_cases, stop

random.seed(int(os.environ.get('DOHLE_SEED', '1')))
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
SETTINGS = (
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
    'share.coordinator.state.topic.replication.factor=1',
    'share.coordinator.state.topic.min.isr=1',
    'share.coordinator.state.topic.num.partitions=1',
)
SECURE = f'127.0.0.1:{PORTS.pop()}'
a = Cluster('a', *SETTINGS)
b = Cluster(
    'b',
    *SETTINGS,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN',
    f'listener.name.secure.plain.sasl.jaas.config={PLAIN} user_mirror="secret";',
    listener=f'SECURE://{SECURE}',
)
NUMBERS = itertools.count()
GAP = 1_000_000_000


def produce(cluster, topic, *options):
    cluster.produce(topic, itertools.islice(NUMBERS, random.randint(50, 300)), *options)


def offsets(cluster, topic, time='latest'):
    return {
        int(line.split(':')[1]): int(line.split(':')[2])
        for line in cluster.tool('get-offsets', '--topic', topic, '--time', time).split()
    }


def is_copied(topic):
    return topic in b.topics() and offsets(b, topic) == offsets(a, topic) and b.records(topic) == a.records(topic)


def mirror(topics, *options, source=a, target=b):
    return Migration(source, target, '--keep-offsets', '--topics', topics, *options)


def is_logged(run, text):
    return eventually(lambda: text in run.log.read_text())


def rejection(cluster, topic, *options):
    return subprocess.run(
        [*KCAT, '-b', cluster.address, '-P', '-t', topic, '-p', '0', *options],
        input='x\n',
        capture_output=True,
        text=True,
        check=False,
    ).stderr


def abort_a_transaction(topic):
    """A new producer with the same ID aborts what the killed one has left open."""
    before = offsets(a, topic)
    with subprocess.Popen(
        [*KCAT, '-b', a.address, '-P', '-t', topic, '-X', 'transactional.id=t'],
        stdin=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    ) as producer:
        producer.stdin.write(('aborted' * 20 + '\n') * 1000)
        producer.stdin.flush()
        eventually(lambda: offsets(a, topic) != before)
        producer.kill()
    produce(a, topic, '-X', 'transactional.id=t')


def share_starts(cluster, group):
    rows = [
        line.split()
        for line in subprocess.run(
            [DOHLE, 'share-groups', '--bootstrap-server', cluster.address, '--describe', '--group', group],
            capture_output=True,
            text=True,
            check=False,
        ).stdout.splitlines()
    ]
    return sorted(row[1:4] for row in rows if row[:1] == [group])


def records_and_groups_keep_their_offsets():
    a.create('orders', 2)
    for codec in ('none', 'gzip', 'lz4', 'zstd', 'snappy'):
        produce(
            a,
            'orders',
            '-z',
            codec,
            '-H',
            'trace=1',
            *random.choice([('-X', 'enable.idempotence=true'), ('-X', 'transactional.id=t')]),
        )
    abort_a_transaction('orders')
    (WORK / 'delete.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': 'orders', 'partition': 0, 'offset': 7}]})
    )
    a.tool('delete-records', '--offset-json-file', WORK / 'delete.json')
    committed = {partition: random.randint(7, end) for partition, end in offsets(a, 'orders').items()}
    a.commit('shop', 'orders', committed)
    with mirror('orders') as run:
        run.wait_for('it is safe to switch')
    assert is_copied('orders') and offsets(b, 'orders', 'earliest') == {0: 7, 1: 0}
    rows = [line.split() for line in b.tool('consumer-groups', '--describe', '--group', 'shop').splitlines()]
    assert {int(row[2]): int(row[3]) for row in rows if row[:2] == ['shop', 'orders']} == committed
    dump = subprocess.check_output([DOHLE, 'dump-log', '--files', WORK / 'b' / 'orders-0' / f'{0:020}.log'], text=True)
    assert (
        'zstd' in dump
        and 'isTransactional: true' not in dump
        and dump.count('producerId: ') == dump.count('producerId: -1 ')
    ), dump[-2000:]


def other_producers_take_no_offset():
    assert 'olicy violation' in rejection(b, 'orders')
    assert 'olicy violation' in rejection(b, 'orders', '-X', 'transactional.id=intruder')
    assert is_copied('orders')


def a_crash_of_the_target_duplicates_nothing():
    with mirror('orders'):
        produce(a, 'orders', '-X', 'transactional.id=t')
        eventually(lambda: is_copied('orders'))
        produce(a, 'orders')
        b.kill()
        produce(a, 'orders')
        b.start()
        eventually(lambda: is_copied('orders'))


def share_groups_and_acls_are_copied():
    a.tool('share-groups', '--reset-offsets', '--group', 'workers', '--topic', 'orders', '--to-latest', '--execute')
    produce(a, 'orders')
    b.create('other', 1)
    grant = (
        'acls',
        '--add',
        '--allow-principal',
        'User:app',
        '--operation',
        'Read',
        '--resource-pattern-type',
        'prefixed',
    )
    a.tool(*grant, '--topic', 'ord', '--group', 'sho')
    a.tool(*grant, '--topic', 'o')
    with mirror('orders') as run:
        eventually(lambda: is_copied('orders') and share_starts(b, 'workers') == share_starts(a, 'workers') != [])
        patterns = (
            'name=ord, patternType=PREFIXED',
            'name=sho, patternType=PREFIXED',
            'name=orders, patternType=LITERAL',
        )
        eventually(lambda: all(pattern in b.tool('acls', '--list') for pattern in patterns))
        run.wait_for('it is safe to switch')
    assert 'name=o,' not in b.tool('acls', '--list'), 'it would open the topic "other"'
    a.tool('share-groups', '--delete', '--group', 'workers')


def the_mirror_needs_its_own_acl():
    a.create('guarded', 1)
    produce(a, 'guarded')
    (WORK / 'to.properties').write_text(
        f'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={PLAIN} username="mirror" password="secret";\n'
    )
    allow = ('acls', '--add', '--allow-principal', 'User:mirror')
    b.tool(*allow, '--operation=All', '--resource-pattern-type=prefixed', '--topic=mm2-', f'--topic={a.id}')
    b.tool(*allow, '--operation=All', '--group=*', '--cluster')
    b.tool(
        *allow,
        *(f'--operation={one}' for one in 'Create Write Read Alter DescribeConfigs AlterConfigs'.split()),
        '--topic=guarded',
    )
    plain, b.address = b.address, SECURE
    run = mirror('guarded', '--to-config', WORK / 'to.properties')
    b.address = plain
    with run:
        is_logged(run, 'guarded-0 cannot be copied from offset 0')
        assert offsets(b, 'guarded') == {0: 0}
        b.tool(*allow, '--operation=ClusterAction', '--topic=guarded')
        eventually(lambda: is_copied('guarded'))


def a_diverged_or_used_topic_stops_alone():
    for topic in ('d-cut', 'd-used', 'd-fine'):
        a.create(topic, 1)
        produce(a, topic)
    b.create('d-used', 1)
    produce(b, 'd-used')
    assert stop(a.process) == 0
    shutil.copytree(WORK / 'a' / 'd-cut-0', WORK / 'saved')
    a.start()
    a.produce('d-cut', range(20))
    with mirror('d-.*'):
        eventually(lambda: is_copied('d-cut'))
    kept = b.records('d-cut'), b.records('d-used')
    assert stop(a.process) == 0
    shutil.rmtree(WORK / 'a' / 'd-cut-0')
    (WORK / 'saved').rename(WORK / 'a' / 'd-cut-0')
    a.start()
    produce(a, 'd-cut')
    produce(a, 'd-fine')
    with mirror('d-.*') as run:
        is_logged(run, "d-cut-0 is not copied, because the copy does not have the source's record")
        is_logged(run, 'd-used is in use on the target')
        eventually(lambda: is_copied('d-fine'))
    assert 'safe to switch clients' not in run.last_line() and (b.records('d-cut'), b.records('d-used')) == kept


def after_a_fail_over_it_mirrors_back_and_loses_nothing():
    with mirror('orders') as run:
        eventually(lambda: is_copied('orders'))
        copied, ends = b.records('orders'), offsets(b, 'orders')
        subprocess.run(
            [DOHLE, 'mirror', '--fail-over', '--to', b.address, '--topics', 'orders'],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        produce(a, 'orders')
        produce(b, 'orders', '-X', 'transactional.id=t')
        is_logged(run, 'orders has been promoted on the target')
    new = {partition: records[len(copied[partition]) :] for partition, records in b.records('orders').items()}
    assert {partition: records[0][0] - GAP for partition, records in new.items()} == ends
    b.tool('share-groups', '--reset-offsets', '--group', 'across', '--topic', 'orders', '--to-earliest', '--execute')
    total = sum(map(len, b.records('orders').values()))
    assert (
        len(
            b.tool(
                'console-share-consumer',
                '--group',
                'across',
                '--topic',
                'orders',
                '--max-messages',
                total,
                '--timeout-ms',
                60000,
            ).splitlines()
        )
        == total
    )
    expected = {partition: records + new[partition] for partition, records in a.records('orders').items()}
    with mirror('orders', '--allow-reverse', source=b, target=a) as run:
        is_logged(run, 'on the target that the source lacks')
        eventually(lambda: offsets(a, 'orders') == offsets(b, 'orders'))
    assert a.records('orders') == expected and 'olicy violation' in rejection(a, 'orders')


run_cases(
    records_and_groups_keep_their_offsets,
    other_producers_take_no_offset,
    a_crash_of_the_target_duplicates_nothing,
    share_groups_and_acls_are_copied,
    the_mirror_needs_its_own_acl,
    a_diverged_or_used_topic_stops_alone,
    after_a_fail_over_it_mirrors_back_and_loses_nothing,
)
