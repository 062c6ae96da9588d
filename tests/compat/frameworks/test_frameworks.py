"""Flink, Spark and Spring Kafka on the production deployment. Each job, and then a broker, is killed under load, and the result must be exact."""

import collections
import contextlib
import os
from pathlib import Path

import pytest
from deployment import PREREQUISITES, acls, production_deployment
from deployment.traffic import Feed
from fixtures import JAVA, eventually, eventually_equal, jars

pytestmark = [pytest.mark.long, pytest.mark.requires(*PREREQUISITES)]

OPENED_PACKAGES = ('java.lang', 'java.lang.invoke', 'java.nio', 'java.util', 'sun.nio.ch', 'sun.util.calendar')


@pytest.fixture(scope='module')
def production():
    with production_deployment() as deployment:
        yield deployment


@contextlib.contextmanager
def job_with_failures(production, name, program, state):
    """Runs a job from NAME-in to NAME-out through the failures, and yields its complete input while it still runs."""

    def wait_for_output():
        # The first new records may have been on their way before the failure.
        for _ in range(2):
            before = len(production.read(sink))
            eventually(lambda: len(production.read(sink)) > before)

    cluster = production.cluster
    source, sink = production.create_topic(f'{name}-in', 3), production.create_topic(f'{name}-out', 3)
    client = cluster.properties_file(cluster.java_config(production.add_user(name, acls.framework(name, source, sink))))
    command = [
        *JAVA,
        '-Xmx1g',
        f'-Djava.io.tmpdir={cluster.sandbox.directory}',
        '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
        *(f'--add-opens=java.base/{package}=ALL-UNNAMED' for package in OPENED_PACKAGES),
        '-cp',
        f'{jars(name)}/*',
        Path(__file__).with_name(program),
        client,
        state,
    ]
    production.traffic.add(Feed(source, 10, 0.25))
    job = cluster.sandbox.spawn(name, command, cwd=state, env={**os.environ, 'SPARK_LOCAL_IP': '127.0.0.1'})
    try:
        wait_for_output()
        job.kill()
        job.start()
        wait_for_output()
        broker = production.brokers[production.partitions(sink)[0].leader]
        broker.kill()
        try:
            production.traffic.wait_for_progress()
            wait_for_output()
        finally:
            broker.start()
        with production.traffic.stopped():
            yield production.traffic.acknowledged[source]
    finally:
        job.kill()


@pytest.mark.parametrize(
    ('name', 'program'), [('flink', 'FlinkCopy.java'), ('spring', 'SpringCopy.java')], ids=['flink', 'spring']
)
def test_each_record_is_copied_once(production, name, program, tmp_path):
    with job_with_failures(production, name, program, tmp_path) as records:
        eventually_equal(
            lambda: sorted(production.values(f'{name}-out')), sorted(record.value.decode() for record in records)
        )


def test_spark_counts_each_record_once(production, tmp_path):
    with job_with_failures(production, 'spark', 'SparkCount.java', tmp_path) as records:
        eventually_equal(
            lambda: {record.key(): int(record.value()) for record in production.read('spark-out')},
            collections.Counter(record.key for record in records),
        )
