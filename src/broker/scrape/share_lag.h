// The start offsets and the lag of share groups.
#pragma once

#include <runtime/per_shard.h>
#include <runtime/task.h>

#include "groups/shard_groups.h"
#include "metrics/samples.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

// On shard 0. Covers the share partitions whose share coordinator is this node, so one node of a cluster reports each.
// Asks the leaders for their high watermarks, and waits a second at most for other brokers.
[[nodiscard]] runtime::Task<Samples> share_lag_samples(Broker& broker,
                                                       const runtime::PerShard<ShardShareCoordinator>& coordinators,
                                                       EndOffsets& end_offsets);

}  // namespace dohle::broker
