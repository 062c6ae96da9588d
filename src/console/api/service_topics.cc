#include "api/service_topics.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <base/json.h>
#include <base/property_lists.h>
#include <client/admin.h>
#include <re2/re2.h>

#include "api/json_fields.h"
#include "core/requests.h"
#include "records/partition_fetch.h"

namespace dohle::console {
namespace {

constexpr std::size_t kMaxSampledPartitions = 64;

// The start offsets of the first partitions, by their leaders.
runtime::Task<std::map<std::int32_t, std::map<TopicPartition, std::int64_t>>> starts_by_leader(client::Cluster& cluster,
                                                                                               std::string topic) {
  const auto leader_of = [&](std::int32_t index) {
    const client::PartitionInfo* info = cluster.metadata().partition(topic, index);
    return info == nullptr ? client::kNoNode : cluster.metadata().leader_of(*info);
  };
  std::map<std::int32_t, std::map<TopicPartition, std::int64_t>> starts;
  client::Admin admin(cluster);
  if (!co_await admin.refresh_metadata(std::vector{topic})) co_return starts;
  std::map<TopicPartition, std::int64_t> wanted;
  for (std::int32_t index = 0; std::cmp_less(index, kMaxSampledPartitions); ++index) {
    if (leader_of(index) != client::kNoNode) wanted[{topic, index}] = client::kEarliestTimestamp;
  }
  if (wanted.empty()) co_return starts;
  for (const auto answers = co_await admin.list_offsets(std::move(wanted)); const auto& [partition, start] : answers) {
    const std::int32_t leader = leader_of(partition.partition);
    if (start && leader != client::kNoNode) starts[leader][partition] = start->offset;
  }
  co_return starts;
}

struct Sample {
  bool has_record = false;
  bool has_service_record = false;
  bool is_complete = false;  // every sampled partition could be read
};

runtime::Task<Sample> sample_topic(client::Cluster& cluster, std::string topic) {
  constexpr std::int32_t kSampleBytes = 64 << 10;
  constexpr std::size_t kSampleRecords = 200;
  Sample sample;
  std::size_t partitions_read = 0;
  for (auto answers = co_await starts_by_leader(cluster, topic); auto& [leader, starts] : answers) {
    auto fetched = co_await fetch_partitions(cluster, leader, std::move(starts),
                                             {kSampleBytes, client::IsolationLevel::kReadUncommitted});
    if (!fetched) continue;
    for (auto& [partition, first] : *fetched) {
      client::ConsumerRecords records;
      if (!first || !first->records->take(kSampleRecords, records)) continue;
      ++partitions_read;
      for (const client::ConsumerRecord& record : records) {
        sample.has_record |= record.value.has_value();  // a tombstone does not show who wrote it
        sample.has_service_record |= is_service_record(record.key, record.value);
      }
    }
  }
  const client::TopicInfo* info = cluster.metadata().topic(topic);
  sample.is_complete = info != nullptr && partitions_read >= std::min(info->partitions.size(), kMaxSampledPartitions);
  co_return sample;
}

// Connect and the Schema Registry require exactly this policy. Where ACLs hide it, they also decide on the change.
runtime::Task<bool> may_be_compacted(client::Admin& admin, std::string topic) {
  using protocol::ErrorCode;
  protocol::DescribeConfigsRequest request;
  add_resource(request, ConfigScope::kTopic, topic, {"cleanup.policy"});
  const auto replies = co_await admin.describe_configs(std::move(request));
  if (!replies) co_return true;
  for (const auto& reply : *replies) {
    for (const auto& result : reply->results) {
      for (const ErrorCode code : {ErrorCode::kUnknownTopicOrPartition, ErrorCode::kInvalidTopicException,
                                   ErrorCode::kTopicAuthorizationFailed}) {
        if (result.error_code == protocol::number(code)) co_return false;
      }
      for (const auto& config : result.configs) {
        if (config.value && config.value->get().contains("delete")) co_return false;
      }
    }
  }
  co_return true;
}

// The workers of Connect and of MirrorMaker form a group.
runtime::Task<bool> may_have_connect(Monitor& monitor) {
  if (!monitor.config().connect.urls.empty()) co_return true;
  const auto snapshot = co_await monitor.snapshot();
  if (!snapshot || !(*snapshot)->is_complete("groups")) co_return true;
  co_return std::ranges::any_of((*snapshot)->groups,
                                [](const auto& entry) { return entry.second.protocol_type == "connect"; });
}

}  // namespace

bool has_service_topic_name(std::string_view topic, const ClusterConfig& cluster) {
  static const re2::RE2 kNames(
      R"(^(__|_schemas)|(^|[-_.])connect([-_.].*)?[-_.](configs?|offsets?|status(es)?)$|(^mm2-.*|\.checkpoints)\.internal$)");
  // The client's settings include those of the console.
  const bool is_own_log = !topic.empty() && topic == setting_text(cluster.client, "audit.log.topic");
  return is_own_log || re2::RE2::PartialMatch({topic.data(), topic.size()}, kNames);
}

bool is_service_record(const std::optional<Bytes>& key, const std::optional<Bytes>& value) {
  if (!key) return false;
  const std::string_view name = as_text(*key);
  const auto in_value = [&value](std::string_view member) -> Json {
    const Json json = value ? parse_json(as_text(*value)).value_or(Json()) : Json();
    return json.member(member);
  };
  // An audit event has the key service/instance/run/number.
  if (std::ranges::count(name, '/') >= 3 && in_value("sequence").is_integer() && in_value("run").is_string() &&
      name.starts_with(in_value("service").as_string() + '/')) {
    return true;
  }
  if (name == "session-key") return !in_value("algorithm").is_null();
  if (name.starts_with("connector-")) return in_value("properties").find("connector.class") != nullptr;
  if (name.starts_with("task-")) return in_value("properties").find("task.class") != nullptr;
  if (name.starts_with("status-topic-")) return in_value("topic").find("connector") != nullptr;
  if (name.starts_with("status-")) return !in_value("worker_id").is_null();
  // These can be all that compaction leaves of a deleted connector.
  if (name.starts_with("commit-")) return in_value("tasks").is_integer();
  if (name.starts_with("target-state-")) return in_value("state").is_string();
  if (name.starts_with("restart-connector-")) return !in_value("include-tasks").is_null();
  if (name.starts_with("tasks-fencing-")) return in_value("task-count").is_integer();
  const Json json = parse_json(name).value_or(Json());
  // A source connector's offset has the key [connector, partition].
  const bool is_offset =
      json.items().size() == 2 && json.items().front().is_string() && json.items().back().is_object();
  return is_offset || (json.find("keytype") != nullptr && json.find("magic") != nullptr);
}

runtime::Task<TopicOwner> find_topic_owner(Monitor& monitor, std::string topic) {
  using enum TopicOwner;
  if (has_service_topic_name(topic, monitor.config())) co_return kService;
  if (topic.size() > INT16_MAX) co_return kApplication;
  const Sample sample = co_await sample_topic(monitor.cluster(), topic);
  if (sample.has_service_record) co_return kService;
  if (sample.has_record || !co_await may_be_compacted(monitor.admin(), topic)) co_return kApplication;
  co_return sample.is_complete && !co_await may_have_connect(monitor) ? kApplication : kUnknown;
}

}  // namespace dohle::console
