// MoveWatch: the progress of running moves, whoever started them, and why one is stuck.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <placement/cluster.h>

namespace dohle::placement {

struct RunningMove {
  const Partition* partition = nullptr;
  std::int64_t bytes = 0;  // over all replicas that are being copied; kUnknown if the partition's size is
  std::int64_t copied = 0;
  std::string stuck_cause;  // a clause; empty if it is not stuck
  // For how long a broker that it copies to has been unable to take it; kUnknown if that is not the case.
  std::int64_t blocked_ms = kUnknown;
  std::int64_t without_gain_ms = 0;  // since the bytes left to copy were last at a new minimum
};

class MoveWatch {
 public:
  // The result points into `cluster`. `now_ms` is monotonic.
  [[nodiscard]] std::vector<RunningMove> observe(const Cluster& cluster, std::int64_t now_ms);

 private:
  struct Progress {
    std::int64_t copied = kUnknown;
    std::int64_t least_left = INT64_MAX;
    std::int64_t copied_at_ms = 0;
    std::int64_t gained_at_ms = 0;
    std::int64_t blocked_since_ms = kUnknown;
  };
  std::map<TopicPartition, Progress> progress_;
};

}  // namespace dohle::placement
