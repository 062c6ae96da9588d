// The metadata that is committed with an offset, in Java's format: Base64 of a version byte, the partition time and,
// if there are any, the processors' named times.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace dohle::v1::streams::detail {

struct CommitMetadata {
  std::int64_t partition_time_ms = -1;
  std::map<std::string, std::int64_t> processor_times_ms = {};

  [[nodiscard]] std::string encode() const;
  // Text in another format, as an offset reset tool may leave it, gives the defaults.
  [[nodiscard]] static CommitMetadata decode(std::string_view text);
  friend bool operator==(const CommitMetadata&, const CommitMetadata&) = default;
};

}  // namespace dohle::v1::streams::detail
