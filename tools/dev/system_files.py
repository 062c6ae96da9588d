"""Touches STAMP if a file at or below one of the PATHs has been changed or removed since the last call: system_files.py STAMP PATH...

A file that was added does not count, so installing another package rebuilds nothing. See cmake/SystemFiles.cmake.
"""

import json
import os
import pathlib
import sys

# For each file: its size, and the times of modification and of status change. Replacing a file always changes the latter.
Snapshot = dict[str, list[int]]


def snapshot(paths: list[str]) -> Snapshot:
    # The compiler lists directories that are inside each other.
    roots = [path for path in paths if not any(path.startswith(other + '/') for other in paths)]
    files = [os.path.join(folder, name) for root in roots for folder, _, names in os.walk(root) for name in names]
    states = {}
    for file in files + [root for root in roots if not os.path.isdir(root)]:
        try:
            status = os.stat(file)
        except OSError:  # a dangling symbolic link
            continue
        states[file] = [status.st_size, status.st_mtime_ns, status.st_ctime_ns]
    return states


def read(record: pathlib.Path) -> Snapshot | None:
    try:
        return dict(json.loads(record.read_text()))
    except OSError, ValueError:
        return None


def main() -> None:
    stamp = pathlib.Path(sys.argv[1])
    record = stamp.with_suffix('.json')
    before, now = read(record), snapshot(sys.argv[2:])
    changed = [file for file, state in (before or {}).items() if now.get(file) != state]
    if changed:
        print(
            f'{changed[0]} has changed'
            + (f', and {len(changed) - 1} other files of the system' if changed[1:] else '')
            + '; rebuilding.'
        )
    if changed or before is None or not stamp.exists():
        stamp.touch()
    if now != before:
        record.write_text(json.dumps(now))


if __name__ == '__main__':
    main()
