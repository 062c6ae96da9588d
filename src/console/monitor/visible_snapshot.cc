#include "monitor/visible_snapshot.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dohle::console {

Snapshot visible_snapshot(Snapshot snapshot, const security::Rights& rights) {
  const auto keep_visible = [&rights](auto& by_name, std::string_view type) {
    return std::erase_if(by_name, [&](const auto& entry) { return !rights.may_see(type, entry.first); });
  };
  const auto is_hidden = [&rights](const TopicPartition& one) {
    return !rights.may_see(security::kTopicType, one.topic);
  };
  // The gaps make the totals lower bounds, as for a user whose ACLs hide topics and groups.
  if (keep_visible(snapshot.topics, security::kTopicType) > 0)
    snapshot.add_gap("topics", -1, client::failure(protocol::ErrorCode::kTopicAuthorizationFailed).error());
  if (keep_visible(snapshot.groups, security::kGroupType) > 0)
    snapshot.add_gap("groups", -1, client::failure(protocol::ErrorCode::kGroupAuthorizationFailed).error());
  keep_visible(snapshot.connectors, security::kConnectorType);
  std::erase_if(snapshot.hanging_transactions, is_hidden);
  for (auto& [id, group] : snapshot.groups) {
    group.has_hidden_offsets =
        std::erase_if(group.offsets, [&](const auto& entry) { return is_hidden(entry.first); }) > 0;
    std::erase_if(group.stalls, [&](const auto& entry) { return is_hidden(entry.first); });
    for (GroupMemberState& member : group.members) std::erase_if(member.partitions, is_hidden);
  }
  for (Gap& gap : std::exchange(snapshot.gaps, {})) {
    if (gap.names.empty()) {
      snapshot.gaps.push_back(std::move(gap));
      continue;
    }
    const std::string_view type = gap.part == "group_progress"       ? security::kGroupType
                                  : gap.part == "connector_progress" ? security::kConnectorType
                                                                     : security::kTopicType;
    std::erase_if(gap.names, [&](const std::string& name) { return !rights.may_see(type, name); });
    snapshot.add_named_gap(gap.part, std::move(gap.names));
  }
  if (!snapshot.quorum) return snapshot;
  for (protocol::HealthReport& report : snapshot.quorum->health) {
    for (protocol::HealthProblem& problem : report.problems) problem.detail = problem.condition;
  }
  return snapshot;
}

}  // namespace dohle::console
