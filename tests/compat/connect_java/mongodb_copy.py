"""Copies a changing collection with Debezium's source and MongoDB's own sink."""

import random

from fixtures import eventually

from .worker import consume

TOPIC = 'mongo.shop.items'


class MongoCopy:
    def __init__(self, broker, worker, client, uri):
        self.broker, self.source, self.target = broker, client.shop.items, client.copy.items
        self.random, self.changes = random.Random(1), 20
        self.source.insert_many({'_id': key, 'name': '처음', 'version': 0} for key in range(self.changes))
        broker.run('topics', '--create', '--topic', TOPIC)
        worker.put(
            'from-mongodb',
            'io.debezium.connector.mongodb.MongoDbConnector',
            {
                'mongodb.connection.string': uri,
                'topic.prefix': 'mongo',
                'collection.include.list': 'shop.items',
                'tombstones.on.delete': 'false',
            },
        )
        worker.put(
            'to-mongodb',
            'com.mongodb.kafka.connect.MongoSinkConnector',
            {
                'connection.uri': uri,
                'topics': TOPIC,
                'database': 'copy',
                'collection': 'items',
                'change.data.capture.handler': 'com.mongodb.kafka.connect.sink.cdc.debezium.mongodb.ChangeStreamHandler',
            },
        )
        self.verify()
        self.change()

    def change(self):
        for _ in range(50):
            key = {'_id': self.random.randrange(60)}
            self.changes += 1
            if self.random.random() > 0.2 or not self.source.delete_one(key).deleted_count:
                self.source.replace_one(key, {'name': '상품', 'version': self.changes}, upsert=True)

    def rows(self):
        return list(self.source.find().sort('_id'))

    def verify(self):
        """The copy becomes equal, and the topic has each change once."""
        eventually(lambda: list(self.target.find().sort('_id')), lambda copied: copied == self.rows())
        assert eventually(lambda: len(consume(self.broker, TOPIC)), lambda count: count >= self.changes) == self.changes
