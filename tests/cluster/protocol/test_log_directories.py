"""Which log directory a replica gets, and how requests name the directories."""

import json
import os
import struct

import dohle
import pytest
from fixtures import eventually, eventually_equal
from node import wire

from .requests_by_hand import ALTER_REPLICA_LOG_DIRS, DESCRIBE_LOG_DIRS, call, topic_t

UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICA_ASSIGNMENT = 3, 39


@pytest.fixture
def broker(shards):
    with dohle.Broker(shards=shards, log_dirs=2) as started:
        yield started


def create(broker, topic='t', partitions=4):
    broker.run('topics', '--create', '--topic', topic, '--partitions', partitions)


def replicas_in(directory, topic='t'):
    return len(list(directory.glob(f'{topic}-?')))


def move(node, directory, partitions):
    """The errors of AlterReplicaLogDirs."""
    body = wire.array([wire.text(str(directory)) + topic_t([struct.pack('>i', partition) for partition in partitions])])
    return {error for _, error in struct.iter_unpack('>ih', call(node, ALTER_REPLICA_LOG_DIRS, 1, body)[15:])}


def cordon(broker, value):
    broker.run(
        'configs',
        '--alter',
        '--broker',
        0,
        *(['--add-config', f'cordoned.log.dirs={value}'] if value else ['--delete-config', 'cordoned.log.dirs']),
    )


def test_directory_chosen_before_the_topic_exists(broker):
    node = broker.nodes[0]
    assert move(node, node.log_dirs[1], range(4)) == {UNKNOWN_TOPIC_OR_PARTITION}
    create(broker)
    eventually_equal(lambda: replicas_in(node.log_dirs[1]), 4)


def test_relative_directories_have_absolute_names(broker):
    node = broker.nodes[0]
    create(broker)
    node.stop()
    relative = [os.path.relpath(directory) for directory in node.log_dirs]
    node.settings['log.dirs'] = relative
    node.start()
    described = json.loads(broker.run('log-dirs', '--describe').splitlines()[-1])['brokers'][0]['logDirs']
    absolute = [os.path.join(os.getcwd(), directory) for directory in relative]
    assert [directory['logDir'] for directory in described] == absolute
    for name, directory in (absolute[0], node.log_dirs[0]), (relative[1], node.log_dirs[1]):
        eventually_equal(lambda name=name: move(node, name, range(4)), {0})
        eventually_equal(lambda directory=directory: replicas_in(directory), 4)


def test_directories_may_end_in_a_slash(broker):
    node = broker.nodes[0]
    create(broker)
    node.stop()
    node.settings['log.dirs'] = [f'{directory}/' for directory in node.log_dirs]
    node.start()
    for directory, suffix in zip(node.log_dirs, ['', '/'], strict=True):
        eventually_equal(lambda name=f'{directory}{suffix}': move(node, name, range(4)), {0})
        eventually_equal(lambda directory=directory: replicas_in(directory), 4)


def test_cordon_is_not_reported_before_the_metadata_version_has_it(broker, tmp_path):
    node = broker.nodes[0]

    def is_cordoned():
        """The last field of the only directory, before the tagged fields of it and of the response."""
        return call(node, DESCRIBE_LOG_DIRS, 5, bytes([0, 1, 0]))[-3] == 1

    node.stop()
    node.settings |= {'log.dirs': tmp_path, 'cordoned.log.dirs': '*'}
    file = broker.properties_file(node.settings)
    broker.sandbox.run(
        [
            dohle.binary(),
            'storage',
            'format',
            '--release-version',
            '4.2',
            '--standalone',
            '-t',
            broker.cluster_id,
            '-c',
            file,
        ]
    )
    node.start()
    assert not is_cordoned()
    broker.run('features', 'upgrade', '--release-version', '4.3')
    eventually(is_cordoned)


def test_cordoned_directory_gets_no_replicas(broker):
    node = broker.nodes[0]
    first, second = node.log_dirs
    cordon(broker, first)
    eventually_equal(lambda: move(node, first, [0]), {INVALID_REPLICA_ASSIGNMENT})
    node.stop()
    node.start()
    create(broker)
    eventually_equal(lambda: replicas_in(second), 4)

    def creation_error():
        try:
            create(broker, f'other{len(attempts)}', 1)
        except dohle.CommandError as error:
            return str(error)
        attempts.append('created')
        return ''

    attempts = []
    cordon(broker, '*')
    assert 'cordoned' in eventually(creation_error)
    cordon(broker, None)
    eventually_equal(creation_error, '')
    eventually_equal(lambda: move(node, first, range(4)), {0})
