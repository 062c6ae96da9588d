// What kafka-consumer-groups asks the cluster, and how it works out new offsets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/tool.h"
#include "groups/group_text.h"

namespace dohle::app {

// "host:port  (id)"
[[nodiscard]] runtime::Task<client::Answer<std::string>> coordinator_text(client::Admin& admin,
                                                                          std::int32_t coordinator);
// Of either protocol. A group that does not exist fails with kGroupIdNotFound.
[[nodiscard]] runtime::Task<client::Answer<DescribedGroup>> describe_group(client::Admin& admin, std::string group);
// All groups, sorted by name; empty sets let all states and types through.
[[nodiscard]] runtime::Task<client::Answer<std::vector<ListRow>>> list_groups(client::Admin& admin,
                                                                              std::vector<std::string> states,
                                                                              std::vector<std::string> types);
// Groups of consumers, sorted by name; empty sets let all states and types through.
[[nodiscard]] runtime::Task<client::Answer<std::vector<ListRow>>> list_consumer_groups(client::Admin& admin,
                                                                                       std::vector<std::string> states,
                                                                                       std::vector<std::string> types);

using Partitions = std::vector<TopicPartition>;
using PartitionOffsets = std::map<TopicPartition, std::int64_t>;

// "topic" is all its partitions, "topic:0,1" those.
[[nodiscard]] runtime::Task<client::Answer<Partitions>> partitions_of(client::Admin& admin,
                                                                      std::vector<std::string> topics);
[[nodiscard]] runtime::Task<client::Answer<std::map<TopicPartition, client::CommittedOffset>>> committed_offsets(
    client::Admin& admin, std::string group);
// Fails with the first failure of a partition.
[[nodiscard]] runtime::Task<client::Answer<>> commit_offsets(client::Admin& admin, std::string group,
                                                             PartitionOffsets offsets);
// Offsets at one time; fails with the first failure of a partition.
[[nodiscard]] runtime::Task<client::Answer<PartitionOffsets>> offsets_at(client::Admin& admin, Partitions partitions,
                                                                         std::int64_t timestamp);
// The same; where nothing is that new, the end, which is told.
[[nodiscard]] runtime::Task<client::Answer<PartitionOffsets>> offsets_at_time(client::Admin& admin,
                                                                              Partitions partitions,
                                                                              std::int64_t timestamp_ms);
// Moves offsets that are not in the log to its nearest end, which is told.
[[nodiscard]] runtime::Task<client::Answer<PartitionOffsets>> into_range(client::Admin& admin,
                                                                         PartitionOffsets offsets);
// All of them exist and have leaders.
[[nodiscard]] runtime::Task<client::Answer<>> check_partitions(client::Admin& admin, Partitions partitions);

}  // namespace dohle::app
