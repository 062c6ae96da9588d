"""The indexes of nested Protobuf messages, through the registry, validation and the proxy."""

import json
from pathlib import Path

import pytest
from fixtures import ROOT, python_with
from fixtures.probes import request

from .validated import INVALID, PAYLOADS, prefix, wait_for_leader

LINE = 'message Line { string sku = 1; int32 count = 2; }'
TWIN = 'message Twin { string name = 1; int32 size = 2; bool open = 3; }'
MAP = 'map<string, string> labels = 1;'
ENTRY = (
    'repeated .Order.LabelsEntry labels = 1;'
    'message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }'
)


def schema_of(body):
    return {'schemaType': 'PROTOBUF', 'schema': f'syntax = "proto3"; message Order {{ {body} }}'}


def nested_record(schema_id, index):
    return prefix(schema_id) + bytes([4, 0, 2 * index]) + b'\x0a\x01a\x10\x07'


@pytest.fixture(scope='module')
def proxy(shared):
    server = shared.cluster.start_rest_proxy()
    yield server
    server.kill()


@pytest.fixture
def round_trip(shared, raw, proxy):
    def run(topic, records):
        shared.create_topic(topic, config=PAYLOADS)
        wait_for_leader(shared.cluster, topic)
        response = raw.produce_with_retries(topic, records)
        assert response.error == 0, response
        values = []
        while len(values) < len(records):
            query = {'format': 'protobuf', 'offset': len(values), 'timeout': 30_000}
            page = request(f'{proxy.url}/topics/{topic}/partitions/0/records', params=query).json()
            assert page
            values += [record.get('value', record) for record in page]
        return values

    return run


def test_a_message_beside_a_map_in_each_of_javas_forms(shared, round_trip):
    records = []
    forms = [(LINE + MAP, 'false', 0), (MAP + LINE, 'false', 0), (ENTRY + LINE, 'false', 1), (ENTRY + LINE, 'true', 0)]
    for body, normalize, index in forms:
        found = shared.call_registry('POST', f'/subjects/lines-value/versions?normalize={normalize}', schema_of(body))
        records.append(nested_record(found['id'], index))
    assert round_trip('lines', records) == [{'sku': 'a', 'count': 7}] * len(forms)


def test_a_schema_of_release_1_1_keeps_its_id_and_rejects_an_ambiguous_record(shared, raw, round_trip):
    def id_of(route, body, **members):
        return shared.call_registry('POST', f'/subjects/{route}', schema_of(body + TWIN) | members)['id']

    shared.call_registry('PUT', '/mode/older-value', {'mode': 'IMPORT'})
    stored = id_of('older-value/versions', MAP + LINE, id=500)  # 1.1 stored every form as this text
    shared.call_registry('DELETE', '/mode/older-value')
    for body in MAP + LINE, LINE + MAP, ENTRY + LINE:
        assert id_of('older-value', body) == id_of('older-value/versions', body) == stored
    assert id_of('older-copy/versions', MAP + LINE) == stored
    shared.call_registry('DELETE', '/subjects/older-value/versions/1')
    exact = id_of('older-value/versions', ENTRY + LINE)
    assert exact != stored

    records = [nested_record(stored, 2), nested_record(exact, 1), nested_record(exact, 2)]
    twin = {'name': 'a', 'size': 7, 'open': False}
    assert round_trip('older', records) == [twin, {'sku': 'a', 'count': 7}, twin]
    assert 'DOHLE_GUESS_PROTOBUF_MESSAGE' in raw.produce('older', [nested_record(stored, 1)]).record_errors[0]


def test_an_ambiguous_record_is_rejected_until_the_messages_come_first(shared, raw, round_trip):
    def register(body):
        return shared.call_registry('POST', '/subjects/twins-value/versions', schema_of(body))['id']

    either, exact = register(MAP + TWIN + LINE), register(TWIN + LINE + MAP)
    records = [nested_record(either, 1) + b'\x18\x01', nested_record(exact, 1)]
    assert round_trip('twins', records) == [{'name': 'a', 'size': 7, 'open': True}, {'sku': 'a', 'count': 7}]
    response = raw.produce('twins', [nested_record(either, 1)])
    assert response.error == INVALID
    assert 'ambiguous' in response.record_errors[0]


@pytest.mark.parametrize('seeds', [6, pytest.param(60, marks=pytest.mark.long)])
def test_generated_schemas(shared, round_trip, seeds):
    topic = f'nested-{seeds}'
    shared.call_registry('PUT', f'/config/{topic}-value', {'compatibility': 'NONE'})
    python = python_with('schemas-python', ROOT / 'tests/compat/registry/requirements.txt')
    script = Path(__file__).with_name('nested_protobuf.py')
    lines = shared.cluster.sandbox.run([python, script, shared.registry.url, topic, seeds]).splitlines()
    records, names, values = zip(*map(json.loads, lines), strict=True)
    assert any(name.count('.') == 3 for name in names)
    assert round_trip(topic, [bytes.fromhex(record) for record in records]) == list(values)
