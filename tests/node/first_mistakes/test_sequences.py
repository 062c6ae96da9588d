"""The first sequences of the manual, with each mistake at each step."""

import pytest

from .sequence import DEV, IN_USE, MISTAKES, NO_BROKER, Fails, Reports, Step, Waits, documented, run_with_mistake

pytestmark = [pytest.mark.short, pytest.mark.shards(1)]

NODE_MISTAKES = {
    'omit format': Fails('start', 'not formatted.*kafka-storage.sh format'),
    'repeat format': Fails('format', 'was formatted before'),
    'move format': Fails('start', 'from another directory'),
    'repeat start': Fails('start', 'another process'),
    'move start': Fails('start', 'relative to the working directory, /.*/elsewhere'),
}
SEQUENCES = {
    'install': (
        {
            'format': documented('INSTALL', ' format '),
            'start': documented('INSTALL', 'server-start'),
            'create': documented('INSTALL', '--create', 'Created topic'),
            'produce': documented('INSTALL', 'console-producer'),
            'consume': documented('INSTALL', 'console-consumer', 'hello'),
            'stop': documented('INSTALL', 'server-stop'),
        },
        NODE_MISTAKES
        | {
            'omit start': Waits('create', NO_BROKER),
            'repeat create': Fails('create', 'already exists'),
            'omit produce': Waits('consume'),
            'repeat stop': Fails('stop', 'No kafka server'),
        },
    ),
    'operations': (
        {
            'copy': Step('cp config/server.properties my.properties'),
            'format': documented('OPERATIONS', ' format '),
            'start': documented('OPERATIONS', 'server-start', 'Kafka Server started', is_server=True),
        },
        NODE_MISTAKES
        | {
            'omit copy': Fails('format', 'my.properties: [Nn]o such file'),
        },
    ),
    'tour': (
        {
            'dev': documented('GETTING-STARTED', 'dohle.sh dev', 'Connect: ', is_server=True),
            'profile': documented('GETTING-STARTED', 'profile add', 'current profile is dev'),
            'create': documented('GETTING-STARTED', 'topics create', 'topic:orders: create'),
            'describe': documented('GETTING-STARTED', 'topics show', 'partition_count: 3'),
            'produce': documented('GETTING-STARTED', 'printf'),
            'consume': documented('GETTING-STARTED', 'consume orders --verbose', 'anna\ttwo apples'),
            'join': documented('GETTING-STARTED', '--group shop --from-beginning', 'total of 2 messages'),
            'lag': documented('GETTING-STARTED', 'groups show', 'orders +0 '),
            'reset': documented('GETTING-STARTED', 'groups reset', 'reads [23] records again|Nothing needs to change'),
        },
        {
            'omit dev': Waits('create', NO_BROKER),
            'repeat dev': Fails('dev', IN_USE),
            'omit profile': Fails('create', '--bootstrap-server'),
            'omit create': Fails('describe', 'does not exist'),
            'repeat create': Fails('create', 'already exists'),
            'omit produce': Reports('consume', 'no records'),
            'omit join': Reports('lag', 'shop.*not (found|exist)'),
            'repeat join': Reports('join', 'apples|pear|melon'),
        },
    ),
    'datagen': (
        {
            'dev': documented('GETTING-STARTED', 'dohle.sh dev', 'Connect: ', is_server=True),
            'profile': documented('GETTING-STARTED', 'profile add', 'current profile is dev'),
            'connector': documented('GETTING-STARTED', 'connectors create', 'connector:users: create'),
            'consume': documented('GETTING-STARTED', 'consume users', 'userid'),
        },
        {
            'omit dev': Fails('connector', 'is not available'),
            'omit profile': Fails('connector', 'dohle profile add'),
            'repeat dev': Fails('dev', IN_USE),
            'omit connector': Waits('consume'),
            'repeat connector': Fails('connector', 'connector:users: it already'),
        },
    ),
    'connect': (
        {
            'dev': DEV,
            'worker': documented('CONNECT', 'connect-standalone.sh', 'Kafka Connect started', is_server=True),
            'append': documented('CONNECT', '>>test.txt'),
            'read': Step('until grep -s hello test.sink.txt; do sleep 0.05; done'),
        },
        {
            'omit dev': Reports('worker', NO_BROKER),
            'repeat dev': Fails('dev', IN_USE),
            'omit worker': Waits('read'),
            'repeat worker': Fails('worker', IN_USE),
            'move worker': Reports('worker', 'elsewhere/test.txt'),
            'omit append': Waits('read'),
            'move append': Waits('read'),
        },
    ),
    'registry': (
        {
            'dev': DEV,
            'registry': documented(
                'SCHEMA-REGISTRY', 'schema-registry-start', 'Schema Registry serves', is_server=True
            ),
            'register': documented('SCHEMA-REGISTRY', '/versions', '"id":1'),
        },
        {
            'omit dev': Waits('registry', NO_BROKER),
            'repeat dev': Fails('dev', IN_USE),
            'omit registry': Fails('register', 'Failed to connect'),
            'repeat registry': Fails('registry', IN_USE),
        },
    ),
}
# `read` only observes the result.
CASES = [
    (name, mistake, step)
    for name, (steps, _) in SEQUENCES.items()
    for step in steps
    if step != 'read'
    for mistake in MISTAKES
]


@pytest.mark.parametrize('sequence, mistake, mistaken', CASES)
def test_mistake_is_harmless_or_named(dohle, sequence, mistake, mistaken):
    run_with_mistake(dohle, *SEQUENCES[sequence], mistake, mistaken)
