// Lists groups and reads their offsets so that an unavailable coordinator delays only its own groups.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <client/admin.h>

#include "connectors/mirror/replication_policy.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect::mm2 {

enum class GroupKind : bool { kConsumer, kShare };
using Groups = std::map<std::string, GroupKind>;
using GroupErrors = std::map<std::string, client::KafkaError>;

struct GroupListing {
  Groups groups;
  std::vector<std::string> problems;  // why groups may be missing; a sentence each
};
// The groups that the policy selects. `admin` has the metadata of all topics; `cluster` is its name in messages.
[[nodiscard]] runtime::Task<GroupListing> list_selected_groups(client::Admin& admin, const ReplicationPolicy& policy,
                                                               std::string cluster);

// Calls `visit` for each group, concurrently for groups in different partitions of __consumer_offsets. After a
// retriable error, the remaining groups of that partition get the same error without a call.
[[nodiscard]] runtime::Task<GroupErrors> for_each_group(
    client::Admin& admin, std::vector<std::string> groups,
    std::function<runtime::Task<client::Answer<>>(const std::string&)> visit);

struct GroupOffsets {
  std::map<std::string, client::Offsets> offsets;  // committed ones, or the start offsets of a share group
  GroupErrors errors;                              // of the other groups
};
// A group that does not exist has no offsets. With `require_stable`, an open transaction's commit is an error.
[[nodiscard]] runtime::Task<GroupOffsets> read_group_offsets(client::Admin& admin, Groups groups, bool require_stable);

// Copies the start offsets of share groups into mirror topics, where they need no translation. No offset is set beyond
// the end of its copy. A group that fails does not stop the others; the first is the error.
[[nodiscard]] runtime::Task<Result<>> copy_share_offsets(client::Admin& source, client::Admin& target,
                                                         const ReplicationPolicy& policy,
                                                         const TopicSync::Topics& topics);

// "Failed to ACTION of the groups a, b on CLUSTER: cause"; empty without errors.
[[nodiscard]] std::string describe_group_errors(std::string_view action, std::string_view cluster,
                                                const GroupErrors& errors);

}  // namespace dohle::connect::mm2
