#!/usr/bin/env python3
"""The tables of settings and of flags in docs/COMPATIBILITY.md. DOHLE is the binary.

    tables.py check settings|flags    fails, with the rows that differ, unless the page says what the node's tables and the tools' --help say
    tables.py write                   puts both into the page
    tables.py record                  writes kafka_flags.txt again, from the --help of Apache Kafka's own tools; needs Java
"""
import collections
import difflib
import os
import pathlib
import re
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PAGE = ROOT / 'docs' / 'COMPATIBILITY.md'
KAFKA_FLAGS = HERE / 'kafka_flags.txt'
SCOPES = {'server': 'node', 'topic': 'topic', 'group': 'group', 'client-metrics': 'client metrics'}
# docs/CONFIGURATION.md has the settings that work.
EFFECTS = ['later', 'moot']
# A line of a --help that begins with an option, and one that names a command of the tool: Kafka's are indented by four, ours by two.
OPTION = re.compile(r'^(?:\* |  )?(?:-\w(?: [^\s,]+)?, )?(--[a-z].*?)(?:  |$)', re.MULTILINE)
COMMAND = re.compile(r'^  (?:  )?([a-z][A-Za-z-]+)(?:  |$)', re.MULTILINE)
# The tools of 4.4 are not published, so those of 4.3 are asked; its sources have these flags more.
CLUSTER = {'--bootstrap-controller', '--bootstrap-server', '--command-config', '--config'}
NEW_IN_4_4 = {'kafka-cluster api-versions': CLUSTER, 'kafka-cluster unregister-controller': CLUSTER | {'--id'}, 'kafka-metadata-quorum remove-controller': {'--unregister'},
              'kafka-producer-perf-test': {'--key-distribution', '--random-seed', '--record-key-range'}, 'kafka-share-groups': {'--export', '--from-file', '--to-current', '--to-offset'},
              'kafka-verifiable-share-consumer': {'--ack-pattern'}, 'kafka-streams-groups': {'--topology'}, 'kafka-verifiable-consumer': {'--close-timeout'}}
EVERYWHERE = {'--help', '--version'}


def listed(names):
    return ' '.join(f'`{name}`' for name in sorted(names))


def row(*cells):
    return '|' + '|'.join(f' {cell} ' if cell else ' ' for cell in cells) + '|'


def settings_table():
    lines = (ROOT / 'src/broker/config/settings/notes.txt').read_text().splitlines()
    notes = [[cell.strip() for cell in line.split('|')[:3]] for line in lines if line and not line.startswith('#')]
    names = collections.defaultdict(list)
    for scope, name, effect in notes:
        names[scope, effect].append(name)
    return ['| settings of | no effect yet | not applicable to Dohle |', '|---|---|---|'] + \
        [row(title, *(listed(names[scope, effect]) for effect in EFFECTS)) for scope, title in SCOPES.items() if any(names[scope, effect] for effect in EFFECTS)]


def flags_of(tool, ask):
    """The flags of a tool and of each of its commands, by the words that call them."""
    def flags_in(text):
        return {flag for line in OPTION.findall(text) for flag in re.findall(r'(?:^|, )(--[\w.-]+)', line)} - EVERYWHERE
    # Kafka's kafka-e2e-latency takes a single word for the first of its arguments without names.
    text = ask([tool, '--bootstrap-server', 'x'] if tool == 'kafka-e2e-latency' else [tool])
    is_a_table = re.search(r'^Option +Description', text, re.MULTILINE)
    commands = [] if is_a_table else [name for name in COMMAND.findall(text) if name != 'command']
    return {tool: flags_in(text)} | {f'{tool} {command}': flags_in(ask([tool, command])) for command in commands}


def help_of(command):
    ran = subprocess.run([*command, '--help'], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30)
    return ran.stdout + ran.stderr


def flags_table():
    lines = [line.split(':') for line in KAFKA_FLAGS.read_text().splitlines() if not line.startswith('#')]
    kafka = {name: set(flags.split()) for name, flags in lines}
    for name, flags in NEW_IN_4_4.items():
        kafka[name] = kafka.get(name, set()) | flags
    ours = {}
    for tool in [name for name in kafka if ' ' not in name]:
        ours |= flags_of(tool, lambda words: help_of([os.environ['DOHLE'], *words]))
    rows = ['| tool | missing flags | Dohle-only flags |', '|---|---|---|']
    for name in sorted(kafka.keys() | ours.keys()):
        theirs, mine = kafka.get(name, set()), ours.get(name, set())
        lacks = listed(theirs - mine) if name in ours else 'the whole command'
        if lacks or mine - theirs:
            rows.append(row(f'`{name}`', lacks, listed(mine - theirs)))
    return rows


def record():
    jars = subprocess.run([ROOT / 'tests/java/libs.sh', 'tools-golden'], check=True, capture_output=True, text=True).stdout.strip()
    classes = dict(re.findall(r'Map\.entry\("(kafka-[\w-]+)", "(.*?)"', (ROOT / 'tests/java/RunTools.java').read_text()))
    found = {}
    for tool in sorted(classes):
        found |= flags_of(tool, lambda words: help_of(['java', '-XX:TieredStopAtLevel=1', '-cp', f'{jars}/*', classes[words[0]], *words[1:]]))
    KAFKA_FLAGS.write_text("# What the tools of Apache Kafka name in their --help, as `tables.py record` found it.\n" +
                           ''.join(' '.join([f'{name}:', *sorted(flags)]) + '\n' for name, flags in found.items()))


def place_of(table, lines):
    """Where the page has the table with the same heading."""
    first = lines.index(table[0])
    return slice(first, next((at for at in range(first, len(lines)) if not lines[at].startswith('|')), len(lines)))


def main():
    tables = {'settings': settings_table, 'flags': flags_table}
    lines = PAGE.read_text().splitlines()
    if sys.argv[1] == 'record':
        record()
    elif sys.argv[1] == 'write':
        for table in [make() for make in tables.values()]:
            lines[place_of(table, lines)] = table
        PAGE.write_text('\n'.join(lines) + '\n')
    else:
        table = tables[sys.argv[2]]()
        if differences := list(difflib.unified_diff(lines[place_of(table, lines)], table, 'the page', 'what holds', n=0, lineterm='')):
            sys.exit('\n'.join(differences + ['`tests/node/compatibility/tables.py write` corrects the page.']))


if __name__ == '__main__':
    main()
