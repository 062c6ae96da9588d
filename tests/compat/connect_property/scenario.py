"""One scenario for each seed: a table, a source, a sink, and rounds of changes after which both ends are compared.

The source follows the table in one of three ways:
  state  rows are updated in place, and polled by a version or a timestamp
  log    every change is a new row, so that the sink sees each one; a unique column makes their order matter
  cdc    Debezium's PostgreSQL connector, which also sees deletes; to Confluent's sink, or to Debezium's
"""

import collections
import dataclasses
import decimal
import random

from fixtures import eventually
from fixtures.debezium import required_settings
from fixtures.sql_server import SqlError

from .databases import DAY_MS, EPOCH, MS, Column, MariaDb, MySql, OdbcPostgres, Postgres, Sqlite

DIALECTS = {'postgres': Postgres, 'cdc': Postgres, 'odbc': OdbcPostgres, 'mariadb': MariaDb, 'mysql': MySql}
PAIRS = [
    (source, sink) for source in ('postgres', 'mariadb', 'sqlite', 'cdc') for sink in ('postgres', 'mariadb', 'sqlite')
]
PAIRS += [
    ('cdc', 'debezium-postgres'),
    ('cdc', 'debezium-mariadb'),
    ('odbc', 'odbc'),
    ('odbc', 'postgres'),
    ('cdc', 'odbc'),
]
PAIRS += [(source, 'mysql') for source in ('mysql', 'postgres', 'mariadb', 'sqlite', 'cdc')] + [
    ('cdc', 'debezium-mysql')
]
PAIRS += [('mysql', sink) for sink in ('postgres', 'mariadb', 'sqlite')]
ZONES = ['UTC', 'Europe/Berlin', 'America/St_Johns', 'Asia/Kathmandu', 'Pacific/Auckland']
NAMES = [
    'plain',
    'Mixed Case',
    'select',
    'größe',
    "it's",
    'a "b"',
    'back`tick',
    '100%',
    'a\\b',
    '$1',
    '?',
    '名前',
    '-- x',
]
TEXTS = ['', ' ', 'NULL', '\\', '\\x00', '"', "'", '{a,b}', 'ä', '🐦', '\n', '\t', '007', '1e3', 'x']
ROUNDS = 4


class Scenario:
    def __init__(self, seed, pair, worker, get_server):
        """get_server() returns the server for 'postgres', 'mariadb' or 'mysql'."""
        self.seed, self.worker, self.get_server = seed, worker, get_server
        self.random = draw = random.Random(seed)
        source, sink = self.pair = pair
        self.way = 'cdc' if source == 'cdc' else draw.choice(['state', 'log'])
        self.source = self.database(source, 'UTC' if source == 'cdc' else draw.choice(ZONES), 'source')
        self.has_debezium_sink = sink.startswith('debezium-')
        self.sink = self.database(
            sink.removeprefix('debezium-'), 'UTC' if self.has_debezium_sink else draw.choice(ZONES), 'sink'
        )
        self.table = f'{draw.choice(NAMES)} {seed}'
        self.copy = f'{draw.choice(NAMES)} {seed} copy'
        self.creates_table = draw.random() < 0.35
        self.names = 0
        self.keys = [
            Column(self.new_name(), kind, 20, nullable=False)
            for kind in draw.choice([['int'], ['varchar'], ['bigint', 'varchar']])
        ]
        self.cursors = [
            Column('version', 'bigint', nullable=False),
            Column('changed', draw.choice(self.timestamp_kinds()), nullable=False),
        ]
        self.unique = [] if self.way == 'state' or self.creates_table else [Column(self.new_name(), 'int')]
        self.others = [self.new_column(draw.random() < 0.7) for _ in range(draw.randint(3, 9))]
        self.badges = {}  # the value of the unique column, by the keys of the rows that exist
        self.version = 0

    def database(self, kind, zone, side):
        if kind == 'sqlite':
            return Sqlite(zone, f'{self.worker.directory}/{side}{self.seed}.db')
        return DIALECTS[kind](zone, self.get_server('postgres' if kind in ('cdc', 'odbc') else kind))

    @property
    def columns(self):
        return self.keys + self.cursors + self.unique + self.others

    def timestamp_kinds(self):
        return (
            ['timestamp', 'instant'] if self.way != 'cdc' or self.has_debezium_sink else ['timestamp']
        )  # Debezium writes an instant as a string

    def new_name(self):
        self.names += 1
        return f'{self.random.choice(NAMES)}{self.names}'

    def new_column(self, nullable):
        kinds = [
            'smallint',
            'int',
            'bigint',
            'decimal',
            'double',
            'boolean',
            'varchar',
            'text',
            'bytes',
            'date',
            'time',
        ] + self.timestamp_kinds()
        if (self.way != 'cdc' and not {'mariadb', 'mysql'} & set(self.pair)) or 'debezium-postgres' in self.pair:
            kinds.append('numeric')
        size = self.random.randint(2, 14 if 'sqlite' in self.pair else 38)  # SQLite keeps a decimal as a double
        return Column(self.new_name(), self.random.choice(kinds), size, self.random.randint(0, min(size, 30)), nullable)

    def value(self, column):
        draw = self.random
        if column.nullable and draw.random() < 0.2:
            return None

        def between(low, high):
            return draw.choice([low, high, draw.randint(low, high), draw.randint(low, high)])

        if bits := {'smallint': 15, 'int': 31, 'bigint': 63}.get(column.kind):
            return between(-(2**bits), 2**bits - 1)
        if column.kind in ('decimal', 'numeric'):
            scale = column.scale if column.kind == 'decimal' else draw.randint(0, 6)
            return decimal.Decimal(f'{between(1 - 10**column.size, 10**column.size - 1)}e-{scale}')
        if column.kind in ('varchar', 'text'):
            return ''.join(draw.choices(TEXTS, k=draw.choice([1, 3, 200])))[
                : column.size if column.kind == 'varchar' else None
            ]
        if column.kind in ('timestamp', 'instant'):
            # From 1972 to 2037. A local time that occurs twice cannot name an instant.
            while not self.is_unambiguous(ms := draw.randint(64_000_000_000, 2_100_000_000_000)):
                pass
            return ms
        return {
            'double': lambda: draw.choice([0.0, 0.1, 3.0, -1e300, 1e-300, draw.uniform(-1e9, 1e9)]),
            'boolean': lambda: draw.random() < 0.5,
            'bytes': lambda: draw.randbytes(draw.choice([0, 1, 40])),
            'date': lambda: between(-719_162, 2_932_896),
            'time': lambda: between(0, DAY_MS - 1),
        }[column.kind]()

    def is_unambiguous(self, ms):
        times = [(EPOCH + ms * MS).astimezone(side.zone) for side in (self.source, self.sink)]
        return all(local.replace(fold=0).utcoffset() == local.replace(fold=1).utcoffset() for local in times)

    def create(self, database, table, columns, constraints):
        names = [
            f'{kind} ({", ".join(database.quoted(column.name) for column in group)})'
            for kind, group in constraints
            if group
        ]
        database.run(
            f'create table {database.quoted(table)} ({", ".join([*map(database.definition, columns), *names])}) {database.OPTIONS};'
        )

    def start(self):
        constraints = [('primary key', self.keys), ('unique', self.unique)]
        self.create(self.source, self.table, self.columns, [] if self.way == 'log' else constraints)
        if not self.creates_table:
            roomy = [
                dataclasses.replace(column, nullable=True, size=column.size + 10 * (column.kind == 'varchar'))
                for column in self.others
            ]
            self.create(self.sink, self.copy, self.keys + self.cursors + self.unique + roomy, constraints)
        self.change()
        topic = f'topic{self.seed}'
        route = {
            'transforms': 'route',
            'transforms.route.type': 'org.apache.kafka.connect.transforms.RegexRouter',
            'transforms.route.regex': '.*',
            'transforms.route.replacement': topic,
        }
        self.reader = self.worker.create(
            f'source{self.seed}', route | (self.cdc_settings() if self.way == 'cdc' else self.polling_settings())
        )
        self.writer = self.worker.create(
            f'sink{self.seed}',
            self.sink_settings()
            | {
                'topics': topic,
                'table.name.format': self.copy,
                'insert.mode': 'upsert',
                'delete.enabled': self.way == 'cdc',
                'batch.size': self.random.choice([1, 7, 3000]),
                'consumer.override.metadata.max.age.ms': 500,
            },
        )

    def sink_settings(self):
        if self.has_debezium_sink:
            return {
                'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
                'connection.url': self.sink.url,
                'connection.username': 'dohle',
                'connection.password': 'secret',
                'primary.key.mode': 'record_key',
                'schema.evolution': 'basic',
                'quote.identifiers': True,
            }
        return self.connection(self.sink) | {
            'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
            'pk.mode': 'record_key' if self.way == 'cdc' else 'record_value',
            'pk.fields': ','.join(column.name for column in self.keys),
            'auto.create': self.creates_table,
            'auto.evolve': True,
        }

    def connection(self, database):
        return {
            'connection.url': database.url,
            'connection.user': 'dohle',
            'connection.password': 'secret',
            'db.timezone': database.zone.key,
        } | database.SETTINGS

    def polling_settings(self):
        modes = ['incrementing', 'timestamp+incrementing'] + ['timestamp'] * (self.way == 'state')
        return self.connection(self.source) | {
            'connector.class': 'JdbcSourceConnector',
            'table.whitelist': self.table,
            'mode': self.random.choice(modes),
            'incrementing.column.name': 'version',
            'timestamp.column.name': 'changed',
            'transaction.wait.mode': 'all',
            'poll.interval.ms': 100,
            'batch.max.rows': self.random.choice([1, 3, 1000]),
        }

    def cdc_settings(self):
        return {
            **required_settings(self.worker, self.source.server),
            'plugin.name': 'pgoutput',
            'slot.name': f'slot{self.seed}',
            'slot.drop.on.stop': True,
            'publication.name': f'tables{self.seed}',
            'publication.autocreate.mode': 'filtered',
            'table.include.list': f'.* {self.seed}',
        } | (
            {}
            if self.has_debezium_sink
            else {
                'time.precision.mode': 'connect',
                'transforms': 'route,row',
                'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
                'transforms.row.delete.tombstone.handling.mode': 'delete-to-tombstone',
            }
        )

    def change(self):
        """One transaction, on so few keys and unique values that both are reused."""
        database, draw = self.source, self.random
        table = database.quoted(self.table)
        statements = []
        self.version = (self.version // 3 + 1) * 3  # three versions share a timestamp, but never across transactions
        for _ in range(draw.randint(5, 40)):
            self.version += 1
            key = tuple(
                draw.choice(['a', 'A', 'ä', '', '1', '01']) if column.kind == 'varchar' else draw.randint(-1, 4)
                for column in self.keys
            )
            where = ' and '.join(
                f'{database.quoted(column.name)} = {database.literal(column.kind, part)}'
                for column, part in zip(self.keys, key)
            )
            exists = key in self.badges
            if exists and self.way == 'cdc' and statements and draw.random() < 0.25:
                statements.append(f'delete from {table} where {where};')
                del self.badges[key]
                continue
            self.badges[key] = draw.choice([None] + [badge for badge in range(5) if badge not in self.badges.values()])
            values = (
                [*key, self.version, 1_600_000_000_000 + self.version // 3 * 500]
                + [self.badges[key]] * len(self.unique)
                + list(map(self.value, self.others))
            )
            row = {
                database.quoted(column.name): database.literal(column.kind, value)
                for column, value in zip(self.columns, values)
            }
            if exists and self.way != 'log':
                statements.append(
                    f'update {table} set {", ".join(f"{name} = {value}" for name, value in row.items())} where {where};'
                )
            else:
                statements.append(f'insert into {table} ({", ".join(row)}) values ({", ".join(row.values())});')
        database.run('\n'.join(['begin;', *statements, 'commit;']))

    def alter(self):
        database, column = self.source, self.random.choice(self.others)
        step = self.random.choice(['add', 'add', 'drop', 'relax'])
        if step == 'drop' and len(self.others) > 1 and (column.nullable or not self.creates_table):
            self.others.remove(column)
            clause = f'drop column {database.quoted(column.name)}'
        elif step == 'relax' and not self.creates_table and not isinstance(database, Sqlite):
            column.nullable = True
            column.size += column.kind == 'varchar'
            clause = database.alter(column)
        else:
            self.others.append(self.new_column(True))
            clause = f'add column {database.definition(self.others[-1])}'
        database.run(f'alter table {database.quoted(self.table)} {clause};')

    def difference(self, expected):
        for connector in self.reader, self.writer:
            summary = connector.summary()
            assert summary['state'] != 'FAILED', summary
        try:
            found = collections.Counter(self.sink.rows(self.copy, self.columns))
        except SqlError as error:  # the sink has not created the table or a column yet
            return str(error)
        return (
            ''
            if found == expected
            else f'columns {self.columns}\nmissing {list(expected - found)[:2]}\nunexpected {list(found - expected)[:2]}'
        )

    def compare(self):
        keys = len(self.keys)
        latest = {
            row[:keys]: row for row in sorted(self.source.rows(self.table, self.columns), key=lambda row: row[keys])
        }
        assert len(latest) == len(self.badges), 'the source table lacks rows'
        eventually(lambda: self.difference(collections.Counter(latest.values())), lambda difference: not difference)

    def run(self):
        self.start()
        self.compare()
        for _ in range(ROUNDS):
            # A restart may repeat records, which a unique column would reject.
            if not self.unique and self.way != 'cdc' and self.random.random() < 0.2:
                self.reader.request('POST', 'restart?includeTasks=true')
            self.alter()
            self.change()
            self.compare()
        for connector in self.reader, self.writer:
            eventually(connector.summary, lambda summary: summary.get('health') == 'HEALTHY' and not summary.get('lag'))
            connector.delete()
