// The contents of a log directory's offset checkpoints, and the interface through which a log lowers its entries.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/task.h>

namespace dohle::storage {

// Text checkpoints: offsets by partition.
using OffsetMap = std::map<TopicPartition, Offset>;
// Zero for a partition that is not in there.
[[nodiscard]] inline Offset offset_of(const OffsetMap& offsets, const TopicPartition& partition) {
  const auto at = offsets.find(partition);
  return at == offsets.end() ? Offset(0) : at->second;
}

struct LogSummary;
using LogSummaries = std::map<TopicPartition, LogSummary>;

// One log's entries in the four checkpoints.
struct LogCheckpoint {
  Offset recovery_point{0};
  Offset log_start{0};
  Offset high_watermark{0};
  Offset cleaned_end{0};
};

struct DirectoryCheckpoints {
  OffsetMap recovery_points;
  OffsetMap log_starts;
  OffsetMap high_watermarks;
  OffsetMap cleaned_ends;  // of compacted logs
  bool recovery_points_damaged = false;
};

// The next content of the checkpoints. Without a map, a file keeps its entries.
struct CollectedOffsets {
  std::optional<OffsetMap> recovery_points;
  std::optional<OffsetMap> log_starts;
  std::optional<OffsetMap> high_watermarks;
  std::optional<OffsetMap> cleaned_ends;
  std::vector<TopicPartition> unopened;  // these keep the entries that they had at startup
};

class CheckpointStore {
 public:
  virtual ~CheckpointStore() = default;
  // From any shard. Completes once the partition's entries on disk do not exceed `limits`.
  [[nodiscard]] virtual runtime::Task<Result<>> lower_checkpoints(TopicPartition partition, LogCheckpoint limits) = 0;
};

}  // namespace dohle::storage
