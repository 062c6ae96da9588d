"""A cluster of either product on the simulated network, with default timeouts and a disk for each node that can turn slow."""

import contextlib
import dataclasses
import json
import pathlib
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Iterator

import wire
from harness import broker as brokers
from harness.cluster import COMMON, IDS
from harness.suite import SHARDS
from network import BROKER_PORT, CONTROLLER_PORT, Fault, Network, direct, routed

TOPIC = 'probe'
FOLLOWS, LEADS = 0, 1  # the partitions of TOPIC, by the role of the sick node
PARTITIONS = 3
FLUSH_S = 0.001
SETUP_TIMEOUT_S = 180
METADATA_TIMEOUT_S = 5
FILE_SYSTEM_SIZE = '4G'
JAVA_IPV4 = '-Djava.net.preferIPv4Stack=true'


@dataclasses.dataclass(frozen=True)
class Product:
    name: str
    storage_tool: list[str]
    server: list[str]
    settings: list[str]
    has_racks: bool = True
    has_own_file_systems: bool = False  # so that one node's can be frozen


def dohle() -> Product:
    return Product('Dohle', [brokers.DOHLE, 'storage'], [brokers.DOHLE, 'server'], [f'shards={SHARDS}'])


def kafka(libs: str) -> Product:
    java = [*brokers.JAVA, JAVA_IPV4, '-cp', f'{libs}/*']
    return Product('Kafka', [*java, 'kafka.tools.StorageTool'], [*java, 'kafka.Kafka'], [])


class Node(brokers.Process):
    """The nodes in IDS are also controllers."""

    def __init__(self, product: Product, number: int) -> None:
        super().__init__(f'{product.name}, node {number}')
        self.product = product
        self.number = number
        self.config = self.directory / 'server.properties'
        self.volume = self.directory / 'volume'
        self.data = self.directory / 'data'

    def settings(self) -> list[str]:
        ports = {'PLAINTEXT': BROKER_PORT} | ({'CONTROLLER': CONTROLLER_PORT} if self.number in IDS else {})
        return [
            *(setting for setting in COMMON if not setting.startswith('process.roles=')),
            *self.product.settings,
            'process.roles=' + ('broker,controller' if self.number in IDS else 'broker'),
            f'node.id={self.number}',
            *([f'broker.rack=zone-{self.number}'] if self.product.has_racks else []),
            f'log.dirs={self.data}',
            'controller.quorum.voters=' + ','.join(f'{voter}@{routed(voter)}:{CONTROLLER_PORT}' for voter in IDS),
            *(
                f'{key}=' + ','.join(f'{name}://{host(self.number)}:{port}' for name, port in ports.items())
                for key, host in (('listeners', direct), ('advertised.listeners', routed))
            ),
        ]

    def mount(self) -> None:
        image = self.directory / 'image'
        subprocess.run(['mkfs.ext4', '-q', image, FILE_SYSTEM_SIZE], check=True, stdout=self.log)
        self.data.mkdir()
        subprocess.run(['mount', '-o', 'loop', image, self.data], check=True)
        (self.data / 'lost+found').rmdir()

    def remove(self) -> None:
        if self.data.is_mount():
            subprocess.run(['umount', '--lazy', self.data], check=True)
        super().remove()

    def install(self, cluster_id: str) -> None:
        if self.product.has_own_file_systems:
            self.mount()
        self.config.write_text('\n'.join([*self.settings(), '']))
        command = [*self.product.storage_tool, 'format', '-t', cluster_id, '-c', str(self.config)]
        subprocess.run(command, check=True, stdout=self.log, stderr=self.log)
        library = self.directory / 'source_address.so'
        source = pathlib.Path(__file__).with_name('source_address.c')
        subprocess.run(['cc', '-shared', '-fPIC', '-o', library, source], check=True)
        self.volume.touch()
        self.delay_flushes(FLUSH_S)
        self.environment.update(
            LD_PRELOAD=f'{library} {brokers.PROGRAMS.resolve() / "libdohle_volume.so"}',
            DOHLE_VOLUME=str(self.volume),
            DOHLE_SOURCE_ADDRESS=direct(self.number),
        )

    def start(self) -> None:
        self.spawn([*self.product.server, str(self.config)])

    def delay_flushes(self, seconds: float) -> None:
        with self.volume.open('r+b') as file:  # the node has mapped it, so it must not be truncated
            file.write(struct.pack('qq', round(seconds * 1e6), 0))

    def metadata(self, topic: str = TOPIC) -> wire.Metadata:
        """Empty if the node does not respond."""
        deadline = time.monotonic() + METADATA_TIMEOUT_S
        try:
            with socket.create_connection((direct(self.number), BROKER_PORT), METADATA_TIMEOUT_S) as connection:
                response = wire.call(connection, wire.metadata_request(topic), lambda: time.monotonic() < deadline)
        except OSError:
            return wire.Metadata([], {})
        return wire.read_metadata(response)


class Cluster:
    """After start(), `sick` is the node that gets the fault, and `healthy` leads the partition FOLLOWS."""

    def __init__(self, product: Product, network: Network) -> None:
        self.product = product
        self.network = network
        self.cluster_id = brokers.random_uuid()
        self.nodes: list[Node] = []

    def add(self, number: int) -> Node:
        self.nodes.append(Node(self.product, number))
        self.nodes[-1].install(self.cluster_id)
        return self.nodes[-1]

    def start(self, is_controller_sick: bool) -> None:
        for node in [self.add(number) for number in IDS]:
            node.start()
        self.wait_for('all brokers', lambda: all(len(node.metadata().brokers) == len(IDS) for node in self.nodes))
        state = json.loads((self.nodes[0].directory / 'data/__cluster_metadata-0/quorum-state').read_text())
        controller, standby, self.third = sorted(self.nodes, key=lambda node: node.number != state['leaderId'])
        self.sick, self.healthy = (controller, standby) if is_controller_sick else (standby, controller)
        order = [self.healthy, self.sick, self.third]
        self.create(TOPIC, [order[first:] + order[:first] for first in range(PARTITIONS)])

    def create(self, topic: str, replicas: list[list[Node]]) -> None:
        assignment = ','.join(':'.join(str(node.number) for node in nodes) for nodes in replicas)
        self.tool('topics', '--create', '--topic', topic, '--replica-assignment', assignment)
        self.wait_for(f'the topic {topic}', lambda: all(node.metadata(topic).partitions for node in self.nodes))

    def restore_roles(self) -> None:
        """Call it just before the fault. After a pause of the machine, the sick node might otherwise already be excluded."""

        def has_roles() -> bool:
            partitions = self.healthy.metadata().partitions
            if not partitions or any(len(each.isr) < len(IDS) for each in partitions.values()):
                return False
            if (partitions[FOLLOWS].leader, partitions[LEADS].leader) == (self.healthy.number, self.sick.number):
                return True
            self.request_preferred_election()
            return False

        self.wait_for('full ISRs and preferred leaders', has_roles)

    def request_preferred_election(self) -> None:
        """The controller may reject it."""
        self.tool('leader-election', '--election-type', 'preferred', '--all-topic-partitions', check=False)

    def tool(self, name: str, *arguments: str, check: bool = True) -> None:
        command = [brokers.DOHLE, name, '--bootstrap-server', f'{direct(self.healthy.number)}:{BROKER_PORT}']
        done = subprocess.run([*command, *arguments], capture_output=True, text=True, check=False)
        if check and done.returncode != 0:
            raise SystemExit(f'{self.product.name}: {name} failed: {done.stdout}{done.stderr}')

    def check_running(self) -> None:
        for node in self.nodes:
            if not node.pids():
                raise SystemExit(f'{node.name} has exited:\n{node.end_of_log()}')

    def wait_for(self, subject: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + SETUP_TIMEOUT_S
        while not condition():
            self.check_running()
            if time.monotonic() > deadline:
                logs = '\n'.join(f'{node.name}:\n{node.end_of_log()}' for node in self.nodes)
                raise SystemExit(f'Timed out waiting for {subject}\n{logs}')
            time.sleep(0.1)


@contextlib.contextmanager
def running(product: Product, network: Network, is_controller_sick: bool = False) -> Iterator[Cluster]:
    cluster = Cluster(product, network)
    try:
        cluster.start(is_controller_sick)
        yield cluster
        cluster.check_running()
    finally:
        for node in cluster.nodes:
            node.remove()
        network.apply(Fault())
