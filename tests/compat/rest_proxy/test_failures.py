"""Two proxies behind nginx, and the deaths of proxies and brokers."""

import concurrent.futures
import contextlib
import itertools
import json
import shutil
import socket
import threading

import dohle
import pytest
import requests
from deployment.clients import Clients
from fixtures import eventually, eventually_equal

from .api import Api, error_of, unique, values

pytestmark = pytest.mark.shards(1)

NGINX = """
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  upstream proxies {{ {servers} }}
  server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://proxies; proxy_set_header Host $http_host; }} }}
}}
"""


def balanced_proxies(cluster, settings=None):
    """The URL of nginx, which alternates between two proxies, and those."""
    proxies = [cluster.start_rest_proxy(settings) for _ in range(2)]
    for proxy in proxies:
        proxy.stop()
        proxy.settings['peers'] = [each.url for each in proxies]
        proxy.start()
    port, config = cluster.sandbox.reserve_port(), proxies[0].directory / 'nginx.conf'
    config.write_text(
        NGINX.format(
            port=port, servers=''.join(f'server {proxy.url.removeprefix("http://")} max_fails=0;' for proxy in proxies)
        )
    )
    nginx = cluster.sandbox.spawn(
        'nginx', [shutil.which('nginx') or '/usr/sbin/nginx', '-e', 'stderr', '-p', config.parent, '-c', config]
    )
    nginx.wait_until(lambda: socket.create_connection(('127.0.0.1', port)))
    return f'http://127.0.0.1:{port}', proxies


@pytest.mark.requires('nginx')
def test_any_proxy_serves_any_instance(broker):
    url, proxies = balanced_proxies(broker)
    api, owner, other = Api(url), *(Api(proxy.url) for proxy in proxies)
    topic, group = api.topic(), unique('회계')
    api.produce(topic, list(range(6)))
    instance = owner.consumer(group=group, name='one')
    assert error_of(other.request('POST', f'/consumers/{group}', {'name': 'one'})) == 40902
    assert api.get(instance)['base_uri'].endswith(instance)
    api.call('POST', f'{instance}/subscription', {'topics': [topic]})
    assert [values(api.poll(instance, max_bytes=1)) for _ in range(6)] == [[value] for value in range(6)]
    other.call('POST', f'{instance}/offsets')
    assert (
        other.call('GET', f'{instance}/offsets', {'partitions': [{'topic': topic, 'partition': 0}]})['offsets'][0][
            'offset'
        ]
        == 6
    )
    assert other.metric('forwarded_requests_total') >= 5
    assert api.send_v3(topic, b'{"value": {"type": "JSON", "data": 6}}')[0]['offset'] == 6
    assert values(other.poll(instance)) == [6]

    # The owner ends a forwarded poll whose client has gone, and then serves the next request.
    with pytest.raises(requests.Timeout):
        Api(other.url).request('GET', f'{instance}/records?timeout=60000', timeout=0.5)
    assert owner.request('GET', f'{instance}/subscription', timeout=50).ok
    api.produce(topic, [7])
    assert values(api.poll(instance)) == [7]

    proxies[0].kill()
    eventually_equal(lambda: error_of(other.request('GET', f'{instance}/records')), 40403)


def test_failure_is_reported_while_kafka_is_down(dohle_broker):
    timeouts = {'client.request.timeout.ms': 1000, 'client.default.api.timeout.ms': 1000, 'producer.max.block.ms': 1000}
    api = Api(dohle_broker.start_rest_proxy(timeouts).url)
    eventually(lambda: api.send('orders', [{}]).ok)
    failed = api.metric('failed_records_total')
    dohle_broker.nodes[0].kill()
    assert error_of(api.send('orders', [{}, {}])) == 50003
    assert api.request('GET', '/health').status_code == 503
    assert api.metric('failed_records_total') == failed + 2
    dohle_broker.nodes[0].start()
    eventually(lambda: api.request('GET', '/health').ok and api.send('orders', [{}]).ok)


@pytest.mark.parametrize('creates_topics', [False, True])
def test_produce_to_a_topic_that_another_client_has_deleted(creates_topics):
    with dohle.Broker(settings={'auto.create.topics.enable': creates_topics}) as broker:
        api, clients = Api(broker.start_rest_proxy().url), Clients(broker)
        api.produce(clients.create_topic('orders'), [1])
        clients.delete_topic('orders')
        if not creates_topics:
            assert error_of(api.send('orders', [{'value': 2}])) == 40401  # 50003 after the delivery timeout
            clients.create_topic('orders')
        api.produce('orders', [3])
        assert clients.values('orders') == ['3']


def produce_until(stop, url, topic, name, stored):
    """Adds the value of each record that is reported as stored to `stored`, by its partition and offset."""
    api = Api(url)
    for number in itertools.count():
        sent = [f'{name}-{number}-{index}' for index in range(5)]
        with contextlib.suppress(requests.RequestException, ValueError):
            if name == 'v2':
                places = [
                    (entry['partition'], entry['offset'])
                    for entry in api.send(topic, [{'key': value, 'value': value} for value in sent])
                    .json()
                    .get('offsets', [])
                ]
            else:
                body = (json.dumps({'value': {'type': 'JSON', 'data': value}}).encode() for value in sent)
                lines = api.request('POST', f'/v3/clusters/any/topics/{topic}/records', body).text.splitlines()
                places = [(report.get('partition_id'), report.get('offset')) for report in map(json.loads, lines)]
            stored += [(place, value) for place, value in zip(places, sent, strict=False) if place[1] is not None]
        if stop.wait(0.02):
            return


def consume_until(stop, url, topic, received):
    """As the manual advises: it commits what it has processed, and replaces its instance after any failure."""
    api = Api(url)
    while not stop.wait(0.05):
        instance = None
        with contextlib.suppress(requests.RequestException, AssertionError):
            instance = api.consumer(topic, 'survivors')
            while not stop.wait(0.05):
                received.update(values(api.get(f'{instance}/records')))
                api.call('POST', f'{instance}/offsets')
        with contextlib.suppress(requests.RequestException):
            api.request('DELETE', instance or '/')


@pytest.mark.requires('nginx')
def test_nothing_reported_as_stored_is_lost():
    with (
        dohle.Cluster(settings={'group.min.session.timeout.ms': 1000}) as cluster,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        url, proxies = balanced_proxies(cluster, {'consumer.session.timeout.ms': 3000})
        topic, stored, received = Api(url).topic(3), [], set()
        stop_producers, stop_consumer = threading.Event(), threading.Event()
        producers = [pool.submit(produce_until, stop_producers, url, topic, name, stored) for name in ('v2', 'v3')]
        consumer = pool.submit(consume_until, stop_consumer, url, topic, received)

        def wait_for_progress():
            count = len(stored)
            eventually(lambda: len(stored) > count + 50)

        try:
            eventually(lambda: received)
            for victims in zip(itertools.cycle(proxies), cluster.nodes):
                for victim in victims:
                    wait_for_progress()
                    victim.kill()
                wait_for_progress()
                for victim in reversed(victims):
                    victim.start()
            stop_producers.set()
            for producer in producers:
                producer.result()
            eventually_equal(lambda: {value for _, value in stored} - received, set())
        finally:
            stop_producers.set()
            stop_consumer.set()
        consumer.result()
        log = {
            (record.partition(), record.offset()): json.loads(record.value()) for record in Clients(cluster).read(topic)
        }
    assert {value[:2] for _, value in stored} == {'v2', 'v3'}
    assert [(place, value) for place, value in stored if log.get(place) != value and place[1] >= 0] == []
    assert {value for _, value in stored} <= set(log.values())


def test_produce_to_a_partition_that_the_recreated_topic_lacks(broker, api):
    topic, clients = api.topic(2), Clients(broker)
    api.produce(topic, [1], partition=1)
    clients.delete_topic(topic)
    clients.create_topic(topic)
    assert api.send(topic, [{'value': 2, 'partition': 1}]).status_code == 404
