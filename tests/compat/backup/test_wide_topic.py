"""A topic with more partitions than a controller creates for one request."""

import pytest
from fixtures import eventually

pytestmark = pytest.mark.shards(1)

PARTITIONS = 10_001


@pytest.mark.long  # it creates and removes 30,000 logs
def test_a_restore_and_a_mirror_add_partitions_in_steps(source, target, backup):
    def is_copied():
        topic = target.topics().get('wide')
        return topic and len(topic.partitions) == PARTITIONS and last_end_offset() == f'wide:{PARTITIONS - 1}:1'

    def last_end_offset():
        return target.cluster.run('get-offsets', '--topic-partitions', f'wide:{PARTITIONS - 1}').strip()

    source.create('wide', PARTITIONS // 2, retention_ms=-1)
    source.cluster.run('topics', '--alter', '--topic', 'wide', '--partitions', str(PARTITIONS))
    source.write('wide', ['last'], partition=PARTITIONS - 1)
    backup.take(source)
    assert 'Restored and verified 1 topics' in backup.restore(target)
    assert is_copied()

    target.delete('wide')
    backup.spawn('mirror', '--from', source.address, '--to', target.address)
    eventually(is_copied)
