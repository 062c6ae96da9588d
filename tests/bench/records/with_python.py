"""The script that `dohle produce` and `consume --csv` replace: with_python.py BROKER SCHEMA TOPIC (produce FILE | consume COUNT)."""

import csv
import datetime
import decimal
import io
import json
import sys

import fastavro
from confluent_kafka import Consumer, Producer, TopicPartition

broker, schema_text, topic, action, argument = sys.argv[1:]
schema = fastavro.parse_schema(json.loads(schema_text))
PREFIX = b'\0\0\0\0\1'


def produce(path: str) -> None:
    producer = Producer({'bootstrap.servers': broker, 'queue.buffering.max.messages': 2_000_000})
    with open(path, newline='', encoding='utf-8') as file:
        for row in csv.DictReader(file):
            order = row | {
                'id': int(row['id']),
                'count': int(row['count']),
                'weight': float(row['weight']),
                'paid': row['paid'] == 'true',
                'total': decimal.Decimal(row['total']),
                'at': datetime.datetime.fromisoformat(row['at']),
            }
            value = io.BytesIO()
            value.write(PREFIX)
            fastavro.schemaless_writer(value, schema, order)
            producer.produce(topic, value.getvalue(), row['id'])
    producer.flush()


def consume(count: int) -> None:
    consumer = Consumer({'bootstrap.servers': broker, 'group.id': 'unused', 'enable.auto.commit': False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    writer = csv.writer(sys.stdout)
    while count > 0:
        for record in consumer.consume(min(count, 1000), 1):
            writer.writerow(fastavro.schemaless_reader(io.BytesIO(record.value()[len(PREFIX) :]), schema).values())
            count -= 1
    consumer.close()


if action == 'produce':
    produce(argument)
else:
    consume(int(argument))
