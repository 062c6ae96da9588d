"""Our instances and a Java instance in one group share the tasks, and take over each other's state."""

import shutil
from pathlib import Path

import pytest
from fixtures import JAVA, eventually, jars

from .applications import Clicks, Words

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]


def start_java(apps, application):
    command = [*JAVA, '-Xmx300m', '-cp', jars('streams') / '*', Path(__file__).with_name('Peer.java')]
    return apps.cluster.sandbox.spawn(
        'java', [*command, apps.cluster.bootstrap_servers, apps.state / 'java', application]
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


def test_windows_wait_for_the_input_that_java_has_left(apps):
    """Java repartitions a backlog in which one partition is far ahead. Only its commits show where the others are."""
    clicks = Clicks(apps)
    repartition = apps.create_topic('minutes-pages-repartition', 4)
    clicks.feed(0, range(3600))
    clicks.feed(1, range(600))
    java = start_java(apps, 'minutes')
    eventually(lambda: len(apps.read(repartition)) == 4200)
    java.kill()
    clicks.feed(1, range(600, 3600))
    clicks.feed(2, range(3600))
    clicks.close_windows()
    apps.start('ours', 'minutes')
    clicks.wait_for_final_counts()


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
