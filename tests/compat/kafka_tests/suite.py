"""Runs Apache Kafka's own integration tests against Dohle. README.md describes the lists and the harness."""

import argparse
import collections
import os
import signal
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import jvm


def read_names(file: str) -> list[str]:
    return [
        line.strip() for line in (jvm.HERE / file).read_text().splitlines() if line.strip() and not line.startswith('#')
    ]


def read_exceptions() -> set[str]:
    """The indented lines. The others give the reasons."""
    return {line.strip() for line in (jvm.HERE / 'exceptions.txt').read_text().splitlines() if line.startswith(' ')}


def class_of(test: str) -> str:
    return test.partition('#')[0]


def names_of(test: str) -> set[str]:
    """The names that cover a test: its own, its method's and its class's."""
    return {test, test.partition('[')[0], class_of(test)}


class Results:
    """The lines of all attempts, in a file from which an interrupted run continues."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.lock = threading.Lock()
        self.lines = [line.split('\t') for line in path.read_text().splitlines()] if path.exists() else []

    def add(self, line: str) -> None:
        with self.lock, self.path.open('a') as file:
            print(line, file=file)
            self.lines.append(line.split('\t'))

    def latest(self) -> dict[str, list[str]]:
        """By test: the outcome, the test, the seconds and the cause. An idle attempt does not replace an earlier one."""
        lines = sorted(self.lines, key=lambda line: line[0] != 'IDLE')
        return {line[1]: line for line in lines if line[0] != 'DONE'}

    def completed(self) -> set[str]:
        """The names whose tests have all run."""
        return {line[1] for line in list(self.lines) if line[0] == 'DONE'}

    def failures(self) -> collections.Counter[str]:
        """How often each test has failed that may get another attempt: it has not passed since, and no node was at fault."""
        failed = {test for test, line in self.latest().items() if line[0] == 'FAIL' and 'Node fault: ' not in line[3]}
        return collections.Counter(line[1] for line in list(self.lines) if line[0] == 'FAIL' and line[1] in failed)


class Run:
    """Hands the classes to several JVMs."""

    def __init__(self, options: argparse.Namespace, results: Results, names: list[str]) -> None:
        self.options = options
        self.results = results
        self.harnesses = {jar_set: jvm.build_harness(jar_set) for jar_set in {jvm.jar_set_of(name) for name in names}}
        jvm.key_pool()
        self.lock = threading.Lock()
        self.jvms: set[jvm.Jvm] = set()
        self.is_interrupted = False
        self.queue: collections.deque[tuple[str, set[str]]] = collections.deque()
        self.excluded: set[str] = set()

    def run(self, names: list[str], excluded: set[str]) -> None:
        by_class: dict[str, set[str]] = {}
        for name in sorted(names, key=jvm.jar_set_of):
            by_class.setdefault(class_of(name), set()).add(name)
        self.queue, self.excluded = collections.deque(by_class.items()), excluded
        with ThreadPoolExecutor(self.options.jvms) as pool:
            try:
                for worker in [pool.submit(self.work) for _ in range(self.options.jvms)]:
                    worker.result()
            except BaseException:
                with self.lock:
                    self.is_interrupted = True
                raise
            finally:
                for each in list(self.jvms):
                    self.end(each)

    def end(self, process: jvm.Jvm) -> None:
        with self.lock:
            if process in self.jvms:
                self.jvms.remove(process)
                process.kill()

    def work(self) -> None:
        process = None
        while True:
            with self.lock:
                if self.is_interrupted or not self.queue:
                    return
                class_name, included = self.queue.popleft()
            harness = self.harnesses[jvm.jar_set_of(class_name)]
            if process and (not process.is_usable or process.harness != harness):
                self.end(process)
                process = None
            with self.lock:
                if self.is_interrupted:
                    return
                process = process or jvm.Jvm(
                    harness, self.options.output, self.options.limit, self.options.apache_kafka
                )
                self.jvms.add(process)
            self.run_class(process, class_name, included)

    def run_class(self, process: jvm.Jvm, class_name: str, included: set[str]) -> None:
        has_progressed = is_done = False
        for line in process.run(
            class_name, included, {name for name in list(self.excluded) if class_of(name) == class_name}
        ):
            is_done = line == 'DONE'
            if not is_done:
                test = line.split('\t')[1]
                self.results.add(line)
                self.excluded.add(test)
                has_progressed |= test != class_name
        if self.is_interrupted:
            return
        if not is_done and has_progressed:
            self.queue.appendleft((class_name, included))
            return
        if not is_done and class_name not in self.excluded:
            self.results.add(f'FAIL\t{class_name}\t0\tthe JVM has exited; see java.log')
        for name in included:
            self.results.add(f'DONE\t{name}')


def report(results: Results, names: list[str], output: Path) -> int:
    latest = results.latest()
    covered = {name for test in latest for name in names_of(test)}
    failures = {test: line[3] for test, line in latest.items() if line[0] == 'FAIL'}
    # A whole class may have nothing left after the exceptions, but a named test must exist.
    failures |= {name: 'no such test has run' for name in names if '#' in name and name not in covered}
    passed = {test for test, line in latest.items() if line[0] == 'PASS'}
    for test in sorted(passed & {line[1] for line in results.lines if line[0] == 'FAIL'}):
        print(f'passed on a later attempt: {test}')
    for test, cause in sorted(failures.items()):
        print(f'FAILED {test}: {cause}')
    print(f'The results and the logs of failures are in {output}')
    print(f'{len(passed)} passed, {len(failures)} failed, 0 skipped')
    return 1 if failures else 0


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        'names',
        nargs='*',
        metavar='NAME',
        help='all, or CLASS, CLASS#METHOD or CLASS#METHOD[N]; by default those of selection.txt',
    )
    parser.add_argument(
        '--output', type=Path, help='the directory for results and logs; a run continues from the results that it has'
    )
    parser.add_argument(
        '--part',
        choices=[f'{number}/4' for number in range(1, 5)],
        help='only every fourth name, so that a long run can be divided',
    )
    parser.add_argument('--exceptions', action='store_true', help='also run the tests that exceptions.txt lists')
    parser.add_argument('--apache-kafka', action='store_true', help="run against Kafka's own servers, for comparison")
    parser.add_argument('--jvms', type=int, default=3, help='how many run at once')
    parser.add_argument('--limit', type=int, default=300, metavar='SECONDS', help='for one test')
    parser.add_argument(
        '--attempts', type=int, default=2, help="for one test; many of Kafka's wait only a few seconds for a step"
    )
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ['PATH'] += ':/usr/sbin'
    binary = Path(
        os.environ.get('DOHLE') or os.environ.get('DOHLE_BINARY') or jvm.ROOT / 'build/release/dohle'
    ).resolve()
    os.environ['DOHLE'] = str(binary)
    jvm.require_isolation()
    reports = jvm.ROOT / 'build/kafka_tests'
    (options.output or reports).mkdir(parents=True, exist_ok=True)
    options.output = Path(options.output or tempfile.mkdtemp(prefix='run-', dir=reports)).resolve()

    exceptions = set() if options.exceptions else read_exceptions()
    names = read_names('classes.txt') if options.names == ['all'] else options.names or read_names('selection.txt')
    names = [name for name in names if not names_of(name) & exceptions]
    if options.part:
        number, count = map(int, options.part.split('/'))
        names = names[number - 1 :: count]
    results = Results(options.output / 'results')
    run = Run(options, results, names)
    completed = results.completed()
    run.run([name for name in names if name not in completed], exceptions | set(results.latest()))
    for _ in range(options.attempts - 1):
        # A failure of a class's own set-up is not repeated, because no result would replace it.
        run.run(
            [test for test, count in results.failures().items() if '#' in test and count < options.attempts],
            set(exceptions),
        )
    return report(results, names, options.output)


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit('Interrupted. The same command continues the run, if it has --output.')
