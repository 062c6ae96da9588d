// What kafka-consumer-groups asks the cluster, and how it works out new offsets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/tool.h"
#include "groups/group_text.h"

namespace dohle::app {

// "host:port", `gap`, and "(id)".
[[nodiscard]] Task<Answer<std::string>> coordinator_text(Admin& admin, std::int32_t coordinator,
                                                         std::string_view gap = "  ");
// Of either protocol. A group that does not exist fails with kGroupIdNotFound.
[[nodiscard]] Task<Answer<DescribedGroup>> describe_group(Admin& admin, std::string group);
// All groups, sorted by name; empty sets let all states and types through.
[[nodiscard]] Task<Answer<std::vector<ListRow>>> list_groups(Admin& admin, Names states, Names types);
// Groups of consumers, sorted by name; empty sets let all states and types through.
[[nodiscard]] Task<Answer<std::vector<ListRow>>> list_consumer_groups(Admin& admin, Names states, Names types);

using Partitions = std::vector<TopicPartition>;
using PartitionOffsets = std::map<TopicPartition, std::int64_t>;

// "topic" is all its partitions, "topic:0,1" those.
[[nodiscard]] Task<Answer<Partitions>> partitions_of(Admin& admin, Names topics);
[[nodiscard]] Task<Answer<client::Offsets>> committed_offsets(Admin& admin, std::string group);
// Fails with the first failure of a partition.
[[nodiscard]] Task<Answer<>> commit_offsets(Admin& admin, std::string group, PartitionOffsets offsets);
// The log end offsets that are available now. It does not wait for a partition that was deleted or has no leader.
[[nodiscard]] Task<PartitionOffsets> available_log_ends(Admin& admin, Partitions partitions);
// Offsets at one time; fails with the first failure of a partition.
[[nodiscard]] Task<Answer<PartitionOffsets>> offsets_at(Admin& admin, Partitions partitions, std::int64_t timestamp);
// The same, but the log end where no record is that new. `warning` is then printed with the partition and the topic.
[[nodiscard]] Task<Answer<PartitionOffsets>> offsets_at_time(
    Admin& admin, Partitions partitions, std::int64_t timestamp_ms,
    std::string_view warning = "\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.\n");
// Moves offsets that are not in the log to its nearest end, which is told.
[[nodiscard]] Task<Answer<PartitionOffsets>> into_range(Admin& admin, PartitionOffsets offsets);
// All of them exist and have leaders.
[[nodiscard]] Task<Answer<>> check_partitions(Admin& admin, Partitions partitions);

}  // namespace dohle::app
