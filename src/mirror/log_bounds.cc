#include <mirror/log_bounds.h>

#include <utility>

#include <protocol/messages/offset_for_leader_epoch_request.h>

namespace dohle::mirror {
namespace {

// Sets one field of each partition that has not failed.
runtime::Task<void> list_bound(client::Admin& admin, client::PerPartition<LogBounds>& logs,
                               std::int64_t LogBounds::* field, std::int64_t timestamp,
                               client::IsolationLevel isolation) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [key, log] : logs) {
    if (log) wanted[key] = timestamp;
  }
  if (wanted.empty()) co_return;
  for (const auto answers = co_await admin.list_offsets(std::move(wanted), isolation);
       const auto& [key, listed] : answers) {
    client::Answer<LogBounds>& log = logs[key];
    if (!listed) log = std::unexpected(listed.error());
    if (!log) continue;
    (*log).*field = listed->offset;
    log->leader_epoch = listed->leader_epoch;
  }
}

}  // namespace

runtime::Task<client::PerPartition<client::ListedOffset>> find_epoch_ends(
    client::Admin& admin, std::map<TopicPartition, std::int32_t> epochs) {
  constexpr std::int16_t kFirstVersionForConsumers = 3;
  client::PerPartition<client::ListedOffset> ends;
  std::map<std::int32_t, protocol::OffsetForLeaderEpochRequest> requests;
  for (const auto& [key, epoch] : epochs) {
    ends.insert_or_assign(key, client::failure(protocol::ErrorCode::kLeaderNotAvailable));
    const client::PartitionInfo* info = admin.cluster().metadata().partition(key.topic, key.partition);
    if (info == nullptr || info->leader == client::kNoNode) continue;
    auto& topics = requests[info->leader].topics;
    if (topics.empty() || topics.back().topic.get() != key.topic) topics.emplace_back().topic = key.topic;
    topics.back().partitions.push_back({key.partition, info->leader_epoch, epoch});
  }
  for (auto& [leader, request] : requests) {
    request.replica_id = -1;
    const auto reply = co_await admin.call_node(leader, request, {.min_version = kFirstVersionForConsumers});
    if (!reply) {
      for (const auto& topic : request.topics) {
        for (const auto& asked : topic.partitions)
          ends.insert_or_assign({topic.topic.str(), asked.partition}, std::unexpected(reply.error()));
      }
      continue;
    }
    for (const auto& topic : reply->body.topics) {
      for (const auto& end : topic.partitions) {
        const auto found = ends.find({topic.topic.str(), end.partition});
        if (found == ends.end()) continue;
        found->second = client::ListedOffset{.offset = end.end_offset, .leader_epoch = end.leader_epoch};
        if (end.error_code != 0) found->second = client::failure(end.error_code);
      }
    }
  }
  co_return ends;
}

std::vector<TopicPartition> partitions_of(const client::Cluster& cluster, const std::vector<std::string>& topics) {
  std::vector<TopicPartition> keys;
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = cluster.metadata().topic(name);
    if (topic == nullptr) continue;
    for (const client::PartitionInfo& partition : topic->partitions) keys.push_back({name, partition.index});
  }
  return keys;
}

runtime::Task<client::PerPartition<LogBounds>> list_log_bounds(client::Admin& admin,
                                                               std::vector<TopicPartition> partitions,
                                                               client::IsolationLevel isolation, std::int64_t from_ms) {
  using enum client::IsolationLevel;
  client::PerPartition<LogBounds> logs;
  for (TopicPartition& key : partitions) logs.try_emplace(std::move(key));
  co_await list_bound(admin, logs, &LogBounds::start, from_ms, kReadUncommitted);
  if (isolation == kReadCommitted)
    co_await list_bound(admin, logs, &LogBounds::end, client::kLatestTimestamp, isolation);
  co_await list_bound(admin, logs, &LogBounds::high_watermark, client::kLatestTimestamp, kReadUncommitted);
  for (auto& [key, log] : logs) {
    if (log && isolation == kReadUncommitted) log->end = log->high_watermark;
    if (log && log->start < 0) log->start = log->end;
  }
  co_return logs;
}

}  // namespace dohle::mirror
