"""What the Helm chart renders and rejects. tests/pods runs it."""

import json
import os
import re
import subprocess

import pytest
import yaml
from fixtures import ROOT, conda
from fixtures.programs import conda_prerequisites

CHART = ROOT / 'packaging/helm/dohle'
pytestmark = [pytest.mark.long, pytest.mark.requires(*conda_prerequisites('helm'))]


def helm(*arguments, succeeds=True):
    program = conda('helm', 'kubernetes-helm') / 'bin/helm'
    done = subprocess.run(
        [program, *arguments], env={'KUBECONFIG': os.devnull}, capture_output=True, text=True, check=False
    )
    assert (done.returncode == 0) == succeeds, f'{arguments}: {done.stdout[-500:]}{done.stderr}'
    return done.stdout if succeeds else done.stderr


def render(*settings, succeeds=True):
    return helm('template', 'kafka', CHART, '--namespace=static', *settings, succeeds=succeeds)


def parse(text):
    return [resource for resource in yaml.safe_load_all(text) if resource]


def expect(pattern, text):
    assert re.search(pattern, text, re.DOTALL), f'expected {pattern} in: {text}'


def test_lint():
    helm('lint', '--strict', CHART)


def test_services_get_the_acls_of_the_table_unless_the_values_have_others():
    def acls(*settings):
        secured = 'sasl.secretName=users,authorization.enabled=true,registry.enabled=true'
        resources = parse(render(f'--set={secured}', *settings))
        (text,) = (each['data']['resources.yaml'] for each in resources if 'resources.yaml' in each.get('data', {}))
        return {
            user['metadata']['name']: user['spec']['authorization']['acls'] for user in parse(text) if 'spec' in user
        }

    assert acls() == {'registry': json.loads((CHART / 'service-acls.json').read_text())['registry']}
    assert acls('--set-json=provisioning.users=[{"name": "registry", "acls": []}]') == {'registry': []}
    assert acls('--set=authorization.superUsers={registry}') == {}


def test_bootstrap_services():
    """They keep their endpoints when full disks make all brokers unready."""
    services = parse(render('--show-only=templates/services.yaml'))
    assert [service['spec']['publishNotReadyAddresses'] for service in services] == [True, True]


def test_network_policy_follows_the_roles_of_listeners():
    (policy,) = parse(
        render(
            '--set=listeners.a.port=9095,listeners.b.port=9096,listeners.b.role=controller',
            '--show-only=templates/network-policy.yaml',
        )
    )
    nodes, clients, _ = ({each['port'] for each in rule['ports']} for rule in policy['spec']['ingress'])
    assert nodes == {9091, 9093, 9096} and {9092, 9095} <= clients - nodes


def test_network_policy_admits_only_its_namespace_by_default():
    def peers(*settings):
        """By port, apart from the release's own pods. None admits everybody."""
        (policy,) = parse(render(*settings, '--show-only=templates/network-policy.yaml'))
        return {
            each['port']: rule.get('from') and [peer for peer in rule['from'] if 'instance' not in str(peer)]
            for rule in policy['spec']['ingress']
            for each in rule['ports']
        }

    own, shop, prometheus = {'podSelector': {}}, *({'namespaceSelector': {'matchLabels': {'a': b}}} for b in 'bc')
    assert peers() == {9091: [], 9093: [], **{port: [own] for port in (9092, 8081, 8082, 8083, 9000, 9404)}}
    chosen = peers(f'--set-json=networkPolicy={json.dumps({"clients": [shop], "monitoring": [prometheus]})}')
    assert (chosen[9092], chosen[9404]) == ([shop], [shop, prometheus])
    assert peers('--set=external.enabled=true,external.allowWithoutSasl=true,external.type=NodePort')[9094] is None


def test_monitoring():
    expect('networkPolicy.monitoring', render('--set=metrics.podMonitor=true', succeeds=False))
    monitoring = render(
        '--set=networkPolicy.monitoring[0].namespaceSelector.matchLabels.name=monitoring',
        '--set=metrics.podMonitor=true,connect.enabled=true,metrics.labels.release=x,fullnameOverride=kafka',
        f'--set-file=metrics.rules={ROOT}/packaging/monitoring/alerts.yml',
    )
    assert monitoring.count('kind: PodMonitor') == 2 and 'alert: DohleDiskFull' in monitoring
    expect('"static/kafka/dohle-nodes", targetLabel: job', monitoring)


def test_pod_values():
    """Labels, the image digest, init containers and the traffic policy reach the resources."""
    digest = 'sha256:' + 'a' * 64
    init = {
        'name': 'prepare',
        'image': 'dohle',
        'securityContext': {'allowPrivilegeEscalation': False, 'capabilities': {'drop': ['ALL']}},
    }
    text = render(
        f'--set=commonLabels.team=data,image.digest={digest},connect.enabled=true,external.enabled=true,external.allowWithoutSasl=true',
        '--set=external.type=NodePort,external.externalTrafficPolicy=Local,broker.resources.limits.cpu=1000m',
        f'--set-json=broker.initContainers={json.dumps([init])}',
    )
    resources = parse(text)
    pods = {
        resource['kind']: resource['spec']['template']
        for resource in resources
        if 'template' in resource.get('spec', {})
    }
    assert {each['metadata']['labels']['team'] for each in [*resources, *pods.values()]} == {'data'}
    assert {pod['spec']['containers'][0]['image'] for pod in pods.values()} == {f'dohle@{digest}'}
    assert pods['StatefulSet']['spec']['initContainers'] == [init] and text.count('externalTrafficPolicy: Local') == 4


def test_tiered_storage():
    """All nodes get the settings of tiered storage, and only the brokers get its credentials."""
    text = render(
        '--set=mode=separate,connect.enabled=true,tieredStorage.url=s3://tier/a,tieredStorage.region=eu-west-1',
        '--set=tieredStorage.endpoint=http://127.0.0.1:0,tieredStorage.secretName=store',
    )
    for setting in (
        'remote.log.storage.url=s3://tier/a',
        's3.region=eu-west-1',
        's3.endpoint.url=http://127.0.0.1:0',
        's3.path.style.access.enabled=true',
    ):
        expect(setting + '\n', text)
    (with_key,) = [
        resource for resource in text.split('\n---\n') if '{name: "store", key: AWS_SECRET_ACCESS_KEY}' in resource
    ]
    expect('name: kafka-dohle-broker\n', with_key)


def test_reused_values():
    """The chart renders without the values that an earlier release lacks, as with --reuse-values."""
    absent = 'commonLabels=null,image.digest=null,tls.caOverlapSeconds=null,broker.initContainers=null,external.externalTrafficPolicy=null,tieredStorage=null'
    absent += ',listeners=null,activeListeners=null,dnsWaitSeconds=null,networkPolicy.monitoring=null'
    assert render(f'--set=tls.secretName=tls,{absent}') == render('--set=tls.secretName=tls')


def test_internal_topics():
    """The replication factors of the registry and Connect follow the number of brokers, and cannot be reduced at startup."""
    for brokers, factor in ((1, 1), (5, 3)):
        text = render(
            f'--set=broker.replicas={brokers},controller.replicas=1,registry.enabled=true,connect.enabled=true'
        )
        assert re.findall(r'_REPLICATION_FACTOR\s+value: "(.*)"', text) == [str(factor)] * 4
        expect(r'KAFKASTORE_TOPIC_REPLICATION_FACTOR_STRICT\s+value: "true"', text)


def test_rest_proxy():
    """The REST proxy's pods know each other, and need a login if the cluster has one."""
    expect(
        r'KAFKA_REST_PEERS\s+value: "http://kafka-dohle-rest-0\.kafka-dohle-rest-peers\.\S+:8082,http://kafka-dohle-rest-1\.',
        render('--set=rest.enabled=true,rest.replicas=2'),
    )
    expect("REST proxy's Kafka credentials", render('--set=rest.enabled=true,sasl.secretName=users', succeeds=False))
    logins = r'--set=rest.enabled=true,sasl.secretName=users,rest.config.login\.propagation\.enable=true'
    expect('unencrypted', render(logins, succeeds=False))
    render(rf'{logins},rest.config.login\.propagation\.allow\.http=true')
    assert render('--set=rest=null') == render()


def test_backup():
    """The backup's pod gets its location, retention and key, and needs a location that outlives it."""
    text = render(
        '--set=sasl.secretName=users,backup.enabled=true,backup.url=s3://vault/a,backup.secretName=store,backup.keySecretName=key'
    )
    expect('write_client_properties backup.*--to=s3://vault/a.*--keep-daily=7.*--key-file=', text)
    assert '--keep-monthly' not in text and render('--set=backup=null') == render()
    expect('must be on a volume', render('--set=backup.enabled=true,backup.url=/backups', succeeds=False))
    expect('keep', render('--set=backup.enabled=true,backup.url=s3://vault,backup.keep=12m', succeeds=False))


def test_bad_values():
    """Mistakes in the values are rejected with their cause."""
    for settings, message in (
        ('brokers.replicas=5', 'brokers'),
        ('broker.replica=5', 'replica'),
        ('controller.replicas=2', 'replicas'),
        ('broker.replicas=1', 'cannot exceed'),
        ('config.listeners=x', 'The chart sets listeners'),
        ('external.enabled=true', 'Anyone could use'),
        ('external.enabled=true,sasl.secretName=x', 'external.host needs'),
        ('console.enabled=true', 'needs a login'),
        ('authorization.enabled=true', 'needs sasl'),
        ('connect.enabled=true,sasl.secretName=x', 'Any pod could use'),
        ('config.metrics\\.password\\.file=x', 'preStop hook'),
        ('authorization.enabled=true,config.super\\.users=x', 'lock the nodes out'),
        ('broker.resources.limits.memory=2G', 'exceeds its limit'),
        ('broker.resources.limits.cpu=500m', 'requests.cpu'),
        (
            'external.enabled=true,sasl.secretName=x,external.type=NodePort,external.loadBalancerSourceRanges={127.0.0.0/8}',
            'not restrict',
        ),
        ('commonLabels.helm\\.sh/chart=x', 'remove it from commonLabels'),
        ('listeners.extra.tls=false', 'needs a port'),
        ('listeners.extra.port=9092', 'is in use'),
        ('listeners.client.port=9099', 'port'),
        ('listeners.client.tls=true', 'needs its tlsSecretName'),
        ('listeners.client.enabled=false', 'activeListeners.client'),
        ('sasl.secretName=x,external.enabled=true,listeners.external.sasl=false', 'Anyone could use'),
        ('sasl.secretName=x,console.enabled=true,listeners.client.sasl=false', 'needs a login'),
        ('sasl.secretName=x,authorization.enabled=true,listeners.replication.sasl=false', 'ANONYMOUS'),
        (
            'sasl.secretName=x,authorization.enabled=true,authorization.superUsers={ANONYMOUS},listeners.client.sasl=false',
            'Any pod would',
        ),
        ('sasl.secretName=x,authorization.enabled=true,provisioning.users[0].name=a', 'replaces all ACLs'),
        ('provisioning.users[0].name=a,provisioning.commands={admin acls --allow-principal User:a}', 'move them'),
        ('image.digest=latest', 'digest'),
        ('tieredStorage.url=tier', 'url'),
        ('tieredStorage.secretName=x', 'need tieredStorage.url'),
        ('mode=separate,controller.persistence.enabled=false', 'loses all topics'),
    ):
        expect(message, render(f'--set={settings}', succeeds=False))
    expect(
        'in quotes',
        render('--set-json=config={"log.flush.interval.messages": 9223372036854775807}', succeeds=False),
    )
