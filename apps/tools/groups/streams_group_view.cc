#include "groups/streams_group_view.h"

#include <algorithm>
#include <utility>

#include <base/java_regex.h>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <protocol/messages/streams_group_describe_request.h>

#include "cli/admin_calls.h"

namespace dohle::app {

using client::Admin;
using client::Answer;
using runtime::Task;

namespace {

using StreamsDescription = protocol::StreamsGroupDescribeResponse;

constexpr std::size_t kColumnWidth = 15;

// "ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 0:[2]; "
std::string tasks_text(const StreamsDescription::Assignment& assignment, std::string_view prefix) {
  std::string out;
  const auto add = [&](const std::vector<StreamsDescription::TaskIds>& rows, std::string_view role) {
    if (!rows.empty()) out += fmt::format("{}{}: ", prefix, role);
    for (const auto& row : rows)
      out += fmt::format("{}:[{}]; ", row.subtopology_id.get(), fmt::join(row.partitions, ","));
  };
  add(assignment.active_tasks, "ACTIVE");
  add(assignment.standby_tasks, "STANDBY");
  add(assignment.warmup_tasks, "WARMUP");
  return out;
}

// Existing partitions only: a subtopology has as many tasks as its largest input has partitions.
Task<Answer<Partitions>> active_inputs(Admin& admin, const StreamsDescription::DescribedGroup& group) {
  std::set<TopicPartition> wanted;
  std::set<std::string> topics;
  const auto& subtopologies = *group.topology->subtopologies;
  for (const auto& member : group.members) {
    for (const auto& row : member.assignment.active_tasks) {
      const auto at =
          std::ranges::find(subtopologies, row.subtopology_id, &StreamsDescription::Subtopology::subtopology_id);
      if (at == subtopologies.end()) continue;
      std::vector<Text> inputs = at->source_topics;
      for (const auto& topic : at->repartition_source_topics) inputs.push_back(topic.name);
      for (const Text& topic : inputs) {
        topics.insert(topic.str());
        for (const std::int32_t partition : row.partitions) wanted.insert({topic.str(), partition});
      }
    }
  }
  auto partitions = co_await partitions_of(admin, std::vector(topics.begin(), topics.end()));
  if (!partitions) co_return partitions;
  std::erase_if(*partitions, [&](const TopicPartition& partition) { return !wanted.contains(partition); });
  std::ranges::sort(*partitions);
  co_return partitions;
}

}  // namespace

std::set<std::string> StreamsGroupView::source_topics() const {
  std::set<std::string> topics;
  for (const auto& subtopology : *group().topology->subtopologies) {
    for (const auto& topic : subtopology.source_topics) topics.insert(topic.str());
  }
  return topics;
}

std::set<std::string> StreamsGroupView::internal_topics() const {
  std::set<std::string> topics;
  for (const auto& subtopology : *group().topology->subtopologies) {
    for (const auto& topic : subtopology.repartition_source_topics) topics.insert(topic.name.str());
    for (const auto& topic : subtopology.state_changelog_topics) topics.insert(topic.name.str());
  }
  for (const std::string& topic : source_topics()) topics.erase(topic);
  return topics;
}

Task<Answer<StreamsGroupView>> describe_streams_group(Admin& admin, std::string group) {
  protocol::StreamsGroupDescribeRequest request;
  request.group_ids.emplace_back(group);
  DOHLE_CO_ASSIGN(auto reply, co_await call_group(admin, group, std::move(request)));
  if (reply->groups.size() != 1) co_return client::failure(protocol::ErrorCode::kUnknownServerError);
  auto& described = reply.body.groups.front();
  DOHLE_CO_TRY(check_item(described));
  if (!described.topology) described.topology.emplace();
  if (!described.topology->subtopologies) described.topology->subtopologies.emplace();
  DOHLE_CO_TRY(co_await admin.brokers());
  const auto& nodes = admin.cluster().metadata().nodes;
  std::string coordinator;
  if (const auto at = nodes.find(client::Cluster::node_of(reply.node)); at != nodes.end()) {
    coordinator = fmt::format("{}:{} ({})", at->second.endpoint.host, at->second.endpoint.port, at->second.id);
  }
  co_return StreamsGroupView{std::move(reply), std::move(coordinator)};
}

std::string streams_state_text(const StreamsGroupView& view, bool verbose) {
  const auto& group = view.group();
  const std::string assignor = group.assignor_name.value_or("").str();
  const auto line = [&](std::string_view id, std::string_view coordinator, std::string_view assignor_name,
                        std::string_view state, auto epoch, auto target_epoch, auto members) {
    return fmt::format("{:<{}} {:<{}} {:<{}} {:<25} {}{}\n", id, std::max(kColumnWidth, group.group_id.size()),
                       coordinator, std::max<std::size_t>(25, view.coordinator.size()), assignor_name,
                       std::max(kColumnWidth, assignor.size()), state,
                       verbose ? fmt::format("{:<15} {:<25} ", epoch, target_epoch) : "", members);
  };
  return line("GROUP", "COORDINATOR (ID)", "ASSIGNOR", "STATE", "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH", "#MEMBERS") +
         line(group.group_id, view.coordinator, assignor, group.group_state, group.group_epoch, group.assignment_epoch,
              group.members.size());
}

std::string streams_members_text(const StreamsGroupView& view, bool verbose) {
  const auto& group = view.group();
  if (group.members.empty()) return {};
  const auto width = [&](Text StreamsDescription::Member::* field) {
    std::size_t widest = kColumnWidth;
    for (const auto& member : group.members) widest = std::max(widest, (member.*field).size());
    return widest;
  };
  const std::size_t id_width = width(&StreamsDescription::Member::member_id);
  const std::size_t process_width = width(&StreamsDescription::Member::process_id);
  const std::size_t client_width = width(&StreamsDescription::Member::client_id);
  const auto line = [&](std::string_view id, auto target_epoch, auto topology_epoch, std::string_view member,
                        std::string_view protocol, auto epoch, std::string_view process, std::string_view client,
                        std::string_view tasks) {
    return fmt::format("{:<{}} {}{:<{}} {}{:<{}} {:<{}} {}\n", id, std::max(kColumnWidth, group.group_id.size()),
                       verbose ? fmt::format("{:<25} {:<15}", target_epoch, topology_epoch) : "", member, id_width,
                       verbose ? fmt::format("{:<15} {:<15} ", protocol, epoch) : "", process, process_width, client,
                       client_width, tasks);
  };
  std::string out = line("GROUP", "TARGET-ASSIGNMENT-EPOCH", "TOPOLOGY-EPOCH", "MEMBER", "MEMBER-PROTOCOL",
                         "MEMBER-EPOCH", "PROCESS", "CLIENT-ID", "ASSIGNMENTS");
  for (const auto& member : group.members) {
    out += line(group.group_id, group.assignment_epoch, group.topology->epoch, member.member_id,
                member.is_classic ? "classic" : "streams", member.member_epoch, member.process_id, member.client_id,
                tasks_text(member.assignment, "") + (verbose ? tasks_text(member.target_assignment, "TARGET-") : ""));
  }
  return out;
}

Task<Answer<std::string>> streams_offsets_text(Admin& admin, const StreamsGroupView& view, bool verbose) {
  const auto& group = view.group();
  if (group.members.empty()) co_return std::string();
  DOHLE_CO_ASSIGN(const auto partitions, co_await active_inputs(admin, group));
  DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group.group_id.str()));
  DOHLE_CO_ASSIGN(const auto starts, co_await offsets_at(admin, partitions, client::kEarliestTimestamp));
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, partitions, client::kLatestTimestamp));

  std::size_t topic_width = kColumnWidth;
  for (const auto& partition : partitions) topic_width = std::max(topic_width, partition.topic.size());
  const auto line = [&](std::string_view id, std::string_view topic, auto partition, std::string_view offset,
                        std::string_view leader_epoch, auto end, auto lag) {
    return fmt::format(
        "{:<{}} {:<{}} {:<10} {}\n", id, std::max(kColumnWidth, group.group_id.size()), topic, topic_width, partition,
        verbose ? fmt::format("{:<15} {:<15} {:<15} {:<15}", offset, leader_epoch, end, lag) : fmt::format("{}", lag));
  };
  std::string out =
      line("GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LEADER-EPOCH", "LOG-END-OFFSET", "OFFSET-LAG");
  for (const auto& partition : partitions) {
    const auto at = committed.find(partition);
    const bool has_offset = at != committed.end();
    const std::int64_t end = ends.at(partition);
    out +=
        line(group.group_id, partition.topic, partition.partition, has_offset ? std::to_string(at->second.offset) : "-",
             has_offset && at->second.leader_epoch >= 0 ? std::to_string(at->second.leader_epoch) : "-", end,
             end - (has_offset ? at->second.offset : starts.at(partition)));
  }
  co_return out;
}

bool has_internal_topic_name(const std::string& topic, const std::string& application_id) {
  static const JavaRegex kForeignKeyJoin =
      JavaRegex::compile(R"(.+-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)").value();
  if (!topic.starts_with(application_id + "-")) return false;
  return topic.ends_with("-changelog") || topic.ends_with("-repartition") ||
         topic.ends_with("-subscription-registration-topic") || topic.ends_with("-subscription-response-topic") ||
         kForeignKeyJoin.matches_name(topic);
}

}  // namespace dohle::app
