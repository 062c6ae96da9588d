// Sends planned changes to a cluster, in batches, with a result for each change.
#pragma once

#include <span>
#include <vector>

#include <apply/plan.h>
#include <apply/platform.h>

namespace dohle::apply {

using ChangeBatch = std::vector<const Change*>;
using ChangeResults = std::vector<client::Answer<>>;

// Consecutive changes of one step that fit into a request.
[[nodiscard]] std::vector<ChangeBatch> batch_changes(std::span<const Change> changes);

// The results are in the order of the batch. A change that has already been made succeeds. With `validate_only` the
// brokers check values and permissions, and change nothing.
[[nodiscard]] runtime::Task<client::Answer<ChangeResults>> send_changes(const Platform& platform,
                                                                        const ChangeBatch& batch, bool validate_only);

}  // namespace dohle::apply
