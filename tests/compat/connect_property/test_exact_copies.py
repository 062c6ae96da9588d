"""With only the required settings, a copy equals its table or a task is not healthy, and ordinary values fail no task.

A seed draws a table and its changes for each combination of source, sink and converter. The database compares the copy.
EXACT_SEEDS="FIRST COUNT" chooses other seeds.
"""

import itertools
import os
import random

import pytest
from confluent_kafka.admin import AdminClient, NewPartitions
from fixtures import eventually
from fixtures.connect import JSON_CONVERTER
from fixtures.debezium import required_settings

from . import column_types

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

FIRST, COUNT = map(int, os.environ.get('EXACT_SEEDS', '0 6').split())
CONVERTERS = {
    'json': JSON_CONVERTER,
    'avro': 'io.confluent.connect.avro.AvroConverter',
    'protobuf': 'io.confluent.connect.protobuf.ProtobufConverter',
    'jsonschema': 'io.confluent.connect.json.JsonSchemaConverter',
}
# Change events to Debezium's sink, flattened ones to Confluent's, and the JDBC source to Confluent's.
ROUTES = ['events', 'flat', 'polled']
# By a seed's parity: for the worker and PostgreSQL, and for MySQL, which has no zone names.
ZONES = [('Europe/Berlin', '+09:00'), ('America/St_Johns', '-03:30')]


class Pipeline:
    def __init__(self, server, worker, route, converter, seed):
        self.server, self.worker, self.route = server, worker, route
        self.name = f'{route}_{converter}'
        self.random = draw = random.Random(f'{seed} {self.name}')
        self.is_postgres = server.flavor == 'postgres'
        types = column_types.POSTGRES if self.is_postgres else column_types.MYSQL
        self.columns = {f'c{i}': kind for i, kind in enumerate(draw.sample(types, len(types) * 3 // 4))}
        # Protobuf has no null for an array.
        self.required = {
            name
            for name, kind in self.columns.items()
            if draw.random() < 0.25 or (converter == 'protobuf' and kind.sql.endswith('[]'))
        }
        self.converters = {'value.converter': CONVERTERS[converter], 'key.converter': CONVERTERS[converter]}
        self.is_created_by_sink = self.is_postgres and draw.random() < 0.5
        self.ids = []
        self.versions = itertools.count(1)
        self.topic = (
            self.name if route == 'polled' else f'{self.name}.{"public" if self.is_postgres else "shop"}.{self.name}'
        )
        self.create_tables()

    def create_tables(self):
        def definition(name, kind):
            takes_default = self.is_postgres or not kind.sql.endswith(('text', 'blob', 'json'))
            default = f'default {kind.ordinary[0]}' if takes_default and self.random.random() < 0.6 else ''
            return f'{name} {kind.sql} {"not null" if name in self.required else "null"} {default}'

        columns = ', '.join(itertools.starmap(definition, self.columns.items()))
        self.definition = f'(id int primary key, version int not null, {columns})'
        for table in [self.name] + [f'{self.name}_copy'] * (not self.is_created_by_sink):
            self.server.run(f'create table {table} {self.definition}')

    def source_settings(self):
        if self.route == 'polled':
            return self.server.jdbc() | {
                'connector.class': 'JdbcSourceConnector',
                'table.whitelist': self.name,
                'mode': 'incrementing',
                'incrementing.column.name': 'version',
                'poll.interval.ms': 300,
            }
        table = self.topic.removeprefix(f'{self.name}.')
        return required_settings(self.worker, self.server, self.name) | {'table.include.list': table}

    def sink_settings(self):
        settings = {
            'topics': self.topic,
            'table.name.format': f'{self.name}_copy',
            'insert.mode': 'upsert',
            'consumer.override.metadata.max.age.ms': 500,
            **self.server.jdbc(),
        }
        if self.route == 'events':
            return settings | {
                'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
                'connection.username': settings['connection.user'],
                'primary.key.mode': 'record_key',
                'schema.evolution': 'basic',
            }
        settings |= {'connector.class': 'JdbcSinkConnector', 'auto.create': True}
        if self.route == 'polled':
            return settings | {'pk.mode': 'record_value', 'pk.fields': 'id'}
        return settings | {
            'pk.mode': 'record_key',
            'delete.enabled': True,
            'transforms': 'row',
            'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
        }

    def start_source(self):
        self.source = self.worker.create(f'{self.name}-source', self.source_settings() | self.converters)

    def start_sink(self):
        self.sink = self.worker.create(f'{self.name}-sink', self.sink_settings() | self.converters)

    def value(self, name):
        if name not in self.required and self.random.random() < 0.25:
            return 'null'
        return self.random.choice(self.columns[name].ordinary)

    def insert(self, **values):
        self.ids.append(version := next(self.versions))
        row = {name: self.value(name) for name in self.columns} | values
        return f'insert into {self.name} values ({version}, {version}, {", ".join(row.values())})'

    def update(self, *assignments):
        changed = [f'{name} = {self.value(name)}' for name in self.random.sample(list(self.columns), 3)]
        changed += [f'version = {next(self.versions)}', *assignments]
        return f'update {self.name} set {", ".join(changed)} where id = {self.random.choice(self.ids)}'

    def delete(self):
        return f'delete from {self.name} where id = {self.ids.pop(self.random.randrange(len(self.ids)))}'

    def change(self):
        """The JDBC source cannot see that a row or a key is gone."""
        statements = [self.insert() for _ in range(6)] + [self.update() for _ in range(6)]
        if self.route != 'polled':
            statements += [self.delete(), self.update('id = -id')]
        self.server.run(';\n'.join(['begin', *statements, 'commit', 'begin', self.update(), 'rollback']))

    def truncate(self):
        self.ids.clear()
        self.server.run(f'truncate {self.name};\n{self.insert()}')

    def recreate(self):
        self.ids.clear()
        self.server.run(f'drop table {self.name}; create table {self.name} {self.definition};\n{self.insert()}')

    def swap(self):
        """Another table, which has only some of the rows, gets the name."""
        name, self.ids = self.name, self.ids[len(self.ids) // 2 :]
        renames = [f'alter table {name} rename to {name}_old; alter table {name}_new rename to {name}']
        if not self.is_postgres:
            renames.append(f'rename table {name} to {name}_old, {name}_new to {name}')
        self.server.run(f"""
            create table {name}_new {self.definition};
            insert into {name}_new select * from {name} where id >= {self.ids[0]};
            {self.random.choice(renames)}; drop table {name}_old""")

    def replace_table(self, how):
        """While the source is stopped. The binlog does not show whether a renamed table has the same rows."""
        self.source.stop()
        how(self)
        self.source.resume()
        if how is Pipeline.swap and not self.is_postgres:
            self.source.wait_for('a table was renamed', state='FAILED')
            self.source.configure({'unlogged.changes.handling.mode': 'ignore'})
            self.truncate()

    def is_same(self, name, kind):
        if not self.is_postgres:
            return f'cast(a.{name} as binary) <=> cast(b.{name} as binary)'
        # A numeric's trailing zeros are no part of its value.
        form = 'numeric' if kind.sql == 'numeric' else 'text'
        return f'a.{name}::{form} is not distinct from b.{name}::{kind.sql}::{form}'

    def differences(self):
        copy = f'{self.name}_copy'
        if self.is_postgres and not self.server.value(f"select to_regclass('{copy}')"):
            return ['no table']
        ids = [self.server.column(f'select id from {table} order by id') for table in (self.name, copy)]
        if ids[0] != ids[1]:
            return [ids]
        queries = [
            f"select '{name}', concat(a.{name}), concat(b.{name}) from {self.name} a join {copy} b using (id) "
            f'where not ({self.is_same(name, kind)})'
            for name, kind in self.columns.items()
        ]
        found = self.server.run(';\n'.join(queries))
        return [(self.columns[name].sql, str(ours)[:60], str(theirs)[:60]) for name, ours, theirs in found]

    def records_sent(self):
        return self.source.summary().get('records', 0)

    def failure(self):
        summaries = (connector.summary() for connector in (self.source, self.sink))
        return next((summary.get('trace') for summary in summaries if summary['state'] == 'FAILED'), None)

    def outcome(self):
        """The failure of a task, or None when the copy is equal."""
        return eventually(
            lambda: (self.name, self.failure(), self.differences()), lambda found: found[1] or not found[2]
        )[1]


def assert_equal(pipelines):
    failures = {pipeline.name: failure for pipeline in pipelines if (failure := pipeline.outcome())}
    assert not failures, '\n'.join(f'{name}: {failure}' for name, failure in failures.items())


def change_until_sent(pipelines):
    before = [pipeline.records_sent() for pipeline in pipelines]
    for pipeline in pipelines:
        pipeline.change()
    for pipeline, count in zip(pipelines, before):
        eventually(pipeline.records_sent, count.__lt__)


def add_partitions(broker, pipelines, count):
    admin = AdminClient(broker.client_config())
    for added in admin.create_partitions([NewPartitions(pipeline.topic, count) for pipeline in pipelines]).values():
        added.result()


def case(flavor, seed):
    return pytest.param(flavor, seed, marks=() if seed == (flavor == 'mariadb') else pytest.mark.long)


@pytest.mark.parametrize(
    ('flavor', 'seed'),
    [case(flavor, seed) for seed in range(FIRST, FIRST + COUNT) for flavor in ('postgres', 'mariadb', 'mysql')],
)
def test_copy_is_exact_or_its_task_fails(flavor, seed, request, private_broker, start_worker):
    server = request.getfixturevalue(flavor)
    zone, offset = ZONES[seed % 2]
    if flavor == 'postgres':
        server.run(f"{column_types.POSTGRES_SETUP}; alter database shop set timezone = '{zone}'")
    else:
        server.set_global('time_zone', offset)
    worker = start_worker({'default.schema.registry.url': private_broker.start_registry().url}, env={'TZ': zone})
    pipelines = [Pipeline(server, worker, route, converter, seed) for route in ROUTES for converter in CONVERTERS]
    for pipeline in pipelines:
        pipeline.change()
        pipeline.start_source()
        pipeline.start_sink()
    assert_equal(pipelines)

    for pipeline in pipelines:
        if pipeline.route == 'events':
            pipeline.truncate()
        pipeline.change()
    assert_equal(pipelines)

    events = [pipeline for pipeline in pipelines if pipeline.route == 'events']
    random.Random(seed).shuffle(events)
    for pipeline, how in zip(events, itertools.cycle([Pipeline.recreate, Pipeline.swap])):
        pipeline.replace_table(how)
        pipeline.change()
    assert_equal(pipelines)

    # The sinks lag while partitions are added twice, which also moves keys between the older ones.
    for pipeline in pipelines:
        pipeline.sink.delete()
    for partitions in (2, 3):
        change_until_sent(pipelines)
        assert worker.stop() == 0
        add_partitions(private_broker, pipelines, partitions)
        for pipeline in pipelines:
            pipeline.change()
        worker.start()
        for pipeline in pipelines:
            pipeline.start_source()
    change_until_sent(pipelines)
    for pipeline in pipelines:
        pipeline.start_sink()
    assert_equal(pipelines)
    for pipeline in pipelines:
        for connector in (pipeline.source, pipeline.sink):
            connector.wait_for(health='HEALTHY')

    # No sink can now order a truncation among the other changes, and a flat record cannot express one.
    for pipeline in pipelines:
        if pipeline.route != 'polled' and pipeline.random.random() < 0.3:
            pipeline.truncate()
            assert 'trunc' in pipeline.outcome()
            continue
        extreme = [(name, value) for name, kind in pipeline.columns.items() for value in kind.extreme]
        for name, value in pipeline.random.sample(extreme, min(len(extreme), 2)):
            server.run(pipeline.insert(**{name: value}))
    for pipeline in pipelines:
        pipeline.outcome()
