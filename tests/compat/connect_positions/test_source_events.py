"""Something happens to a connector's source. Then either the copy equals the source, or the task is not healthy and says why.

DOHLE_SEED changes the numbers of records.
"""

import itertools
import os
import random
import re

import pytest
from fixtures import eventually

from .pipelines import (
    ChangeCapture,
    FileSink,
    FileSource,
    JavaSink,
    JdbcQuery,
    JdbcSink,
    JdbcSource,
    JdbcTimestamp,
    JdbcTimestampQuery,
    Mirror,
    S3Sink,
)

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors]

# CI runs the events with a star, while the connector is stopped.
EVENTS = {
    (FileSource, ''): 'replaced* rewound renamed maintained*',
    (JdbcSource, 'postgres'): 'replaced* swapped redefined* recovered moved renamed maintained* altered failed_over',
    (JdbcSource, 'mariadb'): 'replaced redefined recovered renamed maintained altered failed_over',
    (JdbcSource, 'mysql-9'): 'replaced maintained',
    (JdbcQuery, 'postgres'): 'replaced* swapped recovered moved maintained failed_over',
    (JdbcQuery, 'mariadb'): 'replaced maintained',
    (JdbcTimestamp, 'postgres'): 'replaced* moved refreshed* altered failed_over',
    (JdbcTimestamp, 'mariadb'): 'replaced refreshed altered',
    (JdbcTimestamp, 'mysql-9'): 'replaced refreshed',
    (JdbcTimestampQuery, 'postgres'): 'replaced moved refreshed',
    (JdbcTimestampQuery, 'mariadb'): 'replaced refreshed',
    (ChangeCapture, 'postgres'): 'moved rewound* recovered* renamed* expired maintained failed_over*',
    (ChangeCapture, 'mariadb'): 'moved rewound recovered reset* renamed* expired maintained* failed_over',
    (ChangeCapture, 'mysql-9'): 'moved rewound recovered reset renamed expired maintained failed_over',
    (FileSink, ''): 'replaced* expired* maintained',
    (JavaSink, ''): 'replaced expired maintained',
    (JdbcSink, 'confluent'): 'replaced expired',
    (JdbcSink, 'debezium'): 'replaced expired',
    (S3Sink, ''): 'replaced expired maintained',
    (Mirror, ''): 'replaced expired*',
}
HARMLESS = ('maintained', 'altered', 'refreshed', 'failed_over')
CAUSES = re.compile(
    'replaced|rewound|renamed|created again|re-created|deleted|no such table|no table|cannot be opened|cannot send'
    '|no longer has'
)


def cases():
    for (pipeline, kind), events in EVENTS.items():
        for marked, state in itertools.product(events.split(), ('stopped', 'running')):
            event = marked.rstrip('*')
            if (event, state) != ('expired', 'running'):
                yield pytest.param(
                    pipeline,
                    kind,
                    event,
                    state == 'stopped',
                    id='-'.join(filter(None, [pipeline.__name__, kind, event, state])),
                    marks=[] if marked != event and state == 'stopped' else [pytest.mark.long],
                )


@pytest.mark.parametrize(('make_pipeline', 'kind', 'event', 'is_stopped'), list(cases()))
def test_copy_is_equal_or_task_is_not_healthy(request, worker, make_pipeline, kind, event, is_stopped):
    numbers = random.Random(request.node.name + os.environ.get('DOHLE_SEED', ''))
    values = (f'value-{n:04}' for n in itertools.count())
    pipeline = make_pipeline(request.getfixturevalue, worker, kind)
    connector = pipeline.connector

    def write(low, high):
        written = list(itertools.islice(values, numbers.randint(low, high)))
        pipeline.write(written)
        return set(written)

    def is_equal():
        return pipeline.copy() == pipeline.source()

    def reports_cause(summary):
        return summary.get('health', 'HEALTHY') != 'HEALTHY' and CAUSES.search(str(summary))

    pipeline.prepare(event)
    write(2, 5)
    connector.configure(pipeline.settings())
    eventually(is_equal)
    if event in ('rewound', 'recovered'):
        pipeline.back_up()
    write(2, 5)
    eventually(is_equal)
    before = pipeline.copy()

    if is_stopped:
        connector.stop()
    if event != 'expired':
        getattr(pipeline, event)()
    write(20, 30)  # The source grows past the stored position.
    if event == 'expired':
        pipeline.expired()
    connector.resume()

    if event in HARMLESS:
        eventually(is_equal)
        connector.wait_for(health='HEALTHY')
        return
    eventually(connector.summary, lambda summary: reports_cause(summary) or is_equal())
    connector.restart()
    eventually(connector.summary, lambda summary: reports_cause(summary) or is_equal())
    if event != 'renamed':
        connector.stop()
        pipeline.remedy()
        connector.resume()
        latest = write(1, 2)
        eventually(pipeline.copy, (before | (latest if event == 'expired' else pipeline.source())).issubset)
        connector.wait_for(health='HEALTHY')
