"""The recording connector goes through the same random operations on Kafka's worker and on Dohle's."""

import collections
import difflib
import functools
import itertools
import json
import os
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

import dohle
import pytest
from fixtures import WAIT_S
from fixtures.java_plugins import installed_jars, java_worker_settings
from fixtures.programs import JAVA

from .recorder import Recorder
from .worker import Worker, produce

pytestmark = [pytest.mark.long, pytest.mark.requires('java', 'javac', 'mvn')]
Side = collections.namedtuple('Side', 'broker worker metrics')
# Longer than the commit interval and the workers' own polls.
SETTLE_S = 3
WALK_STEPS = 30
# The values of other metrics depend on timing, so only their names are compared.
COUNTERS = re.compile(r'.*(record_\w+_total|task_error_total_\w+|deadletterqueue_\w+|_task_count)')
LOG_CONFIG = {
    'appender.out.type': 'Console',
    'appender.out.name': 'out',
    'rootLogger.level': 'info',
    'rootLogger.appenderRef.out.ref': 'out',
}
# A scenario starts and ends with a running task. A step is a key of REQUESTS, a failure, or another case of perform().
SCENARIOS = [
    'record record',
    'update',
    'patch',
    'same-config',
    'restart',
    'restart-all',
    'restart-task',
    'restart-failed',
    'reset-topics record',
    'read',
    'debug record info',
    'alter-offsets reset-offsets',
    'pause record resume',
    'pause restart-task resume',
    'pause stop resume',
    'pause update stop resume',
    'stop record resume',
    'stop update resume',
    'record stop alter-offsets resume',
    'record stop reset-offsets resume',
    'delete record create',
    'retry-in-work record',
    'throw-in-work record restart restart-task',
    'throw-in-work pause resume restart-failed',
    'throw-in-work update',
    'allocate-in-work restart-all',
    'throw-in-task-start restart-task restart-failed',
    'throw-in-connector-start restart-all pause resume restart-failed',
    'throw-in-task-configs update',
    'throw-in-connector-start update record same-config',
]
REQUESTS = {
    'pause': ('PUT', 'pause'),
    'resume': ('PUT', 'resume'),
    'stop': ('PUT', 'stop'),
    'delete': ('DELETE', ''),
    'restart': ('POST', 'restart'),
    'restart-all': ('POST', 'restart?includeTasks=true'),
    'restart-failed': ('POST', 'restart?includeTasks=true&onlyFailed=true'),
    'restart-task': ('POST', 'tasks/0/restart'),
    'reset-topics': ('PUT', 'topics/reset'),
    'reset-offsets': ('DELETE', 'offsets'),
}


@pytest.fixture(scope='module')
def sides():
    """Kafka's worker and Dohle's, each with a broker of its own."""
    with dohle.Broker() as theirs, dohle.Broker() as ours:
        plugins = ours.sandbox.directory / 'plugins'
        worker = Worker(ours.start_connect(java_worker_settings(plugins, 'probes')))
        url, metrics = f'http://127.0.0.1:{theirs.sandbox.reserve_port()}', theirs.sandbox.directory / 'metrics'
        settings = worker.process.settings | theirs.java_config() | {'listeners': url, 'plugin.path': plugins}
        command = [
            *JAVA,
            '-Xmx1g',
            f'-Dlog4j2.configurationFile={theirs.properties_file(LOG_CONFIG)}',
            '-cp',
            f'{installed_jars("runtime")}/*:{installed_jars("probes")}',
            'probe.KafkaWorker',
        ]
        process = theirs.sandbox.spawn('kafka-worker', [*command, theirs.properties_file(settings), metrics])
        process.url = url
        process.wait_until(lambda: 'Kafka Connect started' in process.log and metrics.exists())
        worker.call('GET', '/connector-plugins')  # starts the JVM
        yield (
            Side(theirs, Worker(process), metrics.read_text),
            Side(ours, worker, lambda: worker.request('GET', '/metrics').text),
        )


def first_offset(recorder):
    if recorder.kind == 'Source':
        return {'partition': {'file': 'input'}, 'offset': {'next': 1}}
    return {'partition': {'kafka_topic': recorder.name, 'kafka_partition': 0}, 'offset': {'kafka_offset': 1}}


def perform(side, recorder, step, number):
    """Returns the responses to the step's requests."""
    if step in ('update', 'patch'):
        recorder.config['revision'] = str(number)
    match step:
        case 'create':
            return [recorder.request('POST', '/connectors', {'name': recorder.name, 'config': recorder.config})]
        case 'update' | 'same-config':
            return [recorder.request('PUT', 'config', recorder.config)]
        case 'patch':
            return [recorder.request('PATCH', 'config', {'revision': str(number)})]
        case 'alter-offsets':
            return [recorder.request('PATCH', 'offsets', {'offsets': [first_offset(recorder)]})]
        case 'debug' | 'info':
            return [side.worker.request('PUT', f'/admin/loggers/probe.{recorder.name}', {'level': step.upper()})]
        case 'read':
            validate = f'/connector-plugins/{recorder.config["connector.class"]}/config/validate'
            paths = ('', 'config', 'tasks', 'tasks/0/status', 'topics', 'offsets')
            responses = [recorder.request('GET', path) for path in paths]
            return [*responses, side.worker.request('PUT', validate, recorder.config)]
        case 'record' if recorder.kind == 'Source':
            recorder.add_source_record()
        case 'record':
            produce(side.broker, recorder.name, [str(number), '{not JSON'])
        case _ if '-in-' in step:
            recorder.touch(step)
        case _:
            return [recorder.request(*REQUESTS[step])]
    return []


def by_thread(calls):
    """The first word names the caller, and only the calls of one caller have an order."""
    return sorted(calls, key=lambda call: call.split()[0])


def observe(side, recorder):
    samples = re.findall(
        rf'(?m)^(kafka_connect_\w+)\{{connector="{recorder.name}"(?:,task="0")?\}} (.*)', side.metrics()
    )
    # Kafka removes the task counts of a connector without tasks, and Dohle reports 0.
    samples = [(name, value) for name, value in samples if not name.endswith('_task_count') or float(value)]
    return {
        'states': recorder.states(),
        'calls': by_thread(recorder.calls()),
        'committed': (recorder.directory / 'committed').read_text(),
        'log': by_thread(recorder.logged()),
        'metrics': {name: float(value) if COUNTERS.fullmatch(name) else None for name, value in samples},
    }


def await_agreement(pairs, history):
    """Returns the observation that both workers have kept for SETTLE_S."""
    last = None
    deadline = time.monotonic() + WAIT_S
    while time.monotonic() < deadline:
        theirs, ours = (observe(*pair) for pair in pairs)
        if theirs == ours == last:
            return ours
        last = ours if theirs == ours else None
        time.sleep(SETTLE_S)
    texts = (json.dumps(one, indent=0, sort_keys=True).splitlines() for one in (theirs, ours))
    raise AssertionError('\n'.join([' '.join(history), *difflib.unified_diff(*texts, 'Kafka', 'Dohle', lineterm='')]))


def random_walk(rng, recorder):
    """Any operation in any state, except where the calls on Kafka's worker depend on a race."""
    for _ in range(WALK_STEPS):
        states = recorder.states()
        steps = [*REQUESTS, 'resume', 'resume', 'record', 'alter-offsets', 'same-config']
        if len(states) == 1:  # for a task that a stop has removed, Kafka responds with 409 and Dohle with 404
            steps.remove('restart-task')
        if 'PAUSED' not in states:
            steps += ['update', 'patch']
        if states == ['RUNNING', 'RUNNING']:
            steps += ['throw-in-work', 'retry-in-work', 'allocate-in-work']
        yield rng.choice(steps) if states else 'create'


def compare(sides, directory, name, kind, choose_steps):
    # Dohle's worker adds the second setting if it is unset.
    settings = {'errors.tolerance': 'all', 'value.converter.replace.null.with.default': 'false'}
    pairs = [(side, Recorder(side.worker, directory / str(i), name, kind, settings)) for i, side in enumerate(sides)]
    history = [f'{name}:']
    for step in itertools.chain(['record', 'create'], choose_steps(pairs[0][1])):
        history.append(step)
        print(name, step)
        theirs, ours = ([one.status_code for one in perform(*pair, step, len(history))] for pair in pairs)
        assert ours == theirs, ' '.join(history)
        observed = await_agreement(pairs, history)
        assert step != 'create' or all(observed.values()), observed


def test_connector_cannot_tell_the_workers_apart(sides, tmp_path):
    seed = int(os.environ.get('DOHLE_SEED', '1'))
    runs = []
    # Side by side, because each step mostly waits.
    with ThreadPoolExecutor(max_workers=8) as pool:
        for kind in ('Source', 'Sink'):
            rng = random.Random(f'{kind}{seed}')
            scenarios = rng.sample(SCENARIOS, len(SCENARIOS))
            plans = [lambda _, part=part: ' '.join(part).split() for part in (scenarios[i::3] for i in range(3))]
            for number, plan in enumerate([*plans, functools.partial(random_walk, rng)]):
                runs.append(pool.submit(compare, sides, tmp_path, f'{kind.lower()}{number}', kind, plan))
    if failures := [run.exception() for run in runs if run.exception()]:
        raise ExceptionGroup(f'DOHLE_SEED={seed}', failures)
