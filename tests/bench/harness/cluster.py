"""Three nodes that are measured as one broker: their CPU and their memory together."""
import subprocess
import time

from . import broker as brokers

IDS = (1, 2, 3)
# For both: a node that stood still while others were measured is neither a dead leader nor a follower that lags.
PATIENT = [brokers.PATIENT, f'replica.lag.time.max.ms={2 * brokers.LOAD_TIMEOUT_S * 1000}']
COMMON = ['process.roles=broker,controller', 'controller.listener.names=CONTROLLER', 'default.replication.factor=3', 'min.insync.replicas=2',
          'offsets.topic.replication.factor=3']


class Member(brokers.Process):
    """One of the nodes."""

    def __init__(self, name, number):
        super().__init__(f'{name}, node {number}')
        self.number = number
        self.controller = f'127.0.0.1:{brokers.free_port()}'
        self.config = self.directory / 'server.properties'

    def format(self, command, voters, settings):
        self.config.write_text('\n'.join([
            f'node.id={self.number}', f'listeners=PLAINTEXT://{self.address},CONTROLLER://{self.controller}', f'log.dirs={self.directory / "data"}',
            *COMMON, *settings, '']))
        subprocess.run([*command, '--initial-controllers', voters, '-c', str(self.config)], check=True, stdout=self.log, stderr=self.log)


class Cluster(brokers.Loaded):
    """The first node leads every partition."""

    def __init__(self, name, format_command, start_command, settings):
        self.name = name
        self.start_command = start_command
        self.members = [Member(name, number) for number in IDS]
        voters = ','.join(f'{member.number}@{member.controller}:{brokers.random_uuid()}' for member in self.members)
        bootstrap = ','.join(member.controller for member in self.members)
        for member in self.members:
            member.format(format_command, voters, [f'controller.quorum.bootstrap.servers={bootstrap}', *settings])

    def start(self):
        for member in self.members:
            member.spawn([*self.start_command, str(member.config)])
        # A node that is still fenced when a topic is created is neither its leader nor in its ISR.
        for member in self.members:
            subprocess.run([brokers.DOHLE, 'topics', '--bootstrap-server', member.address, '--list'], check=True, stdout=subprocess.DEVNULL)

    @property
    def address(self):
        return self.members[0].address

    @property
    def bootstrap(self):
        return ','.join(member.address for member in self.members)

    def create(self, topic, partitions=1):
        """Until each partition has accepted a record."""
        self.assign(topic, ['1:2:3'] * partitions)
        brokers.run_load('create', broker=self.address, topic=topic, partitions=partitions, exists=1, wait_s=60)

    def assign(self, topic, replicas, configs=()):
        self.retry_tool('topics', '--create', '--if-not-exists', '--topic', topic, '--replica-assignment', ','.join(replicas),
                        *(word for config in configs for word in ('--config', config)))

    def retry_tool(self, name, *arguments):
        command = [brokers.DOHLE, name, '--bootstrap-server', self.bootstrap, *arguments]
        until = time.monotonic() + 120
        while (done := subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)).returncode != 0:
            if time.monotonic() > until:
                raise SystemExit(f'{self.name}: {name} failed: {done.stdout}\n{self.end_of_log()}')
            time.sleep(0.1)  # not all brokers have registered, or know the topic

    def pids(self):
        return [pid for member in self.members for pid in member.pids()]

    def cpu_s(self):
        total, system = zip(*(member.cpu_s() for member in self.members))
        return sum(total), sum(system)

    def memory_mib(self):
        return sum(member.memory_mib() for member in self.members)

    def end_of_log(self):
        return '\n'.join(f'{member.name}:\n{member.end_of_log()}' for member in self.members)

    def each(self, what):
        for member in self.members:
            getattr(member, what)()

    def stand_still(self):
        self.each('stand_still')

    def go_on(self):
        self.each('go_on')

    def forget_written(self):
        self.each('forget_written')

    def remove(self):
        self.each('remove')


class SpreadCluster(Cluster):
    """The nodes lead a topic's partitions in turn. Only the load `produce` can use it."""

    @property
    def address(self):
        return self.bootstrap

    def add_settings(self, settings):
        """Before start()."""
        for member in self.members:
            member.config.write_text(member.config.read_text() + '\n'.join([*settings, '']))

    def add_tls_listeners(self, settings):
        """Before start(): each node gets a listener named SSL, and `settings`. Their addresses are `tls_bootstrap`."""
        addresses = [f'127.0.0.1:{brokers.free_port()}' for _ in self.members]
        self.tls_bootstrap = ','.join(addresses)
        for member, address in zip(self.members, addresses):
            member.config.write_text(member.config.read_text().replace('\nlisteners=', f'\nlisteners=SSL://{address},'))
        self.add_settings(settings)

    def create(self, topic, partitions=1, configs=()):
        self.assign(topic, [('1:2:3', '2:3:1', '3:1:2')[partition % 3] for partition in range(partitions)], configs)
        # The response may come before the logs exist, and a load does not retry.
        self.retry_tool('get-offsets', '--topic', topic)


def dohle(shards=1, settings=PATIENT, *, name='Dohle', kind=Cluster, flushes=False, program=brokers.DOHLE):
    settings = [f'shards={shards}', *([] if flushes else [brokers.PAGE_CACHE]), *settings]
    return kind(name, [brokers.DOHLE, 'storage', 'format', '-t', brokers.random_uuid()], [program, 'server'], settings)


def kafka(libs, *, name='Kafka', kind=Cluster, flushes=False):
    java = [*brokers.JAVA, '-cp', libs + '/*']
    settings = ['log.flush.interval.messages=1' if flushes else brokers.PAGE_CACHE, *PATIENT]
    return kind(name, [*java, 'kafka.tools.StorageTool', 'format', '-t', brokers.random_uuid()], [*java, 'kafka.Kafka'], settings)
