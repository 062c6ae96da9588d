#include "connectors/mirror/mirror_clients.h"

#include <chrono>

#include <base/crc32c.h>
#include <fmt/format.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>
#include <protocol/messages/offset_for_leader_epoch_response.h>

#include "connectors/mirror/mirror_settings.h"

namespace dohle::connect::mirror {

MirrorClients::~MirrorClients() {
  run([this] { return close(); });
}

runtime::Task<runtime::Unit> MirrorClients::close() {
  for (const auto& cluster : clusters_) co_await cluster->close();
  clusters_.clear();
  co_return runtime::Unit{};
}

Result<client::Cluster*> MirrorClients::connect(std::string_view side, std::string_view kind) {
  return connect(side, client_properties(config_, side, kind));
}

Result<client::Cluster*> MirrorClients::connect(std::string_view side, PropertyMap properties) {
  // The status names a cluster that is down after this time. Requests are repeated for as long as it takes.
  properties.try_emplace("default.api.timeout.ms", "10000");
  auto config = client::ClientConfig::from(properties);
  if (!config) return fail(Errc::kInvalidConfig, fmt::format("{} cluster: {}", side, config.error().message));
  return clusters_.emplace_back(std::make_unique<client::Cluster>(guest_.shard(), std::move(*config))).get();
}

void MirrorClients::cut() {
  for (const auto& cluster : clusters_) cluster->cut();
}

void MirrorClients::work_until(const std::function<bool()>& is_done) {
  constexpr std::chrono::milliseconds kStep{250};
  constexpr int kStepsAfterInterruption = 4;
  for (int steps = 0; !guest_.work_until(is_done, kStep);) {
    if (interruption_.is_cancelled() && ++steps == kStepsAfterInterruption) guest_.run([this] { cut(); });
  }
}

std::unexpected<Error> failed_to(std::string_view action, const client::KafkaError& cause) {
  return fail(Errc::kWouldBlock, fmt::format("Failed to {}: {}", action, cause.message));
}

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

runtime::Task<client::PerPartition<LogBounds>> list_log_bounds(client::Admin& admin,
                                                               std::vector<TopicPartition> partitions,
                                                               client::IsolationLevel isolation) {
  client::PerPartition<LogBounds> bounds;
  if (partitions.empty()) co_return bounds;
  std::map<TopicPartition, std::int64_t> wanted;
  for (TopicPartition& key : partitions) wanted[std::move(key)] = client::kEarliestTimestamp;
  const auto starts = co_await admin.list_offsets(std::exchange(wanted, {}));
  for (const auto& [key, start] : starts) {
    if (start) wanted[key] = client::kLatestTimestamp;
    if (!start) bounds[key] = std::unexpected(start.error());
  }
  for (const auto& [key, end] : co_await admin.list_offsets(std::move(wanted), isolation)) {
    if (end) bounds[key] = LogBounds{starts.at(key)->offset, end->offset};
    if (!end) bounds[key] = std::unexpected(end.error());
  }
  co_return bounds;
}

std::size_t task_of(std::string_view name, std::int32_t partition, std::size_t tasks) {
  return (crc32c(as_bytes(name)) + static_cast<std::size_t>(partition)) % tasks;
}

}  // namespace dohle::connect::mirror
