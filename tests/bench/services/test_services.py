"""The CPU and memory of the console, the REST proxy and the JDBC sink for unfavourable inputs. See tests/bench/README.md."""

import contextlib
import os
import re
from pathlib import Path

import pytest
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, Producer, TopicPartition, admin
from fixtures import WAIT_S, eventually
from fixtures.jdbc import UPSERT_BY_ID
from fixtures.probes import request

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.shards(1)]

IS_FULL = os.environ.get('DOHLE_BENCH') == 'full'
TOPICS, ROWS = (3000, 20_000) if IS_FULL else (250, 500)
NAMES = [f'topic-{number}' for number in range(TOPICS)]


def cpu_s(service):
    fields = Path(f'/proc/{service.pid}/stat').read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf('SC_CLK_TCK')


def peak_mib(service):
    return int(re.search(r'VmHWM:\s*(\d+)', Path(f'/proc/{service.pid}/status').read_text())[1]) // 1024


def waits(service):
    """How often its running threads have blocked, for example for a database's response."""
    texts = [status.read_text() for status in Path(f'/proc/{service.pid}/task').glob('*/status')]
    return sum(int(re.search(r'\nvoluntary_ctxt_switches:\s*(\d+)', text)[1]) for text in texts)


@pytest.fixture(scope='module')
def many_topics(broker):
    client = admin.AdminClient(broker.client_config())
    for created in client.create_topics([admin.NewTopic(name, 1) for name in NAMES], operation_timeout=WAIT_S).values():
        created.result()
    return broker


def test_flow_of_one_client_with_a_group_for_each_topic(many_topics):
    config = many_topics.client_config() | {'client.id': 'everything'}
    producer, client = Producer(config), admin.AdminClient(config)
    for name in NAMES:
        producer.produce(name, 'v')
        offsets = ConsumerGroupTopicPartitions(name, [TopicPartition(name, 0, 0)])
        client.alter_consumer_group_offsets([offsets])[name].result(WAIT_S)
    assert producer.flush(WAIT_S) == 0
    with contextlib.closing(Consumer(config | {'group.id': NAMES[0], 'enable.auto.commit': False})) as consumer:
        consumer.assign([TopicPartition(name, 0, 0) for name in NAMES])
        assert len(consumer.consume(TOPICS, WAIT_S)) == TOPICS
        console = many_topics.start_console()
        url = f'{console.url}/api/v1/clusters/local/flow?topic={NAMES[-1]}'

        def is_attributed():
            edges = request(url).json().get('edges', [])
            return any(edge['use'] == 'read' and edge['name'] == NAMES[-1] and edge['bytes'] for edge in edges)

        eventually(is_attributed)
        before = cpu_s(console)
        assert request(url).ok
        used = cpu_s(console) - before
    console.stop()
    print(f'/flow, {TOPICS} topics and groups: {used:.2f} s')
    assert not IS_FULL or used < 0.5


def test_configs_of_all_topics(many_topics):
    proxy = many_topics.start_rest_proxy()
    [cluster] = request(f'{proxy.url}/v3/clusters').json()['data']
    before = cpu_s(proxy)
    response = request(f'{proxy.url}/v3/clusters/{cluster["cluster_id"]}/topics/-/configs')
    used, peak, size = cpu_s(proxy) - before, peak_mib(proxy), len(response.content) >> 20
    proxy.stop()
    assert {config['topic_name'] for config in response.json()['data']} == set(NAMES)
    print(f'topics/-/configs, {TOPICS} topics: {used:.2f} s, {peak} MiB for a response of {size} MiB')
    assert not IS_FULL or peak < 4 * size


def test_sink_with_interleaved_schema_versions(postgres, worker, jdbc, topics):
    def row(number, is_new):
        payload = {'id': number, 'a': number} | ({'b': number} if is_new else {})
        fields = [{'field': name, 'type': 'int32', 'optional': name != 'id'} for name in payload]
        return {'schema': {'type': 'struct', 'fields': fields}, 'payload': payload}

    used, blocked = {}, {}
    for order, is_new in (('in_sequence', lambda n: n >= ROWS // 2), ('interleaved', lambda n: n % 2)):
        postgres.run(f'create table {order} (id int primary key, a int, b int)')
        topics[order].write([row(number, is_new(number)) for number in range(ROWS)])
        before, waits_before = cpu_s(worker), waits(worker)
        jdbc.sink(postgres.jdbc(), order, UPSERT_BY_ID)
        postgres.wait_for(f'select count(a) + count(b) from {order}', [ROWS + ROWS // 2])
        used[order], blocked[order] = round(cpu_s(worker) - before, 2), waits(worker) - waits_before
    print(f'JDBC sink, {ROWS} rows, seconds: {used}, waits: {blocked}')
    assert not IS_FULL or blocked['interleaved'] < ROWS / 2
