"""The first program of docs/STREAMS.md, with each step omitted, repeated or run from another directory."""

import contextlib
import re

import pytest
from fixtures import ROOT
from node.first_mistakes.installation import Installation
from node.first_mistakes.sequence import (
    DEV,
    IN_USE,
    MISTAKES,
    NO_BROKER,
    Fails,
    Step,
    Waits,
    documented,
    run_with_mistake,
)

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

STEPS = {
    'dev': Step(
        DEV.command
        + ' --override group.streams.initial.rebalance.delay.ms=0 --override transaction.state.log.num.partitions=1'
        ' --override group.streams.assignment.interval.ms=0 --override=group.streams.{min.,}heartbeat.interval.ms=100',
        DEV.prints,
        is_server=True,
    ),
    'input': documented('STREAMS', '--create --topic clicks'),
    'output': documented('STREAMS', '--create --topic click-counts'),
    'produce': documented('STREAMS', 'printf'),
    'run': Step('BROKER=localhost:9092 "$CLICKS"', 'anna: [24]', is_server=True),
}
OUTCOMES = {
    'omit dev': Waits('input', NO_BROKER),
    'repeat dev': Fails('dev', IN_USE),
    'repeat input': Fails('input', 'already exists'),
    'repeat output': Fails('output', 'already exists'),
    'omit produce': Waits('run'),
    'repeat run': Fails('run', 'state.dir'),
}


@pytest.fixture(scope='module')
def program(library):
    source = re.search(r'```cpp\n(.*?)```', (ROOT / 'docs/STREAMS.md').read_text(), re.DOTALL)[1]
    assert '"localhost:9092"' in source
    (library.directory / 'clicks.cc').write_text(
        source.replace('"localhost:9092"', 'std::getenv("BROKER")}, {"state.dir", std::getenv("TMPDIR")')
    )
    library.shell(documented('STREAMS', 'g++').command.partition('&&')[0])
    return library.directory / 'clicks'


@pytest.fixture
def dohle(tmp_path, shards, program):
    with contextlib.closing(Installation(tmp_path, shards)) as installation:
        installation.environment['CLICKS'] = str(program)
        yield installation


# CI checks mistakes with a node and the tools in node/first_mistakes.
@pytest.mark.parametrize(
    'mistaken', [pytest.param(step, marks=() if step == 'run' else pytest.mark.long) for step in STEPS]
)
@pytest.mark.parametrize('mistake', MISTAKES)
def test_mistake_is_harmless_or_named(dohle, mistake, mistaken):
    run_with_mistake(dohle, STEPS, OUTCOMES, mistake, mistaken)


def test_records_without_keys_are_logged(dohle):
    STEPS['dev'].check(dohle.run(STEPS['dev'].command))
    dohle.run(STEPS['produce'].command.partition('--reader-property')[0]).succeeds()
    dohle.run(STEPS['run'].command).prints('topic clicks, partition 0, offset 0 .* its key is null')
