"""Compiles the harness, and runs it in JVMs that each have a network and a file system of their own."""

import contextlib
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SKIP_STATUS = 77
POOLED_KEYS = 16  # more than one test uses
# The tests connect to fixed ports and to invented names, so they get nothing but their own loopback. Syncs cost nothing in memory.
ISOLATED = [
    'unshare',
    '--net',
    '--mount',
    *(['--map-root-user'] if os.geteuid() else []),
    'sh',
    '-c',
    'ip link set lo up && mount -t tmpfs -o size=2g none "$0" && cd "$0" && exec "$@"',
]
CHEAP = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData']
JAVA = [
    'java',
    *CHEAP,
    '-ea',
    '-Xmx768m',
    '-Xmn64m',
    '-Xss4m',
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    *(
        f'--add-opens={package}=ALL-UNNAMED'
        for package in ('java.security.jgss/sun.security.krb5', 'java.base/java.lang', 'java.base/java.util')
    ),
]
# The harness imports these by their names in Kafka 4.4.
NAMES_IN_4_3 = {
    'org.apache.kafka.storage.internals.log.LogManager': 'kafka.log.LogManager',
    'org.apache.kafka.server.quota.QuotaFactory': 'kafka.server.QuotaFactory',
}
# Mockito's default would load an agent into every JVM. Some tests read the client's log, which is otherwise written nowhere.
RESOURCES = {
    'harness/log4j2-test.properties': 'rootLogger.level=INFO',
    'harness/META-INF/services/org.junit.jupiter.api.extension.Extension': 'harness.Job$Extension',
    'stand_ins/mockito-extensions/org.mockito.plugins.MockMaker': 'mock-maker-subclass',
    'stand_ins/mockito-extensions/org.mockito.plugins.MemberAccessor': 'member-accessor-reflection',
}


def jar_set_of(test: str) -> str:
    """An argument for tests/java/libs.sh."""
    return (
        'client-tests'
        if test.startswith(('org.apache.kafka.clients.', 'org.apache.kafka.streams.'))
        else 'server-tests'
    )


def skip(reason: str) -> None:
    print(f'SKIPPED: {reason}')
    sys.exit(SKIP_STATUS)


def require_isolation() -> None:
    for program in ('javac', 'openssl', 'unshare', 'ip'):
        if not shutil.which(program):
            skip(f'no {program} on this machine')
    with tempfile.TemporaryDirectory() as directory:
        attempt = subprocess.run([*ISOLATED, directory, 'true'], capture_output=True, text=True, check=False)
    if attempt.returncode != 0:
        skip(f'networks of its own: {attempt.stderr.strip()}')


@dataclass(frozen=True)
class Harness:
    jar_set: str
    jars: str
    directory: Path


def build_harness(jar_set: str) -> Harness:
    """Fetches the jars, and compiles the sources against them unless that has been done."""
    fetched = subprocess.run([ROOT / 'tests/java/libs.sh', jar_set], stdout=subprocess.PIPE, text=True, check=False)
    if fetched.returncode == SKIP_STATUS:
        skip(fetched.stdout.removeprefix('SKIPPED: ').strip())
    fetched.check_returncode()
    sources = {path.name: path.read_text() for path in sorted(HERE.glob('*/*.java'))}
    for new, old in NAMES_IN_4_3.items() if jar_set == 'client-tests' else ():
        sources = {name: text.replace(new, old) for name, text in sources.items()}
    digest = hashlib.sha256(repr((sources, RESOURCES)).encode()).hexdigest()[:12]
    harness = Harness(jar_set, f'{fetched.stdout.strip()}/*', ROOT / 'build/kafka_tests' / f'{jar_set}-{digest}')
    if not (harness.directory / 'complete').exists():
        compile_harness(harness, sources)
    return harness


def compile_harness(harness: Harness, sources: dict[str, str]) -> None:
    out = harness.directory
    shutil.rmtree(out, ignore_errors=True)
    for name, text in {**RESOURCES, **{f'sources/{name}': text for name, text in sources.items()}}.items():
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        (out / name).write_text(text)
    subprocess.run(
        [
            'javac',
            *(f'-J{option}' for option in CHEAP),
            '-proc:none',
            '-nowarn',
            '-cp',
            harness.jars,
            '-d',
            out / 'stand_ins',
            *(out / 'sources').iterdir(),
        ],
        check=True,
    )
    (out / 'stand_ins/kafka/server/KafkaBroker.class').unlink()
    (out / 'stand_ins/harness').rename(out / 'harness/harness')
    (out / 'complete').touch()


def key_pool() -> Path:
    """See KeyPool.java."""
    directory = ROOT / 'build/kafka_tests/keys'
    directory.mkdir(parents=True, exist_ok=True)
    for path in (directory / str(number) for number in range(POOLED_KEYS)):
        if not path.exists():
            pem = subprocess.check_output(['openssl', 'genrsa', '2048'], stderr=subprocess.DEVNULL)
            path.write_bytes(
                subprocess.check_output(['openssl', 'pkcs8', '-topk8', '-nocrypt', '-outform', 'DER'], input=pem)
            )
    return directory


class Jvm:
    """A process of Runner.java."""

    def __init__(self, harness: Harness, output: Path, limit_s: int, is_apache_kafka: bool) -> None:
        self.harness = harness
        self.is_usable = True
        self.directory = tempfile.mkdtemp(prefix='dohle-')
        class_path = [
            harness.directory / 'harness',
            *([] if is_apache_kafka else [harness.directory / 'stand_ins']),
            harness.jars,
        ]
        properties = {
            'java.io.tmpdir': self.directory,
            'harness.keys': key_pool(),
            'harness.failures': output / 'failures',
            'harness.limit.seconds': limit_s,
            'harness.apache.kafka': is_apache_kafka,
            'harness.released.versions.only': harness.jar_set == 'server-tests',
        }
        command = [
            *ISOLATED,
            self.directory,
            *JAVA,
            *(f'-D{name}={value}' for name, value in properties.items()),
            '-cp',
            ':'.join(map(str, class_path)),
            'harness.Runner',
        ]
        with (output / 'java.log').open('a') as log:
            self.process = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                errors='replace',
                env={**os.environ, 'LC_ALL': 'C.UTF-8'},
                process_group=0,
            )

    def run(self, class_name: str, included: set[str], excluded: set[str]) -> Iterator[str]:
        """Yields the Runner's line for each test. The last line is DONE, unless the JVM has exited in the middle of the class."""
        assert self.process.stdin and self.process.stdout
        self.is_usable = False
        with contextlib.suppress(BrokenPipeError):
            print(class_name, ' '.join(included), ' '.join(excluded), sep='\t', file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            if line.startswith(('PASS\t', 'FAIL\t', 'IDLE\t')):
                yield line.rstrip('\n')
            elif line.startswith('DONE'):
                self.is_usable = 'EXITING' not in line
                yield 'DONE'
                return

    def kill(self) -> None:
        """With its nodes. From any thread."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)
