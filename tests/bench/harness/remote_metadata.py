"""Records of __remote_log_metadata for segments that have no objects."""

import struct
import time
from collections.abc import Iterator

MASK = 2**32 - 1
SEGMENT_OFFSETS = 1000


def metadata_partition(topic_id: bytes, partition: int, count: int) -> int:
    """Kafka's murmur2 of the four bytes of Java's Objects.hash() over the id's halves and the partition."""
    a, b, c, d = struct.unpack('>4I', topic_id)
    key = 1
    for part in (c ^ d, a ^ b, partition):
        key = (key * 31 + part) & MASK
    factor = 0x5BD1E995
    word = int.from_bytes(key.to_bytes(4, 'big'), 'little') * factor & MASK
    word = (word ^ word >> 24) * factor & MASK
    digest = ((0x9747B28C ^ 4) * factor & MASK) ^ word
    digest = (digest ^ digest >> 13) * factor & MASK
    return ((digest ^ digest >> 15) & 0x7FFFFFFF) % count


def finished_segments(topic: str, topic_id: bytes, partition: int, count: int) -> Iterator[bytes]:
    """The values "copy started" and "copy finished" of `count` adjacent segments, from offset 0."""
    now_ms = int(time.time() * 1000)
    owner = bytes([len(topic) + 1]) + topic.encode() + topic_id + struct.pack('>ix', partition)
    finished = struct.pack('>iqxbx', 1, now_ms, 1)
    for number in range(count):
        start = number * SEGMENT_OFFSETS
        segment = owner + struct.pack('>qqx', partition + 1, number + 1)
        yield (
            b'\1\0\0'
            + segment
            + struct.pack(
                '>qqiqqbiqxixbx', start, start + SEGMENT_OFFSETS - 1, 1, now_ms, now_ms, 2, 0, start, 2**20, 0
            )
        )
        yield b'\1\1\0' + segment + finished
