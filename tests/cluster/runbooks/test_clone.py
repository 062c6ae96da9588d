"""A second cluster starts from a copy of a node's disk, with the same object store."""

import shutil

import dohle
from fixtures import eventually, eventually_equal
from fixtures.manual_nodes import ManualNode

TIERED = '--config', 'remote.storage.enable=true', '--config', 'segment.bytes=1048576'
RECORDS = ''.join(f'{number:01000}\n' for number in range(1500))


class SingleNode(ManualNode):
    def __init__(self, sandbox, shards, store):
        self.address, controller = (f'127.0.0.1:{sandbox.reserve_port()}' for _ in range(2))
        settings = {
            'process.roles': 'broker,controller',
            'listeners': f'PLAINTEXT://{self.address},CONTROLLER://{controller}',
            'controller.listener.names': 'CONTROLLER',
            'controller.quorum.voters': f'1@{controller}',
            'offsets.topic.replication.factor': 1,
            'shards': shards,
            'remote.log.storage.url': store.as_uri(),
            'remote.log.manager.task.interval.ms': 2000,
            'rlmm.config.remote.log.metadata.topic.num.partitions': 1,
        }
        super().__init__(sandbox, 1, settings)

    def run(self, tool, *arguments, **options):
        self.sandbox.run([dohle.binary(), tool, '--bootstrap-server', self.address, *arguments], **options)

    def write(self, topic):
        self.run('console-producer', '--topic', topic, '--message-send-max-retries', 100, input=RECORDS)


def test_clone_leaves_the_objects_of_the_original_alone(sandbox, shards):
    store = sandbox.directory / 'store'
    store.mkdir()

    def objects():
        return set(store.glob('*/0/*'))

    original = SingleNode(sandbox, shards, store)
    original.format()
    original.start()
    for topic in 'deleted', 'expired', 'written':
        original.run('topics', '--create', '--topic', topic, *TIERED)
        original.write(topic)
    eventually(lambda: original.log.count('uploaded the offsets') == 3 and list(store.glob('dohle-leases/*')))
    before = objects()
    assert original.stop() == 0

    with dohle.Sandbox() as elsewhere:
        clone = SingleNode(elsewhere, shards, store)
        shutil.copytree(original.log_dir, clone.log_dir)
        [lease] = store.glob('dohle-leases/*')
        stopped = lease.read_text()
        original.start()
        eventually(lease.read_text, lambda text: text != stopped)

        clone.start()
        clone.run('topics', '--delete', '--topic', 'deleted')
        clone.run('configs', '--alter', '--topic', 'expired', '--add-config', 'retention.bytes=1')
        eventually(lambda: 'a deletion failed: broker 1' in clone.log or objects() != before)
        assert objects() == before
        clone.write('written')
        eventually(lambda: 'an upload failed: broker 1' in clone.log)
        assert 'a copy of its disk runs in another cluster' in clone.log
        assert objects() == before

        original.run('topics', '--delete', '--topic', 'deleted|expired|written')
        eventually_equal(objects, set())
