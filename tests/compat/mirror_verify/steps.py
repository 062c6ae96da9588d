"""What the tests of verified mirrors do to a cluster, beyond clusters.py."""

import json
import shutil
import socket
import struct
import subprocess
import time

from clusters import DOHLE, KCAT, WORK, eventually, stop

NOW, DAY, SAFE = int(time.time() * 1000), 86_400_000, 'it is safe to switch'
TRANSFORM = (
    'a->b.transforms = mark',
    'a->b.transforms.mark.type = org.apache.kafka.connect.transforms.InsertHeader',
    'a->b.transforms.mark.header = via',
    'a->b.transforms.mark.value.literal = mirror',
    'a->b.header.converter = org.apache.kafka.connect.storage.SimpleHeaderConverter',
)


def append(cluster, topic, value, key='k', timestamp=NOW):
    """One record with a chosen timestamp, which kcat cannot write. Keys and values are short."""

    def field(text):
        return b'\1' if text is None else bytes([2 * len(text)]) + text.encode()

    record = b'\0\0\0' + field(key) + field(value) + b'\0'
    body = struct.pack('>hiqqqhii', 0, 0, timestamp, timestamp, -1, -1, -1, 1) + bytes([2 * len(record)]) + record
    crc = 0xFFFFFFFF
    for byte in body:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    batch = struct.pack('>qiibI', 0, len(body) + 9, -1, 2, crc ^ 0xFFFFFFFF) + body
    request = (
        struct.pack('>hhihhhiih', 0, 3, 1, -1, -1, -1, 10000, 1, len(topic))
        + topic.encode()
        + struct.pack('>iii', 1, 0, len(batch))
        + batch
    )

    def is_stored():
        with socket.create_connection(('127.0.0.1', int(cluster.address.split(':')[1]))) as connection:
            connection.sendall(struct.pack('>i', len(request)) + request)
            return connection.makefile('rb').read(24 + len(topic))[-2:] == b'\0\0'

    eventually(is_stored)


def create(cluster, topic, values, *configs):
    cluster.create(topic, 1, 'retention.ms=-1', *configs)
    for value in values:
        append(cluster, topic, value)


def committed(cluster, group):
    """By partition. Empty if the group does not exist."""
    text = subprocess.run(
        [DOHLE, 'consumer-groups', '--bootstrap-server', cluster.address, '--describe', '--group', group],
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    return {int(line.split()[2]): int(line.split()[3]) for line in text.splitlines() if line.startswith(group + ' ')}


def delete_records(cluster, topic, offset):
    (WORK / 'delete.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'offset': offset}]})
    )
    cluster.tool('delete-records', '--offset-json-file', WORK / 'delete.json')


def abort_transaction(cluster, topic):
    """The next producer with the transactional ID "t" aborts what the killed one has left open."""
    before = cluster.tool('get-offsets', '--topic', topic)
    with subprocess.Popen(
        [*KCAT, '-b', cluster.address, '-P', '-t', topic, '-k', 'aborted', '-X', 'transactional.id=t'],
        stdin=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    ) as producer:
        producer.stdin.write(('aborted' * 20 + '\n') * 1000)
        producer.stdin.flush()
        eventually(lambda: cluster.tool('get-offsets', '--topic', topic) != before)
        producer.kill()


def save(cluster, topic):
    assert stop(cluster.process) == 0
    shutil.copytree(WORK / cluster.name / f'{topic}-0', WORK / 'saved')
    cluster.start()


def restore(cluster, topic):
    """As after an unclean leader election: the partition loses what followed save(), and gets a new leader epoch."""
    assert stop(cluster.process) == 0
    shutil.rmtree(WORK / cluster.name / f'{topic}-0')
    (WORK / 'saved').rename(WORK / cluster.name / f'{topic}-0')
    cluster.start()


def expect(source, target, topics, status, text, *options):
    """Runs `dohle mirror`, by default with --verify. Offsets may change."""
    ran = subprocess.run(
        [
            DOHLE,
            'mirror',
            '--from',
            source.address,
            '--to',
            target.address,
            '--topics',
            topics,
            '--accept=offsets',
            *map(str, options or ['--verify']),
        ],
        capture_output=True,
        text=True,
        timeout=150,
        check=False,
    )
    assert ran.returncode == status and text in ran.stdout + ran.stderr, ran
