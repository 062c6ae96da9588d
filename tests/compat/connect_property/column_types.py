"""The column types of each database, with SQL for their values. The first value is also the column's default.

An ordinary value must arrive. An extreme one may instead fail its task.
"""

from typing import NamedTuple


class ColumnType(NamedTuple):
    sql: str
    ordinary: list
    extreme: list = []


TEXTS = ["'plain'", "''", "' ä🐦 '", "'NULL'", """'it''s "{a,b}"'"""]
# The second is skipped in Berlin, and the third occurs twice there.
TIMESTAMPS = ["'2026-01-02 03:04:05.678901'", "'2025-03-30 02:30:00'", "'2025-10-26 02:30:00.5'"]
SHARED = [
    ColumnType('smallint', ['7', '0', '-32768', '32767']),
    ColumnType('int', ['10', '0', '-2147483648', '2147483647']),
    ColumnType('bigint', ['1', '0', '-9223372036854775808', '9223372036854775807']),
    ColumnType('decimal(30,10)', ['1.5', '0', '-99999999999999999999.9999999999', '0.0000000001']),
    ColumnType('double precision', ['0.1', '0', '-1.7976931348623157e308', '1e-300']),
    ColumnType('boolean', ['true', 'false']),
    ColumnType('char(20)', TEXTS),
    ColumnType('varchar(20)', TEXTS),
    ColumnType('date', ["'2026-01-02'", "'1970-01-01'", "'1000-01-01'", "'9999-12-31'"]),
    ColumnType('time(0)', ["'08:00:00'", "'00:00:00'", "'23:59:59'"], ["'24:00:00'"]),
    ColumnType('time(6)', ["'08:00:00.654321'", "'00:00:00'", "'23:59:59.999999'"], ["'24:00:00'"]),
]
# It does not compress, so PostgreSQL stores it apart from its row.
LARGE_TEXT = "(select string_agg(md5(n::text), ' ') from generate_series(1, 300) n)"
POSTGRES = [
    *SHARED,
    ColumnType('real', ['0.1', '0', '3.4028235e38'], ["'NaN'", "'-Infinity'"]),
    ColumnType('numeric', ['1.25', '0', '-123456789012345678901234567890.01'], ["'NaN'", '1e-200']),
    ColumnType('money', ["'1.25'", "'-92233720368547758.08'"]),
    ColumnType('text', [*TEXTS, LARGE_TEXT, LARGE_TEXT]),
    ColumnType('bytea', [r"'\x00ff'", "''", f"convert_to({LARGE_TEXT}, 'UTF8')"]),
    ColumnType('timestamp', [*TIMESTAMPS, "'1969-12-31 23:59:59.999999'"], ["'infinity'", "'0044-03-15 12:00 BC'"]),
    ColumnType('timestamp(3)', [*TIMESTAMPS, "'0001-01-01'"], ["'-infinity'", "'294276-01-01'"]),
    ColumnType('timestamptz', [*TIMESTAMPS, "'1800-01-01 00:00+05:30'"], ["'infinity'", "'12345-01-01'"]),
    ColumnType('timetz', ["'12:00:00.000001+00'"]),
    ColumnType('interval', ["'1 day 02:03:04.000005'", "'1 year 2 mons'", "'-1 mons +3 days -00:00:00.5'", "'0'"]),
    ColumnType('uuid', ["'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"]),
    ColumnType('json', ["""'{"a":  [1.50, null]}'""", "'null'"]),
    ColumnType('jsonb', ["""'{"a": 1e30}'""", "'null'", f'to_jsonb({LARGE_TEXT})']),
    ColumnType('xml', ["'<a>ä</a>'"]),
    ColumnType('inet', ["'10.0.0.1/8'", "'::1'"]),
    ColumnType('bit(12)', ["B'000100000011'", "B'000000000000'"]),
    ColumnType('varbit', ["B'0011'", "B''"]),
    ColumnType('point', ["'(1,2.5)'"]),
    ColumnType('box', ["'(1,1),(0,0)'"]),
    ColumnType('tsvector', ["'a:1 fat:2'"]),
    ColumnType('int4range', ["'[1,5)'", "'empty'"]),
    ColumnType('mood', ["'sad'", "'so, so'"]),
    ColumnType('address', ["""'("Main Street",1)'""", "'(,)'"]),
    ColumnType('int[]', ["'{1,2}'", "'{}'"], ["'{{1},{2}}'", "'{1,NULL}'", "'[0:1]={1,2}'"]),
    ColumnType('text[]', ["""'{"a,b","NULL",""}'""", "'{}'"]),
    ColumnType('timestamp[]', ["""'{"2026-01-02 03:04:05.678901"}'"""]),
    ColumnType('interval[]', ["""'{"1 mon"}'"""]),
    ColumnType('box[]', ["'{(1,1),(0,0);(2,2),(0,0)}'"]),
]
POSTGRES_SETUP = "create type mood as enum ('sad', 'so, so'); create type address as (street text, number int)"
MYSQL = [
    *SHARED,
    ColumnType('tinyint', ['2', '-128', '127']),
    ColumnType('tinyint unsigned', ['255', '0']),
    ColumnType('mediumint', ['3', '-8388608']),
    ColumnType('int unsigned', ['4294967295', '0']),
    ColumnType('bigint unsigned', ['9223372036854775807', '0'], ['18446744073709551615']),
    ColumnType('float', ['0.1', '0', '16777215', '3.4e38']),
    ColumnType('mediumtext', [*TEXTS, "repeat('ä', 20000)"]),
    ColumnType('binary(3)', ["x'610062'", "x'000000'"]),
    ColumnType('varbinary(9)', ["x'6162'", "''", "x'00ff00'"]),
    ColumnType('mediumblob', ["x'61'", "''", "repeat(x'00ff', 20000)"]),
    ColumnType('datetime', ["'2026-01-02 03:04:05'", "'1000-01-01'", "'9999-12-31 23:59:59'"]),
    ColumnType('datetime(6)', [*TIMESTAMPS, "'1969-12-31 23:59:59.999999'"]),
    ColumnType('timestamp', ["'2026-01-02 03:04:05'", "'2038-01-18'"]),
    ColumnType('timestamp(6)', TIMESTAMPS),
    ColumnType('time(3)', ["'01:02:03.004'"], ["'-838:59:59'", "'100:00:00'"]),
    ColumnType('year', ['2026', '1901', '2155']),
    ColumnType('bit(1)', ["b'1'", "b'0'"]),
    ColumnType('bit(12)', ["b'000100000011'", "b'0'"]),
    ColumnType('bit(64)', ["b'1'", '18446744073709551615']),
    ColumnType("enum('a', 'ö', '1')", ["'ö'", "'a'", "'1'"]),
    ColumnType("set('x', 'y')", ["'x,y'", "''"]),
    ColumnType('json', ["""'{"a": [1.5, "🐦"]}'""", "'null'"]),
]
