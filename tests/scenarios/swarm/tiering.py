"""Tiered storage, and faults of its object store. It applies to the topics that the workloads have drawn, unless they are compacted."""

import random
import re

PROBABILITY = 0.25
DELETION_S = 15  # after the last fault, for elections, timeouts of the store and two sweeps; C27 needs them
TOPICS = re.compile(r'topic [tur] (?!.*cleanup\.policy=compact)')


def draw_settings(rng: random.Random) -> list[str]:
    if rng.random() >= PROBABILITY:
        return []
    local = rng.choice(('bytes=1', 'bytes=1', 'bytes=3000', 'ms=1500'))
    return [
        'set remote.log.storage.url=s3://bucket',
        'set rlmm.config.remote.log.metadata.topic.num.partitions=1',
        f'set log.local.retention.{local}',
        f'set remote.log.manager.task.interval.ms={rng.choice((300, 1000))}',
        'set remote.log.orphan.sweep.interval.ms=4000',
        'set log.retention.check.interval.ms=500',
        f'set rsm.config.chunk.size={rng.choice((500, 1000000))}',
        f'set follower.fetch.last.tiered.offset.enable={rng.choice(("true", "false"))}',
    ]


def draw_faults(moments: list[float], rng: random.Random) -> tuple[list[str], float]:
    """None, or one that overlaps the other incidents, and the time at which it is over."""
    if rng.random() >= 0.6:
        return [], 0.0
    at, seconds = rng.choice(moments) * rng.random(), rng.uniform(1, 12)
    return [f'fault store at={at:.2f} for={seconds:.2f}'], at + seconds


def enable(line: str) -> str:
    """Makes the topic of a scenario line tiered, with segments that fill within a life."""
    if not TOPICS.match(line):
        return line
    return (
        re.sub(r'internal\.segment\.bytes=10000+', 'internal.segment.bytes=2000', line) + ' remote.storage.enable=true'
    )
