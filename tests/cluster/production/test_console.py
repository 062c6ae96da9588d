"""The console's API behind nginx, as a browser calls it."""

import json

import pytest
from deployment import acls
from deployment.network import Api
from deployment.traffic import CLICKS, GROUP, ORDERS
from fixtures import eventually

pytestmark = pytest.mark.builds('dohle_streams_library')


@pytest.fixture(scope='module')
def viewer(production):
    return production.add_user('지민', acls.console_viewer(ORDERS))


def test_a_viewer_sees_the_whole_deployment_and_changes_nothing(production, viewer):
    console = production.log_in(viewer)
    # The machine's disk may really be almost full, and other tests provoke denials and ask for missing topics. They also
    # leave groups with unread records behind, in topics that the viewer may not read, and make connectors fail.
    expected = ('disk_almost_full', 'failing_clients', 'failing_logins', 'awaited_topics')
    expected += ('group_lag', 'stopped_groups', 'restarted_connectors', 'dead_letters')
    eventually(
        lambda: console.get('/overview'),
        lambda page: all(each.get('kind', each.get('part')) in expected for each in page['gaps'] + page['problems']),
    )
    assert sorted(broker['rack'] for broker in console.get('/brokers')['brokers']) == production.cluster.racks
    eventually(
        lambda: console.get(f'/groups/{GROUP}')['offsets'],
        lambda offsets: len(offsets) == 3 and all(each['lag'] is not None for each in offsets),
    )
    assert console.get('/connect/connector-plugins') == production.connect.get('/connector-plugins')

    records = eventually(
        lambda: console.call(
            'POST', f'/topics/{ORDERS}/records/search', {'filter': 'value.고객 = "김민준"', 'limit': 3}
        )['records']
    )
    assert {json.loads(record['value']['text'])['고객'] for record in records} == {'김민준'}
    assert console.request('POST', f'/topics/{CLICKS}/records/search', {}).status_code == 403
    assert console.request('POST', '/topics', {'name': 'denied', 'partitions': 1}).status_code == 403


def test_an_editor_creates_a_topic_and_produces_with_a_schema(production):
    user = production.add_user(
        '하준', [*acls.console_viewer('coupons'), *acls.on_cluster('ALTER'), ('topic', 'coupons', 'CREATE WRITE')]
    )
    console = production.log_in(user)
    console.call('POST', '/topics', {'name': 'coupons', 'partitions': 1})
    production.wait_for_metadata()
    schema = json.dumps({'type': 'object', 'properties': {'할인': {'type': 'integer'}}})
    schema_id = console.call(
        'POST', '/registry/subjects/coupons-value/versions', {'schemaType': 'JSON', 'schema': schema}
    )['id']
    console.call(
        'POST',
        '/topics/coupons/records',
        {'value': {'format': 'schema', 'subject': 'coupons-value', 'text': '{"할인": 10}'}},
    )
    [record] = production.read('coupons')
    assert (int.from_bytes(record.value()[:5]), json.loads(record.value()[5:])) == (schema_id, {'할인': 10})


def test_the_console_works_behind_nginx_with_default_settings(production, viewer):
    url = production.network.publish(production.console.url)
    assert Api(production.network, url).get('/api/v1/clusters')
    console = production.log_in(viewer, url)
    assert console.request('POST', f'/topics/{ORDERS}/records/search', {'limit': 1}).ok
    console.session.headers.update({'Origin': 'https://page.example', 'Sec-Fetch-Site': 'cross-site'})
    assert console.request('POST', f'/topics/{ORDERS}/records/search', {'limit': 1}).status_code == 403


def test_a_mask_hides_a_korean_field(production, viewer, tmp_path):
    server = production.cluster.start_console({'request.timeout.ms': 50_000, 'default.api.timeout.ms': 50_000})
    server.stop()
    # The package would write \u escapes, and an editor writes UTF-8.
    edited = tmp_path / 'console.properties'
    edited.write_text(server.config_file.read_text() + 'mask.names.fields=value.고객\n', encoding='utf-8')
    server.command = [*server.command[:-1], edited]
    server.start()
    console = production.log_in(viewer, production.network.publish(server.url))
    [record] = eventually(lambda: console.call('POST', f'/topics/{ORDERS}/records/search', {'limit': 1})['records'])
    server.stop()
    assert json.loads(record['value']['text'])['고객'] == '[hidden]'
