"""foreign.py FOLDER PORT...: records of other producers that resemble the mirror's own by their age, number or timestamp."""

import contextlib
import json
import socket
import subprocess
import threading

from clusters import DOHLE, KCAT, PORTS, WORK, Cluster, eventually, mirror_file, run_cases, spawn, stop
from steps import NOW, TRANSFORM, append, committed, create, delete_records

INNER, OUTER = PORTS.pop(), PORTS.pop()
a = Cluster('a')
b = Cluster(
    'b',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT',
    f'advertised.listeners=PLAINTEXT://127.0.0.1:{PORTS[-1]},PROXIED://127.0.0.1:{OUTER}',
    listener=f'PROXIED://127.0.0.1:{INNER}',
)
# By a value: called instead of forwarding the first request that has it. Then the connection is closed.
interceptions = {}


def relay(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            if action := next((interceptions.pop(value) for value in list(interceptions) if value in data), None):
                action()
                break
            target.sendall(data)
    for connection in (source, target):
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)


def run_proxy(server):
    while True:
        ends = server.accept()[0], socket.create_connection(('127.0.0.1', INNER))
        for pair in (ends, ends[::-1]):
            threading.Thread(target=relay, args=pair, daemon=True).start()


threading.Thread(target=run_proxy, args=[socket.create_server(('127.0.0.1', OUTER))], daemon=True).start()


@contextlib.contextmanager
def mirror(topics, *settings):
    process = spawn(
        'mirror.log',
        DOHLE,
        'connect-mirror-maker',
        mirror_file(a, b, f'topics = {topics}', 'emit.heartbeats.enabled = false', *settings),
    )
    try:
        yield
    finally:
        stop(process)


def values(topic):
    return [content.split(' ')[-1] for content in b.contents(f'a.{topic}').get(0, [])]


def is_held(topic, offset):
    """Whether the group with the topic's name stays at that offset. A warning may name only the first such group."""
    eventually(
        lambda: (
            committed(b, topic).get(0, 0) > offset
            or f'The group {topic} stays at offset {offset} ' in (WORK / 'mirror.log').read_text()
        )
    )
    return eventually(lambda: committed(b, topic)) == {0: offset}


def records_directly_before_a_retry_without_idempotence_are_compared():
    for topic in ('r-other', 'r-repeated'):
        create(a, topic, 'a')
    with mirror('r-.*', f'b.bootstrap.servers = 127.0.0.1:{OUTER}', 'b.producer.acks = 1'):
        eventually(lambda: values('r-other') == values('r-repeated') == ['a'])
        interceptions[b'first-retry'] = lambda: append(b, 'a.r-other', 'own')
        append(a, 'r-other', 'first-retry')
        eventually(lambda: 'first-retry' in values('r-other'))
        # As if only the response had been lost.
        interceptions[b'second-retry'] = lambda: append(b, 'a.r-repeated', 'second-retry')
        append(a, 'r-repeated', 'second-retry')
        for topic in ('r-other', 'r-repeated'):
            a.commit(topic, topic, {0: 2})
        eventually(
            lambda: committed(b, 'r-repeated').get(0, 0) > 2 and b.unread('r-repeated', 'a.r-repeated') == {0: []}
        )
        assert is_held('r-other', 1)


def inherited_records_without_an_original_are_not_skipped():
    for topic in ('i-old', 'i-copied'):
        create(a, topic, 'abc')
    create(b, 'a.i-old', [])
    append(b, 'a.i-old', 'own', timestamp=NOW - 1000)
    for value in 'bc':
        append(b, 'a.i-old', value)
    delete_records(a, 'i-old', 1)
    create(b, 'a.i-copied', 'abc')
    # The positions as Java's MirrorMaker stores them.
    for topic in ('i-old', 'i-copied'):
        key = json.dumps(['MirrorSourceConnector', {'cluster': 'a', 'partition': 0, 'topic': topic}], separators=',:')
        subprocess.run(
            [*KCAT, '-b', b.address, '-P', '-t', 'mm2-offsets.a.internal', '-k', key],
            input='{"offset":2}\n',
            text=True,
            check=True,
        )
        append(a, topic, 'd')
        a.commit(topic, topic, {0: 4})
    with mirror('i-.*'):
        eventually(lambda: committed(b, 'i-copied') == {0: 4})
        assert is_held('i-old', 0) and values('i-old') == ['own', 'b', 'c', 'd']


def an_equal_timestamp_does_not_make_a_record_a_copy():
    create(a, 'same', 'a')
    with mirror('same', *TRANSFORM):
        eventually(lambda: values('same') == ['a'])
    append(b, 'a.same', 'own', key='other', timestamp=NOW + 1)
    append(a, 'same', 'b', timestamp=NOW + 1)
    a.commit('same', 'same', {0: 2})
    with mirror('same', *TRANSFORM):
        assert is_held('same', 1)


run_cases(
    records_directly_before_a_retry_without_idempotence_are_compared,
    inherited_records_without_an_original_are_not_skipped,
    an_equal_timestamp_does_not_make_a_record_a_copy,
)
