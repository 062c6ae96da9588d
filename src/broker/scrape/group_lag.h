// How far the groups of the node have come, and how far they are behind.
#pragma once

#include <vector>

#include <runtime/per_shard.h>
#include <runtime/task.h>

#include "groups/shard_groups.h"
#include "metrics/samples.h"
#include "scrape/lag_memory.h"

namespace dohle::broker {

// From shard 0. Commits are gathered from the coordinators, then their partitions' high watermarks where those live.
// `memories`: what the last call left there, one a shard.
[[nodiscard]] runtime::Task<Samples> group_lag_samples(Broker& broker, const runtime::PerShard<ShardGroups>& groups,
                                                       std::vector<LagMemory>& memories);

}  // namespace dohle::broker
