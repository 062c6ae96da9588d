// How far the groups of the node have come, and how far they are behind.
#pragma once

#include <vector>

#include <runtime/task.h>

#include "metrics/lag_memory.h"
#include "metrics/samples.h"

namespace dohle::broker {

class Broker;

// From shard 0. Commits are gathered from the coordinators, then their partitions' high watermarks where those live.
// `memories`: what the last call left there, one a shard.
[[nodiscard]] runtime::Task<Samples> group_lag_samples(Broker& broker, std::vector<LagMemory>& memories);

}  // namespace dohle::broker
