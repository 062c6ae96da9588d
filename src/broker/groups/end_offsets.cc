#include "groups/end_offsets.h"

#include <chrono>
#include <memory>
#include <utility>

#include <base/collections.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>
#include <runtime/start_all.h>
#include <runtime/turn.h>

#include "shard/partition_calls.h"

namespace dohle::broker {

using protocol::ErrorCode;
using runtime::Task;

namespace {

struct EndOffsetQuery {
  TopicIdPartition id;
};

Task<EndOffsets::Found::mapped_type> local_end_offset(BrokerShard& shard, EndOffsetQuery query) {
  const auto partition = shard.leader_of(query.id);
  if (!partition) co_return std::unexpected(partition.error());
  if ((*partition)->is_catching_up()) co_return std::unexpected(ErrorCode::kOffsetNotAvailable);
  co_return (*partition)->high_watermark().value();
}

using EpochStarts = std::map<TopicIdPartition, std::int64_t>;

struct EpochQuery {
  TopicIdPartition id;
  std::int32_t current_epoch = 0;
  std::int32_t previous_epoch = 0;  // its end is the start of the next one
};

// -1 unless this broker leads the partition in the query's current epoch.
Task<std::int64_t> local_epoch_end(BrokerShard& shard, EpochQuery query) {
  const auto partition = shard.leader_of(query.id);
  if (!partition || !(*partition)->check_leader(LeaderEpoch(query.current_epoch))) co_return -1;
  co_return (*partition)->log().end_offset_for_epoch(LeaderEpoch(query.previous_epoch)).end_offset.value();
}

Task<EpochStarts> local_epoch_starts(BrokerShard& here, std::vector<EpochQuery> queries) {
  const auto offsets = co_await call_partitions(here, queries, &local_epoch_end);
  EpochStarts starts;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    if (offsets[i] >= 0) starts[queries[i].id] = offsets[i];
  }
  co_return starts;
}

Task<EpochStarts> remote_epoch_starts(std::shared_ptr<transport::Peer> leader, metadata::ImageRef image,
                                      std::vector<EpochQuery> queries) {
  constexpr auto kTimeout = std::chrono::seconds(2);
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  for (const EpochQuery& query : queries) {
    const std::string_view name = image->topics().find(query.id.topic)->name;
    if (request.topics.empty() || request.topics.back().topic.get() != name) request.topics.emplace_back().topic = name;
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition = query.id.partition;
    row.current_leader_epoch = query.current_epoch;
    row.leader_epoch = query.previous_epoch;
  }
  EpochStarts starts;
  const auto reply = co_await leader->call(request, kTimeout);
  if (!reply) co_return starts;
  for (const auto& topic : reply->message.topics) {
    const auto* known = image->topics().find(topic.topic.get());
    for (const auto& row : topic.partitions) {
      if (known == nullptr || row.error_code != 0 || row.end_offset < 0) continue;
      starts[{known->id, row.partition}] = row.end_offset;
    }
  }
  co_return starts;
}

Task<EndOffsets::Timestamps> remote_timestamps(std::shared_ptr<transport::Peer> leader, metadata::ImageRef image,
                                               std::map<TopicIdPartition, std::int64_t> offsets,
                                               runtime::Duration timeout) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -2;
  for (const auto& [id, offset] : offsets) {
    const std::string_view name = image->topics().find(id.topic)->name;
    if (request.topics.empty() || request.topics.back().name.get() != name) request.topics.emplace_back().name = name;
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = id.partition;
    row.timestamp = kTimestampAtOffsetZero + offset;
  }
  EndOffsets::Timestamps timestamps;
  const auto reply = co_await leader->call(request, timeout);
  if (!reply) co_return timestamps;
  for (const auto& topic : reply->message.topics) {
    const auto* known = image->topics().find(topic.name.get());
    for (const auto& row : topic.partitions) {
      if (known == nullptr || row.error_code != 0) continue;
      timestamps[{TopicIdPartition{known->id, row.partition_index}, row.offset}] = row.timestamp;
    }
  }
  co_return timestamps;
}

}  // namespace

Task<EndOffsets::Timestamps> EndOffsets::look_up_timestamps(std::set<Position> positions, runtime::Duration timeout) {
  const auto pass = gate_.enter();
  const metadata::ImageRef image = here_.image();
  // A request can name a partition only once, so its second offset goes into its leader's second request.
  std::map<TopicIdPartition, int> counts;
  std::map<std::pair<std::int32_t, int>, std::map<TopicIdPartition, std::int64_t>> requests;
  for (const auto& [id, offset] : positions) {
    co_await runtime::maybe_yield();
    const auto* registration = image->topics().find(id);
    if (registration == nullptr || !registration->has_leader() || offset < 0) continue;
    requests[{registration->leader, counts[id]++}][id] = offset;
  }
  std::vector<Task<Timestamps>> lookups;
  for (auto& [key, offsets] : requests) {
    if (auto peer = peers_.to(key.first)) {
      lookups.push_back(remote_timestamps(std::move(peer), image, std::move(offsets), timeout));
    }
  }
  Timestamps found;
  for (auto results = co_await runtime::start_all(std::move(lookups)); Timestamps& part : results) found.merge(part);
  co_return found;
}

Task<EpochStarts> EndOffsets::look_up_epoch_starts(Epochs epochs) {
  const auto pass = gate_.enter();
  const metadata::ImageRef image = here_.image();
  std::map<std::int32_t, std::vector<EpochQuery>> by_leader;
  for (const auto& [id, epoch] : epochs) {
    const auto* registration = image->topics().find(id);
    if (registration == nullptr || !registration->has_leader() || registration->leader_epoch < epoch) continue;
    by_leader[registration->leader].push_back({id, registration->leader_epoch, epoch - 1});
  }
  std::vector<Task<EpochStarts>> lookups;
  for (auto& [leader, queries] : by_leader) {
    if (leader == here_.broker().id().value()) {
      lookups.push_back(local_epoch_starts(here_, std::move(queries)));
    } else if (auto peer = peers_.to(leader)) {
      lookups.push_back(remote_epoch_starts(std::move(peer), image, std::move(queries)));
    }
  }
  EpochStarts starts;
  for (auto results = co_await runtime::start_all(std::move(lookups)); EpochStarts& part : results) starts.merge(part);
  co_return starts;
}

Task<std::optional<std::int64_t>> EndOffsets::look_up_epoch_start(TopicIdPartition id, std::int32_t epoch) {
  const EpochStarts starts = co_await look_up_epoch_starts({{id, epoch}});
  co_return starts.contains(id) ? std::optional(starts.at(id)) : std::nullopt;
}

Task<EndOffsets::Found> EndOffsets::look_up(std::vector<TopicIdPartition> partitions, runtime::Duration timeout) {
  const auto pass = gate_.enter();
  Found found;
  std::map<std::int32_t, std::vector<TopicIdPartition>> by_leader;
  for (const TopicIdPartition& id : partitions) {
    const auto* registration = here_.image()->topics().find(id);
    if (registration == nullptr || !registration->has_leader()) {
      found[id] = std::unexpected(ErrorCode::kLeaderNotAvailable);
    } else {
      by_leader[registration->leader].push_back(id);
    }
  }
  std::vector<Task<Found>> lookups;
  for (auto& [leader, led] : by_leader) {
    const bool is_local = leader == here_.broker().id().value();
    lookups.push_back(is_local ? look_up_here(std::move(led)) : look_up_at(leader, std::move(led), timeout));
  }
  auto parts = co_await runtime::start_all(std::move(lookups));
  for (Found& part : parts) found.merge(part);
  co_return found;
}

Task<EndOffsets::Found> EndOffsets::look_up_here(std::vector<TopicIdPartition> partitions) {
  auto queries = to_vector(partitions, [](const TopicIdPartition& id) { return EndOffsetQuery{id}; });
  const auto offsets = co_await call_partitions(here_, std::move(queries), &local_end_offset);
  Found found;
  for (std::size_t i = 0; i < partitions.size(); ++i) found[partitions[i]] = offsets[i];
  co_return found;
}

Task<EndOffsets::Found> EndOffsets::look_up_at(std::int32_t leader, std::vector<TopicIdPartition> partitions,
                                               runtime::Duration timeout) {
  const metadata::ImageRef image = here_.image();
  const auto peer = peers_.to(leader);
  Found found;
  for (const TopicIdPartition& id : partitions) {
    found[id] = std::unexpected(peer == nullptr ? ErrorCode::kLeaderNotAvailable : ErrorCode::kNetworkException);
  }
  if (peer == nullptr) co_return found;

  protocol::ListOffsetsRequest request;
  request.replica_id = -1;  // as a consumer, to get the high watermark
  for (const auto& [id, offset] : found) {
    const std::string_view name = image->topics().find(id.topic)->name;
    if (request.topics.empty() || request.topics.back().name.get() != name) request.topics.emplace_back().name = name;
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = id.partition;
    row.timestamp = storage::kLatestTimestamp;
  }
  const auto reply = co_await peer->call(request, timeout);
  if (!reply) co_return found;
  for (const auto& topic : reply->message.topics) {
    const auto* known = image->topics().find(topic.name.get());
    for (const auto& row : topic.partitions) {
      const auto at = known == nullptr ? found.end() : found.find({known->id, row.partition_index});
      if (at == found.end()) continue;
      at->second = row.offset;
      if (row.error_code != 0) at->second = std::unexpected(protocol::error_code_from(row.error_code));
    }
  }
  co_return found;
}

Task<void> EndOffsets::close() {
  co_await peers_.close();
  co_await gate_.wait_empty();
}

}  // namespace dohle::broker
