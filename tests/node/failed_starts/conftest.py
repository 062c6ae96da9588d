import contextlib
import itertools

import dohle
import pytest

from .faults import AUTHORIZER
from .servers import Launcher

IDS = itertools.count(100)


@pytest.fixture
def launcher(request, sandbox):
    """The placeholder {NAME} may be the fixture placeholder_NAME, so a shared server starts when it is first used."""
    with contextlib.closing(Launcher(sandbox, lambda name: request.getfixturevalue(f'placeholder_{name}'))) as opened:
        yield opened


@pytest.fixture
def placeholder_id():
    return next(IDS)


@pytest.fixture(scope='module')
def guarded_broker():
    """Clients of the first listener may do anything, and the user `guest` nothing."""
    with dohle.Broker(
        listeners={'OPEN': 'PLAINTEXT', 'LOGIN': 'SASL_PLAINTEXT'},
        users={'guest': 'secret'},
        settings=AUTHORIZER | {'super.users': 'User:ANONYMOUS;User:node;User:admin'},
    ) as broker:
        broker.run('topics', '--create', '--topic', 'uncompacted', '--partitions', 1)
        yield broker


@pytest.fixture
def placeholder_broker(guarded_broker):
    return guarded_broker.bootstrap_servers


@pytest.fixture
def placeholder_sasl(guarded_broker):
    return guarded_broker.java_config(listener='LOGIN')['bootstrap.servers']


@pytest.fixture(scope='module')
def placeholder_source():
    with dohle.Broker() as broker:
        yield broker.bootstrap_servers


@pytest.fixture(scope='module')
def placeholder_controller():
    with dohle.Sandbox() as sandbox, contextlib.closing(Launcher(sandbox, None)) as launcher:
        launcher.start_ready('controller')
        yield launcher['free2']
