// What the cleaner of one shard tells of itself, for metrics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>

namespace dohle::storage {

class ShardLogs;

struct CleanerStatus {
  // The last log that was compacted.
  struct Cleaning {
    std::uint64_t bytes_read = 0;
    std::uint64_t bytes_written = 0;
    double buffer_use = 0;  // share of the buffer that held keys
    double seconds = 0;
  };
  // A log that the cleaner leaves alone until the next start.
  struct Uncleanable {
    TopicPartition partition;
    std::string directory;          // one of log.dirs
    std::uint64_t dirty_bytes = 0;  // about
  };
  Cleaning last;
  double dirtiest_ratio = 0;          // of its logs, when it last looked
  std::int64_t longest_delay_ms = 0;  // beyond max.compaction.lag.ms, likewise
  std::int64_t since_look_ms = 0;
  std::vector<Uncleanable> uncleanable;
};

// On the shard of the logs. Nothing where the cleaner is off.
[[nodiscard]] std::optional<CleanerStatus> cleaner_status(ShardLogs& logs);

}  // namespace dohle::storage
