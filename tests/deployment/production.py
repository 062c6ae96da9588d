"""Assembles the deployment: its cluster, HTTP network, object store, services and traffic."""

import contextlib
import functools

import dohle
from fixtures import WAIT_S, eventually, require
from fixtures.programs import conda_prerequisites

from . import acls
from .clients import Clients
from .initialized import LISTENERS, InitializedCluster
from .network import KEEP_HOST, Api, Network
from .object_store import ObjectStore
from .traffic import Traffic

AUTHORIZER = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'}
# A process that stalls on a loaded machine must not count as failed.
TIMEOUTS = {
    'broker.session.timeout.ms': 30_000,
    'controller.quorum.fetch.timeout.ms': 30_000,
    'controller.quorum.request.timeout.ms': 30_000,
}
BROKER_SETTINGS = {
    'message.max.bytes': 4 << 20,
    'log.message.timestamp.type': 'LogAppendTime',
    'remote.log.storage.url': f's3://{ObjectStore.bucket}/tiered',
    'rlmm.config.remote.log.metadata.topic.num.partitions': 3,
    # Retention, compaction and uploads take seconds instead of minutes.
    'log.retention.check.interval.ms': 1000,
    'log.cleaner.backoff.ms': 1000,
    'remote.log.manager.task.interval.ms': 1000,
}
# The balancer must not depend on how full the machine's disk is, or wait a minute after another test's restart.
BALANCER_SETTINGS = 'balancer.disk.limit.percent=100,balancer.restart.wait.ms=1000'
DEFAULT_QUOTA = 'producer_byte_rate=5000000,consumer_byte_rate=10000000'
REST_LOGIN = ('서비스', 'rest-secret')
PREREQUISITES = ['nginx', 'tinyproxy', 'curl', 'openssl', 'keytool', *conda_prerequisites('minio', 'DOHLE_MINIO')]


@contextlib.contextmanager
def production_deployment(zones=None, **options):
    """Runs a deployment, and finally verifies its traffic. `options` replace those of its dohle.Cluster."""
    require(*PREREQUISITES)
    with dohle.Sandbox(WAIT_S) as sandbox:
        network = Network(sandbox)
        store = ObjectStore(network)
        layout = dict(
            brokers=3,
            controllers=3,
            racks=['seoul-a', 'seoul-b', 'seoul-c'],
            log_dirs=2,
            shards=2,
            listeners=LISTENERS,
            settings={**TIMEOUTS, 'remote.log.storage.system.enable': True},
            broker_settings=BROKER_SETTINGS,
            env={'KAFKA_OPTS': network.jvm_options, **store.env},
            timeout_s=WAIT_S,
        )
        if zones:
            layout['env'] |= zones.env
        with InitializedCluster(**layout | options) as cluster:
            if zones:
                zones.separate(cluster)
            cluster.run(
                'configs', '--alter', '--entity-type', 'users', '--entity-default', '--add-config', DEFAULT_QUOTA
            )
            cluster.run(
                'configs', '--alter', '--entity-type', 'brokers', '--entity-default', '--add-config', BALANCER_SETTINGS
            )
            production = Production(cluster, network, store)
            production.traffic.start()
            try:
                eventually(lambda: production.traffic.consumed)
                yield production
                production.traffic.verify()
            finally:
                production.traffic.stop()


class Production(Clients):
    """The registry, the Connect worker and the console start on first use, each with HTTPS and a login."""

    def __init__(self, cluster, network, store):
        super().__init__(cluster)
        self.network = network
        self.store = store
        self.traffic = Traffic(self)

    @functools.cached_property
    def registry(self):
        """The registry's API. Its process is cluster.registries[0]."""
        server = self.cluster.start_registry(
            {'kafkastore.timeout.ms': 50_000},
            user=self.add_user('registry', acls.service('registry')),
            https=True,
            logins=dict([REST_LOGIN]),
        )
        return Api(self.network, self.network.publish(server.url), REST_LOGIN)

    @property
    def registry_settings(self):
        """For a serializer or converter."""
        return {
            'schema.registry.url': self.registry.url,
            'basic.auth.credentials.source': 'USER_INFO',
            'basic.auth.user.info': ':'.join(REST_LOGIN),
        }

    @functools.cached_property
    def connect(self):
        """The worker's API. Its process is cluster.workers[0], and its user `connect` has no ACLs for connectors."""
        settings = {'exactly.once.source.support': 'enabled', 'plugin.path': 'connect-file'}
        server = self.cluster.start_connect(
            settings, user=self.add_user('connect', acls.service('connect')), https=True, logins=dict([REST_LOGIN])
        )
        return Api(self.network, self.network.publish(server.url), REST_LOGIN)

    @functools.cached_property
    def console(self):
        """The console's process. log_in() gives its API."""
        settings = {'refresh.interval.ms': 2000, 'request.timeout.ms': 50_000, 'default.api.timeout.ms': 50_000}
        for prefix, api in {'schema.registry': self.registry, 'connect': self.connect}.items():
            settings |= {f'{prefix}.url': api.url, f'{prefix}.basic.auth.user.info': ':'.join(REST_LOGIN)}
        return self.cluster.start_console(settings, https=True)

    def log_in(self, user, url=None):
        """The API of the console, or of one at another public URL, as this user's browser calls it."""
        url = url or self.network.publish(self.console.url, KEEP_HOST)
        api = Api(self.network, f'{url}/api/v1/clusters/local')
        api.session.headers.update({'Origin': url, 'Sec-Fetch-Site': 'same-origin'})
        api.call('POST', '/login', {'user': user, 'password': self.cluster.credentials.passwords[user]})
        return api
