// Shared by the actions that plan their own reassignment: planning, starting, and waiting for the result.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <client/admin.h>
#include <placement/planner.h>
#include <rebalance/cluster_reader.h>
#include <runtime/task.h>

#include "cli/options.h"
#include "reassignment/reassign_partitions_plan.h"

namespace dohle::app {

using Ongoing = std::map<TopicPartition, client::Reassignment>;

// The moves of the plan, if it reaches its goal; else the first obstacle. Prints its notes to standard error.
[[nodiscard]] Checked<std::vector<placement::Move>> complete_plan(const placement::Cluster& cluster,
                                                                  const placement::Options& options);
// Starts the moves. A new replica on a broker with several disks is sent to the disk that the plan has chosen.
[[nodiscard]] runtime::Task<Checked<>> start_moves(client::Admin& admin, const std::vector<placement::Move>& moves,
                                                   bool allow_replication_factor_change);
// `side` is Move::from or Move::to.
[[nodiscard]] Assignment assignment_of(const std::vector<placement::Move>& moves,
                                       placement::BrokerIds placement::Move::* side);
// Prints progress, and why moves are stuck, until `partitions` have moved, elects their preferred leaders, and with
// --throttle clears the throttles of `topics` and of the brokers.
[[nodiscard]] runtime::Task<Checked<>> finish_reassignment(client::Admin& admin, const ParsedOptions& options,
                                                           const std::set<std::string>& topics,
                                                           const std::vector<TopicPartition>& partitions);

}  // namespace dohle::app
