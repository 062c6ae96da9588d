"""`dohle doctor` on rule files and dashboards."""

import json
import re
import subprocess

import dohle
import pytest
from fixtures import ROOT

from .prometheus import SHIPPED

# How a file may hold a query with the title Wanted.
LAYOUTS = {
    'plain': lambda query: (
        f'groups:\n- name: g\n  rules:\n  - alert: Wanted\n    expr: 0 +\n      {query} # kafka_comment\n    for: kafka_other\n'
    ),
    'block': lambda query: (
        f'spec:\r\n  - expr: |-\r\n      # kafka_comment\r\n\r\n      {query}\r\n    alert: "Wanted"\r\n  # expr: kafka_comment\r\n'
    ),
    'single quotes': lambda query: "- alert: Wanted\n  expr:\n    '" + query.replace("'", "''") + "'\n",
    'flow': lambda query: f'rules: [{{for: 1m, alert: Wanted, expr: {json.dumps(query)}}}]',
    'nested panel': lambda query: json.dumps(
        {'dashboard': {'title': 'All', 'panels': [{'panels': [{'targets': [{'expr': query}], 'title': 'Wanted'}]}]}}
    ),
    'variable': lambda query: json.dumps(
        {
            'templating': {
                'list': [{'name': 'Wanted', 'type': 'query', 'query': {'query': f'label_values({query}, kafka_label)'}}]
            }
        }
    ),
}
QUERIES = {
    'sum by (kafka_label) (rate(kafka_absent[$__rate_interval] offset 5m))': ['kafka_absent'],
    'kafka_log_log_size{topic="kafka_value}", env="${env}"} * on (kafka_label) group_left (kafka_label) jvm_threads': [
        'jvm_threads'
    ],
    "label_replace(kafka_brokers, 'kafka_label', '', '', '') > bool 1e3 unless kafka_absent": ['kafka_absent'],
    '{__name__=~"kafka_log_log_.+"} or {__name__="kafka_absent"}': ['kafka_absent'],
    'kafka_network_requestmetrics_requests_total{version="3"} + kafka_brokers{topic=~".*"}': [
        'kafka_network_requestmetrics_requests_total'
    ],
    'histogram_quantile(0.9, dohle_request_duration_seconds_bucket) and node_load1 and kafka_job:rate': [],
}


def doctor(*arguments):
    return subprocess.run(
        [dohle.binary(), 'doctor', *arguments], capture_output=True, text=True, timeout=100, check=False
    )


@pytest.mark.parametrize('layout', LAYOUTS)
def test_names_exactly_the_metrics_that_are_missing(tmp_path, layout):
    for query, missing in QUERIES.items():
        (tmp_path / 'file').write_text(LAYOUTS[layout](query))
        result = doctor('--queries', tmp_path / 'file')
        assert re.findall(r'(?m)^  (\w+): ', result.stdout) == missing, result
        assert result.returncode == ('Wanted\n' in result.stdout) == bool(missing), result


def test_suggests_the_naming_that_a_file_needs(tmp_path):
    (rules := tmp_path / 'rules.yml').write_text(
        '- expr: kafka_server_replicafetchermanager_maxlag{clientid="Replica"}\n'
        '- expr: kafka_controller_controllerstats_uncleanleaderelectionspersec\n'
    )
    assert doctor(rules).stdout.count('it needs metrics.naming=confluent') == 2
    assert doctor(rules, '--naming=confluent').returncode == 0


def test_recorded_metrics_count_as_present(tmp_path):
    (rules := tmp_path / 'rules.yml').write_text(
        '- expr: sum(kafka_brokers)\n  record: kafka_size\n- alert: Small\n  expr: kafka_size < 3\n'
    )
    assert doctor(rules).stdout.startswith('0 of 2 queries')


def test_shipped_files_need_no_vendor_names():
    result = doctor('--naming', 'none', SHIPPED / 'alerts.yml', *SHIPPED.glob('dashboards/*.json'))
    assert result.returncode == 0, result


@pytest.mark.parametrize(
    ('text', 'options', 'message'),
    [
        ('{"panels": [', [], 'not valid JSON'),
        ('rules:\n- pattern: x\n', [], 'has no PromQL query'),
        (None, [], 'No such file'),
        ('expr: up', ['--naming'], '--naming must be'),
        ('expr: up', ['--all'], '--all is not an option'),
    ],
)
def test_mistake_is_named(tmp_path, text, options, message):
    if text:
        (tmp_path / 'file.yml').write_text(text)
    result = doctor(tmp_path / 'file.yml', *options)
    assert result.returncode == 1
    assert message in result.stderr


def test_reference_is_current():
    assert (ROOT / 'docs/METRICS.md').read_text() == doctor('--list-metrics').stdout
