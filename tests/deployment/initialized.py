"""A dohle.Cluster whose nodes have the settings, certificates and administrator that `dohle init` generates."""

import os
import pathlib
import re
import shutil

import dohle
from dohle._cluster import Node
from dohle._program import environment

CLIENT_LISTENER = 'CLIENT-TLS'
LISTENERS = {CLIENT_LISTENER: 'SASL_SSL', 'INTERNAL': 'SSL', 'CONTROLLER': 'SSL'}


def read_settings(path: pathlib.Path) -> dict[str, str]:
    return dict(re.findall(r'(?m)^([^#=\n]+)=(.*)$', path.read_text()))


class InitializedCluster(dohle.Cluster):
    """It needs dedicated controllers, racks and LISTENERS. The ids, addresses and paths are those of any dohle.Cluster.

    The metrics have no login, so that tests can read them as on other clusters.
    """

    def _format(self) -> None:
        folder = self._initialize()
        voters = [node for node in self.nodes if 'controller' in node.roles]
        addresses = [node.addresses['CONTROLLER'] for node in voters]
        arguments = read_settings(self._bundle(folder, voters[0]) / 'format.properties')
        self.cluster_id = arguments['cluster.id']
        directories = re.findall(r':([\w-]+)(?:,|$)', arguments['initial.controllers'])
        initial = (f'{node.id}@{at}:{id_}' for node, at, id_ in zip(voters, addresses, directories, strict=True))
        first_start = ['--initial-controllers', ','.join(initial)]
        first_start += [f'--add-scram={value}' for name, value in arguments.items() if name.startswith('add.scram.')]
        for node in self.nodes:
            node.settings = {
                **self._generated_settings(self._bundle(folder, node), node),
                'listeners': [f'{name}://{address}' for name, address in node.addresses.items()],
                'metrics.listener': node.url.removeprefix('http://'),
                'controller.quorum.bootstrap.servers': addresses,
                'log.dirs': node.log_dirs,
                **self._defaults(node.id),
                **self._overrides(node.id),
            }
            node._write_config()
            # Not `dohle init --format`, because an upgrade test formats with an earlier release.
            quorum = first_start if node in voters else ['--no-initial-controllers']
            command = ['storage', 'format', '-t', self.cluster_id, '-c', str(node.config_file), *quorum]
            self.sandbox.run([dohle.binary(), *command], env=environment(self.env))

    def _initialize(self) -> pathlib.Path:
        folder = self.sandbox.directory / 'production'
        options = ['--alt-name=127.0.0.1', '--alt-name=localhost']
        for node in self.nodes:
            rack = self.racks[node.id % len(self.racks)]
            options.append(f'--node={node.name}@{rack}' if 'broker' in node.roles else f'--controller={node.name}')
        variables = environment({'XDG_CONFIG_HOME': str(self.sandbox.directory / 'profiles')})
        self.sandbox.run([os.environ['DOHLE'], 'init', folder, *options], env=variables)
        # The other servers get their certificates from the same CA.
        shutil.copy(folder / 'ca/ca.crt', self.credentials.ca_file)
        shutil.copy(folder / 'ca/ca.key', self.credentials.ca_file.with_suffix('.key'))
        self.credentials.passwords['admin'] = read_settings(folder / 'secrets.properties')['password.admin']
        return folder

    @staticmethod
    def _bundle(folder: pathlib.Path, node: Node) -> pathlib.Path:
        return folder / 'machines' / node.name / 'dohle'

    @staticmethod
    def _generated_settings(bundle: pathlib.Path, node: Node) -> dict[str, str]:
        settings = {}
        for name, value in read_settings(bundle / 'server.properties').items():
            if name != 'advertised.listeners' and 'metrics' not in name:
                moved = value.replace('/etc/dohle', str(bundle)).replace('/var/log/dohle', str(node.directory))
                settings[name.replace('.name.client.', f'.name.{CLIENT_LISTENER.lower()}.')] = moved
        return settings
