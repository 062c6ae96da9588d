"""Compares the operations of web/openapi.yaml with the routes that src/console/api registers."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]


def described():
    path = None
    for line in (ROOT / 'web/openapi.yaml').read_text().splitlines():
        if match := re.fullmatch(r'  (/.*):', line):
            path = match[1]
        elif match := re.fullmatch(r'    (get|put|post|patch|delete):', line):
            yield match[1].upper(), path


def registered():
    source = ''.join(
        path.read_text() for path in (ROOT / 'src/console/api').glob('*.cc') if not path.stem.endswith('_test')
    )
    yield from re.findall(r'api\.add\(\s*"(\w+)", "([^"]+)"', source)
    for method, path in re.findall(r'\broute\("(\w+)", "([^"]*)"', source):
        yield method, path.removeprefix('/{cluster}') or '/clusters'
    for path in re.findall(r'"([^"]+/configs)", \{ConfigScope', source):
        yield from [('GET', path), ('PATCH', path)]
    for service, table in re.findall(r'k(Connect|Registry)Routes\{(.*?)\n\};', source, re.DOTALL):
        for method, path in re.findall(r'Forwarded\{"(\w+)", "([^"]+)"', table):
            yield method, f'/{service.lower()}{path}'


server, document = set(registered()), set(described())
for route in sorted(server ^ document):
    print(*route, 'is not in openapi.yaml' if route in server else 'is not a route of the server')
sys.exit(server != document or not server)
