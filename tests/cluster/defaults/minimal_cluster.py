"""Clusters whose files have only the settings that a cluster needs."""

import re

import dohle
from fixtures.manual_nodes import ManualNode
from fixtures.probes import retried


class MinimalCluster:
    """Nodes 0 to 2 are brokers and voters. With `dedicated`, nodes 3 to 5 are the voters instead. None is started."""

    def __init__(self, sandbox, dedicated=False):
        self.sandbox = sandbox
        brokers = {node_id: f'127.0.0.1:{sandbox.reserve_port()}' for node_id in range(3)}
        voters = {node_id + 3 * dedicated: f'127.0.0.1:{sandbox.reserve_port()}' for node_id in range(3)}
        self.bootstrap_servers = ','.join(brokers.values())
        self.nodes = []
        for node_id in sorted(brokers | voters):
            roles = [('broker', 'PLAINTEXT', brokers), ('controller', 'CONTROLLER', voters)]
            own = [(role, name, addresses[node_id]) for role, name, addresses in roles if node_id in addresses]
            settings = {
                'process.roles': [role for role, _, _ in own],
                'listeners': [f'{name}://{address}' for _, name, address in own],
                'controller.listener.names': 'CONTROLLER',
                'controller.quorum.voters': [f'{voter}@{address}' for voter, address in voters.items()],
            }
            node = ManualNode(sandbox, node_id, settings)
            node.addresses = {name: address for _, name, address in own}
            node.format()
            self.nodes.append(node)

    def run(self, tool, *arguments):
        return self.sandbox.run([dohle.binary(), tool, *arguments, '--bootstrap-server', self.bootstrap_servers])

    def replication(self, topic):
        """The replication factor and the effective min.insync.replicas."""
        described = retried(self.run, 'topics', '--describe', '--topic', topic)
        found = re.search(r'ReplicationFactor: (\d+).*min.insync.replicas=(\d+)', described)
        return int(found[1]), int(found[2])
