#include "runtime/topology_upgrade.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/log.h>
#include <client/consumer.h>
#include <client/partitioner.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/streams_group_describe_request.h>
#include <protocol/messages/streams_group_heartbeat_request.h>

#include "core/upgrade_check.h"
#include "runtime/client_types.h"
#include "runtime/task_offsets.h"
#include "runtime/upstream_tasks.h"
#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

using DescribedGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;

// Of these topics, or of all. Those that do not exist are left out.
runtime::Task<Result<TopicIds>> topic_ids(client::Cluster& cluster, std::optional<std::vector<std::string>> names) {
  STREAMS_CO_ASSIGN(const auto topics, co_await existing_topics(cluster, std::move(names)));
  TopicIds ids;
  for (const client::TopicInfo& topic : topics) ids[topic.name] = topic.id;
  co_return ids;
}

// Of all its partitions; empty if it does not exist.
runtime::Task<Result<OffsetRanges>> ranges_of(client::Admin& admin, std::string topic) {
  STREAMS_CO_ASSIGN(const auto described, co_await existing_topics(admin.cluster(), std::vector(1, topic)));
  std::vector<Partition> partitions;
  for (const client::TopicInfo& found : described) {
    for (const client::PartitionInfo& partition : found.partitions) partitions.push_back({topic, partition.index});
  }
  co_return co_await offset_ranges(admin, std::move(partitions));
}

using RecordTest = std::function<bool(const client::ConsumerRecord&)>;

// Reads the committed records of the ranges, and maybe later ones, until `test` returns true for one.
runtime::Task<Result<bool>> has_record(client::Admin& admin, OffsetRanges ranges, RecordTest test) {
  std::erase_if(ranges, [](const auto& entry) { return entry.second.start >= entry.second.end; });
  if (ranges.empty()) co_return false;
  const std::vector<Partition> partitions = map_keys(ranges);
  client::ConsumerConfig config;
  config.isolation_level = client::IsolationLevel::kReadCommitted;
  config.fetch_max_wait_ms = 100;
  config.allow_auto_create_topics = false;
  client::Consumer consumer(admin.cluster(), config);
  consumer.assign(partitions);
  for (const auto& [partition, range] : ranges) consumer.seek(partition, range.start);
  const auto is_read = [&](const auto& entry) {
    const client::Offsets positions = consumer.positions();
    return positions.contains(entry.first) && positions.at(entry.first).offset >= entry.second.end;
  };
  std::int64_t progress_ms = admin.cluster().now().ms();
  Result<bool> result = false;
  while (result && !*result && !std::ranges::all_of(ranges, is_read)) {
    const auto polled = co_await consumer.poll(100);
    result = polled ? Result<bool>(std::any_of(polled->begin(), polled->end(), test)) : to_error(polled.error());
    if (polled && polled->size() > 0) progress_ms = admin.cluster().now().ms();
    const std::int64_t stalled_ms = admin.cluster().now().ms() - progress_ms;
    if (admin.cluster().closed() || stalled_ms > admin.cluster().config().default_api_timeout_ms) {
      result =
          Error{ErrorCode::kRequestTimedOut, fmt::format("Cannot read topic {} to its end", partitions.front().topic)};
    }
  }
  co_await consumer.close();
  co_return result;
}

// An end offset alone does not show it, since transaction markers follow the last record.
runtime::Task<Result<bool>> has_unread_records(client::Admin& admin, OffsetRanges ranges,
                                               const client::Offsets& committed) {
  for (auto& [partition, range] : ranges) {
    if (committed.contains(partition)) range.start = std::max(range.start, committed.at(partition).offset);
  }
  return has_record(admin, std::move(ranges), [](const client::ConsumerRecord&) { return true; });
}

runtime::Task<Result<bool>> has_live_records(client::Admin& admin, OffsetRanges ranges) {
  std::set<std::pair<std::int32_t, std::string>> live;
  const RecordTest apply = [&live](const client::ConsumerRecord& record) {
    if (!record.key) return false;
    const std::pair key(record.partition, std::string(as_text(*record.key)));
    record.value ? void(live.insert(key)) : void(live.erase(key));
    return false;
  };
  const Result<bool> read = co_await has_record(admin, std::move(ranges), apply);
  co_return read ? Result<bool>(!live.empty()) : read;
}

// Samples the end of each partition. Another partitioner misplaces at least every second key.
runtime::Task<Result<bool>> has_misplaced_keys(client::Admin& admin, OffsetRanges ranges, std::size_t suffix_bytes) {
  constexpr std::int64_t kSampledOffsets = 10'000;
  const std::size_t count = ranges.size();
  for (auto& [partition, range] : ranges) range.start = std::max(range.start, range.end - kSampledOffsets);
  return has_record(admin, std::move(ranges), [count, suffix_bytes](const client::ConsumerRecord& record) {
    if (!record.key || record.key->size() < suffix_bytes) return false;
    return client::partition_for_key(record.key->first(record.key->size() - suffix_bytes), count) != record.partition;
  });
}

// The topics that lead to a sub-topology, have no offsets, and would deliver records that it may have processed before.
runtime::Task<Result<std::vector<std::string>>> repeated_inputs(client::Admin& admin, const Instance& instance,
                                                                const TopologyPlan& plan, std::int32_t reader,
                                                                const client::Offsets& committed) {
  std::vector<Upstream> levels = upstream_of(plan, reader);
  levels.push_back({reader});
  std::vector<std::string> repeated;
  for (const Upstream& level : levels) {
    const Subtopology& subtopology = plan.subtopologies[level.subtopology];
    for (const std::string& topic : input_topics_of(subtopology)) {
      const client::OffsetReset policy = reset_policy(instance, plan, topic);
      const bool skips = policy == client::OffsetReset::kLatest || policy == client::OffsetReset::kNone;
      if (skips && std::ranges::count(subtopology.source_topics, topic) > 0) continue;
      if (std::ranges::any_of(committed, [&](const auto& entry) { return entry.first.topic == topic; })) continue;
      STREAMS_CO_ASSIGN(const auto ranges, co_await ranges_of(admin, topic));
      STREAMS_CO_ASSIGN(const bool found, co_await has_unread_records(admin, ranges, committed));
      if (found) repeated.push_back(topic);
    }
  }
  co_return repeated;
}

// Also adds what it has found to the finding's message.
runtime::Task<Result<bool>> applies(client::Admin& admin, const Instance& instance, const TopologyPlan& plan,
                                    UpgradeFinding& finding, const client::Offsets& committed) {
  using Condition = UpgradeFinding::Condition;
  if (finding.condition == Condition::kNone) co_return true;
  STREAMS_CO_ASSIGN(const auto ranges, co_await ranges_of(admin, finding.topic));
  if (finding.condition == Condition::kUnreadRecords) co_return co_await has_unread_records(admin, ranges, committed);
  if (finding.condition == Condition::kRepeatedInput) {
    const Result<bool> has_state = co_await has_unread_records(admin, ranges, committed);
    if (!has_state || !*has_state) co_return has_state;
    STREAMS_CO_ASSIGN(const auto repeated,
                      co_await repeated_inputs(admin, instance, plan, finding.subtopology, committed));
    finding.message += fmt::format(". Topics without offsets: {}", fmt::join(repeated, ", "));
    co_return !repeated.empty();
  }
  if (finding.condition == Condition::kLiveRecords) co_return co_await has_live_records(admin, ranges);
  if (finding.condition == Condition::kMisplacedKeys) {
    co_return co_await has_misplaced_keys(admin, ranges, finding.key_suffix_bytes);
  }
  co_return std::ranges::any_of(ranges, [](const auto& entry) { return entry.second.start > 0; });
}

// `described` is the group's topology, if it is known. It also covers stores whose offsets Java has committed.
runtime::Task<Result<std::vector<UpgradeFinding>>> compare_with_commits(client::Admin& admin, Instance& instance,
                                                                        const TopologyPlan& plan,
                                                                        std::vector<Subtopology> described) {
  STREAMS_CO_ASSIGN(const auto committed, co_await group_offsets(admin, plan.application_id, std::nullopt));
  std::vector<CommittedSummary> commits;
  std::uint32_t epoch = 0;
  for (const auto& [partition, offset] : committed) {
    commits.push_back({partition.topic, CommitMetadata::decode(offset.metadata).summary, !offset.metadata.empty()});
    epoch = std::max(epoch, commits.back().summary.epoch);
    if (!offset.metadata.empty()) continue;
    // A tool has reset the offset, so a table that was restored from this topic is read again.
    for (Subtopology& subtopology : described) {
      const std::string& name = partition.topic;
      std::erase_if(subtopology.changelog_topics, [&](const InternalTopic& topic) { return topic.name == name; });
    }
  }
  instance.topology_epoch = epoch + 1;
  std::vector<std::string> changelogs;
  for (const auto* subtopologies : {&plan.subtopologies, &std::as_const(described)}) {
    for (const Subtopology& subtopology : *subtopologies) {
      for (const InternalTopic& topic : subtopology.changelog_topics) changelogs.push_back(topic.name);
    }
  }
  Result<TopicIds> topics = co_await topic_ids(admin.cluster(), std::move(changelogs));
  if (topics && !commits.empty()) commits.push_back({"", summarize_topics(described, *topics), false});
  if (topics && has_unused_topic(plan, commits, *topics)) topics = co_await topic_ids(admin.cluster(), std::nullopt);
  if (!topics) co_return topics.error();
  std::vector<UpgradeFinding> findings;
  for (UpgradeFinding& finding : compare_topology(plan, commits, *topics, instance.config.trusted_names)) {
    STREAMS_CO_ASSIGN(const bool is_confirmed, co_await applies(admin, instance, plan, finding, committed));
    if (is_confirmed) findings.push_back(std::move(finding));
  }
  co_return findings;
}

runtime::Task<Result<>> check_against(client::Admin& admin, Instance& instance, const TopologyPlan& plan,
                                      std::vector<Subtopology> described) {
  using Severity = UpgradeFinding::Severity;
  const auto is_error = [](const UpgradeFinding& finding) { return finding.severity == Severity::kError; };
  auto findings = co_await compare_with_commits(admin, instance, plan, described);
  // The records that it has found may be those of an instance of this version, whose commit it has not seen.
  if (findings && std::ranges::any_of(*findings, is_error)) {
    findings = co_await compare_with_commits(admin, instance, plan, described);
  }
  if (!findings) co_return findings.error();
  std::string errors;
  for (const UpgradeFinding& finding : *findings) {
    if (is_error(finding)) errors += fmt::format(" {}.", finding.message);
  }
  if (!errors.empty()) {
    co_return Error{ErrorCode::kStreamsInvalidTopology, "The application cannot continue with its state." + errors,
                    true};
  }
  if (instance.is_upgrade_checked.exchange(true)) co_return Result<>();
  for (const UpgradeFinding& finding : *findings) {
    finding.severity == Severity::kWarning ? log::warn("streams", "{}", finding.message)
                                           : log::info("streams", "{}", finding.message);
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
  STREAMS_CO_ASSIGN(const auto reply,
                    co_await cluster.send(coordinator, std::move(request), {.min_version = kFirstTwoStepVersion}));
  const protocol::ErrorCode code = protocol::error_code_from(reply.body.error_code);
  if (code == protocol::ErrorCode::kMemberIdRequired) co_return true;
  if (code == protocol::ErrorCode::kInconsistentGroupProtocol) co_return false;
  co_return Error{static_cast<ErrorCode>(code), fmt::format("Cannot replace the topology of group {}: {}",
                                                            instance.plan->application_id, protocol::message(code))};
}

}  // namespace

runtime::Task<Result<>> check_upgrade(client::Admin& admin, Instance& instance, const TopologyPlan& plan) {
  if (instance.is_upgrade_checked) co_return Result<>();
  co_return co_await check_against(admin, instance, plan, {});
}

runtime::Task<Result<bool>> drop_group_topology(client::Admin& admin, Instance& instance, std::string member_id) {
  client::Cluster& cluster = admin.cluster();
  const std::string& group_id = instance.plan->application_id;
  STREAMS_CO_ASSIGN(const auto coordinator, co_await cluster.coordinator(client::CoordinatorType::kGroup, group_id));
  protocol::StreamsGroupDescribeRequest request;
  request.group_ids.emplace_back(group_id);
  STREAMS_CO_ASSIGN(const auto reply, co_await cluster.send(coordinator, std::move(request)));
  if (reply.body.groups.empty()) co_return false;
  const DescribedGroup& group = reply.body.groups.front();
  if (group.error_code != 0) co_return to_error(client::failure(group.error_code).error());
  if (!co_await remove_departed(cluster, coordinator, group, std::move(member_id))) co_return false;
  STREAMS_CO_TRY(co_await check_against(admin, instance, *instance.plan, described_subtopologies(group)));
  const Result<bool> converted = co_await convert_to_classic(cluster, coordinator, instance);
  if (!converted || !*converted) co_return converted;
  log::info("streams", "Replacing the topology of group {}; its offsets are kept", group_id);
  co_return true;
}

}  // namespace dohle::v1::streams::detail
