"""Formats and starts the nodes of a layout, and connects clients, tools and services to them."""

from __future__ import annotations

import base64
import re
import secrets
import ssl
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from . import _security
from ._errors import Error
from ._layout import CONTROLLER, Layout
from ._program import binary, environment
from ._properties import Settings, to_properties
from ._sandbox import HOST, Command, Process, Sandbox
from ._security import ADMIN, Credentials
from ._service import Service


class Node(Service):
    """A broker, a controller, or both.

    start() waits until all running nodes are ready. While too few controllers run for that, it waits only until this node responds.
    """

    def __init__(self, cluster: Cluster, node_id: int) -> None:
        super().__init__(cluster.sandbox, f'node-{node_id}', 'server', cluster.env)
        self.id = node_id
        self.roles = cluster._roles(node_id)
        self.addresses = {
            name: f'{HOST}:{cluster.sandbox.reserve_port(cluster._port(node_id, name))}'
            for name in cluster._listeners(node_id)
        }
        """HOST:PORT by listener name."""
        self.log_dirs = [
            self.directory / f'data-{index}' for index in range(cluster.log_dirs if 'broker' in self.roles else 1)
        ]
        self._cluster = cluster

    def _wait_for_start(self) -> None:
        if self._cluster._has_quorum():
            self._cluster.wait_until_ready()
        self.wait_until(lambda: self._get('/health/alive'))

    def _wait_until_ready(self, peers: Sequence[Node]) -> None:
        self.wait_until(lambda: self._get('/health/ready'), watch=peers)
        # A healthy broker may not have learned yet that the others are unfenced, and would hide them from clients.
        brokers = sum('broker' in peer.roles for peer in peers)
        if 'broker' in self.roles and brokers > 1:
            self.wait_until(
                lambda: self._metric('kafka_controller_kafkacontroller_activebrokercount') >= brokers, watch=peers
            )
            # The health check ignores partitions without a leader, and a resumed broker passes it before it has rejoined all ISRs.
            if brokers == self._cluster.brokers:
                self.wait_until(
                    lambda: self._metric('kafka_controller_kafkacontroller_offlinepartitionscount') == 0, watch=peers
                )
                self.wait_until(
                    lambda: self._metric('kafka_server_replicamanager_underreplicatedpartitions') == 0, watch=peers
                )

    def _metric(self, name: str) -> int:
        if found := re.search(rf'(?m)^{name} (\d+)', self._get('/metrics')):
            return int(found[1])
        raise OSError(f'GET /metrics: {name} is missing')


class Cluster(Layout):
    """A temporary cluster on loopback. Use it as a context manager, or call start() and close()."""

    _sandbox: Sandbox | None = None
    nodes: Sequence[Node] = ()
    """Indexed by node id."""
    registries: Sequence[Service] = ()
    workers: Sequence[Service] = ()
    rest_proxies: Sequence[Service] = ()
    consoles: Sequence[Service] = ()
    cluster_id: str
    credentials: Credentials

    def start(self) -> Self:
        """Creates an empty cluster and waits until it is ready. A failure leaves nothing behind."""
        if self._sandbox:
            raise Error('The cluster has already been started; nodes[i].start() restarts a node')
        self._sandbox = Sandbox(self.timeout_s)
        try:
            self.cluster_id = _random_id()
            self.credentials = Credentials(self.sandbox, self.users)
            self.nodes = [Node(self, node_id) for node_id in self._ids]
            self.registries = self.workers = self.rest_proxies = self.consoles = ()
            self._registry_port = (
                self.sandbox.reserve_port() if _is_enabled(self.registry) else 0
            )  # The brokers need it first.
            self._format()
            self._start_nodes()
            services: list[tuple[bool | Settings, Callable[..., Service]]] = [
                (self.registry, self.start_registry),
                (self.connect, self.start_connect),
                (self.rest, self.start_rest_proxy),
                (self.console, self.start_console),
            ]
            for option, start in services:
                if isinstance(option, Mapping):
                    start(option)
                elif option:
                    start()
        except BaseException as error:
            self.close(error)
            raise
        return self

    def close(self, error: BaseException | None = None) -> None:
        """Kills all processes and removes all files. The logs are first added to `error` as notes."""
        sandbox, self._sandbox = self._sandbox, None
        if sandbox:
            sandbox.close(error)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.close(error)

    def __repr__(self) -> str:
        return f'<dohle.{type(self).__name__} {list(self.nodes)}>'

    @property
    def sandbox(self) -> Sandbox:
        """For other programs, ports and files that should end with the cluster."""
        return self._require_started()

    def wait_until_ready(self) -> None:
        """Waits until the running nodes are ready and know each other, and, if all brokers run, until all ISRs are complete."""
        if not self._has_quorum():
            raise Error(f'{self} cannot become ready without a majority of its controllers')
        nodes = self._active_nodes()
        for node in nodes:
            node._wait_until_ready(nodes)

    @property
    def bootstrap_servers(self) -> str:
        """HOST:PORT of each broker's first listener, separated by commas."""
        return self._endpoint(ADMIN, None)[0]

    def client_config(self, user: str = ADMIN, listener: str | None = None) -> dict[str, Any]:
        """The settings for confluent-kafka and other clients that use librdkafka."""
        servers, protocol = self._endpoint(user, listener)
        return {'bootstrap.servers': servers, **_security.librdkafka_settings(self.credentials, protocol, user)}

    def kafka_python_config(self, user: str = ADMIN, listener: str | None = None) -> dict[str, Any]:
        """The keyword arguments for kafka-python."""
        return {_security.kafka_python_name(name): value for name, value in self.client_config(user, listener).items()}

    def aiokafka_config(self, user: str = ADMIN, listener: str | None = None) -> dict[str, Any]:
        """The keyword arguments for aiokafka, which takes an SSL context in place of files."""
        config = self.kafka_python_config(user, listener)
        if 'ssl_cafile' in config:
            config['ssl_context'] = ssl.create_default_context(cafile=config.pop('ssl_cafile'))
        if 'ssl_certfile' in config:
            config['ssl_context'].load_cert_chain(config.pop('ssl_certfile'), config.pop('ssl_keyfile'))
        return config

    def java_config(self, user: str = ADMIN, listener: str | None = None) -> dict[str, str]:
        """The settings for Java's clients, and for Dohle's library and tools."""
        servers, protocol = self._endpoint(user, listener)
        return {'bootstrap.servers': servers, **_security.java_settings(self.credentials, protocol, user)}

    def properties_file(self, settings: Settings) -> Path:
        """Writes settings to a new file in the sandbox."""
        with tempfile.NamedTemporaryFile('w', suffix='.properties', dir=self.sandbox.directory, delete=False) as file:
            file.write(to_properties(settings))
        return Path(file.name)

    def run(self, tool: str, *arguments: str | int | Path, user: str = ADMIN, input: str = '') -> str:
        """Runs `dohle TOOL` as a client of this cluster and returns its standard output, or raises CommandError."""
        return self.sandbox.run(self._tool_command(tool, arguments, user), input=input, env=environment(self.env))

    def spawn(self, tool: str, *arguments: str | int | Path, user: str = ADMIN) -> Process:
        """Like run(), in the background."""
        return self.sandbox.spawn(tool, self._tool_command(tool, arguments, user), env=environment(self.env))

    def start_registry(
        self,
        settings: Settings | None = None,
        *,
        user: str = ADMIN,
        https: bool = False,
        logins: Mapping[str, str] | None = None,
    ) -> Service:
        """Adds a Schema Registry to `registries`, and waits until it is ready. `logins` has the passwords of its REST API, by user."""
        registry = Service(
            self.sandbox, 'registry', 'schema-registry', self.env, port=0 if self.registries else self._registry_port
        )
        if https:
            registry._serve_https(self.credentials, '')
        if logins:
            registry._require_login(logins)
        store: Settings = {**self.java_config(user), 'topic.replication.factor': self._replicas}
        registry.settings |= {f'kafkastore.{name}': value for name, value in store.items()}
        registry.settings.update(_service_overrides(settings), listeners=registry.url)
        self.registries = [*self.registries, registry]
        registry.start()
        return registry

    def start_connect(
        self,
        settings: Settings | None = None,
        *,
        user: str = ADMIN,
        https: bool = False,
        logins: Mapping[str, str] | None = None,
    ) -> Service:
        """Adds a distributed Connect worker to `workers`, and waits until it is ready. `logins` has the passwords of its REST API, by user."""
        worker = Service(self.sandbox, 'connect', 'connect-distributed', self.env)
        if https:
            worker._serve_https(self.credentials, 'listeners.https.')
        if logins:
            worker._require_login(logins)
        worker.settings |= {
            'listeners': worker.url,
            'group.id': 'connect-cluster',
            'offset.storage.partitions': 1,
            'status.storage.partitions': 1,
        }
        for part in ('key', 'value'):
            worker.settings[f'{part}.converter'] = 'org.apache.kafka.connect.json.JsonConverter'
        for store, topic in {
            'config': 'connect-configs',
            'offset': 'connect-offsets',
            'status': 'connect-status',
        }.items():
            worker.settings |= {f'{store}.storage.topic': topic, f'{store}.storage.replication.factor': self._replicas}
        worker.settings['default.schema.registry.url'] = _open_url(self.registries)
        worker.settings.update(self.java_config(user), **_service_overrides(settings))
        self.workers = [*self.workers, worker]
        worker.start()
        return worker

    def start_rest_proxy(
        self,
        settings: Settings | None = None,
        *,
        user: str = ADMIN,
        https: bool = False,
        logins: Mapping[str, str] | None = None,
    ) -> Service:
        """Starts a REST proxy that uses the first of `registries`, if there is one, and waits until it is ready."""
        proxy = Service(self.sandbox, 'rest-proxy', 'rest-proxy', self.env)
        if https:
            proxy._serve_https(self.credentials, '')
        if logins:
            proxy._require_login(logins)
        proxy.settings |= {f'client.{name}': value for name, value in self.java_config(user).items()}
        proxy.settings['schema.registry.url'] = self.registry_url if self.registries else ''
        proxy.settings.update(_service_overrides(settings), listeners=proxy.url)
        self.rest_proxies = [*self.rest_proxies, proxy]
        proxy.start()
        return proxy

    def start_console(self, settings: Settings | None = None, *, https: bool = False) -> Service:
        """Starts a web console, and waits until it responds. With SASL it has no credentials, and the cluster's users log in."""
        console = Service(self.sandbox, 'console', 'console', self.env, health_path='/api/v1/clusters')
        if https:
            console._serve_https(self.credentials, 'listeners.https.')
        console.settings |= self.java_config()
        console.settings.pop('sasl.jaas.config', None)
        console.settings['schema.registry.url'] = _open_url(self.registries)
        console.settings['connect.url'] = _open_url(self.workers)
        if not any(name.startswith('metrics.') for name in settings or {}):
            console.settings |= {f'metrics.url.{node.id}': node.url for node in self.nodes if 'broker' in node.roles}
        console.settings.update(_service_overrides(settings), listeners=console.url)
        self.consoles = [*self.consoles, console]
        console.start()
        return console

    @property
    def registry_url(self) -> str:
        if not self.registries:
            raise Error('No Schema Registry has been started: pass registry=True, or call start_registry()')
        return self.registries[0].url

    @property
    def connect_url(self) -> str:
        if not self.workers:
            raise Error('No Connect worker has been started: pass connect=True, or call start_connect()')
        return self.workers[0].url

    @property
    def rest_url(self) -> str:
        if not self.rest_proxies:
            raise Error('No REST proxy has been started: pass rest=True, or call start_rest_proxy()')
        return self.rest_proxies[0].url

    @property
    def console_url(self) -> str:
        if not self.consoles:
            raise Error('No console has been started: pass console=True, or call start_console()')
        return self.consoles[0].url

    @property
    def _shared_registry_url(self) -> str | None:
        """Of the registry that starts with the cluster. One that is started later may need a login or a trust store."""
        return f'http://{HOST}:{self._registry_port}' if self._registry_port else None

    def _require_started(self) -> Sandbox:
        if not self._sandbox:
            raise Error('The cluster is not running: use it inside a `with` statement, or call start()')
        return self._sandbox

    def _format(self) -> None:
        voters = {voter: self.nodes[voter].addresses[CONTROLLER] for voter in self._voters}
        initial = ','.join(f'{voter}@{address}:{_random_id()}' for voter, address in voters.items())
        has_sasl = any('SASL' in protocol for protocol in self._protocols.values())
        users = _security.scram_arguments(self.credentials) if has_sasl else []
        for node in self.nodes:
            node.settings = {
                'listeners': [f'{name}://{address}' for name, address in node.addresses.items()],
                'metrics.listener': node._http_address,
                'controller.quorum.bootstrap.servers': list(voters.values()),
                'log.dirs': node.log_dirs,
                'confluent.schema.registry.url': self._shared_registry_url if 'broker' in node.roles else None,
                **self._defaults(node.id),
                **_security.server_settings(self.credentials, self._known_protocols(node.id)),
                **self._overrides(node.id),
            }
            node._write_config()
            quorum = ['--initial-controllers', initial] if node.id in voters else ['--no-initial-controllers']
            self.sandbox.run(
                [binary(), 'storage', 'format', '-t', self.cluster_id, '-c', node.config_file, *quorum, *users],
                env=environment(self.env),
            )

    def _start_nodes(self) -> None:
        for node in reversed(self.nodes):  # dedicated controllers first
            node.start(wait=False)
        for node in self.nodes:
            node._wait_until_ready(self.nodes)

    def _active_nodes(self) -> list[Node]:
        return [node for node in self.nodes if node.is_running and not node.is_paused]

    def _has_quorum(self) -> bool:
        return sum(node.id in self._voters for node in self._active_nodes()) > len(self._voters) // 2

    def _endpoint(self, user: str, listener: str | None) -> tuple[str, str]:
        """The addresses and the protocol of a listener."""
        self._require_started()
        name = (listener or self._broker_listeners[0]).upper()
        if name not in self._protocols:
            raise ValueError(f'There is no listener {listener!r}, only {", ".join(self._protocols)}')
        if user not in self.credentials.passwords:
            raise ValueError(f'There is no user {user!r}, only {", ".join(self.credentials.passwords)}')
        return ','.join(node.addresses[name] for node in self.nodes if name in node.addresses), self._protocols[name]

    def _tool_command(self, tool: str, arguments: Command, user: str) -> Command:
        connection: Command = [
            '--bootstrap-server',
            self.bootstrap_servers,
            '--command-config',
            self.properties_file(self.java_config(user)),
        ]
        # These take the connection before their subcommand.
        if tool.removeprefix('kafka-').removesuffix('.sh') in ('features', 'metadata-quorum', 'transactions'):
            return [binary(), tool, *connection, *arguments]
        return [binary(), tool, *arguments, *connection]


@dataclass(eq=False, repr=False)
class Broker(Cluster):
    """A cluster of one node."""

    brokers: int = 1


def _is_enabled(option: bool | Settings) -> bool:
    return isinstance(option, Mapping) or option


def _open_url(services: Sequence[Service]) -> str | None:
    """The URL of the first running service that needs neither a trust store nor a login."""
    for service in services:
        if service.is_running and service.url.startswith('http:') and not service.settings.get('rest.password.file'):
            return service.url
    return None


def _service_overrides(settings: Settings | None) -> Settings:
    if settings and 'listeners' in settings:
        raise ValueError('The cluster sets listeners itself; a service has its address in url, and takes https=True')
    return settings or {}


def _random_id() -> str:
    """A UUID in Kafka's notation. The first byte is fixed, because a leading dash would look like an option."""
    return base64.urlsafe_b64encode(b'\x0c' + secrets.token_bytes(15)).decode().rstrip('=')
