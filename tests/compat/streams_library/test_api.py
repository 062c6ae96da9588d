"""Runs each case of cases.cc in a process of its own."""

import base64
import http.server
import os
import re
import threading
from pathlib import Path

import dohle
import pytest
from confluent_kafka.admin import NewTopic
from deployment.clients import Clients, results

from .applications import BROKER_SETTINGS

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

CASES = re.findall(r'(?m)^void (\w+)\(\) \{', Path(__file__).with_name('cases.cc').read_text())
TOPICS_BY_PARTITIONS = {
    1: 'single sizes encoded renewed doomed poisoned dead visits quiet idle slow blocked waiting replaced growing '
    'pending undone undone-rows',
    2: 'reused paused restored replicated articles sales',
}


class FailingRegistry(http.server.BaseHTTPRequestHandler):
    """Fails each request with the HTTP status that the client gives as its user name."""

    def do_GET(self):
        self.send_error(int(base64.b64decode(self.headers['Authorization'].split()[1]).split(b':')[0]))


@pytest.fixture(scope='module')
def failing_registry():
    with http.server.HTTPServer(('127.0.0.1', 0), FailingRegistry) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f'http://127.0.0.1:{server.server_port}'
        server.shutdown()


@pytest.fixture(scope='module')
def broker(shards):
    with dohle.Broker(shards=shards, settings=BROKER_SETTINGS, registry=True, timeout_s=300) as started:
        clients = Clients(started)
        results(
            clients.admin.create_topics(
                [NewTopic(name, count) for count, names in TOPICS_BY_PARTITIONS.items() for name in names.split()]
            )
        )
        yield started


@pytest.mark.parametrize('case', CASES)
def test_case(compiled, broker, failing_registry, tmp_path, case):
    env = {
        **os.environ,
        'FAILING_REGISTRY': failing_registry,
        'UNUSED_ADDRESS': f'127.0.0.1:{broker.sandbox.reserve_port()}',
    }
    broker.sandbox.run([compiled('cases'), broker.bootstrap_servers, tmp_path, broker.registry_url, case], env=env)
