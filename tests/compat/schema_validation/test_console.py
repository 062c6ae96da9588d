"""The console on a topic with validation."""

import json

from fixtures.probes import request

from .validated import PAYLOADS, prefix


def test_rejected_resend_quotes_no_masked_value(shared):
    topic = 'masked'
    shared.create_topic(topic)
    schema = {
        'schemaType': 'JSON',
        'schema': json.dumps({'type': 'object', 'properties': {'iban': {'pattern': '^DE'}}}),
    }
    value = (
        prefix(shared.call_registry('POST', f'/subjects/{topic}-value/versions', schema)['id']) + b'{"iban":"PRIVATE"}'
    )
    console = shared.cluster.start_console(
        {'mask.a.fields': 'value.iban', 'request.timeout.ms': 50_000, 'default.api.timeout.ms': 50_000}
    )
    url = f'{console.url}/api/v1/clusters/local/topics/{topic}/records'
    assert request(url, 'POST', json={'value': {'format': 'hex', 'text': value.hex()}}).ok
    shared.configure(topic, PAYLOADS)
    response = request(f'{url}/0/0/resend', 'POST', json={})
    console.kill()
    assert response.json()['error'] == 'INVALID_RECORD'
    assert 'PRIVATE' not in response.text
