"""`dohle produce` and `dohle consume` keep a value as it is, or fail and name the cause."""

import json
import subprocess

import pytest
from fixtures import ROOT, python_with

pytestmark = pytest.mark.no_shards

DECIMAL = {'type': 'bytes', 'logicalType': 'decimal', 'precision': 30, 'scale': 2}


def record(**fields):
    return {'type': 'record', 'name': 'R', 'fields': [{'name': name, 'type': kind} for name, kind in fields.items()]}


@pytest.fixture
def topic_with(terminal, new_topic):
    def create(schema, part='value'):
        topic = new_topic()
        terminal.run(
            f'dohle schemas register {topic}-{part} -', schema if isinstance(schema, str) else json.dumps(schema)
        )
        return topic

    return create


@pytest.fixture
def as_user(terminal, platform):
    """Creates a user with the given operations on a topic, and returns the options to connect as that user."""

    def create(topic, *operations):
        user, config = f'user-{topic}', platform.java_config()
        terminal.run(f"dohle configs --alter --user {user} --add-config 'SCRAM-SHA-512=[password=secret]'")
        allowed = ' '.join(f'--operation {name}' for name in operations)
        terminal.run(f'dohle acls --add --topic {topic} --allow-principal User:{user} {allowed}')
        module = 'org.apache.kafka.common.security.scram.ScramLoginModule'
        config['sasl.mechanism'] = 'SCRAM-SHA-512'
        config['sasl.jaas.config'] = f'{module} required username="{user}" password="secret";'
        return f'--bootstrap-server {config["bootstrap.servers"]} --command-config {platform.properties_file(config)}'

    return create


def values(terminal, topic, options=''):
    return [json.loads(line) for line in terminal.run(f'dohle consume {topic} {options}').splitlines()]


def test_string_matches_a_mask_only_if_it_has_the_field(terminal, new_topic):
    topic = new_topic()
    terminal.run(f'dohle produce {topic}', json.dumps({'email': 'a@b', 'subject': '[urgent]', 'body': '{"phone":1}'}))
    done = terminal.attempt(f"dohle consume {topic} --mask 'value.**.emial'")
    assert (done.returncode, done.stdout, 'emial' in done.stderr) == (1, '', True)
    assert values(terminal, topic, "--mask 'value.**.phone'")[0]['body'] == '[hidden]'


@pytest.mark.parametrize(('kind', 'empty'), [('string', {}), (['string', 'null'], {'t': None})])
def test_date_time_of_json_schema_is_an_instant(terminal, topic_with, kind, empty):
    topic = topic_with({'type': 'object', 'properties': {'t': {'type': kind, 'format': 'date-time'}}})
    produce = f'dohle produce {topic} --format csv'
    assert '--time-zone' in terminal.failure(produce, 'i,t\na,2027-01-01 09:00\n')
    assert 'not a date-time' in terminal.failure(produce, 'i,t\na,01/02/2027\n')
    cells = ['2027-01-01 09:00', '2027-01-01 09:00+09:00', '2027-01-01T09:00:00+09:00', '']
    terminal.run(f'{produce} --time-zone Asia/Seoul', 'i,t\n' + ''.join(f'a,{cell}\n' for cell in cells))
    times = [{'t': '2027-01-01T00:00:00Z'}] * 2 + [{'t': cells[2]}, empty]
    assert values(terminal, topic) == [{'i': 'a'} | time for time in times]


def test_denied_write_names_the_acl(terminal, new_topic, as_user):
    topic = new_topic()
    error = terminal.failure(f'dohle produce {topic} --raw {as_user(topic, "Read")}', 'x')
    assert f'Write ACL on the topic {topic}' in error


def test_parquet_has_timestamps_in_microseconds(terminal, topic_with):
    python = python_with('parquet-python', ROOT / 'tests/compat/connect_s3/requirements.txt')
    topic = topic_with(record(at={'type': 'long', 'logicalType': 'timestamp-micros'}))
    terminal.run(f'dohle produce {topic}', '{"at": "1970-01-01T00:00:01.000002Z"}')
    terminal.run(f'dohle consume {topic} --parquet out.parquet')
    program = 'import pyarrow.parquet as p; c = p.read_table("out.parquet")["at"]; print(c.type, c[0].value)'
    output = subprocess.check_output([python, '-c', program], cwd=terminal.home, encoding='utf-8')
    assert output == 'timestamp[us, tz=UTC] 1000002\n'


def test_rounded_key_is_not_an_integer(terminal, topic_with):
    cells, options = 'id,n\n1.23457E+15,x\n', '--format csv --key-field id'
    for schema in ('"long"', {'$schema': 'http://json-schema.org/draft-07/schema#', 'type': 'integer'}):
        assert 'may have been rounded' in terminal.failure(
            f'dohle produce {topic_with(schema, "key")} {options}', cells
        )
    topic = topic_with(['long', 'string'], 'key')
    terminal.run(f'dohle produce {topic} {options}', cells)
    assert terminal.json(f'dohle consume {topic}')['key'] == '1.23457E+15'


def test_union_takes_the_exact_branch(terminal, topic_with):
    topic = topic_with(record(u=['double', DECIMAL]))
    terminal.run(f'dohle produce {topic}', '{"u": 123456789012345678.91}\n{"u": 0.12345678901234567890}')
    exact, nearest = terminal.run(f'dohle consume {topic}').splitlines()
    assert '123456789012345678.91' in exact
    assert json.loads(nearest) == {'u': 0.12345678901234568}
    topic = topic_with(record(u=['long', 'double', 'string']))
    terminal.run(f'dohle produce {topic} --format csv', 'u\n89014103211118510720\n9007199254740993\n0.1\n')
    assert [value['u'] for value in values(terminal, topic)] == ['89014103211118510720', 9007199254740993, 0.1]


def test_protobuf_list_rejects_null_unless_it_can_hold_it(terminal, topic_with):
    topic = topic_with(
        'syntax = "proto3"; import "google/protobuf/struct.proto"; message M { repeated int32 r = 1;'
        ' repeated google.protobuf.Value v = 2; google.protobuf.ListValue l = 3; }'
    )
    assert 'M.r: a repeated field cannot contain null' in terminal.failure(f'dohle produce {topic}', '{"r":[1,null,3]}')
    terminal.run(f'dohle produce {topic}', '{"v": [1, null], "l": [null, 2]}')
    [value] = values(terminal, topic)
    assert (value['v'], value['l']) == ([1, None], [None, 2])


def test_keep_timestamp_fails_with_log_append_time(terminal, new_topic, as_user):
    topic = new_topic('--partitions 1 --config message.timestamp.type=LogAppendTime')
    produce, line = f'dohle produce {topic} --keep-timestamp', '{"value": "x", "timestamp": 1000}'
    error = terminal.failure(produce, line)
    assert 'LogAppendTime' in error and 'Wrote 0 records' in error
    # Without DescribeConfigs, only the response shows it.
    error = terminal.failure(f'{produce} {as_user(topic, "Read", "Write")}', line)
    assert 'LogAppendTime' in error and 'Wrote 1 record' in error
    terminal.run(f'dohle produce {new_topic()} --keep-timestamp', line)


def test_extract_with_a_zero_byte_is_read_back(terminal, topic_with):
    source, copy = (topic_with(record(i='int', b='bytes')) for _ in range(2))
    terminal.run(f'dohle produce {source}', r'{"i": 1, "b": "a\u0000b"}')
    terminal.run(f'dohle consume {source} --csv > extract.csv && dohle produce {copy} extract.csv')
    assert values(terminal, copy) == [{'i': 1, 'b': 'a\0b'}]
    assert '--encoding' in terminal.failure(f'dohle produce {copy} --format csv', 'i,b\n1,a\0b\n')
