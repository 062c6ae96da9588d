import pytest

from .scripts import Container


@pytest.fixture
def container(sandbox):
    return Container(sandbox)
