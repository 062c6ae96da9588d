"""The script of `make run`, with a stand-in for the build."""

import json
import pathlib

import pytest

from .installation import CHECKOUT, STOP
from .test_dev import listening_hosts


def make_run(dohle, build='', until='Processed a total of 3'):
    dohle.run(
        'mkdir -p tools/dev build/release && install /dev/null tools/dev/build.py && '
        'ln -s "$DOHLE_BINARY" build/release/dohle && ln -s dohle build/release/dohle-node'
    ).succeeds()
    (dohle.home / 'tools/dev/build.py').write_text(f'#!/bin/sh\n{build}\n')
    (dohle.home / 'tools/dev/run.sh').write_text((CHECKOUT / 'tools/dev/run.sh').read_text())
    return dohle.run('exec bash tools/dev/run.sh').prints(until)


pytestmark = [pytest.mark.short, pytest.mark.shards(1)]


def test_a_later_run_serves_after_earlier_records_have_been_deleted(running):
    running.run('seq 3 | bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic hello').succeeds()
    (running.home / 'offsets.json').write_text(
        json.dumps({'version': 1, 'partitions': [{'topic': 'hello', 'partition': 0, 'offset': 3}]})
    )
    running.run(
        f'bin/kafka-delete-records.sh --bootstrap-server localhost:9092 --offset-json-file offsets.json && {STOP}'
    ).succeeds()

    run = make_run(running).prints('Console: http')
    running.run('bin/kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic hello').prints('hello:0:6')
    run.process.terminate()
    run.succeeds()


def test_it_follows_the_file_and_listens_on_loopback(dohle):
    dohle.configure(
        'server',
        'listeners=PLAINTEXT://:19092,CONTROLLER://:9093',
        'log.dirs=moved',
        'advertised.listeners=PLAINTEXT://localhost:19092,CONTROLLER://localhost:9093',
    )
    run = make_run(dohle).prints(f'Broker: localhost:{dohle.ports[19092]}').prints('Open the console')
    assert run.output.count('$ bin/dohle.sh dev') == 1
    [server] = [pid for pid in dohle.processes() if b'--all' in pathlib.Path(f'/proc/{pid}/cmdline').read_bytes()]
    assert listening_hosts(server) == ['127.0.0.1'] * 7
    dohle.run('until grep -s customer= moved/sample-orders.txt; do sleep 0.1; done').succeeds()
    dohle.run(STOP).succeeds()
    run.succeeds()


def test_the_broker_stays_if_another_server_fails(dohle):
    dohle.environment['CONNECT_KEY_CONVERTER'] = ''
    make_run(dohle).prints('key.converter is missing').prints('the broker runs alone')
    dohle.run('bin/kafka-topics.sh --bootstrap-server localhost:9092 --list').prints('hello')


def test_the_restart_after_a_build_is_announced(dohle):
    run = make_run(dohle, build='until [ $1 = dohle_node ] || [ -e built ]; do sleep 0.1; done').prints('restarts once')
    (dohle.home / 'built').touch()
    run.prints('Open the console')
    dohle.run('bin/kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic hello').prints('hello:0:3')


def test_a_secured_broker_starts_alone(dohle):
    listeners = 'listeners=SASL_PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093'
    dohle.configure(
        'server',
        listeners,
        f'advertised.{listeners}',
        'inter.broker.listener.name=SASL_PLAINTEXT',
        'sasl.enabled.mechanisms=PLAIN',
        'sasl.mechanism.inter.broker.protocol=PLAIN',
        'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule '
        'required username="a" password="b" user_a="b";',
    )
    run = make_run(dohle, until='Kafka Server started')
    run.process.terminate()
    run.succeeds()
