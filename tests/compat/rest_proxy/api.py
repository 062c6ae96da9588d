"""A client of the proxy."""

import base64
import itertools
import json
import re

import requests
from fixtures import WAIT_S

_numbers = itertools.count()


def unique(prefix):
    return f'{prefix}-{next(_numbers)}'


def b64(data):
    return base64.b64encode(data).decode()


def media_type(format):
    return f'application/vnd.kafka.{format}.v2+json'


def error_of(response):
    code = response.json()['error_code']
    assert str(code)[:3] == str(response.status_code), response.text
    return code


def values(records):
    return [record['value'] for record in records]


class Api:
    def __init__(self, url, login=None):
        self.url = url
        self.session = requests.Session()
        self.session.trust_env = False
        self.session.auth = login

    def request(self, method, path, body=None, timeout=WAIT_S, **options):
        """`body` is JSON, unless it is bytes or a generator."""
        data = json.dumps(body) if isinstance(body, dict | list) else body
        return self.session.request(method, self.url + path, data=data, timeout=timeout, **options)

    def call(self, method, path, body=None, **options):
        response = self.request(method, path, body, **options)
        assert response.ok, f'{method} {path}: {response.text}'
        return response.json() if response.content else None

    def get(self, path, **query):
        return self.call('GET', path, params=query)

    @property
    def v3(self):
        return f'/v3/clusters/{self.get("/v3/clusters")["data"][0]["cluster_id"]}'

    def topic(self, partitions=1, **members):
        name = unique('topic')
        self.call('POST', f'{self.v3}/topics', {'topic_name': name, 'partitions_count': partitions, **members})
        return name

    def send(self, topic, records, format='json', **members):
        return self.request(
            'POST', f'/topics/{topic}', {'records': records, **members}, headers={'Content-Type': media_type(format)}
        )

    def produce(self, topic, values, format='json', **record):
        response = self.send(topic, [{'value': value, **record} for value in values], format)
        assert [entry['error'] for entry in response.json().get('offsets', [])] == [None] * len(values), response.text

    def send_v3(self, topic, body):
        """The reports."""
        response = self.request('POST', f'/v3/clusters/any/topics/{topic}/records', body)
        assert response.ok, response.text
        return [json.loads(line) for line in response.content.splitlines()]

    def consumer(self, topic=None, group=None, format='json', **settings):
        """The path of a new instance. An underscore in the name of a setting stands for a dot."""
        body = {'format': format, 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false'} | {
            name.replace('_', '.'): value for name, value in settings.items()
        }
        path = self.path_of(self.call('POST', f'/consumers/{group or unique("group")}', body))
        if topic:
            self.call('POST', f'{path}/subscription', {'topics': [topic]})
        return path

    def path_of(self, created):
        return re.sub(r'^https?://[^/]+', '', created['base_uri'])

    def poll(self, instance, **query):
        """Waits for records."""
        return self.get(f'{instance}/records', **{'timeout': 60_000} | query)

    def poll_for(self, instance, count):
        records = []
        while len(records) < count:
            assert (polled := self.poll(instance))
            records += polled
        return records

    def committed(self, group, topic):
        """The offset of partition 0, or None."""
        response = self.request('GET', f'{self.v3}/consumer-groups/{group}/lags/{topic}/partitions/0')
        return response.json().get('current_offset')

    def metric(self, name):
        return float(re.search(rf'(?m)^dohle_rest_{name} (\S+)', self.request('GET', '/metrics').text)[1])
