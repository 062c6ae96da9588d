"""Debezium's MariaDB and MySQL connectors against real servers. Without @releases, a test runs on both, and in CI only on MariaDB."""

import pytest


@pytest.fixture(params=['mariadb', pytest.param('mysql-9', marks=pytest.mark.long)])
def release(request):
    return request.param


@pytest.fixture
def server(shared_mysql, release):
    return shared_mysql(release)
