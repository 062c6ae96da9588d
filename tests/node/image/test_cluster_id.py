"""Containers share a cluster id only if they are told to."""

import fcntl
import re
import shutil

import pytest

from .scripts import Container


def cluster_id(container):
    return re.search(r'(?m)^cluster\.id=(.*)', (container.data / 'meta.properties').read_text())[1]


def members(containers, **variables):
    """The variables of each combined node of one cluster."""
    voters = ','.join(f'{index}@{each.controller}' for index, each in enumerate(containers))
    return [
        each.kraft('KAFKA_', 'PLAINTEXT')
        | {'KAFKA_NODE_ID': index, 'KAFKA_CONTROLLER_QUORUM_VOTERS': voters}
        | variables
        for index, each in enumerate(containers)
    ]


def start_together(containers, variables):
    processes = [each.spawn(own) for each, own in zip(containers, variables, strict=True)]
    for process in processes:
        process.wait_until(lambda process=process: 'Kafka Server started' in process.log)
    return processes


def test_each_single_node_gets_its_own_id_and_keeps_it(sandbox):
    first, second, third = (Container(sandbox) for _ in range(3))
    node = first.start({})
    second.start({})
    third.start(third.kraft('KAFKA_', 'PLAINTEXT'))
    ids = [cluster_id(each) for each in (first, second, third)]
    assert len(set(ids)) == 3
    assert node.stop() == 0
    first.start({})
    assert cluster_id(first) == ids[0]


@pytest.mark.parametrize('role', ['voter', 'broker', 'controller'])
def test_member_of_a_cluster_needs_its_id(sandbox, container, role):
    other = Container(sandbox)
    variables = members([container, other])[0]
    if role == 'broker':
        variables['KAFKA_CONTROLLER_QUORUM_VOTERS'] = f'1@{other.controller}'
        variables['KAFKA_LISTENERS'] = f'CLIENT://{container.address},INTERNAL://{container.internal}'
    if role == 'controller':
        variables['KAFKA_CONTROLLER_QUORUM_VOTERS'] = f'0@{container.controller}'
        variables['KAFKA_LISTENERS'] = f'CONTROLLER://{container.controller}'
    if role != 'voter':
        variables['KAFKA_PROCESS_ROLES'] = role
    assert 'set CLUSTER_ID to the same value' in container.rejection(variables)
    assert not (container.data / 'meta.properties').exists()


def test_members_agree_through_a_shared_file(sandbox, tmp_path):
    containers = [Container(sandbox) for _ in range(3)]
    start_together(containers, members(containers, CLUSTER_ID_FILE=tmp_path / 'id'))
    assert {cluster_id(each) for each in containers} == {(tmp_path / 'id').read_text().strip()}


@pytest.mark.long
def test_start_fails_if_the_writer_of_the_shared_file_hangs(sandbox, tmp_path):
    container = Container(sandbox)
    with (tmp_path / 'id.lock').open('w') as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        assert 'another process has locked' in container.rejection(
            *members([container], CLUSTER_ID_FILE=tmp_path / 'id')
        )


def test_existing_volumes_start_without_an_id_and_pass_it_on(sandbox, tmp_path):
    containers = [Container(sandbox) for _ in range(3)]
    old_default = '5L6g3nShT-eMCtK--X86sw'
    for variables in {'CLUSTER_ID': old_default}, {}:
        for process in start_together(containers, members(containers, **variables)):
            process.kill()
    *kept, replaced = containers
    *of_kept, of_replaced = members(containers, CLUSTER_ID_FILE=tmp_path / 'id')
    start_together(kept, of_kept)
    shutil.rmtree(replaced.data)
    replaced.start(of_replaced)
    assert cluster_id(replaced) == old_default
