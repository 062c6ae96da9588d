// WorkerGroup: a herder's place among the workers of a cluster, by Kafka's groups. Workers of Apache Kafka speak other
// words in theirs and are refused by the broker: one takes over when the others have stopped.
#pragma once

#include <memory>

#include <dohle/group.h>

#include "api/clients.h"
#include "runtime/herder.h"

namespace dohle::connect {

// Leaves the group when it goes. `herder` has been started, and outlives it.
[[nodiscard]] Result<std::shared_ptr<kafka::GroupMember>> join_workers(Herder& herder);

}  // namespace dohle::connect
