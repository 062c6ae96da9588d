import pytest
from deployment import production_deployment


@pytest.fixture(scope='package')
def production():
    """The shared production deployment. After the last test, it verifies that its traffic has lost nothing."""
    with production_deployment() as deployment:
        yield deployment
