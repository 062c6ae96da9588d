"""Settings that fail a step of a start, in the order of the steps.

A row has the fault's name, the servers, their changed settings, and a part of the message that names the cause.
None removes a setting, and | separates alternative messages.
"""

from fixtures.certificates import prefixed

from .servers import STORES

NODES = ['combined', 'controller', 'broker']
REGISTRIES = ['registry', 'dev-registry']
PROXIES = ['rest', 'dev-rest']
CONSOLES = ['console', 'dev-console']
STANDALONE = ['standalone', 'dev-standalone']
DISTRIBUTED = ['distributed', 'dev-distributed']
WORKERS = STANDALONE + DISTRIBUTED
APIS = REGISTRIES + PROXIES + WORKERS
SERVICES = APIS + CONSOLES
DEV = ['dev', 'dev-cluster']

AUTHORIZER = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}
DENIED = 'authoriz|no permission'
SHORT_TIMEOUTS = {'default.api.timeout.ms': '500', 'request.timeout.ms': '500'}
# The servers that need a broker to start, and the prefix of their client settings.
CLIENTS = [(REGISTRIES, 'kafkastore.'), (DISTRIBUTED, ''), (['mirror-maker'], 'b.')]
# MirrorMaker then has a second worker, which waits for its target.
WAITING_FLOW = {'b->a.enabled': 'true', 'a.bootstrap.servers': '{closed}'} | prefixed('a.admin.', SHORT_TIMEOUTS)


def login(password):
    module = 'org.apache.kafka.common.security.scram.ScramLoginModule'
    return {
        'bootstrap.servers': '{sasl}',
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': 'SCRAM-SHA-512',
        'sasl.jaas.config': f'{module} required username="guest" password="{password}";',
    }


def protocol(name):
    return {'listener.security.protocol.map': f'CLIENT:{name},CONTROLLER:{name}'}


def invalid(servers, key, value='nonsense'):
    return key, servers, {key: value}, key


def unusable(servers, key, value):
    return f'{key}={value}', servers, {key: value}, value


def tls_faults(file):
    keys, trust = ({f'ssl.{kind}.type': 'PEM', f'ssl.{kind}.location': file} for kind in ('keystore', 'truststore'))
    https = {'listeners': 'https://{free1}'} | prefixed('listeners.https.', keys)
    yield f'keystore={file}', NODES, protocol('SSL') | keys, file
    yield f'metrics-keystore={file}', [*NODES, 'dev'], {'metrics.listener': 'https://{free3}'} | keys, file
    yield f'keystore={file}', SERVICES, https, file
    for servers, prefix in [*CLIENTS, (PROXIES, 'client.'), ([*CONSOLES, 'mirror'], '')]:
        yield f'truststore={file}', servers, prefixed(prefix, {'security.protocol': 'SSL'} | trust), file
    yield (
        f'registry-truststore={file}',
        PROXIES,
        prefixed('schema.registry.', {'url': 'https://{closed}'} | trust),
        file,
    )


def client_faults():
    for servers, prefix in CLIENTS:
        yield 'wrong-login', servers, prefixed(prefix, login('wrong')), 'authentication'
        yield 'denied', servers, prefixed(prefix, login('secret')), DENIED
    for store in STORES:
        yield unusable(DISTRIBUTED[:1], f'{store}.storage.topic', 'uncompacted')
    yield unusable(REGISTRIES[:1], 'kafkastore.topic', 'uncompacted')


FAULTS = [
    invalid(NODES + DEV, 'num.partitions'),
    invalid(REGISTRIES, 'schema.compatibility.level'),
    invalid(PROXIES, 'consumer.instance.timeout.ms'),
    invalid(PROXIES, 'api.endpoints.allowlist'),
    invalid(CONSOLES, 'login.timeout.ms'),
    invalid(WORKERS, 'key.converter', ''),
    invalid(['mirror-maker'], 'clusters'),
    invalid(['mirror'], 'security.protocol'),
    invalid(SERVICES, 'listeners', 'ftp://{free1}'),
    invalid(SERVICES, 'authorization.team.colour'),
    *tls_faults('{missing}'),
    *tls_faults('{garbage}'),
    (
        'no-jaas',
        NODES,
        protocol('SASL_PLAINTEXT')
        | dict.fromkeys(
            ['sasl.enabled.mechanisms', 'sasl.mechanism.inter.broker.protocol', 'sasl.mechanism.controller.protocol'],
            'PLAIN',
        ),
        'jaas',
    ),
    invalid(['combined', 'broker', *DEV], 'remote.log.storage.url'),
    unusable([*NODES, 'dev'], 'log.dirs', '{garbage}'),
    unusable(NODES, 'log.dirs', '{missing}'),
    unusable(NODES, 'metadata.log.dir', '{missing}'),
    invalid(['broker'], 'node.id', '8'),
    unusable([*NODES, 'dev', *SERVICES], 'audit.log.file', '{garbage}/audit'),
    ('audit-topic', NODES + DEV + SERVICES, {'audit.log.file': None, 'audit.log.topic': 'audit'}, 'audit.log.producer'),
    (
        'no-voters',
        NODES[:2],
        {'controller.quorum.voters': '', 'controller.quorum.bootstrap.servers': '{free2}'},
        'no voters',
    ),
    unusable(APIS, 'rest.password.file', '{missing}'),
    unusable(CONSOLES, 'password.file', '{missing}'),
    ('client-port', ['combined'], {'listeners': 'CLIENT://{taken},CONTROLLER://{free2}'}, '{taken}'),
    ('client-port', ['broker'], {'listeners': 'CLIENT://{taken}'}, '{taken}'),
    ('controller-port', ['combined'], {'listeners': 'CLIENT://{free1},CONTROLLER://{taken}'}, '{taken}'),
    ('controller-port', ['controller'], {'listeners': 'CONTROLLER://{taken}'}, '{taken}'),
    unusable([*NODES, 'dev'], 'metrics.listener', '{taken}'),
    unusable(NODES + DEV, 'metrics.password.file', '{missing}'),
    ('port', SERVICES, {'listeners': 'http://{taken}'}, '{taken}'),
    ('second-port', APIS, {'listeners': 'http://{free1},http://{taken}'}, '{taken}'),
    # The registry's early test of each port passes, so this fails its last step.
    ('same-port-twice', APIS, {'listeners': 'http://{free1},http://{free1}'}, '{free1}'),
    ('admin-port', WORKERS, {'admin.listeners': 'http://{taken}'}, '{taken}'),
    ('port', ['mirror-maker'], {'a->b.listeners': 'http://{taken}'}, '{taken}'),
    ('port-beside-waiting-flow', ['mirror-maker'], WAITING_FLOW | {'a->b.listeners': 'http://{taken}'}, '{taken}'),
    unusable(STANDALONE, 'offset.storage.file.filename', '{garbage}'),
    *client_faults(),
    ('authorizer', ['dev'], AUTHORIZER, '_schemas cannot be read: no permission'),
    (
        'no-controller',
        ['broker'],
        {'controller.quorum.voters': '7@{closed}', 'initial.broker.registration.timeout.ms': '300'},
        'regist',
    ),
]

# A start waits for these until it is stopped. {taken} accepts connections, and never responds.
WAITS = [
    ('silent-controller', ['broker'], {'controller.quorum.voters': '7@{taken}'}, None),
    ('no-majority', ['combined'], {'controller.quorum.voters': '7@{free2},8@{taken}'}, None),
    *(
        (
            name,
            servers,
            prefixed(
                prefix,
                {'bootstrap.servers': address} | prefixed('' if servers is REGISTRIES else 'admin.', SHORT_TIMEOUTS),
            ),
            message,
        )
        for servers, prefix in CLIENTS
        for name, address, message in [
            ('silent-broker', '{taken}', None),
            ('no-broker', '{closed}', 'waiting for Kafka'),
        ]
    ),
]
