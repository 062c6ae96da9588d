"""The topology and the settings that a seed draws."""

import dataclasses
import random

# Brokers come first, so that their ids are 1 to n.
TOPOLOGIES = {'bc': 3, 'b,c': 1, 'bc,bc,bc': 7, 'bc,bc,bc,b': 2, 'b,b,b,c': 5, 'b,b,b,b,c': 1, 'b,b,b,c,c,c': 2}
# The directory of the metadata log, and log.dirs.
LAYOUTS = [('data0', ('data0',)), ('meta', ('data0',)), ('data0', ('data0', 'data1')), ('meta', ('data0', 'data1'))]

# Short time-outs, so that a life of 20 seconds sees them expire. The bound of C17 depends on them.
FIXED_SETTINGS = {
    'broker.session.timeout.ms': 2500,
    'broker.heartbeat.interval.ms': 500,
    'replica.socket.timeout.ms': 3000,
    'request.timeout.ms': 3000,
    'log.dir.stall.timeout.ms': 3000,
    'group.consumer.min.session.timeout.ms': 6000,
    'group.consumer.session.timeout.ms': 6000,
    'group.consumer.min.heartbeat.interval.ms': 1000,
    'group.consumer.heartbeat.interval.ms': 1000,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 1000,
    'log.cleaner.backoff.ms': 500,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
}

# Each feature sets all its keys to one of the values, with this probability.
OPTIONAL_SETTINGS = {
    'checkpoints': (
        0.7,
        ('log.flush.offset.checkpoint.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms'),
        (1000, 3000, 5000),
    ),
    'watermark_checkpoints': (0.4, ('replica.high.watermark.checkpoint.interval.ms',), (500, 2000)),
    'lag_time': (0.5, ('replica.lag.time.max.ms',), (2000, 5000)),
    'small_fetches': (0.2, ('replica.fetch.max.bytes',), (5000, 20000)),
    'leader_balance': (0.3, ('leader.imbalance.check.interval.seconds',), (2, 6)),
    'snapshots': (0.3, ('metadata.log.max.record.bytes.between.snapshots',), (2000, 10000)),
    'commit_timeout': (0.3, ('offsets.commit.timeout.ms',), (500, 2000)),
    'retention_check': (0.4, ('log.retention.check.interval.ms', 'log.segment.delete.delay.ms'), (500, 2000)),
    'coordinators': (0.3, ('offsets.topic.num.partitions', 'transaction.state.log.num.partitions'), (2, 3)),
}
PAGE_CACHE = 'set log.flush.interval.messages=9223372036854775807'


@dataclasses.dataclass(frozen=True)
class Cluster:
    roles: tuple[str, ...]
    static_voters: bool
    metadata_dir: str
    log_dirs: tuple[str, ...]
    shards: int
    durable: bool  # flush.messages=1
    victim: int  # the only node whose copies may be destroyed

    @property
    def nodes(self) -> list[int]:
        return list(range(1, len(self.roles) + 1))

    @property
    def brokers(self) -> list[int]:
        return [node for node in self.nodes if 'b' in self.roles[node - 1]]

    @property
    def controllers(self) -> list[int]:
        return [node for node in self.nodes if 'c' in self.roles[node - 1]]

    @property
    def replicated(self) -> bool:
        return len(self.brokers) > 1

    @property
    def voters_can_change(self) -> bool:
        return not self.static_voters and len(self.controllers) > 1

    def lines(self) -> list[str]:
        return [
            f'roles {",".join(self.roles)} quorum={"static" if self.static_voters else "dynamic"}',
            f'shards {self.shards}',
            f'set log.dirs={",".join(self.log_dirs)}',
            f'set metadata.log.dir={self.metadata_dir}',
            *(f'set {key}={value}' for key, value in FIXED_SETTINGS.items()),
        ]


def draw_cluster(rng: random.Random) -> Cluster:
    roles = tuple(rng.choices(list(TOPOLOGIES), list(TOPOLOGIES.values()))[0].split(','))
    metadata_dir, log_dirs = rng.choice(LAYOUTS)
    return Cluster(
        roles=roles,
        static_voters=rng.random() < 0.4,
        metadata_dir=metadata_dir,
        log_dirs=log_dirs,
        shards=rng.choice((1, 1, 1, 2, 2, 4)),
        durable=rng.random() < 0.8,
        victim=rng.randint(1, len(roles)),
    )


def draw_fetch_depths(cluster: Cluster, rng: random.Random) -> list[str]:
    """A follower with a window of 1 takes no pushed records, as Apache Kafka."""
    if not cluster.replicated or rng.random() >= 0.5:
        return []
    return [f'set replica.fetch.max.in.flight@{node}={rng.choice((1, 2, 5, 16))}' for node in cluster.brokers]


def draw_distance(cluster: Cluster, seconds: int, rng: random.Random) -> list[str]:
    """The one-way delay of zones or regions, on every link."""
    if not cluster.replicated or rng.random() >= 0.3:
        return []
    one_way = rng.choice((0.001, 0.004, 0.015))
    return [f'fault latency at=0.1 shortest={one_way} spread={one_way / 4} for={seconds - 1}']


def draw_setting(name: str, rng: random.Random) -> list[str]:
    probability, keys, values = OPTIONAL_SETTINGS[name]
    if rng.random() >= probability:
        return []
    value = rng.choice(values)
    return [f'set {key}={value}' for key in keys]
