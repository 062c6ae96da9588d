// dohle doctor --bootstrap-server ... --tiered-storage: the sizes, upload lag and problems of the tiered topics.
#pragma once

#include <optional>
#include <string>

#include <client/admin.h>

namespace dohle::app {

// Prints the report for `topic`, or for all tiered topics. Returns 0 only if every leader has confirmed that its
// partitions have no problem.
[[nodiscard]] runtime::Task<int> diagnose_tiered_storage(client::Admin& admin, std::optional<std::string> topic);
// Asks the brokers to delete the unknown segments that they report for `topic`. Returns 0 if they have started to.
[[nodiscard]] runtime::Task<int> delete_unknown_segments(client::Admin& admin, std::string topic);

}  // namespace dohle::app
