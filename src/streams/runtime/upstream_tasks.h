// For stream.time.idle.ms: finds out from the brokers whether records are still on their way to a sub-topology. The
// tasks upstream may be anywhere, or nowhere, so only their commits count as evidence.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/task_offsets.h"

namespace dohle::v1::streams::detail {

struct Upstream {
  std::int32_t subtopology = 0;
  // It also reads the results of the sub-topology that waits, so waiting for its buffers could last forever.
  bool is_in_cycle = false;
  friend bool operator==(const Upstream&, const Upstream&) = default;
};

// The sub-topologies whose results reach `subtopology` through topics, writers before their readers.
[[nodiscard]] std::vector<Upstream> upstream_of(const TopologyPlan& plan, std::int32_t subtopology);

// The end offsets of all partitions that `subtopology` reads. Open transactions of the application count as unread.
[[nodiscard]] runtime::Task<Result<PartitionOffsets>> input_ends(client::Admin& admin, const Instance& instance,
                                                                 const TopologyPlan& plan, std::int32_t subtopology);

// Waits until all input that exists now has passed through the tasks upstream of `subtopology`, and its results are
// committed. Returns the oldest timestamp that still waits in a buffer there, or kEndOfTimeMs. Fails if that takes
// long, or `stop` is stopped.
[[nodiscard]] runtime::Task<Result<std::int64_t>> await_upstream(client::Admin& admin, const Instance& instance,
                                                                 const TopologyPlan& plan, std::int32_t subtopology,
                                                                 runtime::StopSource& stop);

}  // namespace dohle::v1::streams::detail
