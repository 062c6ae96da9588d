"""A machine is a network namespace and a mount namespace, with the files of the Debian package. None has a route to the host."""

import configparser
import os
import pathlib

from fixtures import ROOT

# Writes to these directories stay in the namespace.
BOOT = """
mkdir layers srv lib
mount -t tmpfs layers layers
for top in etc usr; do
  mkdir layers/$top layers/$top.work
  mount -t overlay overlay -o "lowerdir=/$top,upperdir=$PWD/layers/$top,workdir=$PWD/layers/$top.work" /$top
done
mount --bind srv /srv
mount --bind lib /var/lib
ip link set lo up
echo ready
exec sleep infinity
"""
INSTALL = """
getent passwd dohle || useradd --system --no-log-init --user-group dohle
mkdir -p /etc/dohle /usr/share/dohle
cp -r "$1/packaging/monitoring" /usr/share/dohle
cp --remove-destination "$1"/bin/*.sh /usr/bin
touch /usr/bin/dohle
mount --bind "$2" /usr/bin/dohle
"""
# One shell session, in which exported variables last. `scp FILE... HOST:` copies into the other machine's directory,
# and `ssh HOST COMMAND` runs there.
SESSION = """
scp() { local host=${*: -1}; cp "${@:1:$#-1}" "../${host%:}"; }
ssh() { nsenter -t "$(cat "../$1/.pid")" --net --mount --wd bash -c "$2"; }
[ ! -e .variables ] || . ./.variables
trap 'export -p > .variables' EXIT
"""
ENVIRONMENT = {'PATH': '/usr/sbin:/usr/bin:/sbin:/bin', 'DOHLE_BINARY': '/usr/bin/dohle'}


def service_script(name):
    """What systemd does for a unit of the package, without its sandboxing."""
    if name == 'prometheus':
        files = '--config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/var/lib/prometheus'
        return f'. /etc/default/prometheus; exec prometheus {files} $ARGS'
    parser = configparser.ConfigParser(interpolation=None)
    parser.read(ROOT / f'packaging/debian/{name}.service')
    unit = parser['Service']
    user, variables = unit['User'], unit['EnvironmentFile'].removeprefix('-')
    return f"""
        install -d -o {user} -m {unit['StateDirectoryMode']} /var/lib/{unit['StateDirectory']}
        cd {unit['WorkingDirectory']}
        set -a
        [ ! -e {variables} ] || . {variables}
        exec setpriv --reuid {user} --regid {unit['Group']} --clear-groups {unit['ExecStart']}
    """


class Machine:
    def __init__(self, sandbox, name):
        self.name = name
        self.services = {}
        self._sandbox = sandbox
        home = sandbox.directory / name
        home.mkdir(mode=0o700)
        holder = sandbox.spawn(name, ['unshare', '--net', '--mount', 'sh', '-ec', BOOT], cwd=home, umask=0o022)
        holder.wait_until(lambda: 'ready' in holder.log.split())
        self.pid = holder.pid
        (home / '.pid').write_text(str(self.pid))
        self._shell = ['nsenter', '-t', self.pid, '--net', '--mount', '--wd', 'bash', '-eo', 'pipefail', '-c']
        self.run(INSTALL, ROOT, pathlib.Path(os.environ['DOHLE']).resolve())

    def run(self, script, *arguments, input=''):
        command = [*self._shell, SESSION + script, self.name, *arguments]
        return self._sandbox.run(command, input=input, env=ENVIRONMENT, umask=0o022)

    def write(self, path, text):
        self.run('cat > "$1"', path, input=text)

    def start(self, service):
        command = [*self._shell, service_script(service)]
        self.services[service] = self._sandbox.spawn(f'{self.name}-{service}', command, env=ENVIRONMENT)


def connect(hub, nodes):
    """Attaches the nodes to a bridge in `hub`, with the links zone1, zone2 and so on."""
    hub.run('ip link add zones type bridge; ip address add 192.0.2.100/24 dev zones; ip link set zones up')
    hosts = '127.0.0.1 localhost\n'
    for number, node in enumerate(nodes, 1):
        hub.run(f'ip link add zone{number} type veth peer name eth0 netns {node.pid}')
        hub.run(f'ip link set zone{number} master zones up')
        node.run(f'ip address add 192.0.2.{number}/24 dev eth0; ip link set eth0 up')
        hosts += f'192.0.2.{number} {node.name}\n'
    for machine in hub, *nodes:
        machine.write('/etc/hosts', hosts)
