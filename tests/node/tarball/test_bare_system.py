"""The tarball's programs, and its start and stop scripts, on a system that has only BusyBox."""

import os
import re
import sys

import dohle
import pytest
from fixtures import ROOT, eventually
from fixtures.manual import commands_by_section, page_text
from fixtures.probes import failure_of, outcome_of
from runner.report import MACHINE_LIMITS
from runner.scripts import SKIP_STATUS

pytestmark = [pytest.mark.long, pytest.mark.builds('dohle_streams_library')]

FORMAT = 'bin/kafka-storage.sh format -t 7S9lHyMEQlmAVZKi7h1jVQ'
START, STOP = 'bin/kafka-server-start.sh -daemon', 'bin/kafka-server-stop.sh'
LIST_TOPICS = 'bin/kafka-topics.sh --bootstrap-server localhost:9092 --list'
DAEMON_LOGS = {
    'kafka-server-start': 'kafkaServer',
    'connect-distributed': 'connectDistributed',
    'connect-standalone': 'connectStandalone',
    'connect-mirror-maker': 'mirrorMaker',
    'schema-registry-start': 'schema-registry',
    'kafka-rest-start': 'kafka-rest',
}
# Such a broker keeps running while it waits for a controller.
LONE_BROKER = """
controller.quorum.bootstrap.servers=localhost:9093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://localhost:0
initial.broker.registration.timeout.ms=3600000
shards=1
"""
SPELLINGS_OF_BROKER_2 = [
    'node.id=2\r\nprocess.roles=broker\r',
    '\ufeffnode.id=2\nprocess.roles=broker',
    ' node.id = 2 \n\tprocess.roles = broker ',
    'node.id: 2\nprocess.roles:broker',
    'node.id 2\nprocess.roles\tbroker',
    'node.id=3\nprocess.roles=controller\nnode.id=2\nprocess.roles=broker',
    'broker.id=2\n#node.id=3\nnodexid=3\nprocess.roles=broker',
    '# a comment \\\nnode.id=\\\n  2\nprocess.roles=broker\nother=\\\nnode.id=3',
]


@pytest.fixture
def formatted(machine):
    machine.run(f'{FORMAT} --standalone -c config/server.properties')
    return machine


def configure_broker(machine, node_id, identity):
    """Replaces /tmp/ID.properties atomically, because a starting node may be reading it."""
    draft = machine.root / 'tmp/draft'
    draft.write_text(f'{identity}{LONE_BROKER}log.dirs=/tmp/broker{node_id}\n', encoding='utf-8')
    draft.rename(draft.with_name(f'{node_id}.properties'))


def format_broker(machine, node_id):
    configure_broker(machine, node_id, f'node.id={node_id}\nprocess.roles=broker')
    machine.run(f'{FORMAT} -c /tmp/{node_id}.properties')


def stop_selects(machine, option):
    """SIGCONT leaves the node running."""
    status, output = outcome_of(machine.run, f'SIGNAL=CONT {STOP} {option} 2>/dev/null')
    assert status == 0 or (status == 1 and re.search(r'(?m)^No kafka server with .* to stop$', output))
    return status == 0


def assert_stops(machine, options=''):
    assert machine.count_processes() > 0
    machine.run(f'{STOP} {options}')
    assert machine.count_processes() == 0


def shows_console(machine):
    return '<title>Dohle' in machine.get('localhost:9000')


def test_every_library_that_the_program_names_is_bundled(machine):
    named = {name.decode() for name in re.findall(rb'lib[a-z0-9_.+-]+\.so\.[0-9.]+', dohle.binary().read_bytes())}
    alternatives = {'libcurl-gnutls.so.4', 'libldap.so.2'}
    assert 'libpq.so.5' in named
    for pattern in [*sorted(named - alternatives), 'mariadb/*.so', 'ossl-modules/*.so']:
        machine.run(f'for library in lib/{pattern}; do lib/loader/dohle --library-path lib --list $library; done')


def test_steps_of_the_manual(machine):
    _unpack, *steps = commands_by_section('INSTALL.md')['The tarball']
    assert 'hello' in machine.run('\n'.join(steps)).splitlines()

    command = re.search(r'bin/dohle.sh console [^`]*', page_text('INSTALL.md'))[0]
    console = machine.run(f'{command} >/tmp/console.log 2>&1 & echo $!')
    eventually(lambda: shows_console(machine))
    eventually(lambda: '"greetings"' in machine.get('127.0.0.1:9000/api/v1/clusters/local/topics'))
    machine.run(f'kill -INT {console}')  # Ctrl-C
    eventually(lambda: machine.count_processes() == 1)
    assert not shows_console(machine)
    assert_stops(machine)


def test_console_and_registry_work(machine):
    """The tools reach the registry through the bundled libcurl."""
    machine.run('bin/dohle dev --connect --registry --console >/tmp/dev.log 2>&1 &')
    eventually(lambda: shows_console(machine) and machine.get('localhost:8081/subjects'))
    topic = '--bootstrap-server localhost:9092 --topic typed'
    machine.run(f"""echo '"typed"' | bin/kafka-avro-console-producer {topic} --property value.schema='"string"'""")
    assert machine.run(f'bin/kafka-avro-console-consumer {topic} --from-beginning --max-messages 1') == '"typed"\n'


def test_first_command_of_the_readme(machine, unpacked):
    command = (unpacked / 'README.md').read_text().partition('```sh\n')[2].partition('\n')[0]
    machine.run(f'{command} >/tmp/dev.log 2>&1 &')
    eventually(lambda: shows_console(machine) and 'customer=' in machine.run('cat dev-data/sample-orders.txt || true'))


def test_stop_selects_a_node_by_its_id(formatted):
    formatted.run(f'cp config/server.properties "my node.properties"; {START} "my node.properties"; {LIST_TOPICS}')
    assert 'No kafka server' in failure_of(formatted.run, f'SIGNAL=KILL {STOP} --node-id=2')
    formatted.run(LIST_TOPICS)
    assert_stops(formatted, '--node-id=1 --process-role=broker')


def test_stop_applies_overrides(machine):
    format_broker(machine, 2)
    format_broker(machine, 3)
    machine.run(
        f'{START} /tmp/2.properties; {START} /tmp/2.properties --override node.id=3 --override log.dirs=/tmp/broker3'
    )
    machine.run(f'{STOP} --node-id=2')
    eventually(lambda: machine.count_processes() == 1)
    assert not stop_selects(machine, '--node-id=2')
    assert_stops(machine, '--node-id=3')


def test_stop_reads_the_syntax_of_properties_files(machine):
    """The script reads the file when it runs, so one node is enough."""
    expected = {
        '--node-id=2': True,
        '--process-role=broker': True,
        '--node-id=3': False,
        '--process-role=controller': False,
    }
    format_broker(machine, 2)
    machine.run(f'{START} /tmp/2.properties')
    eventually(lambda: machine.count_processes() == 1)
    for spelling in SPELLINGS_OF_BROKER_2:
        configure_broker(machine, 2, spelling)
        assert {option: stop_selects(machine, option) for option in expected} == expected, spelling
    assert_stops(machine)


def test_stop_finds_a_node_that_has_just_started(formatted):
    formatted.run(f'{START} config/server.properties; {STOP} --process-role=controller,broker')
    eventually(lambda: formatted.count_processes() == 0)


def test_stop_finds_a_node_that_was_started_without_the_script(formatted):
    formatted.run(f'bin/dohle kafka-server-start config/server.properties >/dev/null 2>&1 & {LIST_TOPICS}')
    assert_stops(formatted)


def test_ctrl_c_in_the_calling_script_does_not_reach_a_daemon(formatted):
    formatted.run(f"setsid sh -c '{START} config/server.properties; echo $$ >/tmp/group'; {LIST_TOPICS}")
    assert 'No such process' in failure_of(formatted.run, 'kill -INT -$(cat /tmp/group)')
    assert_stops(formatted)


@pytest.mark.parametrize(('script', 'log'), DAEMON_LOGS.items())
def test_start_script_prints_its_version_and_has_a_daemon_log(machine, sandbox, script, log):
    assert machine.run(f'bin/{script}.sh --version') == sandbox.run([dohle.binary(), 'topics', '--version'])
    assert 'missing.properties' in failure_of(
        machine.run, f'LOG_DIR=/tmp/logs bin/{script}.sh -daemon missing.properties >/dev/null'
    )
    eventually(lambda: 'missing.properties' in (machine.root / f'tmp/logs/{log}.out').read_text())


def test_tiers_that_mount_are_skipped_where_root_may_not(privileges, sandbox):
    """As in the container of the GitHub workflow. Under a second pytest, the scripts would overwrite the logs of their real runs."""

    def run_unprivileged(*command):
        return outcome_of(
            sandbox.run,
            ['setpriv', '--bounding-set=-sys_admin', *command],
            cwd=ROOT,
            env={**os.environ, 'CI': 'true', 'DOHLE_SHARDS': '1'},
        )

    for tier in ('node/package', 'crash/disk'):
        status, output = run_unprivileged(ROOT / 'tests' / tier / 'run')
        assert status == SKIP_STATUS and MACHINE_LIMITS.search(output), output
    _, output = run_unprivileged(
        sys.executable, '-m', 'pytest', '--no-build', '-p', 'no:cacheprovider', f'{__file__}::test_steps_of_the_manual'
    )
    assert '\n0 passed, 0 failed, 1 skipped' in output
