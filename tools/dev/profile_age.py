#!/usr/bin/env python3
"""Says how much of the code that the compiler's profile describes has changed since it was recorded: docs/decisions/007-profile.md."""

import pathlib
import zlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
RECORDED = ROOT / 'cmake' / 'dohle.profdata.sources'
# The folders that a produce or fetch request passes through.
HOT = [
    'src/base',
    'src/runtime',
    'src/records',
    'src/transport',
    'src/storage',
    'src/replication',
    'src/broker/dispatch',
    'src/broker/fetch',
    'src/broker/produce',
    'src/broker/shard',
]
STALE_SHARE = 0.2


def fingerprints() -> set[str]:
    """A checksum for each source of the hot folders."""
    paths = [
        path
        for folder in HOT
        for path in (ROOT / folder).rglob('*')
        if path.suffix in ('.cc', '.h')
        and not path.stem.endswith(('_test', '_fuzz', '_bench'))
        and 'testing' not in path.relative_to(ROOT).parts
    ]
    return {f'{zlib.crc32(path.read_bytes()):08x}' for path in paths}


def record() -> None:
    RECORDED.write_text(''.join(f'{checksum}\n' for checksum in sorted(fingerprints())))


def describe() -> str:
    current = fingerprints()
    changed = len(current - set(RECORDED.read_text().split()))
    verdict = 'is STALE; run tools/dev/profile.py' if changed > STALE_SHARE * len(current) else 'is current'
    return f'The compiler profile {verdict}: {changed} of {len(current)} sources on the produce and fetch paths have changed since it was recorded'


if __name__ == '__main__':
    print(describe())
