"""Checks of the Markdown pages: links resolve, and the configuration reference matches the settings tables."""

import posixpath
import re

from .repository import Finding, Repository

REFERENCE = 'docs/CONFIGURATION.md'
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
In dynamic settings, config providers work for credentials and stores. [SECURITY.md](SECURITY.md) has examples of the `ssl.*` and `sasl.*` settings.
"""


def _rows(repository: Repository, name: str) -> list[list[str]]:
    lines = repository.text(f'{_TABLES}{name}.txt').splitlines()
    return [[cell.strip() for cell in line.split('|')] for line in lines if line and not line.startswith('#')]


def configuration_reference(repository: Repository) -> str:
    notes = {(row[0], row[1]): row[3] for row in _rows(repository, 'notes') if row[2] == 'works'}
    page = _HEAD
    for table, title in _SECTIONS.items():
        settings = {
            row[0]: row
            for row in _rows(repository, table) + [row[1:] for row in _rows(repository, 'dohle') if row[0] == table]
        }
        page += f'\n## {title}\n\n| Setting | Type | Default | Dynamic | Meaning |\n|---|---|---|---|---|\n'
        for name, (_, kind, default, _, _, change, *_) in sorted(settings.items()):
            shown = (
                '' if default in ('null', '', '""') else 'none (required)' if default == 'required' else f'`{default}`'
            )
            page += (
                f'| `{name}` | {kind} | {shown} | {"" if change == "static" else "yes"} | {notes[table, name]} |\n'
                if (table, name) in notes
                else ''
            )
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
