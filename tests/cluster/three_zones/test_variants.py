"""The manual's first steps with dedicated controllers and a company's CA, and with a single node."""

import re

import dohle
import pytest
from fixtures import WAIT_S, eventually
from fixtures.probes import retried

from .zones import Site

pytestmark = pytest.mark.long

CONTROLLERS = [f'controller-{number}.example.com' for number in (1, 2, 3)]
BROKERS = [f'kafka-{number}.example.com' for number in (1, 2, 3)]
COMPANY = """
new='openssl req -x509 -newkey rsa:2048 -nodes -addext basicConstraints=critical,CA:TRUE'
$new -subj /CN=root -keyout root.key -out root.crt
$new -subj /CN=issuing -keyout issuing.key -out issuing.crt -CA root.crt -CAkey root.key
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -keyout other.key -out other.crt -CA root.crt -CAkey root.key
"""
# Each renewal changes the subject.
SIGN = """
for request in prod/requests/*.csr; do
  openssl x509 -req -in $request -CA issuing.crt -CAkey issuing.key -copy_extensions copy -subj /CN=$RANDOM$RANDOM |
    cat - issuing.crt > ${request%.csr}.crt
done
dohle init prod
"""


def test_dedicated_controllers_with_an_external_ca(namespaces):
    def change(script):
        first, rest = script.split('\n', 1)
        controllers = ''.join(f' --controller {host}' for host in CONTROLLERS)
        hosts = rest.replace('in kafka-', 'in {controller,kafka}-')
        return f'{COMPANY}{first}{controllers} --external-ca root.crt || [ $? = 2 ]{SIGN}{hosts}'

    def subject():
        return site.admin.run(f'openssl s_client -connect {BROKERS[0]}:9092 </dev/null | openssl x509 -noout -subject')

    with dohle.Sandbox(WAIT_S) as sandbox:
        site = Site(sandbox, hosts=CONTROLLERS + BROKERS)
        site.set_up(change)
        site.admin.run('cmp root.crt prod/clients/ca.crt && dohle doctor')
        command = f'! openssl s_client -quiet -cert other.crt -key other.key -connect {CONTROLLERS[0]}:9093 2>&1'
        assert 'unknown ca' in site.admin.run(command)
        old = subject()
        with site.load():
            site.run(f'dohle init prod --renew || [ $? = 2 ]{SIGN}')
            for name in site.machines:
                site.install(name)
            eventually(lambda: subject() != old)


@pytest.mark.requires('dpkg-shlibdeps', 'strip', 'apt-get', 'systemd-analyze')
@pytest.mark.builds('dohle_streams_library')
def test_single_node_replaces_that_of_the_package_and_shares_its_machine(namespaces):
    with dohle.Sandbox(WAIT_S) as sandbox:
        site = Site(sandbox, 'deb', hosts=[BROKERS[0], 'tools.example.com'])
        node = site.machines['kafka-1']
        site.admin.run('for home in ../*.com; do cp dohle_*.deb $home; done')
        node.run('apt-get install -y -q ./dohle_*.deb && systemctl start dohle')
        retried(node.run, 'dohle topics --bootstrap-server localhost:9092 --create --topic earlier')

        services = ' '.join(f'--{name} {each.name}' for name in ('connect', 'proxy') for each in site.machines.values())
        site.run(f'dohle init prod --node {node.name} {services} --backup {node.name}')
        assert "Stopping the package's single node" in site.install('kafka-1')
        retried(site.admin.run, 'dohle apply -f prod/users.yaml')
        site.run('scp -r prod/machines/tools.example.com root@tools.example.com:')
        site.machines['tools'].run('sh tools.example.com/install dohle_*.deb')
        assert (
            node.run('systemd-analyze verify --man=no /etc/systemd/system/dohle*.service 2>&1 | grep dohle || true')
            == ''
        )
        node.run('ls /var/lib/dohle/data/earlier-0')

        # A worker that is not the leader forwards the request to the one that is.
        settings = (site.admin.home / 'prod/clients/admin.properties').read_text()
        login = re.search('connect.basic.auth.user.info=(.*)', settings)[1]
        password = site.password('prod/clients/admin.properties')
        for each in site.machines.values():
            connector = f'https://{each.name}:8083/connectors/missing'
            eventually(lambda: site.request(connector, '-u', login, '-X', 'DELETE')[0] == 404)
            eventually(
                lambda: (
                    'connect-configs' in site.request(f'https://{each.name}:8082/topics', '-u', f'admin:{password}')[1]
                )
            )
