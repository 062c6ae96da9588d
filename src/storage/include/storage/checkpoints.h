// The contents of a log directory's offset checkpoints, and the interface through which a log changes its entries.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>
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
// By partition, the result of Log::transaction_index_files() where it is not empty.
using TransactionIndexFiles = std::map<TopicPartition, std::vector<runtime::DirectoryEntry>>;

// One log's entries in the four checkpoints.
struct LogCheckpoint {
  Offset recovery_point{0};
  Offset log_start{0};
  Offset high_watermark{0};
  Offset cleaned_end{0};
};

struct CheckpointOffsets {
  OffsetMap recovery_points;
  OffsetMap log_starts;  // only those above their first segment
  OffsetMap high_watermarks;
  OffsetMap cleaned_ends;  // of compacted logs
  [[nodiscard]] auto by_file() { return std::array{&recovery_points, &log_starts, &high_watermarks, &cleaned_ends}; }
};

struct DirectoryCheckpoints : CheckpointOffsets {
  bool recovery_points_damaged = false;
};

// The next content of the checkpoints.
struct CollectedOffsets : CheckpointOffsets {
  std::array<bool, 4> is_due{};          // in the order of by_file(); a file that is not due keeps its entries
  std::vector<TopicPartition> unopened;  // these keep the entries that they had at startup
};

class CheckpointStore {
 public:
  virtual ~CheckpointStore() = default;
  // From any shard. Completes once the partition's entries on disk do not exceed `limits`.
  [[nodiscard]] virtual runtime::Task<Result<>> lower_checkpoints(TopicPartition partition, LogCheckpoint limits) = 0;
  // From any shard. Completes once the partition's log start offset on disk is at least `start`. Concurrent calls share
  // writes. After an error, the periodic checkpoint tries again.
  [[nodiscard]] virtual runtime::Task<Result<>> raise_log_start(TopicPartition partition, Offset start) = 0;
};

}  // namespace dohle::storage
