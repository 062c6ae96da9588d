"""A built-in connector with its source. Each has write(), source() and copy() for unique values, and a method for each event."""

import json
import shutil
import time

from fixtures import eventually
from fixtures.connect import Connector
from fixtures.debezium import WITHOUT_SCHEMAS, required_settings
from fixtures.java_plugins import java_worker_settings

CREATE_ITEMS = 'create table items (id int primary key, v varchar(40), at timestamp(3) null)'


def let_seconds_pass(count):
    """Binlog files, MySQL's tables and S3's objects have creation times in whole seconds."""
    until = int(time.time()) + count
    eventually(lambda: time.time() > until)


class Pipeline:
    def __init__(self, fixture, worker, kind):
        self.fixture, self.kind, self.broker = fixture, kind, worker.broker
        self.topics, self.file = fixture('topics'), worker.directory / 'lines'
        self.connector = Connector(worker, 'copy')

    def prepare(self, event):
        """Runs before the connector starts."""

    def back_up(self):
        """Precedes rewound()."""

    def expired(self):
        """Unlike the other events, follows the last write."""

    def remedy(self):
        self.connector.request('DELETE', 'offsets')


class FileSource(Pipeline):
    def settings(self):
        return {
            'connector.class': 'FileStreamSource',
            'file': str(self.file),
            'topic': 'out',
            'value.converter': 'StringConverter',
        }

    def write(self, values):
        with self.file.open('a') as file:
            file.writelines(f'{value}\n' for value in values)

    def source(self):
        return set(self.file.read_text().split())

    def copy(self):
        return set(self.topics['out'].values())

    def replaced(self):
        self.file.unlink()

    def back_up(self):
        self.backup = self.file.read_text()

    def rewound(self):
        self.file.write_text(self.backup)

    def renamed(self):
        self.file = self.file.rename(f'{self.file}.1')

    def maintained(self):
        shutil.move(shutil.copy(self.file, f'{self.file}.new'), self.file)


class DatabaseSource(Pipeline):
    table = 'items'

    def prepare(self, event):
        self.is_postgres = self.kind == 'postgres'
        if event in ('rewound', 'failed_over', 'moved', 'recovered'):
            self.server = self.new_server()
        else:
            self.server = self.fixture('postgres') if self.is_postgres else self.fixture('shared_mysql')(self.kind)
        self.server.run(CREATE_ITEMS)

    def new_server(self):
        return self.fixture('start_postgres')() if self.is_postgres else self.fixture('start_mysql')(self.kind)

    def write(self, values):
        first = self.server.value(f'select coalesce(max(id), 0) + 1 from {self.table}')
        self.server.run(
            ';\n'.join(
                f"insert into {self.table} values ({n}, '{value}', '2020-01-01 00:{n // 60:02}:{n % 60:02}.5')"
                for n, value in enumerate(values, first)
            )
        )

    def source(self):
        return set(self.server.column(f'select trim(v) from {self.table}'))

    def renamed(self):
        self.server.run('alter table items rename to things')
        self.table = 'things'

    def back_up(self):
        self.server.stop()
        shutil.copytree(self.server.data, f'{self.server.data}.old')
        self.server.start()

    def rewound(self, promote=False):
        """The server's files are restored. A promotion gives it a new timeline, or a new server id."""
        data, owner = self.server.data, self.server.data.stat().st_uid
        self.server.kill()
        shutil.rmtree(data)
        shutil.move(f'{data}.old', data)
        if promote and self.is_postgres:
            (data / 'recovery.signal').touch()
            self.server.settings |= {'restore_command': 'false', 'hot_standby': 'off'}
        elif promote:
            (data / 'auto.cnf').unlink(missing_ok=True)
            self.server.options.append('--server-id=2')
        for path in data, *data.rglob('*'):
            shutil.chown(path, owner)
        let_seconds_pass(1)
        self.server.start()

    def recovered(self):
        self.rewound(promote=True)

    def failed_over(self):
        """To a copy that has everything, including the replication slot."""
        self.server.stop()
        shutil.copytree(self.server.data, f'{self.server.data}.old')
        self.rewound(promote=True)

    def moved(self):
        """The connector's settings name an unrelated server."""
        let_seconds_pass(1)
        self.server = self.new_server()
        self.server.run(CREATE_ITEMS)
        if self.is_postgres:
            self.server.run("select pg_create_logical_replication_slot('cdc', 'pgoutput')")
        self.connector.configure(self.settings())


class JdbcSource(DatabaseSource):
    def settings(self):
        return (
            self.server.jdbc()
            | WITHOUT_SCHEMAS
            | {
                'connector.class': 'JdbcSourceConnector',
                'mode': 'incrementing',
                'incrementing.column.name': 'id',
                'table.whitelist': 'items',
                'poll.interval.ms': 200,
            }
        )

    def copy(self):
        return {json.loads(value)['v'].rstrip() for value in self.topics['items'].values()}

    def replaced(self):
        let_seconds_pass(1)
        self.server.run(f'drop table items; {CREATE_ITEMS}')

    def swapped(self):
        """One transaction replaces the rows, while the task's query waits for its lock."""
        self.server.run(
            "begin; truncate items; insert into items select n, 'swapped-' || n from generate_series(1, 20) n; select pg_sleep(1); commit"
        )

    def redefined(self):
        let_seconds_pass(1)
        self.server.run('drop table items; ' + CREATE_ITEMS.replace('40', '80'))

    def altered(self):
        """The table is rebuilt with other columns and the same rows."""
        let_seconds_pass(1)
        self.server.run('alter table items ' + ('alter v type char(80)' if self.is_postgres else 'modify v char(80)'))

    def maintained(self):
        let_seconds_pass(1)
        self.server.run('vacuum full items' if self.is_postgres else 'alter table items force')


class JdbcQuery(JdbcSource):
    def settings(self):
        return super().settings() | {
            'table.whitelist': None,
            'query': 'select i.* from items i',
            'topic.prefix': 'items',
        }


class JdbcTimestamp(JdbcSource):
    def settings(self):
        return super().settings() | {'mode': 'timestamp', 'timestamp.column.name': 'at', 'table.poll.interval.ms': 500}

    def refreshed(self):
        """A rebuild follows an update of the newest row."""
        newest = self.server.value('select max(id) from items')
        self.server.run(f"update items set at = '2020-01-01 00:00:{newest:02}.9' where id = {newest}")
        self.maintained()


class JdbcTimestampQuery(JdbcTimestamp, JdbcQuery):
    def settings(self):
        return super().settings() | {'mode': 'timestamp+incrementing'}


class ChangeCapture(DatabaseSource):
    def settings(self):
        self.name = 'public.items' if self.is_postgres else 'shop.items'
        return (
            required_settings(self.connector.worker, self.server)
            | WITHOUT_SCHEMAS
            | {'table.include.list': self.name.replace('.', r'\.')}
        )

    def copy(self):
        return {json.loads(value)['after']['v'] for value in self.topics[f'cdc.{self.name}'].values()}

    def reset(self):
        let_seconds_pass(1)
        self.server.disconnect_clients()
        self.server.run('reset master' if self.server.is_mariadb else 'reset binary logs and gtids')

    def expired(self):
        if self.is_postgres:
            self.server.wait_for('select count(*) from pg_replication_slots where active', [0])
            self.server.run(
                "select pg_drop_replication_slot('cdc');\nselect pg_create_logical_replication_slot('cdc', 'pgoutput')"
            )
        else:
            self.server.run('flush binary logs')
            newest = self.server.column('show binary logs')[-1]
            eventually(lambda: self.server.column(f"purge binary logs to '{newest}'; show binary logs") == [newest])

    def maintained(self):
        """Only what has been read is removed."""
        if self.is_postgres:
            self.server.run('select pg_switch_wal(); checkpoint')
        else:
            self.expired()


class TopicReader(Pipeline):
    def prepare(self, event):
        self.written = set()

    def write(self, values):
        """The records carry an earlier event time."""
        schema = {'type': 'struct', 'fields': [{'field': 'v', 'type': 'string'}]}
        self.topics['items'].write(
            [{'schema': schema, 'payload': {'v': value}} for value in values], timestamp=int(time.time() - 3600) * 1000
        )
        self.written.update(values)

    def source(self):
        return self.written

    def replaced(self):
        self.broker.run('topics', '--delete', '--topic', 'items')
        self.broker.run('topics', '--create', '--if-not-exists', '--topic', 'items')
        del self.topics.producer  # Its sequence numbers are those of the deleted topic.
        self.written = set()

    def expired(self):
        plan = self.file.with_name('plan.json')
        plan.write_text(json.dumps({'version': 1, 'partitions': [{'topic': 'items', 'partition': 0, 'offset': -1}]}))
        self.broker.run('delete-records', '--offset-json-file', plan)

    def maintained(self):
        self.broker.nodes[0].stop()
        self.broker.nodes[0].start()


class FileSink(TopicReader):
    def settings(self):
        self.file.touch()
        return {'connector.class': 'FileStreamSink', 'topics': 'items', 'file': str(self.file)}

    def copy(self):
        return {line.removeprefix('Struct{v=').rstrip('}') for line in self.file.read_text().split()}


class JavaSink(FileSink):
    def __init__(self, fixture, worker, kind):
        super().__init__(fixture, worker, kind)
        assert worker.stop() == 0
        worker.settings |= java_worker_settings(worker.directory / 'plugins', 'file')
        worker.start()

    def settings(self):
        return super().settings() | {'connector.runtime': 'java'}


class JdbcSink(TopicReader):
    def settings(self):
        self.fixture('postgres').run('create table items (v text)')
        jdbc = self.fixture('postgres').jdbc()
        if self.kind == 'debezium':
            jdbc['connection.username'] = jdbc.pop('connection.user')
        return jdbc | {
            'connector.class': 'io.debezium.connector.jdbc.' * (self.kind == 'debezium') + 'JdbcSinkConnector',
            'insert.mode': 'insert',
            'topics': 'items',
        }

    def copy(self):
        return set(self.fixture('postgres').column('select v from items'))


class S3Sink(TopicReader):
    def settings(self):
        self.bucket = self.fixture('bucket')
        server = self.bucket.server
        return {
            'connector.class': 'S3SinkConnector',
            'topics': 'items',
            'flush.size': 1,
            'format.class': 'io.confluent.connect.s3.format.json.JsonFormat',
            's3.bucket.name': self.bucket.name,
            's3.region': server.region,
            'store.url': server.url,
            'aws.access.key.id': server.access_key,
            'aws.secret.access.key': server.secret_key,
        }

    def copy(self):
        return {json.loads(line)['v'] for key in self.bucket.keys() for line in self.bucket.get(key).text.splitlines()}

    def remedy(self):
        super().remedy()
        self.connector.configure({'topics.dir': 'second'})


class Mirror(TopicReader):
    def settings(self):
        return {
            'connector.class': 'MirrorSourceConnector',
            'topics': 'items',
            'source.cluster.alias': 'a',
            'target.cluster.alias': 'b',
            'replication.factor': 1,
            'offset-syncs.topic.replication.factor': 1,
            'refresh.topics.interval.seconds': 1,
            **{f'{side}.cluster.bootstrap.servers': self.broker.bootstrap_servers for side in ('source', 'target')},
            **{f'{part}.converter': 'ByteArrayConverter' for part in ('key', 'value')},
        }

    def copy(self):
        return {json.loads(value)['payload']['v'] for value in self.topics['a.items'].values()}
