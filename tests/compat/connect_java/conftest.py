"""The databases of the real connectors."""

import os
import tempfile
from pathlib import Path

import pymongo
import pytest
from fixtures import WAIT_S, conda, eventually, requires


@pytest.fixture
def mongodb(sandbox):
    """A client of a replica set with one member, and its URI."""
    port = sandbox.reserve_port()
    sandbox.spawn(
        'mongod',
        [
            conda('mongodb', 'mongodb') / 'bin/mongod',
            '--dbpath',
            tempfile.mkdtemp(dir=sandbox.directory),
            '--bind_ip',
            '127.0.0.1',
            '--port',
            port,
            '--nounixsocket',
            '--replSet',
            'rs',
            '--quiet',
            '--logpath',
            sandbox.directory / 'mongod.json',
        ],
    )
    with pymongo.MongoClient(
        '127.0.0.1', port, directConnection=True, serverSelectionTimeoutMS=WAIT_S * 1000
    ) as client:
        client.admin.command('replSetInitiate', {'_id': 'rs', 'members': [{'_id': 0, 'host': f'127.0.0.1:{port}'}]})
        eventually(lambda: client.admin.command('hello')['isWritablePrimary'])
        yield client, f'mongodb://127.0.0.1:{port}/?replicaSet=rs'


@pytest.fixture
@requires('psql', 'pg_ctlcluster')
def postgres_address(sandbox):
    """HOST:PORT/DATABASE of a PostgreSQL that trusts the user `dohle`."""
    programs, port = max(Path('/usr/lib/postgresql').glob('*/bin/initdb')).parent, sandbox.reserve_port()
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o777)
        options = {'cwd': directory, 'user': 'postgres' if os.getuid() == 0 else None}
        sandbox.run(
            [
                programs / 'initdb',
                '-D',
                'data',
                '-U',
                'dohle',
                '--auth',
                'trust',
                '--no-sync',
                '--encoding',
                'UTF8',
                '--locale',
                'C',
            ],
            **options,
        )
        server = sandbox.spawn(
            'postgres', [programs / 'postgres', '-D', 'data', '-F', '-h', '127.0.0.1', '-p', port, '-k', ''], **options
        )
        server.wait_until(lambda: 'ready to accept' in server.log)
        yield f'127.0.0.1:{port}/postgres'
        sandbox.run([programs / 'pg_ctl', '-D', 'data', '-m', 'immediate', 'stop'], **options)
