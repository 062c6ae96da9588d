"""Consumer instances, reads by offset, server-sent events and share groups."""

import contextlib
import http.client
import itertools
import json
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

import dohle
import pytest
import requests
from confluent_kafka import Producer
from deployment import Clients
from fixtures import eventually, eventually_equal

from .api import Api, b64, error_of, media_type, unique, values

pytestmark = pytest.mark.shards(1)


def at(topic, partition=0, **members):
    return {'topic': topic, 'partition': partition, **members}


def events(response):
    """The id and the value of each record."""
    event = {}
    for line in response.iter_lines(chunk_size=1):
        if line:
            name, _, text = line.decode().partition(': ')
            event[name] = text
        elif 'data' in event:
            yield int(event['id']), json.loads(event.pop('data'))['value']


def test_aborted_records_are_skipped(api, broker):
    topic = api.topic()
    producer = Producer({**broker.client_config(), 'transactional.id': topic})
    producer.init_transactions()
    for value, end in [('"aborted"', producer.abort_transaction), ('"committed"', producer.commit_transaction)]:
        producer.begin_transaction()
        producer.produce(topic, value)
        producer.flush()
        end()
    assert values(api.poll(api.consumer(topic))) == ['committed']


def test_first_poll_returns_what_was_produced_after_subscribing(api):
    topic = api.topic()
    api.produce(topic, ['before'])
    instance = api.consumer(topic, auto_offset_reset='latest')
    assert api.get(f'{instance}/assignments') == {'partitions': [at(topic)]}
    api.produce(topic, ['after'])
    assert values(api.poll(instance)) == ['after']


def test_record_above_max_bytes_is_returned_and_only_returned_records_are_committed(api):
    topic, group = api.topic(), unique('group')
    api.produce(topic, ['x' * 5000, 1, 2, 3, 4])
    instance = api.consumer(topic, group)
    assert values(api.poll(instance, max_bytes=2)) == ['x' * 5000]
    assert values(api.poll(instance, max_bytes=2)) == [1, 2]
    api.call('POST', f'{instance}/offsets')
    assert api.committed(group, topic) == 3
    api.call('POST', f'{instance}/offsets', {'offsets': [at(topic, offset=1, metadata='메모')]})
    assert api.call('GET', f'{instance}/offsets', {'partitions': [at(topic)]}) == {
        'offsets': [at(topic, offset=2, metadata='메모')]
    }


def test_seek_discards_fetched_records(api):
    topic = api.topic()
    api.send(topic, [{'value': number, 'timestamp': 1000 * number} for number in range(6)])
    instance = api.consumer()
    api.call('POST', f'{instance}/assignments', {'partitions': [at(topic)]})
    assert values(api.poll(instance, max_bytes=1)) == [0]
    for path, body, value in (
        ('', {'offsets': [at(topic, offset=4)]}, 4),
        ('/beginning', {'partitions': [at(topic)]}, 0),
        ('', {'timestamps': [at(topic, timestamp='1970-01-01T00:00:02.5Z')]}, 3),
    ):
        api.call('POST', f'{instance}/positions{path}', body)
        assert values(api.poll(instance, max_bytes=1)) == [value]
    for value, (path, body) in enumerate(
        (('/end', {'partitions': []}), ('', {'timestamps': [at(topic, timestamp='2999-01-01T00:00:00Z')]})), 6
    ):
        api.call('POST', f'{instance}/positions{path}', body)
        api.produce(topic, [value])
        assert values(api.poll(instance)) == [value]


def test_automatic_commit_waits_for_the_next_request(start_proxy):
    api = start_proxy({'consumer.auto.commit.interval.ms': 50, 'consumer.instance.timeout.ms': 3000})
    topic, group = api.topic(), unique('group')
    api.produce(topic, [0, 1, 2, 3])
    instance = api.consumer(topic, group, auto_commit_enable=True)
    assert [values(api.poll(instance, max_bytes=1)) for _ in range(2)] == [[0], [1]]
    eventually_equal(lambda: api.metric('consumer_instances'), 0)
    assert error_of(api.request('GET', f'{instance}/records')) == 40403
    assert api.committed(group, topic) == 1

    instance = api.consumer(topic, group, auto_commit_enable=True)
    assert values(api.poll(instance, max_bytes=2)) == [1, 2]
    api.call('DELETE', instance)
    assert api.committed(group, topic) == 3


@pytest.mark.parametrize('protocol', ['classic', pytest.param('consumer', marks=pytest.mark.long)])
def test_rebalance_does_not_wait_for_an_idle_client(start_proxy, protocol):
    api = start_proxy({'consumer.group.protocol': protocol})
    topic, group = api.topic(2), unique('group')
    for partition in (0, 1):
        api.produce(topic, [0, 1, 2], partition=partition)
    idle = api.consumer(topic, group)
    [seen] = api.poll(idle, max_bytes=1)
    api.call('POST', f'{idle}/offsets')
    new = api.consumer(topic, group)
    [moved] = eventually(lambda: api.get(f'{new}/assignments')['partitions'])
    for instance, partition in ((new, moved['partition']), (idle, 1 - moved['partition'])):
        expected = [(partition, value) for value in range(partition == seen['partition'], 3)]
        assert [(record['partition'], record['value']) for record in api.poll_for(instance, len(expected))] == expected


def test_instances_continue_after_releasing_their_buffers(api):
    topic = api.topic()
    api.produce(topic, list(range(100)))
    cold, busy = api.consumer(topic), api.consumer(topic)
    assert values(api.poll(cold, max_bytes=1)) == [0]
    for _ in range(40):
        api.get(f'{busy}/assignments')
    api.poll_for(busy, 100)
    assert api.get(f'{busy}/records', timeout=600) == []
    assert values(api.poll_for(cold, 99)) == list(range(1, 100))


def test_poll_of_a_client_that_has_gone_takes_no_records(api):
    topic = api.topic()
    instance = api.consumer(topic)
    with pytest.raises(requests.Timeout):
        Api(api.url).request('GET', f'{instance}/records?timeout=60000', timeout=0.2)
    api.produce(topic, [1])
    assert api.request('HEAD', f'{instance}/records').status_code == 405
    assert values(api.poll(instance)) == [1]


def test_undecodable_record_is_named_and_can_be_skipped(api):
    topic = api.topic()
    api.produce(topic, [b64(b'1'), b64(b'{'), b64(b'3')], 'binary')
    instance = api.consumer(topic)
    assert values(api.poll(instance)) == [1]
    response = api.request('GET', f'{instance}/records')
    assert error_of(response) == 42207
    assert f'offset 1 of {topic}-0' in response.json()['message']
    api.call('POST', f'{instance}/positions', {'offsets': [at(topic, offset=2)]})
    assert values(api.poll(instance)) == [3]
    assert [
        ('value' in record, 'error' in record)
        for record in api.get(f'/topics/{topic}/partitions/0/records', format='json', timeout=60_000)
    ] == [(True, False), (False, True), (True, False)]


def test_instance_lifecycle_and_errors(api):
    topic = api.topic()
    created = api.call('POST', '/consumers/회계 팀', {'name': '가/나', 'format': 'json'})
    assert created['instance_id'] == '가/나'
    instance = created['base_uri'].removeprefix(api.url)
    assert error_of(api.request('POST', '/consumers/회계 팀', {'name': '가/나'})) == 40902
    assert error_of(api.request('POST', '/consumers/g', {'auto.offset.reset': 'sometimes'})) == 42204
    assert error_of(api.request('POST', '/consumers/g', {'enable.auto.commit': False})) == 422
    assert error_of(api.request('POST', f'{instance}/offsets', {'partitions': [at(topic, offset=0)]})) == 422
    assert error_of(api.request('GET', f'{instance}/records')) == 40903
    assert error_of(api.request('POST', f'{instance}/subscription', {'topic_pattern': '('})) == 422
    assert error_of(api.request('POST', f'{instance}/assignments', {'partitions': [at(topic, 1)]})) == 40402
    api.call('POST', f'{instance}/subscription', {'topic_pattern': f'({topic})|__.*'})
    assert api.get(f'{instance}/subscription') == {'topics': [topic]}
    assert error_of(api.request('GET', f'{instance}/records', headers={'Accept': media_type('avro')})) == 40601
    assert error_of(api.request('POST', f'{instance}/assignments', {'partitions': [at(topic)]})) == 40903
    assert error_of(api.request('POST', f'{instance}/positions/end', {'partitions': [at('other')]})) == 40903
    api.call('DELETE', f'{instance}/subscription')
    assert (api.get(f'{instance}/subscription'), api.get(f'{instance}/assignments')) == (
        {'topics': []},
        {'partitions': []},
    )
    api.call('DELETE', instance)
    assert error_of(api.request('DELETE', instance)) == 40403


def test_read_by_offset(api):
    topic = api.topic()
    api.produce(topic, list(range(10)))
    path = f'/topics/{topic}/partitions/0/records'
    for offset in (3, 5, 0, 8):
        assert values(api.get(path, offset=offset, max_bytes=2, format='json', timeout=60_000)) == [offset, offset + 1]
    assert api.get(path, offset='latest', timeout=0) == []
    assert error_of(api.request('GET', f'{path}?offset=11&timeout=60000')) == 40002
    assert error_of(api.request('GET', '/topics/absent/partitions/0/records')) == 40401
    assert values(api.get(path, offset=9, format='string', timeout=60_000)) == ['9']


def test_poll_without_a_timeout_waits_for_its_fetch(api):
    path = f'/topics/{api.topic()}/partitions/0/records'
    start = time.monotonic()
    assert api.get(path, offset=0, timeout=0) == []
    assert time.monotonic() - start > 0.2


def test_events_follow_a_partition_and_resume(api):
    topic = api.topic()
    api.produce(topic, ['old'])

    def follow(**headers):
        path = f'/topics/{topic}/partitions/0/records?offset=latest&format=json'
        return contextlib.closing(
            Api(api.url).request('GET', path, headers={'Accept': 'text/event-stream', **headers}, stream=True)
        )

    with follow() as response:
        assert response.headers['Content-Type'] == 'text/event-stream'
        received = events(response)
        for offset, value in enumerate(['a\n\ndata: b', {'c': 1}], 1):
            api.produce(topic, [value])
            assert next(received) == (offset, value)
    api.produce(topic, ['missed'])
    with follow(**{'Last-Event-ID': '1'}) as response:
        assert list(itertools.islice(events(response), 2)) == [(2, {'c': 1}), (3, 'missed')]


def test_events_resume_on_a_partition_that_was_empty(api):
    topic = api.topic()
    path, headers = f'/topics/{topic}/partitions/0/records?offset=latest&format=json', {'Accept': 'text/event-stream'}
    with Api(api.url).request('GET', path, headers=headers, stream=True) as response:
        assert next(response.iter_lines(chunk_size=1)) == b'id: -1'
    api.produce(topic, ['missed'])
    with Api(api.url).request('GET', path, headers=headers | {'Last-Event-ID': '-1'}, stream=True) as response:
        assert next(events(response)) == (0, 'missed')
    assert error_of(api.request('GET', f'/topics/{topic}/partitions/0/records?offset=-1')) == 400


def share_consumer(api, node, topic, format='json'):
    """The path of a member of a new group, which starts at the beginning of the topic."""
    group = unique('queue')
    node.run(
        'configs',
        '--alter',
        '--entity-type',
        'groups',
        '--entity-name',
        group,
        '--add-config',
        'share.auto.offset.reset=earliest',
    )
    return api.path_of(api.call('POST', f'/share-consumers/{group}', {'topics': [topic], 'format': format}))


def check_queue(api, node):
    topic = api.topic()
    api.produce(topic, ['accept', 'release', 'reject', 'forgotten'])
    worker = share_consumer(api, node, topic)

    def acknowledge(*pairs):
        return api.request(
            'POST',
            f'{worker}/acknowledgements',
            {'acknowledgements': [at(topic, offset=offset, type=type) for offset, type in pairs]},
        )

    assert [record['delivery_count'] for record in api.poll(worker)] == [1] * 4
    assert acknowledge((0, 'accept'), (1, 'release'), (2, 'reject')).status_code == 204
    repeated = acknowledge((0, 'accept'))
    assert (error_of(repeated), repeated.json()['failures'][0]['offset']) == (40903, 0)
    again = {}
    while len(again) < 2:
        records = api.poll(worker)
        again |= {record['value']: record['delivery_count'] for record in records}
        assert records and acknowledge(*((record['offset'], 'accept') for record in records)).ok
    assert again == {'release': 2, 'forgotten': 2}
    api.produce(topic, ['last'])
    assert values(api.poll(worker)) == ['last']
    api.call('DELETE', worker)


def test_share_group_is_a_queue(api, broker):
    check_queue(api, broker)


def test_queue_keeps_its_records_while_the_registry_is_down(api, broker, start_proxy):
    topic = api.topic()
    assert api.send(topic, [{'value': number} for number in range(3)], 'avro', value_schema='"int"').ok
    uncached = start_proxy({})
    worker = share_consumer(uncached, broker, topic, 'avro')
    broker.registries[0].stop()
    try:
        for _ in range(7):  # the delivery limit is 5
            assert error_of(uncached.request('GET', f'{worker}/records?timeout=60000')) == 50003
    finally:
        broker.registries[0].start()
    records = uncached.poll(worker)
    assert [(record['value'], record['delivery_count']) for record in records] == [(0, 1), (1, 1), (2, 1)]
    uncached.call(
        'POST', f'{worker}/acknowledgements', {'acknowledgements': [at(topic, offset=offset) for offset in range(3)]}
    )


def test_queue_keeps_its_records_for_a_worker_that_retries_slowly():
    lock_s = 4
    with dohle.Broker(
        settings={'group.share.min.record.lock.duration.ms': 1000, 'group.share.record.lock.duration.ms': 1000 * lock_s}
    ) as broker:
        registry = broker.start_registry()
        writer, uncached = (Api(broker.start_rest_proxy().url) for _ in range(2))
        topic = writer.topic()
        assert writer.send(topic, [{'value': 7}], 'avro', value_schema='"int"').ok
        worker = share_consumer(uncached, broker, topic, 'avro')
        registry.stop()
        for pause_s in (1.5 * lock_s, 0):
            assert error_of(uncached.request('GET', f'{worker}/records?timeout=60000')) == 50003
            time.sleep(pause_s)
        registry.start()
        assert [(record['value'], record['delivery_count']) for record in uncached.poll(worker)] == [(7, 1)]
        uncached.call('POST', f'{worker}/acknowledgements', {'acknowledgements': [at(topic, offset=0)]})


def test_a_burst_of_polls_leaves_few_instances_with_records_in_memory(start_proxy):
    """Each instance fetches about 1 MiB, and returns one small record."""
    proxy = start_proxy({})
    topic, count = proxy.topic(), 200
    proxy.produce(topic, [0, 1, 'x' * 900_000])
    instances = [proxy.consumer() for _ in range(count)]
    for instance in instances:
        proxy.call('POST', f'{instance}/assignments', {'partitions': [at(topic)]})

    def peak_mib():
        return (
            int(pathlib.Path(f'/proc/{proxy.process.pid}/status').read_text().partition('VmHWM:')[2].split()[0]) / 1024
        )

    before_mib = peak_mib()
    with contextlib.closing(
        http.client.HTTPConnection(proxy.url.removeprefix('http://'))
    ) as connection:  # requests is too slow for a burst
        for value, instance in itertools.product((0, 1), instances):
            connection.request('GET', f'{instance}/records?max_bytes=1&timeout=60000')
            assert values(json.load(connection.getresponse())) == [value]
    assert peak_mib() - before_mib < 55


def test_a_commit_that_overlaps_a_rebalance_keeps_the_member_in_its_group(broker, api):
    """The other member's proxy is frozen, so the first member is still joining when it commits."""
    topic, group, other = api.topic(3), unique('group'), broker.start_rest_proxy()
    for partition in range(3):
        api.produce(topic, [partition], partition=partition)
    first = api.consumer(topic, group)
    Api(other.url).consumer(topic, group)
    records = api.poll(first)
    members = lambda: {
        member['consumer_id'] for member in api.get(f'{api.v3}/consumer-groups/{group}/consumers')['data']
    }
    before = members()
    with ThreadPoolExecutor() as threads:
        other.pause()
        third = threads.submit(Api(api.url).consumer, topic, group)
        eventually_equal(lambda: len(members()), 3)
        time.sleep(2)  # two heartbeats; no API shows who has rejoined
        commit = threads.submit(Api(api.url).call, 'POST', f'{first}/offsets')
        time.sleep(1)
        other.resume()
        commit.result()
        third.result()
    assert members() > before and len(members()) == 3
    assert {(topic, record['partition']): 1 for record in records}.items() <= Clients(broker).committed_offsets(
        group
    ).items()
    assert other.stop() == 0


def test_dropping_the_read_ahead_skips_no_record_of_a_recreated_topic(broker, start_proxy):
    settings = {'consumer.metadata.max.age.ms': 100, 'consumer.allow.auto.create.topics': False}
    settings['memory.limit.bytes'] = 8 << 20  # for the read-ahead of three instances
    proxy, clients = start_proxy(settings), Clients(broker)
    topic = proxy.topic()
    proxy.produce(topic, ['old'] * 3)
    instance = proxy.consumer(topic)
    assert values(proxy.poll(instance, max_bytes=1)) == ['old']
    clients.delete_topic(topic)
    clients.produce(clients.create_topic(topic), list('01234'))
    proxy.process.wait_until(lambda: 'was re-created' in proxy.process.log)
    for _ in range(4):
        assert proxy.poll(proxy.consumer(topic))
    assert values(proxy.poll(instance))[0] == 0
