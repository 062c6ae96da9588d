"""A machine is a network namespace and a mount namespace without Dohle. None has a route to the host."""

import os
import pathlib

from fixtures import ROOT

# Writes to these directories stay in the namespace.
BOOT = """
mkdir ../$name.layers ../$name.srv ../$name.log
layers=$PWD/../$name.layers
mount -t tmpfs layers $layers
for top in etc usr opt var/lib var/cache; do
  mkdir -p $layers/$top $layers/$top.work
  mount -t overlay overlay -o "lowerdir=/$top,upperdir=$layers/$top,workdir=$layers/$top.work" /$top
done
mount --bind ../$name.srv /srv
mount --bind ../$name.log /var/log
mount -t tmpfs run /run
cp "$systemctl" /usr/local/bin
ip link set lo up
echo ready
exec sleep infinity
"""
USE_BUILD = """
mkdir -p /usr/share/dohle
cp -r "$1/packaging/monitoring" /usr/share/dohle
touch /usr/bin/dohle
mount --bind "$2" /usr/bin/dohle
"""
# `scp -r FILE... root@HOST:` copies into the other machine's home directory, and `ssh root@HOST COMMAND` runs there.
# Without a package, the manual's pattern for it stands for nothing.
SESSION = """
shopt -s nullglob
scp() { local host=${*: -1}; host=${host#root@}; cp "${@:1:$#-1}" "../${host%:}"; }
ssh() { local home=$PWD/../${1#root@}; shift; HOME=$home nsenter -t "$(cat "$home/.pid")" --net --mount --wd bash -c "$*"; }
"""
PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'


class Machine:
    def __init__(self, sandbox, name):
        self.name = name
        self.home = sandbox.directory / name
        self.home.mkdir(mode=0o700)
        self._sandbox = sandbox
        self._options = {'env': {'PATH': PATH, 'HOME': str(self.home)}, 'umask': 0o022}
        variables = {'PATH': PATH, 'name': name, 'systemctl': str(pathlib.Path(__file__).with_name('systemctl'))}
        command = ['unshare', '--net', '--mount', 'sh', '-ec', BOOT]
        holder = sandbox.spawn(name, command, cwd=self.home, umask=0o022, env=variables)
        holder.wait_until(lambda: 'ready' in holder.log.split())
        self.pid = holder.pid
        (self.home / '.pid').write_text(str(self.pid))
        self._shell = ['nsenter', '-t', self.pid, '--net', '--mount', '--wd', 'bash', '-eo', 'pipefail', '-c']

    def use_build(self):
        """Installs the program that is under test, without a package."""
        self.run(USE_BUILD, ROOT, pathlib.Path(os.environ['DOHLE']).resolve())

    def run(self, script, *arguments, input=''):
        return self._sandbox.run([*self._shell, SESSION + script, self.name, *arguments], input=input, **self._options)

    def spawn(self, name, *command):
        return self._sandbox.spawn(name, [*self._shell, 'exec "$@"', self.name, *command], **self._options)

    def write(self, path, text):
        self.run('cat > "$1"', path, input=text)

    def logs(self):
        """The log of each service, by name."""
        files = (self._sandbox.directory / f'{self.name}.log').glob('dohle*.log')
        return {file.stem: file.read_text(errors='replace') for file in files}


def connect(hub, machines):
    """Attaches the machines to a bridge in `hub`, with the links zone1, zone2 and so on."""
    hub.run('ip link add zones type bridge; ip address add 192.0.2.100/24 dev zones; ip link set zones up')
    hosts = '127.0.0.1 localhost\n'
    for number, machine in enumerate(machines, 1):
        hub.run(f'ip link add zone{number} type veth peer name eth0 netns {machine.pid}')
        hub.run(f'ip link set zone{number} master zones up')
        machine.run(f'ip address add 192.0.2.{number}/24 dev eth0; ip link set eth0 up')
        hosts += f'192.0.2.{number} {machine.name}\n'
    for machine in hub, *machines:
        machine.write('/etc/hosts', hosts)
