// How many partitions the internal topics have, and how many tasks there are. In a streams group the broker decides it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/topology_plan.h"

namespace dohle::v1::streams::detail {

using PartitionCounts = std::map<std::string, std::int32_t>;

struct TopicLayout {
  std::vector<std::int32_t> task_counts;  // by sub-topology; 0 for a global one, and while a pattern has no match
  PartitionCounts partitions;             // of the tasks' inputs and changelogs
  std::vector<InternalTopic> missing;     // to be created, with their partition counts
};

// A repartition topic that exists keeps its count. Fails with kUnknownTopicOrPartition if a source topic is not among
// `existing`, and with kStreamsInvalidTopology if counts do not fit. The patterns of `plan` have been resolved.
[[nodiscard]] Result<TopicLayout> lay_out_topics(const TopologyPlan& plan, const PartitionCounts& existing);

// What `tasks` read. Tasks that `plan` does not have read nothing.
[[nodiscard]] std::set<TopicPartition> input_partitions(const TopologyPlan& plan, const PartitionCounts& partitions,
                                                        const std::set<TaskId>& tasks);

}  // namespace dohle::v1::streams::detail
