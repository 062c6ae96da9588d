#include "runtime/topology_upgrade.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/log.h>
#include <client/consumer.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/join_group_response.h>
#include <protocol/messages/streams_group_describe_request.h>
#include <protocol/messages/streams_group_describe_response.h>
#include <protocol/messages/streams_group_heartbeat_request.h>
#include <protocol/messages/streams_group_heartbeat_response.h>

#include "core/store_summary.h"
#include "runtime/client_types.h"
#include "runtime/task_offsets.h"
#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

using DescribedGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;
using CommittedOffsets = client::PerPartition<client::CommittedOffset>;

// Of these topics, or of all. Those that do not exist are left out.
runtime::Task<Result<TopicIds>> topic_ids(client::Cluster& cluster, std::optional<std::vector<std::string>> names) {
  const auto topics = co_await existing_topics(cluster, std::move(names));
  if (!topics) co_return topics.error();
  TopicIds ids;
  for (const client::TopicInfo& topic : *topics) ids[topic.name] = topic.id;
  co_return ids;
}

// An end offset alone does not show it, since transaction markers follow the last record.
runtime::Task<Result<bool>> has_unread_records(client::Admin& admin, std::string topic,
                                               const CommittedOffsets& committed) {
  const auto described = co_await existing_topics(admin.cluster(), std::vector(1, topic));
  if (!described) co_return described.error();
  if (described->empty()) co_return false;
  std::vector<Partition> partitions;
  for (const client::PartitionInfo& partition : described->front().partitions)
    partitions.push_back({topic, partition.index});
  const auto ranges = co_await offset_ranges(admin, partitions);
  if (!ranges) co_return ranges.error();
  client::ConsumerConfig config;
  config.isolation_level = client::IsolationLevel::kReadCommitted;
  config.fetch_max_wait_ms = 100;
  config.allow_auto_create_topics = false;
  client::Consumer consumer(admin.cluster(), config);
  consumer.assign(partitions);
  for (const auto& [partition, range] : *ranges) {
    const auto found = committed.find(partition);
    consumer.seek(partition, std::clamp(found == committed.end() ? 0 : found->second->offset, range.start, range.end));
  }
  const auto is_read = [&](const auto& entry) {
    const client::Offsets positions = consumer.positions();
    return positions.contains(entry.first) && positions.at(entry.first).offset >= entry.second.end;
  };
  const std::int64_t deadline_ms = admin.cluster().now().ms() + admin.cluster().config().default_api_timeout_ms;
  Result<bool> result = false;
  while (result && !*result && !std::ranges::all_of(*ranges, is_read)) {
    const auto polled = co_await consumer.poll(100);
    result = polled ? Result<bool>(polled->size() > 0) : to_error(polled.error());
    if (admin.cluster().closed() || admin.cluster().now().ms() > deadline_ms) {
      result = Error{ErrorCode::kRequestTimedOut, fmt::format("Cannot read topic {} to its end", topic)};
    }
  }
  co_await consumer.close();
  co_return result;
}

runtime::Task<Result<StoreChanges>> find_store_changes(client::Cluster& cluster, const TopologyPlan& plan,
                                                       const CommittedOffsets& committed,
                                                       const std::vector<Subtopology>& described) {
  std::vector<std::string> changelogs;
  for (const auto* subtopologies : {&plan.subtopologies, &described}) {
    for (const Subtopology& subtopology : *subtopologies) {
      for (const InternalTopic& topic : subtopology.changelog_topics) changelogs.push_back(topic.name);
    }
  }
  Result<TopicIds> topics = co_await topic_ids(cluster, std::move(changelogs));
  if (!topics) co_return topics.error();
  std::vector<StoreSummary> previous = summarize_changelogs(described, *topics);
  for (const auto& [partition, offset] : committed) {
    for (const StoreSummary& store : CommitMetadata::decode(offset->metadata).stores) previous.push_back(store);
  }
  if (has_unused_changelog(plan, previous, *topics)) topics = co_await topic_ids(cluster, std::nullopt);
  if (!topics) co_return topics.error();
  co_return compare_stores(plan, previous, *topics);
}

// `described` is the group's topology, if it is known. It also covers stores whose offsets Java has committed.
runtime::Task<Result<>> check_against(client::Admin& admin, Instance& instance, const TopologyPlan& plan,
                                      std::vector<Subtopology> described) {
  const auto committed = co_await admin.list_group_offsets(plan.application_id, std::nullopt);
  if (!committed) co_return to_error(committed.error());
  std::set<std::string> inputs;
  for (const auto& [partition, offset] : *committed) {
    if (!offset) co_return to_error(offset.error());
    inputs.insert(partition.topic);
    if (!offset->metadata.empty()) continue;
    // A tool has reset the offset, so a table that was restored from this topic is read again.
    for (Subtopology& subtopology : described) {
      const std::string& name = partition.topic;
      std::erase_if(subtopology.changelog_topics, [&](const InternalTopic& topic) { return topic.name == name; });
    }
  }
  if (inputs.empty()) co_return Result<>();
  Result<StoreChanges> changes = co_await find_store_changes(admin.cluster(), plan, *committed, described);
  if (!changes) co_return changes.error();
  for (const std::string& topic : inputs) {
    if (!plan.is_internal_name(topic) || topic.ends_with("-changelog") || plan.reads(topic)) continue;
    const Result<bool> has_records = co_await has_unread_records(admin, topic, *committed);
    if (!has_records) co_return has_records.error();
    if (!*has_records) continue;
    changes->errors.push_back(fmt::format(
        "Records wait in repartition topic {}, which the topology no longer reads. Give the repartition its old name, "
        "let the previous version process them, or delete the topic to discard them",
        topic));
  }
  if (!changes->errors.empty()) {
    co_return Error{ErrorCode::kStreamsInvalidTopology,
                    fmt::format("The topology has changed. {}.", fmt::join(changes->errors, ". ")), true};
  }
  if (instance.is_upgrade_checked.exchange(true)) co_return Result<>();
  for (const std::string& message : changes->removed) log::warn("streams", "{}", message);
  for (const std::string& store : changes->added) {
    log::info("streams", "Store {} is new; it does not reflect the input before the committed offsets", store);
  }
  co_return Result<>();
}

std::vector<Subtopology> described_subtopologies(const DescribedGroup& group) {
  std::vector<Subtopology> all;
  if (!group.topology || !group.topology->subtopologies) return all;
  for (const auto& row : *group.topology->subtopologies) {
    Subtopology& out = all.emplace_back();
    out.id = static_cast<std::int32_t>(all.size());
    for (const Text& topic : row.source_topics) out.source_topics.push_back(topic.str());
    for (const Text& topic : row.repartition_sink_topics) out.repartition_sink_topics.push_back(topic.str());
    for (const auto& topic : row.repartition_source_topics) out.repartition_source_topics.push_back({topic.name.str()});
    for (const auto& topic : row.state_changelog_topics) out.changelog_topics.push_back({topic.name.str()});
  }
  return all;
}

// Whether the group has no other members than those that are known to be gone, which it removes.
runtime::Task<bool> remove_departed(client::Cluster& cluster, std::int32_t coordinator, const DescribedGroup& group,
                                    std::string member_id) {
  constexpr std::int32_t kClosedStaticEpoch = -2;
  bool is_empty = true;
  for (const auto& member : group.members) {
    if (member.member_id.get() != member_id && member.member_epoch != kClosedStaticEpoch) {
      is_empty = false;
      continue;
    }
    protocol::StreamsGroupHeartbeatRequest leave{
        .group_id = group.group_id, .member_id = member.member_id, .member_epoch = -1};
    leave.instance_id = member.instance_id;
    (void)co_await cluster.send(coordinator, std::move(leave));
  }
  co_return is_empty;
}

// No broker updates a group's topology. But an empty group changes its protocol for whoever joins, and keeps its
// offsets. This first step of a classic join leaves it empty, so the next heartbeat makes it a new streams group.
runtime::Task<Result<bool>> convert_to_classic(client::Cluster& cluster, std::int32_t coordinator,
                                               const Instance& instance) {
  constexpr std::int16_t kFirstTwoStepVersion = 4;
  protocol::JoinGroupRequest request;
  request.group_id = Text(instance.plan->application_id);
  request.session_timeout_ms = static_cast<std::int32_t>(instance.config.consumer.own.session_timeout_ms);
  request.rebalance_timeout_ms = request.session_timeout_ms;
  request.protocol_type = "consumer";
  request.protocols.emplace_back().name = "dohle-streams-upgrade";
  const auto reply = co_await cluster.send(coordinator, std::move(request), {.min_version = kFirstTwoStepVersion});
  if (!reply) co_return to_error(reply.error());
  const protocol::ErrorCode code = protocol::error_code_from(reply->body.error_code);
  if (code == protocol::ErrorCode::kMemberIdRequired) co_return true;
  if (code == protocol::ErrorCode::kInconsistentGroupProtocol) co_return false;
  co_return Error{static_cast<ErrorCode>(code), fmt::format("Cannot replace the topology of group {}: {}",
                                                            instance.plan->application_id, protocol::message(code))};
}

}  // namespace

runtime::Task<Result<>> check_upgrade(client::Admin& admin, Instance& instance, const TopologyPlan& plan) {
  if (instance.is_upgrade_checked) co_return Result<>();
  const Result<> checked = co_await check_against(admin, instance, plan, {});
  if (checked) instance.is_upgrade_checked = true;
  co_return checked;
}

runtime::Task<Result<bool>> drop_group_topology(client::Admin& admin, Instance& instance, std::string member_id) {
  client::Cluster& cluster = admin.cluster();
  const std::string& group_id = instance.plan->application_id;
  const auto coordinator = co_await cluster.coordinator(client::CoordinatorType::kGroup, group_id);
  if (!coordinator) co_return to_error(coordinator.error());
  protocol::StreamsGroupDescribeRequest request;
  request.group_ids.emplace_back(group_id);
  const auto reply = co_await cluster.send(*coordinator, std::move(request));
  if (!reply) co_return to_error(reply.error());
  if (reply->body.groups.empty()) co_return false;
  const DescribedGroup& group = reply->body.groups.front();
  if (group.error_code != 0) co_return to_error(client::failure(group.error_code).error());
  if (!co_await remove_departed(cluster, *coordinator, group, std::move(member_id))) co_return false;
  const Result<> checked = co_await check_against(admin, instance, *instance.plan, described_subtopologies(group));
  if (!checked) co_return checked.error();
  const Result<bool> converted = co_await convert_to_classic(cluster, *coordinator, instance);
  if (!converted || !*converted) co_return converted;
  log::info("streams", "Replacing the topology of group {}; its offsets are kept", group_id);
  for (const auto& [name, store] : instance.plan->graph.stores()) {
    if (store.has_changelog() || store.type != StoreType::kPersistent || instance.plan->graph.is_global_store(name))
      continue;
    log::warn("streams",
              "Store {} has no changelog, so it is kept only if its task has the same id and stores as before", name);
  }
  co_return true;
}

}  // namespace dohle::v1::streams::detail
