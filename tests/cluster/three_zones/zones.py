"""Machines on which the commands of docs/DEPLOYING.md run as they are written there."""

import contextlib
import json
import os
import pathlib
import re
import sys

from fixtures import ROOT, eventually
from fixtures.manual import commands_by_section
from fixtures.probes import retried

from .machine import Machine, connect

COMMANDS = {heading: '\n'.join(lines) for heading, lines in commands_by_section('DEPLOYING.md').items()}
HOSTS = [*(f'kafka-{number}.example.com' for number in (1, 2, 3, 4)), 'tools.example.com']
PACKAGE = 'dohle_*.deb'
# Added to each bundle, as a user would. A process that stalls on a loaded machine must not count as failed.
NODE_SETTINGS = """
shards=2
log.dir.reserve.bytes=0
log.dir.journal.bytes=1048576
offsets.topic.num.partitions=4
transaction.state.log.num.partitions=4
group.initial.rebalance.delay.ms=0
controller.quorum.fetch.timeout.ms=10000
controller.quorum.request.timeout.ms=10000
"""
APPEND_SETTINGS = """
for file in prod/machines/*/dohle/server.properties; do grep -q ^shards= $file || cat node-settings >> $file; done
"""


class Site:
    """`package` is 'deb', 'tarball', or None for machines that already have the program."""

    def __init__(self, sandbox, package=None, hosts=HOSTS):
        self.admin = Machine(sandbox, 'admin')
        self.machines = {host.partition('.')[0]: Machine(sandbox, host) for host in hosts}
        self.output = ''
        connect(self.admin, list(self.machines.values()))
        for machine in [self.admin] if package else [self.admin, *self.machines.values()]:
            machine.use_build()
        self.admin.write('node-settings', NODE_SETTINGS)
        self._package = 'dohle-*.tar.gz' if package == 'tarball' else PACKAGE
        if package:
            script = ROOT / 'packaging' / {'deb': 'debian', 'tarball': 'tarball'}[package] / 'build.sh'
            quickly = {**os.environ, 'DPKG_DEB_COMPRESSOR_TYPE': 'none', 'GZIP_LEVEL': '1'}
            sandbox.run([script, pathlib.Path(os.environ['DOHLE']).parent, self.admin.home, '9.9.9'], env=quickly)

    def run(self, script):
        """Runs commands of the manual on the administrator's machine."""
        script = re.sub(r'(?m)^apt .*', '', script).replace(PACKAGE, self._package)
        output = self.admin.run('exec 2>&1\n' + re.sub(r'(?m)^dohle init .*', r'\g<0>' + APPEND_SETTINGS, script))
        self.output += output
        assert not re.search(r'(?m)^Error', output), output
        return output

    def follow(self, heading):
        return self.run(COMMANDS[heading])

    def set_up(self, change=lambda script: script):
        installation, _, first_use = COMMANDS['Set up the cluster'].partition('\ndone\n')
        self.run(change(installation + '\ndone'))
        self.wait_for_brokers(3)
        self.run(first_use)

    def wait_for_brokers(self, count):
        """Returns their racks."""
        return eventually(
            lambda: sorted(re.findall(r'zone-\w', retried(self.admin.run, 'dohle cluster list-endpoints'))),
            lambda racks: len(racks) == count,
        )

    def install(self, name):
        host = self.machines[name].name
        return self.run(f'scp -r prod/machines/{host} root@{host}:\nssh root@{host} sh {host}/install')

    def request(self, url, *options):
        """The status and the body of a response."""
        command = 'curl -sS --cacert prod/clients/ca.crt -w "\\n%{http_code}" "$@"'
        body, _, status = retried(self.admin.run, command, url, *options).rpartition('\n')
        return int(status), body

    def console(self, user, password):
        """Logs in, and returns a function that gets the JSON of a path."""
        api, cookies = 'https://tools.example.com:9000/api/v1/clusters/local', ('-b', user, '-c', user)
        login = json.dumps({'user': user, 'password': password})
        status, body = self.request(f'{api}/login', *cookies, '-H', 'Content-Type: application/json', '-d', login)
        assert status in (200, 204), body
        return lambda path: json.loads(self.request(api + path, *cookies)[1])

    def password(self, file):
        return re.search(r'password="([^"]+)"', (self.admin.home / file).read_text())[1]

    def logs(self):
        return {
            f'{name}: {service}': log for name, each in self.machines.items() for service, log in each.logs().items()
        }

    @contextlib.contextmanager
    def load(self, settings='billing.properties'):
        """Writes with librdkafka during the block, and then checks that each write has succeeded and is stored once."""
        writer = self.admin.spawn('writer', sys.executable, pathlib.Path(__file__).with_name('writer.py'), settings)

        def wait_for_progress():
            before = writer.log.count('acknowledged')
            writer.wait_until(lambda: writer.log.count('acknowledged') > before + 1)

        wait_for_progress()
        yield
        wait_for_progress()
        assert writer.stop() == 0, writer.log
