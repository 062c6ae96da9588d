"""Follows "A cluster" and "Maintaining that cluster" in docs/OPERATIONS.md, with their names, ports and paths."""

import json
import re

import pytest
from fixtures import eventually, eventually_equal, requires
from fixtures.probes import retried

from .machine import Machine, connect
from .recipes import recipe, run_block, settings_of_node

pytestmark = pytest.mark.long

AS_SHOP = '--bootstrap-server $BROKERS --command-config shop.properties'


class Site:
    def __init__(self, sandbox, shards):
        self.admin = Machine(sandbox, 'admin')
        self.nodes = [Machine(sandbox, f'kafka-{number}.example.com') for number in (1, 2, 3)]
        connect(self.admin, self.nodes)
        self.output = ''
        machines = {'admin': [self.admin], 'each node': self.nodes, 'all machines': [self.admin, *self.nodes]}
        for where, path, text in recipe('## A cluster'):
            for number, machine in enumerate(machines[where], 1):
                if path:
                    machine.write(path, text if machine is self.admin else settings_of_node(text, number, shards))
                else:
                    self.output += run_block(machine, text)

    def series(self, query):
        """The labels of each series that Prometheus finds."""
        command = (
            'curl -fsS --retry 60 --retry-delay 1 --retry-all-errors 127.0.0.1:9090/api/v1/query --data-urlencode "$1"'
        )
        return [found['metric'] for found in json.loads(self.admin.run(command, f'query={query}'))['data']['result']]

    def alerts(self):
        """Pending or firing."""
        return {labels['alertname'] for labels in self.series('ALERTS')}

    def produce(self, numbers):
        command = f'kafka-console-producer.sh {AS_SHOP} --topic orders --reader-property parse.key=true'
        self.admin.run(command, input=''.join(f'{number}\t{number}\n' for number in numbers))


@pytest.fixture(scope='module')
@requires('prometheus', 'promtool')
def site(namespaces, shards):
    return Site(namespaces, shards)


def test_record_is_consumed_and_restored(site):
    assert site.output.splitlines().count('two apples') == 2


def test_each_zone_has_a_voter_and_a_replica_of_everything(site):
    assert sorted(re.findall(r'(?m)\t(Leader|Follower)\s*$', site.output)) == ['Follower', 'Follower', 'Leader']
    brokers = site.admin.run('kafka-cluster.sh list-endpoints $AS_ADMIN')
    assert sorted(re.findall(r'zone-\d', brokers)) == ['zone-1', 'zone-2', 'zone-3']
    topics = site.admin.run('kafka-topics.sh $AS_ADMIN --describe')
    assert set(re.findall(r'ReplicationFactor: (\d)', topics)) == {'3'}
    assert set(re.findall(r'min.insync.replicas=(\d)', topics)) == {'2'}


def test_application_has_only_its_acls(site):
    output = site.admin.run(f'! kafka-topics.sh {AS_SHOP} --create --topic other 2>&1')
    assert 'authoriz' in output.lower()


@pytest.mark.parametrize('port', [9093, 9094])
def test_listeners_of_the_nodes_require_a_certificate(site, port):
    command = f'! openssl s_client -quiet -CAfile ca.crt -connect kafka-1.example.com:{port} 2>&1'
    assert 'certificate required' in site.admin.run(command)


def test_loss_of_a_zone_raises_alerts_and_loses_no_record(site):
    eventually_equal(lambda: len(site.series('up == 1')), 4)
    eventually(lambda: site.series('dohle_backup_consistent_point_timestamp_seconds > 0'))
    eventually_equal(site.alerts, set())
    site.produce(range(100))
    leader = re.search(r'LeaderId:\s+(\d)', site.admin.run('kafka-metadata-quorum.sh $AS_ADMIN describe --status'))[1]

    site.admin.run(f'ip link set zone{leader} nomaster')
    eventually(site.alerts, lambda names: names >= {'DohleTargetDown', 'DohleUnderReplicatedPartitions'})
    site.produce(range(100, 200))
    read = site.admin.run(
        f'kafka-console-consumer.sh {AS_SHOP} --topic orders --group shop --from-beginning --max-messages 200'
    )
    assert sorted(map(int, read.split())) == list(range(200))

    site.admin.run(f'ip link set zone{leader} master zones')
    eventually_equal(site.alerts, set())
    site.admin.run(f'dohle safe-to-stop $AS_ADMIN --node-id {int(leader) % 3 + 1} --wait 100')


def test_certificates_are_renewed_without_a_restart(site):
    def presented(node):
        return site.admin.run(f'openssl s_client -connect {node.name}:9092 </dev/null 2>/dev/null | openssl x509')

    before = {node: presented(node) for node in site.nodes}
    renew, check = (text for _, _, text in recipe('### Renew the certificates'))
    run_block(site.admin, renew)
    eventually(lambda: all(presented(node) != before[node] for node in site.nodes))
    assert 'notAfter=' in run_block(site.admin, check)
    site.produce(range(200, 210))


def test_node_with_a_new_disk_votes_again(site):
    node = site.nodes[2]
    replace, check = (text for _, _, text in recipe("### Replace a node's disk"))
    cluster_id = site.admin.run('kafka-cluster.sh cluster-id $AS_ADMIN').split()[-1]
    node.services['dohle'].stop()
    node.run('rm -r /srv/dohle/data')
    run_block(node, replace.replace('CLUSTER_ID', cluster_id))
    new_directory = node.run("sed -n 's/^directory.id=//p' /srv/dohle/data/meta.properties").strip()

    def roles():
        rows = re.findall(r'(?m)^\d\s+(\S+)\s.*\t(\w+)\s*$', retried(site.admin.run, check))
        return sorted(role for _, role in rows), dict(rows).get(new_directory)

    eventually_equal(roles, (['Follower', 'Follower', 'Leader'], 'Follower'))
