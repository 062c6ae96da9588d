"""Separate controllers with TLS, SCRAM and ACLs, and the servers that are their clients."""

from .load import continuous_writes
from .operations import add_and_remove_broker
from .release import CHART, EXTERNAL, SMALL, wait_for

SUPER_USERS = {'admin': 'YWRtaW4+/w==', 'connect': 'c0nnect', 'registry': 'reg1stry', 'rest': 'r3st'}
PASSWORDS = SUPER_USERS | {'node': "n0de+/='$(HOME)&;\n", 'shop': 'sh0p'}


def configure(release):
    release.secret('tls', release.issue('first'))
    release.secret('users', PASSWORDS | {'intern': '1ntern'})
    release.secret('logins', {'passwords': 'ops: secret\n'})
    release.admin = release.client(release.admin['bootstrap.servers'], 'first', 'admin', PASSWORDS['admin'])
    server = SMALL | {'enabled': True}
    connect = {
        'config': {
            'offset.storage.partitions': 1,
            'status.storage.partitions': 1,
            'rest.password.file': '/etc/kafka/rest/passwords',
        },
        'extraVolumes': [{'name': 'rest', 'secret': {'secretName': 'logins'}}],
        'extraVolumeMounts': [{'name': 'rest', 'mountPath': '/etc/kafka/rest'}],
    }
    release.values |= {
        'mode': 'separate',
        'tls': {'secretName': 'tls', 'caOverlapSeconds': 20},
        'sasl': {'secretName': 'users'},
        'authorization': {'enabled': True, 'superUsers': list(SUPER_USERS)},
        'external': {'enabled': True, 'type': 'NodePort'},
        'connect': server | connect,
        'registry': server,
        'rest': server | {'allowWithoutLogin': True},
        'console': server,
    }
    release.values['provisioning']['commands'] = [
        'admin acls --add --allow-principal User:shop --producer --topic orders'
    ]


def check_servers(release, subject):
    record = ['-HContent-Type: application/vnd.kafka.json.v2+json', '-d{"records": [{"value": 1}]}']
    assert '"error":null' in release.http('rest', '8082/topics/orders', *record)
    schema = ['-HContent-Type: application/json', r'-d{"schema": "\"string\""}']
    assert '"id"' in release.http('registry', f'8081/subjects/{subject}/versions', *schema)
    wait_for('Connect is healthy', lambda: '"healthy"' in release.http('connect', '8083/health', '-uops:secret'), 120)
    assert '<html' in release.http('console', '9000/')
    secrets = release.kubectl(
        'exec', 'deploy/kafka-dohle-connect', '--', 'bash', '-c', 'cd /etc/kafka/secrets; echo */*'
    )
    assert secrets.split() == ['tls/ca.crt', 'users/connect']


def change_users(release):
    def topics(user, password, succeeds=True):
        return release.tool(
            'topics', '--list', client=release.client(EXTERNAL, 'first', user, password), succeeds=succeeds
        )

    release.tool('configs', '--alter', '--user=manual', '--add-config=SCRAM-SHA-512=[password=m4nual]')
    topics('intern', '1ntern')
    release.secret('users', PASSWORDS | {'shop': 'a "new", [long] one', 'audit': 'aud1t'})
    acls = [{'resource': {'type': 'topic', 'name': 'orders'}, 'operations': ['Read']}]
    release.values['provisioning']['users'] = [{'name': 'audit', 'acls': acls}]
    release.roll_out()
    assert topics('shop', 'a "new", [long] one') == topics('audit', 'aud1t') == 'orders\n'
    assert 'invalid credentials' in topics('intern', '1ntern', succeeds=False)
    release.values['provisioning']['users'] = []
    release.roll_out()
    assert topics('audit', 'aud1t').split() == topics('manual', 'm4nual').split() == []


def change_authority_and_roll(release):
    def clients():
        pods = release.get('pods', '--selector=app.kubernetes.io/component in (rest,registry,connect,console)')
        return [pod['status']['containerStatuses'][0]['containerID'] for pod in pods]

    before, second = clients(), release.issue('second')
    with open(release.directory / 'ca-first.crt', 'a') as trusted:
        trusted.write(second['ca.crt'])
    with continuous_writes(release):
        release.secret('tls', second | {'both.pem': second['tls.key'] + second['tls.crt']})
        release.kubectl('annotate', 'pods', '--all', 'refresh=now')  # makes the kubelet update the mounted Secrets
        read = ('exec', 'kafka-dohle-broker-0', '--', 'cat', '/opt/kafka/config/truststore.pem')
        wait_for('the old authority is dropped', lambda: release.kubectl(*read) == second['ca.crt'])
        release.values['tls']['combinedPem'] = 'both.pem'
        release.roll_out()
    check_servers(release, 'renewed')
    assert clients() == before


def test_upgrade_users_and_scaling(release):
    configure(release)
    release.install_1_3()
    with continuous_writes(release):
        release.roll_out()
        add_and_remove_broker(release)
    check_servers(release, 'upgraded')
    change_users(release)


def validate_other_values(release):
    """Only the API server checks these, because they need what the enclosure lacks."""
    for settings in (
        'broker.replicas=1,controller.replicas=1,broker.persistence.enabled=false,safeToStopWaitSeconds=0,image.pullSecrets={pull}',
        'external.enabled=true,external.host=kafka-\\{id\\}.example.com,external.annotations.host=\\{id\\},sasl.secretName=users,'
        'broker.persistence.storageClass=fast,broker.nodeSelector.disk=ssd,broker.podLabels.team=a,broker.extraEnv[0].name=LOG_FORMAT,'
        'networkPolicy.clients[0].podSelector.matchLabels.kafka=client,connect.enabled=true,external.externalTrafficPolicy=Local',
        'tieredStorage.url=s3://tier/a,tieredStorage.secretName=store,tls.secretName=tls,sasl.secretName=users,'
        'backup.enabled=true,backup.url=s3://vault/a,backup.secretName=store,backup.keySecretName=key',
    ):
        text = release.helm('template', 'other', CHART, f'--set={settings}')
        release.kubectl(
            'create', '--dry-run=server', '--validate=strict', '--warnings-as-errors', '--filename=-', stdin=text
        )


def test_installation_and_new_authority(release):
    validate_other_values(release)
    configure(release)
    release.roll_out()
    check_servers(release, 'installed')
    change_authority_and_roll(release)
