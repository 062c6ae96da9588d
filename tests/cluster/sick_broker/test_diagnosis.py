"""`status`, `doctor` and the console name a frozen broker without waiting for it, but do wait for a merely late one."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import dohle
import pytest
import requests
from fixtures import WAIT_S, eventually, eventually_equal
from fixtures.probes import demotions, outcome_of, retried

from .test_sick_broker import frozen

pytestmark = [pytest.mark.long, pytest.mark.alone]

# It takes up to 3 s on an idle machine. The broker is fenced 7 s after its demotion.
MAX_DIAGNOSIS_S = 5
# Late, but within the 3 s that the console allows for a request.
DELAY_S = 1.5


@pytest.fixture(scope='module')
def cluster():
    listeners = dict.fromkeys(['CLIENT-TLS', 'INTERNAL', 'CONTROLLER'], 'SASL_SSL')
    with dohle.Cluster(brokers=3, controllers=1, listeners=listeners, timeout_s=WAIT_S) as running:
        running.run('topics', '--create', '--topic', 'orders', '--partitions', 6, '--replication-factor', 3)
        yield running


@pytest.fixture(scope='module')
def overview(cluster):
    """Returns the console's overview."""
    url = f'{cluster.start_console({"refresh.interval.ms": 1000}).url}/api/v1/clusters/local'
    session = requests.Session()
    session.trust_env = False
    login = {'user': 'admin', 'password': cluster.credentials.passwords['admin']}
    session.post(f'{url}/login', json=login, timeout=WAIT_S).raise_for_status()
    return lambda: session.get(f'{url}/overview', timeout=WAIT_S).json()


@pytest.fixture
def brokers(cluster):
    cluster.wait_until_ready()
    retried(cluster.run, 'status')
    return [node for node in cluster.nodes if 'broker' in node.roles]


def timed(work, *arguments):
    start = time.monotonic()
    return work(*arguments), time.monotonic() - start


def unresponsive_brokers(verdict):
    return [name for one in verdict['problems'] if one['kind'] == 'broker_unresponsive' for name in one['names']]


def test_frozen_broker_is_named_without_waiting_for_it(cluster, brokers, overview):
    # The first one is also the first bootstrap server, and the console's first choice.
    broker, peer = brokers[:2]
    eventually(overview, lambda verdict: not verdict['problems'])
    with frozen(broker), ThreadPoolExecutor() as pool:
        eventually_equal(lambda: demotions(peer), {broker.id: 'silence'})
        pending = [
            pool.submit(timed, outcome_of, cluster.run, 'status', '--json'),
            pool.submit(timed, outcome_of, cluster.run, 'doctor'),
            pool.submit(timed, eventually, overview, unresponsive_brokers),
        ]
        (status, doctor, console), seconds = zip(*(each.result() for each in pending), strict=True)
    print('seconds:', seconds)
    assert max(seconds) < MAX_DIAGNOSIS_S
    assert status[0] == 2
    for verdict in (json.loads(status[1]), console):
        assert verdict['problems'][0]['names'][0].startswith(f'{broker.id}: it is demoted (silence)')
        assert unresponsive_brokers(verdict) == [str(broker.id)]
        unknown = {gap['part'] for gap in verdict['gaps'] if gap['broker'] == broker.id}
        assert unknown >= {'groups', 'offsets', 'log_dirs', 'clients'}
    assert doctor[0] == 1
    assert f'Broker {broker.id} at {broker.addresses["CLIENT-TLS"]} did not respond' in doctor[1]
    assert 'advertised.listeners' not in doctor[1]
    eventually(overview, lambda verdict: not verdict['problems'] and not verdict['gaps'])


@pytest.mark.parametrize('options', [[], ['--topic', 'orders']])
def test_doctor_names_a_killed_broker(cluster, brokers, options):
    def diagnose():
        return outcome_of(cluster.run, 'doctor', *options)

    broker = brokers[2]
    broker.kill()
    try:
        status, output = eventually(diagnose, lambda outcome: 'This client can connect' in outcome[1])
    finally:
        broker.start()
    assert status == 1
    assert f'Broker {broker.id} is down or fenced' in output
    assert output.count('is down or fenced') == 1
    assert 'can connect to every active broker' in output
    eventually(diagnose, lambda outcome: outcome[0] == 0 and 'can connect to every broker' in outcome[1])


def test_late_broker_that_is_not_demoted_is_healthy(cluster, brokers):
    def set_threshold(*change):
        cluster.run('configs', '--alter', '--entity-type', 'brokers', '--entity-default', *change)

    set_threshold('--add-config', 'broker.demotion.threshold.ms=-1')
    try:
        for tool in ('status', 'doctor'):
            with ThreadPoolExecutor() as pool, frozen(brokers[2]):
                outcome = pool.submit(outcome_of, cluster.run, tool)
                time.sleep(DELAY_S)
                assert not outcome.done()
            status, output = outcome.result()
            assert status == 0, output
    finally:
        set_threshold('--delete-config', 'broker.demotion.threshold.ms')
