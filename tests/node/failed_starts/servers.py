"""How each server is started, with settings that work. `Launcher` replaces the {placeholders} in any text."""

import os
import socket
from dataclasses import dataclass

import dohle

CLUSTER_ID = 'DAECAwQFBgcICQoLDA0ODw'


@dataclass(frozen=True)
class Server:
    command: str
    ready: str  # in its output
    settings: dict
    variable_prefix: str = ''  # it takes its settings from variables, and not from {config}


NODE = {
    'node.id': '7',
    'shards': '2',
    'log.dirs': '{directory}/data',
    'log.dir.reserve.bytes': '0',
    'log.dir.journal.bytes': '1048576',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '7@{free2}',
    'listener.security.protocol.map': 'CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'CLIENT',
    'metrics.listener': '{free3}',
}
# The audit log runs in the background, so each later failure has to stop it.
AUDITED = {'audit.log.file': '{directory}/audit'}
HTTP = AUDITED | {'listeners': 'http://{free1}'}
CLIENT = HTTP | {'bootstrap.servers': '{broker}'}
WORKER = CLIENT | {f'{part}.converter': 'org.apache.kafka.connect.storage.StringConverter' for part in ('key', 'value')}
STORES = ('config', 'offset', 'status')
SMALL_STORES = {f'{store}.storage.replication.factor': '1' for store in STORES} | {
    f'{store}.storage.partitions': '1' for store in STORES[1:]
}
DEV = 'dev --all --json --host 127.0.0.1 --port 0 --override offsets.topic.num.partitions=1'


def node(roles, listeners, more=()):
    settings = NODE | AUDITED | {'process.roles': roles, 'listeners': listeners} | dict(more)
    return Server('server {config}', 'Kafka Server started', settings)


def dev(variable_prefix, options=''):
    return Server(f'{DEV} {options}', '"console_url"', HTTP, variable_prefix)


SERVERS = {
    'combined': node('broker,controller', 'CLIENT://{free1},CONTROLLER://{free2}'),
    'controller': node('controller', 'CONTROLLER://{free2}'),
    'broker': node('broker', 'CLIENT://{free1}', {'node.id': '{id}', 'controller.quorum.voters': '7@{controller}'}),
    'registry': Server(
        'schema-registry {config}', 'Schema Registry serves', HTTP | {'kafkastore.bootstrap.servers': '{broker}'}
    ),
    'rest': Server('rest-proxy {config}', 'REST proxy serves', CLIENT),
    'console': Server('console {config}', 'Console: ', CLIENT),
    'standalone': Server(
        'connect-standalone {config}',
        'Kafka Connect started',
        WORKER | {'offset.storage.file.filename': '{directory}/offsets'},
    ),
    'distributed': Server(
        'connect-distributed {config}',
        'Kafka Connect started',
        WORKER | SMALL_STORES | {'group.id': 'workers-{id}'} | {f'{store}.storage.topic': store for store in STORES},
    ),
    'mirror-maker': Server(
        'connect-mirror-maker {config}',
        'Kafka Connect started',
        SMALL_STORES
        | {'clusters': 'a,b', 'a.bootstrap.servers': '{source}', 'b.bootstrap.servers': '{broker}'}
        | {'a->b.enabled': 'true', 'a->b.listeners': 'http://{free1}', 'emit.heartbeats.enabled': 'false'}
        | {f'{topic}.topic.replication.factor': '1' for topic in ('offset-syncs', 'checkpoints', 'heartbeats')},
    ),
    'mirror': Server(
        'mirror --from {source} --to {broker} --to-config {config}',
        'Copied ',
        {'offset.storage.partitions': '1', 'status.storage.partitions': '1'},
    ),
    'dev': Server(DEV, '"console_url"', {}),
    'dev-cluster': Server(f'{DEV} --nodes 3 --sample', '"console_url"', {}),
    'dev-registry': dev('SCHEMA_REGISTRY_'),
    'dev-rest': dev('KAFKA_REST_'),
    'dev-console': dev('CONSOLE_'),
    'dev-standalone': dev('CONNECT_'),
    'dev-distributed': dev('CONNECT_', '--data {directory}/data'),
}


class Launcher:
    """Starts servers in a sandbox. `shared(name)` returns the value of a placeholder that it does not define."""

    def __init__(self, sandbox, shared):
        self.sandbox = sandbox
        self.shared = shared
        self.silent = socket.create_server(('127.0.0.1', 0))
        self.values = {name: f'127.0.0.1:{sandbox.reserve_port()}' for name in ('free1', 'free2', 'free3', 'closed')}
        self.values |= {name: sandbox.directory / name for name in ('config', 'missing', 'garbage')}
        self.values |= {'directory': sandbox.directory, 'taken': f'127.0.0.1:{self.silent.getsockname()[1]}'}
        self.values['garbage'].write_text('garbage\n')

    def __getitem__(self, name):
        if name not in self.values:
            self.values[name] = self.shared(name)
        return self.values[name]

    def fill(self, text):
        return text.format_map(self)

    def configure(self, name, changes):
        merged = SERVERS[name].settings | changes
        settings = {key: self.fill(value) for key, value in merged.items() if value is not None}
        self['config'].write_text(''.join(f'{key}={value}\n' for key, value in settings.items()))
        return settings

    def format(self, name, cluster_id=CLUSTER_ID):
        """Formats a node's directory, unless it exists."""
        if 'process.roles' in SERVERS[name].settings and not (self['directory'] / 'data').exists():
            self.configure(name, {})
            self.sandbox.run([dohle.binary(), 'storage', 'format', '-t', cluster_id, '-c', self['config']])

    def start(self, name, changes=(), command=None):
        server = SERVERS[name]
        self.format(name)
        settings = self.configure(name, dict(changes))
        words = [self.fill(word) for word in (command or server.command).split()]
        variables = {}
        if server.variable_prefix:
            variables = {server.variable_prefix + key.upper().replace('.', '_'): settings[key] for key in settings}
        elif words[0] == 'dev':
            words += [f'--override={key}={value}' for key, value in settings.items()]
        return self.sandbox.spawn(name, [dohle.binary(), *words], env=os.environ | {'LOG_LEVEL': 'info'} | variables)

    def start_ready(self, name):
        process = self.start(name)
        process.wait_until(lambda: SERVERS[name].ready in process.log)
        return process

    def close(self):
        self.silent.close()
