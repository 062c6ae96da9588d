"""Remembers the batches in which clang-tidy found nothing, by a hash of everything that it reads. One cache serves all checkouts of a user."""

import contextlib
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence


def _files_read_by(batches: Mapping[str, Sequence[str]], root: pathlib.Path) -> dict[str, list[str]]:
    """Each batch's sources and headers, those of the system included. A batch that cannot be preprocessed is left out."""
    commands = [
        {
            'directory': str(root),
            'file': batch,
            'arguments': [shutil.which('clang++-22'), '-D__clang_analyzer__', *flags, '-c', batch],
        }
        for batch, flags in batches.items()
    ]
    with tempfile.NamedTemporaryFile('w', suffix='.json') as database:
        json.dump(commands, database)
        database.flush()
        scan = subprocess.run(
            ['clang-scan-deps-22', '-format=experimental-full', f'-compilation-database={database.name}'],
            capture_output=True,
            check=False,
        )
    units = json.loads(scan.stdout)['translation-units'] if scan.stdout else []
    return {command['input-file']: command['file-deps'] for unit in units for command in unit['commands']}


class CleanBatches:
    """`batches` has the compiler flags of each batch, `linted` matches the files whose findings count, and `tool` identifies the checks."""

    def __init__(self, root: pathlib.Path, batches: Mapping[str, Sequence[str]], linted: str, tool: str) -> None:
        @functools.cache
        def describe(file: str) -> str:
            name = (
                '' if file.endswith('/batch.cc') else file
            )  # Its directory is numbered, and changes when another batch is added.
            return (
                f'{name} {bool(re.search(linted, file))} {hashlib.sha256(pathlib.Path(file).read_bytes()).hexdigest()}'
            )

        directory = pathlib.Path(os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache', 'dohle/clang-tidy')
        self._started = time.time()
        self._files = _files_read_by(batches, root)
        self._markers = {}
        for batch, files in self._files.items():
            inputs = '\n'.join([tool, *batches[batch], *map(describe, files)]).replace(str(root), '')
            self._markers[batch] = directory / hashlib.sha256(inputs.encode()).hexdigest()

    def __contains__(self, batch: str) -> bool:
        return batch in self._markers and os.path.exists(self._markers[batch])

    def add(self, batch: str) -> None:
        """Does nothing if a file has changed since it was hashed, or if the cache is not writable."""
        with contextlib.suppress(OSError):
            if (marker := self._markers.get(batch)) and all(
                os.stat(file).st_ctime < self._started for file in self._files[batch]
            ):
                marker.parent.mkdir(parents=True, exist_ok=True)
                marker.touch()
