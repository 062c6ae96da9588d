// ReadVerifier: looks for damage in what a replicated partition serves from its files. Fetches send files without
// reading them, so only some reads are checked: up to a few MiB a second, and all that are suspicious. One per shard.
#pragma once

#include <array>
#include <cstdint>

#include <base/result.h>
#include <replication/partition.h>
#include <runtime/clock.h>

namespace dohle::replication {

// Checks the batches of `read`, and makes their segment suspect if one is damaged. Keeps those before it in `read`;
// kCorrupt when there are none.
[[nodiscard]] Result<> keep_valid_batches(storage::Log& log, PartitionRead& read);

class ReadVerifier {
 public:
  // Whether `read`, which came from a file, is to be checked.
  [[nodiscard]] bool is_due(Partition& partition, const ReadRequest& request, const PartitionRead& read,
                            runtime::MonotonicTime now);

 private:
  static constexpr double kBytesPerSecond = 8 << 20;

  std::array<std::uint64_t, 509> served_{};  // hashes of recent reads by followers
  double budget_bytes_ = kBytesPerSecond;
  runtime::MonotonicTime refilled_at_;
};

}  // namespace dohle::replication
