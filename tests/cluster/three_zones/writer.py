"""writer.py FILE: writes to `orders` with librdkafka and the login of a Java properties file, until SIGTERM.

Each round has a new producer, so that it must connect and log in again. Fails unless each record is stored once.
"""

import pathlib
import re
import signal
import sys
import threading
import uuid

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

TIMEOUT_S = 120


def main(file: str) -> None:
    text = pathlib.Path(file).read_text()
    names = {
        'bootstrap.servers': r'bootstrap.servers=(.*)',
        'sasl.mechanism': r'sasl.mechanism=(.*)',
        'sasl.username': r'username="(.*?)"',
        'sasl.password': r'password="(.*?)"',
    }
    settings = {name: re.findall(pattern, text)[0] for name, pattern in names.items()}
    settings |= {'security.protocol': 'SASL_SSL', 'ssl.ca.location': 'prod/clients/ca.crt'}
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    run = uuid.uuid4().hex
    sent: list[bytes] = []
    errors: list[object] = []

    def on_error(error: KafkaError) -> None:
        if error.code() in (KafkaError._SSL, KafkaError._AUTHENTICATION):
            errors.append(error)

    while not stop.wait(0.1):
        producer = Producer({**settings, 'enable.idempotence': True, 'error_cb': on_error})
        for _ in range(30):
            sent.append(f'{run}-{len(sent)}'.encode())
            producer.produce('orders', sent[-1], key=sent[-1], on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(TIMEOUT_S) == 0
        assert not any(errors), list(filter(None, errors))
        print('acknowledged', len(sent), flush=True)

    consumer = Consumer({**settings, 'group.id': 'billing', 'enable.auto.commit': False, 'enable.partition.eof': True})
    unfinished = set(consumer.list_topics('orders', TIMEOUT_S).topics['orders'].partitions)
    consumer.assign([TopicPartition('orders', partition, OFFSET_BEGINNING) for partition in unfinished])
    stored = []
    while unfinished:
        record = consumer.poll(TIMEOUT_S)
        assert record is not None
        if record.error():
            unfinished.discard(record.partition() or 0)
        elif (value := record.value() or b'').startswith(run.encode()):
            stored.append(value)
    assert sorted(stored) == sorted(sent)


main(sys.argv[1])
