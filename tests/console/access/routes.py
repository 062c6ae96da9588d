"""The route tables of the console, the registry and Connect, as (method, path), from their sources."""

import re

from fixtures import ROOT


def console():
    """The tier console/web_lint checks that the description equals the server's routes."""
    for path, block in re.findall(r'(?m)^  (/.*):\n((?:    .*\n)+)', (ROOT / 'web/openapi.yaml').read_text()):
        if path not in ('/clusters', '/login', '/logout') and not path.startswith('/oidc'):
            yield from (
                (method.upper(), path) for method in re.findall(r'(?m)^    (get|put|post|patch|delete):', block)
            )


def registry():
    source = (ROOT / 'src/registry/rest.cc').read_text()
    version = re.search(r'kVersion = "(.*)"', source)[1]
    for call in re.finditer(r'table\.(?:reads|writes)\(\s*(.*)', source):
        method, literal, name = re.match(r'"(\w+)", (?:(?:fmt::format\()?"([^"]+)"|(kVersion|path))', call[1]).groups()
        if name == 'path':
            loop = re.findall(r'path : \{(.*)\}\)', source[: call.start()])[-1]
            yield from ((method, path) for path in re.findall(r'"([^"]+)"', loop))
        else:
            yield method, (literal or '{}').replace('{}', version)


def connect():
    source = (ROOT / 'src/connect/rest/rest_face.cc').read_text()
    for method, one, rest in re.findall(r' add\w*\("(\w+)", (one)?(?: \+ )?(?:"([^"]+)")?', source):
        yield method, ('/connectors/{connector}' if one else '') + rest


ROUTES = {'console': set(console()), 'registry': set(registry()), 'connect': set(connect())}
