// Starting an application whose topology differs from the one that ran before.
#pragma once

#include <string>

#include <client/admin.h>

#include "runtime/instance.h"

namespace dohle::v1::streams::detail {

// Compares `plan` with what the group has committed. Fails with kStreamsInvalidTopology if a store cannot be kept, or
// if records wait in a repartition topic that `plan` does not read. Does nothing once it has succeeded for `instance`.
[[nodiscard]] runtime::Task<Result<>> check_upgrade(client::Admin& admin, Instance& instance, const TopologyPlan& plan);

// For a streams group that rejects the instance's topology. Makes the checks of check_upgrade(), and then has the group
// forget its topology and keep its offsets. False while it has members, other than a crashed one with `member_id` and
// static ones that have closed.
[[nodiscard]] runtime::Task<Result<bool>> drop_group_topology(client::Admin& admin, Instance& instance,
                                                              std::string member_id);

}  // namespace dohle::v1::streams::detail
