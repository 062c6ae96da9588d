"""Each public call that takes a timeout waits when it is given milliseconds::max()."""

import re

import dohle
import pytest
from fixtures import ROOT

from .tables import NEVER, unbounded_settings

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]


def calls_with_a_timeout():
    """As HEADER.FUNCTION. The other durations of Streams are in event time, and never become nanoseconds."""
    for header in [*sorted(ROOT.glob('include/dohle/*.h')), ROOT / 'include/dohle/streams/kafka_streams.h']:
        for name in re.findall(
            r'(\w+)\([^()]*\b(?:milliseconds|Duration)>? \w+', re.sub('//.*', '', header.read_text())
        ):
            if name not in ('wait', 'get_within') or header.stem != 'future':  # the implementation of get()
                yield f'{header.stem}.{name}'


@pytest.fixture(scope='module')
def node(shards):
    with dohle.Broker(
        shards=shards, settings={'group.share.min.heartbeat.interval.ms': 200, 'group.share.heartbeat.interval.ms': 200}
    ) as broker:
        yield broker


@pytest.mark.parametrize('call', list(calls_with_a_timeout()))
def test_call_without_a_limit(library, node, call, tmp_path):
    for topic in (call, f'{call}.out'):
        node.run('topics', '--create', '--topic', topic, '--partitions', 1)
    node.run('configs', '--alter', '--group', call, '--add-config', 'share.auto.offset.reset=earliest')
    settings = {'bootstrap.servers': node.bootstrap_servers, **dict.fromkeys(unbounded_settings('src/client'), NEVER)}
    if call.startswith('kafka_streams'):
        settings |= {'state.dir': tmp_path, **dict.fromkeys(unbounded_settings('src/streams'), NEVER)}
    program = library.compile(ROOT / 'tests/compat/library/no_limit.cc')
    node.sandbox.run([program, call, *(word for setting in settings.items() for word in setting)])
