"""Single-node clusters and mirrors as processes, for the tests of mirroring."""

import atexit
import json
import os
import pathlib
import random
import subprocess
import sys
import time
import traceback
import urllib.request

DOHLE = os.environ['DOHLE']
WORK = pathlib.Path(sys.argv[1])
PORTS = [int(port) for port in sys.argv[2:]]
# By default kcat waits only 5 s for metadata, and for the transaction coordinator.
KCAT = ['kcat', '-m', '60']


def spawn(log, *command):
    with open(WORK / log, 'a') as out:
        process = subprocess.Popen(command, stdout=out, stderr=out)
    atexit.register(process.kill)
    return process


def stop(process):
    process.terminate()
    return process.wait(120)


def eventually(check, seconds=150):
    end = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < end, 'it did not happen in time'
        # A fixed interval can keep missing a periodic state: a task that restarts every second is FAILED for only 200 ms of it.
        time.sleep(random.SystemRandom().uniform(0.25, 0.75))
    return result


class Cluster:
    """`listener` is a second one, such as `SASL_SSL://127.0.0.1:9093`; `server` starts another broker than Dohle."""

    def __init__(self, name, *settings, listener=None, server=(DOHLE, 'server')):
        self.name, self.server, port, controller = name, server, PORTS.pop(), PORTS.pop()
        self.address = f'127.0.0.1:{port}'
        self.file = WORK / f'{name}.properties'
        listeners = ','.join(
            filter(None, [f'PLAINTEXT://{self.address}', f'CONTROLLER://127.0.0.1:{controller}', listener])
        )
        self.file.write_text(
            f'process.roles=broker,controller\nnode.id=1\nlisteners={listeners}\n'
            f'controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=127.0.0.1:{controller}\nlog.dirs={WORK / name}\n'
            'offsets.topic.replication.factor=1\noffsets.topic.num.partitions=2\ntransaction.state.log.replication.factor=1\n'
            'transaction.state.log.min.isr=1\ntransaction.state.log.num.partitions=2\ngroup.initial.rebalance.delay.ms=0\n'
            f'auto.create.topics.enable=false\nshards={os.environ.get("DOHLE_SHARDS", 1)}\n'
            + ''.join(f'{line}\n' for line in settings)
        )
        self.id = subprocess.check_output([DOHLE, 'storage', 'random-uuid'], text=True).strip()
        subprocess.run(
            [DOHLE, 'storage', 'format', '--standalone', '-t', self.id, '-c', self.file],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        self.start()

    def start(self):
        self.process = spawn(f'{self.name}.log', *self.server, self.file)
        eventually(self.responds, 300)

    def responds(self):
        assert self.process.poll() is None, (WORK / f'{self.name}.log').read_text()[-1500:]
        try:
            return self.tool('broker-api-versions')
        except subprocess.CalledProcessError:
            return None

    def kill(self):
        self.process.kill()
        self.process.wait()

    def tool(self, name, *arguments):
        return subprocess.run(
            [DOHLE, name, '--bootstrap-server', self.address, *map(str, arguments)],
            check=True,
            capture_output=True,
            text=True,
        ).stdout

    def create(self, topic, partitions, *configs):
        self.tool(
            'topics',
            '--create',
            '--topic',
            topic,
            '--partitions',
            partitions,
            *(f'--config={config}' for config in configs),
        )

    def topics(self):
        return set(self.tool('topics', '--list').split())

    def produce(self, topic, values, *options):
        subprocess.run(
            [*KCAT, '-b', self.address, '-P', '-t', topic, '-K', '|', '-Z', *options],
            text=True,
            check=True,
            stderr=subprocess.DEVNULL,
            input=''.join(f'k{random.randrange(99)}|{value}\n' for value in values),
        )

    def records(self, topic):
        """By partition, in order: the offset, and what a copy must have in common with it."""
        text = subprocess.run(
            [
                *KCAT,
                '-b',
                self.address,
                '-C',
                '-q',
                '-e',
                '-Z',
                '-t',
                topic,
                '-X',
                'fetch.wait.max.ms=10',
                '-f',
                '%p %o %T %k %h %s\n',
            ],
            capture_output=True,
            text=True,
            check=False,
        ).stdout
        partitions = {}
        for partition, offset, rest in (line.split(' ', 2) for line in text.splitlines()):
            partitions.setdefault(int(partition), []).append((int(offset), rest))
        return partitions

    def contents(self, topic):
        return {partition: [content for _, content in records] for partition, records in self.records(topic).items()}

    def commit(self, group, topic, offsets):
        (WORK / 'offsets.csv').write_text(
            ''.join(f'{topic},{partition},{offset}\n' for partition, offset in offsets.items())
        )
        self.tool(
            'consumer-groups', '--reset-offsets', '--group', group, '--from-file', WORK / 'offsets.csv', '--execute'
        )

    def unread(self, group, topic):
        """What the group would receive."""
        try:
            rows = [line.split() for line in self.tool('consumer-groups', '--describe', '--group', group).splitlines()]
        except subprocess.CalledProcessError:
            return None
        committed = {int(row[2]): int(row[3]) for row in rows if row[:2] == [group, topic]}
        records = self.records(topic)
        return {
            partition: [content for offset, content in records.get(partition, []) if offset >= start]
            for partition, start in committed.items()
        }


class Migration:
    """A run of `dohle mirror` that may change offsets."""

    def __init__(self, source, target, *options):
        self.log = WORK / f'mirror-{source.name}-to-{target.name}.log'
        self.log.write_text('')
        clusters = ['--from', source.address, '--to', target.address]
        self.process = spawn(self.log.name, DOHLE, 'mirror', *clusters, '--accept=offsets', *options)

    def last_line(self):
        return next((line for line in reversed(self.log.read_text().splitlines()) if line.startswith('Copied ')), '')

    def wait_for(self, text):
        eventually(lambda: text in self.last_line())

    def __enter__(self):
        return self

    def __exit__(self, *error):
        assert stop(self.process) == 0


def mirror_file(a, b, *lines):
    factors = [
        f'{topic}replication.factor = 1'
        for topic in (
            '',
            'checkpoints.topic.',
            'heartbeats.topic.',
            'offset-syncs.topic.',
            'offset.storage.',
            'status.storage.',
            'config.storage.',
        )
    ]
    intervals = [
        f'{work}.interval.seconds = 1'
        for work in ('refresh.topics', 'refresh.groups', 'sync.topic.configs', 'sync.group.offsets', 'emit.checkpoints')
    ]
    path = WORK / f'{a.name}-{b.name}.mm2'
    path.write_text(
        '\n'.join(
            [
                f'clusters = {a.name}, {b.name}',
                f'{a.name}.bootstrap.servers = {a.address}',
                f'{b.name}.bootstrap.servers = {b.address}',
                f'{a.name}->{b.name}.enabled = true',
                'sync.group.offsets.enabled = true',
                'offset.storage.partitions = 1',
                'status.storage.partitions = 1',
                f'{a.name}.consumer.isolation.level = read_committed',
                *factors,
                *intervals,
                *lines,
                '',
            ]
        )
    )
    return path


def fetch(port, path):
    try:
        with urllib.request.urlopen(f'http://127.0.0.1:{port}{path}', timeout=30) as response:
            text = response.read().decode()
        return text if path == '/metrics' else json.loads(text)
    except OSError:
        return ''


def run_cases(*cases):
    for case in cases:
        try:
            case()
            print('ok     ', case.__name__, flush=True)
        except Exception:
            print(
                'FAILED ',
                case.__name__,
                traceback.format_exc(),
                *(path.read_text()[-1500:] for path in WORK.glob('mirror*.log')),
                flush=True,
            )
