"""The options of a cluster, and the node settings that follow from them. Nothing here does I/O."""

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field

from ._properties import Settings
from ._sandbox import TIMEOUT_S
from ._security import NODE, PROTOCOLS

CONTROLLER = 'CONTROLLER'
_INTERNAL_TOPICS = ('offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic')
_MANAGED = {
    'node.id',
    'process.roles',
    'listeners',
    'metrics.listener',
    'log.dirs',
    'controller.quorum.bootstrap.servers',
    'controller.quorum.voters',
}


@dataclass(eq=False, repr=False)
class Layout:
    brokers: int = 3
    """The number of brokers. Their ids count from 0."""
    _: KW_ONLY
    controllers: int = 0
    """The number of dedicated controllers, whose ids follow the brokers'. With 0, the first three brokers are also controllers."""
    racks: Sequence[str] = ()
    """Assigned to the brokers in turn."""
    log_dirs: int = 1
    """The number of log directories of each broker."""
    shards: int = 1
    """The number of shards of each node."""
    settings: Settings = field(default_factory=dict)
    """For all nodes. Those for a role override them, and those for a node id override both."""
    broker_settings: Settings = field(default_factory=dict)
    controller_settings: Settings = field(default_factory=dict)
    node_settings: Mapping[int, Settings] = field(default_factory=dict)
    security: str = 'PLAINTEXT'
    """The protocol of the listeners that `listeners` does not name: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL."""
    listeners: Mapping[str, str] = field(default_factory=dict)
    """Protocols by listener name. Apart from CONTROLLER, clients use the first listener, and replication uses the last."""
    users: Mapping[str, str] = field(default_factory=dict)
    """Passwords by name, in addition to the super users `admin` and `node`."""
    registry: bool | Settings = False
    """True, or its settings, starts a Schema Registry."""
    connect: bool | Settings = False
    """True, or its settings, starts a distributed Connect worker."""
    rest: bool | Settings = False
    """True, or its settings, starts a REST proxy."""
    console: bool | Settings = False
    """True, or its settings, starts a web console."""
    port: int = 0
    """The port of the first broker's first listener; the other brokers take the next ones. With 0, all take free ports."""
    env: Mapping[str, str | None] = field(default_factory=dict)
    """Environment variables of the servers and tools, such as KAFKA_OPTS. None removes one."""
    timeout_s: float = TIMEOUT_S
    """The limit for each wait and each command."""

    def __post_init__(self) -> None:
        for name, minimum in {'brokers': 1, 'controllers': 0, 'log_dirs': 1, 'shards': 1}.items():
            if not isinstance(value := getattr(self, name), int) or value < minimum:
                raise ValueError(f'{name} must be an integer of at least {minimum}, not {value!r}')
        for name in (
            'settings',
            'broker_settings',
            'controller_settings',
            'node_settings',
            'listeners',
            'users',
            'env',
        ):
            if not isinstance(value := getattr(self, name), Mapping):
                raise TypeError(f'{name} must be a dict, not {value!r}')
        if not isinstance(self.port, int) or not 0 <= self.port <= 65536 - self.brokers:
            raise ValueError(f'port must be an integer from 0 to {65536 - self.brokers}, not {self.port!r}')
        if isinstance(self.racks, str | int):
            raise TypeError(f'racks must be a list of names, not {self.racks!r}')

        self._ids = range(self.brokers + self.controllers)
        self._voters = self._ids[self.brokers :] or self._ids[:3]
        if unknown := [node for node in self.node_settings if node not in self._ids]:
            raise ValueError(f'node_settings names {unknown}, but the node ids are {list(self._ids)}')
        if taken := {name for node in self._ids for name in self._overrides(node)} & _MANAGED:
            raise ValueError(
                f'The cluster sets {", ".join(sorted(taken))} itself; see the options brokers, controllers, listeners, port and log_dirs'
            )

        default = _protocol(self.security)
        named = {name.upper(): _protocol(protocol) for name, protocol in self.listeners.items()}
        self._broker_listeners = [name for name in named if name != CONTROLLER] or [default]
        self._protocols = {name: named.get(name, default) for name in [*self._broker_listeners, CONTROLLER]}
        if len(self._ids) > 1:
            for voter in self._voters:
                self._check_super_users(self._overrides(voter))

    def _check_super_users(self, settings: Settings) -> None:
        """Rejects a controller's settings if its authorizer would deny the other nodes, so that the start could only time out."""
        principal = 'User:ANONYMOUS' if self._protocols[CONTROLLER] == 'PLAINTEXT' else f'User:{NODE}'
        super_users = [name.strip() for name in str(settings.get('super.users', f'User:{NODE}')).split(';')]
        if settings.get('authorizer.class.name') and principal not in super_users:
            raise ValueError(
                f'The authorizer would deny the nodes, which connect to the controllers as {principal}. Add that to super.users, '
                "a string with semicolons, or pass security='SASL_PLAINTEXT' and leave super.users unset"
            )

    def _roles(self, node: int) -> list[str]:
        return ['broker'] * (node < self.brokers) + ['controller'] * (node in self._voters)

    def _listeners(self, node: int) -> list[str]:
        return self._broker_listeners * (node < self.brokers) + [CONTROLLER] * (node in self._voters)

    def _port(self, node: int, listener: str) -> int:
        return self.port + node if self.port and listener == self._broker_listeners[0] else 0

    def _known_protocols(self, node: int) -> dict[str, str]:
        """Those of the listeners that a node serves or connects to."""
        return {name: self._protocols[name] for name in [*self._listeners(node), CONTROLLER]}

    @property
    def _replicas(self) -> int:
        return min(self.brokers, 3)

    def _replication(self) -> Settings:
        """What fewer than three brokers need. A larger cluster runs with the node's defaults."""
        if self.brokers >= 3:
            return {}
        factors = [f'{name}.replication.factor' for name in ('default', *_INTERNAL_TOPICS)]
        minimums = ['min.insync.replicas', 'transaction.state.log.min.isr', 'share.coordinator.state.topic.min.isr']
        return dict.fromkeys(factors + minimums, self.brokers)

    def _defaults(self, node: int) -> Settings:
        settings: dict[str, object] = {
            'node.id': node,
            'process.roles': self._roles(node),
            'controller.listener.names': CONTROLLER,
            'listener.security.protocol.map': [
                f'{name}:{protocol}' for name, protocol in self._known_protocols(node).items()
            ],
            'shards': self.shards,
            'log.dir.reserve.bytes': 0,
            'log.dir.journal.bytes': 1 << 20,
        }
        if node < self.brokers:
            settings |= {
                'inter.broker.listener.name': self._broker_listeners[-1],
                'broker.rack': self.racks[node % len(self.racks)] if self.racks else None,
                'group.initial.rebalance.delay.ms': 0,
                'group.streams.initial.rebalance.delay.ms': 0,
                **{f'{topic}.num.partitions': 4 for topic in _INTERNAL_TOPICS},
            }
            settings.update(self._replication())
        return settings

    def _overrides(self, node: int) -> Settings:
        return {
            **self.settings,
            **(self.controller_settings if node in self._voters else {}),
            **(self.broker_settings if node < self.brokers else {}),
            **self.node_settings.get(node, {}),
        }


def _protocol(given: object) -> str:
    if (protocol := str(given).upper()) not in PROTOCOLS:
        raise ValueError(f'{given!r} is not a security protocol; use one of {", ".join(PROTOCOLS)}')
    return protocol
