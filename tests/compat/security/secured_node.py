"""A node with five secured listeners, and the settings of its clients. Every user's password ends in `canary`."""

import os
import re
import secrets
import shutil

import dohle
from fixtures.certificates import STORE_PASSWORD, keystore, prefixed
from fixtures.manual_nodes import ManualNode
from fixtures.probes import metric, request

KEY_PASSWORD = 'keysecret'
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true'
OAUTH_PACKAGE = 'org.apache.kafka.common.security.oauthbearer'
OAUTH = f'{OAUTH_PACKAGE}.OAuthBearerLoginModule required'
PROTOCOLS = {'MUTUAL': 'SSL', 'SASL': 'SASL_SSL', 'OPEN': 'SASL_PLAINTEXT', 'EXPIRED': 'SSL', 'CONTROLLER': 'SASL_SSL'}
SCRAM_USERS = [
    '-S',
    'SCRAM-SHA-512=[name=node,password=node-canary]',
    '-S',
    'SCRAM-SHA-256=[name=alice,password=alice-canary]',
    '-S',
    'SCRAM-SHA-512=[name=alice,password=alice-canary]',
]
JAAS_FILE = f"""
KafkaServer {{
  {PLAIN} user_alice="alice-canary" user_node="node-canary";
  {SCRAM};
}};
KafkaClient {{ {PLAIN} username="alice" password="alice-canary"; }};
"""


def login(mechanism, password='alice-canary'):
    return {
        'sasl.mechanism': mechanism,
        'sasl.jaas.config': f'{PLAIN if mechanism == "PLAIN" else SCRAM} username=alice password="{password}";',
    }


def node_login(password):
    return {
        f'listener.name.{name}.scram-sha-512.sasl.jaas.config': f'{SCRAM} username=node password="{password}";'
        for name in ('sasl', 'controller')
    }


class ScramNode(ManualNode):
    """It reaches other nodes with SASL_SSL and SCRAM. `keystore` is its own copy of node.p12."""

    def __init__(self, sandbox, node_id, listeners, pki, shards, env=None):
        super().__init__(
            sandbox, node_id, {'shards': shards, 'log.dir.reserve.bytes': 0, 'log.dir.journal.bytes': 1 << 20}, env
        )
        self.pki, self.client_env = pki, os.environ.copy()
        self.ports = {name: sandbox.reserve_port() for name in listeners}
        self.addresses = {name: f'localhost:{port}' for name, port in self.ports.items()}
        self.keystore = shutil.copy(pki / 'node.p12', self.directory / 'node.p12')
        self.settings |= {
            'process.roles': 'broker,controller',
            'listeners': [f'{name}://{address}' for name, address in self.addresses.items()],
            'listener.security.protocol.map': [f'{name}:{protocol}' for name, protocol in PROTOCOLS.items()],
            'controller.listener.names': 'CONTROLLER',
            'inter.broker.listener.name': 'SASL',
            **dict.fromkeys(
                [
                    'sasl.enabled.mechanisms',
                    'sasl.mechanism.inter.broker.protocol',
                    'sasl.mechanism.controller.protocol',
                ],
                'SCRAM-SHA-512',
            ),
            **node_login('node-canary'),
            **keystore(self.keystore),
            'ssl.truststore.location': pki / 'trust.p12',
            'ssl.truststore.password': STORE_PASSWORD,
            'connections.max.reauth.ms': 3000,
            'group.initial.rebalance.delay.ms': 0,
            'offsets.topic.num.partitions': 2,
            'transaction.state.log.num.partitions': 2,
        }

    def client(self, listener, settings):
        """Settings that Java's clients and ours share."""
        return {
            'bootstrap.servers': self.addresses[listener],
            'security.protocol': PROTOCOLS[listener],
            'ssl.truststore.location': self.pki / 'trust.jks',
            **settings,
        }

    def tool_command(self, tool, *arguments, client=None):
        settings = dict(client or self.client('SASL', login('PLAIN')))
        address = settings.pop('bootstrap.servers')
        option = '--bootstrap-controller' if address == self.addresses['CONTROLLER'] else '--bootstrap-server'
        file = write_properties(self.directory / secrets.token_hex(4), settings)
        return [dohle.binary(), f'kafka-{tool}', option, address, '--command-config', file, *arguments]

    def run(self, *arguments, client=None, input=''):
        return self.sandbox.run(self.tool_command(*arguments, client=client), input=input, env=self.client_env)

    def consume(self, topic, count, client=None):
        return self.run(
            'console-consumer',
            '--topic',
            topic,
            '--partition',
            0,
            '--offset',
            'earliest',
            '--max-messages',
            count,
            client=client,
        )

    def kcat(self, listener, settings, *arguments, input=''):
        settings = {'security.protocol': PROTOCOLS[listener], 'ssl.ca.location': self.pki / 'ca.crt', **settings}
        options = [f'-X{name}={value}' for name, value in settings.items()]
        return self.sandbox.run(
            ['kcat', '-b', self.addresses[listener], '-m', 60, *options, *arguments], input=input, env=self.client_env
        )


class SecuredNode(ScramNode):
    """A formatted single node that accepts every mechanism, and logs at debug level."""

    def __init__(self, sandbox, pki, kdc, shards):
        (sandbox.directory / 'jaas.conf').write_text(JAAS_FILE)
        self.java_options = [
            f'-Djava.security.auth.login.config={sandbox.directory}/jaas.conf',
            f'-Djava.security.krb5.conf={kdc.config_file}',
            f'-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{pki / "jwks.json"},file://{pki / "token"}',
        ]
        env = {**kdc.env, 'KAFKA_OPTS': ' '.join(self.java_options)}
        super().__init__(sandbox, 1, PROTOCOLS, pki, shards, {**env, 'LOG_LEVEL': 'debug'})
        self.client_env |= env
        self.settings |= {
            'controller.quorum.bootstrap.servers': self.addresses['CONTROLLER'],
            'offsets.topic.replication.factor': 1,
            'ssl.principal.mapping.rules': 'RULE:^CN=(.*),O=Shop$/$1/L',
            'sasl.kerberos.service.name': 'kafka',
            **prefixed(
                'sasl.oauthbearer.',
                {
                    'jwks.endpoint.url': f'file://{pki / "jwks.json"}',
                    'expected.audience': 'kafka',
                    'expected.issuer': 'test',
                },
            ),
            **prefixed(
                'listener.name.mutual.ssl.',
                {'client.auth': 'required', 'keystore.location': pki / 'node.jks', 'key.password': KEY_PASSWORD},
            ),
            'listener.name.expired.ssl.keystore.location': pki / 'expired.p12',
            **prefixed(
                'listener.name.sasl.',
                {
                    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI',
                    'gssapi.sasl.jaas.config': f'{KERBEROS} storeKey=true keyTab="{kdc.directory}/server.keytab" principal="kafka/localhost@DOHLE.TEST";',
                    'oauthbearer.sasl.jaas.config': f'{OAUTH};',
                    'oauthbearer.sasl.server.callback.handler.class': f'{OAUTH_PACKAGE}.OAuthBearerValidatorCallbackHandler',
                },
            ),
            **prefixed(
                'listener.name.open.',
                {
                    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,OAUTHBEARER',
                    'oauthbearer.sasl.jaas.config': f'{OAUTH};',
                    'oauthbearer.sasl.server.callback.handler.class': f'{OAUTH_PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
                },
            ),
        }
        self.format('--standalone', *SCRAM_USERS)

    def configs(self, *arguments, client=None):
        return self.run('configs', '--entity-type', 'brokers', '--entity-name', self.id, *arguments, client=client)

    def authentications(self, kind):
        return metric(self, f'{kind}_total{{listener="SASL"}}')

    def revealed_secrets(self):
        """The lines of the log, the metrics and DescribeConfigs that contain a password or the token's signature."""
        described = self.configs('--describe', '--all')
        assert 'listener.name.mutual.ssl.key.password' in described
        secret = re.compile(
            '|'.join(['canary', STORE_PASSWORD, KEY_PASSWORD, (self.pki / 'token').read_text().split('.')[2]])
        )
        return [
            line
            for text in (self.log, request(f'{self.url}/metrics').text, described)
            for line in text.splitlines()
            if secret.search(line)
        ]


def write_properties(path, settings):
    path.write_text(''.join(f'{name}={value}\n' for name, value in settings.items()))
    return path
