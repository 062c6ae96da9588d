"""A Kubernetes control plane on 127.0.0.1: etcd, the API server, and the controllers of the workloads that the chart uses."""

import http.client
import json
import os
import secrets
import socket
import ssl
import subprocess
import threading
import time

FIRST_PORT, PORT_COUNT = map(int, os.environ.get('DOHLE_PORTS', '21000 400').split())
# The end of the range is for NodePort Services.
NODE_PORTS = range(FIRST_PORT + PORT_COUNT - 8, FIRST_PORT + PORT_COUNT)
unused_ports = iter(range(FIRST_PORT, NODE_PORTS[0]))


def free_port():
    for port in unused_ports:
        try:
            socket.create_server(('127.0.0.1', port)).close()
            return port
        except OSError:
            continue
    raise AssertionError('no free port is left')


def wait_for(what, condition, seconds=200):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f'timed out waiting until {what}'
        time.sleep(0.5)
    return result


def openssl(*arguments):
    subprocess.run(['openssl', *arguments], check=True, capture_output=True)


def certificate(directory, name, *options):
    """Writes NAME.key and NAME.crt for localhost; self-signed unless the options name an issuer."""
    openssl(
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-days',
        '2',
        '-subj',
        f'/CN={name}',
        '-addext',
        'subjectAltName=DNS:localhost,IP:127.0.0.1',
        '-keyout',
        directory / f'{name}.key',
        '-out',
        directory / f'{name}.crt',
        *options,
    )


class ControlPlane:
    def __init__(self, programs, work):
        self.programs, self.work = programs, work
        self.processes = []
        self.port, self.token = free_port(), secrets.token_hex()
        self.local = threading.local()
        # Nothing of the user's own configuration of Kubernetes is visible.
        self.environment = {
            'PATH': os.environ['PATH'],
            'HOME': str(work),
            'KUBECONFIG': str(work / 'kubeconfig'),
            'GOGC': '300',
        }

    def start(self):
        work, etcd, peers = self.work, f'http://127.0.0.1:{free_port()}', f'http://127.0.0.1:{free_port()}'
        certificate(work, 'api')
        (work / 'tokens').write_text(f'{self.token},test,1,system:masters\n')
        (work / 'kubeconfig').touch(0o600)
        (work / 'kubeconfig').write_text(
            json.dumps(
                {
                    'apiVersion': 'v1',
                    'kind': 'Config',
                    'current-context': 'test',
                    'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'test'}}],
                    'clusters': [
                        {
                            'name': 'test',
                            'cluster': {
                                'server': f'https://127.0.0.1:{self.port}',
                                'certificate-authority': str(work / 'api.crt'),
                            },
                        }
                    ],
                    'users': [{'name': 'test', 'user': {'token': self.token}}],
                }
            )
        )
        self.spawn(
            'etcd',
            f'--data-dir={work}/etcd',
            f'--listen-client-urls={etcd}',
            f'--advertise-client-urls={etcd}',
            f'--listen-peer-urls={peers}',
            f'--initial-advertise-peer-urls={peers}',
            f'--initial-cluster=default={peers}',
            '--unsafe-no-fsync',
        )
        # Copying a host's zone to its pods is on by default from Kubernetes 1.35.
        self.spawn(
            'kube-apiserver',
            f'--etcd-servers={etcd}',
            '--bind-address=127.0.0.1',
            '--advertise-address=127.0.0.1',
            f'--secure-port={self.port}',
            '--endpoint-reconciler-type=none',
            f'--tls-cert-file={work}/api.crt',
            f'--tls-private-key-file={work}/api.key',
            f'--token-auth-file={work}/tokens',
            '--anonymous-auth=false',
            '--service-account-issuer=test',
            f'--service-account-key-file={work}/api.crt',
            f'--service-account-signing-key-file={work}/api.key',
            '--service-cluster-ip-range=10.96.0.0/24',
            '--enable-priority-and-fairness=false',
            f'--service-node-port-range={NODE_PORTS[0]}-{NODE_PORTS[-1]}',
            '--feature-gates=PodTopologyLabelsAdmission=true',
            '--enable-admission-plugins=PodTopologyLabels',
        )
        wait_for('the API server is ready', self.is_ready)
        self.spawn(
            'kube-controller-manager',
            f'--kubeconfig={work}/kubeconfig',
            '--secure-port=0',
            '--leader-elect=false',
            '--controllers=statefulset,deployment,replicaset,job,disruption,garbagecollector',
        )

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def spawn(self, program, *arguments):
        with open(self.work / f'{program}.log', 'w') as log:
            self.processes.append(
                subprocess.Popen([self.programs / program, *arguments], env=self.environment, stdout=log, stderr=log)
            )

    def is_ready(self):
        for process in self.processes:
            assert process.poll() is None, (self.work / f'{process.args[0].name}.log').read_text()[-2000:]
        try:
            return self.request('GET', '/readyz')[0] == 200
        except OSError:
            return False

    def run(self, program, *arguments, stdin=None, succeeds=True):
        """Runs helm or kubectl, and returns its output; of a failure, its errors."""
        done = subprocess.run(
            [self.programs / program, *arguments],
            env=self.environment,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=120,
        )
        assert (done.returncode == 0) == succeeds, f'{program} {arguments}: {done.stdout[-500:]}{done.stderr}'
        assert 'Warning' not in done.stderr, done.stderr
        return done.stdout if succeeds else done.stderr

    def request(self, method, path, body=None):
        # The server closes idle connections.
        if not getattr(self.local, 'connection', None) or time.monotonic() > self.local.last_use + 30:
            self.local.connection = http.client.HTTPSConnection(
                '127.0.0.1', self.port, timeout=60, context=ssl.create_default_context(cafile=self.work / 'api.crt')
            )
        connection, self.local.connection = self.local.connection, None  # dropped if it fails
        content_type = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        connection.request(
            method,
            path,
            body and json.dumps(body),
            {'Authorization': f'Bearer {self.token}', 'Content-Type': content_type},
        )
        response = connection.getresponse()
        text = response.read()
        self.local.connection, self.local.last_use = connection, time.monotonic()
        return response.status, text

    def call(self, method, path, body=None):
        status, text = self.request(method, path, body)
        assert status < 300, f'{method} {path}: {text}'
        return json.loads(text)
