"""GSSAPI of the security module against a real KDC. The cases are in the module's test program."""

import re

import pytest
from fixtures import built
from fixtures.kerberos import Kdc

pytestmark = pytest.mark.builds('security_test')


@pytest.fixture
def kdc(sandbox):
    started = Kdc(sandbox)
    started.add_principal('kafka/localhost', 'server.keytab')
    started.add_principal('other/localhost', 'other.keytab')
    started.add_principal('anna', 'anna.keytab')
    started.add_principal('brief', 'brief.keytab', '-maxlife', '4sec')
    started.run('kinit', '-k', '-t', 'anna.keytab', 'anna')
    return started


def assert_passes(kdc, suite):
    output = kdc.run(
        'env',
        f'DOHLE_KEYTABS={kdc.directory}',
        built('src/security/security_test'),
        '--gtest_also_run_disabled_tests',
        f'--gtest_filter=DISABLED_{suite}.*',
    )
    assert re.search(r'PASSED +\] [1-9]', output)


def test_logins_with_keytabs_and_a_ticket_cache(kdc):
    assert_passes(kdc, 'GssapiWithKdc')


def test_stopped_kdc_is_a_retriable_error(kdc):
    kdc.process.kill()
    assert_passes(kdc, 'GssapiWithoutKdc')
