"""Our instances and a Java instance in one group share the tasks, and take over each other's state."""

import collections
import itertools
import random
import shutil
import time
from pathlib import Path

import pytest
from fixtures import JAVA, built, eventually, jars

from .applications import Words

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]


def start_java(apps, application, *arguments):
    command = [*JAVA, '-Xmx300m', '-cp', jars('streams') / '*', Path(__file__).with_name('Peer.java')]
    return apps.cluster.sandbox.spawn(
        'java', [*command, apps.cluster.bootstrap_servers, apps.state / 'java', application, *arguments]
    )


def wait_for_tasks(java, count):
    java.wait_until(lambda: java.log.endswith(f'tasks {count}\n'))


def test_word_count_moves_to_java_and_back(apps):
    words = Words(apps)
    ours, java = apps.start('ours', 'word_count'), start_java(apps, 'streams-wordcount')
    wait_for_tasks(java, 4)
    words.feed(1000)
    words.wait_for_exact_counts()

    with words.flowing():
        ours.kill()
    wait_for_tasks(java, 8)
    words.wait_for_exact_counts()

    shutil.rmtree(apps.state / 'ours')
    ours.start()
    with words.flowing():
        java.kill()
    words.wait_for_exact_counts()
    assert ours.stop() == 0


@pytest.mark.builds('dohle_streams_library', 'streams_ordered')
@pytest.mark.parametrize('seed', range(1, 9))
def test_drawn_topology_with_java_upstream_equals_a_batch_computation(apps, seed):
    """Java repartitions a drawn part of each partition and is killed. Only its commits show how far each has come."""
    program = [built('streams_ordered'), str(seed), str(int(time.time() * 1000))]
    case = collections.defaultdict(list)
    for kind, *words in map(str.split, apps.cluster.sandbox.run(program).splitlines()):
        case[kind].append(words)
    print(*case['case'][0])
    for topic in ('out', *itertools.chain(*case['source'])):
        apps.create_topic(topic, int(case['partitions'][0][0]))

    # Java would advance a partition's time to an outlier.
    outliers = ('fast', 'end-of-time')
    inputs = collections.defaultdict(list)
    for topic, partition, time_ms, group in case['record']:
        if group not in outliers:
            inputs[topic, partition].append((int(partition), int(time_ms), group))
    draw = random.Random(seed)
    cuts = {key: draw.choice([0, draw.randrange(len(records)), len(records)]) for key, records in inputs.items()}
    cuts['in', '0'] = max(cuts['in', '0'], len(inputs['in', '0']) // 2)

    for key, records in inputs.items():
        apps.write_timed(key[0], records[: cuts[key]])
    java = start_java(apps, 'ordered', *map('='.join, case['source']))
    eventually(lambda: sum(len(apps.read(sink)) for _, sink in case['source']) == sum(cuts.values()))
    java.kill()
    for key, records in inputs.items():
        apps.write_timed(key[0], records[cuts[key] :])
    apps.cluster.sandbox.spawn('ours', [*program, apps.cluster.bootstrap_servers, apps.state / 'ours'])

    expected = {row: count.encode() for row, count in case['result'] if not row.startswith(outliers)}
    eventually(
        lambda: {record.key().decode(): record.value() for record in apps.read('out')},
        lambda rows: {row: count for row, count in rows.items() if count is not None} == expected,
    )


def test_joins_move_to_java_and_back(apps):
    """Some payments arrive after the instance that stored their orders has gone."""

    def write(kind, start, stop):
        apps.write(f'{kind}s', {f'k{number}': f'{kind}{number}' for number in range(start, stop)})

    def pay(start, stop):
        write('payment', start, stop)
        expected = sorted(f'k{number} order{number}+payment{number}+note{number}' for number in range(stop))
        eventually(lambda: sorted(apps.lines('paid-orders')), lambda lines: lines == expected)

    for topic in ('orders', 'payments', 'notes', 'paid-orders'):
        apps.create_topic(topic, 4)
    ours, java = apps.start('ours', 'join'), start_java(apps, 'join')
    wait_for_tasks(java, 2)
    write('note', 0, 400)
    write('order', 0, 200)
    pay(0, 100)

    ours.kill()
    wait_for_tasks(java, 4)
    write('order', 200, 400)
    pay(100, 300)

    shutil.rmtree(apps.state / 'ours')
    ours.start()
    java.kill()
    pay(300, 400)
    assert ours.stop() == 0
