"""The tools change only what a command names, and their exit status reports a failure."""

import subprocess

import dohle
import pytest

PREFIXES = pytest.mark.parametrize('prefix', ['', 'kafka-'])


def command(broker, tool, *arguments):
    return [dohle.binary(), tool, '--bootstrap-server', broker.bootstrap_servers, *map(str, arguments)]


def run(broker, tool, *arguments):
    return subprocess.run(command(broker, tool, *arguments), capture_output=True, text=True, timeout=120, check=False)


def test_dot_in_a_name_is_no_wildcard(broker):
    def listed():
        return set(broker.run('topics', '--list', '--topic', 'orders.*').split())

    for topic in ('orders.v1', 'orders-v1', 'orders.v2', 'orders-v2'):
        broker.run('topics', '--create', '--topic', topic)
    broker.run('topics', '--alter', '--topic', 'orders.v1', '--partitions', 2)
    assert 'PartitionCount: 1' in broker.run('topics', '--describe', '--topic', 'orders-v1')
    for _ in range(2):
        broker.run('kafka-topics', '--delete', '--if-exists', '--topic', 'orders.v1, orders.v2')
        assert listed() == {'orders-v1', 'orders-v2'}
    broker.run('topics', '--delete', '--topic', '(orders.v1)')
    assert listed() == {'orders-v2'}


@PREFIXES
def test_stray_word_is_rejected_before_any_change(broker, prefix):
    broker.run('topics', '--create', '--if-not-exists', '--topic', 'stray')
    done = run(
        broker, f'{prefix}configs', '--alter', '--topic', 'stray', '--add-config', 'segment.ms=9', 'retention.ms=-1'
    )
    assert (done.returncode, 'retention.ms' in done.stderr) == (1, True)
    assert 'segment.ms' not in broker.run('configs', '--describe', '--topic', 'stray')


@PREFIXES
@pytest.mark.parametrize(
    'arguments',
    [
        'consumer-groups --group mistyped --reset-offsets --all-topics --to-earliest --execute',
        'consumer-groups --group any --reset-offsets --topic missing:0 --to-earliest --execute',
        'consumer-groups --group any --reset-offsets --topic present --by-duration -PT1H --execute',
        'consumer-groups --group mistyped --delete',
        'consumer-groups --group mistyped --delete-offsets --topic present',
        'leader-election --election-type preferred --topic present --partition 0 1',
        'share-groups --group mistyped --delete',
        'streams-groups --group mistyped --delete',
        'console-consumer --topic present --group new --command-property auto.offset.reset=none',
    ],
)
def test_failure_exits_with_1(broker, prefix, arguments):
    broker.run('topics', '--create', '--if-not-exists', '--topic', 'present')
    tool, *rest = arguments.split()
    assert run(broker, prefix + tool, *rest).returncode == 1


def test_closed_pipe_ends_a_listing_quietly(broker):
    broker.run('topics', '--create', '--topic', 'wide' * 60, '--partitions', 40)
    with subprocess.Popen(
        command(broker, 'topics', '--describe'), stdout=subprocess.PIPE, stderr=subprocess.PIPE
    ) as listing:
        listing.stdout.close()
        assert listing.stderr.read() == b''
    assert listing.returncode == 141


@pytest.mark.parametrize('host', ['localhost', '[::1]'])
def test_denial_that_cannot_match_is_rejected(broker, host):
    done = run(broker, 'kafka-acls', '--add', '--deny-principal', 'User:eve', '--deny-host', host, '--topic', 'any')
    assert (done.returncode, 'would deny nobody' in done.stderr) == (1, True)
