// What kafka-reassign-partitions does to a cluster. Each fails with the text that the tool prints then.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <client/admin.h>
#include <runtime/task.h>

#include <client/replica_throttle.h>
#include "cli/options.h"
#include "cli/tool.h"
#include "reassignment/reassign_partitions_plan.h"

namespace dohle::app {

// "Error: ..." as Kafka's tool tells what a check came to.
[[nodiscard]] std::unexpected<Complaint> failed(const std::string& message);
// One for each partition that has failed.
[[nodiscard]] std::vector<std::string> error_lines(const client::PerPartition<void>& results);
[[nodiscard]] inline std::string_view plural_suffix(std::size_t count) { return count == 1 ? "" : "s"; }
void print_rollback(const Assignment& current, const Directories& directories);

// The brokers that are up, or those among `only`. With `rack_aware` all or none of them must have a rack.
[[nodiscard]] runtime::Task<Checked<Racks>> live_brokers(client::Admin& admin, bool rack_aware,
                                                         std::optional<std::vector<std::int32_t>> only = {});

// Limits what `moves` takes, in bytes a second. Says so.
[[nodiscard]] runtime::Task<Checked<>> throttle_moves(client::Admin& admin, const Moves& moves, std::int64_t rate);
// The same for moves between the directories of these brokers.
[[nodiscard]] runtime::Task<Checked<>> throttle_directories(client::Admin& admin, const std::set<std::int32_t>& brokers,
                                                            std::int64_t rate);
// Takes the limits back from all brokers there are, `brokers` and `topics`, also while a broker is down. Says so.
[[nodiscard]] runtime::Task<Checked<>> clear_throttles(client::Admin& admin, std::set<std::int32_t> brokers,
                                                       std::set<std::string> topics);
// The replicas of all partitions of `topics`, which must be there.
[[nodiscard]] runtime::Task<Checked<Assignment>> current_assignment(client::Admin& admin,
                                                                    const std::set<std::string>& topics);
// Tells the controller; nothing has moved yet.
[[nodiscard]] runtime::Task<Checked<>> start_reassignment(client::Admin& admin, const Assignment& assignment,
                                                          bool allow_replication_factor_change);

// --set-replication-factor, of Dohle's own.
[[nodiscard]] runtime::Task<Checked<>> set_replication_factor(client::Admin& admin, const ParsedOptions& options);
// --drain-broker, of Dohle's own.
[[nodiscard]] runtime::Task<Checked<>> drain_broker(client::Admin& admin, const ParsedOptions& options);

}  // namespace dohle::app
