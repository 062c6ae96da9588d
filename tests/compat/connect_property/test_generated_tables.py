"""Generated tables and changes go through every pair of source and JDBC sink. CONNECT_SEEDS="FIRST COUNT" chooses other seeds."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from .scenario import PAIRS, Scenario

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]

FIRST, COUNT = map(int, os.environ.get('CONNECT_SEEDS', '0 35').split())
SEEDS = range(FIRST, FIRST + COUNT)
# Between them, these have every source, every sink and each way to follow a table.
SEEDS_IN_CI = {0, 5, 7, 9, 12, 13, 14, 17, 22}


def case(seed):
    pair = PAIRS[seed % len(PAIRS)]
    return pytest.param(
        seed, pair, id=f'seed{seed}-{"-to-".join(pair)}', marks=() if seed in SEEDS_IN_CI else pytest.mark.long
    )


@pytest.fixture
def worker(shared_postgres, start_worker):
    return start_worker({'plugin.path': 'sqlite-jdbc'}, env=shared_postgres.odbc_env())


@pytest.mark.parametrize(('seed', 'pair'), [case(seed) for seed in SEEDS])
def test_copy_equals_the_table(seed, pair, worker, request):
    Scenario(seed, pair, worker, request.getfixturevalue).run()


@pytest.mark.long
def test_concurrent_copies_from_and_to_mysql_8(postgres, mariadb, shared_mysql, worker):
    servers = {'postgres': postgres, 'mariadb': mariadb, 'mysql': shared_mysql('mysql-8.4')}
    pairs = [pair for pair in PAIRS if 'mysql' in ' '.join(pair)]
    with ThreadPoolExecutor(17) as pool:
        runs = {seed: pool.submit(Scenario(seed, pairs[seed % len(pairs)], worker, servers.get).run) for seed in SEEDS}
    failures = [f'seed {seed}: {run.exception()!r}' for seed, run in runs.items() if run.exception()]
    assert not failures, '\n'.join(failures)
