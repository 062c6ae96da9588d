"""What the JDBC connectors meet only in MySQL."""

import pytest
from fixtures import eventually

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]


@pytest.fixture(params=['mysql-9', pytest.param('mysql-8.4', marks=pytest.mark.long)])
def mysql(request, shared_mysql):
    return shared_mysql(request.param)


def test_new_columns_get_their_defaults(mysql, jdbc, topics):
    fields = [
        {'field': name, 'type': kind, 'default': default}
        for name, kind, default in [
            ('a', 'string', ''),
            ('b', 'string', 'ä'),
            ('c', 'bytes', '/w=='),
            ('d', 'int32', 7),
            ('e', 'bytes', ''),
        ]
    ]
    topics['t'].write({'schema': {'type': 'struct', 'fields': fields[:count]}, 'payload': {}} for count in range(1, 6))
    jdbc.sink(mysql.jdbc(), 't', {'auto.create': True, 'auto.evolve': True})
    mysql.wait_for('select a, b, c, d, e from t', [('', 'ä', b'\xff', 7, b'')] * 5)


@pytest.mark.parametrize('is_seen_empty', [False, True])
def test_rows_below_the_offset_are_reported_after_truncate(mysql, jdbc, is_seen_empty):
    """A table that was seen empty has new rows. Otherwise it may be a replica that has yet to catch up."""
    mysql.run('create table t (id int auto_increment primary key); insert into t values (1), (2), (1000000)')
    user = f'reader{int(is_seen_empty)}'
    mysql.create_user(
        user, 'select' if is_seen_empty else 'select, process'
    )  # Only PROCESS shows that the storage has changed.
    source = jdbc.source(mysql.jdbc() | {'connection.user': user}, 't', {'mode': 'incrementing'})
    source.wait_for(records=3, health='HEALTHY')
    identity = eventually(lambda: source.offset().get('source_identity'))
    if is_seen_empty:
        mysql.run('truncate t')
        eventually(source.offset, lambda offset: offset['source_identity'] != identity)
        mysql.run('insert into t () values ()')
        source.wait_for('shop.t was replaced or rewound: it has new rows at or below', state='FAILED', health='FAILING')
    else:
        source.stop()
        mysql.run('truncate t; insert into t () values ()')
        source.resume()
        source.wait_for('shop.t was replaced or rewound: it lacks the row at', state='RUNNING', health='WAITING')


def test_old_row_that_exceeds_the_sort_buffer_is_sampled(mysql, jdbc):
    mysql.run("""create table t (id int primary key, at datetime not null, j json);
        insert into t values (1, '2020-01-01', json_array(repeat('x', 600000))), (2, '2022-01-01', '2')""")
    source = jdbc.source(
        mysql.jdbc(), 't', {'mode': 'timestamp', 'timestamp.column.name': 'at', 'timestamp.initial': 1_600_000_000_000}
    )
    source.wait_for(records=1, health='HEALTHY')
    eventually(lambda: source.offset().get('source_identity'))


def test_error_during_a_fetch_has_its_text(mysql, jdbc):
    mysql.run(
        "create table t (at datetime not null, j json); insert into t values ('2020-01-01', json_array(repeat('x', 600000))), ('2022-01-01', '2')"
    )
    jdbc.source(mysql.jdbc(), 't', {'mode': 'timestamp', 'timestamp.column.name': 'at'}).wait_for('Out of sort memory')
