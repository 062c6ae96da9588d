"""Settings that cannot work are rejected with their cause."""

import pytest
from fixtures.debezium import required_settings

pytestmark = [pytest.mark.shards(1), pytest.mark.connectors, pytest.mark.asan, pytest.mark.tsan]


def test_invalid_settings_are_named(server, worker):
    valid = required_settings(worker, server)
    assert 'Access denied' in worker.rejection(valid | {'database.password': 'wrong'})
    assert 'schema.history.internal.kafka.topic is missing' in worker.rejection(
        valid | {'schema.history.internal.kafka.topic': ''}
    )
    assert 'cannot both be set' in worker.rejection(valid | {'gtid.source.includes': 'a', 'gtid.source.excludes': 'b'})
    assert 'database.requireSSL is a security setting' in worker.rejection(valid | {'database.requireSSL': True})
    server.set_global('binlog_row_image', 'MINIMAL')
    assert 'binlog_row_image=MINIMAL' in worker.rejection(valid)


def test_tls_modes_reject_a_server_without_tls(mariadb, worker):
    valid = required_settings(worker, mariadb)
    assert 'does not offer TLS' in worker.rejection(valid | {'database.ssl.mode': 'trust'})
    assert worker.rejection(valid | {'database.ssl.mode': 'verify-full'})


def test_tls_modes_verify_the_certificate(mysql, worker, capture):
    """MySQL generates its own CA, and a certificate that names no host."""
    mysql.create_user('careful', 'select, reload, replication slave, replication client')
    mysql.run('alter user careful require ssl')
    careful = required_settings(worker, mysql) | {'database.user': 'careful', 'database.include.list': 'none'}
    with_ca = careful | {'database.ssl.truststore': str(mysql.data / 'ca.pem')}

    assert 'Access denied' in worker.rejection(careful | {'database.ssl.mode': 'disabled'})
    assert 'certificate' in worker.rejection(careful | {'database.ssl.mode': 'verify_ca'})
    assert 'TLS' in worker.rejection(with_ca | {'database.ssl.mode': 'verify_identity'})
    capture(mysql, with_ca | {'database.ssl.mode': 'verify_ca'}).wait_for_snapshot()
