"""Puts the racks of the deployment into three zones: a round trip between brokers takes 2 ms, and each flush 1 ms more.

Clients and the connections to controllers are not delayed. A test that uses this needs the build target `dohle_volume`.
"""

import contextlib
import struct

from bench.harness.relay import Relay
from fixtures import built
from fixtures.manual_nodes import restart

ROUND_TRIP_S = 0.002
FLUSH_US = 1000
# Both are well above the thresholds of a demotion.
SLOW_ROUND_TRIP_S = 0.4
SLOW_FLUSH_US = 200_000


def set_volume(path, flush_us, operations_per_second=0):
    path.touch()
    with path.open('r+b') as file:  # a node may have mapped it, so it must not be truncated
        file.write(struct.pack('qq', flush_us, operations_per_second))


class Zones:
    """An argument of production_deployment(). Create it while DOHLE_BINARY names a program of this build."""

    def __init__(self, directory):
        self._shared_volume = directory / 'volume'
        self._broker_volumes, self._relays = {}, {}
        self.limit_disks(0)
        self.env = {'LD_PRELOAD': str(built('tests/libdohle_volume.so')), 'DOHLE_VOLUME': str(self._shared_volume)}

    def limit_disks(self, operations_per_second):
        """The limit applies to each node separately, and 0 removes it."""
        for volume in (self._shared_volume, *self._broker_volumes.values()):
            set_volume(volume, FLUSH_US, operations_per_second)

    def separate(self, cluster):
        """Restarts each broker with a volume of its own. The others then reach it through a delaying relay."""
        for node in cluster.nodes[: cluster.brokers]:
            port = int(node.addresses['INTERNAL'].rpartition(':')[2])
            relay = self._relays[node] = Relay(cluster.sandbox.reserve_port(), port, ROUND_TRIP_S)
            addresses = node.addresses | {'INTERNAL': relay.address}
            node.settings['advertised.listeners'] = [f'{name}://{address}' for name, address in addresses.items()]
            volume = self._broker_volumes[node] = self._shared_volume.with_suffix(f'.{node.id}')
            set_volume(volume, FLUSH_US)
            node.command = ['env', f'DOHLE_VOLUME={volume}', *node.command]
            restart(node)

    @contextlib.contextmanager
    def slow_disk(self, broker):
        set_volume(self._broker_volumes[broker], SLOW_FLUSH_US)
        try:
            yield
        finally:
            set_volume(self._broker_volumes[broker], FLUSH_US)

    @contextlib.contextmanager
    def slow_link(self, broker):
        """Delays the connections that the other brokers open to this one."""
        self._relays[broker].delay_s = SLOW_ROUND_TRIP_S / 2
        try:
            yield
        finally:
            self._relays[broker].delay_s = ROUND_TRIP_S / 2
