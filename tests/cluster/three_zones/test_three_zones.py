"""Follows docs/DEPLOYING.md, with its names, ports and paths."""

import json
import re

import dohle
import pytest
from fixtures import eventually, eventually_equal, jars
from fixtures.probes import retried

from .zones import COMMANDS

AS_BILLING = '--command-config billing.properties'
TOOLS = 'https://tools.example.com'
NODE = 'https://kafka-1.example.com:9404'


def failure(machine, script):
    with pytest.raises(dohle.CommandError) as raised:
        machine.run(f'exec 2>&1\n{script}')
    return str(raised.value)


def starts(site):
    return {name: log.count('systemctl: starting') for name, log in site.logs().items()}


def wait_for_services(site):
    """Each has then logged in to Kafka, and used its ACLs."""
    retried(site.admin.run, 'dohle schemas list && dohle connectors list')
    eventually(lambda: ' consistent' in site.machines['tools'].logs()['dohle-backup'])


def test_each_zone_has_a_voter_and_a_replica_of_everything(site):
    wait_for_services(site)
    quorum = site.admin.run('dohle metadata-quorum describe --replication')
    assert sorted(re.findall(r'(?m)\t(Leader|Follower)\s*$', quorum)) == ['Follower', 'Follower', 'Leader']
    topics = site.admin.run('dohle topics --describe')
    assert set(re.findall(r'ReplicationFactor: (\d)', topics)) == {'3'}
    assert set(re.findall(r'min.insync.replicas=(\d)', topics)) == {'2'}
    assert 'No differences' in site.admin.run('dohle apply -f prod/users.yaml --check')


@pytest.mark.requires('java', 'mvn')
def test_java_writes_and_reads_as_the_application(site):
    java = f'java -XX:TieredStopAtLevel=1 -Xmx200m -cp "{jars("tools")}/*" org.apache.kafka.tools'
    options = f'--bootstrap-server kafka-2.example.com:9092 {AS_BILLING} --topic orders-java'
    site.admin.run('dohle topics --create --topic orders-java')
    site.admin.run(f'{java}.ConsoleProducer {options}', input='two apples\n')
    read = site.admin.run(
        f'{java}.consumer.ConsoleConsumer {options} --group billing --from-beginning --max-messages 1'
    )
    assert 'two apples' in read.splitlines()


def test_application_has_only_its_acls_and_is_audited(site):
    assert 'authoriz' in failure(site.admin, f'dohle topics {AS_BILLING} --create --topic other').lower()
    nodes = [site.machines[f'kafka-{number}'] for number in (1, 2, 3)]
    denial = 'grep -h denial /var/log/dohle/audit.json || true'
    eventually(lambda: any('User:billing' in node.run(denial) for node in nodes))


def test_console_and_proxy_act_as_their_users(site):
    wait_for_services(site)
    console = site.console('admin', site.password('prod/clients/admin.properties'))
    eventually(lambda: console('/overview'), lambda overview: overview.get('gaps') == [])
    login = f'billing:{site.password("billing.properties")}'
    status, body = site.request(f'{TOOLS}:8082/topics', '-u', login)
    assert status == 200
    assert {name[:6] for name in json.loads(body)} == {'orders'}


def test_serializers_may_register_but_not_delete_schemas(site):
    wait_for_services(site)
    login = re.search('user.info=(.*)', (site.admin.home / 'prod/clients/applications.properties').read_text())[1]
    subject, schema = f'{TOOLS}:8081/subjects/events-value', json.dumps({'schema': '"string"'})
    assert site.request(f'{subject}/versions', '-u', login, '--json', schema)[0] == 200
    assert site.request(subject, '-u', login, '-X', 'DELETE')[0] == 403
    assert site.request(f'{TOOLS}:8083/connectors', '-u', login)[0] == 401


def test_only_health_probes_respond_without_a_login(site):
    wait_for_services(site)
    node, tools = site.machines['kafka-1'], site.machines['tools']
    for machine, ports in {node: [9092, 9093, 9094, 9404], tools: [8081, 8082, 8083, 9000, 9405]}.items():
        eventually_equal(lambda: sorted(map(int, re.findall(r':(\d+) ', machine.run('ss -Hlnt')))), ports)
    protected = [
        *(f'{NODE}{path}' for path in ('/metrics', '/health/safe-to-stop')),
        *(f'{TOOLS}:{port}/metrics' for port in (8081, 8082, 8083, 9405)),
        *(f'{TOOLS}:{path}' for path in ('8081/subjects', '8082/topics', '8082/v3/clusters', '8083/connectors')),
        *(f'{TOOLS}:9000/api/v1/clusters/local/{path}' for path in ('overview', 'topics', 'registry/subjects')),
    ]
    assert {url: site.request(url)[0] for url in protected} == dict.fromkeys(protected, 401)
    eventually(lambda: site.request(f'{NODE}/health/ready')[0] == 200)

    for port in 9093, 9094:
        connect = f'openssl s_client -quiet -connect {node.name}:{port}'
        assert 'certificate required' in failure(site.admin, connect)
        assert 'alert' in failure(site.admin, f'{connect} -cert prod/keys/{tools.name}/server.pem')
    tls_only = 'grep ^ssl prod/clients/admin.properties; echo security.protocol=SSL; echo request.timeout.ms=1000'
    site.admin.run(f'({tls_only}; echo default.api.timeout.ms=1000) > anonymous.properties')
    assert 'orders' not in failure(site.admin, 'dohle topics --list --command-config anonymous.properties')


def test_secrets_are_private(site):
    secrets = re.findall(r'=([0-9a-f]{32,})', (site.admin.home / 'prod/secrets.properties').read_text())
    visible = site.output + site.admin.run('ps -eww -o args') + ''.join(site.logs().values())
    assert len(secrets) > 8
    assert not [secret for secret in secrets if secret in visible]
    assert site.admin.run('find prod .config/dohle -perm /077') == ''
    readable = 'runuser -u dohle-connect -- find /etc/dohle-* -type f -readable -name "*.p*" -printf "%h\\n"'
    assert set(site.machines['tools'].run(f'cd / && {readable}').split()) == {'/etc/dohle-connect'}


def test_second_run_changes_nothing(site):
    state = 'find prod .config -type f ! -name .lock -printf "%p %T@\\n"'
    before = site.admin.run(state), starts(site)
    output = site.run(COMMANDS['Set up the cluster'].partition('\ndone\n')[0] + '\ndone')
    assert 'prod is unchanged' in output
    assert (site.admin.run(state), starts(site)) == before


def test_run_in_another_directory_creates_no_cluster(site):
    assert 'path of its folder' in failure(
        site.admin, 'cd .config && dohle init prod --node kafka-4.example.com@zone-a'
    )


def test_install_rejects_a_wrong_or_partial_bundle_an_edit_and_a_missing_disk(site):
    node = site.machines['kafka-1']
    site.admin.run(f'scp -r prod/machines/kafka-2.example.com root@{node.name}:')
    assert 'belongs to kafka-1' in failure(node, 'sh kafka-2.example.com/install')
    node.run('cp -p /etc/dohle/server.properties saved; echo log.retention.hours=1000 >> /etc/dohle/server.properties')
    assert 'content that is not in the bundle' in failure(node, f'sh {node.name}/install')
    node.run('cp -p saved /etc/dohle/server.properties')
    assert 'is empty' in failure(node, f'cp -r {node.name} partial; : > partial/dohle/node.pem; sh partial/install')
    assert '--new-disk' in failure(node, f'unshare --mount sh -c "mount -t tmpfs empty /srv && sh {node.name}/install"')


def test_node_is_added_and_certificates_are_renewed_under_load(site):
    def serials():
        addresses = [f'kafka-{number}.example.com:{port}' for number in (1, 2, 3, 4) for port in (9092, 9094, 9404)]
        addresses += [f'tools.example.com:{port}' for port in (8081, 8082, 8083, 9000, 9405)]
        script = (
            'for at; do (openssl s_client -connect $at </dev/null 2>&1 || true) | openssl x509 -noout -serial; done'
        )
        return set(retried(site.admin.run, script, *addresses).split())

    with site.load():
        site.follow('Add a broker')
        assert site.wait_for_brokers(4) == ['zone-a', 'zone-a', 'zone-b', 'zone-c']
        site.install('tools')  # The console learns the address of its metrics.
        old, before = serials(), starts(site)
        site.follow('Renew the certificates')
        eventually(serials, old.isdisjoint)
        assert starts(site) == before
        # The nodes connect to each other with the new certificates.
        plan = {'version': 1, 'partitions': [{'topic': 'orders', 'partition': 0, 'replicas': [4, 2, 3]}]}
        site.admin.write('plan.json', json.dumps(plan))
        reassign = 'dohle reassign-partitions --reassignment-json-file plan.json'
        site.admin.run(f'{reassign} --execute')
        eventually(lambda: 'is completed' in site.admin.run(f'{reassign} --verify'))


def test_passwords_are_rotated_without_a_failed_login(site):
    rotate, retire = COMMANDS['Rotate a password'].splitlines()
    with site.load():
        assert 'prod/clients/billing.properties' in site.run(rotate)
    with site.load('prod/clients/billing.properties'):
        site.run(retire)
    eventually(lambda: 'Authentication' in site.admin.run(f'dohle topics --list {AS_BILLING} 2>&1 || true'))
    site.admin.run('cp prod/clients/billing.properties .')

    old_admin = site.password('prod/clients/admin.properties')
    for step in 'rotate', 'retire':
        for user in 'admin', 'registry', 'connect':
            site.run(f'dohle init prod --{step} {user}')
        site.install('tools')
        wait_for_services(site)
    assert site.password('prod/clients/admin.properties') != old_admin
    assert 'No differences' in site.admin.run('dohle apply -f prod/users.yaml --check')


def test_new_user_can_use_the_console_and_proxy_after_admin_is_rotated(site):
    def mechanism(file):
        return re.search(r'(?m)^sasl.mechanism=(.*)', (site.admin.home / file).read_text())[1]

    if mechanism('prod/clients/admin.properties') == 'SCRAM-SHA-512':  # An earlier test may have rotated it.
        site.run('dohle init prod --rotate admin')
        retried(site.admin.run, 'dohle init prod --retire admin')
    assert mechanism('prod/clients/admin.properties') == 'SCRAM-SHA-256'

    site.run('dohle users create analyst --read orders')
    assert mechanism('analyst.properties') == 'SCRAM-SHA-512'
    password = site.password('analyst.properties')
    eventually_equal(lambda: site.request(f'{TOOLS}:8082/topics', '-u', f'analyst:{password}'), (200, '["orders"]'))
    eventually(lambda: site.console('analyst', password))


def test_retiring_does_not_restore_a_replaced_password(site):
    def wait_for_login(file, works):
        script = f'dohle topics list --command-config {file} 2>&1 || true'
        eventually(lambda: site.admin.run(script), lambda output: ('orders' if works else 'Authentication') in output)

    site.run('dohle users create shop --read orders')
    wait_for_login('shop.properties', works=True)
    site.run('dohle init prod --rotate shop')
    site.run('dohle users set shop --new-password --output replaced.properties --yes')
    wait_for_login('prod/clients/shop.properties', works=False)
    rejection = failure(site.admin, 'dohle init prod --retire shop')
    assert 'would restore it' in rejection
    assert 'error client' not in rejection

    remedy = re.search(r'(?m)^  (dohle configs .*) MECHANISM$', failure(site.admin, 'dohle init prod --rotate shop'))[1]
    in_use = re.search(r'SHA-(\d+)', (site.admin.home / 'replaced.properties').read_text())[1]
    site.run(f'{remedy} SCRAM-SHA-{"256" if in_use == "512" else "512"}')
    retried(site.admin.run, 'dohle init prod --rotate shop')
    wait_for_login('prod/clients/shop.properties', works=True)
    wait_for_login('replaced.properties', works=True)
    retried(site.admin.run, 'dohle init prod --retire shop')
    wait_for_login('replaced.properties', works=False)


@pytest.mark.long
@pytest.mark.requires('prometheus')
def test_loss_of_a_zone_raises_alerts_and_loses_no_record(site):
    def series(query):
        found = json.loads(
            site.request('127.0.0.1:9090/api/v1/query', '--fail', '--data-urlencode', f'query={query}')[1]
        )
        return [each['metric'] for each in found['data']['result']]

    def alerts():
        return {labels['alertname'] for labels in series('ALERTS')}

    site.follow('Set up alerts')
    eventually(lambda: series('dohle_backup_consistent_point_timestamp_seconds > 0'))
    eventually_equal(lambda: len({labels['job'] for labels in series('up == 1')}), 4)
    eventually_equal(lambda: series('up == 0'), [])
    leader = re.search(r'LeaderId:\s+(\d)', site.admin.run('dohle metadata-quorum describe --status'))[1]
    with site.load():
        site.admin.run(f'ip link set zone{leader} nomaster')
        eventually(alerts, lambda names: names >= {'DohleTargetDown', 'DohleUnderReplicatedPartitions'})
    site.admin.run(f'ip link set zone{leader} master zones')
    site.admin.run(f'dohle safe-to-stop --node-id {int(leader) % 3 + 1} --wait 100')


@pytest.mark.long
def test_backup_is_restored(site):
    site.admin.run('dohle topics --create --topic kept && echo pears | dohle console-producer --topic kept')
    tools = site.machines['tools']
    points = tools.logs()['dohle-backup'].count(' consistent')
    tools.run('systemctl restart dohle-backup')
    eventually(lambda: tools.logs()['dohle-backup'].count(' consistent') > points)
    site.admin.run(f'scp -r .config root@{tools.name}:')
    source = '--from /var/lib/dohle-backup --key-file /etc/dohle-backup/backup.key'
    tools.run(f'dohle restore {source} --to prod --topics kept --rename kept=restored --groups ""')
    assert site.admin.run('dohle console-consumer --topic restored --from-beginning --max-messages 1') == 'pears\n'


@pytest.mark.long
@pytest.mark.parametrize('lost', ['disk', 'machine'])
def test_node_with_a_new_disk_votes_again(site, lost):
    node = site.machines['kafka-3']
    replace, check = COMMANDS['Replace a disk'].splitlines()
    site.admin.run('dohle safe-to-stop --node-id 3 --wait 100')
    old_directory = node.run("sed -n 's/^directory.id=//p' /srv/dohle/data/meta.properties").strip()
    node.run('systemctl stop dohle; rm -r /srv/dohle/data')
    if lost == 'machine':
        node.run('rm -r /etc/dohle')
        replace = replace.replace('--new-disk', '')
    site.run(replace)
    new_directory = node.run("sed -n 's/^directory.id=//p' /srv/dohle/data/meta.properties").strip()
    assert new_directory != old_directory
    assert new_directory not in site.admin.run('cat prod/cluster.properties')

    def voters():
        return dict(re.findall(r'(?m)^\d\s+(\S+)\s.*\t(Leader|Follower)\s*$', retried(site.admin.run, check)))

    eventually(voters, lambda found: len(found) == 3 and new_directory in found)
