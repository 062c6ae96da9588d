"""The arguments of cases.py, and the steps that its cases share."""

import functools
import os
import pathlib
import socket
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import console_process
from console_process import ApiError

BOOTSTRAP, WORK, NODE_3, REGISTRY, WORKER = (
    sys.argv[1],
    pathlib.Path(sys.argv[2]),
    int(sys.argv[3]),
    sys.argv[4],
    sys.argv[5],
)
SASL = (
    '--bootstrap-server',
    sys.argv[6],
    '--override',
    'security.protocol=SASL_PLAINTEXT',
    '--override',
    'sasl.mechanism=PLAIN',
    '--override',
    'refresh.interval.ms=500',
)
DOHLE = os.environ['DOHLE']
Console = functools.partial(console_process.Console, os.environ['TIMEOUTS_FILE'])
HOSTILE = '<img src=x> /../%2F "한" \nINFO forged'


def eventually(check):
    end = time.monotonic() + 90
    while True:
        try:
            if result := check():
                return result
        except ApiError:
            if time.monotonic() > end:
                raise
        assert time.monotonic() < end, 'it did not happen in time'
        time.sleep(0.3)


def await_metadata(api):
    """Until every broker has applied all changes so far. They do so in order, and the console waits for each after it creates a topic."""
    api.call('POST', '/topics', name='barrier', partitions=1, replicationFactor=1)
    api.call('DELETE', '/topics/barrier')


def produce(topic, lines, *options):
    subprocess.run(
        ['kcat', '-m', '60', '-b', BOOTSTRAP, '-P', '-t', topic, '-K', '|', *options],
        input=''.join(f'{line}\n' for line in lines),
        text=True,
        check=True,
        stderr=subprocess.DEVNULL,
    )


def produce_at(api, topic, partition, timestamps):
    """One batch for each timestamp, with the value "v". kcat cannot set timestamps."""

    def crc32c(data):
        crc = 0xFFFFFFFF
        for byte in data:
            crc ^= byte
            for _ in range(8):
                crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
        return crc ^ 0xFFFFFFFF

    def is_appended(timestamp):
        records = struct.pack('>hiqqqhii', 0, 0, timestamp, timestamp, -1, -1, -1, 1) + b'\x0e\0\0\0\x01\x02v\0'
        batch = struct.pack('>qiibI', 0, len(records) + 9, -1, 2, crc32c(records)) + records
        request = (
            struct.pack('>hhihhhiih', 0, 3, 1, -1, -1, -1, 30000, 1, len(topic))
            + topic.encode()
            + struct.pack('>iii', 1, partition, len(batch))
            + batch
        )
        with socket.create_connection(address.rsplit(':', 1)) as connection, connection.makefile('rb') as response:
            connection.sendall(struct.pack('>i', len(request)) + request)
            return response.read(24 + len(topic)).endswith(b'\0\0')  # the error code

    leader = eventually(lambda: api.get(f'/topics/{topic}')['partitions'][partition]['leader'])
    address = api.get(f'/brokers/{leader}')['broker']['address']
    for timestamp in timestamps:
        eventually(lambda: is_appended(timestamp))


def consumed(topic):
    text = subprocess.check_output(
        [
            'kcat',
            '-m',
            '60',
            '-b',
            BOOTSTRAP,
            '-C',
            '-q',
            '-e',
            '-t',
            topic,
            '-X',
            'fetch.wait.max.ms=10',
            '-f',
            '%p %o %k %s\n',
        ],
        text=True,
    )
    return sorted((int(p), int(o), k, v) for p, o, k, v in (line.split(' ', 3) for line in text.splitlines()))


def open_transaction(topic):
    """A producer whose records are in the log, and not committed."""
    process = subprocess.Popen(
        [
            'kcat',
            '-m',
            '60',
            '-b',
            BOOTSTRAP,
            '-P',
            '-t',
            topic,
            '-p',
            '0',
            '-X',
            f'transactional.id={topic}',
            '-X',
            'transaction.timeout.ms=900000',
        ],
        stdin=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
    )
    process.stdin.write(b'uncommitted\n' * 2000)
    process.stdin.flush()
    return process


def problems(api):
    return {problem['kind']: problem['names'] for problem in api.get('/overview')['problems']}


def rejection(api, method, path, **body):
    """The message of a request that must get 400, also if it is confirmed."""
    try:
        response = api.call(method, path, **body)
    except ApiError as error:
        assert error.status == 400, (method, path, body, error)
        return error.body['message']
    raise AssertionError((method, path, body, response))
