"""The commands and settings of docs/ADDING-AND-REMOVING-NODES.md, on nodes with the shipped settings. Only addresses, paths and ids are replaced."""

import re
import shlex
import shutil

import dohle
import pytest
from fixtures import ROOT, eventually
from fixtures.manual import Section, commands_by_section, page_text, substitute
from fixtures.manual_nodes import CLUSTER_ID, ManualNode, restart, start_nodes, stop_nodes
from fixtures.probes import metadata, outcome_of, partitions, request, retried

PAGE = 'ADDING-AND-REMOVING-NODES.md'
SECTIONS = ADD, REMOVE, GROW, REPLACE_DISK = (
    'Add a broker',
    'Remove a node',
    'Grow a single node into a cluster',
    'Replace a disk',
)
QUICK = {
    'balancer.restart.wait.ms': 0,
    'offsets.topic.num.partitions': 2,
    'transaction.state.log.num.partitions': 2,
    'group.initial.rebalance.delay.ms': 0,
}


def read_properties(file):
    return dict(re.findall(r'(?m)^([\w.]+)=(.*)', file.read_text()))


class Machine(ManualNode):
    def __init__(self, sandbox, node_id, roles='broker,controller'):
        super().__init__(sandbox, node_id, {'process.roles': roles})
        self.command = [ROOT / 'bin/kafka-server-start.sh', self.config_file]
        self.choose_addresses()

    def choose_addresses(self):
        self.broker, self.controller = (f'localhost:{self.sandbox.reserve_port()}' for _ in range(2))
        listeners = [f'PLAINTEXT://{self.broker}'] + [f'CONTROLLER://{self.controller}'] * (
            'controller' in self.settings['process.roles']
        )
        self.settings |= {'listeners': listeners, 'advertised.listeners': listeners}

    def inherit(self, settings):
        """It keeps its own id, roles, addresses and directory."""
        self.settings = settings | self.settings
        self.save_settings()

    @property
    def directory_id(self):
        return read_properties(self.log_dir / 'meta.properties')['directory.id']


class Site:
    """The page's machines. Tools connect to `a`."""

    def __init__(self, sandbox):
        self.sandbox = sandbox
        self.controllers = self.a, self.b, self.c = [Machine(sandbox, node_id) for node_id in (1, 2, 3)]
        self.d = Machine(sandbox, 4, 'broker')

    def placeholders(self):
        values = {'7S9lHyMEQlmAVZKi7h1jVQ': CLUSTER_ID}
        for name, node in zip('abcd', [*self.controllers, self.d]):
            values |= {
                f'{name}:9092': node.broker,
                f'{name}:9093': node.controller,
                f'{name}.properties': node.config_file,
            }
        return values

    def section(self, heading):
        return Section(PAGE, heading, self.sandbox, self.placeholders())

    def page_setting(self, name):
        [value] = re.findall(rf'(?m)^    {name}=(.*)', page_text(PAGE))
        return {name: substitute(value, self.placeholders())}

    def run(self, tool, arguments):
        return self.sandbox.run([dohle.binary(), tool, '--bootstrap-server', self.a.broker, *arguments.split()])

    def transact(self):
        self.run(
            'producer-perf-test',
            '--topic t --num-records 10 --record-size 10 --throughput -1 --transactional-id first --transaction-duration-ms 100',
        )

    def voters(self):
        return re.search(r'CurrentVoters:.*', retried(self.run, 'metadata-quorum', 'describe --status'))[0]

    def voter_ids(self):
        return sorted(map(int, re.findall(r'"id": (\d+)', self.voters())))

    def replica_holders(self):
        return {replica for partition in partitions(self.a.broker) for replica in partition.replicas}

    def wait_until_replicated(self):
        eventually(
            lambda: [(len(each.replicas), len(each.isrs)) for each in partitions(self.a.broker)],
            lambda sizes: len(sizes) >= 5 and set(sizes) == {(3, 3)},
        )


def start_single_node(site, shards):
    site.a.inherit(
        {
            **read_properties(ROOT / 'config/server.properties'),
            **QUICK,
            'shards': shards,
            'controller.quorum.bootstrap.servers': site.a.controller,
        }
    )
    site.a.format('--standalone')
    site.a.start()
    site.run('topics', '--create --topic t')
    site.transact()
    site.run('console-consumer', '--topic t --group g --from-beginning --max-messages 10')


def make_first_node_reachable(site, page):
    page.run('kraft.version=1')
    site.a.settings |= site.page_setting('advertised.listeners') | site.page_setting(
        'controller.quorum.bootstrap.servers'
    )
    restart(site.a)


def add_two_nodes(site, page):
    assert CLUSTER_ID in page.run('cluster.sh cluster-id')
    site.b.inherit(site.a.settings | site.page_setting('controller.quorum.auto.join.enable'))
    page.run('storage.sh format')
    site.b.command = shlex.split(page.command('server-start'))
    site.b.start()
    eventually(lambda: site.voter_ids() == [1, 2])

    site.c.inherit(site.a.settings)
    site.c.format('--no-initial-controllers')
    site.c.start()
    assert 'has no effect' not in retried(page.run, 'add-controller', {'add-controller': 'add-controller 2>&1'})
    page.run('describe --status')
    assert site.voter_ids() == [1, 2, 3]


def replicate_every_topic(site, page):
    retried(page.run, 'set-replication-factor')
    for node in site.controllers:
        node.settings.update(re.findall(r'(?m)^\| `([a-z.]+)=(\d+)` \|', page_text(PAGE)))
        restart(node)
        site.wait_until_replicated()
    page.run('--entity-default')
    page.run('__transaction_state')


@pytest.fixture(scope='module')
def site(shards):
    """A single node with a topic, a group and a transaction that has grown to three by the page's steps."""
    with dohle.Sandbox() as sandbox:
        grown = Site(sandbox)
        start_single_node(grown, shards)
        with grown.section(GROW) as page:
            make_first_node_reachable(grown, page)
            add_two_nodes(grown, page)
            replicate_every_topic(grown, page)
        yield grown


def test_page_has_no_other_section_with_commands():
    assert set(commands_by_section(PAGE)) == set(SECTIONS)


def test_grown_cluster_replicates_new_and_internal_topics(site):
    site.run('topics', '--create --topic later')
    eventually(lambda: partitions(site.a.broker, 'later'))
    site.wait_until_replicated()
    eventually(lambda: 'min.insync.replicas=2' in site.run('topics', '--describe --topic __transaction_state'))
    # The internal topics exist already, so look at the settings that would create them.
    settings = set(site.run('configs', '--describe --entity-type brokers --entity-name 1 --all').split())
    assert {
        'offsets.topic.replication.factor=3',
        'transaction.state.log.replication.factor=3',
        'transaction.state.log.min.isr=2',
    } <= settings


def test_disk_is_replaced(site):
    stop_nodes(site.b)
    shutil.rmtree(site.b.log_dir)
    with site.section(REPLACE_DISK) as page:
        page.run('storage.sh format')
    port = site.sandbox.reserve_port()
    site.b.settings |= {'controller.quorum.auto.join.enable': 'false', 'metrics.listener': f'localhost:{port}'}
    site.b.start()

    def wait_for_state(state):
        eventually(lambda: f'current_state_info{{state="{state}"}}' in request(f'http://localhost:{port}/metrics').text)

    wait_for_state('observer')
    site.b.settings['controller.quorum.auto.join.enable'] = 'true'
    restart(site.b)
    eventually(lambda: site.b.directory_id in site.voters())
    wait_for_state('follower')
    site.wait_until_replicated()


def test_all_controller_addresses_change_at_once(site):
    stop_nodes(*site.controllers)
    for node in site.controllers:
        node.choose_addresses()
    for node in site.controllers:
        node.settings |= site.page_setting('controller.quorum.bootstrap.servers')
    start_nodes(*site.controllers)
    eventually(site.voters, lambda voters: all(node.controller in voters for node in site.controllers))
    site.wait_until_replicated()


def test_drain_does_not_lower_the_replication_factor(site):
    assert 'No other live broker' in outcome_of(site.run, 'reassign-partitions', '--drain-broker 2 --wait')[1]


def test_broker_is_added_and_a_node_is_removed(site):
    """This must be the last test, because node `b` does not return."""
    with site.section(ADD) as page:
        site.d.inherit(site.a.settings)
        page.run('storage.sh format')
        site.d.command = shlex.split(page.command('server-start'))
        site.d.start()
        eventually(lambda: sorted(metadata(site.a.broker).brokers) == [1, 2, 3, 4])
        site.run('balance', '--disk-limit 100')
        retried(page.run, 'balance')
    eventually(lambda: 4 in site.replica_holders())

    with site.section(REMOVE) as page:
        retried(page.run, '--drain-broker')
        site.wait_until_replicated()
        eventually(lambda: site.replica_holders() == {1, 3, 4})
        page.run('remove-controller', {' 5zPKxkCvTvS1yM5lyGmTcQ': f'={site.b.directory_id}'})
        restart(site.b)  # It must not join the quorum again.
        stop_nodes(site.b)
        page.run('unregister')
    eventually(lambda: site.voter_ids() == [1, 3])
    site.transact()
    assert re.search(r'(?m)^g +t +0 +1[01] ', site.run('consumer-groups', '--describe --group g'))
