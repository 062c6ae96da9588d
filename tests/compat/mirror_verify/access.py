"""access.py FOLDER PORT...: what ACLs hide from the verifier, and what a mirror must not open on the target."""

import json
import re
import subprocess
import time

from clusters import DOHLE, PORTS, WORK, Cluster, Migration, eventually, run_cases, spawn, stop
from steps import SAFE, append, committed, create, expect

PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'


def secured(name):
    """The cluster, for a super user, and the same for the user "mirror"."""
    address = f'127.0.0.1:{PORTS.pop()}'
    cluster = Cluster(
        name,
        'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users=User:ANONYMOUS',
        'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_PLAINTEXT',
        'sasl.enabled.mechanisms=PLAIN',
        f'listener.name.secure.plain.sasl.jaas.config={PLAIN} user_mirror="hunter2";',
        listener=f'SECURE://{address}',
    )
    return cluster, type('Listener', (), {'name': name, 'address': address})


def client_file(name, password, *lines):
    (WORK / name).write_text(
        '\n'.join(
            [
                'security.protocol=SASL_PLAINTEXT',
                'sasl.mechanism=PLAIN',
                f'sasl.jaas.config={PLAIN} username="mirror" password="{password}";',
                *lines,
                '',
            ]
        )
    )
    return WORK / name


(a, restricted_a), (b, restricted_b) = secured('a'), secured('b')
CLIENT = client_file('client.properties', 'hunter2')
# These cases are about records and hidden names. Their ACLs differ on purpose, and the mirror may not read quotas.
ACCEPT = [f'--accept={name}' for name in ('acl', 'quota', 'user', 'group', 'broker')]
PREFIXED = '--resource-pattern-type=prefixed'


def add_acl(cluster, permission, user, operation, *resource):
    cluster.tool('acls', '--add', f'--{permission}-principal', f'User:{user}', '--operation', operation, *resource)


def acls_of(user):
    """On the target: "ALLOW TOPIC name", with a star after a prefix."""
    return {
        f'{permission} {kind} {name}{"*" * (pattern == "PREFIXED")}'
        for kind, name, pattern, entries in re.findall(
            r'resourceType=(\w+), name=(\S+), patternType=(\w+)\)`:(.*?)(?:\n\n|\Z)',
            b.tool('acls', '--list'),
            re.DOTALL,
        )
        for permission in re.findall(rf'principal=User:{user}, .*permissionType=(\w+)', entries)
    }


def topics_and_groups_that_may_be_hidden_are_not_verified():
    for cluster in (a, b):
        create(cluster, 'h-seen', 'abc')
    create(a, 'h-hidden', 'abc')
    a.commit('hidden', 'h-seen', {0: 1})
    add_acl(a, 'allow', 'mirror', 'All', '--topic=h-seen')
    options = ('--verify', *ACCEPT, '--from-config', CLIENT)
    expect(restricted_a, b, 'h-seen|h-hidden', 2, 'may not describe the topic h-hidden', *options, '--groups', '')
    expect(restricted_a, b, 'h-seen', 2, 'may hide groups that .* matches', *options)
    expect(restricted_a, b, 'h-seen', 0, 'Verified 3 records', *options, '--groups', '')
    add_acl(a, 'allow', 'mirror', 'All', '--topic=h-', PREFIXED)
    add_acl(a, 'deny', 'mirror', 'All', '--topic=h-hidden')
    expect(restricted_a, b, 'h-.*', 2, 'may hide topics that h-.* matches', *options, '--groups', '')


def with_describe_on_the_cluster_exactly_the_hidden_topics_are_named():
    add_acl(a, 'allow', 'mirror', 'Describe', '--cluster')
    options = ('--verify', *ACCEPT, '--from-config', CLIENT, '--groups', '')
    expect(restricted_a, b, 'h-.*', 2, 'may not describe the topic h-hidden', *options)
    expect(restricted_a, b, '.*', 0, 'Verified 3 records', *options, '--exclude-topics', 'h-hidden')


def the_password_of_the_source_is_not_stored_on_the_target():
    add_acl(a, 'allow', 'mirror', 'All', '--topic=p', '--group=*', '--cluster')
    create(a, 'p', 'a')
    with Migration(restricted_a, b, '--topics', 'p', '--from-config', CLIENT):
        eventually(lambda: b.contents('p'))
    stored = str(b.contents(f'mm2-configs.{a.id}.internal'))
    assert 'sasl.jaas.config' in stored and 'hunter2' not in stored


def a_client_file_may_use_config_providers():
    (WORK / 'secrets').write_text('password=hunter2\n')
    client = client_file(
        'provided.properties',
        f'${{file:{WORK}/secrets:password}}',
        'config.providers=file',
        'config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider',
    )
    expect(restricted_a, b, 'p', 0, 'Verified 1 records', '--verify', *ACCEPT, '--from-config', client)


def copied_patterns_open_nothing_that_was_closed():
    for topic in ('ord-eu', 'pay-eu'):
        create(a, topic, 'ab')
    a.commit('app-1', 'ord-eu', {0: 1})
    create(b, 'pay-own', 'a')
    b.commit('app-own', 'pay-own', {0: 1})
    add_acl(a, 'allow', 'app', 'Read', '--topic=ord-', '--topic=pay-', '--group=app-', PREFIXED)
    add_acl(a, 'allow', 'app', 'Read', '--group=*')
    add_acl(a, 'deny', 'app', 'Read', '--topic=ord-pii', PREFIXED)
    add_acl(b, 'allow', 'mirror', 'All', '--topic=mm2-', f'--topic={a.id}', '--topic=ord-', '--topic=pay-eu', PREFIXED)
    add_acl(b, 'allow', 'mirror', 'All', '--group=*', '--cluster')
    with Migration(
        a,
        restricted_b,
        '--topics',
        'ord-eu,pay-eu',
        '--exclude-groups',
        'hidden',
        '--keep-offsets',
        '--to-config',
        CLIENT,
    ):
        eventually(lambda: len(acls_of('app')) > 2)
    assert acls_of('app') == {'ALLOW TOPIC ord-*', 'DENY TOPIC ord-pii*', 'ALLOW TOPIC pay-eu', 'ALLOW GROUP app-1'}, (
        acls_of('app')
    )


def a_copy_without_its_original_gets_no_offsets_and_is_not_promoted():
    for topic in ('k-fine', 'k-gone', 'k-new'):
        create(a, topic, 'abc')
    a.commit('k-new', 'k-new', {0: 1})
    with Migration(a, b, '--topics', 'k-.*', '--keep-offsets', *ACCEPT) as mirror:
        mirror.wait_for(SAFE)
        a.tool('topics', '--delete', '--topic', 'k-new')
        create(a, 'k-new', 'xyz')
        for topic in ('k-new', 'k-fine'):
            a.commit(topic, topic, {0: 3})
        eventually(lambda: committed(b, 'k-fine') == {0: 3})
        a.commit('k-fine', 'k-fine', {0: 2})
        eventually(lambda: committed(b, 'k-fine') == {0: 2})
    assert committed(b, 'k-new') == {0: 1}
    append(a, 'k-gone', 'd')
    a.tool('topics', '--delete', '--topic', 'k-gone')
    expect(a, b, 'k-.*', 1, 'k-gone was not promoted', '--promote', '--exclude-topics', 'k-new', *ACCEPT)
    append(b, 'k-fine', 'd')


def a_group_that_moves_on_the_target_during_the_comparison_prevents_the_promotion():
    create(a, 'moving', 'abc')
    a.commit('moving', 'moving', {0: 1})
    with Migration(a, b, '--topics', 'moving', '--keep-offsets'):
        eventually(lambda: committed(b, 'moving') == {0: 1} and b.contents('moving') == a.contents('moving'))
    # The promotion takes five seconds from its start.
    promotion = Migration(a, b, '--topics', 'moving', '--promote', *ACCEPT)
    time.sleep(2)
    b.commit('moving', 'moving', {0: 3})
    assert promotion.process.wait(150) != 0 and 'group moving' in promotion.log.read_text()


def a_mirror_that_may_not_create_acls_can_leave_them_out():
    create(a, 'ord-plain', 'a')
    add_acl(a, 'allow', 'plain', 'Read', '--topic=ord-plain')
    add_acl(b, 'deny', 'mirror', 'Alter', '--cluster')
    with Migration(
        a, restricted_b, '--topics', 'ord-plain', '--to-config', CLIENT, '--exclude-acls', *ACCEPT
    ) as mirror:
        mirror.wait_for(SAFE)


def a_broker_that_is_down_matters_only_if_it_is_a_coordinator():
    file = WORK / 'second.properties'
    file.write_text(
        a.file.read_text() + f'process.roles=broker\nnode.id=2\nlog.dirs={WORK / "second"}\n'
        f'listeners=PLAINTEXT://127.0.0.1:{PORTS.pop()},SECURE://127.0.0.1:{PORTS.pop()}\n'
    )
    subprocess.run([DOHLE, 'storage', 'format', '-t', a.id, '-c', file], check=True, stdout=subprocess.DEVNULL)
    second = spawn('second.log', DOHLE, 'server', file)
    eventually(lambda: 'id: 2' in (a.responds() or ''))
    options = ('--verify', *ACCEPT, '--from-config', CLIENT)

    def stop_second():
        stop(second)
        eventually(lambda: 'id: 2' not in (a.responds() or 'id: 2'))

    a.tool('topics', '--create', '--topic', 'offline', '--replica-assignment', 2)
    stop_second()
    expect(restricted_a, b, 'p', 0, 'Verified 1 records', *options)
    expect(restricted_a, b, 'off.*', 2, 'may not describe all topics that off.* matches', *options)
    second = spawn('second.log', DOHLE, 'server', file)
    eventually(lambda: 'id: 2' in (a.responds() or ''))
    (WORK / 'move.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': '__consumer_offsets', 'partition': 1, 'replicas': [2]}]})
    )
    a.tool('reassign-partitions', '--execute', '--reassignment-json-file', WORK / 'move.json')
    eventually(lambda: 'Leader: 2' in a.tool('topics', '--describe', '--topic', '__consumer_offsets'))
    stop_second()
    # Now it is not listed as fenced, as before Kafka 4.0.
    subprocess.run(
        [DOHLE, 'cluster', 'unregister', '--bootstrap-server', a.address, '--id', '2'],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    expect(restricted_a, b, 'p', 2, 'A group coordinator of the source is not available', *options)


run_cases(
    topics_and_groups_that_may_be_hidden_are_not_verified,
    with_describe_on_the_cluster_exactly_the_hidden_topics_are_named,
    the_password_of_the_source_is_not_stored_on_the_target,
    a_client_file_may_use_config_providers,
    copied_patterns_open_nothing_that_was_closed,
    a_copy_without_its_original_gets_no_offsets_and_is_not_promoted,
    a_group_that_moves_on_the_target_during_the_comparison_prevents_the_promotion,
    a_mirror_that_may_not_create_acls_can_leave_them_out,
    a_broker_that_is_down_matters_only_if_it_is_a_coordinator,
)
