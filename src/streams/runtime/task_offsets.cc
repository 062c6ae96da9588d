#include "runtime/task_offsets.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>
#include <protocol/admin_requests.h>

#include "core/time_math.h"
#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

runtime::Task<Result<std::int64_t>> reset_offset(client::Admin& admin, const Instance& instance,
                                                 const TopologyPlan& plan, Partition partition, OffsetRange range) {
  const client::ConsumerConfig& consumer = instance.config.consumer.own;
  const client::OffsetReset policy = reset_policy(instance, plan, partition.topic);
  if (policy == client::OffsetReset::kEarliest) co_return range.start;
  if (policy == client::OffsetReset::kNone) {
    co_return Error{ErrorCode::kOffsetOutOfRange,
                    fmt::format("Topic {}, partition {} has no valid committed offset, and auto.offset.reset is none",
                                partition.topic, partition.partition),
                    true};
  }
  const std::int64_t now_ms = admin.cluster().shard().clock().wall_ms();
  PartitionOffsets times;
  // With read_committed the end is the last stable offset, so that the records of open transactions are not skipped.
  times[partition] = client::kLatestTimestamp;
  STREAMS_CO_ASSIGN(const auto end, (co_await admin.list_offsets(times, consumer.isolation_level)).at(partition));
  if (policy == client::OffsetReset::kLatest) co_return end.offset;
  times[partition] = now_ms - std::min(consumer.auto_offset_reset_duration_ms, now_ms);
  STREAMS_CO_ASSIGN(const auto listed, (co_await admin.list_offsets(times, consumer.isolation_level)).at(partition));
  co_return listed.offset < 0 ? end.offset : listed.offset;
}

// The brokers delete a topic's committed offsets with it, but a later commit by name brings them back.
bool is_recreated(const client::CommittedOffset& committed, dohle::Uuid id, const client::TopicInfo* first) {
  if (committed.offset < 0) return first != nullptr && id != first->id;
  const dohle::Uuid committed_id = CommitMetadata::decode(committed.metadata).topic_id;
  return !committed_id.is_zero() && committed_id != id;
}

runtime::Task<Result<>> look_up_inputs(client::Admin& admin, const Instance& instance, TaskId id,
                                       const TopicInfos& first_inputs, TaskOffsets& out) {
  const Subtopology& subtopology = out.plan->subtopologies[id.subtopology];
  std::map<std::string_view, const client::TopicInfo*> first_by_name;
  for (const client::TopicInfo& topic : first_inputs) first_by_name[topic.name] = &topic;
  std::vector<Partition> partitions;
  for (std::string& topic : input_topics_of(subtopology)) {
    if (admin.cluster().metadata().partition(topic, id.partition))
      partitions.push_back({std::move(topic), id.partition});
  }
  if (partitions.empty()) co_return Error{ErrorCode::kUnknownTopicOrPartition, "No input has the task's partition"};
  STREAMS_CO_ASSIGN(const auto committed,
                    co_await group_offsets(admin, instance.plan->application_id, partitions, true));
  STREAMS_CO_ASSIGN(const auto ranges, co_await offset_ranges(admin, partitions));
  for (const auto& [partition, offset] : committed) {
    const OffsetRange range = ranges.at(partition);
    if (offset.offset >= 0) {
      out.committed[{partition.topic, partition.partition}] = {offset.offset, offset.leader_epoch, offset.metadata};
    }
    out.inputs[partition] = offset.offset;
    const client::TopicInfo* first = find_or(first_by_name, partition.topic);
    if (is_recreated(offset, out.input_ids.at(partition.topic), first)) {
      log::warn("streams", "Topic {} has been re-created; reading partition {} from its beginning", partition.topic,
                partition.partition);
      out.inputs[partition] = range.start;
      out.has_reset = true;
      continue;
    }
    if (range.contains(offset.offset)) continue;
    // Whatever the policy, no record may be skipped that a repartition wrote, or that is newer than the application.
    const bool is_added =
        offset.offset < 0 && (first == nullptr || partition.partition >= std::ssize(first->partitions));
    Result<std::int64_t> start = range.start;
    if (!is_added && std::ranges::count(subtopology.source_topics, partition.topic) > 0) {
      start = co_await reset_offset(admin, instance, *out.plan, partition, range);
    }
    if (!start) co_return start.error();
    if (offset.offset >= 0) {
      log::warn("streams", "The committed offset {} of topic {}, partition {} is out of range; continuing at {}",
                offset.offset, partition.topic, partition.partition, *start);
    }
    out.inputs[partition] = *start;
    out.has_reset = true;
  }
  co_return Result<>();
}

// Operator times are committed with the inputs, and belong to the stores. An upgrade can separate the two.
runtime::Task<Result<>> look_up_inherited_times(client::Admin& admin, TaskId id, TaskOffsets& out) {
  std::set<std::uint32_t> missing;
  for (const auto& [topic, topic_id] : out.changelog_ids) missing.insert(changelog_id(topic, topic_id));
  for (const auto& [partition, offset] : out.committed) {
    const TopologySummary summary = CommitMetadata::decode(offset.metadata).summary;
    if (summary.topology == 0) co_return Result<>();  // a commit by Java or a tool is newer than any that has times
    for (const StoreSummary& store : summary.stores) missing.erase(store.id);
  }
  if (missing.empty()) co_return Result<>();
  STREAMS_CO_ASSIGN(const auto committed, co_await group_offsets(admin, out.plan->application_id, std::nullopt));
  for (const auto& [partition, offset] : committed) {
    if (partition.partition != id.partition) continue;
    const CommitMetadata metadata = CommitMetadata::decode(offset.metadata);
    if (std::ranges::none_of(metadata.summary.stores, [&](const auto& store) { return missing.contains(store.id); })) {
      continue;
    }
    merge_latest(out.inherited_times_ms, metadata.operator_times_ms);
  }
  co_return Result<>();
}

// These settings, by topic. What the brokers do not return is left out.
runtime::Task<std::map<std::string, Settings>> describe_topics(client::Admin& admin, std::vector<std::string> topics,
                                                               std::vector<std::string> names) {
  std::map<std::string, Settings> configs;
  if (topics.empty()) co_return configs;
  protocol::DescribeConfigsRequest request;
  const std::vector<Text> keys(names.begin(), names.end());
  for (const std::string& topic : topics) protocol::add_resource(request, protocol::ConfigScope::kTopic, topic, keys);
  const auto replies = co_await admin.describe_configs(std::move(request));
  if (!replies) co_return configs;
  for (const auto& reply : *replies) {
    for (const auto& topic : reply->results) {
      for (const auto& config : topic.configs) {
        if (config.value) configs[topic.resource_name.str()][config.name.str()] = config.value->str();
      }
    }
  }
  co_return configs;
}

}  // namespace

client::OffsetReset reset_policy(const Instance& instance, const TopologyPlan& plan, const std::string& source_topic) {
  if (!plan.offset_resets.contains(source_topic)) return instance.config.consumer.own.auto_offset_reset;
  const AutoOffsetReset own = plan.offset_resets.at(source_topic);
  if (own == AutoOffsetReset::kEarliest) return client::OffsetReset::kEarliest;
  return own == AutoOffsetReset::kLatest ? client::OffsetReset::kLatest : client::OffsetReset::kNone;
}

std::string fingerprint_of(const StoreDefinition& store) {
  if (store.type != StoreType::kPersistent) return {};
  return fmt::format("{} {} {} {} {} {};", store.name, static_cast<int>(store.kind), store.retention_ms,
                     store.retain_duplicates, store.time_index, store.logging);
}

runtime::Task<Result<TopicInfos>> existing_topics(client::Cluster& cluster,
                                                  std::optional<std::vector<std::string>> names) {
  TopicInfos topics;
  if (names && names->empty()) co_return topics;
  const std::set<std::string> wanted = names ? std::set(names->begin(), names->end()) : std::set<std::string>();
  if (names) names->assign(wanted.begin(), wanted.end());
  STREAMS_CO_TRY(co_await cluster.refresh_metadata(names));
  for (const auto& [name, topic] : cluster.metadata().topics) {
    if ((names && !wanted.contains(name)) || topic.error == protocol::ErrorCode::kUnknownTopicOrPartition) continue;
    if (topic.error != protocol::ErrorCode::kNone) {
      co_return Error{static_cast<ErrorCode>(topic.error),
                      fmt::format("Topic {}: {}", name, protocol::message(topic.error))};
    }
    topics.push_back(topic);
  }
  co_return topics;
}

runtime::Task<Result<>> require_topics(client::Cluster& cluster, std::vector<std::string> topics) {
  if (topics.empty()) co_return Result<>();
  STREAMS_CO_TRY(co_await cluster.refresh_metadata(topics));
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = cluster.metadata().topic(name);
    const protocol::ErrorCode code = topic == nullptr ? protocol::ErrorCode::kUnknownTopicOrPartition : topic->error;
    if (code == protocol::ErrorCode::kNone) continue;
    if (code == protocol::ErrorCode::kUnknownTopicOrPartition) {
      co_return Error{ErrorCode::kUnknownTopicOrPartition, fmt::format("Topic {} does not exist", name)};
    }
    co_return Error{static_cast<ErrorCode>(code), fmt::format("Topic {}: {}", name, protocol::message(code))};
  }
  co_return Result<>();
}

runtime::Task<Result<OffsetRanges>> offset_ranges(client::Admin& admin, std::vector<Partition> partitions,
                                                  client::IsolationLevel isolation) {
  OffsetRanges ranges;
  for (const std::int64_t time : {client::kEarliestTimestamp, client::kLatestTimestamp}) {
    PartitionOffsets times;
    for (const Partition& partition : partitions) times[partition] = time;
    const auto offsets = co_await admin.list_offsets(std::move(times), isolation);
    for (const auto& [partition, listed] : offsets) {
      if (!listed) co_return to_error(listed.error());
      (time == client::kEarliestTimestamp ? ranges[partition].start : ranges[partition].end) = listed->offset;
    }
  }
  co_return ranges;
}

runtime::Task<std::map<std::string, std::int64_t>> topic_settings(client::Admin& admin, std::vector<std::string> topics,
                                                                  std::string name) {
  std::map<std::string, std::int64_t> values;
  for (const auto answers = co_await describe_topics(admin, std::move(topics), std::vector(1, name));
       const auto& [topic, config] : answers) {
    if (const auto value = setting_integer(find_or(config, name))) values[topic] = *value;
  }
  co_return values;
}

runtime::Task<std::map<std::string, std::int64_t>> tombstone_retention(client::Admin& admin,
                                                                       std::vector<std::string> topics) {
  constexpr std::int64_t kDefaultMs = 86'400'000;
  const std::vector<std::string> names = {"cleanup.policy", "delete.retention.ms"};
  std::map<std::string, std::int64_t> retention_ms;
  for (const std::string& topic : topics) retention_ms[topic] = kDefaultMs;
  for (const auto answers = co_await describe_topics(admin, std::move(topics), names);
       const auto& [topic, config] : answers) {
    const bool is_compacted = find_or(config, names[0], "compact").contains("compact");
    retention_ms[topic] = is_compacted ? setting_integer(find_or(config, names[1])).value_or(kDefaultMs) : kEndOfTimeMs;
  }
  co_return retention_ms;
}

runtime::Task<Result<client::Offsets>> group_offsets(client::Admin& admin, const std::string& group,
                                                     std::optional<std::vector<Partition>> partitions,
                                                     bool require_stable) {
  STREAMS_CO_ASSIGN(const auto listed, co_await admin.list_group_offsets(group, partitions, require_stable));
  client::Offsets offsets;
  for (const Partition& partition : partitions ? *partitions : map_keys(listed)) {
    const auto* offset = find_or_null(listed, partition);
    if (offset == nullptr) co_return Error{ErrorCode::kUnknownTopicOrPartition, "A committed offset is missing"};
    STREAMS_CO_ASSIGN(offsets[partition], *offset);
  }
  co_return offsets;
}

runtime::Task<Result<TaskOffsets>> look_up_offsets(client::Admin& admin, const Instance& instance,
                                                   std::shared_ptr<const TopologyPlan> plan, TaskId id, bool is_active,
                                                   const TopicInfos& first_inputs) {
  const Subtopology& subtopology = plan->subtopologies[id.subtopology];
  std::vector<std::string> topics = input_topics_of(subtopology);
  std::vector<Partition> changelogs;
  for (const InternalTopic& topic : subtopology.changelog_topics) {
    topics.push_back(topic.name);
    changelogs.push_back({topic.name, id.partition});
  }
  STREAMS_CO_TRY(co_await require_topics(admin.cluster(), topics));
  TaskOffsets offsets;
  offsets.plan = plan;
  for (const std::string& name : subtopology.stores) {
    offsets.fingerprint += fingerprint_of(instance.plan->graph.stores().at(name));
  }
  for (const std::string& name : input_topics_of(subtopology)) {
    const client::TopicInfo& topic = *admin.cluster().metadata().topic(name);
    offsets.input_ids[name] = topic.id;
    offsets.task_count = std::max(offsets.task_count, static_cast<std::int32_t>(topic.partitions.size()));
  }
  // A changelog that has been re-created has another id.
  for (const Partition& changelog : changelogs) {
    const dohle::Uuid topic_id = admin.cluster().metadata().topic(changelog.topic)->id;
    offsets.changelog_ids[changelog.topic] = topic_id;
    offsets.fingerprint += topic_id.to_string();
  }
  offsets.tombstone_retention_ms = co_await tombstone_retention(admin, to_vector(changelogs, &Partition::topic));
  // The committed offsets come first: the changelogs must be restored at least as far as the commit that they are of.
  if (is_active) {
    STREAMS_CO_TRY(co_await look_up_inputs(admin, instance, id, first_inputs, offsets));
    STREAMS_CO_TRY(co_await look_up_inherited_times(admin, id, offsets));
  }
  offsets.wall_ms = admin.cluster().shard().clock().wall_ms();
  STREAMS_CO_ASSIGN(offsets.changelogs, co_await offset_ranges(admin, changelogs));
  for (auto& [partition, range] : offsets.changelogs) {
    if (std::ranges::count(subtopology.source_topics, partition.topic) == 0) continue;
    std::int64_t limit = find_or(offsets.inputs, partition, -1);
    if (!is_active) {
      STREAMS_CO_ASSIGN(const auto committed,
                        co_await group_offsets(admin, plan->application_id, std::vector(1, partition)));
      limit = committed.at(partition).offset;
    }
    range.end = std::max(range.start, limit);
  }
  co_return offsets;
}

}  // namespace dohle::v1::streams::detail
