// Narrows and counts the record batches of a chunk. No I/O.
#pragma once

#include <cstdint>

#include <backup/stored/format.h>

namespace dohle::backup {

// Narrows the chunk to the offsets in [start, end), of which it has at least one, and returns its remaining batches.
// The batch in which `start` lies stays whole. Only the chunk's offsets, hidden transactions and count change.
[[nodiscard]] Bytes narrow_chunk(Chunk& chunk, Bytes batches, std::int64_t start, std::int64_t end);

// The records that a restore writes.
[[nodiscard]] std::int64_t count_records(const Chunk& chunk, Bytes batches);

}  // namespace dohle::backup
