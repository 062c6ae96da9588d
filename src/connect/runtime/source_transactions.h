// Sources that are read exactly once (KIP-618): a task's records and its offsets are one transaction, and older tasks
// of the same connector are shut out before newer ones begin.
#pragma once

#include <string>

#include <base/properties.h>
#include <base/result.h>

#include "state/config_state.h"

namespace dohle::connect {

[[nodiscard]] bool has_exactly_once_sources(const PropertyMap& worker);
// The same on every worker of the group, and as Kafka's workers have it: who takes a task over shuts the other out.
[[nodiscard]] std::string transactional_id(const PropertyMap& worker, const TaskId& id);
// Ends what the tasks of a connector have open, wherever they are. They fail at their next record. Blocks.
[[nodiscard]] Result<> shut_out_tasks(const PropertyMap& worker, const std::string& connector, std::size_t tasks);

}  // namespace dohle::connect
