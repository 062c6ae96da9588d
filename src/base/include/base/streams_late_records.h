// The late records that a Streams task has dropped, as it commits them with its offsets. They are two of the named
// values in Java's commit metadata: Base64 of int8 2, int64 partition time, int32 count, and for each value an int32
// size, a name and an int64.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/base64.h>
#include <base/bytes.h>

namespace dohle {

struct StreamsLateRecords {
  static constexpr std::string_view kCountName = "dohle late count";
  static constexpr std::string_view kTimeName = "dohle late time";

  std::int64_t count = 0;
  std::int64_t last_drop_ms = 0;  // wall clock

  // Metadata in any other format gives zeros.
  [[nodiscard]] static StreamsLateRecords parse(std::string_view commit_metadata) {
    constexpr std::size_t kHeaderBytes = 1 + 8 + 4;
    constexpr std::size_t kEntryBytes = 4 + 8;  // without the name
    StreamsLateRecords late;
    const auto decoded = base64_decode(commit_metadata);
    if (!decoded || decoded->size() < kHeaderBytes || decoded->front() != 2) return late;
    Bytes rest = Bytes(*decoded).subspan(kHeaderBytes);
    for (auto left = load_be<std::int32_t>(&(*decoded)[kHeaderBytes - 4]); left > 0; --left) {
      if (rest.size() < kEntryBytes) break;
      const std::size_t size = load_be<std::uint32_t>(rest.data());
      if (size > rest.size() - kEntryBytes) break;
      const std::string_view name = as_text(rest.subspan(4, size));
      const auto value = load_be<std::int64_t>(rest.subspan(4 + size).data());
      if (name == kCountName) late.count = value;
      if (name == kTimeName) late.last_drop_ms = value;
      rest = rest.subspan(kEntryBytes + size);
    }
    return late;
  }
};

}  // namespace dohle
