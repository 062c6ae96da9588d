"""Tiered storage, which reaches its store through the proxy."""

import functools

import pytest
from deployment import acls
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


def test_segments_are_uploaded_read_and_deleted(production):
    topic = production.create_topic(
        'archive', config={'remote.storage.enable': 'true', 'local.retention.bytes': 1, 'segment.bytes': 1 << 20}
    )
    user = production.add_user('보관', [*acls.producer(topic), *acls.consumer(topic, '보관팀')])
    run = functools.partial(production.cluster.run, user=user)
    values = [f'기록-{number:01000}' for number in range(2500)]
    production.produce(topic, values, user=user)

    eventually(lambda: int(run('get-offsets', '--topic', topic, '--time', 'earliest-local').split(':')[2]) > 1000)
    assert production.store.keys(f'tiered/{topic}-')
    # The local segments alone are below this limit.
    assert 'an unknown number' in production.cluster.run('topics', 'set', topic, 'retention.bytes=2MB', '--dry-run')
    for rack in production.cluster.racks:
        assert (
            run(
                'console-consumer',
                '--topic',
                topic,
                '--partition',
                0,
                '--offset',
                0,
                '--max-messages',
                len(values),
                '--command-property',
                f'client.rack={rack}',
            ).split()
            == values
        )

    production.delete_topic(topic)
    eventually(lambda: production.store.keys(f'tiered/{topic}-'), lambda keys: not keys)
