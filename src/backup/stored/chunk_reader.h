// Reads the chunks of a restore point, a few packs ahead.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <backup/stored/archive.h>
#include <backup/stored/meter.h>
#include <mirror/log_bounds.h>

namespace dohle::backup {

struct LoadedPack {
  Pack pack;  // with the wanted chunks only
  std::string bytes;

  [[nodiscard]] Bytes bytes_of(const Chunk& chunk) const;
};

using WantedOffsets = std::map<std::int64_t, mirror::LogBounds>;  // by log id
using PackVisitor = std::function<runtime::Task<Result<>>(const LoadedPack&)>;

// Visits the chunks that have wanted offsets, those of each log in order, after checking their checksums. Fails unless
// they cover all wanted offsets. This is one `phase` of the meter. `visit` may be empty.
[[nodiscard]] runtime::Task<Result<>> read_packs(Archive& archive, const Manifest& manifest, WantedOffsets wanted,
                                                 Meter& meter, std::string_view phase, PackVisitor visit = {});

}  // namespace dohle::backup
