#include "groups/group_queries.h"

#include <algorithm>

#include <base/collections.h>
#include <client/assignor.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <protocol/messages/consumer_group_describe_request.h>
#include <protocol/messages/describe_groups_request.h>
#include <protocol/messages/list_groups_request.h>

#include "cli/admin_calls.h"

namespace dohle::app {

using client::KafkaError;

namespace {

std::string capitalized(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

KafkaError invalid(std::string message) { return {ErrorCode::kInvalidRequest, std::move(message)}; }

// "topic:0,1"
Answer<Partitions> parse_topic_partitions(const std::string& text) {
  const auto colon = text.find(':');
  const std::string list = text.substr(colon + 1);
  if (colon == 0 || list.empty() || list.find(':') != std::string::npos) {
    return std::unexpected(invalid(fmt::format("Invalid topic arg '{}', expected topic name and partitions", text)));
  }
  Partitions out;
  for (const std::string& index : split(list, ',')) {
    const auto number = parse_number(index);
    if (!number) {
      return std::unexpected(invalid(fmt::format("Invalid partition '{}' specified in topic arg '{}''", index, text)));
    }
    out.push_back({text.substr(0, colon), static_cast<std::int32_t>(*number)});
  }
  return out;
}

Task<Answer<DescribedGroup>> describe_classic_group(Admin& admin, std::string group) {
  protocol::DescribeGroupsRequest request{.groups = {group}};
  DOHLE_CO_ASSIGN(const auto answer, co_await call_group(admin, group, std::move(request)));
  if (answer->groups.empty()) co_return client::failure(ErrorCode::kUnknownServerError);
  const auto& described = answer->groups.front();
  DOHLE_CO_TRY(outcome_of(described));
  DescribedGroup out{.id = group, .state = described.group_state.str(), .protocol = described.protocol_data.str()};
  // Before version 6 a group that is not there is dead.
  if (out.state == "Dead" && answer.version < 6) {
    co_return client::failure(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  }
  DOHLE_CO_ASSIGN(out.coordinator, co_await coordinator_text(admin, answer.node));
  for (const auto& member : described.members) {
    auto assignment = client::decode_assignment(member.member_assignment.get());
    auto& row = out.members.emplace_back();
    row.id = member.member_id.str();
    if (member.group_instance_id) row.instance_id = member.group_instance_id->str();
    row.client_id = member.client_id.str();
    row.host = member.client_host.str();
    if (assignment) row.assignment = std::move(*assignment);
  }
  co_return out;
}

Partitions partitions_in(const protocol::ConsumerGroupDescribeResponse::Assignment& assignment) {
  Partitions out;
  for (const auto& topic : assignment.topic_partitions) {
    for (const std::int32_t partition : topic.partitions) out.push_back({topic.topic_name.str(), partition});
  }
  return out;
}

}  // namespace

// Finding a coordinator does not ask for the nodes.
Task<Answer<std::string>> coordinator_text(Admin& admin, std::int32_t coordinator, std::string_view gap) {
  DOHLE_CO_TRY(co_await admin.brokers());
  const auto* node = find_or_null(admin.cluster().metadata().nodes, client::Cluster::node_of(coordinator));
  co_return node == nullptr ? "" : fmt::format("{}:{}{}({})", node->endpoint.host, node->endpoint.port, gap, node->id);
}

Task<Answer<DescribedGroup>> describe_group(Admin& admin, std::string group) {
  protocol::ConsumerGroupDescribeRequest request{.group_ids = {group}};
  const auto answer = co_await call_group(admin, group, std::move(request));
  // Older brokers do not know the request, and classic groups are none for it.
  const ErrorCode error = !answer                       ? answer.error().code
                          : answer->body.groups.empty() ? ErrorCode::kUnsupportedVersion
                                                        : ErrorCode{answer->body.groups.front().error_code};
  if (error == ErrorCode::kUnsupportedVersion || error == ErrorCode::kGroupIdNotFound) {
    co_return co_await describe_classic_group(admin, std::move(group));
  }
  if (!answer) co_return std::unexpected(answer.error());
  const auto& described = answer->body.groups.front();
  DOHLE_CO_TRY(outcome_of(described));
  DOHLE_CO_ASSIGN(auto coordinator, co_await coordinator_text(admin, answer->node));
  DescribedGroup out{.id = std::move(group),
                     .state = described.group_state.str(),
                     .protocol = described.assignor_name.str(),
                     .coordinator = std::move(coordinator),
                     .epoch = described.group_epoch,
                     .target_epoch = described.assignment_epoch};
  for (const auto& member : described.members) {
    out.members.push_back({.id = member.member_id.str(),
                           .instance_id = member.instance_id ? member.instance_id->str() : "",
                           .client_id = member.client_id.str(),
                           .host = member.client_host.str(),
                           .assignment = partitions_in(member.assignment),
                           .epoch = member.member_epoch,
                           .target = partitions_in(member.target_assignment),
                           .upgraded = member.member_type < 0 ? std::nullopt : std::optional(member.member_type == 1)});
  }
  co_return out;
}

Task<Answer<std::vector<ListRow>>> list_groups(Admin& admin, std::vector<std::string> states,
                                               std::vector<std::string> types) {
  protocol::ListGroupsRequest request;
  for (const std::string& state : states) request.states_filter.emplace_back(state);
  for (const std::string& type : types) request.types_filter.emplace_back(type);
  std::vector<ListRow> out;
  for (const auto answers = co_await admin.list_groups(std::move(request)); const auto& [node, answer] : answers) {
    DOHLE_CO_TRY(check_reply(answer));
    for (const auto& group : answer->body.groups) {
      out.push_back({group.group_id.str(), capitalized(group.group_type.str()), group.group_state.str(),
                     group.protocol_type.str()});
    }
  }
  std::ranges::sort(out, {}, &ListRow::group);
  co_return out;
}

Task<Answer<std::vector<ListRow>>> list_consumer_groups(Admin& admin, std::vector<std::string> states,
                                                        std::vector<std::string> types) {
  auto rows = co_await list_groups(admin, std::move(states), std::move(types));
  if (!rows) co_return rows;
  std::erase_if(*rows, [](const ListRow& row) {
    const bool of_consumers = row.protocol.empty() || row.protocol == "consumer";
    return !of_consumers || row.type == "Share" || row.type == "Streams";
  });
  for (ListRow& row : *rows) {
    if (row.type.empty()) row.type = "Unknown";
    if (row.state.empty()) row.state = "Unknown";
  }
  co_return rows;
}

Task<Answer<Partitions>> partitions_of(Admin& admin, std::vector<std::string> topics) {
  Partitions out;
  std::vector<std::string> whole;
  for (const std::string& topic : topics) {
    if (topic.find(':') == std::string::npos) {
      whole.push_back(topic);
      continue;
    }
    DOHLE_CO_ASSIGN(const auto some, parse_topic_partitions(topic));
    out.insert(out.end(), some.begin(), some.end());
  }
  if (whole.empty()) co_return out;
  DOHLE_CO_TRY(co_await admin.refresh_metadata(whole));
  for (const std::string& name : whole) {
    const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
    if (topic == nullptr || topic->error != ErrorCode::kNone) {
      co_return client::failure(topic == nullptr ? ErrorCode::kUnknownTopicOrPartition : topic->error);
    }
    for (const auto& partition : topic->partitions) out.push_back({name, partition.index});
  }
  co_return out;
}

Task<Answer<std::map<TopicPartition, client::CommittedOffset>>> committed_offsets(Admin& admin, std::string group) {
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.list_group_offsets(std::move(group), std::nullopt));
  std::map<TopicPartition, client::CommittedOffset> out;
  for (const auto& [partition, offset] : answer) {
    if (!offset) co_return std::unexpected(offset.error());
    if (offset->offset >= 0) out[partition] = *offset;
  }
  co_return out;
}

Task<Answer<>> commit_offsets(Admin& admin, std::string group, PartitionOffsets offsets) {
  client::Offsets commits;
  for (const auto& [partition, offset] : offsets) commits[partition].offset = offset;
  DOHLE_CO_ASSIGN(const auto altered, co_await admin.alter_group_offsets(std::move(group), std::move(commits)));
  for (const auto& [partition, done] : altered) DOHLE_CO_TRY(done);
  co_return Answer<>{};
}

Task<PartitionOffsets> available_log_ends(Admin& admin, Partitions partitions) {
  PartitionOffsets ends;
  if (!co_await admin.refresh_metadata(map_keys(client::by_topic(partitions)))) co_return ends;
  PartitionOffsets wanted;
  for (const auto& partition : partitions) {
    const auto* info = admin.cluster().metadata().partition(partition.topic, partition.partition);
    if (info != nullptr && info->leader != client::kNoNode) wanted[partition] = client::kLatestTimestamp;
  }
  for (const auto answers = co_await admin.list_offsets(std::move(wanted)); const auto& [partition, listed] : answers) {
    if (listed) ends[partition] = listed->offset;
  }
  co_return ends;
}

Task<Answer<PartitionOffsets>> offsets_at(Admin& admin, Partitions partitions, std::int64_t timestamp) {
  PartitionOffsets wanted;
  for (const auto& partition : partitions) wanted[partition] = timestamp;
  PartitionOffsets out;
  if (wanted.empty()) co_return out;
  for (const auto answers = co_await admin.list_offsets(std::move(wanted)); const auto& [partition, listed] : answers) {
    if (!listed) co_return std::unexpected(listed.error());
    out[partition] = listed->offset;
  }
  co_return out;
}

Task<Answer<PartitionOffsets>> offsets_at_time(Admin& admin, Partitions partitions, std::int64_t timestamp_ms,
                                               std::string_view warning) {
  // ListOffsets gives negative timestamps other meanings.
  DOHLE_CO_ASSIGN(auto out, co_await offsets_at(admin, std::move(partitions), std::max<std::int64_t>(timestamp_ms, 0)));
  Partitions empty;
  for (const auto& [partition, offset] : out) {
    if (offset >= 0) continue;
    empty.push_back(partition);
    fmt::print(fmt::runtime(warning), partition.partition, partition.topic);
  }
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, std::move(empty), client::kLatestTimestamp));
  for (const auto& [partition, offset] : ends) out[partition] = offset;
  co_return out;
}

Task<Answer<PartitionOffsets>> into_range(Admin& admin, PartitionOffsets offsets) {
  const Partitions partitions = map_keys(offsets);
  DOHLE_CO_ASSIGN(const auto starts, co_await offsets_at(admin, partitions, client::kEarliestTimestamp));
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, partitions, client::kLatestTimestamp));
  for (auto& [partition, offset] : offsets) {
    const std::int64_t start = starts.at(partition);
    const std::int64_t end = ends.at(partition);
    if (offset >= start && offset <= end) continue;
    const bool high = offset > end;
    fmt::print(stderr, "WARN New offset ({}) is {} than {} offset for topic partition {}. Value will be set to {}.\n",
               offset, high ? "higher" : "lower", high ? "latest" : "earliest", name_of(partition), high ? end : start);
    offset = high ? end : start;
  }
  co_return offsets;
}

Task<Answer<>> check_partitions(Admin& admin, Partitions partitions) {
  DOHLE_CO_TRY(co_await admin.refresh_metadata(map_keys(client::by_topic(partitions))));
  std::vector<std::string> missing;
  std::vector<std::string> leaderless;
  for (const auto& partition : partitions) {
    const auto* info = admin.cluster().metadata().partition(partition.topic, partition.partition);
    if (info == nullptr) {
      missing.push_back(name_of(partition));
    } else if (info->leader == client::kNoNode) {
      leaderless.push_back(name_of(partition));
    }
  }
  if (!missing.empty()) {
    co_return client::failure(ErrorCode::kUnknownTopicOrPartition,
                              fmt::format("The partitions \"{}\" do not exist", join(missing, ",")));
  }
  if (!leaderless.empty()) {
    co_return client::failure(ErrorCode::kLeaderNotAvailable,
                              fmt::format("The partitions \"{}\" have no leader", join(leaderless, ",")));
  }
  co_return Answer<>{};
}

}  // namespace dohle::app
