"""How each database declares, writes and shows the values of the property test.

Values are independent of the database: a timestamp is milliseconds since 1970, a time milliseconds since midnight in UTC,
and a date days since 1970. Columns without a time zone show them in the zone of their connector.
"""

import contextlib
import dataclasses
import datetime
import decimal
import sqlite3
import zoneinfo

from fixtures.sql_server import SqlError

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
MS = datetime.timedelta(milliseconds=1)
DAY_MS = 86_400_000


@dataclasses.dataclass
class Column:
    name: str
    kind: str  # a key of Database.TYPES
    size: int = 0  # of a varchar, or the precision of a decimal
    scale: int = 0
    nullable: bool = True


class Database:
    TYPES = {
        'smallint': 'smallint',
        'int': 'int',
        'bigint': 'bigint',
        'decimal': 'decimal({size},{scale})',
        'numeric': 'numeric',
        'double': 'double precision',
        'boolean': 'boolean',
        'varchar': 'varchar({size})',
        'text': 'text',
        'bytes': 'blob',
        'date': 'date',
        'time': 'time(3)',
        'timestamp': 'timestamp(3)',
        'instant': 'timestamp(3)',
    }
    OPTIONS = ''
    SETTINGS = {}

    def __init__(self, zone, server=None):
        self.server = server
        self.zone = zoneinfo.ZoneInfo(zone)

    def quoted(self, name):
        return '"' + name.replace('"', '""') + '"'

    def definition(self, column):
        return f'{self.quoted(column.name)} {self.TYPES[column.kind].format(**vars(column))} {"null" if column.nullable else "not null"}'

    def literal(self, kind, value):
        if value is None:
            return 'null'
        if kind in ('varchar', 'text'):
            return self.text_literal(value.encode().hex())
        if kind == 'bytes':
            return self.bytes_literal(value.hex())
        if kind == 'boolean':
            return 'true' if value else 'false'
        if kind in ('date', 'time', 'timestamp', 'instant'):
            return self.time_literal(kind, value)
        return (
            format(value, 'f')
            if isinstance(value, decimal.Decimal)
            else f'{value:.16e}'
            if kind == 'double'
            else str(value)
        )

    def bytes_literal(self, digits):
        return f"x'{digits}'"

    def time_literal(self, kind, value):
        if kind == 'date':
            return f"'{(EPOCH + value * DAY_MS * MS).date()}'"
        local = (EPOCH + value * MS).astimezone(self.zone).replace(tzinfo=None)
        return f"'{local.time() if kind == 'time' else local}'"

    def parse(self, kind, text):
        if kind in ('varchar', 'text', 'bytes'):
            return bytes.fromhex(text)
        if kind == 'date':
            return (datetime.date.fromisoformat(text) - EPOCH.date()).days
        if kind in ('time', 'timestamp', 'instant'):
            shown = datetime.datetime.fromisoformat('1970-01-01 ' + text if kind == 'time' else text)
            ms = ((shown if shown.tzinfo else shown.replace(tzinfo=self.zone)) - EPOCH) / MS
            return ms % DAY_MS if kind == 'time' else ms
        return float(text) if kind == 'double' else decimal.Decimal({'t': 1, 'f': 0}.get(text, text))

    def rows(self, table, columns):
        found = self.run(f'select {", ".join(map(self.shown, columns))} from {self.quoted(table)};')
        return [
            tuple(None if text is None else self.parse(column.kind, text) for column, text in zip(columns, row))
            for row in found
        ]

    def run(self, sql):
        return self.server.run(sql, as_text=True)


class Postgres(Database):
    TYPES = Database.TYPES | {'bytes': 'bytea', 'instant': 'timestamptz(3)'}

    def __init__(self, zone, server):
        super().__init__(zone, server)
        self.url = f'jdbc:postgresql://127.0.0.1:{server.port}/shop'

    def text_literal(self, digits):
        return f"convert_from('\\x{digits}', 'UTF8')"

    def bytes_literal(self, digits):
        return f"'\\x{digits}'"

    def time_literal(self, kind, value):
        return f"'{EPOCH + value * MS}'" if kind == 'instant' else super().time_literal(kind, value)

    def shown(self, column):
        name = self.quoted(column.name)
        if column.kind in ('varchar', 'text'):
            return f"encode(convert_to({name}, 'UTF8'), 'hex')"
        return f"encode({name}, 'hex')" if column.kind == 'bytes' else name

    def alter(self, column):
        name = self.quoted(column.name)
        return f'alter {name} type {self.TYPES[column.kind].format(**vars(column))}, alter {name} drop not null'


class OdbcPostgres(Postgres):
    SETTINGS = {'dialect.name': 'PostgreSqlDatabaseDialect'}

    def __init__(self, zone, server):
        super().__init__(zone, server)
        self.url = 'jdbc:odbc:shop'


class MariaDb(Database):
    TYPES = Database.TYPES | {'timestamp': 'datetime(3)'}
    OPTIONS = 'collate utf8mb4_nopad_bin'

    def __init__(self, zone, server):
        super().__init__(zone, server)
        self.url = f'jdbc:mariadb://127.0.0.1:{server.port}/shop?timezone=UTC'

    def quoted(self, name):
        return '`' + name.replace('`', '``') + '`'

    def text_literal(self, digits):
        return f"_utf8mb4 x'{digits}'"

    def shown(self, column):
        return ('hex({})' if column.kind in ('varchar', 'text', 'bytes') else '{}').format(self.quoted(column.name))

    def alter(self, column):
        return 'modify ' + self.definition(column)


class MySql(MariaDb):
    OPTIONS = 'collate utf8mb4_0900_bin'

    def __init__(self, zone, server):
        super().__init__(zone, server)
        self.url = (
            f'jdbc:mysql://127.0.0.1:{server.port}/shop?connectionTimeZone=UTC&forceConnectionTimeZoneToSession=true'
        )


class Sqlite(Database):
    """Times are milliseconds since 1970, whatever the zone."""

    def __init__(self, zone, path):
        super().__init__(zone)
        self.url = f'jdbc:sqlite:{path}'
        self.path = path
        self.run('pragma journal_mode = wal;')

    def text_literal(self, digits):
        return f"cast(x'{digits}' as text)"

    def time_literal(self, kind, value):
        return str(value * DAY_MS if kind == 'date' else value)

    def parse(self, kind, value):
        if kind in ('varchar', 'text'):
            return value.encode()
        if kind in ('decimal', 'numeric'):
            return decimal.Decimal(str(value))
        return value / DAY_MS if kind == 'date' else value

    @contextlib.contextmanager
    def connection(self):
        try:
            with contextlib.closing(sqlite3.connect(self.path, timeout=30)) as connection:
                yield connection
        except sqlite3.Error as error:
            raise SqlError(str(error)) from error

    def run(self, sql):
        with self.connection() as connection:
            connection.executescript(sql)

    def rows(self, table, columns):
        with self.connection() as connection:
            # Qualified, because SQLite reads an unknown name in quotes as a string.
            found = connection.execute(
                f'select {", ".join("t." + self.quoted(column.name) for column in columns)} from {self.quoted(table)} t'
            )
            return [
                tuple(None if value is None else self.parse(column.kind, value) for column, value in zip(columns, row))
                for row in found
            ]
