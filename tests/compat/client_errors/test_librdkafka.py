"""librdkafka's partitioners, security settings and list of settings, in our tools."""

import random
import re
import subprocess
import sys
from pathlib import Path

import confluent_kafka
import dohle
import pytest
from fixtures import ROOT

SHOW_SETTINGS = """
import ctypes, sys
ctypes.CDLL(sys.argv[1]).rd_kafka_conf_properties_show(ctypes.c_void_p.in_dll(ctypes.CDLL(None), 'stdout'))
"""


@pytest.fixture(scope='module')
def defaults(broker):
    """librdkafka's settings with their defaults, as the library prints them."""
    (library,) = Path(confluent_kafka.__file__).parents[1].glob('confluent_kafka.libs/librdkafka*')
    table = broker.sandbox.run([sys.executable, '-c', SHOW_SETTINGS, library])
    rows = dict(re.findall(r'^([a-z][\w.]+) +\|[^|]*\|[^|]*\| *(.*?) *\|', table, re.MULTILINE))
    assert len(rows) > 150
    return rows


def list_topics(broker, settings):
    options = [
        '--bootstrap-server',
        settings['bootstrap.servers'],
        '--command-config',
        broker.properties_file(settings),
    ]
    return subprocess.run(
        [dohle.binary(), 'topics', '--list', *options], capture_output=True, text=True, timeout=120, check=False
    )


@pytest.mark.parametrize('name', [base + end for base in ('consistent', 'murmur2', 'fnv1a') for end in ('', '_random')])
def test_partitioner_agrees(broker, name):
    generator = random.Random(name)
    keys = [''.join(generator.choices('abcXYZ019é키', k=generator.randint(1, 20))) for _ in range(1000)]
    keys += [] if name == 'consistent_random' else ['']
    keys += [] if name.endswith('random') else [None]
    broker.run('topics', '--create', '--topic', name, '--partitions', 7)
    lines = ''.join(f'{"NULL" if key is None else key}\t{index}\n' for index, key in enumerate(keys))
    reading = ['--reader-property', 'parse.key=true', '--reader-property', 'null.marker=NULL']
    broker.run('console-producer', '--topic', name, '--command-property', f'partitioner={name}', *reading, input=lines)
    producer = confluent_kafka.Producer(broker.client_config() | {'partitioner': name})
    for index, key in enumerate(keys):
        producer.produce(name, key=key, value=str(index))
    assert producer.flush(60) == 0
    printing = ['--max-messages', 2 * len(keys), '--formatter-property', 'print.partition=true']
    placed = broker.run('console-consumer', '--topic', name, '--from-beginning', *printing).splitlines()
    assert len(set(placed)) == len(keys)
    assert len({line.split()[0] for line in placed}) == 7


@pytest.mark.parametrize('listener', ['TLS', 'MUTUAL'])
@pytest.mark.parametrize('form', ['location', 'pem'])
def test_security_settings_log_in(broker, listener, form):
    settings = broker.client_config('anna', listener)
    if listener == 'MUTUAL':
        parts = re.split('(?=-----BEGIN CERTIFICATE)', broker.credentials.certificate('anna').read_text())
        for name, text in zip(('ssl.key.location', 'ssl.certificate.location'), parts, strict=True):
            settings[name] = broker.sandbox.directory / name
            settings[name].write_text(text)
    if form == 'pem':
        for name in [name for name in settings if name.endswith('.location')]:
            settings[name.replace('location', 'pem')] = Path(settings.pop(name)).read_text()
    for topic in 'public', 'private':
        broker.run('topics', '--create', '--if-not-exists', '--topic', topic)
    broker.run('acls', '--add', '--deny-principal', 'User:anna', '--topic', 'private')
    listed = list_topics(broker, settings)
    assert listed.stderr == ''
    assert {'public', 'private'} & set(listed.stdout.split()) == {'public'}


@pytest.mark.parametrize(
    ('typed', 'meant'),
    [
        ('ssl.ca.locaton', 'ssl.ca.location'),
        ('sasl.jass.config', 'sasl.jaas.config'),
        ('sals.username', 'sasl.username'),
    ],
)
def test_misspelt_security_setting_gets_suggestion(broker, typed, meant):
    result = list_topics(broker, broker.client_config('anna', 'TLS') | {typed: 'hidden'})
    assert f'did you mean {meant}?' in result.stdout + result.stderr
    assert 'hidden' not in result.stdout + result.stderr


def test_each_setting_works_or_has_advice(broker, defaults):
    # The unsupported security settings end the tool before it connects.
    settings = dict.fromkeys(defaults, '1') | broker.client_config('anna', 'TLS')
    result = list_topics(broker, settings | {'ssl.key.location': '', 'ssl.certificate.location': ''})
    output = result.stdout + result.stderr
    advice = dict(re.findall(r'The setting (\S+) has no effect(.*)', output))
    assert [name for name, text in advice.items() if not text or 'did you mean' in text] == []
    rejected = re.findall(r'(\S+): this security option is not supported', output)
    assert rejected
    assert set(rejected) <= set(advice)


def test_page_has_librdkafkas_defaults(defaults):
    section = (ROOT / 'docs/LIBRDKAFKA.md').read_text().split('\n## ')[1]
    listed = dict(re.findall(r'^\| `(\S+)`[^|]*\| `?([^` ]+)', section, re.MULTILINE))
    assert listed
    assert listed == {name: defaults[name] for name in listed}
