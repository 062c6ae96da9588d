"""A broker of the production deployment turns slow or silent while it coordinates a group and an open transaction.

Each test uses another broker, because a relapse extends the probation.
"""

import contextlib
import functools
import re
import time

import dohle
import pytest
from deployment import AUTHORIZER, PREREQUISITES, TIMEOUTS, production_deployment
from deployment.distance import set_volume
from fixtures import built, eventually, eventually_equal, requires
from fixtures.manual_nodes import restart
from fixtures.probes import demotions, metric, outcome_of, request, retried

from .application import Application

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.builds('dohle_volume')]

SLOW_FLUSH_US = 300_000
# The probation of 10 s counts from the last symptom, which may be shortly before the repair.
MIN_PROBATION_S = 8
NOT_SAFE_TO_STOP = 2


@pytest.fixture(scope='module')
@requires(*PREREQUISITES)
def production():
    """After the last test, it verifies that its traffic has lost nothing."""
    # With the deployment's longer session, a silent broker would keep its leaderships until it is fenced.
    settings = {
        **AUTHORIZER,
        **TIMEOUTS,
        'broker.session.timeout.ms': 9000,
        'remote.log.storage.system.enable': True,
    }
    with production_deployment(settings=settings) as deployment:
        yield deployment


def peers_of(production, broker):
    return [each for each in production.brokers if each is not broker]


def run_at(production, broker, *command):
    """A tool's exit status and output, with this broker as its only bootstrap server."""
    cluster = production.cluster
    connection = [
        '--bootstrap-server',
        broker.addresses['CLIENT-TLS'],
        '--command-config',
        cluster.properties_file(cluster.java_config()),
    ]
    return outcome_of(cluster.sandbox.run, [dohle.binary(), *map(str, command), *connection])


def wait_until_healthy(production):
    """No broker is demoted, all ISRs are full, and the preferred replicas lead."""
    for broker in production.brokers:
        eventually_equal(lambda: demotions(broker), {})
    production.cluster.wait_until_ready()
    retried(production.cluster.run, 'leader-election', '--election-type', 'preferred', '--all-topic-partitions')
    production.wait_for_metadata()


@contextlib.contextmanager
def open_transaction(production, broker, name):
    """The block commits the transaction. Afterwards, the broker must regain its roles, and nothing may be lost."""
    wait_until_healthy(production)
    with contextlib.closing(Application(production, broker, name)) as application:
        application.begin()
        application.commit()
        application.begin()
        assert application.coordinators() == {broker.id}
        yield application
        wait_until_healthy(production)
        eventually_equal(application.coordinators, {broker.id})
        application.begin()
        application.commit()
        application.verify()
    production.traffic.wait_for_progress()
    peer = peers_of(production, broker)[0]
    for command in (['doctor'], ['safe-to-stop', '--node-id', peer.id]):
        retried(production.cluster.run, *command)


def attach_volume(broker):
    """Restarts the broker, and returns a function that sets the microseconds that are added to each of its flushes."""
    volume = broker.directory / 'volume'
    delay_flushes = functools.partial(set_volume, volume)
    delay_flushes(0)
    broker.command = [
        'env',
        f'LD_PRELOAD={built("tests/libdohle_volume.so")}',
        f'DOHLE_VOLUME={volume}',
        *broker.command,
    ]
    restart(broker)
    return delay_flushes


@contextlib.contextmanager
def frozen(broker):
    broker.pause()
    try:
        yield
    finally:
        broker.resume()


def wait_for_demotion(production, broker, cause):
    for peer in peers_of(production, broker):
        eventually_equal(lambda: demotions(peer), {broker.id: cause})
        eventually(lambda: f'Broker {broker.id} is degraded; it is demoted ({cause})' in peer.log)


def check_commits_without(production, broker, application):
    application.commit()
    application.begin()
    application.commit()
    peers = peers_of(production, broker)
    _, described = run_at(production, peers[0], 'topics', '--describe', '--topic', application.topic)
    isrs = {frozenset(map(int, isr.split(','))) for isr in re.findall(r'Isr: ([\d,]+)', described)}
    assert isrs == {frozenset(peer.id for peer in peers)}, described
    for peer in peers:
        eventually_equal(lambda: request(f'{peer.url}/health/ready').status_code, 200)
        status, output = run_at(production, peer, 'safe-to-stop', '--node-id', peer.id)
        assert status == NOT_SAFE_TO_STOP and 'min.insync.replicas' in output, output
    status, output = run_at(production, peers[0], 'safe-to-stop', '--node-id', broker.id, '--wait', 30)
    assert status == 0, output


def check_alive_but_not_ready(broker, cause):
    eventually(
        lambda: request(f'{broker.url}/health/ready'),
        lambda response: response.status_code == 503 and f'({cause})' in response.text,
    )
    assert request(f'{broker.url}/health/alive').status_code == 200
    assert metric(broker, 'dohle_node_problem{condition="degraded"}') == 1


def check_probation(production, broker, repaired_at):
    eventually_equal(lambda: demotions(peers_of(production, broker)[0]), {})
    assert time.monotonic() - repaired_at > MIN_PROBATION_S


def check_diagnosis(diagnosis, broker, cause):
    status, output = diagnosis
    assert re.findall(r'Node (\d+) has the condition degraded: [^(]*\((\w+)\)', output) == [(str(broker.id), cause)], (
        output
    )
    assert status == 1


def test_broker_with_slow_disk_is_demoted_until_its_probation_ends(production):
    broker = production.brokers[0]
    delay_flushes = attach_volume(broker)
    with open_transaction(production, broker, 'slow-disk') as application:
        delay_flushes(SLOW_FLUSH_US)
        try:
            wait_for_demotion(production, broker, 'disk')
            eventually(application.coordinators, lambda ids: broker.id not in ids)
            check_commits_without(production, broker, application)
            production.traffic.wait_for_progress()
            check_alive_but_not_ready(broker, 'disk')
            diagnosis = outcome_of(production.cluster.run, 'doctor')
        finally:
            delay_flushes(0)
        check_probation(production, broker, time.monotonic())
    check_diagnosis(diagnosis, broker, 'disk')


def test_commits_resume_while_broker_stays_frozen(production):
    broker = production.brokers[1]
    with open_transaction(production, broker, 'long-freeze') as application, frozen(broker):
        wait_for_demotion(production, broker, 'silence')
        check_commits_without(production, broker, application)


def test_broker_that_resumes_within_its_session_is_on_probation(production):
    broker = production.brokers[2]
    with open_transaction(production, broker, 'short-freeze') as application:
        with frozen(broker):
            wait_for_demotion(production, broker, 'silence')
        resumed_at = time.monotonic()
        check_alive_but_not_ready(broker, 'silence')
        diagnosis = outcome_of(production.cluster.run, 'doctor')
        application.commit()
        check_probation(production, broker, resumed_at)
    check_diagnosis(diagnosis, broker, 'silence')
