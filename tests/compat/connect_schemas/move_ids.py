"""Copies three records, with GUIDs and an id in headers instead of their prefixes: move_ids.py URL BOOTSTRAP SOURCE TARGET."""

import json
import sys
import urllib.request
import uuid

from confluent_kafka import Consumer, Producer, TopicPartition

URL, BOOTSTRAP, SOURCE, TARGET = sys.argv[1:]

with urllib.request.urlopen(f'{URL}/subjects/{SOURCE}-value/versions/latest', timeout=60) as response:
    schema = json.load(response)
consumer = Consumer({'bootstrap.servers': BOOTSTRAP, 'group.id': TARGET, 'enable.auto.commit': False})
consumer.assign([TopicPartition(SOURCE, 0, 0)])
producer = Producer({'bootstrap.servers': BOOTSTRAP, 'enable.idempotence': True})
for has_guid in (True, False, True):
    value = consumer.poll(60).value()
    # Protobuf's message indexes are a count and the indexes, here of one zigzag byte each.
    end = 6 + value[5] // 2 if schema.get('schemaType') == 'PROTOBUF' else 5
    name = b'\x01' + uuid.UUID(schema['guid']).bytes if has_guid else value[:5]
    producer.produce(TARGET, value[end:], partition=0, headers={'__value_schema_id': name + value[5:end]})
assert producer.flush(60) == 0
consumer.close()
