// Reads the chunks of a restore point, a few packs ahead.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <vector>

#include <backup/stored/maintenance.h>
#include <mirror/log_bounds.h>

namespace dohle::backup {

using WantedOffsets = std::map<std::int64_t, mirror::LogBounds>;  // by log id
// Adds all offsets of the topic.
void want_topic(const Topic& topic, WantedOffsets& wanted);

struct ChunkReading {
  std::string_view phase;  // of the meter
  // Gets the chunks of each log in order, narrowed to the wanted offsets. May be empty.
  std::function<Result<>(const Chunk& chunk, Bytes batches)> visit = {};
  std::function<runtime::Task<Result<>>()> after_pack = {};  // may be empty
  // Unless it is null, offsets in damaged or missing objects are added to it, and visited as chunks without batches.
  Damage* damage = nullptr;
};
// Checks the checksums, and fails unless the chunks cover all wanted offsets.
[[nodiscard]] runtime::Task<Result<>> read_packs(Archive& archive, const Manifest& manifest, WantedOffsets wanted,
                                                 Meter& meter, ChunkReading reading);

// Finds damaged indexes, and missing or truncated packs, without reading a pack.
[[nodiscard]] runtime::Task<Result<Damage>> find_missing_chunks(Archive& archive, const Manifest& manifest,
                                                                WantedOffsets wanted);

}  // namespace dohle::backup
