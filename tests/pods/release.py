"""A release of the chart, operated with helm, kubectl and Kafka's tools inside the enclosure."""

import base64
import json
import subprocess
import time

import dohle
from fixtures import ROOT

CHART = ROOT / 'packaging/helm/dohle'
COMMIT_OF_1_3 = 'e7adb116'
SMALL = {'resources': {'requests': {'cpu': '100m', 'memory': '128Mi'}}}
EXTERNAL = '10.244.0.1:30092'


def certificate(directory, name, hosts='DNS:unused', issuer=None):
    """Writes NAME.key and NAME.crt. Names that differ only after a dash have the same subject."""
    command = f'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -keyout {name}.key'
    command += f' -out {name}.crt -subj /CN={name.partition("-")[0]} -addext subjectAltName={hosts}'
    if issuer:
        command += f' -CA {issuer}.crt -CAkey {issuer}.key'
    subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)


def wait_for(what, condition, seconds=600):
    """Polls slowly, because each call of kubectl is expensive."""
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f'timed out waiting until {what}'
        time.sleep(5)


class Release:
    """The release `kafka`, in a namespace with the restricted Pod Security Standard."""

    def __init__(self, enclosure, namespace):
        self.enclosure, self.namespace = enclosure, namespace
        self.directory = enclosure.directory / namespace
        self.domain = f'{namespace}.svc.cluster.local'
        self.admin = {'bootstrap.servers': f'kafka-dohle.{self.domain}:9092'}
        self.values = {
            'image': {'repository': 'localhost/dohle', 'tag': 'new', 'pullPolicy': 'Never'},
            'broker': {'resources': {'requests': {'cpu': '200m', 'memory': '256Mi'}}},
            'controller': dict(SMALL),
            'config': {
                'offsets.topic.num.partitions': 3,
                # A new pod becomes a leader as early as possible.
                'balancer.interval.ms': 5000,
                'balancer.restart.wait.ms': 0,
                'balancer.disk.limit.percent': 100,
            },
            'provisioning': {'topics': [{'name': 'orders', 'partitions': 6}]},
        }
        labels = {f'pod-security.kubernetes.io/{mode}': 'restricted' for mode in ('enforce', 'warn')}
        self.apply(
            {'kind': 'Namespace', 'metadata': {'name': namespace, 'labels': labels}},
            *(self._volume(f'{role}-{ordinal}') for role in ('broker', 'controller') for ordinal in range(4)),
        )

    def _volume(self, pod):
        (self.directory / pod).mkdir(parents=True)
        anywhere = {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'Exists'}]}
        spec = {
            'capacity': {'storage': '100Gi'},
            'accessModes': ['ReadWriteOnce'],
            'local': {'path': str(self.directory / pod)},
            'claimRef': {'namespace': self.namespace, 'name': f'data-kafka-dohle-{pod}'},
            'nodeAffinity': {'required': {'nodeSelectorTerms': [anywhere]}},
        }
        return {'kind': 'PersistentVolume', 'metadata': {'name': f'{self.namespace}-{pod}'}, 'spec': spec}

    def kubectl(self, *arguments, **options):
        return self.enclosure.run('kubectl', f'--namespace={self.namespace}', *arguments, **options)

    def helm(self, *arguments, **options):
        return self.enclosure.run('helm', f'--namespace={self.namespace}', *arguments, **options)

    def apply(self, *resources):
        text = '\n'.join(json.dumps({'apiVersion': 'v1'} | resource) for resource in resources)
        self.kubectl('apply', '--server-side', '--validate=false', '--filename=-', stdin=text)

    def get(self, *arguments):
        return json.loads(self.kubectl('get', *arguments, '--output=json'))['items']

    def pod_ids(self, component='broker'):
        return [
            pod['metadata']['uid'] for pod in self.get('pods', f'--selector=app.kubernetes.io/component={component}')
        ]

    def secret(self, name, entries):
        data = {key: base64.b64encode(value.encode()).decode() for key, value in entries.items()}
        self.apply({'kind': 'Secret', 'metadata': {'name': name}, 'data': data})

    def issue(self, name):
        """The entries of a Secret with a certificate from a new authority, which is in ca-NAME.crt."""
        hosts = f'DNS:*.kafka-dohle-nodes.{self.domain},DNS:kafka-dohle.{self.domain},IP:10.244.0.1'
        certificate(self.directory, f'ca-{name}')
        certificate(self.directory, f'tls-{name}', hosts, f'ca-{name}')
        return {
            key: (self.directory / key.replace('.', f'-{name}.')).read_text()
            for key in ('ca.crt', 'tls.crt', 'tls.key')
        }

    def client(self, address, authority, user=None, password=None):
        """Settings that both librdkafka and Dohle's tools take."""
        settings = {
            'bootstrap.servers': address,
            'security.protocol': 'SASL_SSL' if user else 'SSL',
            'ssl.ca.location': f'{self.directory}/ca-{authority}.crt',
        }
        return settings | (
            {'sasl.mechanism': 'SCRAM-SHA-512', 'sasl.username': user, 'sasl.password': password} if user else {}
        )

    def upgrade(self, *options, chart=CHART, succeeds=True):
        # Server-side apply rejects unknown fields, so Helm need not download the schemas.
        arguments = ['--install', 'kafka', chart, '--values=-', '--disable-openapi-validation', *options]
        return self.helm('upgrade', *arguments, stdin=json.dumps(self.values), succeeds=succeeds)

    def roll_out(self, *options, chart=CHART):
        output = self.upgrade(*options, chart=chart)
        self.wait_until_ready()
        return output

    def install_1_3(self):
        archive = subprocess.check_output(['git', '-C', ROOT, 'archive', f'{COMMIT_OF_1_3}:packaging/helm'])
        subprocess.run(['tar', '-xC', self.directory], input=archive, check=True)
        self.roll_out('--set=image.tag=old', chart=self.directory / 'dohle')

    def wait_until_ready(self):
        def is_complete(workload):
            status = workload['status']
            counts = {status.get(key) for key in ('replicas', 'availableReplicas', 'updatedReplicas')}
            return status.get('observedGeneration') == workload['metadata']['generation'] and counts == {
                workload['spec']['replicas']
            }

        def is_provisioned():
            jobs = [job for job in self.get('jobs') if '-provisioning-' in job['metadata']['name']]
            return max(jobs, key=lambda job: job['metadata']['creationTimestamp'])['status'].get('succeeded')

        wait_for('all pods are ready', lambda: all(map(is_complete, self.get('statefulsets,deployments'))))
        wait_for('the provisioning Job has succeeded', is_provisioned)

    def tool_command(self, name, client):
        path = self.directory / f'{name}.properties'
        path.write_text(''.join(f'{key}={value}\n' for key, value in client.items()))
        return [dohle.binary(), name, f'--bootstrap-server={client["bootstrap.servers"]}', f'--command-config={path}']

    def tool(self, name, *arguments, client=None, **options):
        return self.enclosure.run(*self.tool_command(name, client or self.admin), *arguments, **options)

    def records(self):
        count = sum(int(line.rpartition(':')[2]) for line in self.tool('get-offsets', '--topic=orders').split())
        return self.tool('console-consumer', '--topic=orders', '--from-beginning', f'--max-messages={count}').split()

    def http(self, component, port_and_path, *options):
        return self.enclosure.run(
            'curl', '-sS', '--max-time', '90', *options, f'http://kafka-dohle-{component}.{self.domain}:{port_and_path}'
        )
