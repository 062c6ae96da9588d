"""Our records, offsets and schema history are those of Debezium's Java connectors."""

import json
import re
import sys

import pytest
from fixtures import JAVA, ROOT, jars

from .releases import releases

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

GOLDEN = ROOT / 'tests/golden'
INPUTS = GOLDEN / 'generate_binlog'
DEBEZIUMS_DEFAULTS = {
    'skipped.operations': 't',
    'unlogged.changes.handling.mode': 'ignore',
    'boolean.handling.mode': 'declared',
    'zero.date.handling.mode': 'epoch',
    'unmaskable.column.handling.mode': 'warn',
    **{f'{part}.converter': 'JsonConverter' for part in ('key', 'value')},
    **{f'{part}.converter.replace.null.with.default': True for part in ('key', 'value')},
}


@pytest.mark.parametrize(
    ('release', 'name'),
    [('mariadb', 'default'), *(('mysql-9', name) for name in ('default', 'modes', 'ddl', 'outbox', 'routed'))],
)
def test_records_equal_debeziums(server, name, capture, topics, sandbox):
    expected = (GOLDEN / f'binlog/{server.flavor}-{name}.txt').read_text()
    settings = dict(
        line.replace('\\\\', '\\').split('=', 1) for line in (INPUTS / f'{name}.properties').read_text().splitlines()
    )
    server.run((INPUTS / 'before.sql').read_text())
    cdc = capture(server, DEBEZIUMS_DEFAULTS | settings, name=name, plain=False)
    cdc.wait_for_snapshot()
    server.run((INPUTS / 'after.sql').read_text())
    topics[re.search(r'(?m)^== (.*\.done)$', expected)[1]].wait_for('Done')
    cdc.stop()

    records = ''.join(
        f'{topic.name}\t{record.key or "null"}\t{record.value or "null"}\n'
        for topic in topics
        if topic.name.split('.')[0] == name
        for record in topic.records()
    )
    assert (
        sandbox.run([sys.executable, GOLDEN / 'generate_debezium/compare_form.py'], input=records).splitlines()
        == expected.splitlines()
    )


@releases('mariadb')
def test_connector_resumes_from_an_offset_in_debeziums_format(server, capture):
    server.run('create table t (id int primary key)')
    cdc = capture(server, {'database.include.list': 'shop'})
    cdc.wait_for_snapshot()
    cdc.stop()

    [(file, position, *_)] = server.run('insert into t values (1); show master status')
    offset = {'file': file, 'pos': position, 'server_id': 1, 'gtids': server.value('select @@gtid_binlog_pos')}
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': offset}]})
    server.run('insert into t values (2)')
    cdc.resume()
    cdc.topic('t').wait_for('{"id":2}')
    assert cdc.topic('t').count() == 1


@releases('mariadb', long=['mysql-9'])
def test_debezium_resumes_from_our_offset_and_we_from_its(server, capture, private_broker, sandbox):
    classpath = f'{jars("binlog")}/*:{jars("tools")}/*'
    server.run((INPUTS / 'before.sql').read_text())  # Debezium must parse all tables of the schema history.
    server.run(
        'create database moves; create table moves.t (id int primary key); create table moves.done (id int primary key)'
    )
    cdc = capture(server, {'database.include.list': 'moves'})
    cdc.wait_for_snapshot()
    server.run('use moves; alter table t add ours int; insert into t values (1, 1)')
    cdc.topic('moves.t').wait_for('"ours":1')
    cdc.stop()

    server.run(
        'use moves; insert into t values (2, 2); alter table t add theirs int first; insert into t values (3, 3, 3); insert into done values (1)'
    )
    settings = private_broker.properties_file({**cdc.config, 'task.id': 0, 'offset': json.dumps(cdc.offset())})
    theirs = sandbox.run(
        [*JAVA, '-Xmx400m', '-cp', classpath, GOLDEN / 'generate_debezium/CaptureDebezium.java', settings]
    )
    assert re.findall(r'"after":({[^}]*})', theirs) == ['{"id":2,"ours":2}', '{"theirs":3,"id":3,"ours":3}', '{"id":1}']

    their_offset = json.loads(theirs.splitlines()[-1].split('\t')[4])
    cdc.request('PATCH', 'offsets', {'offsets': [{'partition': {'server': cdc.name}, 'offset': their_offset}]})
    server.run('insert into moves.t values (4, 4, 4)')
    cdc.resume()
    cdc.topic('moves.t').wait_for('"after":{"theirs":4,"id":4,"ours":4}')
    assert cdc.topic('moves.t').count() == 2
    assert cdc.topic('moves.done').count() == 0
