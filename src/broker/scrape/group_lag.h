// How far the groups of the node have come, and how far they are behind.
#pragma once

#include <vector>

#include <runtime/per_shard.h>
#include <runtime/task.h>

#include "groups/shard_groups.h"
#include "metrics/samples.h"
#include "scrape/lag_memory.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

// From shard 0. Commits are gathered from the coordinators, then their partitions' high watermarks where those live.
// `memories`: what the last call left there, one a shard, and one for the partitions of other brokers.
[[nodiscard]] runtime::Task<Samples> group_lag_samples(Broker& broker, const runtime::PerShard<ShardGroups>& groups,
                                                       std::vector<LagMemory>& memories);

// On shard 0. Covers the share partitions whose share coordinator is this node, so one node of a cluster reports each.
// Asks the leaders for their high watermarks, and waits a second at most for other brokers.
[[nodiscard]] runtime::Task<Samples> share_lag_samples(Broker& broker,
                                                       const runtime::PerShard<ShardShareCoordinator>& coordinators,
                                                       EndOffsets& end_offsets);

}  // namespace dohle::broker
