// The long poll of a ShareFetch: acquires records from its partitions, on however many shards they live.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <runtime/per_shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "shard/broker_shard.h"
#include "share/share_partition.h"
#include "share/share_sessions.h"

namespace dohle::broker {

struct SharePollLimits {
  AcquireLimits acquire;
  std::uint32_t max_bytes = 0;
  std::uint32_t min_bytes = 0;
  runtime::Duration max_wait{0};
};

// Visits the shards one after the other until the limits are reached, because an acquisition cannot be taken back. Ends
// when it has acquired records, when a partition has failed, after max_wait, or when `disconnected` stops. The results
// are in the order of `partitions`. The arguments outlive the task.
[[nodiscard]] runtime::Task<std::vector<ShareRead>> poll_share_partitions(
    BrokerShard& here, const runtime::PerShard<ShardShares>& shares, const ShareMember& member,
    std::span<const SessionPartition> partitions, SharePollLimits limits, runtime::StopSource& disconnected);

}  // namespace dohle::broker
