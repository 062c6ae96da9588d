"""A worker's REST API and JVM, and the records of its broker."""

import contextlib
import json
from pathlib import Path

import requests
from confluent_kafka import OFFSET_BEGINNING, Consumer, Message, Producer, TopicPartition
from fixtures import WAIT_S, eventually

SOURCE, SINK = 'probe.Probes$Source', 'probe.Probes$Sink'
STRINGS = {'value.converter': 'org.apache.kafka.connect.storage.StringConverter'}
PLAIN_JSON = {
    'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'value.converter.schemas.enable': 'false',
}
SUFFIX = {'transforms': 'java', 'transforms.java.type': 'probe.Probes$Suffix', 'transforms.java.suffix': '!'}
# A killed consumer keeps its partitions until its session expires.
QUICK_FAILOVER = {
    'consumer.session.timeout.ms': 6000,
    'consumer.heartbeat.interval.ms': 1000,
    'session.timeout.ms': 20_000,
}
EXACTLY_ONCE = {'exactly.once.source.support': 'enabled'}


class Worker:
    def __init__(self, process):
        self.process = process
        self.session = requests.Session()
        self.session.trust_env = False

    def request(self, method, path, body=None):
        return self.session.request(method, self.process.url + path, json=body, timeout=WAIT_S)

    def call(self, method, path, body=None):
        response = self.request(method, path, body)
        assert response.ok, response.text
        return response.json() if response.text else None

    def put(self, name, connector_class, config):
        self.call(
            'PUT',
            f'/connectors/{name}/config',
            {'connector.class': connector_class, **{key: str(value) for key, value in config.items()}},
        )

    def status(self, name):
        return self.call('GET', f'/connectors/{name}/status')

    def wait_for_task(self, name, **expected):
        """Returns the first task's status, merged with its progress."""

        def task():
            first = next(iter(self.status(name)['tasks']), {})
            return first | first.get('progress', {})

        return eventually(task, lambda found: expected.items() <= found.items())

    def offsets(self, name):
        return [entry['offset'] for entry in self.call('GET', f'/connectors/{name}/offsets')['offsets']]

    def jvm(self):
        """The id of the child process, or None."""
        return next(
            (
                int(path.name)
                for path in Path('/proc').glob('[0-9]*')
                if process_state(path.name)[1] == str(self.process.pid)
            ),
            None,
        )


def process_state(pid):
    """The state letter and the parent. A process that is gone counts as a zombie."""
    with contextlib.suppress(OSError):
        return Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[:2]
    return ['Z', None]


def produce(broker, topic, values, **options):
    producer = Producer(broker.client_config() | {'enable.idempotence': True})
    for value in values:
        producer.produce(topic, value, **options)
    assert producer.flush(WAIT_S) == 0


def consume(broker, topic, part=Message.value):
    """The committed records of partition 0."""
    with contextlib.closing(
        Consumer(broker.client_config() | {'group.id': 'unused', 'enable.partition.eof': True, 'fetch.wait.max.ms': 10})
    ) as consumer:
        if topic not in consumer.list_topics(timeout=WAIT_S).topics:
            return []
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        values = []
        while not (message := consumer.poll(WAIT_S)).error():
            values.append(part(message))
        return values


def source_lines(broker, topic, count):
    """Waits for at least so many records of the probe source."""
    return [
        json.loads(value)['payload']['text']
        for value in eventually(lambda: consume(broker, topic), lambda found: len(found) >= count)
    ]


def file_lines(file, count):
    return eventually(
        lambda: file.read_text().split('\n')[:-1] if file.exists() else [], lambda found: len(found) >= count
    )
