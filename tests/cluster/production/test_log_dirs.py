"""Moves between a broker's log directories, which the balancer also makes."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Producer
from fixtures import WAIT_S, eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


def produce_until(done, config, topic):
    """Returns the outcome of each record. Batches that expand this much are validated in steps, so they are often in progress when a log moves."""
    outcomes = []
    producer = Producer({**config, 'compression.type': 'zstd', 'message.max.bytes': 4 << 20, 'linger.ms': 0})
    while not done.wait(0.002):
        producer.produce(topic, bytes(2 << 20), on_delivery=lambda error, _: outcomes.append(error and error.name()))
        assert producer.flush(WAIT_S) == 0
    return outcomes


def test_writes_with_log_append_time_succeed_while_the_log_moves(production, tmp_path):
    topic = production.create_topic('relocated', replica_assignment=[[0]])
    plan, done = tmp_path / 'plan.json', threading.Event()
    with ThreadPoolExecutor() as threads:
        writer = threads.submit(produce_until, done, production.cluster.client_config(), topic)
        try:
            for log_dir in production.brokers[0].log_dirs * 4:
                plan.write_text(
                    json.dumps(
                        {
                            'version': 1,
                            'partitions': [
                                {'topic': topic, 'partition': 0, 'replicas': [0], 'log_dirs': [str(log_dir)]}
                            ],
                        }
                    )
                )
                production.cluster.run(
                    'reassign-partitions', '--reassignment-json-file', plan, '--execute', '--additional'
                )
                eventually((log_dir / f'{topic}-0').exists)
        finally:
            done.set()
    production.delete_topic(topic)
    assert set(writer.result()) == {None}
