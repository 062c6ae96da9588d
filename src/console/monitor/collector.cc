#include "monitor/collector.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <client/admin.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>
#include <protocol/messages/metadata_request.h>

#include "core/requests.h"

namespace dohle::console {

using client::Answer;
using client::Cluster;
using protocol::ErrorCode;
using runtime::Task;
using runtime::Unit;

namespace {

// Fenced brokers, and what the principal may do with the cluster.
Task<void> describe_cluster(Cluster& cluster, Snapshot& snapshot) {
  constexpr std::int16_t kFirstWithFenced = 2;
  protocol::DescribeClusterRequest request{.include_cluster_authorized_operations = true,
                                           .include_fenced_brokers = true};
  auto reply =
      co_await cluster.send_any(request, {.timeout_ms = collect_timeout_ms(cluster), .min_version = kFirstWithFenced});
  if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) {
    request.include_fenced_brokers = false;
    reply = co_await cluster.send_any(request, {.timeout_ms = collect_timeout_ms(cluster)});
  }
  if (!reply || reply->body.error_code != 0) co_return;
  snapshot.cluster_operations = reply->body.cluster_authorized_operations;
  for (const auto& broker : reply->body.brokers) {
    const auto rack = broker.rack ? std::optional(broker.rack->str()) : std::nullopt;
    snapshot.brokers.try_emplace(broker.broker_id, BrokerState{broker.host.str(), broker.port, rack});
  }
}

void copy_topics(const client::ClusterMetadata& metadata, Snapshot& snapshot) {
  for (const auto& [name, info] : metadata.topics) {
    if (info.partitions.empty()) continue;
    TopicState& topic = snapshot.topics.emplace_hint(snapshot.topics.end(), name, TopicState{})->second;
    topic.id = info.id;
    topic.is_internal = info.internal;
    topic.partitions.reserve(info.partitions.size());
    for (const client::PartitionInfo& partition : info.partitions) {
      topic.partitions.push_back({metadata.leader_of(partition), partition.replicas, partition.isr,
                                  std::vector<std::int64_t>(partition.replicas.size(), kUnknown)});
      for (const std::int32_t broker : partition.replicas) snapshot.brokers.try_emplace(broker);
    }
  }
}

// Any replica may report a problem with reads or deletions; the rest counts only from the leader.
void copy_tiering(std::int32_t broker, const placement::TieringReport& report, Snapshot& snapshot) {
  for (const auto& [id, reported] : report) {
    const PartitionState* partition = snapshot.partition(id);
    if (partition == nullptr) continue;
    placement::TieringStatus& status = snapshot.topics.at(id.topic).remote[id.partition];
    std::string read_problem = reported.read_problem.empty() ? status.read_problem : reported.read_problem;
    std::string delete_problem = reported.delete_problem.empty() ? status.delete_problem : reported.delete_problem;
    if (partition->leader == broker) status = reported;
    status.read_problem = std::move(read_problem);
    status.delete_problem = std::move(delete_problem);
  }
}

Task<void> collect_log_dirs(Cluster& cluster, std::int32_t broker, Snapshot& snapshot) {
  if (snapshot.denies(AclOperation::kDescribe))
    co_return snapshot.add_denial("log_dirs", ErrorCode::kClusterAuthorizationFailed);
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  placement::add_tiering_report(request.unknown_tags);
  auto reply = co_await cluster.send(broker, std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (reply && reply->body.error_code != 0) reply = client::failure(reply->body.error_code);
  if (!reply) co_return snapshot.add_gap("log_dirs", broker, reply.error());
  if (const auto report = placement::read_tiering_report(reply->body.unknown_tags))
    copy_tiering(broker, *report, snapshot);
  for (const auto& result : reply->body.results) {
    LogDirState directory{result.log_dir.str(), result.error_code != 0, result.total_bytes, result.usable_bytes};
    for (const auto& topic : result.topics) {
      if (!topic.partitions.empty() && !snapshot.topics.contains(topic.name.get()) &&
          topic.name.get() != "__cluster_metadata") {
        snapshot.unlisted_topics.insert(topic.name.str());
      }
      for (const auto& log : topic.partitions) {
        ++directory.replicas;
        directory.log_bytes = saturating_sum(directory.log_bytes, std::max<std::int64_t>(log.partition_size, 0));
        PartitionState* partition = snapshot.partition(topic.name, log.partition_index);
        if (partition == nullptr || log.is_future_key) continue;
        const auto at = std::ranges::find(partition->replicas, broker) - partition->replicas.begin();
        if (at < std::ssize(partition->replicas)) partition->replica_bytes.begin()[at] = log.partition_size;
      }
    }
    snapshot.brokers[broker].log_dirs.push_back(std::move(directory));
  }
}

struct OffsetQuery {
  std::int64_t timestamp;
  client::IsolationLevel isolation;
  std::int64_t PartitionState::* result;
};

// False if the broker did not respond.
Task<bool> collect_offsets(Cluster& cluster, std::int32_t broker, OffsetQuery query, Snapshot& snapshot) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = static_cast<std::int8_t>(query.isolation);
  request.timeout_ms = collect_timeout_ms(cluster);
  for (const auto& [name, topic] : snapshot.topics) {
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      if (topic.partitions.begin()[index].leader != broker) continue;
      auto& wanted = client::topic_entry(request.topics, name).partitions;
      wanted.push_back({.partition_index = index, .timestamp = query.timestamp});
    }
  }
  if (request.topics.empty()) co_return true;
  const auto reply = co_await cluster.send(broker, std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (!reply) {
    snapshot.add_gap("offsets", broker, reply.error());
    co_return false;
  }
  for (const auto& topic : reply->body.topics) {
    for (const auto& found : topic.partitions) {
      PartitionState* partition = snapshot.partition(topic.name, found.partition_index);
      if (partition != nullptr && found.error_code == 0 && found.offset >= 0) partition->*query.result = found.offset;
      if (found.error_code != 0) snapshot.add_gap("offsets", broker, client::failure(found.error_code).error());
    }
  }
  co_return true;
}

QuorumState quorum_of(const auto& partition) {
  QuorumState quorum{partition.leader_id, partition.leader_epoch, partition.high_watermark};
  const auto leader = std::ranges::find_if(partition.current_voters,
                                           [&](const auto& voter) { return voter.replica_id == quorum.leader; });
  if (leader == partition.current_voters.end()) return quorum;
  const auto behind = [](std::int64_t leaders, std::int64_t own) {
    return own < 0 ? kUnknown : std::max(leaders, own) - own;
  };
  for (const auto* members : {&partition.current_voters, &partition.observers}) {
    for (const auto& member : *members) {
      quorum.members.push_back({member.replica_id, members == &partition.current_voters,
                                behind(leader->log_end_offset, member.log_end_offset),
                                behind(leader->last_fetch_timestamp, member.last_fetch_timestamp)});
    }
  }
  return quorum;
}

constexpr const char* kDeadLetterSetting = "errors.deadletterqueue.group.enable";

Retention retention_of(const auto& configs) {
  Retention retention;
  for (const auto& config : configs) {
    const std::string value = config.value ? config.value->str() : "";
    if (config.name.get() == "cleanup.policy") retention.cleanup_policy = value;
    if (config.name.get() == "min.insync.replicas") retention.min_isr = parse_number<std::int64_t>(value).value_or(1);
    if (config.name.get() == "remote.storage.enable") retention.is_tiered = ascii_lower(value) == "true";
    if (config.name.get() == kDeadLetterSetting) retention.takes_dead_letters = ascii_lower(value) == "true";
    if (config.name.get() == "retention.ms") retention.ms = parse_number<std::int64_t>(value).value_or(-1);
    if (config.name.get() == "retention.bytes") retention.bytes = parse_number<std::int64_t>(value).value_or(-1);
  }
  return retention;
}

}  // namespace

Task<void> collect_reassignments(Cluster& cluster, Snapshot& snapshot) {
  const auto looks_under_replicated = [](const auto& entry) {
    return std::ranges::any_of(entry.second.partitions, &PartitionState::is_under_replicated);
  };
  // Without a controller the request would only time out.
  if (!snapshot.quorum || snapshot.quorum->leader < 0 ||
      std::ranges::none_of(snapshot.topics, looks_under_replicated)) {
    co_return;
  }
  protocol::ListPartitionReassignmentsRequest request{.timeout_ms = collect_timeout_ms(cluster),
                                                      .topics = std::nullopt};
  const auto reply = co_await cluster.send_any(std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (!reply) co_return;
  for (const auto& topic : reply->body.topics) {
    for (const auto& moving : topic.partitions) {
      PartitionState* partition = snapshot.partition(topic.name, moving.partition_index);
      if (partition != nullptr && partition->replicas == moving.replicas) partition->adding = moving.adding_replicas;
    }
  }
}

Task<void> collect_retention(Cluster& cluster, const Snapshot* previous, Snapshot& snapshot) {
  constexpr std::size_t kMaxTopics = 2'000;
  std::vector<std::pair<std::int64_t, std::string_view>> by_age;
  for (auto& [name, topic] : snapshot.topics) {
    if (!includes(topic.operations, AclOperation::kDescribeConfigs)) continue;
    const TopicState* before = previous == nullptr ? nullptr : find_or_null(previous->topics, name);
    if (before != nullptr && before->id == topic.id) {
      topic.retention = before->retention;
      topic.retention_read_ms = before->retention_read_ms;
    }
    // Whether these topics reject writes depends on their settings, so they come first.
    const bool is_urgent = !std::ranges::all_of(topic.partitions, &PartitionState::has_full_isr);
    by_age.emplace_back(topic.retention_read_ms - (is_urgent ? snapshot.time_ms : 0), name);
  }
  std::ranges::sort(by_age);
  by_age.resize(std::min(by_age.size(), kMaxTopics));
  protocol::DescribeConfigsRequest request;
  for (const auto& [read_ms, name] : by_age) {
    add_resource(request, ConfigScope::kTopic, name,
                 {"cleanup.policy", "retention.ms", "retention.bytes", "min.insync.replicas", "remote.storage.enable",
                  kDeadLetterSetting});
  }
  if (request.resources.empty()) co_return;
  const auto reply = co_await cluster.send_any(std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (!reply) co_return;
  for (const auto& result : reply->body.results) {
    const auto topic = snapshot.topics.find(result.resource_name.get());
    if (topic == snapshot.topics.end()) continue;
    topic->second.retention = result.error_code == 0 ? std::optional(retention_of(result.configs)) : std::nullopt;
    topic->second.retention_read_ms = snapshot.time_ms;
  }
}

void note_hidden_parts(const Snapshot* previous, Snapshot& snapshot) {
  const bool is_restricted = snapshot.denies(AclOperation::kDescribe);
  // A topic that was just created or deleted is unlisted only once.
  const auto stays_unlisted = [previous](const std::string& name) {
    return previous == nullptr || previous->unlisted_topics.contains(name);
  };
  if (is_restricted || std::ranges::any_of(snapshot.unlisted_topics, stays_unlisted)) {
    snapshot.add_denial("topics", ErrorCode::kTopicAuthorizationFailed);
  }
  if (is_restricted) snapshot.add_denial("groups", ErrorCode::kGroupAuthorizationFailed);
}

Task<Answer<>> refresh_with_retry(Cluster& cluster, std::optional<std::vector<std::string>> topics) {
  // The first attempt may go to a broker that has just failed.
  auto refreshed = co_await cluster.refresh_metadata(topics);
  if (!refreshed && refreshed.error().is_retriable()) refreshed = co_await cluster.refresh_metadata(topics);
  co_return refreshed;
}

Task<Answer<>> collect_metadata(Cluster& cluster, Snapshot& snapshot) {
  DOHLE_CO_TRY(co_await refresh_with_retry(cluster, std::nullopt));
  const client::ClusterMetadata& metadata = cluster.metadata();
  snapshot.cluster_id = metadata.cluster_id;
  for (const auto& [id, node] : metadata.nodes) {
    snapshot.brokers[id] = {node.endpoint.host, node.endpoint.port, node.rack, true};
  }
  copy_topics(metadata, snapshot);
  co_await describe_cluster(cluster, snapshot);
  co_return Answer<>{};
}

Task<void> collect_topic_operations(Cluster& cluster, Snapshot& snapshot) {
  protocol::MetadataRequest request{.topics = std::nullopt, .include_topic_authorized_operations = true};
  const auto reply = co_await cluster.send_any(std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (!reply) co_return;
  for (const auto& described : reply->body.topics) {
    const auto topic = described.name ? snapshot.topics.find(described.name->get()) : snapshot.topics.end();
    if (topic != snapshot.topics.end() && described.topic_authorized_operations >= 0)
      topic->second.operations = described.topic_authorized_operations;
  }
}

Task<Unit> collect_quorum(Cluster& cluster, Snapshot& snapshot) {
  if (snapshot.denies(AclOperation::kDescribe)) {
    snapshot.add_denial("quorum", ErrorCode::kClusterAuthorizationFailed);
    co_return Unit{};
  }
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = "__cluster_metadata", .partitions = {{.partition_index = 0}}});
  protocol::add_health_reports(request.unknown_tags);
  auto reply = co_await cluster.send_any(std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
  if (reply && reply->body.error_code != 0) reply = client::failure(reply->body.error_code);
  if (reply && (reply->body.topics.empty() || reply->body.topics.front().partitions.empty())) {
    reply = client::failure(ErrorCode::kUnknownServerError);
  }
  if (reply && reply->body.topics.front().partitions.front().error_code != 0) {
    reply = client::failure(reply->body.topics.front().partitions.front().error_code);
  }
  if (reply) {
    snapshot.quorum = quorum_of(reply->body.topics.front().partitions.front());
    auto health = protocol::read_health_reports(reply->body.unknown_tags);
    if (health) snapshot.quorum->health = std::move(*health);
    if (!health) snapshot.add_gap("quorum", -1, health.error().message);
    for (const protocol::HealthReport& report : snapshot.quorum->health) {
      const auto broker = snapshot.brokers.find(report.node_id);
      if (report.age_ms <= kMaxHealthReportAgeMs || broker == snapshot.brokers.end() || !broker->second.is_alive)
        continue;
      snapshot.add_gap("health", report.node_id, "Its last report is too old.");
    }
  } else if (reply.error().code != ErrorCode::kUnsupportedVersion) {
    const bool is_denied = reply.error().code == ErrorCode::kClusterAuthorizationFailed;
    if (!is_denied) snapshot.quorum.emplace();
    snapshot.add_gap("quorum", -1, reply.error());
  }
  co_return Unit{};
}

Task<Unit> collect_logs(Cluster& cluster, std::int32_t broker, Snapshot& snapshot) {
  using client::IsolationLevel;
  // In this order, so that start <= stable <= end.
  for (const OffsetQuery query :
       {OffsetQuery{client::kEarliestTimestamp, IsolationLevel::kReadUncommitted, &PartitionState::start_offset},
        OffsetQuery{client::kLatestTimestamp, IsolationLevel::kReadCommitted, &PartitionState::stable_offset},
        OffsetQuery{client::kLatestTimestamp, IsolationLevel::kReadUncommitted, &PartitionState::end_offset}}) {
    if (!co_await collect_offsets(cluster, broker, query, snapshot)) co_return Unit{};
  }
  co_await collect_log_dirs(cluster, broker, snapshot);
  co_return Unit{};
}

Task<void> collect_hanging_transactions(Cluster& cluster, const Snapshot& previous, std::int64_t timeout_ms,
                                        Snapshot& snapshot) {
  std::map<std::int32_t, protocol::DescribeProducersRequest> requests;
  for (const auto& [name, topic] : snapshot.topics) {
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      const PartitionState& partition = topic.partitions.begin()[index];
      if (partition.stable_offset < 0 || partition.stable_offset >= partition.end_offset) continue;
      const PartitionState* before = previous.partition(name, index);
      if (before == nullptr || before->stable_offset != partition.stable_offset) continue;
      if (!includes(topic.operations, AclOperation::kRead)) {
        snapshot.add_denial("transactions", ErrorCode::kTopicAuthorizationFailed);
        continue;
      }
      client::topic_entry(requests[partition.leader].topics, name).partition_indexes.push_back(index);
    }
  }
  for (auto& [broker, request] : requests) {
    const auto reply = co_await cluster.send(broker, std::move(request), {.timeout_ms = collect_timeout_ms(cluster)});
    if (!reply) {
      snapshot.add_gap("transactions", broker, reply.error());
      continue;
    }
    for (const auto& topic : reply->body.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0)
          snapshot.add_gap("transactions", broker, client::failure(partition.error_code).error());
        const bool is_hanging = std::ranges::any_of(partition.active_producers, [&](const auto& producer) {
          return producer.current_txn_start_offset >= 0 && producer.last_timestamp < snapshot.time_ms - timeout_ms;
        });
        if (is_hanging) snapshot.hanging_transactions.push_back({topic.name.str(), partition.partition_index});
      }
    }
  }
}

}  // namespace dohle::console
