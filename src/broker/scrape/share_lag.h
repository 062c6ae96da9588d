// The start offsets and the lag of share groups.
#pragma once

#include <runtime/task.h>

#include "metrics/samples.h"

namespace dohle::broker {

class Broker;

// On shard 0. Covers the share partitions whose share coordinator is this node, so one node of a cluster reports each.
// Asks the leaders for their high watermarks, and waits a second at most for other brokers.
[[nodiscard]] runtime::Task<Samples> share_lag_samples(Broker& broker);

}  // namespace dohle::broker
