// Changes a topic's replication factor with the balancer's planner and throttles.
#pragma once

#include <apply/plan.h>
#include <client/admin.h>

namespace dohle::apply {

// Starts the moves, and does not wait for them. Their throttles mark them as the balancer's, so the controller paces
// them and removes the throttles at the end. Fails if it has no balancer. The arguments must outlive the task.
[[nodiscard]] runtime::Task<client::Answer<>> set_replicas(client::Admin& admin, const SetReplicas& action,
                                                           bool validate_only);

}  // namespace dohle::apply
