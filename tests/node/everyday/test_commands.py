"""Profiles, --json, schemas, connectors, suggestions and completion."""

import contextlib
import http.server
import os
import pathlib
import pty
import re
import subprocess
import threading

import pytest
from confluent_kafka import Consumer
from fixtures import eventually

pytestmark = pytest.mark.no_shards

SCRIPTS = pathlib.Path(__file__).parents[3] / 'bin'


def test_profile_is_private_and_serves_each_kind_of_command(platform, terminal, new_topic):
    topic = new_topic()
    assert {path.stat().st_mode & 0o77 for path in (terminal.home / '.config').rglob('*')} == {0}
    shown = terminal.run('dohle profile show; dohle profile list')
    assert platform.client_config()['sasl.password'] not in shown and 'group.id' not in shown
    for line in (
        'broker-api-versions',
        'clients',
        'doctor',
        'cluster cluster-id',
        '--profile prod features describe',
        'transactions list --profile prod',
        'reassign-partitions --list --profile prod',
        f'topics --list --bootstrap-server {platform.bootstrap_servers}',
        f"""avro-console-producer --topic {topic} --property value.schema='"int"' --property schema.registry.url={platform.registry_url} <<<7""",
        f'console-consumer --topic {topic} --partition 0 --offset 0 --max-messages 1',
        f'backup --from prod --to backup --topics {topic}',
    ):
        assert 'WARN' not in terminal.run(f'dohle {line} 2>&1'), line
    notice = f'Cluster: prod ({platform.bootstrap_servers})\n'
    assert terminal.attempt(f'dohle topics --describe --topic {topic}').stderr == ''
    assert terminal.attempt(f'dohle topics --delete --topic {topic}').stderr == notice
    assert '--replace' in terminal.failure('dohle profile add prod --bootstrap-server 127.0.0.1:1')
    assert 'the profiles are prod' in terminal.failure('dohle topics --list --profile prd')
    add = f'dohle profile add other --replace --bootstrap-server {platform.bootstrap_servers}'
    terminal.run(f'{add} && dohle profile use prod && {add}')
    assert [each['name'] for each in terminal.json('dohle profile') if each['current']] == ['prod']
    assert 'No address' in terminal.failure('dohle profile remove prod && dohle status')


def test_scripts_ignore_the_current_profile(terminal):
    assert terminal.failure(f'{SCRIPTS}/kafka-topics.sh --list') == '--bootstrap-server must be specified\n'
    assert '_schemas' in terminal.run(f'DOHLE_PROFILE=prod {SCRIPTS}/kafka-topics.sh --list')


def test_other_brokers_get_no_login(terminal, dohle_broker):
    """This broker has no SASL, so a login would fail."""
    address = dohle_broker.bootstrap_servers
    terminal.run(f'dohle topics --create --topic elsewhere --bootstrap-server {address}')
    load = '--topic elsewhere --num-records 2 --record-size 1 --throughput -1'
    terminal.run(f'dohle producer-perf-test {load} --command-property bootstrap.servers={address}')
    (terminal.home / 'other').write_text(f'bootstrap.servers={address}')
    assert terminal.run('dohle consume elsewhere --command-config other').count('\n') == 2


@pytest.mark.parametrize(
    'command, option, key',
    [('schemas', '--registry', 'schema.registry.url'), ('connectors plugins', '--connect', 'connect.url')],
)
def test_other_urls_get_no_login(platform, terminal, command, option, key):
    logins = []

    class Recorder(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            logins.append(self.headers['Authorization'])
            self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n[]')

    with http.server.HTTPServer(('127.0.0.1', 0), Recorder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f'127.0.0.1:{server.server_port}'
        terminal.run(
            f'dohle profile add mock --bootstrap-server {platform.bootstrap_servers} {option} http://a:b@{address}/own'
        )
        (terminal.home / 'other').write_text(f'{key}={address}')
        for options in ('', f'{option} {address}', f'--command-property {key}={address}', '--command-config other'):
            terminal.run(f'dohle {command} {options}')
        server.shutdown()
    assert logins == ['Basic YTpi', None, None, None]


def test_json(terminal, new_topic):
    topic = new_topic('--partitions 2 --config retention.ms=99999999')
    terminal.run(f'seq 5 | dohle produce {topic} --partition 0')
    assert topic in terminal.json('dohle topics --list')
    [described] = terminal.json(f'dohle topics --describe --topic {topic}')
    assert [partition['isr'] for partition in described['partitions']] == [[0], [0]]
    assert terminal.json('dohle topics --describe --under-replicated-partitions') == []
    assert terminal.json(f'dohle configs --describe --topic {topic}')[0]['configs'] == {'retention.ms': '99999999'}
    terminal.run('dohle configs --alter --user admin --add-config producer_byte_rate=100000000')
    [user] = terminal.json('dohle configs --describe --user admin')
    assert user['configs']['producer_byte_rate'] == '100000000' and 'SCRAM-SHA-512' in user['configs']
    terminal.run(f'dohle acls --add --topic {topic} --allow-principal User:민준 --operation Read')
    assert [(acl['principal'], acl['operation']) for acl in terminal.json('dohle acls --list')] == [
        ('User:민준', 'READ')
    ]
    for kind in ('consumer', 'share'):
        terminal.run(f'dohle {kind}-groups --reset-offsets --group {kind} --topic {topic}:0 --to-offset 2 --execute')
        assert kind in [group['name'] for group in terminal.json(f'dohle {kind}-groups --list')]
        offset, *uncommitted = terminal.json(f'dohle {kind}-groups --describe --group {kind}')[0]['offsets']
        assert [(row['offset'], row['lag']) for row in uncommitted] == ([(None, 0)] if kind == 'consumer' else [])
        assert (offset['offset'], offset['end_offset'], offset['lag']) == (2, 5, 3)
    for line in (
        'topics --topic',
        'configs --topic',
        'consumer-groups --group',
        'share-groups --group',
        'streams-groups --group',
    ):
        done = terminal.attempt(f'dohle {line} missing --describe --json')
        assert (done.returncode, done.stdout, 'missing' in done.stderr) == (1, '', True), line


def test_schemas(terminal):
    terminal.run('dohle schemas register 주문/a -', '\ufeff"long"\r\n')
    assert 'not compatible' in terminal.failure('dohle schemas check 주문/a -', '"int"')
    assert 'Nothing was compared' in terminal.failure('dohle schemas check 주문/b -', '"int"')
    assert 'not compatible' in terminal.failure('dohle schemas register 주문/a -', '"int"')
    assert terminal.run('dohle schemas compatibility 주문/a --set forward') == 'FORWARD\n'
    for action in ('check', 'register'):
        terminal.run(f'dohle schemas {action} 주문/a -', '"int"')
    assert 'already the latest' in terminal.run('dohle schemas register 주문/a -', '"int"')
    assert 'version 2 is still the latest' in terminal.failure('dohle schemas register 주문/a -', '"long"')
    assert terminal.run('dohle schemas show 주문/a; dohle schemas show 주문/a 1') == '"int"\n"long"\n'
    terminal.failure('dohle schemas delete 주문/a ""')
    assert 'drops 1 of 2 versions' in terminal.failure('dohle schemas delete 주문/a 1')
    terminal.failure('dohle schemas delete 주문/a 1 --permanent --yes')
    terminal.run('dohle schemas delete 주문/a 1 --yes && dohle schemas delete 주문/a 1 --permanent --yes')
    assert terminal.json('dohle schemas versions 주문/a') == [2]
    terminal.run('dohle schemas delete 주문/a --yes')
    assert '주문/a' not in terminal.json('dohle schemas')


def test_connectors(terminal, new_topic):
    settings = f'connector.class=DatagenConnector\r\nkafka.topic={new_topic()}\r\nquickstart=users'
    terminal.run('dohle connectors create users --file - db.password=s3cret', settings)
    eventually(lambda: '1 RUNNING' in terminal.run('dohle connectors list'))
    assert 's3cret' not in terminal.run('dohle connectors show users; dohle connectors show users --json | tee saved')
    terminal.run('dohle connectors set users --file saved max.interval=900')
    latest = """--tail 1 --filter 'key = "connector-users"' """
    stored = terminal.run(f'dohle consume $(dohle topics --list | grep config) {latest}')
    assert '"s3cret"' in stored and '"900"' in stored
    for action, state in ('pause', 'PAUSED'), ('stop', 'STOPPED'), ('resume', 'RUNNING'), ('restart', 'RUNNING'):
        terminal.run(f'dohle connectors {action} users')
        eventually(lambda state=state: terminal.json('dohle connectors show users')['connector']['state'] == state)
    assert 'cannot be restored' in terminal.failure('dohle connectors delete users')
    terminal.run('dohle connectors delete users --yes')
    assert '404' in terminal.failure('dohle connectors set users tasks.max=2')
    assert 'connect-file' in terminal.failure(
        'dohle connectors create f connector.class=FileStreamSinkConnector topics=t'
    )


def test_suggestions(terminal, new_topic):
    topic = new_topic()
    for line, meant in {
        'cosume': 'consume',
        'consume t --tial 1': '--tail',
        f'consume {topic.replace("p", "")}': f"'{topic}'",
        'schemas lst': 'list',
        'topics --lits': '--list',
        'features descibe': 'describe',
        'transactions describe --transactoinal-id t': '--transactional-id',
        'producer-perf-test --topci t': '--topic',
        'dev --smaple': '--sample',
        'doctor --migraton': '--migration',
    }.items():
        assert f'id you mean {meant}?' in terminal.failure(f'dohle {line}')


@pytest.mark.parametrize(
    'command',
    [
        'consumer-groups --reset-offsets --group g --all-topics --execute',
        'streams-application-reset --application-id g',
    ],
)
def test_invalid_reset_time_fails_with_an_example(terminal, command):
    assert 'PT10M' in terminal.failure(f'dohle {command} --by-duration 10m')
    assert 'PT10M' in terminal.failure(f'dohle {command} --by-duration PT-10M')
    assert 'T09:30:00.000Z' in terminal.failure(f'dohle {command} --to-datetime yesterday')
    assert 'T09:30:00.000Z' in terminal.failure(f'dohle {command} --to-datetime 2027-02-31T09:30:00.000')


@pytest.fixture
def subscribed_topic(platform, new_topic):
    """The group of the same name has a member, which keeps its assignment."""
    topic = new_topic()
    settings = {'group.id': topic, 'topic.metadata.refresh.interval.ms': 600_000}
    with contextlib.closing(Consumer(platform.client_config() | settings)) as consumer:
        consumer.subscribe([topic])
        eventually(lambda: consumer.poll(0.1) is None and consumer.assignment())
        consumer.pause(consumer.assignment())
        yield topic


def test_failed_reset_exits_with_1_under_both_names(terminal, subscribed_topic):
    for group, topic, reason in (subscribed_topic, subscribed_topic, 'is inactive'), ('idle', 'absent:0', 'not exist'):
        reset = f'--reset-offsets --group {group} --topic {topic} --to-earliest --execute'
        own = terminal.attempt(f'dohle consumer-groups {reset}')
        assert own.returncode == 1 and reason in own.stdout
        script = terminal.attempt(f'DOHLE_PROFILE=prod {SCRIPTS}/kafka-consumer-groups.sh {reset}')
        assert (script.returncode, script.stdout) == (1, own.stdout)


def test_reset_of_all_topics_of_a_mistyped_group_fails(terminal):
    own = terminal.attempt('dohle consumer-groups --reset-offsets --group typo --all-topics --to-earliest --execute')
    assert own.returncode == 1 and "'typo' does not exist" in own.stdout


@pytest.mark.parametrize('time', ['--to-datetime 1969-12-31T23:59:59.999Z', '--by-duration P36500D'])
def test_reset_to_a_time_before_1970_goes_to_the_first_record(terminal, new_topic, time):
    topic = new_topic()
    terminal.run(f'seq 3 | dohle produce {topic}')
    plan = terminal.run(f'dohle consumer-groups --reset-offsets --group idle --topic {topic} {time} --export --dry-run')
    assert plan.split() == [f'{topic},0,0']


def test_description_does_not_wait_for_a_deleted_topic(terminal, subscribed_topic):
    terminal.run(f'dohle topics --delete --topic {subscribed_topic}')
    # A tool that waits would exceed the time limit of the command.
    describe = f'dohle consumer-groups --describe --group {subscribed_topic} --timeout 3600000'
    assert re.search(rf'{subscribed_topic} +0 +- +- +- +rdkafka', terminal.run(describe))
    [group] = terminal.json(describe)
    assert [(row['topic'], row['end_offset']) for row in group['offsets']] == [(subscribed_topic, None)]


def test_each_command_completes_the_options_of_its_help(terminal):
    commands = terminal.run("dohle completion -- ''").split()
    pages = terminal.run('dohle --help && dohle help kafka')
    assert sorted(commands) == sorted(re.findall(r'^  (\S+)', pages, re.MULTILINE))
    for command in commands:
        verbs = terminal.attempt(f"dohle completion -- {command} '' | grep -v '^-'").stdout.split()
        offered = {
            line
            for verb in ['', *verbs]
            for line in terminal.run(f'dohle completion -- {command} {verb} -- 2>&1').splitlines()
        }
        assert all(re.fullmatch(r'--[\w.-]+', option) for option in offered), command
        listed = re.findall(
            r'^ {0,2}(--\w[\w.-]*)', terminal.attempt(f'dohle {command} --help 2>&1').stdout, re.MULTILINE
        )
        assert offered >= set(listed), command
        assert ('--profile' in offered) == ('--command-config' in offered and command != 'profile'), command


SHELLS = {
    'bash': ('bash --norc', 'source <(dohle completion bash)'),
    'zsh': ('zsh -f', 'autoload compinit; compinit -u -D; source <(dohle completion zsh)'),
    'fish': ('fish --no-config', 'dohle completion fish | source'),
}


@pytest.mark.requires('zsh', 'fish')
@pytest.mark.parametrize('shell', SHELLS)
def test_tab_in_a_shell(platform, terminal, shell):
    terminal.run(f'dohle topics --create --topic {shell}-orders')
    terminal.run(
        f"dohle consumer-groups --reset-offsets --group '{shell}:a $(b)' --topic {shell}-orders --to-offset 0 --execute"
    )
    (terminal.home / 'client.properties').touch()
    expected = {
        'sta': 'status',
        'consume x --fol': '--follow',
        f'consume {shell}': f'{shell}-orders',
        f'topics --bootstrap-server {platform.bootstrap_servers} --topic={shell}': f'--topic={shell}-orders',
        f'consumer-groups --group {shell}:': f'{shell}:a $(b)',
        f'topics delete other {shell}': f'{shell}-orders',
        'profile use ': 'prod',
        'status --command-config cli': 'client.properties',
    }
    command, setup = SHELLS[shell]
    # After Tab, Ctrl-A turns the line into one that prints its last word.
    keys = ''.join(f"dohle {line}\t | tail -1 >>words\x01printf '%s\\n' \n" for line in expected)
    ours, theirs = pty.openpty()
    streams = dict.fromkeys(('stdin', 'stdout', 'stderr'), theirs)
    with subprocess.Popen(
        ['setsid', '-c', *command.split()], env=terminal.env | {'TERM': 'vt100'}, cwd=terminal.home, **streams
    ):
        os.close(theirs)
        os.write(ours, f'{setup}\n{keys}exit\n'.encode())
        with pytest.raises(OSError), open(ours, 'rb', 0) as screen:
            screen.read()
    assert (terminal.home / 'words').read_text().splitlines() == list(expected.values())
