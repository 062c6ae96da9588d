"""Three combined nodes that begin without TLS or SASL."""

import re
import shutil

from .load import continuous_writes
from .operations import add_and_remove_broker, evict_broker
from .release import EXTERNAL, wait_for


def ledger(release):
    return release.tool('topics', '--describe', '--topic=ledger').splitlines()[0]


def upgrade_from_1_3(release):
    config = {'retention.ms': 86400000, 'segment.ms': 3600000}
    release.values['provisioning']['topics'].append({'name': 'ledger', 'partitions': 2, 'config': config})
    release.install_1_3()
    release.tool('configs', '--alter', '--topic=ledger', '--add-config=max.message.bytes=5000')
    before, pods = ledger(release), release.pod_ids()
    with continuous_writes(release):
        release.roll_out()
    assert not set(pods) & set(release.pod_ids())
    release.roll_out()
    assert ledger(release) == before


def change_topic(release):
    pods, topic = release.pod_ids(), release.values['provisioning']['topics'][1]
    topic['config'] = {'retention.ms': -1}
    release.upgrade()
    changed = ledger(release)
    assert 'retention.ms=-1' in changed and 'max.message.bytes=5000' in changed and 'segment.ms' not in changed
    topic['config'] = {'retention.ms': 60000}
    consent = re.search(r'needs (provisioning.allowDestructive=change-\w+)', release.upgrade(succeeds=False))[1]
    assert ledger(release) == changed
    release.roll_out(f'--set={consent}', '--wait', '--wait-for-jobs')
    assert 'retention.ms=60000' in ledger(release)
    topic['config'] = {'retention.ms': -1}
    release.roll_out()
    release.helm('rollback', 'kafka', '--wait', '--wait-for-jobs')
    topic['config'] = {'retention.ms': 1000}
    assert 'deletes records' in release.upgrade(f'--set={consent}', succeeds=False)
    assert ledger(release) == changed
    topic['config'] = {'retention.ms': -1}
    release.roll_out()
    assert release.pod_ids() == pods


def enlarge_volumes(release):
    pods = release.pod_ids()
    release.values['broker']['persistence'] = {'size': '100Gi'}
    assert 'Enlarging volumes' in release.upgrade(succeeds=False)
    release.kubectl('delete', 'statefulset', 'kafka-dohle-broker', '--cascade=orphan')
    release.roll_out()
    assert release.pod_ids() == pods


def test_upgrade_provisioning_and_scaling(release):
    upgrade_from_1_3(release)
    change_topic(release)
    with continuous_writes(release):
        evict_broker(release)
        add_and_remove_broker(release)
    enlarge_volumes(release)


def install_with_secured_external_listener(release):
    release.secret('users', {'node': 'n0de', 'shop': 'sh0p'})
    release.secret('public', {key: text for key, text in release.issue('public').items() if key != 'ca.crt'})
    inside = {name: {'sasl': False} for name in ('client', 'replication', 'controller')}
    release.values |= {
        'sasl': {'secretName': 'users'},
        'external': {'enabled': True, 'type': 'NodePort'},
        'listeners': inside | {'external': {'tlsSecretName': 'public'}},
        'rack': {'enabled': True},
    }
    release.values['broker']['rejectKubectlScaleDown'] = True
    release.roll_out()
    assert release.tool('broker-api-versions').count('rack: zone-a') == 3
    stranger = release.client(EXTERNAL, 'public', 'shop', 'wrong')
    assert 'invalid credentials' in release.tool('topics', '--list', client=stranger, succeeds=False)
    for change in ('mode=separate', 'controller.replicas=1', 'tls.secretName=public', 'fullnameOverride=other'):
        assert 'cannot change in a running cluster' in release.upgrade(f'--set={change}', succeeds=False)
    assert 'without draining' in release.kubectl(
        'scale', 'statefulset/kafka-dohle-broker', '--replicas=2', '--dry-run=server', succeeds=False
    )


def gain_tls(release):
    ports = {'client': 9095, 'replication': 9096, 'controller': 9097}
    listeners = release.values['listeners']
    release.secret('inner', release.issue('inner'))
    for role, port in ports.items():
        listeners[f'{role}tls'] = {'role': role, 'port': port, 'sasl': False, 'tlsSecretName': 'inner'}
    assert 'in the next' in release.upgrade('--set=activeListeners.controller=controllertls', succeeds=False)
    with continuous_writes(release, release.client(EXTERNAL, 'public', 'shop', 'sh0p')):
        release.upgrade()
        release.values['activeListeners'] = {role: f'{role}tls' for role in ports}
        assert 'still being updated' in release.upgrade(succeeds=False)
        release.wait_until_ready()
        assert 'is in use' in release.upgrade('--set=listeners.replication.enabled=false', succeeds=False)
        release.roll_out()
        release.admin = release.client(f'kafka-dohle.{release.domain}:9095', 'inner')
        listeners |= {role: {'enabled': False} for role in ports}
        release.roll_out()
    assert 'PLAINTEXT' not in release.kubectl(
        'exec', 'kafka-dohle-broker-0', '--', 'grep', '^listener', '/opt/kafka/config/server.properties'
    )


def reinstall_after_losing_two_volumes(release):
    def uninstall():
        release.helm('uninstall', 'kafka', '--cascade=background')
        release.kubectl('delete', 'pods', '--all', '--grace-period=1')

    records = sorted(release.records())
    uninstall()
    release.upgrade('--set=controller.replicas=1')
    wait_for(
        'a node rejects its volume',
        lambda: 'This volume belongs to' in release.kubectl('logs', 'kafka-dohle-broker-0', succeeds=None),
    )
    uninstall()
    for pod in ('broker-0', 'broker-1'):
        shutil.rmtree(release.directory / pod / 'log')
    release.roll_out()
    assert sorted(release.records()) == records


def test_installation_listeners_and_reinstallation(release):
    install_with_secured_external_listener(release)
    gain_tls(release)
    reinstall_after_losing_two_volumes(release)
