import pytest
from deployment import PREREQUISITES, production_deployment
from fixtures import requires


@pytest.fixture(scope='package')
@requires(*PREREQUISITES)
def production():
    """The shared production deployment. After the last test, it verifies that its traffic has lost nothing."""
    with production_deployment() as deployment:
        yield deployment
