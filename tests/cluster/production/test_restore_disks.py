"""The runbook "Restoring disks", with copies that were taken under load."""

import shutil

import dohle
import pytest
from confluent_kafka import TopicPartition
from deployment import PREREQUISITES, production_deployment
from fixtures import eventually, eventually_equal
from fixtures.manual import Section
from fixtures.manual_nodes import start_nodes, stop_nodes
from fixtures.probes import failure_of

pytestmark = [pytest.mark.builds('dohle_streams_library'), pytest.mark.requires(*PREREQUISITES)]


def take_copy(page, node):
    stop_nodes(node)
    copies = [directory.with_suffix('.copy') for directory in node.log_dirs]
    for directory, copy in zip(node.log_dirs, copies, strict=True):
        shutil.copytree(directory, copy)
    page.run('doctor', {'/var/lib/dohle/data': ' '.join(map(str, copies))})
    node.start()


def archive(production, start, stop):
    """Returns the values once most of them are only in the object store."""
    values = [f'기록-{number:01000}' for number in range(start, stop)]
    production.produce('archive', values)
    eventually(
        lambda: (
            int(production.cluster.run('get-offsets', '--topic', 'archive', '--time', 'earliest-local').split(':')[2])
            > start + 500
        )
    )
    return values


@pytest.mark.long
def test_cluster_continues_from_copies_of_different_times():
    with production_deployment() as production:
        cluster, brokers = production.cluster, production.brokers
        controllers = cluster.nodes[len(brokers) :]
        login = f'{cluster.bootstrap_servers} --command-config {cluster.properties_file(cluster.java_config())}'
        with Section('RUNBOOKS.md', 'Restoring disks', cluster.sandbox, {'HOST:9092': login}) as page:
            production.create_topic(
                'archive',
                config={'remote.storage.enable': 'true', 'local.retention.bytes': 1, 'segment.bytes': 1 << 20},
            )
            production.create_topic('single', replica_assignment=[[0]])
            archived = archive(production, 0, 2500)
            production.produce('single', ['copied'])
            take_copy(page, brokers[0])
            production.produce('single', ['lost'])
            with production.consumer(settings={'group.id': 'ahead'}) as consumer:
                consumer.commit(offsets=[TopicPartition('single', 0, 2)], asynchronous=False)
            take_copy(page, brokers[1])
            production.traffic.stop()
            for node in (brokers[2], *controllers):
                take_copy(page, node)
            archive(production, 2500, 5000)
            stop_nodes(*brokers)
            stop_nodes(*controllers)

            for directory in (directory for node in cluster.nodes for directory in node.log_dirs):
                shutil.rmtree(directory)
                directory.with_suffix('.copy').rename(directory)
            shutil.rmtree(brokers[1].log_dirs[1])
            cluster.sandbox.run(
                [
                    dohle.binary(),
                    'storage',
                    'format',
                    '-t',
                    cluster.cluster_id,
                    '-c',
                    brokers[1].config_file,
                    '--ignore-formatted',
                ]
            )
            assert '--accept-damage' in failure_of(page.run, 'restore-disks', {'my.properties': brokers[1].config_file})
            page.run('restore-disks', {'my.properties': f'{brokers[1].config_file} --accept-damage'})
            for node in [brokers[0], brokers[2], *controllers] * 2:  # it may be repeated
                page.run('restore-disks', {'my.properties': node.config_file})
            start_nodes(*controllers)
            start_nodes(*brokers)
            cluster.wait_until_ready()

            for node in brokers:
                assert len(page.run('find-hanging', {'BROKER_ID': node.id}).splitlines()) == 1
            eventually_equal(lambda: production.committed_offsets('ahead'), {('single', 0): 1})
        production.traffic.start()
        archived += archive(production, 2501, 5001)
        assert production.values('archive') == archived
