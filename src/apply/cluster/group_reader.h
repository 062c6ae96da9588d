// Reads the groups that an Edit resets or deletes, and the logs that they consume.
#pragma once

#include <apply/plan.h>
#include <client/admin.h>

namespace dohle::apply {

// `admin` has the metadata of all topics. The arguments must outlive the task.
[[nodiscard]] runtime::Task<client::Answer<>> observe_groups(client::Admin& admin, const DeclaredState& declared,
                                                             ObservedState& out);

}  // namespace dohle::apply
