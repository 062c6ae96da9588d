"""`dohle consume` and `dohle produce`, checked against what librdkafka writes and reads."""

import json
import random
import re
import signal

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

pytestmark = pytest.mark.no_shards

START_MS = 1_700_000_000_000
# Each has a schema, the body of {"total": 5}, and a body whose JSON does not determine its bytes.
SCHEMAS = {
    'avro': (
        '{"type": "record", "name": "O", "fields": [{"name": "total", "type": ["int", "long"]}]}',
        b'\0\n',
        b'\2\n',
    ),
    'protobuf': ('syntax = "proto3"; message O { int32 total = 1; }', b'\0\x08\5', b'\0\x08\5\x10\7'),
    'json': ('{"type": "object", "properties": {"total": {"type": "integer"}}}', b'{"total":5}', b'{ "total": 5 }'),
}


def write(platform, topic, records):
    producer = Producer(platform.client_config())
    for record in records:
        producer.produce(topic, **record)
    assert producer.flush(60) == 0


def read(platform, topic):
    consumer = Consumer(platform.client_config() | {'group.id': 'unused', 'enable.auto.commit': False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    records = consumer.consume(consumer.get_watermark_offsets(TopicPartition(topic, 0), 60)[1], 60)
    consumer.close()
    return [(record.key(), record.value(), record.headers(), record.timestamp()) for record in records]


def register(terminal, topic, schema, options=''):
    """Returns the prefix of its values."""
    response = terminal.run(f'dohle schemas register {topic}-value - --json {options}', schema)
    return b'\0' + json.loads(response)['id'].to_bytes(4, 'big')


def test_any_record_is_printable_and_survives_the_pipe(platform, terminal, new_topic):
    source, target, rng = new_topic(), new_topic(), random.Random(1)
    fields = [
        None,
        b'',
        b'null',
        b'"a"',
        b'\x1b[2J',
        '\x9b\u202e김\r\n'.encode(),
        b'{"a":1,"a":2}',
        b'[1.0,\n -0, 1e2]',
    ]
    fields += [b'{"id":9007199254740993}', b'[' * 300 + b']' * 300, b'\0\0\0\x7f\0', register(terminal, 'n', '"null"')]
    for name, (schema, *bodies) in SCHEMAS.items():
        prefix = register(terminal, name, schema)
        fields += [prefix + body for body in (*bodies, b'\xff')]

    def field():
        return rng.choice(fields) if rng.random() < 0.8 else rng.randbytes(rng.randrange(20))

    records = [
        {'key': field(), 'value': field(), 'headers': [('h\x1b', field()) for _ in range(rng.randrange(3))]}
        for _ in range(400)
    ]
    records.append({'value': b'{ "total": 5}', 'headers': [('__value_schema_id', prefix)]})
    write(platform, source, records)
    for layout in ('', '--keys', '--verbose', '--json'):
        text = terminal.run(f'dohle consume {source} {layout}')
        assert text.count('\n') == len(records)
        assert not re.search('[\0-\x08\x0b-\x1f\x7f-\x9f\u202e]', text)
    terminal.run(f'dohle consume {source} --json | dohle produce {target} --keep-timestamp')
    assert read(platform, target) == read(platform, source)


@pytest.mark.parametrize('kind', SCHEMAS)
def test_lines_get_the_schema_until_a_bad_one(platform, terminal, new_topic, kind):
    topic, (schema, body, _) = new_topic(), SCHEMAS[kind]
    prefix = register(terminal, topic, schema)
    error = terminal.failure(
        f'dohle produce {topic}', '\ufeff{"total":5}\r\n\r\n{"total":6}\r\n{"total":"x"}\r\n{"total":7}'
    )
    assert re.search(r'Line 4: value: .*total.*\nWrote 2 records', error), error
    if kind != 'json':
        assert 'totl' in terminal.failure(f'dohle produce {topic}', '{"total": 1, "totl": 2}')
    assert read(platform, topic)[0][1] == prefix + body
    terminal.run(f"""dohle consume {topic} --tail 1 --json | sed 's/"total":6/"total":8/' | dohle produce {topic}""")
    assert terminal.run(f"dohle consume {topic} --filter 'value.total > 5'") == '{"total":6}\n{"total":8}\n'
    assert 'may be missing' in terminal.failure(f"dohle consume {topic} --raw --filter 'value.total > 5'")


def test_edited_records_are_recognized_and_mistakes_are_named(terminal, new_topic):
    plain, typed = new_topic(), new_topic()
    register(terminal, typed, SCHEMAS['avro'][0])
    line = '{"key":"k","value":{"total":1},"headers":[]}'
    assert 'jq -c' in terminal.failure(f'dohle produce {plain}', json.dumps(json.loads(line), indent=2))
    assert 'acks=0' in terminal.failure(f'dohle produce {plain} --command-property acks=0', line)
    for options in ('', '--raw', '--values'):
        terminal.run(f'dohle produce {plain} {options}', line)
    assert terminal.run(f'dohle consume {plain}').split() == ['{"total":1}', '{"total":1}', line]
    assert '--raw' in terminal.failure(f'dohle consume {plain} --json | dohle produce {typed}')
    assert '--json' in terminal.run(f'dohle produce {plain} 2>&1', '{"key":"k","value":1}')
    assert '--values' in terminal.failure(f'dohle produce {plain}', '{"key":"k","value":1,"headers":[],"user":2}')
    warnings = terminal.run(f"dohle consume {plain} --filter 'value.total > 1 or value.totl > 1' 2>&1")
    assert re.findall("no field '(.*)'", warnings) == ['totl']


def test_an_id_of_another_registry_is_not_reused(platform, terminal, new_topic):
    source, target, (schema, _, body) = new_topic(), new_topic(), SCHEMAS['protobuf']
    write(platform, source, [{'value': register(terminal, source, schema) + body}])
    other = platform.start_registry({'kafkastore.topic': '_other', 'schema.registry.group.id': 'other'})
    option = f'--registry {other.url}'
    for number in range(6):
        register(terminal, f'unrelated{number}', schema.replace('= 1', f'= {number + 3}'), option)
    copy = f'dohle consume {source} --json | dohle produce {target} {option}'
    assert f'register it as {target}-value' in terminal.failure(copy)
    prefix = register(terminal, target, schema, option)
    terminal.run(copy)
    assert [record[1] for record in read(platform, target)] == [prefix + body]
    other.stop()
    assert '--raw' in terminal.failure(f'dohle consume {target} {option}')


def test_generated_selections(platform, terminal, new_topic):
    topic, rng = new_topic('--partitions 5'), random.Random(2)
    partitions = [rng.choice([0, 0, 0, 1, 2, 3]) for _ in range(2500)]
    write(
        platform,
        topic,
        [
            {'value': json.dumps({'n': n, 'm': n % 7}), 'partition': p, 'timestamp': START_MS + n}
            for n, p in enumerate(partitions)
        ],
    )
    for _ in range(25):
        since, until = sorted(rng.sample(range(2600), 2))
        conditions = {
            f'--since {START_MS + since}': range(since, 2500),
            f'--until {START_MS + until}': range(until),
            '--partition 1 --partition 4': [n for n, p in enumerate(partitions) if p == 1],
            "--filter 'value.m = 3'": range(3, 2500, 7),
        }
        options = rng.sample(list(conditions), rng.randrange(4))
        expected = sorted(set(range(2500)).intersection(*map(conditions.get, options)))
        tail = rng.choice([0, 0, 1, 10, 2200])
        line = f'dohle consume {topic} {" ".join(options)} {f"--tail {tail}" if tail else ""}'
        found = [json.loads(value)['n'] for value in terminal.run(line).splitlines()]
        assert (found if tail else sorted(found)) == expected[-tail:], line
    assert terminal.run(f'dohle consume {topic} --since 1h') == ''
    assert terminal.run(f'dohle consume {topic} --json | head -1').count('\n') == 1
    assert 'No space' in terminal.failure(f'dohle consume {topic} >/dev/full')
    assert terminal.json('dohle consumer-groups --list') == []


def test_late_records_do_not_hide_their_partition_from_the_tail(platform, terminal, new_topic):
    topic = new_topic('--partitions 2')
    records = [{'value': str(n), 'partition': n % 2, 'timestamp': START_MS + n} for n in range(100)]
    write(platform, topic, records + [{'value': 'late', 'partition': 0, 'timestamp': START_MS - 1}] * 200)
    assert terminal.run(f'dohle consume {topic} --tail 10').split() == [str(n) for n in range(90, 100)]


def test_a_tail_of_several_pages_is_in_order(platform, terminal, new_topic):
    topic = new_topic('--partitions 3')
    records = [{'value': f'{n} '.ljust(500_000, 'x'), 'partition': n % 3, 'timestamp': START_MS + n} for n in range(80)]
    write(platform, topic, records)
    assert terminal.run(f'dohle consume {topic} --tail 75 | cut -d " " -f 1').split() == [str(n) for n in range(5, 80)]


def test_a_closed_pipe_ends_commands_quietly(terminal, new_topic):
    topic = new_topic('--partitions 200')
    terminal.run(f'seq 3 | dohle produce {topic}')
    for command in ('topics --describe', 'get-offsets', f'consume {topic} --csv', 'schemas list', 'status', '--help'):
        with terminal.spawn(f'dohle {command}') as process:
            process.stdout.close()
            assert process.stderr.read() == '', command
        assert process.returncode != -signal.SIGABRT, command


def test_transactions(platform, terminal, new_topic):
    topic = new_topic()
    producer = Producer(platform.client_config() | {'transactional.id': topic})
    producer.init_transactions(60)
    for value, end in (
        ('kept', producer.commit_transaction),
        ('aborted', producer.abort_transaction),
        ('open', producer.flush),
    ):
        producer.begin_transaction()
        producer.produce(topic, value)
        producer.flush(60)
        end(60)
    for options in ('', '--tail 1'):
        done = terminal.attempt(f'dohle consume {topic} {options}')
        assert (done.returncode, done.stdout, 'Open transactions' in done.stderr) == (0, 'kept\n', True)
    assert terminal.run(f'dohle consume {topic} --uncommitted').split() == ['kept', 'aborted', 'open']


def test_follows_new_partitions_until_the_topic_is_deleted(terminal, new_topic):
    topic = new_topic()
    terminal.run(f'seq 3 | dohle produce {topic}')
    with terminal.spawn(f'timeout 100 dohle consume {topic} --tail 1 --follow') as follower:
        assert follower.stdout.readline() == '3\n'
        terminal.run(f'dohle topics --alter --topic {topic} --partitions 2')
        for partition in (0, 1):
            terminal.run(f'echo new | dohle produce {topic} --partition {partition}')
            assert follower.stdout.readline() == 'new\n'
        terminal.run(f'dohle topics --delete --topic {topic}')
        assert 'does not exist' in follower.stderr.read()
    assert follower.returncode == 1
    assert 'does not exist' in terminal.failure(f'echo x | dohle produce {topic}')


def test_rejected_lines_are_exactly_those_listed(terminal, new_topic):
    topic = new_topic('--partitions 3 --config cleanup.policy=compact')
    lines = [json.dumps({'key': None if n == 700 else str(n), 'value': n}) for n in range(1, 3000)]
    error = terminal.failure(f'dohle produce {topic} --json', '\n'.join(lines))
    ranges = ', '.join(re.findall(r'^Lines? ([-\d, ]+):', error, re.MULTILINE))
    listed = {
        n for first, last in re.findall(r'(\d+)-?(\d*)', ranges) for n in range(int(first), int(last or first) + 1)
    }
    count, stop = map(int, re.search(r'Wrote (\d+) .* after line (\d+)', error).groups())
    stored = sorted(map(int, terminal.run(f'dohle consume {topic}').split()))
    assert 700 in listed
    assert (stored, len(stored)) == (sorted(set(range(1, stop + 1)) - listed), count)
