"""Follows steps 1 to 4 of "A cluster" in docs/OPERATIONS.md, with the changes of "Dedicated controllers"."""

import re

import pytest
from fixtures.manual import page_text

from .machine import Machine, connect
from .recipes import recipe, run_block, settings_of_node

pytestmark = pytest.mark.long

CONTROLLER_SETTINGS = re.search(
    r'(?ms)^## Dedicated controllers$.*?^```properties\n(.*?)^```$', page_text('OPERATIONS.md')
)[1]


def changed(text, *replacements):
    for pattern, replacement in replacements:
        text, count = re.subn(pattern, replacement, text)
        assert count > 0, f'The manual no longer has {pattern}'
    return text


def controller_settings(number, shards):
    own = ('node.id=101', f'node.id=10{number}'), ('//controller-1', f'//controller-{number}')
    return changed(CONTROLLER_SETTINGS, *own) + f'shards={shards}\n'


def broker_settings(combined, number, shards):
    quorum = r'controller\.quorum\.bootstrap\.servers=.*'
    return changed(
        settings_of_node(combined, number, shards),
        ('broker,controller', 'broker'),
        (',CONTROLLER://[^,]*', ''),
        (quorum, re.search(quorum, CONTROLLER_SETTINGS)[0]),
    )


def test_brokers_keep_their_defaults_under_dedicated_controllers(namespaces, shards):
    admin = Machine(namespaces, 'admin')
    controllers = [Machine(namespaces, f'controller-{number}.example.com') for number in (1, 2, 3)]
    brokers = [Machine(namespaces, f'kafka-{number}.example.com') for number in (1, 2, 3)]
    connect(admin, controllers + brokers)
    _, certificates, combined, formatting, start, log_in, application, *_ = (
        text for _, _, text in recipe('## A cluster')
    )

    hosts = ('for host in kafka-', 'for host in {controller,kafka}-')
    run_block(admin, changed(certificates, hosts, (r'\$n@kafka-', '10$n@controller-')))
    for number, (controller, broker) in enumerate(zip(controllers, brokers, strict=True), 1):
        controller.write('/etc/dohle/server.properties', controller_settings(number, shards))
        run_block(controller, formatting)
        broker.write('/etc/dohle/server.properties', broker_settings(combined, number, shards))
        run_block(broker, changed(formatting, (r'\\\n *--initial-controllers.*', '')))
    for node in controllers + brokers:
        run_block(node, start)

    roles = re.findall(r'(?m)\t(Leader|Follower)\s*$', run_block(admin, log_in))
    assert sorted(roles) == ['Follower', 'Follower', 'Leader']
    assert 'two apples' in run_block(admin, application).splitlines()
    topics = admin.run('kafka-topics.sh $AS_ADMIN --describe')
    assert set(re.findall(r'ReplicationFactor: (\d)', topics)) == {'3'}
    assert set(re.findall(r'min.insync.replicas=(\d)', topics)) == {'2'}
    admin.run('dohle doctor $AS_ADMIN')
