"""Runs seeds of the scenarios and judges their histories: make sim SEEDS=n [SCENARIO=x] [SEED=s].

The scenario `swarm` is drawn from each seed (swarm/plan.py). A red seed is shrunk (clients and faults are left out while it stays red)
and printed with what replays it.
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import gc
import json
import os
import pathlib
import re
import resource
import signal
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
HERE = ROOT / 'tests/scenarios'
sys.path.insert(0, str(ROOT))

from tests.scenarios.checkers import CHECKERS  # noqa: E402
from tests.scenarios.checkers.budget import views  # noqa: E402
from tests.scenarios.checkers.history import History  # noqa: E402
from tests.scenarios.swarm import plan  # noqa: E402

LEAST_ACKNOWLEDGED = 200
ERROR_LINE = re.compile(r'(\berror\b.*|invariant broken.*|runtime error:.*|ERROR: AddressSanitizer.*)')
TIME_LIMIT_S = 120
SWARM = 'swarm'


@dataclasses.dataclass
class Scenario:
    path: pathlib.Path
    checks: list
    allowed: list
    labels: list
    has_faults: bool
    brief: bool = False  # lives end once they have seen enough
    budget: dict = None
    time_limit_s: int = TIME_LIMIT_S
    text: str = None  # of a drawn scenario, which has no file

    @property
    def name(self):
        return self.path.stem


def named(name):
    """The swarm, a scenario of this directory (`long/week` too), or a file."""
    if name == SWARM:
        return Scenario(HERE / SWARM, [], [], [], True)
    return load(pathlib.Path(name).resolve() if name.endswith('.txt') else HERE / f'{name}.txt')


def drawn(scenario, seed, without=()):
    """The scenario that this seed runs."""
    if scenario.name != SWARM:
        return scenario
    drew = plan.draw(seed)
    text = drew.text(without)
    return dataclasses.replace(parse(scenario.path, text), labels=list(reversed(drew.features)), text=text)


def load(path):
    return parse(path, path.read_text())


def parse_budget(words):
    fields = dict(word.split('=') for word in words)
    return {'e': 'budget', 'brokers': [int(node) for node in fields['brokers'].split(',')], 'controllers': [int(node) for node in fields['controllers'].split(',')],
            'durable': fields['durable'] == '1', 'unclean': fields['unclean'].split(','), 'transactional': fields['transactional'].split(','),
            'resume': int(fields['resume'])}


def parse(path, text):
    checks, allowed, counts, budget, seconds = [], [], collections.Counter(), None, 0
    for line in text.splitlines():
        words = line.split('#')[0].split()
        if words[:1] == ['check']:
            checks += words[1:]
        elif words[:1] == ['allow']:
            allowed.append(line.split(None, 1)[1])
        elif words[:1] == ['budget']:
            budget = parse_budget(words[1:])
        elif words[:1] == ['seconds']:
            seconds = int(words[1])
        elif words[:1] in (['client'], ['fault']):
            counts[words[0]] += 1
    labels = [f'{kind}:{number}' for kind in ('fault', 'client') for number in range(counts[kind])]
    return Scenario(path, checks, allowed, labels, counts['fault'] > 0, budget=budget, time_limit_s=max(TIME_LIMIT_S, seconds // 10))


@dataclasses.dataclass
class Outcome:
    scenario: Scenario
    seed: int
    violations: list
    acknowledged: int = 0
    faults: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    seconds: float = 0
    marks: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    text: str = ''


def command_of(program, path, seed, brief, without=()):
    flags = ['--brief'] * brief + [word for label in without for word in ('--without', label)]
    return [str(program), str(path), '--seed', str(seed), *flags]


def execute(program, scenario, seed, without=(), mutant=None):
    scenario = drawn(scenario, seed, without)
    command = command_of(program, '/dev/stdin', seed, False) if scenario.text else command_of(program, scenario.path, seed, scenario.brief, without)
    if mutant:  # An assertion would end the history before the checkers can see the damage.
        command.append('--no-invariants')
    environment = dict(os.environ, DOHLE_MUTANT=mutant) if mutant else None
    # The limit is on CPU time, because seeds run at a low priority beside other tests.
    done = subprocess.run(['prlimit', f'--cpu={scenario.time_limit_s}:{scenario.time_limit_s + 1}', *command], input=scenario.text,
                          capture_output=True, text=True, errors='replace', env=environment)
    if done.returncode == -signal.SIGXCPU:
        return '', f'invariant broken: it used {scenario.time_limit_s} s of CPU', -1
    return done.stdout, done.stderr, done.returncode


def judge(program, scenario, seed, without=(), mutant=None):
    text, complaints, status = execute(program, scenario, seed, without, mutant)
    scenario = drawn(scenario, seed, without)
    if scenario.budget:
        text = json.dumps({'t': 0, 'w': 'runner', **scenario.budget}) + '\n' + text
    lines = text[:text.rfind('\n') + 1].splitlines()  # a crash may leave half a line
    extra = [{'e': 'allow', 'pattern': pattern} for pattern in scenario.allowed]
    if status not in (0, 1):
        extra.append({'e': 'crashed', 'why': f'exit code {status}'})
    for line in complaints.splitlines():
        if match := ERROR_LINE.search(line):
            extra.append({'e': 'log', 'line': match.group(0)})
    history = History(lines)
    for event in extra:
        event.update(t=0, w='runner', n=len(history.events))
        history.events.append(event)
        history.by_kind[event['e']].append(event)
    outcome = Outcome(scenario, seed, [], text=text)
    view = views(history)
    for name in scenario.checks:
        outcome.violations += [f'{name}: {sentence}' for sentence in CHECKERS[name].check(view(name))]
    outcome.acknowledged = sum(1 for event in history.of('ack') if event['acks'] != 0) + len(history.of('committed')) + len(history.of('trimmed'))
    outcome.acknowledged += len(history.of('written', 'copied', 'acknowledged', 'fed'))
    outcome.acknowledged += sum(1 for event in history.of('ret') if event['out'] != 'unknown')
    outcome.faults = collections.Counter(event['k'] for event in history.of('fault'))
    outcome.seconds = max((event['t'] for event in history.events), default=0) / 1e6
    for event in history.of('over'):
        outcome.marks.update(event['marks'])
    if not without:
        if outcome.acknowledged < (1 if scenario.budget else LEAST_ACKNOWLEDGED):  # a drawn outage may last for most of a life
            outcome.violations.append(f'weak: {outcome.acknowledged} acknowledged operations')
        if scenario.has_faults and not outcome.faults:
            outcome.violations.append('weak: no fault struck')
    if not outcome.violations:
        outcome.text = ''
    return outcome


def same_twice(program, scenario, seed):
    return execute(program, scenario, seed)[0] == execute(program, scenario, seed)[0]


def shrink(program, outcome, without=(), mutant=None):
    """Leaves out clients and faults, one after the other, while some checker still says what it said."""
    wanted = {violation.split(':')[0] for violation in outcome.violations}
    without, best = list(without), outcome
    for label in [label for label in outcome.scenario.labels if label not in without]:
        smaller = judge(program, outcome.scenario, outcome.seed, without + [label], mutant)
        if wanted & {violation.split(':')[0] for violation in smaller.violations}:
            without, best = without + [label], smaller
    return without, best


def commit():
    done = subprocess.run(['git', '-C', str(ROOT), 'rev-parse', '--short', 'HEAD'], capture_output=True, text=True, check=False)
    return done.stdout.strip() or 'no commit'


def summary(seed):
    drew = plan.draw(seed)
    return f"{drew.cluster.lines()[0]}, {drew.cluster.shards} shards, log.dirs={','.join(drew.cluster.log_dirs)}: {' '.join(drew.features)}"


def report_red(options, outcome):
    program, reports = options.program, pathlib.Path(options.reports)
    print(f'RED: scenario {outcome.scenario.name}, seed {outcome.seed}, commit {commit()}')
    for violation in outcome.violations[:5]:
        print(f'  {violation}')
    if outcome.scenario.text:
        print(f'  drew: {summary(outcome.seed)}')
    without, smallest = (options.without, outcome) if options.no_shrink else shrink(program, outcome, options.without, options.mutant)
    reports.mkdir(parents=True, exist_ok=True)
    kept = reports / f'{outcome.scenario.name}-{outcome.seed}.jsonl'
    kept.write_text(smallest.text)
    if smallest.scenario.text:
        kept.with_suffix('.txt').write_text(smallest.scenario.text)
        print(''.join(f'    {line}\n' for line in smallest.scenario.text.splitlines() if line.startswith('fault')), end='')
        if without:
            print(f"  kept: {' '.join(label for label in reversed(outcome.scenario.labels) if label not in without)}")
        replay = command_of(program, kept.with_suffix('.txt'), outcome.seed, False)
    else:
        replay = command_of(program, os.path.relpath(outcome.scenario.path), outcome.seed, outcome.scenario.brief, without)
    print(f'  replay: {" ".join(replay)}')
    print(f'  history, {len(smallest.text.splitlines())} events: {kept}')


def regressions():
    """Seeds that were red once: scenario and seed a line."""
    for line in (HERE / 'regressions.list').read_text().splitlines():
        words = line.split('#')[0].split()
        if words:
            yield words[0], int(words[1])


def report(outcomes, cpu_s):
    by_name = collections.defaultdict(list)
    for outcome in outcomes:
        by_name[outcome.scenario.name].append(outcome)
    marks = collections.Counter()
    for name, group in sorted(by_name.items()):
        faults = collections.Counter()
        for outcome in group:
            faults.update(outcome.faults)
        listed = ', '.join(f'{kind} {count}' for kind, count in sorted(faults.items())) or 'none'
        acknowledged = sum(outcome.acknowledged for outcome in group)
        print(f'{name:14} {len(group):5} seeds, {acknowledged:8} operations acknowledged, faults: {listed}')
    for outcome in outcomes:
        for mark, count in outcome.marks.items():
            marks[mark] += count
    missed = sorted(mark for mark, count in marks.items() if count == 0)
    print(f'{len(marks)} marks, {len(missed)} never reached' + (': ' + ', '.join(missed) if missed else ''))
    simulated = sum(outcome.seconds for outcome in outcomes)
    print(f'{len(outcomes)} seeds, {simulated:.0f} simulated seconds, {cpu_s:.0f} s of CPU, checkers included')


def jobs_of(options, scenarios):
    by_name = {scenario.name: scenario for scenario in scenarios}
    scenarios = [dataclasses.replace(scenario, brief=options.brief) for scenario in scenarios]
    if options.seed is not None:
        return [(scenario, options.seed) for scenario in scenarios]
    kept = [(by_name[name], seed) for name, seed in regressions() if name in by_name]
    fresh = [(scenarios[i % len(scenarios)], options.first + i // len(scenarios)) for i in range(options.seeds)]
    return kept + fresh


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--program', default=str(ROOT / 'build/release/dohle_sim'))
    parser.add_argument('--seeds', type=int, default=400, help='over all scenarios together')
    parser.add_argument('--first', type=int, default=1)
    parser.add_argument('--scenario', action='append')
    parser.add_argument('--seed', type=int)
    parser.add_argument('--brief', action='store_true', help='end a life once it has enough answers and each of its faults has struck')
    parser.add_argument('--without', action='append', default=[], help='a feature or incident of the swarm, or a label such as fault:0, to leave out')
    parser.add_argument('--show', action='store_true', help='print the scenario that the swarm draws for --seed, and run nothing')
    parser.add_argument('--no-shrink', action='store_true', help='report every red seed as it was drawn')
    parser.add_argument('--mutant', help='a planted bug; needs dohle_sim_planted as --program')
    parser.add_argument('--jobs', type=int, default=os.cpu_count())
    parser.add_argument('--reports', default=str(ROOT / 'build/release/reports/sim'))
    options = parser.parse_args()
    if options.show:
        print(plan.draw(options.seed or options.first).text(options.without), end='')
        return 0
    scenarios = [named(name) for name in options.scenario] if options.scenario else [load(path) for path in sorted(HERE.glob('*.txt'))]
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    failed = [scenario.name for scenario in scenarios
              if 'C20' not in scenario.checks and not same_twice(options.program, scenario, options.seed or options.first)]  # samples hold the host's heap
    for name in failed:
        print(f'RED: scenario {name}: two processes, one seed, two histories')
    gc.disable()  # a history is a hundred thousand objects without a cycle
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        outcomes = list(pool.map(judge, *zip(*[(options.program, *job, options.without, options.mutant) for job in jobs_of(options, scenarios)]),
                                 chunksize=4))
    red = [outcome for outcome in outcomes if outcome.violations]
    shown = len(red) if options.no_shrink else 10
    for outcome in red[:shown]:
        report_red(options, outcome)
    if len(red) > shown:
        print('and ' + ', '.join(f'{outcome.scenario.name}:{outcome.seed}' for outcome in red[shown:]))
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    report(outcomes, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)
    print(f'{len(outcomes) - len(red)} passed, {len(red) + len(failed)} failed, 0 skipped')
    return 1 if red or failed else 0


if __name__ == '__main__':
    sys.exit(main())
