"""Security settings that are rejected, and those that change while the node runs."""

import base64
import itertools
import os
import random
import shutil
import ssl

import pytest
from fixtures import eventually
from fixtures.certificates import keystore
from fixtures.manual_nodes import restart
from fixtures.probes import failure_of, metric, retried

from .secured_node import PLAIN, SecuredNode, login

pytestmark = pytest.mark.shards(1)

STORE = 'listener.name.expired.ssl.keystore.location'
PASSWORDS = 'listener.name.open.plain.sasl.jaas.config'


def alter(node, settings):
    node.configs('--alter', '--add-config', settings)


def alter_unvalidated(node, *arguments):
    """A controller does not validate a broker's settings, so this can store whatever a Kafka cluster may have left behind."""
    node.configs('--alter', *arguments, client=node.client('CONTROLLER', login('SCRAM-SHA-512')))


def plain_password(password):
    return f'{PASSWORDS}=[{PLAIN} user_alice="{password}";]'


@pytest.mark.parametrize(
    ('name', 'value', 'message'),
    [
        ('ssl.keystore.password', 'wrong', 'node.p12: ssl.keystore.password is wrong'),
        (
            'listener.name.mutual.ssl.key.password',
            'wrong',
            'listener MUTUAL: cannot load ssl.keystore.location={pki}/node.jks: the private key is encrypted, and ssl.key.password is wrong',
        ),
        ('ssl.truststore.location', '{pki}/token', 'it is not a JKS, PKCS12 or PEM store'),
        ('listener.name.mutual.ssl.client.auth', 'yes', 'ssl.client.auth is yes'),
        ('listener.name.mutual.ssl.client.auth', '', 'ssl.client.auth is empty'),
        ('listener.name.sasl.ssl.keystore.location', '{pki}/foreign.p12', 'brokers could not connect to each other'),
        ('listener.name.MUTUAL.ssl.keystore.password', 'other', 'Kafka would ignore it'),
        ('ssl.cipher.suites', 'SSL_RSA_WITH_3DES_EDE_CBC_SHA,SSL_TYPO', 'unsupported suite SSL_TYPO'),
        ('principal.builder.class', 'com.example.Builder', 'Java classes cannot be loaded'),
        ('ssl.engine.factory.class', 'com.example.Engine', 'Java classes cannot be loaded'),
        ('listener.name.open.plain.sasl.server.callback.handler.class', 'com.example.Ldap', 'com.example.Ldap'),
        (
            'listener.name.open.oauthbearer.sasl.server.callback.handler.class',
            'org.example.Validator',
            'org.example.Validator',
        ),
    ],
)
def test_invalid_setting_stops_the_start(sandbox, stores, kdc, shards, name, value, message):
    node = SecuredNode(sandbox, stores, kdc, shards)
    node.settings[name] = value.format(pki=stores.directory)
    node.save_settings()
    assert message.format(pki=stores.directory) in failure_of(sandbox.run, node.command, env=node.client_env)


@pytest.mark.parametrize(
    ('settings', 'message'),
    [
        pytest.param(
            'listener.name.sasl.sasl.enabled.mechanisms=PLAIN',
            'not in sasl.enabled.mechanisms',
            id='inter-broker mechanism disabled',
        ),
        pytest.param(
            'listener.name.mutual.ssl.client.auth=',
            'must be one of none, requested, required',
            id='empty client authentication',
        ),
        pytest.param(
            'config.providers=env,listener.name.open.ssl.key.password=${env:SECRET}',
            'config.providers does not declare',
            id='dynamic provider',
        ),
        pytest.param(plain_password('${env:SECRET}'), 'config.providers does not declare', id='undeclared provider'),
    ],
)
def test_invalid_change_is_rejected(node, settings, message):
    assert message in failure_of(alter, node, settings)


def test_removal_of_listeners_is_rejected(node):
    assert 'cannot change dynamically' in failure_of(
        alter, node, 'listeners=[SASL://{SASL},CONTROLLER://{CONTROLLER}]'.format(**node.addresses)
    )


def test_unsuitable_store_is_rejected(node, pki):
    for_another_host = pki.issue('narrow', '/CN=node', hosts='DNS:elsewhere')
    assert 'ssl.allow.san.changes' in failure_of(alter, node, f'{STORE}={for_another_host}')
    assert 'ssl.allow.dn.changes' in failure_of(alter, node, f'{STORE}={pki / "alice.p12"}')
    assert 'cannot read' in failure_of(alter, node, f'{STORE}={pki / "absent.p12"}')


def test_store_is_replaced_by_a_dynamic_setting(own_node, pki):
    alter(own_node, f'{STORE}={pki / "renewed.p12"}')
    eventually(lambda: pki.is_served('renewed', own_node.ports['EXPIRED']))
    expiry = pki.openssl('x509 -enddate -noout -in renewed.crt').decode().strip().removeprefix('notAfter=')
    assert metric(
        own_node, 'expiry_timestamp_seconds{listener="EXPIRED",store="keystore"}'
    ) == ssl.cert_time_to_seconds(expiry)
    restart(own_node)
    assert pki.is_served('renewed', own_node.ports['EXPIRED'])


def test_restart_serves_a_committed_store_that_could_not_replace_the_static_one(own_node, pki):
    own_node.settings['ssl.allow.dn.changes'] = True
    restart(own_node)
    alter(own_node, f'{STORE}={pki.issue("renamed", "/CN=renamed")}')
    del own_node.settings['ssl.allow.dn.changes']
    restart(own_node)
    assert pki.is_served('renamed', own_node.ports['EXPIRED'])


def test_stored_variable_closes_the_listener_until_it_is_replaced(own_node):
    alter_unvalidated(own_node, '--add-config', plain_password('${file:/secrets:alice}'))
    own_node.wait_until(lambda: f'listener OPEN: {PASSWORDS}: a variable names a provider' in own_node.log)
    eventually(lambda: metric(own_node, 'dohle_listener_closed{listener="OPEN"}') == 1)
    assert 'plain.sasl.jaas.config: a variable names a provider' in failure_of(
        alter, own_node, 'listener.name.open.sasl.enabled.mechanisms=PLAIN'
    )
    alter_unvalidated(own_node, '--add-config', plain_password('next-canary'))
    retried(own_node.run, 'topics', '--list', client=own_node.client('OPEN', login('PLAIN', 'next-canary')))


def test_conflict_in_other_settings_does_not_restore_the_static_password(own_node):
    alter_unvalidated(own_node, '--add-config', plain_password('next-canary') + ',max.connections.per.ip=0')
    retried(own_node.run, 'topics', '--list', client=own_node.client('OPEN', login('PLAIN', 'next-canary')))
    assert 'only allowed with max.connections.per.ip.overrides' in own_node.log
    alter_unvalidated(own_node, '--delete-config', f'{PASSWORDS},max.connections.per.ip')
    retried(own_node.run, 'topics', '--list', client=own_node.client('OPEN', login('PLAIN')))


def test_store_file_is_replaced_while_a_producer_reauthenticates(own_node, pki):
    node, numbers = own_node, itertools.count()
    read_end, write_end = os.pipe()
    command = node.tool_command(
        'console-producer', '--topic', 'load', client=node.client('SASL', login('SCRAM-SHA-512'))
    )
    with open(read_end) as source, open(write_end, 'w') as lines:
        producer = node.sandbox.spawn('producer', command, stdin=source)

        def produce_until(condition):
            producer.wait_until(lambda: print(next(numbers), file=lines, flush=True) or condition())

        node.keystore.write_bytes((pki / 'renewed.p12').read_bytes()[:1000])
        produce_until(lambda: 'Keeping the previous security settings of listener SASL' in node.log)
        assert pki.is_served('node', node.ports['SASL'])
        shutil.copy(pki / 'renewed.p12', node.keystore)
        produce_until(lambda: pki.is_served('renewed', node.ports['SASL']))
        before = node.authentications('successful_reauthentication')
        produce_until(lambda: node.authentications('successful_reauthentication') > before)
    assert producer.wait() == 0
    sent = [str(number) for number in range(next(numbers))]
    assert node.consume('load', len(sent)).split() == sent


def test_large_records_are_fetched_from_files_after_a_restart(own_node, pki):
    client = own_node.client('MUTUAL', keystore(pki / 'alice.p12'))
    values = [base64.b64encode(random.Random(seed).randbytes(90_000)).decode() for seed in range(100)]
    own_node.run('console-producer', '--topic', 'large', client=client, input='\n'.join(values) + '\n')
    restart(own_node)
    assert own_node.consume('large', len(values), client).splitlines() == values
