"""The JDBC connectors never change, drop or repeat data silently."""

import pytest


@pytest.fixture(params=['postgres', 'mariadb'])
def server(request):
    return request.getfixturevalue(request.param)
