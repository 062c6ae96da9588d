"""settings.py FOLDER PORT...: client files, broker defaults and other mirrors must not cost records."""

import contextlib
import signal
import socket
import threading

from clusters import DOHLE, PORTS, WORK, Cluster, Migration, eventually, fetch, mirror_file, run_cases, spawn, stop
from steps import DAY, NOW, SAFE, append, committed, create, delete_records, expect

RELAY, BEHIND_RELAY, REST = PORTS.pop(), PORTS.pop(), PORTS.pop()
a = Cluster('a', 'log.retention.ms=-1')
b = Cluster(
    'b',
    'log.retention.check.interval.ms=500',
    'log.initial.task.delay.ms=0',
    'log.message.timestamp.before.max.ms=3600000',
    f'advertised.listeners=PLAINTEXT://127.0.0.1:{PORTS[-1]},RELAY://127.0.0.1:{RELAY}',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,RELAY:PLAINTEXT',
    listener=f'RELAY://127.0.0.1:{BEHIND_RELAY}',
)


def the_copy_keeps_what_the_source_keeps_whatever_the_client_file_says():
    a.create('ledger', 1, 'message.timestamp.after.max.ms=9223372036854775807')
    for days in (-30, -29, 1, 0):
        append(a, 'ledger', str(days), timestamp=NOW + days * DAY)
    a.commit('audit', 'ledger', {0: 1})
    b.create('ledger', 1, 'max.message.bytes=9000000')
    client = WORK / 'application.properties'
    client.write_text('group.id=audit\nauto.offset.reset=latest\nconsumer.auto.offset.reset=latest\nacks=0\n')
    with Migration(
        a,
        b,
        '--topics',
        'ledger',
        '--from-config',
        client,
        '--to-config',
        client,
        '--accept',
        'setting:max.message.bytes',
    ) as mirror:
        eventually(lambda: b.contents('ledger'))
        expect(a, b, 'other', 1, 'Another mirror is running', '--tasks', 1)
        mirror.wait_for(SAFE)
        assert b.contents('ledger') == a.contents('ledger') and committed(b, 'audit') == {0: 1}
        settings = b.tool('topics', '--describe', '--topic', 'ledger')
        assert 'retention.ms=-1' in settings and 'max.message.bytes=9000000' in settings, settings
        a.tool('consumer-groups', '--delete', '--group', 'audit')
        mirror.wait_for('group audit, ledger-0: the source has deleted its offset')
        b.tool('consumer-groups', '--delete', '--group', 'audit')
        mirror.wait_for(SAFE)
        delete_records(b, 'ledger', 2)
        mirror.wait_for('ledger-0: offsets 0 to 1 of the source are missing')


def a_mirror_that_was_replaced_while_it_was_frozen_ends():
    (WORK / 'short.properties').write_text('session.timeout.ms=6000\n')
    for topic in ('first', 'second'):
        create(a, topic, 'ab')
    first = spawn(
        'mirror-first.log',
        DOHLE,
        'mirror',
        '--from',
        a.address,
        '--to',
        b.address,
        '--topics',
        'first',
        '--to-config',
        WORK / 'short.properties',
    )
    eventually(lambda: b.contents('first'))
    first.send_signal(signal.SIGSTOP)
    with Migration(a, b, '--topics', 'second'):
        eventually(lambda: b.contents('second'))
        first.send_signal(signal.SIGCONT)
        assert first.wait(150) == 1 and 'has taken over' in (WORK / 'mirror-first.log').read_text()


def relay(listener, victims):
    """Damages the first request that has one of these values, so that the broker rejects its batch with a retriable error."""

    def forward(source, sink):
        with contextlib.suppress(OSError), source.makefile('rb') as stream:
            while size := stream.read(4):
                frame = stream.read(int.from_bytes(size, 'big'))
                for victim in [victim for victim in list(victims) if victim in frame]:
                    victims.discard(victim)
                    frame = frame.replace(victim, victim.upper())
                sink.sendall(size + frame)

    while True:
        ends = listener.accept()[0], socket.create_connection(('127.0.0.1', BEHIND_RELAY))
        for pair in (ends, ends[::-1]):
            threading.Thread(target=forward, args=pair, daemon=True).start()


def a_retry_keeps_the_order_without_idempotence():
    victims = set()
    threading.Thread(target=relay, args=(socket.create_server(('127.0.0.1', RELAY)), victims), daemon=True).start()
    create(a, 'a.own', '')
    for forwards in ('true', 'false'):
        a.create(forwards, 1)
        a.produce(forwards, [f'{forwards}-{number:04}' for number in range(3000)], '-X', 'batch.num.messages=50')
        victims.add(f'{forwards}-1500'.encode())
        mirror = spawn(
            'mirror-acks.log',
            DOHLE,
            'connect-mirror-maker',
            mirror_file(
                a,
                b,
                f'b.bootstrap.servers = 127.0.0.1:{RELAY}',
                f'topics = {forwards}, a.own',
                'b.producer.acks = 1',
                'b.producer.batch.size = 2000',
                f'batch.forwarding.enabled = {forwards}',
                'emit.heartbeats.enabled = false',
                f'a->b.listeners = http://127.0.0.1:{REST}',
            ),
        )
        eventually(lambda: len(b.contents(f'a.{forwards}').get(0, [])) >= 3000)
        eventually(
            lambda: 'The topic a.own is not copied' in str(fetch(REST, '/connectors/MirrorSourceConnector/status'))
        )
        assert stop(mirror) == 0 and not victims and b.contents(f'a.{forwards}') == a.contents(forwards)


run_cases(
    the_copy_keeps_what_the_source_keeps_whatever_the_client_file_says,
    a_mirror_that_was_replaced_while_it_was_frozen_ends,
    a_retry_keeps_the_order_without_idempotence,
)
