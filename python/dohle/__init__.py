"""Real Kafka brokers and clusters for tests.

with dohle.Broker() as broker:
    producer = confluent_kafka.Producer(broker.client_config())
"""

from ._cluster import Broker, Cluster, Node
from ._errors import CommandError, Error
from ._program import binary
from ._properties import Settings
from ._sandbox import Process, Sandbox
from ._security import Credentials
from ._service import Service

__all__ = [
    'Broker',
    'Cluster',
    'CommandError',
    'Credentials',
    'Error',
    'Node',
    'Process',
    'Sandbox',
    'Service',
    'Settings',
    'binary',
]
