"""A broker that loses power sends no reset, so calls to it must end when it is fenced."""

import dohle
from fixtures import eventually


def test_share_group_continues_with_a_new_coordinator(shards):
    # Far above the time for which the test waits.
    settings = {
        'request.timeout.ms': 600_000,
        'min.insync.replicas': 2,
        'share.coordinator.state.topic.num.partitions': 1,
        'offsets.topic.num.partitions': 1,
    }
    with dohle.Cluster(controllers=1, shards=shards, settings=settings) as cluster:
        for topic, replicas in {'t': '0:1', '__consumer_offsets': '0:1', '__share_group_state': '2:1:0'}.items():
            cluster.run('topics', '--create', '--topic', topic, '--replica-assignment', replicas)
        server = ['--bootstrap-server', next(iter(cluster.nodes[0].addresses.values()))]
        cluster.sandbox.spawn(
            'load',
            [
                dohle.binary(),
                'producer-perf-test',
                '--topic',
                't',
                '--num-records',
                100_000,
                '--record-size',
                10,
                '--throughput',
                50,
                *server,
            ],
        )
        consumer = cluster.sandbox.spawn(
            'consumer', [dohle.binary(), 'console-share-consumer', '--topic', 't', '--group', 'g', *server]
        )

        def wait_for_records(count):
            target = len(consumer.log.splitlines()) + count
            eventually(lambda: len(consumer.log.splitlines()) > target)

        wait_for_records(20)
        cluster.nodes[2].pause()
        # A tool could send its request to the frozen broker, and wait there.
        eventually(lambda: 'Fencing broker 2' in cluster.nodes[3].log)
        wait_for_records(100)
