"""Workers of Kafka Connect: ours, and Kafka's with Debezium's connectors. Each stands alone, so that it may stand still for as long as another is measured."""
import json
import pathlib
import subprocess
import time
import urllib.error
import urllib.request

from .broker import DOHLE, JAVA, ROOT, Process

# The heap of connect-standalone.sh.
JAVA_WORKER = [JAVA[0], '-Xms256m', '-Xmx2g', *(word for word in JAVA[1:] if not word.startswith('-Xm'))]
PATIENCE_S = 120


def java_libs(name):
    """A folder of jars, or None and why not."""
    found = subprocess.run([str(ROOT / 'tests' / 'java' / 'libs.sh'), name], stdout=subprocess.PIPE, text=True, check=False)
    text = found.stdout.strip()
    return (text, '') if found.returncode == 0 else (None, text)


class Worker(Process):
    def __init__(self, name, command, broker, settings=()):
        super().__init__(name)
        config = self.directory / 'worker.properties'
        config.write_text('\n'.join([
            f'bootstrap.servers={broker.address}', f'listeners=http://{self.address}', f'offset.storage.file.filename={self.directory / "offsets"}',
            'key.converter=org.apache.kafka.connect.json.JsonConverter', 'value.converter=org.apache.kafka.connect.json.JsonConverter', *settings, '']))
        self.spawn([*command, str(config)])
        self.wait_until('it serves requests', self.serves)

    def serves(self):
        """Java's answers 404 while it starts."""
        try:
            with urllib.request.urlopen(f'http://{self.address}/connectors', timeout=PATIENCE_S) as answer:
                return answer.status == 200
        except urllib.error.URLError:
            return False

    def wait_until(self, what, holds, every_s=0.1):
        end = time.monotonic() + PATIENCE_S
        while not holds():
            if time.monotonic() > end or self.process.poll() is not None:
                raise SystemExit(f'{self.name}: it did not come to that {what}:\n{self.end_of_log()}')
            time.sleep(every_s)

    def ask(self, method, path, body=None):
        """What the REST API answers."""
        request = urllib.request.Request(f'http://{self.address}/{path}', method=method, headers={'Content-Type': 'application/json'},
                                         data=None if body is None else json.dumps(body).encode())
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
                text = answer.read()
        except urllib.error.HTTPError as refusal:
            raise SystemExit(f'{self.name} refuses {path}: {refusal.read().decode()}') from None
        return json.loads(text) if text else {}

    def begin(self, connector, config):
        self.ask('POST', 'connectors', {'name': connector, 'config': {key: str(value) for key, value in config.items()}})

    def end(self, connector):
        self.ask('DELETE', f'connectors/{connector}')

    def peak_memory_mib(self):
        status = pathlib.Path(f'/proc/{self.process.pid}/status').read_text()
        return int(status.split('VmHWM:')[1].split()[0]) / 1024

    def failure(self, connector):
        """Why its task has failed, or nothing."""
        tasks = self.ask('GET', f'connectors/{connector}/status')['tasks']
        return next((task.get('trace', 'no reason') for task in tasks if task['state'] == 'FAILED'), None)


def dohle_worker(broker):
    return Worker('Dohle', [DOHLE, 'connect-standalone'], broker)


def java_worker(broker, libs, debezium, binlog, jdbc):
    """With a Jackson of its own, a plug-in cannot use the modules that it finds beside the worker's."""
    plugins = broker.directory / 'plugins'
    for name, folder in (('debezium', debezium), ('binlog', binlog), ('jdbc', jdbc)):
        (plugins / name).mkdir(parents=True)
        for jar in pathlib.Path(folder).glob('*.jar'):
            if not jar.name.startswith(('jackson-core-', 'jackson-databind-', 'jackson-annotations-')):
                (plugins / name / jar.name).symlink_to(jar)
    logger = next(pathlib.Path(debezium).glob('slf4j-simple-*.jar'))
    return Worker('Kafka', [*JAVA_WORKER, '-cp', f'{libs}/*:{logger}', 'org.apache.kafka.connect.cli.ConnectStandalone'], broker, [f'plugin.path={plugins}'])
