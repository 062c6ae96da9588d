"""The floor for bulk writes: how fast the disk writes and flushes without a broker."""

import concurrent.futures
import errno
import mmap
import os
import pathlib
import random
import tempfile
import time

WRITE_BYTES = 2**23  # the kernel splits it, which keeps the device's queue full


def write_and_flush(directory: pathlib.Path, writers: int, size: int, is_direct: bool) -> dict[str, float]:
    """Each writer fills a new, preallocated file with `size` bytes, and flushes it once. Returns `bytes` of one file, and `seconds`.

    `is_direct` selects direct I/O, where the file system allows it. The files stay, because discarding their blocks would slow the next run.
    """
    block = mmap.mmap(-1, WRITE_BYTES)  # aligned to a page
    block.write(random.randbytes(WRITE_BYTES))
    offsets = range(0, size, WRITE_BYTES)

    def write(_: int) -> None:
        created, path = tempfile.mkstemp(dir=directory)
        os.close(created)
        descriptor = _open_direct(path) if is_direct else os.open(path, os.O_WRONLY)
        try:
            os.posix_fallocate(descriptor, 0, len(offsets) * WRITE_BYTES)
            for offset in offsets:
                if os.pwrite(descriptor, block, offset) != WRITE_BYTES:
                    raise OSError(f'short write to {path}')
            os.fdatasync(descriptor)
        finally:
            os.close(descriptor)

    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(writers) as pool:
        list(pool.map(write, range(writers)))
    return {'bytes': len(offsets) * WRITE_BYTES, 'seconds': time.monotonic() - began}


def _open_direct(path: str) -> int:
    try:
        return os.open(path, os.O_WRONLY | os.O_DIRECT)
    except OSError as error:
        if error.errno != errno.EINVAL:
            raise
        return os.open(path, os.O_WRONLY)
