"""cases.py FOLDER PORT..."""

import json
import re
import subprocess

from clusters import DOHLE, PORTS, WORK, Cluster, eventually, fetch, mirror_file, run_cases, spawn

PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
subprocess.run(
    [
        'openssl',
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:prime256v1',
        '-nodes',
        '-subj',
        '/CN=b',
        '-addext',
        'subjectAltName=IP:127.0.0.1',
        '-keyout',
        WORK / 'key.pem',
        '-out',
        WORK / 'certificate.pem',
    ],
    check=True,
    capture_output=True,
)
(WORK / 'keystore.pem').write_text((WORK / 'key.pem').read_text() + (WORK / 'certificate.pem').read_text())
(WORK / 'secrets.properties').write_text('password=writer-secret\n')


def secured(name, protocol, user, *settings):
    """The test itself uses the plain listener, as a super user."""
    address = f'127.0.0.1:{PORTS.pop()}'
    cluster = Cluster(
        name,
        'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users=User:ANONYMOUS',
        f'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:{protocol}',
        'sasl.enabled.mechanisms=PLAIN',
        f'listener.name.secure.plain.sasl.jaas.config={PLAIN} user_{user}="{user}-secret";',
        *settings,
        listener=f'SECURE://{address}',
    )
    return cluster, address


a, A_ADDRESS = secured('a', 'SASL_PLAINTEXT', 'reader')
b, B_ADDRESS = secured('b', 'SASL_SSL', 'writer', 'ssl.keystore.type=PEM', f'ssl.keystore.location={WORK}/keystore.pem')
REST = PORTS.pop()
FILE = mirror_file(
    a,
    b,
    f'a.bootstrap.servers = {A_ADDRESS}',
    f'b.bootstrap.servers = {B_ADDRESS}',
    'sasl.mechanism = PLAIN',
    'security.protocol = SASL_PLAINTEXT',
    f'a.sasl.jaas.config = {PLAIN} username="reader" password="reader-secret";',
    'b.security.protocol = SASL_SSL',
    f'b.sasl.jaas.config = {PLAIN} username="writer" password="${{file:{WORK}/secrets.properties:password}}";',
    'config.providers = file',
    'config.providers.file.class = org.apache.kafka.common.config.provider.FileConfigProvider',
    'b.ssl.truststore.type = PEM',
    f'b.ssl.truststore.location = {WORK}/certificate.pem',
    'emit.heartbeats.enabled = false',
    'offset-syncs.topic.location = target',
    'sync.topic.acls.interval.seconds = 1',
    'task.restart.delay.max.ms = 200',
    f'a->b.listeners = http://127.0.0.1:{REST}',
)
PREFIXED = ('--resource-pattern-type', 'prefixed')


def add_acl(cluster, permission, user, operations, *resource):
    cluster.tool(
        'acls',
        '--add',
        f'--{permission}-principal',
        f'User:{user}',
        *(f'--operation={one}' for one in operations.split()),
        *resource,
    )


def status(connector='MirrorSourceConnector'):
    return json.dumps(fetch(REST, f'/connectors/{connector}/status'))


def each_missing_right_is_named_and_copying_resumes_when_it_is_granted():
    for topic in ('orders', 'secret'):
        a.create(topic, 1)
        a.produce(topic, range(100))
    add_acl(a, 'allow', 'reader', 'Describe DescribeConfigs', '--topic', '*')
    add_acl(a, 'allow', 'reader', 'Read', '--topic', 'orders')
    add_acl(
        b,
        'allow',
        'writer',
        'All',
        '--topic',
        'mm2-',
        '--topic',
        'a.checkpoints.internal',
        '--group',
        'a-mm2',
        *PREFIXED,
    )
    spawn('mirror.log', DOHLE, 'connect-mirror-maker', FILE)
    eventually(lambda: 'Failed to create the topic a.orders' in status())
    add_acl(b, 'allow', 'writer', 'Create Describe DescribeConfigs AlterConfigs', '--topic', 'a.', *PREFIXED)
    eventually(lambda: '(topic a.orders)' in (WORK / 'mirror.log').read_text())
    add_acl(b, 'allow', 'writer', 'Write', '--topic', 'a.', *PREFIXED)
    eventually(lambda: b.contents('a.orders') == a.contents('orders') and 'secret-0' in status())
    add_acl(a, 'allow', 'reader', 'Read', '--topic', 'secret')
    eventually(lambda: b.contents('a.secret') == a.contents('secret') and 'waits_for' not in status())

    a.commit('shop', 'orders', {0: 40})
    add_acl(a, 'allow', 'reader', 'Describe', '--group', '*')
    eventually(lambda: 'commit the offsets of the group shop' in status('MirrorCheckpointConnector'))
    add_acl(b, 'allow', 'writer', 'Read', '--group', '*', '--topic', '*')
    eventually(
        lambda: (
            b.unread('shop', 'a.orders') == a.unread('shop', 'orders')
            and 'warning' not in status('MirrorCheckpointConnector')
        )
    )


def copied_acls_allow_no_writing_and_keep_what_is_denied():
    add_acl(a, 'deny', 'intern', 'Read', '--topic', 'ord', *PREFIXED)
    add_acl(a, 'deny', 'other', 'Read', '--topic', 'unrelated', *PREFIXED)
    add_acl(a, 'deny', 'guest', 'All', '--topic', '*')
    for permission, user, operation in (
        ('allow', 'owner', 'All'),
        ('allow', 'producer', 'Write'),
        ('allow', 'intern', 'Read'),
        ('deny', '*', 'Write'),
    ):
        add_acl(a, permission, user, operation, '--topic', 'orders')
    eventually(lambda: 'copy ACLs' in status())
    add_acl(a, 'allow', 'reader', 'Describe', '--cluster')
    add_acl(b, 'allow', 'writer', 'Alter', '--cluster')
    eventually(lambda: 'warning' not in status())
    copied = set(
        re.findall(
            r'principal=User:(\S+), host=\S+, operation=(\w+), permissionType=(\w+)',
            b.tool('acls', '--list', '--topic', 'a.orders'),
        )
    )
    assert copied == {
        ('reader', 'READ', 'ALLOW'),
        ('owner', 'READ', 'ALLOW'),
        ('intern', 'READ', 'ALLOW'),
        ('intern', 'READ', 'DENY'),
        ('guest', 'ALL', 'DENY'),
    }, copied
    a.produce('orders', range(100))
    eventually(lambda: b.contents('a.orders') == a.contents('orders'))


def no_password_is_shown():
    shown = json.dumps(fetch(REST, '/connectors?expand=info&expand=status')) + (WORK / 'mirror.log').read_text()
    assert 'source.cluster.sasl.jaas.config' in shown and not re.search('(reader|writer)-secret', shown)


run_cases(
    each_missing_right_is_named_and_copying_resumes_when_it_is_granted,
    copied_acls_allow_no_writing_and_keep_what_is_denied,
    no_password_is_shown,
)
