"""Prepares and inspects a cluster with librdkafka, which shares no code with the product."""

import contextlib
import itertools
import secrets

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
    admin,
)
from fixtures import WAIT_S, eventually


def results(futures):
    return [future.result(WAIT_S) for future in futures.values()]


class Clients:
    """Acts as the super user, unless a method is given a user. A change has reached all running brokers when its method returns."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.brokers = cluster.nodes[: cluster.brokers]
        self.admin = admin.AdminClient({**cluster.client_config(), 'log_level': 0})  # It outlives the brokers.
        self._markers = itertools.count(1_000_000)

    def add_user(self, name, acls):
        """Creates a SCRAM user with ACLs in the form of acls.py, and returns its name."""
        assert name not in self.cluster.credentials.passwords, 'another test has a user of this name'
        password = self.cluster.credentials.passwords[name] = secrets.token_hex(12)
        scram = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_512, 4096)
        results(
            self.admin.alter_user_scram_credentials(
                [admin.UserScramCredentialUpsertion(name, scram, password.encode())]
            )
        )
        self.grant(name, acls)
        return name

    def grant(self, user, acls):
        if bindings := {
            _binding(user, kind, name, operation) for kind, name, operations in acls for operation in operations.split()
        }:
            results(self.admin.create_acls(list(bindings)))
        self.wait_for_metadata()

    def create_topic(self, name, partitions=1, **options):
        """Returns the name. `options` are those of NewTopic, such as config and replica_assignment."""
        results(self.admin.create_topics([admin.NewTopic(name, partitions, **options)]))
        self.wait_for_metadata()
        return name

    def delete_topic(self, name):
        results(self.admin.delete_topics([name]))
        self.wait_for_metadata()

    def wait_for_metadata(self):
        """Waits until the running brokers have applied all changes so far. They apply them in order, so a harmless setting serves as a marker."""
        marker = admin.ConfigEntry(
            'max.connections.per.ip', str(next(self._markers)), incremental_operation=admin.AlterConfigOpType.SET
        )
        for broker in self.brokers:
            if broker.is_running and not broker.is_paused:
                # librdkafka forgets a broker that was down until it requests metadata again.
                eventually(lambda: broker.id in self.admin.list_topics(timeout=WAIT_S).brokers)
                results(
                    self.admin.incremental_alter_configs(
                        [admin.ConfigResource('broker', str(broker.id), incremental_configs=[marker])]
                    )
                )
                eventually(lambda: self.settings('broker', broker.id)[marker.name] == marker.value)

    def settings(self, kind, name):
        """The effective settings of a 'topic' or 'broker'."""
        [entries] = results(self.admin.describe_configs([admin.ConfigResource(kind, str(name))]))
        return {key: entry.value for key, entry in entries.items()}

    def partitions(self, topic):
        """Each has an id, a leader, replicas and isrs. A missing topic has none."""
        return list(self.admin.list_topics(topic, WAIT_S).topics[topic].partitions.values())

    def committed_offsets(self, group):
        [found] = results(self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)]))
        return {(each.topic, each.partition): each.offset for each in found.topic_partitions}

    def produce(self, topic, values, user='admin'):
        """Raises KafkaException unless all values are acknowledged."""
        reports = []
        producer = Producer(
            {**self.cluster.client_config(user), 'enable.idempotence': True, 'message.max.bytes': 10 << 20}
        )
        for value in values:
            producer.produce(topic, value, on_delivery=lambda error, _: reports.append(error))
        if producer.flush(WAIT_S):
            raise TimeoutError(f'{topic} has not acknowledged all records')
        for error in filter(None, reports):
            raise KafkaException(error)

    def consumer(self, user='admin', settings=None):
        """A context manager for a read_committed consumer."""
        defaults = {'group.id': 'inspection', 'auto.offset.reset': 'earliest', 'enable.auto.commit': False}
        return contextlib.closing(Consumer({**self.cluster.client_config(user), **defaults, **(settings or {})}))

    def read(self, topic):
        """All committed records up to the last stable offsets, ordered by partition and offset."""
        records = []
        unfinished = {partition.id for partition in self.partitions(topic)}
        with self.consumer(settings={'enable.partition.eof': True, 'fetch.wait.max.ms': 50}) as consumer:
            consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in unfinished])
            while unfinished:
                if (record := consumer.poll(WAIT_S)) is None:
                    raise TimeoutError(f'Partitions {unfinished} of {topic} cannot be read')
                if not record.error():
                    records.append(record)
                elif record.error().code() == KafkaError._PARTITION_EOF:
                    unfinished.discard(record.partition())
                else:
                    raise KafkaException(record.error())
        return sorted(records, key=lambda record: (record.partition(), record.offset()))

    def values(self, topic):
        return [record.value().decode() for record in self.read(topic)]


def _binding(user, kind, name, operation):
    pattern, name = ('PREFIXED', name[:-1]) if name.endswith('*') and name != '*' else ('LITERAL', name)
    resource = 'broker' if kind == 'cluster' else kind  # librdkafka's name for it
    return admin.AclBinding(resource, name, pattern, f'User:{user}', '*', operation, 'ALLOW')
