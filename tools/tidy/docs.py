"""Checks of the Markdown pages: links resolve, the README's tests exist, and the configuration reference matches the settings tables."""

import dataclasses
import posixpath
import re

from .repository import Finding, Repository

REFERENCE = 'docs/CONFIGURATION.md'
SAFE_DEFAULTS = {'README.md': '## Safe by default', 'docs/ko/SAFE-DEFAULTS.md': '# 안전한 기본값'}
_TABLES = 'src/broker/config/settings/'
_SECTIONS = {
    'server': 'Brokers and controllers',
    'topic': 'Topics',
    'group': 'Groups',
    'client-metrics': 'Client metrics subscriptions',
}
_HEAD = """# Configuration

A node reads its settings from `server.properties` at startup. Those marked dynamic can also be changed while it runs.
These commands set the retention of one topic and the default of all brokers, and show the topic's settings:

```sh
bin/kafka-configs.sh --bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=86400000
bin/kafka-configs.sh --bootstrap-server localhost:9092 --alter --broker-defaults --add-config log.retention.ms=259200000
bin/kafka-configs.sh --bootstrap-server localhost:9092 --describe --all --topic orders
```

The tables list the settings that have an effect, and `make format` generates them. [COMPATIBILITY.md](COMPATIBILITY.md#settings) lists those of Kafka 4.4 that are accepted and have none.
All settings of topics, groups and subscriptions are dynamic. "On brokers" names the setting of a node that gives the default; one with the same values and meaning has no row of its own, and is dynamic unless it is marked. The `min` and `max` settings there are static, and limit what a group may set.
In dynamic settings, config providers work for credentials and stores. [SECURITY.md](SECURITY.md) has examples of the `ssl.*` and `sasl.*` settings.
"""


def _rows(repository: Repository, name: str) -> list[list[str]]:
    lines = repository.text(f'{_TABLES}{name}.txt').splitlines()
    return [[cell.strip() for cell in line.split('|')] for line in lines if line and not line.startswith('#')]


@dataclasses.dataclass
class _Setting:
    name: str
    # The type, the default and the meaning.
    description: tuple[str, str, str]
    is_dynamic: bool
    synonyms: list[str]
    on_brokers: str = ''


def _settings(repository: Repository, table: str) -> dict[str, _Setting]:
    """Those that have an effect."""
    notes = {row[1]: row[3] for row in _rows(repository, 'notes') if row[0] == table and row[2] == 'works'}
    rows = _rows(repository, table) + [row[1:] for row in _rows(repository, 'dohle') if row[0] == table]
    settings = {}
    for name, kind, default, _, _, change, synonyms, *_ in rows:
        shown = '' if default in ('null', '', '""') else 'none (required)' if default == 'required' else f'`{default}`'
        if name in notes:
            settings[name] = _Setting(
                name, (kind, shown, notes[name]), change != 'static', re.findall(r'[a-z][\w.]+', synonyms)
            )
    return settings


def _take_broker_settings(setting: _Setting, server: dict[str, _Setting]) -> str:
    """Names the node's default and limits of a topic's or group's setting. Removes those from `server` that need no row."""
    synonyms = [server[name] for name in setting.synonyms if name in server]
    parts = [f'`{each.name}`' for each in synonyms]
    if len(synonyms) == 1 and synonyms[0].description == setting.description:
        parts[0] += '' if server.pop(synonyms[0].name).is_dynamic else ' (static)'
    kind, _, rest = setting.name.partition('.')
    limits = [server.pop(name) for name in (f'group.{kind}.min.{rest}', f'group.{kind}.max.{rest}') if name in server]
    return ', '.join([*parts, *(f'`{limit.name}={limit.description[1].strip("`")}`' for limit in limits)])


def configuration_reference(repository: Repository) -> str:
    page = _HEAD
    tables = {table: _settings(repository, table) for table in _SECTIONS}
    server = tables['server']
    for setting in (*tables['topic'].values(), *tables['group'].values()):
        setting.on_brokers = _take_broker_settings(setting, server)
    for table, title in _SECTIONS.items():
        column = 'Dynamic' if table == 'server' else 'On brokers'
        page += f'\n## {title}\n\n| Setting | Type | Default | {column} | Meaning |\n|---|---|---|---|---|\n'
        for name, setting in sorted(tables[table].items()):
            kind, default, meaning = setting.description
            cell = ('yes' if setting.is_dynamic else '') if table == 'server' else setting.on_brokers
            page += f'| `{name}` | {kind} | {default} | {cell} | {meaning} |\n'
    return page


def check_reference(repository: Repository) -> list[Finding]:
    is_current = repository.exists(REFERENCE) and repository.text(REFERENCE) == configuration_reference(repository)
    return (
        []
        if is_current
        else [Finding(REFERENCE, 1, 'reference', 'it differs from the settings tables; `make format` writes it')]
    )


def _prose(text: str) -> str:
    """Without code blocks, and with the same line numbers."""
    return re.sub(r'(?ms)^ *```.*?^ *```', lambda block: '\n' * block[0].count('\n'), text)


def _anchors(text: str) -> set[str]:
    return {
        re.sub(r'[^\w -]', '', title.lower()).replace(' ', '-') for title in re.findall(r'(?m)^#+ (.*)', _prose(text))
    }


def check_links(repository: Repository) -> list[Finding]:
    findings = []
    for path in (path for path in repository.paths if path.endswith('.md')):
        for number, line in enumerate(_prose(repository.text(path)).splitlines(), 1):
            for file, anchor in re.findall(r'\]\(([^):#\s]*)(?:#([^)\s]+))?\)', re.sub(r'`[^`]*`', '', line)):
                target = posixpath.normpath(posixpath.join(posixpath.dirname(path), file)) if file else path
                if not repository.exists(target) or (
                    anchor and target.endswith('.md') and anchor not in _anchors(repository.text(target))
                ):
                    findings.append(
                        Finding(path, number, 'link', f'{file}{"#" if anchor else ""}{anchor} does not exist')
                    )
    return findings


def check_safe_defaults(repository: Repository) -> list[Finding]:
    """Each row ends with `[label](file)<!-- test -->`, and the translation has the same tests."""
    findings, tests = [], []
    for page, heading in SAFE_DEFAULTS.items():
        section = repository.text(page).partition(f'{heading}\n')[2].partition('\n#')[0]
        names = []
        for row in re.findall(r'(?m)^\| .*', section)[1:]:
            link = re.search(r'\]\((\S+)\)<!-- (\w+) --> \|$', row)
            file, name = link.groups() if link else ('', '')
            path = posixpath.normpath(posixpath.join(posixpath.dirname(page), file))
            # A function of Python or of the shell, or a case of GoogleTest.
            definition = rf'(?m)^(?:(?:def )?{name}\(|TEST\w*\(\w+, {name}\))'
            if not (link and repository.exists(path) and re.search(definition, repository.text(path))):
                number = repository.text(page).splitlines().index(row) + 1
                findings.append(Finding(page, number, 'claim', f'its test {name} does not exist in {path}'))
            names.append(name)
        tests.append(names)
        if not names or names != tests[0]:
            findings.append(Finding(page, 1, 'claim', f'"{heading}" must have the rows of the README'))
    return findings
