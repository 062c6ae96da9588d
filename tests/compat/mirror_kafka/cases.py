"""cases.py FOLDER PORT..."""

import itertools
import os
import random
import subprocess

from clusters import DOHLE, WORK, Cluster, Migration, eventually, mirror_file, run_cases, spawn, stop

random.seed(1)
JAVA = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx512m', '-cp', os.environ['KAFKA_JARS']]
kafka, dohle = Cluster('kafka', server=(*JAVA, 'kafka.Kafka')), Cluster('dohle')
FILE = mirror_file(
    kafka,
    dohle,
    'dohle->kafka.enabled = true',
    'dohle.consumer.isolation.level = read_committed',
    'topics = orders',
    'kafka.exactly.once.source.support = enabled',
    'emit.heartbeats.enabled = false',
)
FLOWS = ((kafka, dohle), (dohle, kafka))
NUMBERS = itertools.count()


def produce_and_commit(source):
    for codec in ('none', 'zstd'):
        source.produce(
            'orders',
            [*itertools.islice(NUMBERS, random.randint(50, 300)), ''],
            '-X',
            'transactional.id=orders',
            '-H',
            'trace=1',
            '-z',
            codec,
        )
    source.commit(
        f'on-{source.name}',
        'orders',
        {partition: random.randrange(records[-1][0]) for partition, records in source.records('orders').items()},
    )


def mirror_until_equal():
    mirror = spawn('mirror.log', DOHLE, 'connect-mirror-maker', FILE)
    for source, target in FLOWS:
        copy, group = f'{source.name}.orders', f'on-{source.name}'
        eventually(
            lambda: (
                target.contents(copy) == source.contents('orders')
                and target.unread(group, copy) == source.unread(group, 'orders')
            ),
            300,
        )
    assert stop(mirror) == 0


def records_settings_and_groups_are_copied_in_both_directions():
    for source, _ in FLOWS:
        source.create('orders', 2, 'retention.ms=123456789')
        produce_and_commit(source)
    mirror_until_equal()
    for source, target in FLOWS:
        assert 'retention.ms=123456789' in target.tool('topics', '--describe', '--topic', f'{source.name}.orders')


def a_restart_continues_without_repeats():
    for source, _ in FLOWS:
        produce_and_commit(source)
    mirror_until_equal()
    assert 'truncated' not in (WORK / 'mirror.log').read_text()


def a_deleted_copy_is_filled_again():
    for source, target in FLOWS:
        target.tool('topics', '--delete', '--topic', f'{source.name}.orders')
    mirror_until_equal()


def kafka_reads_a_copy_that_has_kept_its_offsets():
    kafka.create('kept', 1)
    for codec in ('none', 'zstd'):
        kafka.produce('kept', itertools.islice(NUMBERS, 5000), '-X', 'transactional.id=kept', '-z', codec)
    with Migration(kafka, dohle, '--keep-offsets', '--topics', 'kept') as mirror:
        mirror.wait_for('it is safe to switch')
    subprocess.run(
        [DOHLE, 'mirror', '--fail-over', '--to', dohle.address, '--topics', 'kept'],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    dohle.produce('kept', ['last'])
    expected = dohle.records('kept')
    assert expected[0][:-1] == kafka.records('kept')[0] and expected[0][-1][0] == 1_000_010_002
    # Without the marker of a clean stop, Kafka recovers the log.
    assert stop(dohle.process) == 0
    (WORK / 'dohle' / '.kafka_cleanshutdown').unlink()
    (WORK / 'dohle' / 'recovery-point-offset-checkpoint').unlink()
    dohle.server = kafka.server
    dohle.start()
    eventually(lambda: dohle.records('kept') == expected)


run_cases(
    records_settings_and_groups_are_copied_in_both_directions,
    a_restart_continues_without_repeats,
    a_deleted_copy_is_filled_again,
    kafka_reads_a_copy_that_has_kept_its_offsets,
)
