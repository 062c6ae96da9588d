#!/usr/bin/env python3
"""Compares the copies of each partition, on nodes that are stopped: replicas.py NODE..., each a folder of log directories

Followers keep the leader's batches byte for byte, but may cut segments elsewhere: so whole logs are compared. Says where two copies part.
"""
import collections
import pathlib
import re
import struct
import sys

BATCH_HEAD = 12  # base offset and length
LAST_OFFSET_DELTA_AT = 23


def batches(directory):
    """The batches of a partition, in order; zeros behind the last are room that a crash left."""
    for segment in sorted(directory.glob('*.log')):
        data = segment.read_bytes()
        at = 0
        while at + BATCH_HEAD <= len(data):
            length = struct.unpack_from('>i', data, at + 8)[0]
            if length <= 0:
                break
            yield data[at:at + BATCH_HEAD + length]
            at += BATCH_HEAD + length


def log_start_offset(directory):
    """The checkpointed one, which exists only while it is above the first segment's base offset."""
    checkpoint = directory.parent / 'log-start-offset-checkpoint'
    entries = [line.split() for line in checkpoint.read_text().splitlines()] if checkpoint.exists() else []
    return next((int(entry[2]) for entry in entries if len(entry) == 3 and f'{entry[0]}-{entry[1]}' == directory.name), 0)


def without_deleted(log, start_offset, other):
    """After DeleteRecords, each node removes segments at its own time. So `other` may lack batches that are below the start offset of `log`."""
    def base_offset(batch):
        return struct.unpack_from('>q', batch)[0]

    limit = min(start_offset, base_offset(other[0])) if other else start_offset
    return [batch for batch in log if base_offset(batch) + struct.unpack_from('>i', batch, LAST_OFFSET_DELTA_AT)[0] >= limit]


def difference(one, other):
    """Where two logs part; None if they do not."""
    for a, b in zip(one, other):
        if a != b:
            heads = [struct.unpack_from('>qii', batch) for batch in (a, b)]
            return 'base offset, length and leader epoch are {} and {}'.format(*heads)
    if len(one) != len(other):
        longer = max(one, other, key=len)
        return f'one ends {abs(len(one) - len(other))} batches earlier, before offset {struct.unpack_from(">q", longer[min(len(one), len(other))])[0]}'
    return None


def main():
    copies = collections.defaultdict(list)
    for node in map(pathlib.Path, sys.argv[1:]):
        for partition in sorted(node.glob('*/*-[0-9]*')):
            # Those that are on their way out have more in their names.
            if re.fullmatch(r'.+-\d+', partition.name) and partition.name != '__cluster_metadata-0' and partition.is_dir():
                copies[partition.name].append((node.name, list(batches(partition)), log_start_offset(partition)))
    bad = 0
    for name, logs in sorted(copies.items()):
        if len(logs) != 3:
            bad += 1
            print(f'{name} is on {[node for node, _, _ in logs]}, not on three nodes')
        _, first, first_start = logs[0]
        for node, log, start in logs[1:]:
            found = difference(without_deleted(first, first_start, log), without_deleted(log, start, first))
            if found:
                bad += 1
                print(f'{name} differs between {logs[0][0]} and {node}: {found}')
    print(f'{len(copies)} partitions compared, {sum(len(logs[0][1]) for logs in copies.values())} batches, {bad} differences')
    return 1 if bad or not copies else 0


sys.exit(main())
