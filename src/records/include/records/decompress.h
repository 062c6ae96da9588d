// For data that is needed as a whole. Batches are read in chunks instead, with codec.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <records/compression.h>

namespace dohle::records {

// kMalformed if the result would exceed `max_bytes`.
[[nodiscard]] Result<std::vector<std::uint8_t>> decompress(CompressionType type, Bytes input,
                                                           std::size_t max_bytes = SIZE_MAX);

}  // namespace dohle::records
