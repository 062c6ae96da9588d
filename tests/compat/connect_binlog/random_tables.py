"""Random tables, changes and DDL for MySQL and MariaDB, and the check of what a connector has made of them. SEED chooses the tables.

Every write gives its rows a new version `v`, and the SQL dumps the table after each statement. Each row image in a record must be in a dump, each
version in a dump must be in a record, and the records replayed by key must equal the last dumps. Writes that are rolled back have version -1.
"""

import base64
import json
import os
import random
import re
import struct

SEED = int(os.environ.get('SEED', '1'))
STEPS = 40
EXACT_FLOAT = '{} * 1e0'
TABLE_CHARSETS = ['utf8mb4', 'latin1', 'latin2', 'utf16']
ALPHABETS = {
    'utf8mb4': 'a\'\\" \n\0ß€😀',
    'utf8mb3': 'aß€',
    'latin1': 'aä€ÿ',
    'ascii': 'ab ',
    'cp1251': 'aЖя',
    'ucs2': 'aЖ€',
    'utf16': 'a😀',
    'utf32': 'a😀',
    'gbk': 'a中文',
    'euckr': 'a한',
    None: 'aäöé',
}


def literal(text):
    return f"_utf8mb4 x'{text.encode().hex()}'"


class Type:
    """`value` makes an SQL literal; `dump` is an expression of the column {}; `fits` compares its text with the value in a record."""

    def __init__(self, sql, value, fits, dump='{}'):
        self.sql, self.value, self.fits, self.dump = sql, value, fits, dump


def integer_type(rng):
    name, size = rng.choice(
        [('tinyint', 1), ('smallint', 2), ('mediumint', 3), ('int', 4), ('integer', 4), ('bigint', 8)]
    )
    suffix = rng.choice(['', '', ' unsigned', ' zerofill'])
    low, high = (0, 2 ** (8 * size) - 1) if suffix else (-(2 ** (8 * size - 1)), 2 ** (8 * size - 1) - 1)
    number = (
        (lambda got: int.from_bytes(base64.b64decode(got), 'big', signed=True))
        if suffix and size == 8
        else (lambda got: got)
    )
    return Type(
        name + suffix,
        lambda: rng.choice([low, high, 0, rng.randint(low, high)]),
        lambda text, got: int(text) == number(got),
    )


def decimal_type(rng):
    precision = rng.randint(1, 65)
    scale = rng.randint(0, min(precision, 30))

    def digits(count):
        return ''.join(rng.choice(rng.choice(['0', '9', '0123456789'])) for _ in range(count))

    return Type(
        f'decimal({precision}, {scale})',
        lambda: f"'{rng.choice(['', '-'])}0{digits(rng.randint(0, precision - scale))}.{digits(scale)}0'",
        lambda text, got: text == got,
    )


def float_type(rng):
    name, form, exponent = rng.choice(
        [('float', 'f', 37), ('double', 'd', 300), ('real', 'd', 300), ('float(30)', 'd', 300), ('float(9, 3)', 'd', 5)]
    )
    return Type(
        name,
        lambda: f'{rng.uniform(-9, 9)}e{rng.randint(-exponent, exponent)}',
        lambda text, got: struct.pack(form, float(text) + 0.0) == struct.pack(form, got + 0.0),
        EXACT_FLOAT,
    )


def bit_type(rng):
    size = rng.choice([1, 2, 8, 9, 33, 64])
    number = int if size == 1 else lambda got: int.from_bytes(base64.b64decode(got), 'little')
    return Type(
        f'bit({size})',
        lambda: f"b'{rng.getrandbits(size):b}'",
        lambda text, got: int(text) == number(got),
        'cast({} as unsigned)',
    )


def time_micros(text):
    hours, minutes, seconds = text.lstrip('-').split(':')
    whole, _, fraction = seconds.partition('.')
    micros = ((int(hours) * 60 + int(minutes)) * 60 + int(whole)) * 10**6 + int(fraction.ljust(6, '0'))
    return -micros if text.startswith('-') else micros


def temporal_type(rng):
    digits = rng.randint(0, 6)

    def day(first, last):
        return (
            f'{rng.choice([first, last, rng.randint(first, last)]):04}-{rng.randint(1, 12):02}-{rng.randint(1, 28):02}'
        )

    def clock(hours):
        fraction = f'.{rng.choice([0, 1, rng.randrange(10**digits)]):0{digits}}' if digits else ''
        return f'{rng.choice([0, rng.randint(0, hours)]):02}:{rng.choice([0, 59]):02}:{rng.choice([0, rng.randint(0, 59)]):02}{fraction}'

    return rng.choice(
        [
            Type('year', lambda: rng.choice([0, 1901, 2155, 2000]), lambda text, got: int(text) == got),
            Type('date', lambda: f"'{day(1, 9999)}'", lambda text, got: int(text) == got, "datediff({}, '1970-01-01')"),
            Type(
                f'time({digits})',
                lambda: f"'{rng.choice(['', '-'])}{clock(837)}'",
                lambda text, got: time_micros(text) == got,
            ),
            Type(
                f'datetime({digits})',
                lambda: f"'{day(1, 9999)} {clock(23)}'",
                lambda text, got: int(text) == got * (1000 if digits <= 3 else 1),
                "timestampdiff(microsecond, '1970-01-01', {})",
            ),
            Type(
                f'timestamp({digits})',
                lambda: f"'{day(1971, 2037)} {clock(23)}'",
                lambda text, got: (text[:10], time_micros(text[11:])) == (got[:10], time_micros(got[11:-1])),
                "convert_tz({}, @@time_zone, '+00:00')",
            ),
        ]
    )


def text_type(rng):
    name, longest = rng.choice(
        [
            ('char(7)', 7),
            ('char(100)', 100),
            ('varchar(20)', 20),
            ('varchar(300)', 300),
            ('tinytext', 60),
            ('text', 400),
            ('mediumtext', 9000),
            ('longtext', 400),
        ]
    )
    charset = rng.choice([*ALPHABETS, None, None])
    clause = rng.choice([f' character set {charset}', f' collate {charset}_bin']) if charset else ''
    return Type(
        name + clause,
        lambda: literal(''.join(rng.choices(ALPHABETS[charset], k=rng.choice([0, 3, 3, longest])))),
        lambda text, got: text == got,
    )


def binary_type(rng):
    name, longest = rng.choice(
        [
            ('binary(6)', 6),
            ('varbinary(300)', 300),
            ('tinyblob', 255),
            ('blob', 300),
            ('longblob', 300),
            ('char(4) charset binary', 4),
        ]
    )
    return Type(
        name,
        lambda: f"x'{bytes(rng.choices([0, 32, 255, 65], k=rng.choice([0, 2, longest]))).hex()}'",
        lambda text, got: text.lower() == got,
        'hex({})',
    )


def label_type(rng):
    is_set = rng.random() < 0.5
    labels = [
        "it's",
        'ä',
        'a b',
        'back\\slash',
        *([] if is_set else ['x,y']),
        *(f'l{i}' for i in range(rng.choice([1, 60 if is_set else 300]))),
    ]
    listed = ', '.join("'" + label.replace('\\', '\\\\').replace("'", "''") + "'" for label in labels)
    return Type(
        f'{"set" if is_set else "enum"}({listed})',
        lambda: literal(','.join(rng.sample(labels, rng.randint(0, 4) if is_set else 1))),
        lambda text, got: text == got,
    )


def json_type(rng):
    def document(depth):
        scalars = [
            None,
            True,
            False,
            -1,
            40000,
            -70000,
            2**31,
            2**63 + 1,
            -(2**63),
            1.5e-7,
            'q"\\\n😀',
            'x' * rng.choice([200] * 9 + [70000]),
        ]
        if depth == 0 or rng.random() < 0.3:
            return rng.choice(scalars)
        values = [document(depth - 1) for _ in range(rng.randint(0, 3))]
        return values if rng.random() < 0.5 else {f'k{i}ä': value for i, value in enumerate(values)}

    return Type('json', lambda: literal(json.dumps(document(2))), lambda text, got: json.loads(text) == json.loads(got))


def uuid_type(rng):
    return Type(
        'uuid',
        lambda: f"'{rng.getrandbits(48):012x}{rng.choice('147')}0008{rng.choice([0, rng.getrandbits(60)]):015x}'",
        lambda text, got: text == got,
    )


def inet_type(rng):
    def six():
        return ':'.join(rng.choice(['0', '0', '0', 'ffff', f'{rng.getrandbits(16):x}']) for _ in range(8))

    return rng.choice(
        [
            Type(
                'inet4',
                lambda: f"'{rng.choice([0, 255])}.{rng.randrange(256)}.0.{rng.choice([0, 7])}'",
                lambda text, got: text == got,
            ),
            Type(
                'inet6',
                lambda: f"'{rng.choice([six(), six(), six(), '::', '::1', '::1.2.3.4', '::ffff:1.2.3.0'])}'",
                lambda text, got: text == got,
            ),
        ]
    )


def compressed_type(rng):
    return Type(
        f'{rng.choice(["varchar(300)", "text"])} compressed',
        lambda: literal('aä' * rng.choice([0, 1, 150])),
        lambda text, got: text == got,
    )


TYPES = [
    integer_type,
    decimal_type,
    float_type,
    bit_type,
    temporal_type,
    temporal_type,
    text_type,
    text_type,
    binary_type,
    label_type,
    json_type,
]
COUNTER = Type('int', None, lambda text, got: int(text) == got)


def quoted(name):
    return '`' + name.replace('`', '``') + '`'


class Script:
    def __init__(self, flavor, seed, round_count):
        self.rng = random.Random(seed)
        self.is_mariadb = flavor == 'mariadb'
        self.tables = {}  # name: {column: Type}, in no particular order
        self.dumps = []  # (round, table, columns)
        self.counter = 0
        self.rounds = []
        for _ in range(round_count):
            self.write_round()
        self.add('insert into t_done values (1)')

    def write_round(self):
        self.rounds.append([])
        if not self.tables:
            self.add('create database prop character set latin1; create table prop.t_done (id int primary key)')
        self.add(f"use prop; set time_zone = '{self.rng.choice(['+00:00', '-07:30'])}'")
        is_compressed = self.rng.choice(['ON', 'OFF'])
        self.add(
            f'set global log_bin_compress = {is_compressed}'
            if self.is_mariadb
            else f'set binlog_transaction_compression = {is_compressed}'
        )
        if self.is_mariadb:
            self.add(
                f'create sequence t_numbers{len(self.rounds)} nocache; do nextval(t_numbers1), nextval(t_numbers{len(self.rounds)})'
            )
        self.create_table()
        for _ in range(STEPS):
            table = self.rng.choice(sorted(self.tables))
            self.rng.choices([self.write_rows, self.transaction, self.alter, self.replace_table], [8, 2, 4, 1])[0](
                table
            )
        self.add('flush binary logs')
        for table in self.tables:
            self.dump(table)

    def add(self, sql):
        self.rounds[-1].append(sql + ';')

    def next(self):
        self.counter += 1
        return self.counter

    def new_column(self):
        name = self.rng.choice(['c{}', 'C {}', '{}st', 'ü`{}', 'first{}']).format(self.next())
        return name, self.rng.choice(TYPES + [uuid_type, inet_type, compressed_type] * self.is_mariadb)(self.rng)

    def dump(self, table):
        columns = {'id': COUNTER, 'v': COUNTER, **self.tables[table]}
        # MySQL drops the last digits of a long double when it converts it to a string.
        cells = ', '.join(
            (kind.dump if kind.dump == EXACT_FLOAT else f'hex(convert({kind.dump} using utf8mb4))').format(quoted(name))
            for name, kind in columns.items()
        )
        self.add(f'select {len(self.dumps)}, {cells} from {table}')
        self.dumps.append((len(self.rounds) - 1, table, columns))

    def create_table(self):
        table = f't{self.next()}'
        self.tables[table] = dict(self.new_column() for _ in range(self.rng.randint(4, 10)))
        columns = ['id int primary key', 'v int not null'] + [
            f'{quoted(name)} {kind.sql} null' for name, kind in self.tables[table].items()
        ]
        self.rng.shuffle(columns)
        options = self.rng.choice(['', f'charset {self.rng.choice(TABLE_CHARSETS)}'])
        self.add(f'create table {table} ({", ".join(columns)}) {options}')
        self.write_rows(table, 'insert')

    def write_rows(self, table, kind=None):
        rng, columns = self.rng, self.tables[table]
        kind = kind or rng.choice(['insert', 'insert', 'update', 'update', 'move', 'delete'])
        some = f'where id % 3 = {rng.randrange(3)}'

        def value(column):
            return 'null' if rng.random() < 0.15 else str(columns[column].value())

        if kind == 'insert':
            rows = [
                ', '.join([str(rng.randrange(12)), str(self.next()), *map(value, columns)])
                for _ in range(rng.randint(1, 4))
            ]
            self.add(
                f'replace into {table} ({", ".join(map(quoted, ["id", "v", *columns]))}) values ({"), (".join(rows)})'
            )
        elif kind == 'update':
            column = rng.choice(sorted(columns))
            self.add(f'update {table} set v = {self.next()}, {quoted(column)} = {value(column)} {some}')
        elif kind == 'move':
            self.add(f'update {table} set v = {self.next()}, id = {100 + self.next()} order by id limit 1')
        else:
            self.add(f'delete from {table} {some}')
        self.dump(table)

    def transaction(self, table):
        """A temporary table makes MariaDB log what it rolls back. Both servers log an XA transaction when it is prepared."""
        xid = f"'x{self.next()}'"
        undone = f'update {table} set v = -1; create temporary table scratch (n int); drop temporary table scratch'
        self.add(
            self.rng.choice(
                [
                    f'begin; {undone}; rollback',
                    f'xa start {xid}; update {table} set v = -1; xa end {xid}; xa prepare {xid}; xa rollback {xid}',
                ]
            )
        )
        is_xa = self.rng.random() < 0.3
        self.add(f'xa start {xid}' if is_xa else 'begin')
        for _ in range(4):
            self.write_rows(self.rng.choice([table, *self.tables]))
        self.add(
            f'savepoint p; delete from {table}; rollback to p' if is_xa else f'savepoint p; {undone}; rollback to p'
        )
        self.add(f'xa end {xid}; xa prepare {xid}; xa commit {xid}' if is_xa else 'commit')

    def alter(self, table):
        rng, columns = self.rng, self.tables[table]
        one, other = rng.sample(sorted(columns), 2)
        name, kind = self.new_column()
        place = rng.choice(['', ' first', ' after v', f' after {quoted(other)}'])
        choice = rng.choice(['add', 'replace', 'rename', 'swap', 'retype', 'charset'] + ['drop'] * (len(columns) > 4))
        if choice == 'retype' and not {'uuid', 'inet4', 'inet6'} & {kind.sql, columns[one].sql}:
            self.add(f'update {table} set v = {self.next()}, {quoted(one)} = null')
            self.dump(table)
            change, columns[one] = f'modify {quoted(one)} {kind.sql} null{place}', kind
        elif choice == 'rename':
            change, columns[name] = f'rename column {quoted(one)} to {quoted(name)}', columns.pop(one)
        elif choice == 'swap':
            change = f'rename column {quoted(one)} to {quoted(other)}, rename column {quoted(other)} to {quoted(one)}'
            columns[one], columns[other] = columns[other], columns[one]
        elif choice == 'drop':
            change, _ = f'drop column {quoted(one)}', columns.pop(one)
        else:
            change, columns[name] = f"add {quoted(name)} {kind.sql} null comment 'not null, first'{place}", kind
            if choice == 'replace':
                change, _ = f'{change}, drop {quoted(one)}', columns.pop(one)
            if choice == 'charset':
                change += f', default charset {rng.choice(TABLE_CHARSETS)}'
        self.add(
            f'alter /* generated */ table {rng.choice(["", "prop."])}{table} {change}, algorithm = {rng.choice(["default", "copy"])}'
        )
        self.dump(table)

    def replace_table(self, table):
        """As online schema change tools do it, with a copy that is not captured."""
        name, kind = self.new_column()
        self.add(
            f'create table ghost like {table}; insert into ghost select * from {table}; alter table ghost add {quoted(name)} {kind.sql} null first'
        )
        self.add(f'rename table {table} to old, ghost to {table}; drop table old')
        self.tables[table][name] = kind
        self.dump(table)


def difference(columns, texts, image):
    if set(image) != set(columns):
        return f'has the columns {sorted(image)} instead of {sorted(columns)}'
    for (name, kind), text in zip(columns.items(), texts):
        got = image[name]
        try:
            is_same = text is got if text is None or got is None else kind.fits(text, got)
        except TypeError, ValueError:
            is_same = False
        if not is_same:
            return f'has {str(got)[:200]!r} instead of {str(text)[:200]!r} in {name} {kind.sql[:80]}'
    return None


class RandomTables:
    """Runs the rounds of a script in the database `prop`, and keeps their dumps."""

    # All generated tables go to the topic of the table `prop.all`.
    SETTINGS = {
        'table.include.list': 'prop[.]t.*',
        'max.batch.size': 7,
        'unlogged.changes.handling.mode': 'ignore',  # for replace_table()
        'decimal.handling.mode': 'string',
        'binary.handling.mode': 'hex',
        'bigint.unsigned.handling.mode': 'precise',
        'transforms': 'one',
        'transforms.one.type': 'org.apache.kafka.connect.transforms.RegexRouter',
        'transforms.one.regex': '(.*)[.]t[0-9]+',
        'transforms.one.replacement': '$1.all',
    }

    def __init__(self, flavor, rounds=6):
        self._script = Script(flavor, SEED, rounds)
        self._last_dump = {table: index for index, (_, table, _) in enumerate(self._script.dumps)}
        self._forms = {}  # (table, id, v): the columns and texts that the row had
        self._streamed = set()  # the (table, id, v) that exist after round 0
        self._final = {}  # (table, id): v

    def run_round(self, number, server):
        """Round 0 comes before the snapshot, and the last round ends with a row in `t_done`."""
        for index, *cells in server.run('\n'.join(self._script.rounds[number]), as_text=True):
            _, table, columns = self._script.dumps[int(index)]
            texts = [
                cell if cell is None or kind.dump == EXACT_FLOAT else bytes.fromhex(cell).decode()
                for kind, cell in zip(columns.values(), cells)
            ]
            row = (table, int(texts[0]), int(texts[1]))
            self._forms.setdefault(row, []).append((columns, texts))
            if number > 0:
                self._streamed.add(row)
            if self._last_dump[table] == int(index):
                self._final[row[:2]] = row[2]

    def assert_captured_by(self, connector, *, every_change=True):
        replayed, sent = {}, set()
        for record in connector.topic('prop.all').records():
            if not record.value:
                continue
            change, key = json.loads(record.value), json.loads(record.key)['id']
            table, after = change['source']['table'], change['after']
            for image in filter(None, [change['before'], after]):
                self._assert_existed(image, change['source'])
            replayed.pop((table, key), None)
            if after:
                replayed[table, key] = after['v']
                sent.add((table, after['id'], after['v']))
        if every_change:
            assert self._streamed <= sent, (
                f'{connector.name} lacks the rows (table, id, v) {sorted(self._streamed - sent)[:10]}'
            )
        assert self._final and replayed == self._final, (
            f'{connector.name} differs in {sorted(replayed.items() ^ self._final.items())[:10]}'
        )

    def _assert_existed(self, image, source):
        row = '{name}: row {id} of {table} at {file}:{pos}'.format(id=image['id'], **source)
        assert image['v'] >= 0, f'{row} was rolled back'
        # REPLACE may overwrite a row of the same statement, which no dump has then.
        problems = [
            difference(*form, image) for form in self._forms.get((source['table'], image['id'], image['v']), [])
        ]
        assert not problems or None in problems, f'{row} {problems[0]}'


def tables_corrected_by_catalog(worker):
    """The tables for which the DDL parser's result differed from the server's definition."""
    return re.findall(r"Using the server's definition of (\w+\.\w+)", worker.log)
