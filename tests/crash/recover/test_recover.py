"""`dohle recover` copies the commit journal's records into their segments. `compat/takeover` has Apache Kafka's side."""

import os

import dohle
import pytest
from fixtures.topics import Topics

NO_CHECKPOINTS = {
    'log.flush.offset.checkpoint.interval.ms': 3600000,
    'replica.high.watermark.checkpoint.interval.ms': 3600000,
}


def guarded(node):
    return ['dohle recover' in (directory / 'meta.properties').read_text() for directory in node.log_dirs]


def test_recover_after_a_power_loss(shards):
    with dohle.Broker(shards=shards, log_dirs=2, settings=NO_CHECKPOINTS) as broker:
        [node] = broker.nodes
        recover = [dohle.binary(), 'recover', '--config', node.config_file]
        broker.run('topics', '--create', '--topic', 'orders', '--partitions', 2)
        topics, values = Topics(broker), [f'value-{number}' for number in range(10)]
        for partition in range(2):
            topics['orders'].write(['synced'], partition=partition)
        for number, value in enumerate(values):
            topics['orders'].write([value], partition=number % 2)
        topics.close()
        with pytest.raises(dohle.CommandError, match='in use by another process'):
            broker.sandbox.run(recover)

        node.kill()
        segments = [path for directory in node.log_dirs for path in directory.glob('orders-*/*.log')]
        for segment in segments:  # only a log's first batch was synced in its own file
            os.truncate(segment, 12 + int.from_bytes(segment.read_bytes()[8:12], 'big'))
        assert guarded(node) == [True, True]
        assert 'is recovered' in broker.sandbox.run(recover)
        assert guarded(node) == [False, False]
        stored = b''.join(segment.read_bytes() for segment in segments)
        assert [value for value in values if value.encode() not in stored] == []
        assert not any((directory / '.kafka_cleanshutdown').exists() for directory in node.log_dirs)

        node.start()
        assert sorted(broker.run('consume', 'orders', '--raw').split()) == ['synced', 'synced', *values]
        assert node.stop() == 0
        assert guarded(node) == [False, False]
        assert 'needs no recovery' in broker.sandbox.run(recover)
