"""What the suites of tests/bench share: which brokers there are, how often a load runs on each, and where the tables go.

DOHLE is the binary, beside which tests/dohle_load and tests/dohle_floor lie; DOHLE_SHARDS the number of shards; DOHLE_BENCH small or full.
Small: Dohle alone and the floor, one short run each, no mark is judged. Full: Apache Kafka 4.4 too, from the jars that tests/java/libs.sh finds, and
Dohle with two shards beside one; five runs each in turn, one before them that does not count. The tables also go to build/bench/SUITE.md, and their figures to SUITE.json.
"""
import collections
import contextlib
import datetime
import os
import subprocess
import sys
import tempfile
import time

from . import broker as brokers
from . import layout, machine, page, results as saved
from .table import Mark, Table
from .warm_up import COMPILER_ROW, Jvms, compiler_excess, warm_up

FULL = os.environ.get('DOHLE_BENCH', 'small') == 'full'
SHARDS = int(os.environ.get('DOHLE_SHARDS', '1'))
PAIRS = int(os.environ.get('DOHLE_BENCH_PAIRS', saved.DEFAULT_PAIRS)) if FULL else 1
FEW_PAIRS = min(PAIRS, 3)  # where a run takes many seconds
SECONDS = 2 if FULL else 0.3
WARM_UP_S = 2
WARM_UP_LIMIT_S = 900
MAX_DISCARDED_RUNS = 30
# A run of which the host took a larger share is made again, and the least disturbed of its TRIES counts, for all brokers alike; for so long in a suite.
LEFT_ALONE = 0.02
TRIES = 4
PATIENCE_S = 60
TWO_SHARDS = 'Dohle, 2 shards'
SMALL_WRITES = 2**26  # more than a run of small requests writes
RESULTS = saved.DIRECTORY if FULL else saved.SMALL_DIRECTORY
USUAL_SETTINGS = f'`{brokers.PAGE_CACHE}`, replication factor 1 where a table does not say otherwise, and defaults'
PERCENTILES = {'p50_us': 'p50', 'p99_us': 'p99', 'p999_us': 'p99.9'}


def kafka_libs():
    """Where Kafka's jars are, or None and why not."""
    if not FULL:
        return None, 'small'
    found = subprocess.run([str(brokers.ROOT / 'tests' / 'java' / 'libs.sh')], stdout=subprocess.PIPE, text=True, check=False)
    text = found.stdout.strip()
    return (text, '') if found.returncode == 0 else (None, text)


def first_line(command):
    with contextlib.suppress(OSError):
        text = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, cwd=brokers.ROOT).stdout
        return text.splitlines()[0] if text else 'unknown'
    return 'unknown'


class Suite:
    def __init__(self, name, about, awake, writes_gib, settings=USUAL_SETTINGS, parts=()):
        self.name = name
        self.parts = parts or [name]
        self.began = time.monotonic()
        self.other_load = machine.wait_until_idle(saved.MAX_OTHER_LOAD) if FULL else 0
        self.machine = machine.description(os.environ.get('DOHLE_BENCH_DIRECTORY') or tempfile.gettempdir())
        self.commit = first_line(['git', 'describe', '--always', '--dirty'])
        self.longest_pause_ms = 0
        self.warm_ups = []
        self.saved_tables = 0
        self.awake = machine.keep_cores_awake() if awake and FULL else None
        self.expect_writes(writes_gib)
        self.lines = []
        self.closing_lines = []  # they would interrupt a table
        self.tables = []
        self.nodes = []
        self.patience_s = PATIENCE_S if FULL else 0
        self.made_again = 0
        self.disturbed_runs = collections.Counter()
        self.libs, why = kafka_libs()
        self.has_kafka = self.libs is not None  # a suite that compares no brokers clears `libs`
        if FULL and not self.has_kafka:
            self.say(f'Apache Kafka is not measured: {why}')
        self.say(f'# bench/{name}\n\n{about}\n')
        self.say(f'Measured on {datetime.date.today()}, commit {self.commit}, on {self.machine}; '
                 f'{first_line(["java", "-version"]) if self.libs else "no Java"}; load average at the start {os.getloadavg()[0]:.1f}. '
                 f'Both brokers: {settings}; Kafka 4.4.0: `{" ".join(brokers.JAVA[1:])}`. '
                 f'{PAIRS} pair{"s" * (PAIRS != 1)}. Cores {"are kept awake" if self.awake else "may sleep"}.')
        if FULL:
            self.longest_pause_ms, share = machine.stops()
            self.say(f'With all cores busy, and no broker yet, this machine was stopped for up to {self.longest_pause_ms:.0f} ms, {share:.0%} of the time. '
                     f'Other programs used {self.other_load:.0%} of it.')
        self.returned = machine.returned_pages_kib()
        self.stolen = machine.stolen_s()

    def expect_writes(self, gib):
        """How much each of the following runs writes, or None for little."""
        self.spare = machine.SpareMemory(gib * 2**30 if gib else SMALL_WRITES)
        self.forgets_written = gib is not None

    def say(self, line):
        self.lines.append(line)
        print(line, flush=True)

    def skip_without_programs(self):
        for program in (brokers.LOAD, brokers.FLOOR):
            if not os.access(program, os.X_OK):
                print(f'SKIPPED: there is no {program}')
                sys.exit(77)

    def start(self, floor=False, two_shards=False, settings=(), warm=True):
        """Fresh brokers, started: Dohle; with two shards beside it when it pays to see; Kafka where it is; the floor. Without `warm`, the suite warms Kafka up itself."""
        made = [brokers.dohle(SHARDS, settings)]
        self.nodes += made
        if two_shards and FULL:
            made.append(brokers.dohle(2, settings, name=TWO_SHARDS))
            self.nodes.append(made[-1])
        if self.libs:
            made.append(brokers.kafka(self.libs, settings))
            self.nodes.append(made[-1])
        for node in made:
            node.start_until_accepted('first')
            if node.name == 'Kafka' and warm:
                self.warm_up(node)
        if floor:
            made.append(brokers.Floor())
            self.nodes.append(made[-1])
        return made

    def settle(self):
        """Before each run: nothing waits for the disk, and there is free memory that the host has not taken back."""
        if FULL:
            os.sync()
            for node in self.nodes if self.forgets_written else ():
                node.forget_written()
            self.spare.hold()
            self.spare.let_go()

    def warm_up(self, node):
        """A cold JVM is no broker to compare with."""
        node.create('warm-up', 32)
        self.warm_up_by(lambda: node.load('produce', topic='warm-up', connections=32, seconds=WARM_UP_S))
        node.load('fetch', topic='warm-up', connections=4, partitions=32, bytes=65536, seconds=2 * WARM_UP_S)

    def warm_up_by(self, run):
        """Repeats `run` until Kafka is warm, and reports how that went."""
        done = warm_up(Jvms([pid for node in self.nodes for pid in node.pids()]), run, WARM_UP_LIMIT_S)
        self.warm_ups.append(done)
        print(done, flush=True)
        self.closing_lines.append(str(done))
        return done

    def table(self, title, columns):
        table = Table(title, columns, FULL, self.say)
        self.tables.append(table)
        return table

    @contextlib.contextmanager
    def alone(self, node):
        """The other brokers stand still meanwhile."""
        others = [other for other in self.nodes if other is not node]
        for other in others:
            other.stand_still()
        try:
            yield
        finally:
            for other in others:
                other.go_on()

    def left_alone(self, run, node):
        """The result of a run that the host did not disturb, or of the one that it disturbed least. A busy JIT compiler is a disturbance too."""
        tries = []
        while True:
            began = time.monotonic()
            self.settle()
            with self.alone(node):
                share, result = machine.share_stolen(lambda: run(node))
                if FULL:
                    self.spare.hold()
            disturbance = max(share / LEFT_ALONE, compiler_excess(result))
            tries.append((disturbance, len(tries), result))
            # A run beside a busy compiler would favour Dohle, so it is repeated whatever the time.
            may_repeat = len(tries) < TRIES and (self.patience_s > 0 or compiler_excess(result) > 1)
            if disturbance <= 1 or not may_repeat:
                least, _, result = min(tries)
                if least > 1:
                    self.disturbed_runs[node.name] += 1
                return result
            self.patience_s -= time.monotonic() - began
            self.made_again += 1

    def runs(self, nodes, run, pairs=PAIRS):
        """Results by broker, in pairs that run forwards and backwards in turn. The first run of each is discarded, and more while a JIT compiler is busy."""
        results = {node.name: [] for node in nodes}
        for node in nodes if FULL else ():
            for _ in range(MAX_DISCARDED_RUNS):
                if compiler_excess(run(node)) <= 1:
                    break
        for pair in range(pairs):
            for node in nodes if pair % 2 == 0 else reversed(nodes):
                results[node.name].append(self.left_alone(run, node))
        return results

    def warm_runs(self, table, title, nodes, run, pairs=PAIRS):
        """As `runs`, on running brokers. It adds a row with the JIT compiler's share, which decides whether the manual shows Kafka's figures for `title`."""
        results = self.runs(nodes, lambda node: Jvms(node.pids()).with_compiler_share(lambda: run(node)), pairs)
        if 'Kafka' in results:
            table.row(f'{title}: {COMPILER_ROW}', {'Kafka': [each['compiler_share'] * 100 for each in results['Kafka']]}, 1)
        return results

    def measure(self, table, title, nodes, run, per='requests', marks=None, two_shards_beat_one=False, **how):
        """A load's rows. `marks`: by row, of 'cpu', 'p50', 'p99', 'p99.9' and 'p99 to p50'. `two_shards_beat_one`: in a closed loop over many connections."""
        marks = marks or {}
        results = self.warm_runs(table, title, [node for node in nodes if two_shards_beat_one or node.name != TWO_SHARDS], run, **how)
        unit, scale, digits = {'requests': ('us CPU a request', 1e6, 1), 'bytes': ('CPU-s/GiB', 2**30, 2)}[per]
        figures = {name: [r['cpu_s'] / max(r[per], 1) * scale for r in of] for name, of in results.items()}
        notes = {name: f'({sum(r["system_s"] for r in of) / max(sum(r["cpu_s"] for r in of), 1e-9):.0%} sys)' for name, of in results.items()}
        table.row(f'{title}: {unit}', figures, digits, marks.get('cpu', ()), notes)
        table.row(f'{title}: the load itself, {unit}', {n: [r['load_cpu_s'] / max(r[per], 1) * scale for r in of] for n, of in results.items()}, digits)
        for key, name in PERCENTILES.items():
            table.row(f'{title}: {name}, us', {n: [r[key] for r in of] for n, of in results.items()}, 0, marks.get(name, ()))
        if 'p99 to p50' in marks:
            table.row(f"{title}: p99 beside Kafka's p50, us", {n: [r['p50_us' if n == 'Kafka' else 'p99_us'] for r in of]
                                                              for n, of in results.items()}, 0, marks['p99 to p50'])
        per_second = {n: [r[per] / r['seconds'] / (2**20 if per == 'bytes' else 1) for r in of] for n, of in results.items()}
        table.row(f'{title}: {"MiB" if per == "bytes" else "requests"} a second', per_second, 0)
        table.row(f'{title}: resident memory, MiB', {n: [r['memory_mib'] for r in of] for n, of in results.items()}, 0)
        if two_shards_beat_one and TWO_SHARDS in results:
            table.row(f'{title}: a second with one shard, over that with two', {'Dohle': [a / b for a, b in zip(per_second['Dohle'], per_second[TWO_SHARDS])]},
                      2, [Mark(1, '')])
        return results

    def write_text(self):
        RESULTS.mkdir(parents=True, exist_ok=True)
        (RESULTS / f'{self.parts[0]}.md').write_text('\n'.join([*self.lines, *(f'\n{line}' for line in self.closing_lines)]) + '\n')

    def save(self, name):
        """Writes the tables since the last call as the results of `name`. Fails if a row that the manual shows is missing."""
        rows = [row for table in self.tables[self.saved_tables:] for row in table.rows]
        if not rows:
            return
        warm_ups = [{'seconds': each.seconds, 'has_converged': each.has_converged} for each in self.warm_ups]
        results = saved.Results(name, self.machine, str(datetime.date.today()), self.commit, FULL, PAIRS, self.other_load, self.longest_pause_ms,
                                time.monotonic() - self.began, warm_ups, rows, self.has_kafka, dict(self.disturbed_runs))
        results.save(RESULTS)
        self.disturbed_runs.clear()
        self.write_text()
        self.saved_tables, self.began = len(self.tables), time.monotonic()
        for blocks in layout.PAGES.values():
            page.check(blocks, results)

    def finish(self):
        for node in self.nodes:
            node.remove()
        if self.returned is not None:
            self.say(f'\nMemory given back to the host meanwhile: {(machine.returned_pages_kib() - self.returned) / 2**20:.1f} GiB.')
        self.say(f'Load average at the end: {os.getloadavg()[0]:.1f}; {machine.stolen_s() - self.stolen:.1f} s of processor time were stolen; '
                 f'{self.made_again} runs were repeated because of that or of the JIT compiler.')
        missed = [text for table in self.tables for text in table.missed]
        for text in missed:
            self.say(f'MISSED: {text}')
        self.write_text()
        self.save(self.name)
        return 1 if missed else 0


def run_suite(name, about, body, awake=True, writes_gib=None, settings=USUAL_SETTINGS, parts=None):
    """`body(suite)` measures; the exit status is 1 when it missed a mark. Cores that may not sleep: see machine.keep_cores_awake.

    `writes_gib`: in a run, where that is much and nothing reads it.
    `parts`: the names under which `body` saves results, if it has several. It measures those in `suite.parts`.
    """
    parts = parts or [name]
    if os.environ.get('DOHLE_BENCH_RESUME'):
        done = {part for part, results in saved.load(RESULTS).items() if not results.why_not_publishable()}
        if not (parts := [part for part in parts if part not in done]):
            print(f'bench/{name} has results already.')
            sys.exit(0)
    suite = Suite(name, about, awake, writes_gib, settings, parts)
    suite.skip_without_programs()
    try:
        body(suite)
    except BaseException:
        for node in suite.nodes:
            node.remove()
        raise
    sys.exit(suite.finish())


__all__ = ['FEW_PAIRS', 'FULL', 'Mark', 'PAIRS', 'SECONDS', 'SHARDS', 'run_suite']
