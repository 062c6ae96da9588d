"""Incidents in which the victim loses files or gets an earlier copy of its disk. Each may come with faults of other nodes that expose the loss."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .incidents import Incident

LOSSES = ('tail', 'segment', 'segment_files', 'oldest', 'directory', 'other', 'other', 'checkpoint')


def other_brokers(it: Incident) -> list[int]:
    """In random order; none if the victim holds no copy that others have."""
    if not it.cluster.replicated or it.cluster.victim not in it.cluster.brokers:
        return []
    others = [node for node in it.cluster.brokers if node != it.cluster.victim]
    return it.rng.sample(others, len(others))


def damaged_files(it: Incident) -> str | None:
    """Any file of a partition or its log directory, while the node is stopped or runs. A rolling restart may then make the victim the leader."""
    others = other_brokers(it)
    if not others:
        return None
    stop = it.rng.choice(('kill', 'clean', 'none'))
    down = '' if stop == 'none' else f' down={it.seconds}'
    parts = [
        f'lose on={it.cluster.victim} path={it.rng.choice(("/t-", "/t-", "/c-"))} what={it.rng.choice(LOSSES)} stop={stop}{down}'
    ]
    if it.rng.random() < 0.5:
        back = it.at + (it.seconds if down else 0)
        parts += [f'restart on={node} down=0.2 at={back + 3 + 1.5 * turn:.2f}' for turn, node in enumerate(others)]
    return ';'.join(parts)


def restored_disk(it: Incident) -> str | None:
    """Often one broker is stopped and the rest crash, and the victim returns before the intact ones that were in sync.

    A voter keeps its metadata log, and the copy is from an earlier run of the node: see the limits in docs/DURABILITY.md.
    """
    others = other_brokers(it)
    if not others:
        return None
    cluster = it.cluster
    is_voter = cluster.victim in cluster.controllers
    directories = sorted({*cluster.log_dirs} if is_voter else {cluster.metadata_dir, *cluster.log_dirs})
    at = it.at + 4
    restore = f'restore on={cluster.victim} directories={",".join(directories)}{" except=__cluster_metadata" * is_voter} backup={it.between(0.5, it.at - 1)}'
    if it.rng.random() < 0.3:
        return f'{restore} down={it.seconds} at={at:.2f}'
    early = it.between(0.3, 2)
    return ';'.join(
        [
            f'{restore} stop=kill down=0.5 at={at:.2f}',
            f'restart on={others[0]} down={early + 0.5:.2f} at={at - early:.2f}',
            *(f'kill on={node} down={it.between(9, 15)} at={at:.2f}' for node in others[1:]),
        ]
    )
