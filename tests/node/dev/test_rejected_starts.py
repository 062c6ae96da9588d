"""A start that cannot work gets one sentence with the remedy, and changes nothing."""

import socket

import dohle
import pytest

pytestmark = pytest.mark.short


@pytest.mark.parametrize('option', ['--port', '--metrics', 'CONSOLE_LISTENERS'])
def test_port_in_use(start, tmp_path, option):
    with socket.create_server(('127.0.0.1', 0)) as taken:
        port = taken.getsockname()[1]
        if option.startswith('--'):
            dev = start('--data', tmp_path / 'new', option, port)
        else:
            dev = start('--data', tmp_path / 'new', '--console', variables={option: f'127.0.0.1:{port}'})
        assert f'127.0.0.1:{port}' in dev.failure()
        assert dev.failure().endswith(f'choose another with {option}')
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ('name', 'content', 'remedy'),
    [
        ('PG_VERSION', '15', 'choose a new or empty directory'),
        ('meta.properties', 'version=1\nnode.id=1', '--config'),
        ('dohle-dev.properties', 'version=2', 'use the release that wrote it'),
        ('dohle-dev.properties', 'version=1\ncluster.id=a\nnodes=1', 'leave out --nodes'),
    ],
)
def test_directory_of_another_program_or_cluster(start, tmp_path, name, content, remedy):
    (tmp_path / name).write_text(content)
    assert remedy in start('--data', tmp_path, '--nodes', 3).failure()
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {name: content}


@pytest.mark.parametrize('nodes', [1, 3])
def test_directory_of_a_running_copy(start, tmp_path, nodes):
    first = start('--data', tmp_path, '--nodes', nodes)
    assert first.addresses
    assert 'another process' in start('--data', tmp_path).failure()
    assert 'Created topic' in first.tool('topics --create --topic still-serving')


@pytest.mark.parametrize(
    ('options', 'message'),
    [
        ('--nodes 0', 'from 1 to 9'),
        ('--port 65536', 'from 0 to 65535'),
        ('--data --all', '--data needs a path'),
        ('--data a,b', 'no comma'),
        ('--data a --override log.dirs=b', 'only one of them'),
        ('--nodes 2 --override node.id=7', 'its own node.id'),
        ('--config file --nodes 3', 'leave out'),
    ],
)
def test_invalid_options(start, options, message):
    assert message in start(*options.split()).failure()


@pytest.fixture(params=['voters=1@{},2@{}', 'bootstrap.servers={},{}'])
def member_config(request, sandbox, tmp_path):
    """The server.properties of one of two controllers."""
    own, other = (f'127.0.0.1:{sandbox.reserve_port()}' for _ in range(2))
    file = tmp_path / 'server.properties'
    file.write_text(
        'process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n'
        f'listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://{own}\nlog.dirs={tmp_path}/data\n'
        f'log.dir.reserve.bytes=0\ncontroller.quorum.{request.param.format(own, other)}\n'
    )
    return file


def test_member_of_another_cluster_is_not_formatted(start, member_config, tmp_path):
    assert "that cluster's ID" in start('--config', member_config).failure()
    assert list(tmp_path.iterdir()) == [member_config]


@pytest.mark.long
@pytest.mark.parametrize('member_config', ['voters=1@{},2@{}'], indirect=True)
def test_start_without_a_quorum_ends_with_its_input(start, sandbox, member_config):
    sandbox.run([dohle.binary(), 'storage', 'format', '-t', 'DAECAwQFBgcICQoLDA0ODw', '-c', member_config])
    start('--config', member_config).stop()
