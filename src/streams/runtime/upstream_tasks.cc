#include "runtime/upstream_tasks.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

bool writes(const Subtopology& writer, const std::string& topic) {
  return std::ranges::count(writer.repartition_sink_topics, topic) + std::ranges::count(writer.sink_topics, topic) > 0;
}

void add_writers(const TopologyPlan& plan, std::int32_t reader, std::set<std::int32_t>& seen,
                 std::vector<std::int32_t>& order) {
  for (const std::string& topic : input_topics_of(plan.subtopologies[reader])) {
    for (const Subtopology& writer : plan.subtopologies) {
      if (!writes(writer, topic) || !seen.insert(writer.id).second) continue;
      add_writers(plan, writer.id, seen, order);
      order.push_back(writer.id);
    }
  }
}

std::vector<std::int32_t> writers_of(const TopologyPlan& plan, std::int32_t reader) {
  std::set<std::int32_t> seen;
  std::vector<std::int32_t> order;
  add_writers(plan, reader, seen, order);
  return order;
}

// The oldest held timestamp, if all partitions are committed up to their ends.
std::optional<std::int64_t> held_at_ends(const PartitionOffsets& ends,
                                         const client::PerPartition<client::CommittedOffset>& committed,
                                         const client::ClusterMetadata& cluster) {
  std::int64_t held_ms = kEndOfTimeMs;
  for (const auto& [partition, end] : ends) {
    const auto found = committed.find(partition);
    if (found == committed.end() || !found->second) return std::nullopt;
    const CommitMetadata metadata = CommitMetadata::decode(found->second->metadata);
    const client::TopicInfo* topic = cluster.topic(partition.topic);
    const bool is_same_topic = metadata.topic_id.is_zero() || (topic != nullptr && topic->id == metadata.topic_id);
    if (end > 0 && (found->second->offset < end || !is_same_topic)) return std::nullopt;
    held_ms = std::min(held_ms, metadata.held_time_ms);
  }
  return held_ms;
}

}  // namespace

std::vector<Upstream> upstream_of(const TopologyPlan& plan, std::int32_t subtopology) {
  std::vector<Upstream> upstream;
  for (const std::int32_t writer : writers_of(plan, subtopology)) {
    upstream.push_back({writer, std::ranges::count(writers_of(plan, writer), subtopology) > 0});
  }
  return upstream;
}

runtime::Task<Result<PartitionOffsets>> input_ends(client::Admin& admin, const Instance& instance,
                                                   const TopologyPlan& plan, std::int32_t subtopology) {
  const std::vector<std::string> topics = input_topics_of(plan.subtopologies[subtopology]);
  STREAMS_CO_TRY(co_await require_topics(admin.cluster(), topics));
  std::map<client::IsolationLevel, PartitionOffsets> requests;
  for (const std::string& topic : topics) {
    const bool is_own =
        std::ranges::any_of(plan.subtopologies, [&](const Subtopology& one) { return writes(one, topic); });
    const auto isolation =
        is_own ? client::IsolationLevel::kReadUncommitted : instance.config.consumer.own.isolation_level;
    for (const client::PartitionInfo& partition : admin.cluster().metadata().topic(topic)->partitions) {
      requests[isolation][{topic, partition.index}] = client::kLatestTimestamp;
    }
  }
  PartitionOffsets ends;
  for (auto& [isolation, wanted] : requests) {
    const auto listed = co_await admin.list_offsets(std::move(wanted), isolation);
    for (const auto& [partition, end] : listed) {
      if (!end) co_return to_error(end.error());
      ends[partition] = end->offset;
    }
  }
  co_return ends;
}

// Each level's ends are read after the level before it has committed, so they include its results.
runtime::Task<Result<std::int64_t>> await_upstream(client::Admin& admin, const Instance& instance,
                                                   const TopologyPlan& plan, std::int32_t subtopology,
                                                   runtime::StopSource& stop) {
  constexpr std::chrono::milliseconds kInterval(250);
  constexpr int kMaxAttempts = 1200;  // an end that was truncated away is never reached
  std::int64_t held_ms = kEndOfTimeMs;
  const std::vector<Upstream> upstream = upstream_of(plan, subtopology);
  for (const Upstream& level : upstream) {
    STREAMS_CO_ASSIGN(const auto ends, co_await input_ends(admin, instance, plan, level.subtopology));
    if (ends.empty()) continue;  // a pattern without matches
    for (int attempt = 1;; ++attempt) {
      STREAMS_CO_ASSIGN(const auto committed, co_await admin.list_group_offsets(plan.application_id, map_keys(ends)));
      if (const auto held = held_at_ends(ends, committed, admin.cluster().metadata())) {
        if (!level.is_in_cycle) held_ms = std::min(held_ms, *held);
        break;
      }
      if (attempt == kMaxAttempts || !co_await runtime::sleep_for(kInterval, &stop)) {
        co_return Error{ErrorCode::kRequestTimedOut, "A task upstream has not committed its input"};
      }
    }
  }
  co_return held_ms;
}

}  // namespace dohle::v1::streams::detail
