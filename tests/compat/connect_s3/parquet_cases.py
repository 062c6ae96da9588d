"""Generated schemas and values for the S3 sink's Parquet, which PyArrow and DuckDB read back.

parquet_cases.py write TOPIC              the records of `shapes` or `rows`, as JsonConverter reads them
parquet_cases.py check TOPIC DIR CODEC    compares the files in DIR with them

DOHLE_PARQUET_SEED and DOHLE_PARQUET_SCHEMAS choose other and more cases.
"""

import base64
import datetime
import decimal
import itertools
import json
import os
import random
import sys

RANDOM = random.Random(int(os.environ.get('DOHLE_PARQUET_SEED', '1')))
NUMBERS = itertools.count()
DATA = 'org.apache.kafka.connect.data.'
AVRO = 'io.confluent.connect.avro.'
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
MILLISECOND = datetime.timedelta(milliseconds=1)
EXTENSIONS = {'none': '', 'snappy': '.snappy', 'gzip': '.gz', 'zstd': '.zstd'}
decimal.getcontext().prec = 100


def struct(**fields):
    return {
        'type': 'struct',
        'name': f'S{next(NUMBERS)}',
        'fields': [dict(schema, field=name) for name, schema in fields.items()],
    }


def leaf_schemas():
    precision = RANDOM.choice([1, 9, 18, 19, 38])
    enum = f'E{next(NUMBERS)}'
    return [
        *(
            {'type': name}
            for name in ('int8', 'int16', 'int32', 'int64', 'float', 'double', 'boolean', 'string', 'bytes')
        ),
        {'type': 'int32', 'name': DATA + 'Date'},
        {'type': 'int32', 'name': DATA + 'Time'},
        {'type': 'int64', 'name': DATA + 'Timestamp'},
        {
            'type': 'bytes',
            'name': DATA + 'Decimal',
            'parameters': {'scale': str(RANDOM.randint(0, precision)), 'connect.decimal.precision': str(precision)},
        },
        {'type': 'bytes', 'name': f'F{next(NUMBERS)}', 'parameters': {'connect.fixed.size': '3'}},
        {
            'type': 'string',
            'name': enum,
            'parameters': {AVRO + 'Enum': enum, AVRO + 'Enum.A': 'A', AVRO + 'Enum.B': 'B'},
        },
        dict(
            struct(int={'type': 'int32', 'optional': True}, string={'type': 'string', 'optional': True}),
            name=AVRO + 'Union',
        ),
    ]


def any_schema(depth):
    kind = RANDOM.randrange(8) if depth > 0 else None
    if kind in (0, 1):
        schema = struct(**{f'f{i}': any_schema(depth - 1) for i in range(RANDOM.randint(1, 4))})
    elif kind in (2, 3):
        schema = {'type': 'array', 'items': any_schema(depth - 1)}
    elif kind == 4:
        schema = {
            'type': 'map',
            'name': f'M{next(NUMBERS)}',
            'keys': {'type': RANDOM.choice(['string', 'int32'])},
            'values': any_schema(depth - 1),
        }
    else:
        schema = RANDOM.choice(leaf_schemas())
    return dict(schema, optional=RANDOM.random() < 0.5)


def integer(low, high):
    return RANDOM.choice([low, high, 0, 1, RANDOM.randint(low, high), RANDOM.randint(low, high)])


def any_value(schema):
    """As JsonConverter has it."""
    kind, name, parameters = schema['type'], schema.get('name', ''), schema.get('parameters', {})
    count = RANDOM.choice([0, 1, 1, 2, 3])
    if schema.get('optional') and RANDOM.random() < 0.25:
        return None
    if name == AVRO + 'Union':
        return RANDOM.choice([{'int': count, 'string': None}, {'int': None, 'string': str(count)}])
    if kind == 'struct':
        return {field['field']: any_value(field) for field in schema['fields']}
    if kind == 'array':
        return [any_value(schema['items']) for _ in range(count)]
    if kind == 'map':
        pairs = [[key, any_value(schema['values'])] for key in range(count)]
        return {f'k{key}': value for key, value in pairs} if schema['keys']['type'] == 'string' else pairs
    if name == DATA + 'Decimal':
        limit = 10 ** int(parameters['connect.decimal.precision']) - 1
        return base64.b64encode(integer(-limit, limit).to_bytes(17, 'big', signed=True)).decode()
    if name.startswith(DATA):
        return integer(
            *{'Date': (-700_000, 2_900_000), 'Time': (0, 86_399_999), 'Timestamp': (-(2**45), 2**47)}[
                name.removeprefix(DATA)
            ]
        )
    if kind.startswith('int'):
        return integer(-(2 ** (int(kind[3:]) - 1)), 2 ** (int(kind[3:]) - 1) - 1)
    if kind in ('float', 'double'):
        return integer(-(2**20), 2**20) / 8
    if kind == 'bytes':
        return base64.b64encode(RANDOM.randbytes(int(parameters.get('connect.fixed.size', count)))).decode()
    if kind == 'string':
        return RANDOM.choice(
            ['A', 'B']
            if parameters
            else ['', 'a', 'Köln', '🐦\0', 'z' * RANDOM.choice([1, 9, 300]), str(RANDOM.random())]
        )
    return RANDOM.random() < 0.5


def shapes():
    """Pairs of a schema and its rows. Each schema change starts an object."""
    leaves = leaf_schemas() + [dict(schema, optional=True) for schema in leaf_schemas()]
    schemas = [struct(**{f'f{i}': schema for i, schema in enumerate(leaves)})]
    schemas += [
        struct(**{f'f{i}': any_schema(4) for i in range(RANDOM.randint(1, 6))})
        for _ in range(int(os.environ.get('DOHLE_PARQUET_SCHEMAS', '25')))
    ]
    # Without optional elements, lists have two levels by default.
    number = {'type': 'int32'}
    items = [
        number,
        struct(one=number),
        struct(a=number, b={'type': 'array', 'items': number, 'optional': True}),
        {'type': 'array', 'items': number},
        {'type': 'map', 'keys': {'type': 'string'}, 'values': number},
    ]
    schemas += [struct(legacy={'type': 'array', 'items': item}) for item in items]
    for schema in schemas:
        rows = []
        for _ in range(RANDOM.choice([1, 8, 20]) if schema is not schemas[0] else 40):
            rows += [any_value(schema)] * RANDOM.choice([1, 1, 1, 1, 9])
        yield schema, rows


def many_rows():
    """Several row groups and pages, and dictionaries that pay, never pay, and overflow."""
    text = {'type': 'string', 'optional': True}
    schema = struct(
        id={'type': 'int64'},
        unique=text,
        growing=text,
        late=text,
        numbers={'type': 'array', 'items': {'type': 'int32', 'optional': True}},
    )
    yield (
        schema,
        [
            {
                'id': n,
                'unique': base64.b64encode(RANDOM.randbytes(450)).decode(),
                'growing': f'{n // 2:0400}',
                'late': 'x' if n > 11_000 else None,
                'numbers': [k if k % 5 else None for k in range(n % 30)],
            }
            for n in range(12_000)
        ],
    )


def as_payload(schema, value):
    """What a reader returned, as any_value() has it."""
    kind, name, parameters = schema['type'], schema.get('name', ''), schema.get('parameters', {})
    if value is None:
        return None
    if name == AVRO + 'Union':
        return {'int': value['member0'], 'string': value['member1']}
    if kind == 'struct':
        assert list(value) == [field['field'] for field in schema['fields']]
        return {field['field']: as_payload(field, value[field['field']]) for field in schema['fields']}
    if kind == 'array':
        return [as_payload(schema['items'], each) for each in value]
    if kind == 'map' and schema['keys']['type'] == 'string':
        return {key: as_payload(schema['values'], each) for key, each in value}
    if kind == 'map':
        return [[each['key'], as_payload(schema['values'], each['value'])] for each in value]
    if name == DATA + 'Decimal':
        return base64.b64encode(int(value.scaleb(int(parameters['scale']))).to_bytes(17, 'big', signed=True)).decode()
    if name == DATA + 'Date':
        return (value - EPOCH.date()).days
    if name.startswith(DATA):
        return (
            (datetime.datetime.combine(EPOCH, value, EPOCH.tzinfo) if name == DATA + 'Time' else value) - EPOCH
        ) // MILLISECOND
    if kind == 'bytes':
        return base64.b64encode(value).decode()
    return value.decode() if parameters and isinstance(value, bytes) else value


def check_statistics(file):
    for index in range(file.num_row_groups):
        group, table = file.metadata.row_group(index), file.read_row_group(index)
        for column in map(group.column, range(group.num_columns)):
            if column.path_in_schema not in table.column_names:
                continue
            values = [value for value in table[column.path_in_schema].to_pylist() if value is not None]
            assert column.statistics.null_count == table.num_rows - len(values), column
            if column.statistics.has_min_max:
                assert (column.statistics.min, column.statistics.max) == (min(values), max(values)), column
            else:
                assert not values or column.physical_type == 'BYTE_ARRAY', column


def check(topic, cases, directory, codec):
    import duckdb
    import pyarrow
    import pyarrow.parquet

    database = duckdb.connect(config={'autoinstall_known_extensions': False, 'threads': 1})
    database.execute("set timezone = 'UTC'")
    offset = 0
    for schema, rows in cases:
        name = f'{directory}/{topic}+0+{offset:010}{EXTENSIONS[codec]}.parquet'
        file = pyarrow.parquet.ParquetFile(name)
        assert file.metadata.row_group(0).column(0).compression == codec.upper().replace('NONE', 'UNCOMPRESSED')
        assert topic != 'rows' or file.num_row_groups > 1
        if schema['fields'][0]['field'] == 'legacy':
            path = file.schema.column(0).path
            assert path.startswith(
                'legacy.list.element' if codec == 'gzip' or path.endswith('.one') else 'legacy.array'
            ), path
        check_statistics(file)
        tables = {'PyArrow': file.read(), 'DuckDB': pyarrow.table(database.sql(f"from read_parquet('{name}')"))}
        for reader, table in tables.items():
            for expected, row in zip(rows, table.to_pylist(), strict=True):
                assert as_payload(schema, row) == expected, (
                    f'{reader}, object {offset}: {row}\ninstead of {expected}\nof {schema}'
                )
        offset += len(rows)


def main(command, topic, *arguments):
    cases = {'shapes': shapes, 'rows': many_rows}[topic]()
    if command == 'check':
        return check(topic, cases, *arguments)
    # A last schema ends the last object.
    for schema, rows in [*cases, (struct(end={'type': 'int32'}), [{'end': 0}])]:
        for row in rows:
            print(json.dumps({'schema': schema, 'payload': row}, separators=(',', ':')))


main(*sys.argv[1:])
