"""A client of librdkafka with its default settings. Client.java and sarama/main.go have the same command line.

produce SERVERS TOPIC        reads lines of PARTITION TIMESTAMP VALUE, and prints the values that were acknowledged
consume SERVERS TOPIC GROUP  prints "read VALUE" for each record

The one exception: a consumer looks for new partitions every 20 seconds, and not after five or ten minutes.
"""

import sys

from confluent_kafka import Consumer, Producer


def produce(servers: str, topic: str) -> None:
    producer = Producer({'bootstrap.servers': servers})
    for line in sys.stdin:
        partition, timestamp, value = line.split()
        producer.produce(
            topic,
            value,
            partition=int(partition),
            timestamp=int(timestamp),
            on_delivery=lambda error, record: error or print(record.value().decode()),
        )
    producer.flush()


def consume(servers: str, topic: str, group: str) -> None:
    consumer = Consumer({'bootstrap.servers': servers, 'group.id': group, 'topic.metadata.refresh.interval.ms': 20_000})
    consumer.subscribe([topic])
    while True:
        record = consumer.poll(1)
        if record is not None and not record.error():
            print('read', record.value().decode(), flush=True)


if __name__ == '__main__':
    if sys.argv[1] == 'produce':
        produce(*sys.argv[2:])
    else:
        consume(*sys.argv[2:])
