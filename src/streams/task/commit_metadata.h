// The metadata that is committed with an offset. It is Base64 of Java's format: a version byte, the partition time and,
// if anything follows, the processors' named times. Java ignores the extension after them, and its commits drop it:
//
//   int8 1, the input's topic id, int64 held time, int16 count, and for each operator time an int32 key and an int64;
//   then, if there is a summary, int16 count and for each store its fields before `name`;
//   then, unless an earlier release wrote it, int8 2, the topology's hash and epoch, and each store's other fields
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <base/uuid.h>
#include <dohle/streams/record.h>

#include "core/store_summary.h"

namespace dohle::v1::streams::detail {

struct CommitMetadata {
  static constexpr std::size_t kMaxBytes = 4096;  // the default of offset.metadata.max.bytes

  // Operator times that belong to the task as a whole. No store has such a name.
  static constexpr std::string_view kWatermark = "task watermark";      // kEndOfTimeMs: it has none
  static constexpr std::string_view kRetentionTime = "task retention";  // the lowest watermark of its stores
  static constexpr std::string_view kOutlierTime = "task outlier";      // the latest timestamp that it distrusted
  static constexpr std::string_view kArrivalDelay = "task delay";       // ArrivalDelay::expiry_ms()

  std::int64_t partition_time_ms = -1;
  std::map<std::string, std::int64_t> processor_times_ms = {};
  dohle::Uuid topic_id = {};                 // that the offset belongs to; zero if unknown
  std::int64_t held_time_ms = kEndOfTimeMs;  // the oldest timestamp that waits in a buffer of the task
  std::map<std::uint32_t, std::int64_t> operator_times_ms = {};  // see OperatorTimes
  TopologySummary summary = {};

  [[nodiscard]] std::int64_t operator_time_ms(std::string_view name, std::int64_t default_ms) const;
  // A restore must keep all that the stores retain at this time.
  [[nodiscard]] std::int64_t retention_time_ms() const;

  // To fit kMaxBytes it omits Java's named times, of which the operator times have copies, then the summary, and then
  // operator times.
  [[nodiscard]] std::string encode() const;
  // How many operator times encode() can keep.
  [[nodiscard]] static std::size_t max_operator_times();
  // Text in another format, as an offset reset tool may leave it, gives the defaults.
  [[nodiscard]] static CommitMetadata decode(std::string_view text);
  friend bool operator==(const CommitMetadata&, const CommitMetadata&) = default;
};

// The latest retention_time_ms() of these commits. Nothing if there are none, or a tool has reset them.
[[nodiscard]] std::optional<std::int64_t> retention_time_of(const Offsets& committed);

}  // namespace dohle::v1::streams::detail
