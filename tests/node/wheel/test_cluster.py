"""Clusters, as independent clients see them."""

import asyncio
import json
import os
import pathlib
import random
import re
import signal
import ssl
import urllib.request

import aiokafka
import confluent_kafka
import dohle
import kafka
import pytest

WAIT_S = 120
AUTHORIZER = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}


def produce(config, value, topic='orders'):
    errors = []
    producer = confluent_kafka.Producer(config)
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error and error.name()))
    producer.flush(WAIT_S)
    return errors == [None]


async def produce_with_aiokafka(config, value):
    async with aiokafka.AIOKafkaProducer(**config) as producer:
        await producer.send_and_wait('orders', value)


def consume(cluster, count):
    return cluster.run('console-consumer', '--topic', 'orders', '--from-beginning', '--max-messages', count).split()


def rest(url, body=None):
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {'Content-Type': 'application/json'})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_S) as response:
        return json.load(response)


def metadata_of(node, topic=None):
    return confluent_kafka.Producer({'bootstrap.servers': node.addresses['PLAINTEXT']}).list_topics(topic, WAIT_S)


@pytest.mark.parametrize('dohle_cluster', [{}, {'brokers': 4}, {'controllers': 1}], indirect=True, ids=str)
def test_a_new_cluster_accepts_a_record_on_three_replicas(dohle_cluster):
    brokers = dohle_cluster.brokers
    assert [len(metadata_of(node).brokers) for node in dohle_cluster.nodes[:brokers]] == [brokers] * brokers
    dohle_cluster.run('topics', '--create', '--topic', 'orders', '--config', 'min.insync.replicas=3')
    assert produce(dohle_cluster.client_config(), 'a')
    assert len(list(dohle_cluster.sandbox.directory.glob('*/*/orders-0'))) == 3


@pytest.mark.parametrize('brokers', [1, 2])
def test_transactions_and_groups_work_with_few_brokers(brokers):
    with dohle.Cluster(brokers) as cluster:
        producer = confluent_kafka.Producer(cluster.client_config() | {'transactional.id': 't'})
        producer.init_transactions(WAIT_S)
        producer.begin_transaction()
        producer.produce('orders', 'a')
        producer.commit_transaction(WAIT_S)
        assert consume(cluster, 1) == ['a']


@pytest.mark.parametrize(('fault', 'status'), [('kill', -signal.SIGKILL), ('stop', 0)])
def test_a_restarted_node_is_in_sync(dohle_cluster, fault, status):
    assert produce(dohle_cluster.client_config(), 'a')
    node = dohle_cluster.nodes[0]
    assert getattr(node, fault)() == status
    assert produce(dohle_cluster.client_config(), 'b')
    node.start()
    assert node.id in metadata_of(node, 'orders').topics['orders'].partitions[0].isrs


@pytest.mark.dohle(controllers=1, settings={'replica.lag.time.max.ms': 1000, 'broker.session.timeout.ms': 120000})
def test_a_cluster_is_ready_only_when_a_resumed_node_is_in_sync(dohle_cluster):
    def isr():
        return metadata_of(leader, 'orders').topics['orders'].partitions[0].isrs

    follower, leader, _, controller = dohle_cluster.nodes
    dohle_cluster.run('topics', '--create', '--topic', 'orders', '--replica-assignment', '1:2:0')
    dohle_cluster.run('topics', '--create', '--topic', 'idle', '--replica-assignment', '0,0')
    follower.pause()
    assert produce({'bootstrap.servers': leader.addresses['PLAINTEXT'], 'acks': 1}, 'a')
    leader.wait_until(lambda: follower.id not in isr())
    # The follower cannot rejoin while the controller is frozen, although each broker reports that it is ready.
    controller.pause()
    follower.resume()
    dohle_cluster.sandbox.timeout_s = 1
    with pytest.raises(dohle.Error, match='Timed out'):
        leader._wait_until_ready(dohle_cluster.nodes)
    dohle_cluster.sandbox.timeout_s = WAIT_S
    controller.resume()
    dohle_cluster.wait_until_ready()


@pytest.mark.parametrize('dohle_cluster', [{}, {'controllers': 1}], indirect=True, ids=str)
def test_a_killed_cluster_starts_node_by_node(dohle_cluster):
    assert produce(dohle_cluster.client_config(), 'a')
    for node in dohle_cluster.nodes:
        node.kill()
    with pytest.raises(dohle.Error, match='majority'):
        dohle_cluster.wait_until_ready()
    for node in reversed(dohle_cluster.nodes):
        node.start()
    assert metadata_of(node, 'orders').topics['orders'].partitions[0].leader >= 0
    assert consume(dohle_cluster, 1) == ['a']


def test_a_paused_node_responds_only_after_resume(dohle_broker):
    node = dohle_broker.nodes[0]
    node.pause()
    with pytest.raises(confluent_kafka.KafkaException):
        confluent_kafka.Producer(dohle_broker.client_config()).list_topics(timeout=0.3)
    node.resume()
    assert produce(dohle_broker.client_config(), 'a')
    node.pause()
    assert node.stop() == 0


@pytest.mark.parametrize('security', ['SSL', 'sasl_plaintext', 'SASL_SSL'])
def test_each_kind_of_client_logs_in_as_its_user(security, temporary):
    with dohle.Cluster(2, security=security, users={'alice': 'a "b", [c]=\\d'}, settings=AUTHORIZER) as cluster:
        assert produce(cluster.client_config(), 'a')
        assert not produce(cluster.client_config('alice'), 'denied')
        producer = kafka.KafkaProducer(**cluster.kafka_python_config())
        producer.send('orders', b'b').get(WAIT_S)
        producer.close()
        asyncio.run(produce_with_aiokafka(cluster.aiokafka_config(), b'c'))
        assert consume(cluster, 3) == ['a', 'b', 'c']
        with pytest.raises(dohle.CommandError, match='(?i)authorization'):
            cluster.run('topics', '--create', '--topic', 'denied', user='alice')


@pytest.mark.dohle(
    controllers=3,
    racks=['a', 'b', 'c'],
    log_dirs=2,
    shards=2,
    security='SASL_SSL',
    users={'지민': 'secret'},
    settings=AUTHORIZER,
    listeners={'CLIENT-TLS': 'SASL_SSL', 'INTERNAL': 'SASL_SSL'},
    registry=True,
    connect=True,
    broker_settings={'message.max.bytes': 2000000},
    node_settings={1: {'message.max.bytes': 3000000}},
)
def test_a_deployment_like_production(dohle_cluster):
    cluster = dohle_cluster
    assert cluster.cluster_id in cluster.run('cluster', 'cluster-id')
    assert sorted(
        re.findall(r'(?m)^(\d).*(?:Leader|Follower)', cluster.run('metadata-quorum', 'describe', '--replication'))
    ) == ['3', '4', '5']
    assert sorted(re.findall(r'id: (\d) rack: (\w)', cluster.run('broker-api-versions'))) == [
        ('0', 'a'),
        ('1', 'b'),
        ('2', 'c'),
    ]
    assert cluster.run('log-dirs', '--describe').count('"logDir"') == 6
    for broker, size in enumerate([2000000, 3000000]):
        assert f' message.max.bytes={size} ' in cluster.run('configs', '--describe', '--all', '--broker', broker)
    assert not re.search('(?i)message.max|internal|rack', cluster.nodes[3].config_file.read_text())

    cluster.run('acls', '--add', '--allow-principal', 'User:지민', '--producer', '--topic', 'orders')
    cluster.nodes[0].wait_until(lambda: produce(cluster.client_config('지민', listener='INTERNAL'), 'a'))
    cluster.nodes[0].wait_until(lambda: cluster.run('topics', '--list', user='지민').split() == ['orders'])
    assert rest(f'{cluster.registry_url}/subjects/orders/versions', {'schema': '"string"'})['id'] == 1
    assert rest(cluster.connect_url)['kafka_cluster_id'] == cluster.cluster_id


def test_services_work_and_ignore_the_applications_variables(monkeypatch):
    monkeypatch.setenv('SCHEMA_REGISTRY_LISTENERS', 'nonsense')
    monkeypatch.setenv('CONNECT_LISTENERS', 'nonsense')
    with dohle.Broker(
        registry={'schema.compatibility.level': 'full'}, connect={'plugin.path': 'connect-file'}
    ) as broker:
        broker.registries[0].kill()
        broker.registries[0].start()
        assert rest(f'{broker.registry_url}/config')['compatibilityLevel'] == 'FULL'
        source = broker.sandbox.directory / 'lines'
        source.write_text('espresso\n')
        rest(
            f'{broker.connect_url}/connectors',
            {'name': 'c', 'config': {'connector.class': 'FileStreamSource', 'file': str(source), 'topic': 'orders'}},
        )
        consumer = broker.spawn('console-consumer', '--topic', 'orders', '--from-beginning')
        consumer.wait_until(lambda: 'espresso' in consumer.log)


@pytest.mark.dohle(security='SASL_SSL', env={'CONSOLE_CLUSTERS': 'shop'})
def test_services_with_https_require_a_login(dohle_broker):
    secured = {'https': True, 'logins': {'지민': 'secret'}}
    tls = ssl.create_default_context(cafile=dohle_broker.credentials.ca_file)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
    for url in (
        f'{dohle_broker.start_registry(**secured).url}/subjects',
        f'{dohle_broker.start_connect(**secured).url}/connectors',
        f'{dohle_broker.start_console(https=True).url}/api/v1/clusters/shop/topics',
    ):
        assert url.startswith('https://')
        with pytest.raises(OSError, match='HTTP Error 401'):
            opener.open(url, timeout=WAIT_S)


@pytest.mark.dohle(registry=True, connect=True)
def test_everything_listens_on_loopback(dohle_broker):
    processes = [*dohle_broker.nodes, *dohle_broker.registries, *dohle_broker.workers]
    for process in processes:
        process.pause()  # so that its descriptors stay as they are
    descriptors = {
        os.readlink(path) for process in processes for path in pathlib.Path(f'/proc/{process.pid}/fd').iterdir()
    }
    rows = [line.split() for table in pathlib.Path('/proc/net').glob('tcp*') for line in table.read_text().splitlines()]
    assert {row[1].split(':')[0] for row in rows if row[3] == '0A' and f'socket:[{row[9]}]' in descriptors} == {
        '0100007F'
    }


@pytest.mark.dohle(registry=True, connect=True, rest=True, console=True)
def test_servers_know_each_other(dohle_broker):
    def call(url, body=None):
        request = urllib.request.Request(
            url, body and json.dumps(body).encode(), {'Content-Type': 'application/json', 'Accept': '*/*'}
        )
        return (
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_S).read().decode()
        )

    dohle_broker.run('topics', '--create', '--topic', 'users', '--config', 'confluent.value.schema.validation=true')
    call(
        f'{dohle_broker.connect_url}/connectors',
        {
            'name': 'generator',
            'config': {
                'connector.class': 'DatagenConnector',
                'kafka.topic': 'users',
                'quickstart': 'users',
                'key.converter': 'AvroConverter',
                'value.converter': 'AvroConverter',
            },
        },
    )
    wait_until, console = dohle_broker.nodes[0].wait_until, f'{dohle_broker.console_url}/api/v1/clusters/local'
    wait_until(
        lambda: 'userid' in call(f'{dohle_broker.rest_url}/topics/users/partitions/0/records?offset=0&format=avro')
    )
    assert 'generator' in call(f'{console}/connect/connectors')
    assert 'users-value' in call(f'{console}/registry/subjects')
    wait_until(lambda: '"bytesIn":{' in call(f'{console}/overview'))


def test_servers_that_start_later_know_each_other():
    with dohle.Broker() as broker:
        broker.start_registry(logins={'alice': 'secret'})
        registry, worker, console = broker.start_registry(), broker.start_connect(), broker.start_console()
        assert console.settings['schema.registry.url'] == worker.settings['default.schema.registry.url'] == registry.url
        assert console.settings['connect.url'] == worker.url
        console.wait_until(lambda: '"bytesIn":{' in console._get('/api/v1/clusters/local/overview'))


def test_fixed_port():
    with dohle.Sandbox() as sandbox, dohle.Broker(port=(port := sandbox.reserve_port())):
        assert produce({'bootstrap.servers': f'127.0.0.1:{port}'}, 'a')
        with pytest.raises(dohle.Error, match=f'{port}.*choose another'):
            dohle.Broker(port=port).start()


def test_a_node_takes_little_disk_space(dohle_broker):
    assert produce(dohle_broker.client_config(), 'a')
    dohle_broker.nodes[0].kill()
    assert sum(path.stat().st_blocks * 512 for path in dohle_broker.sandbox.directory.rglob('*')) < 16 << 20


def test_any_text_of_a_setting_reaches_a_restarted_node(dohle_broker):
    node = dohle_broker.nodes[0]
    node.settings['broker.rack'] = rack = 'a' + ''.join(random.choices(' \\=:#!"\n\tué한😀', k=200)) + 'z'
    node.stop()
    node.start()
    assert f'rack: {rack}' in dohle_broker.run('broker-api-versions')


@pytest.mark.parametrize(
    ('options', 'cause'),
    [
        ({'settings': {'num.partitions': 'many'}}, 'num.partitions'),
        ({'security': 'SSL', 'node_settings': {2: {'ssl.keystore.location': 'absent.pem'}}}, 'absent.pem'),
        ({'brokers': 1, 'registry': {'schema.compatibility.level': 'sideways'}}, 'sideways'),
        ({'settings': {'listeners': 'PLAINTEXT://127.0.0.1:0'}}, 'sets listeners itself'),
        *(
            ({'brokers': 1, service: {'listeners': 'http://127.0.0.1:0'}}, 'sets listeners itself')
            for service in ('registry', 'connect')
        ),
        ({'settings': AUTHORIZER}, 'as User:ANONYMOUS'),
        ({'settings': AUTHORIZER, 'listeners': {'CLIENT': 'SASL_SSL'}}, 'as User:ANONYMOUS'),
        ({'settings': AUTHORIZER | {'super.users': 'User:admin'}, 'security': 'SSL'}, 'as User:node'),
        ({'security': 'tls'}, 'SASL_SSL'),
        ({'brokers': 0}, 'at least 1'),
        ({'node_settings': {3: {}}}, 'node ids'),
        ({'users': ['alice']}, 'dict'),
    ],
    ids=str,
)
def test_a_mistake_is_named_and_leaves_nothing(options, cause, temporary):
    with pytest.raises((dohle.Error, ValueError, TypeError)) as raised:
        dohle.Cluster(**options).start()
    assert cause in str(raised.value)
    assert not list(temporary.iterdir())


@pytest.mark.dohle(brokers=2, settings=AUTHORIZER | {'super.users': 'User:admin; User:ANONYMOUS'})
def test_an_authorizer_works_without_authentication(dohle_cluster):
    assert produce(dohle_cluster.client_config(), 'a')


def test_a_tool_runs_under_each_of_its_names(dohle_broker):
    for name in ('features', 'kafka-features', 'kafka-features.sh'):
        assert 'metadata.version' in dohle_broker.run(name, 'describe')


def test_a_timeout_shows_what_the_command_has_printed():
    with dohle.Sandbox(timeout_s=3) as sandbox, pytest.raises(dohle.Error, match='(?m)^first record$'):
        sandbox.run(['sh', '-c', 'echo first record; exec sleep 600'])


def test_a_cluster_that_was_not_started_says_so():
    with pytest.raises(dohle.Error, match='`with`'):
        dohle.Broker().client_config()
