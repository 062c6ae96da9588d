"""A Prometheus server with the shipped configuration, and with all times scaled down."""

import json
import math
import re
import time

import requests
from fixtures import ROOT

SHIPPED = ROOT / 'packaging/monitoring'
# Seconds of the test for each minute of a rule. A range must still span several scrapes.
FOR_SCALE, RANGE_SCALE = 0.5, 2

http = requests.Session()
http.trust_env = False


def scaled(rules):
    rules = re.sub(r'for: (\d+)m', lambda found: f'for: {math.ceil(int(found[1]) * FOR_SCALE)}s', rules)
    rules = re.sub(r'(\[|offset )(\d+)m\b', lambda found: f'{found[1]}{int(found[2]) * RANGE_SCALE}s', rules)
    return re.sub(r'(_seconds [<>] )(\d+)', lambda found: f'{found[1]}{int(found[2]) / 60 * FOR_SCALE}', rules)


def address(server):
    return server.url.removeprefix('http://')


def page(server):
    response = http.get(f'{server.url}/metrics', timeout=60)
    response.raise_for_status()
    return response.text


def values(text, name, **labels):
    """The samples of a page that have this name and at least these labels."""
    return [
        float(value)
        for found, value in re.findall(rf'(?m)^{name}(?:{{(.*)}})? (\S+)$', text)
        if all(f',{key}={json.dumps(str(wanted), ensure_ascii=False)}' in f',{found}' for key, wanted in labels.items())
    ]


class Prometheus:
    def __init__(self, sandbox, files):
        """`files` has the text of prometheus.yml and of its rule files, by name."""
        port = sandbox.reserve_port()
        self.url = f'http://127.0.0.1:{port}'
        directory = sandbox.directory / f'prometheus-{port}'
        directory.mkdir()
        for name, text in files.items():
            (directory / name).write_text(text)
        process = sandbox.spawn(
            'prometheus',
            [
                'prometheus',
                f'--config.file={directory}/prometheus.yml',
                f'--storage.tsdb.path={directory}/tsdb',
                f'--web.listen-address={address(self)}',
            ],
        )
        process.wait_until(lambda: http.get(f'{self.url}/-/ready', timeout=60).ok)

    def query(self, expression):
        response = http.get(f'{self.url}/api/v1/query', params={'query': expression}, timeout=60)
        assert response.ok, f'{expression}: {response.text}'
        return response.json()['data']['result']

    def firing(self, since=None):
        """The labels of each alert that is firing, or has been since that time."""
        expression = 'ALERTS{alertstate="firing"}'
        if since:
            expression = f'last_over_time({expression}[{math.ceil((time.time() - since) * 1000)}ms])'
        return [series['metric'] for series in self.query(expression)]

    def gaps(self, dashboard):
        """The variables without values, and the queries that have no data or lack a label of their legend."""
        chosen = {'__rate_interval': '20s'}

        def query(expression):
            return self.query(re.sub(r'\$(\w+)', lambda found: chosen[found[1]], expression))

        # As Grafana opens it: "All" where that is offered, and otherwise the first value.
        for variable in dashboard['templating']['list'][1:]:
            selector, label = re.fullmatch(r'label_values\((.*), (\w+)\)', variable['query']).groups()
            if not (found := sorted(series['metric'][label] for series in query(selector))):
                return [f'${variable["name"]}']
            chosen[variable['name']] = variable.get('allValue', found[0])
        gaps = []
        for panel in dashboard['panels']:
            for target in panel['targets']:
                result = [series for series in query(target['expr']) if series['value'][1] != 'NaN']
                legend = re.findall(r'{{(\w+)}}', target.get('legendFormat', ''))
                if not result or not all(label in series['metric'] for series in result for label in legend):
                    gaps.append(f'{panel["title"]}: {target["expr"]}')
        return gaps
