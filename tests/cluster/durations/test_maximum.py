"""People write Long.MAX_VALUE for "never". If it overflows, it means "at once" instead."""

import os
import re
import time
from pathlib import Path

import dohle
from fixtures import ROOT, eventually

from .tables import NEVER


def unbounded_durations():
    """The node's 64-bit time settings whose range has no upper end."""
    tables = '\n'.join((ROOT / 'src/broker/config/settings' / name).read_text() for name in ('server.txt', 'dohle.txt'))
    return re.findall(r'(?m)^(?:server \| )?(\S+\.(?:ms|seconds)) \| long \| \S+ \| *(?:range -?\d+\.\.)? *\|', tables)


def is_idle(node):
    def cpu_s():
        return sum(map(int, Path(f'/proc/{node.pid}/stat').read_text().rpartition(')')[2].split()[11:13])) / os.sysconf(
            'SC_CLK_TCK'
        )

    before = cpu_s()
    time.sleep(1)
    return cpu_s() - before < 0.05


def test_cluster_works_and_becomes_idle(shards):
    names = unbounded_durations()
    assert {'replica.lag.time.max.ms', 'log.stray.retention.ms', 'leader.imbalance.check.interval.seconds'} <= set(
        names
    )
    with dohle.Cluster(shards=shards, settings=dict.fromkeys(names, NEVER)) as cluster:
        cluster.run('topics', '--create', '--topic', 'orders', '--partitions', 3, '--replication-factor', 3)
        cluster.run('console-producer', '--topic', 'orders', input='first\n')
        assert 'first' in cluster.run(
            'console-consumer', '--topic', 'orders', '--group', 'shop', '--from-beginning', '--max-messages', 1
        )
        eventually(lambda: all(map(is_idle, cluster.nodes)))


def test_tombstones_and_deleted_files_are_kept(shards):
    settings = {
        'log.cleanup.policy': 'compact',
        'log.cleaner.backoff.ms': 100,
        'log.cleaner.min.cleanable.ratio': 0,
        'log.roll.ms': 1,
    }
    retention = {'never': NEVER, 'soon': 2000}
    with dohle.Broker(shards=shards, settings=settings) as broker:

        def produce(topic, line):
            broker.run(
                'console-producer',
                '--topic',
                topic,
                '--reader-property',
                'parse.key=true',
                '--reader-property',
                'null.marker=NULL',
                input=line,
            )

        def first_key(topic):
            return broker.run(
                'console-consumer',
                '--topic',
                topic,
                '--partition',
                0,
                '--from-beginning',
                '--max-messages',
                1,
                '--formatter-property',
                'print.key=true',
            ).partition('\t')[0]

        def has_lost_tombstone(topic):
            for each in retention:
                produce(each, 'other\tvalue\n')
            return first_key(topic) == 'other'

        for topic, ms in retention.items():
            broker.run(
                'topics',
                '--create',
                '--topic',
                topic,
                '--partitions',
                1,
                '--config',
                f'delete.retention.ms={ms}',
                '--config',
                f'file.delete.delay.ms={ms}',
            )
            produce(topic, 'gone\tNULL\n')
        eventually(lambda: has_lost_tombstone('soon'))
        assert first_key('never') == 'gone'

        for topic in retention:
            broker.run('topics', '--delete', '--topic', topic)
        directory = broker.nodes[0].directory
        eventually(lambda: not any(directory.glob('*/soon-0*')))
        assert any(directory.glob('*/never-0.*-delete'))
