"""Each record is in exactly one object."""

import json

import pytest
from fixtures import eventually, eventually_equal
from fixtures.minio import Minio

from .sink import JSON, by_field, sink_to, stored_records

pytestmark = [
    pytest.mark.shards(1),
    pytest.mark.builds('objects_test'),
    pytest.mark.connectors,
    pytest.mark.asan,
    pytest.mark.tsan,
]


def objects_at(*offsets):
    return [f'lake/t/partition=0/t+0+{offset:010}.json' for offset in offsets]


def test_delayed_write_of_a_replaced_task_overwrites_nothing(aws, worker, topics, bucket):
    records = [str(n) for n in range(1, 13)]
    topics['t'].write(records)
    sink = worker.create('sink', sink_to(bucket, {**JSON, 'flush.size': 4, 'store.url': aws.url}))
    delayed_put = eventually(lambda: aws.held_put)

    # The successor ends its first object where the replaced task did.
    sink.request('PATCH', 'config', {'flush.size': '8'})
    eventually_equal(lambda: stored_records(bucket), records)
    status, *_ = aws.forward(delayed_put)
    assert status == 412
    assert (bucket.keys(), stored_records(bucket)) == (objects_at(0, 4), records)

    # A new connector starts from the first offset, and would replace the objects.
    sink.delete()
    again = worker.create('again', sink_to(bucket, {**JSON, 'flush.size': 4}))
    again.wait_for('replacing it could lose records', state='FAILED')
    assert (bucket.keys(), stored_records(bucket)) == (objects_at(0, 4), records)
    again.configure({'enable.conditional.writes': False})
    eventually_equal(bucket.keys, objects_at(0, 4, 8))
    assert stored_records(bucket) == records


@pytest.mark.parametrize('batch', [40, pytest.param(150, marks=pytest.mark.long)])
def test_kills_of_the_worker_the_store_and_the_broker_lose_and_repeat_nothing(
    sandbox, start_worker, private_broker, topics, batch
):
    minio, [node], written = Minio(sandbox), private_broker.nodes, []
    bucket = minio.create_bucket('numbers')
    worker = start_worker(
        {'session.timeout.ms': 6000, 'consumer.session.timeout.ms': 6000}, distributed=True, env=minio.env
    )

    def write_more():
        for partition in 0, 1:
            numbers = range(len(written), len(written) + batch)
            topics['t'].write([{'n': n, 'k': n % 3} for n in numbers], partition=partition)
            written.extend(numbers)

    def wait_for_each_number_once():
        sink.wait_for(lag=0)  # cheaper than reading all objects for each poll
        eventually_equal(lambda: sorted(json.loads(record)['n'] for record in stored_records(bucket)), written)

    private_broker.run('topics', '--create', '--topic', 't', '--partitions', 2)
    write_more()
    sink = worker.create(
        'sink',
        sink_to(
            bucket,
            {
                **JSON,
                **by_field('k'),
                'flush.size': 23,
                'rotate.schedule.interval.ms': 300,
                'timezone': 'UTC',
                'errors.retry.delay.max.ms': 500,
            },
        ),
    )
    eventually(lambda: sink.summary().get('records'))
    worker.kill()  # It has objects left to upload.
    write_more()
    worker.start()
    sink.request('PATCH', 'config', {'flush.size': '17'})  # The objects now end at other records.
    wait_for_each_number_once()

    write_more()
    minio.kill()
    write_more()
    minio.start()
    write_more()
    node.kill()
    node.start()
    write_more()
    wait_for_each_number_once()
    assert worker.stop() == 0
