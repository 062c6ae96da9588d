"""Files into `dohle produce`, and extracts out of `dohle consume`."""

import csv
import io
import json
import os
import random
import re
import subprocess

import pytest
from fixtures import ROOT, python_with

pytestmark = pytest.mark.no_shards

ORDER = {
    'type': 'record',
    'name': 'Order',
    'fields': [
        {'name': 'id', 'type': 'long'},
        {'name': 'name', 'type': 'string'},
        {'name': 'phone', 'type': ['null', 'string'], 'default': None},
        {'name': 'total', 'type': {'type': 'bytes', 'logicalType': 'decimal', 'precision': 20, 'scale': 2}},
        {'name': 'day', 'type': {'type': 'int', 'logicalType': 'date'}},
        {'name': 'paid', 'type': 'boolean', 'default': False},
    ],
}
CELLS = [
    ['id', 'name', 'phone', 'total', 'day', 'paid'],
    ['1', '김똠방', '010-0000-4711', '123456789012345678.90', '2026-03-02', 'true'],
    ['9007199254740993', '첫째 줄\r\n둘째, "줄"; 끝', '', '-0.50', '1969-12-31', 'false'],
    ['-3', ' 007 ', '007', '0.00', '2024-02-29', 'false'],
]
EXPORTED = [["'007" if cell == '007' else cell for cell in row] for row in CELLS[1:]]


def csv_text(rows, **dialect):
    text = io.StringIO()
    csv.writer(text, **dialect).writerows(rows)
    return text.getvalue()


def export(terminal, topic, options=''):
    terminal.run(f'dohle consume {topic} --csv {options} > extract.csv')
    data = (terminal.home / 'extract.csv').read_bytes()
    assert data.startswith(b'\xef\xbb\xbf')
    return list(csv.reader(io.StringIO(data.decode('utf-8-sig'), newline='')))


@pytest.fixture
def orders(terminal, new_topic):
    topic = new_topic()
    terminal.run(f'dohle schemas register {topic}-value -', json.dumps(ORDER))
    return topic


def test_spreadsheets_come_out_with_the_same_cells(terminal, new_topic, orders):
    padding = [[], [''] * 6]
    files = {
        'plain.csv': csv_text(CELLS).encode(),
        'korean.csv --encoding cp949 --columns ,id,name,phone,total,day,paid': csv_text(
            [['비고', '번호', '이름', '전화', '합계', '날짜', '결제'], *(['-', *row] for row in CELLS[1:])]
        ).encode('cp949'),
        'comma.csv --decimal-comma': csv_text(CELLS, delimiter=';').replace('.', ',').encode(),
        'padded.csv': csv_text(CELLS, quoting=csv.QUOTE_ALL).replace('","', '", "').replace(' "",', ',').encode(),
        'unicode.txt --format tsv --encoding utf-16': csv_text(CELLS, delimiter='\t').encode('utf-16'),
        'SEMICOLON.CSV': csv_text([*CELLS[:2], *padding, *CELLS[2:], *padding], delimiter=';').encode('utf-8-sig'),
        'title.csv': csv_text([['3월 주문', '', '', '', '', ''], [], *CELLS]).encode(),
        'named.csv --header-line 2': csv_text([['Exported', 'today'], *CELLS]).encode(),
        'bare.csv --header-line 0 --columns id,name,phone,total,day,paid': csv_text(CELLS[1:]).encode(),
        'sep.csv': ('sep=|\n' + csv_text(CELLS, delimiter='|').rstrip()).encode(),
        'reordered.csv': csv_text([[*row[::-1], ''] for row in CELLS]).encode(),
    }
    for arguments, content in files.items():
        (terminal.home / arguments.split()[0]).write_bytes(content)
        assert 'Would write 3 records' in terminal.run(f'dohle produce {orders} {arguments} --dry-run 2>&1')
        terminal.run(f'dohle produce {orders} {arguments} --key-field id')
    assert export(terminal, orders) == [CELLS[0], *EXPORTED * len(files)]
    assert export(terminal, orders, '--max-messages 2 --columns key,value.name') == [
        ['key', 'name'],
        CELLS[1][:2],
        ["'9007199254740993", CELLS[2][1]],  # a key is text, which a spreadsheet must not round
    ]
    plain = new_topic()
    terminal.run(f'dohle produce {plain} plain.csv')
    assert json.loads(terminal.run(f'dohle consume {plain} --offset 2')) == dict(zip(*CELLS[::3], strict=True))


def test_one_bad_row_writes_nothing(terminal, new_topic, orders):
    good = csv_text([*CELLS, *[CELLS[1]] * 3000])  # several chunks; the second row has two lines
    for row, error in {
        b'x,a,,1,2026-01-01,': r'column 1 \(id\): "x" is not a valid long',
        b'1.23457E+11,a,,1,2026-01-01,': r'column 1 \(id\): .* rounded',
        b',a,,1,2026-01-01,': r'column 1 \(id\): the cell is empty',
        b'1,a,,1.005,2026-01-01,': r'column 4 \(total\): .* scale 2',
        b'1,a,,"1,234",2026-01-01,': r'column 4 \(total\)',
        b'1,a,,1,46023,': r'column 5 \(day\): "46023" is not a date',
        b'1,a,,1,01/02/2026,': r'column 5 \(day\)',
        b'1,a,,1': r'column 5 \(day\): the row ends',
        b'1,a,,1,2026-01-01,,x': 'column 7: the header',
        b'1,"a,,1,2026-01-01,': 'column 2: the quote',
        b'1,"a"b,,1,2026-01-01,': 'column 2: text follows',
        '1,김,,1,2026-01-01,'.encode('cp949'): 'character 3: .*--encoding',
        b'1,' + b'a' * 1_100_000 + b',,1,2026-01-01,': 'max.message.bytes',
    }.items():
        (terminal.home / 'bad.csv').write_bytes(good.encode() + row + b'\r\n')
        assert re.search(f'Line 3006[,:] .*{error}', terminal.failure(f'dohle produce {orders} bad.csv')), row[:50]
    (terminal.home / 'bad.csv').write_text(good.replace('phone', 'fone'))
    assert 'Line 1, column 3 (fone): Order has no such field' in terminal.failure(f'dohle produce {orders} bad.csv')
    assert 'mark of UTF-8' in terminal.failure(
        f'dohle produce {orders} --format csv --encoding latin1', f'\ufeff{good}'
    )
    for saved, named, text in (('cp949', 'euc-kr', good), ('cp1252', 'latin1', 'name\n5 €\n')):
        (terminal.home / 'bad.csv').write_bytes(text.encode(saved))
        assert f'not {named} text' in terminal.failure(f'dohle produce {orders} bad.csv --encoding {named}')
    assert 'no header' in terminal.failure(f'dohle produce {orders} --format csv', '\n')
    without_header = f'dohle produce {orders} --format csv --columns {",".join(CELLS[0])}'
    assert '--header-line 0' in terminal.failure(without_header, csv_text(CELLS[1:]))
    assert terminal.run(f'dohle consume {orders}') == ''
    (terminal.home / 'good.csv').write_text(good)
    compacted = new_topic('--config cleanup.policy=compact')
    assert 'Nothing was written' in terminal.failure(f'dohle produce {compacted} good.csv')
    assert '--encoding' in terminal.failure(f"printf '\\xb1\\xe8\\n' | dohle produce {new_topic()}")


@pytest.mark.parametrize(
    'schema',
    [
        'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M { string zip = 1; int64 n = 2;'
        ' bool ok = 3; repeated string tags = 4; google.protobuf.Timestamp at = 5; }',
        '{"type": "object", "properties": {"zip": {"type": "string"}, "n": {"type": ["integer", "null"]},'
        ' "ok": {"type": "boolean"}, "tags": {"type": "array"}}}',
    ],
    ids=['protobuf', 'json'],
)
def test_cells_get_the_types_of_other_schema_languages(terminal, new_topic, schema):
    topic, is_protobuf = new_topic(), schema.startswith('syntax')
    terminal.run(f'dohle schemas register {topic}-value -', schema)
    text = 'zip,n,ok,tags,at\n007,007,TRUE,"[""5\\"" nails""]",2026-03-02 09:30\n'
    if is_protobuf:
        assert '--time-zone' in terminal.failure(f'dohle produce {topic} --format csv', text)
    terminal.run(f'dohle produce {topic} --format csv --time-zone Asia/Seoul', text)
    own = {'n': '7', 'at': '2026-03-02T00:30:00Z'} if is_protobuf else {'n': 7, 'at': '2026-03-02 09:30'}
    assert json.loads(terminal.run(f'dohle consume {topic}')) == {'zip': '007', 'ok': True, 'tags': ['5" nails']} | own
    assert 'Line 2, column 2 (n)' in terminal.failure(f'dohle produce {topic} --format csv', 'zip,n\na,b\n')


def test_json_files(terminal, new_topic):
    rng = random.Random(1)
    values = [{'id': n, 'text': ''.join(rng.choices('"\\]},김\n', k=200)), 'list': [[n], {}]} for n in range(600)]
    lines = '\n\n'.join(map(json.dumps, values))
    for name, text in {'a.json': json.dumps(values, indent=2), 'b.json': lines, 'c.jsonl': lines}.items():
        topic = new_topic()
        (terminal.home / name).write_text(text[:-1])
        last_line = text.count('\n') + 1
        assert f'Line {last_line},' in terminal.failure(f'dohle produce {topic} {name}')
        (terminal.home / name).write_text(text)
        terminal.run(f'dohle produce {topic} {name} --key-field id --key-format int32')
        rows = [
            line.split('\t') for line in terminal.run(f'dohle consume {topic} --keys --key-format integer').splitlines()
        ]
        assert [(int(key), json.loads(value)) for key, value in rows] == list(enumerate(values))
    assert '--key-format' in terminal.failure(f'dohle produce {topic} --key 7', 'x')
    terminal.run(f'dohle produce {topic} --key=-7 --key-format integer', 'x')
    terminal.run(f'dohle consume {topic} --offset 600 --json --key-format integer | dohle produce {topic}')
    assert terminal.run(f'dohle consume {topic} --offset 600 --keys --key-format hex') == 'fffffff9\tx\n' * 2


def test_memory_does_not_grow_with_the_file(terminal, new_topic):
    def peak_kib(rows):
        (terminal.home / 'large.csv').write_text('id,text\n' + f'1,{"x" * 2000}\n' * rows)
        with terminal.spawn(f'dohle produce {new_topic()} large.csv --dry-run') as process:
            _, status, usage = os.wait4(process.pid, 0)
        assert status == 0
        return usage.ru_maxrss

    assert peak_kib(20_000) < peak_kib(2_000) + 20_000


def test_exported_cells_cannot_run(terminal, new_topic):
    topic, formulas = new_topic(), ['=1+1', '+1+1', '-1+1', '@A1', ' =1', '\t=1', '＝1', '\u3000=1']
    values = [{'=a': text, 'b': -1.5, 'c': 'x;=1'} for text in formulas]
    terminal.run(f'dohle produce {topic}', '\n'.join(map(json.dumps, values)))
    assert export(terminal, topic) == [["'=a", 'b', 'c'], *([f"'{text}", '-1.5', 'x;=1'] for text in formulas)]
    assert ',"x;=1"' in (terminal.home / 'extract.csv').read_text()


def test_escaped_cells_are_read_back(terminal, new_topic):
    source, copy, plain = new_topic(), new_topic(), new_topic()
    values = [{'=a': text, 'b': 'x'} for text in ('+82 10', '-', "'=1", "''@a", "'quoted'", "'", "'-5", '-5')]
    terminal.run(f'dohle produce {source}', '\n'.join(map(json.dumps, values)))
    terminal.run(f'dohle consume {source} --csv | dohle produce {copy} --format csv')
    assert list(map(json.loads, terminal.run(f'dohle consume {copy}').splitlines())) == values
    terminal.run(f'dohle produce {plain} --format csv', "a\n'=1")
    assert json.loads(terminal.run(f'dohle consume {plain}')) == {'a': "'=1"}


def test_key_cells_are_not_json(terminal, new_topic):
    for schema, keys in {'"string"': ['"q"', '[x]', '007', 'null'], '"long"': [7, -8]}.items():
        topic = new_topic()
        terminal.run(f'dohle schemas register {topic}-key -', schema)
        terminal.run(f'dohle produce {topic} --format csv --key-field id', csv_text([key] for key in ['id', *keys]))
        assert [json.loads(line)['key'] for line in terminal.run(f'dohle consume {topic} --json').splitlines()] == keys


def test_masked_fields_leave_no_trace(terminal, new_topic, orders):
    plain = new_topic()
    terminal.run(f'dohle produce {orders} --format csv', csv_text(CELLS))
    lines = ['{"id": 1, "phone": "010-0000-4711"}', '{"phone":"4711","phone":"x"}', '{"phone": "4711', 'call 4711']
    terminal.run(f'dohle produce {plain} --header tel=4711', '\n'.join(lines))
    for topic, masks in ((orders, '--mask value.phone'), (plain, '--mask value.phone --mask headers.tel')):
        for layout in ('', '--verbose', '--json', '--csv', '--csv --columns value', '--tail 9 --json'):
            text = re.sub(r'\d{13}|"checksum":"\w+"', '', terminal.run(f'dohle consume {topic} {masks} {layout}'))
            assert ('[hidden]' in text, '4711' in text, 'base64' in text) == (True, False, False), layout
        done = terminal.attempt(f'dohle consume {topic} --csv --mask value.fone')
        assert (done.returncode, done.stdout, 'value.fone' in done.stderr) == (1, '', True)
    selection = """--mask value.phone --filter 'value.phone = "007"' --columns value.id,value.phone"""
    assert export(terminal, orders, selection) == [['id', 'phone'], ['-3', '[hidden]']]
    record = terminal.json(f'dohle consume {plain} --max-messages 1')
    assert sorted(record) == ['headers', 'key', 'offset', 'partition', 'timestamp', 'topic', 'value', 'value_format']


def test_parquet_has_the_types_and_fields_of_all_versions(terminal, new_topic, orders):
    python = python_with('parquet-python', ROOT / 'tests/compat/connect_s3/requirements.txt')

    def table(topic, options):
        terminal.run(f'dohle consume {topic} --parquet out.parquet {options}')
        program = (
            'import pyarrow.parquet as p; t = p.read_table("out.parquet"); print(*t.schema.types); print(t.to_pydict())'
        )
        return subprocess.check_output([python, '-c', program], cwd=terminal.home, encoding='utf-8').splitlines()

    terminal.run(f'dohle produce {orders} --format csv --key-field id', csv_text(CELLS[:2]))
    newer = ORDER | {
        'fields': [*ORDER['fields'], {'name': 'n', 'type': {'type': 'array', 'items': 'int'}, 'default': [1]}]
    }
    terminal.run(f'dohle schemas register {orders}-value -', json.dumps(newer))
    terminal.run(f'dohle produce {orders} --format csv --key-field id', csv_text(CELLS[::2]))
    terminal.run(f'dohle produce {orders} --json', '{"key": "1", "value": null}')
    types, columns = table(orders, '--keys --mask value.paid')
    assert types.startswith('string int64 string string decimal128(20, 2) date32[day] string list<')
    for column in ("'id': [1, 9007199254740993, None]", "Decimal('123456789012345678.90')", "'n': [None, [1], None]"):
        assert column in columns
    plain = new_topic()
    terminal.run(f'dohle produce {plain}', '{"a":1,"b":1,"c":1}\n{"a":2,"b":0.5,"c":"x","d":{"e":true}}')
    assert table(plain, '') == [
        'int64 double string string',
        str({'a': [1, 2], 'b': [1.0, 0.5], 'c': ['1', 'x'], 'd': [None, '{"e":true}']}),
    ]
    second = new_topic()
    schema = 'syntax = "proto3"; message A { int64 zip = 1; } message B { string zip = 1; int64 n = 2; }'
    terminal.run(f'dohle schemas register {second}-value -', schema)
    terminal.run(f'dohle produce {second} --message B', '{"zip": "007", "n": 7}')
    assert table(second, '') == ['string int64', str({'zip': ['007'], 'n': [7]})]


def test_apache_kafka(terminal, platform, kafka):
    topic = 'spreadsheet'
    kafka.run('topics', '--create', '--topic', topic, '--partitions', '3')
    terminal.run(f'dohle schemas register {topic}-value -', json.dumps(ORDER))
    (terminal.home / 'orders.csv').write_bytes(csv_text(CELLS).encode('cp949'))
    cluster = f'--bootstrap-server {kafka.bootstrap_servers} --registry {platform.registry_url}'
    for _ in range(2):
        terminal.run(f'dohle produce {topic} orders.csv --encoding cp949 --key-field id {cluster}')
    for options, copies in (('', 2), ('--tail 3', 1)):
        assert sorted(export(terminal, topic, f'{cluster} {options}')) == sorted([CELLS[0], *EXPORTED * copies])
