"""The installed examples. CI compiles only the word count."""

import shutil

import dohle
import pytest
from fixtures import eventually
from fixtures.probes import request

from .applications import Words, wait_until_running

pytestmark = [pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

PURGE_OFTEN = {'repartition.purge.interval.ms': 500}


def test_only_streams_needs_rocksdb(library, sandbox):
    assert 'rocksdb' not in sandbox.run(['ldd', dohle.binary()])
    for archive in ('libdohle.a', 'libdohle_objects.a'):
        assert (library.directory / 'usr/lib' / archive).read_bytes().count(b'_ZN7rocksdb') == 0


@pytest.mark.smoke
def test_counts_stay_exact_while_instances_and_the_broker_are_killed(apps):
    words = Words(apps)
    first = apps.start('first', 'word_count')
    second = apps.start(
        'second', 'word_count', {'num.stream.threads': 2, 'state.checkpoint.interval.ms': 200, **PURGE_OFTEN}
    )
    wait_until_running(first, second)
    id_file = apps.state / 'first/streams-wordcount/dohle-process-id'
    process_id = id_file.read_bytes()

    for victim in (first, apps.brokers[0]):
        with words.flowing():
            victim.kill()
            victim.start()
    words.wait_for_exact_counts()
    assert id_file.read_bytes() == process_id

    with words.flowing():
        second.kill()
    words.wait_for_exact_counts()


@pytest.mark.parametrize(
    'settings', [{}, {'commit.interval.ms': 6000, 'transaction.timeout.ms': 5000}], ids=['default', 'long interval']
)
def test_repartitioned_records_count_once_after_a_kill(apps, settings):
    words = Words(apps)
    instance = apps.start('one', 'word_count', settings)
    wait_until_running(instance)
    for _ in range(2):
        with words.flowing():
            instance.kill()
            instance.start()
    words.wait_for_exact_counts()


def test_paused_instance_is_fenced_and_the_repartition_topic_is_purged(apps):
    words = Words(apps)
    paused, other = apps.start('paused', 'word_count'), apps.start('other', 'word_count', PURGE_OFTEN)
    wait_until_running(paused, other)
    with words.flowing():
        paused.pause()
    words.wait_for_exact_counts()
    with words.flowing():
        paused.resume()
    words.wait_for_exact_counts()

    assert paused.stop() == 0
    words.feed(100)
    words.wait_for_exact_counts()
    eventually(lambda: apps.read('streams-wordcount-words-repartition') == [])
    assert other.stop() == 0


def test_static_member_with_a_client_certificate_is_restarted_and_replaced(apps):
    def set_session_timeout(ms):
        apps.cluster.run(
            'configs',
            '--alter',
            '--entity-type',
            'groups',
            '--entity-name',
            'static',
            '--add-config',
            f'streams.session.timeout.ms={ms}',
        )

    def assert_member_counts():
        words.feed(10)
        words.wait_for_exact_counts()

    words = Words(apps)
    set_session_timeout(600_000)  # A restart that waited for the session would fail the test.
    member = apps.start(
        'static',
        'word_count',
        {**apps.cluster.java_config(listener='SSL'), 'application.id': 'static', 'group.instance.id': 'pod'},
    )
    assert_member_counts()
    member.kill()
    member.start()
    assert_member_counts()
    assert member.stop() == 0
    set_session_timeout(6000)
    member.start()
    assert_member_counts()

    # Without its directory it has another process id, and waits for the session to expire.
    member.kill()
    shutil.rmtree(apps.state / 'static')
    member.start()
    assert_member_counts()
    assert member.stop() == 0


@pytest.mark.long
def test_all_examples_compile_and_their_unit_test_passes(library, compiled):
    library.shell('cmake --build programs && programs/word_count_test')


@pytest.mark.long
def test_trucks_are_reported_with_their_drivers(apps):
    apps.write(apps.create_topic('truck-drivers'), {'t1': 'Anna'})
    apps.write(apps.create_topic('truck-positions'), {'t1': '{"speed":71}'})
    output = apps.create_topic('truck-speeds')
    instance = apps.start('trucks', 'trucks')
    assert 'Anna' in apps.wait_for_output(output, '"top_speed":71')
    apps.write('truck-positions', {'t1': '{"speed":72}'})
    apps.wait_for_output(output, '"top_speed":72')
    assert instance.stop() == 0


@pytest.mark.long
def test_silent_sensor_is_reported(apps):
    apps.write(apps.create_topic('sensor-readings'), {'s1': '20'})
    output = apps.create_topic('silent-sensors')
    instance = apps.start('sensors', 'silent_sensors')
    apps.wait_for_output(output, 's1 silent since')
    assert instance.stop() == 0


@pytest.mark.long
def test_either_instance_serves_a_query(apps):
    words = Words(apps)
    words.feed(1000)
    predecessor = apps.start('a', 'word_count')
    words.wait_for_exact_counts()
    assert predecessor.stop() == 0

    addresses = {name: f'localhost:{apps.cluster.sandbox.reserve_port()}' for name in 'ab'}
    servers = {
        f'http://{address}': apps.start(name, 'query_server', {'application.server': address})
        for name, address in addresses.items()
    }
    for url, server in servers.items():
        server.wait_until(lambda: request(f'{url}/counts/all').text.strip() == '1000')
        assert 'kafka_streams_active_tasks' in request(f'{url}/metrics').text
    assert [server.stop() for server in servers.values()] == [0, 0]
