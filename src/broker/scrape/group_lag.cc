#include "scrape/group_lag.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <runtime/shard.h>
#include <runtime/turn.h>
#include <storage/batch_time.h>
#include <storage/log.h>

#include "shard/broker.h"
#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {

using coordinator::CommittedPosition;
using runtime::Task;

struct Reader {
  TopicIdPartition partition;
  CommittedPosition position;
  std::optional<std::int64_t> leader_end = {};  // the high watermark, if this node has no in-sync replica
  std::optional<std::int64_t> leader_timestamp = {};  // of the first unread record, likewise
};

// What a scrape may take of a shard to look for the times of records. Groups whose turn does not come are older than
// they seem to be, and come first the next time.
constexpr auto kLookUpTime = std::chrono::milliseconds(200);
constexpr std::chrono::seconds kLeaderTimeout{1};

// The coordinator of a group rarely leads the partitions that the group reads. A follower in the ISR learns the high
// watermark with every fetch.
PartitionRef current_replica(BrokerShard& shard, const TopicIdPartition& id) {
  const auto found = shard.replicas().find(id);
  const metadata::ImageRef image = shard.image();
  const auto* registration = image->topics().find(id);
  if (found == shard.replicas().end() || registration == nullptr || found->second->has_failed()) return nullptr;
  return registration->is_in_sync(shard.broker().id().value()) ? found->second : nullptr;
}

Task<void> add_leader_timestamps(EndOffsets& leaders, LagMemory& memory, std::vector<std::vector<Reader>>& by_shard) {
  memory.begin();
  std::vector<Reader*> behind;
  std::set<EndOffsets::Position> unknown;
  for (Reader& reader : std::views::join(by_shard)) {
    co_await runtime::maybe_yield();
    const std::int64_t offset = reader.position.offset;
    if (!reader.leader_end || *reader.leader_end <= offset) continue;
    behind.push_back(&reader);
    if (!memory.timestamp(reader.partition, Offset(offset))) unknown.emplace(reader.partition, offset);
  }
  const auto found = co_await leaders.look_up_timestamps(std::move(unknown), kLeaderTimeout);
  for (const auto& [position, timestamp] : found) {
    co_await runtime::maybe_yield();
    memory.remember(position.first, Offset(position.second), timestamp);
  }
  for (Reader* reader : behind) {
    co_await runtime::maybe_yield();
    const Offset unread(reader->position.offset);
    reader->leader_timestamp = memory.timestamp(reader->partition, unread);
    if (!reader->leader_timestamp) reader->leader_timestamp = memory.timestamp_before(reader->partition, unread);
  }
}

Task<Samples> lag_on(BrokerShard* shard, LagMemory* memory, std::vector<Reader> readers) {
  Samples out;
  memory->begin();
  const runtime::Clock& clock = shard->shard().clock();
  const runtime::MonotonicTime began = clock.now();
  const std::size_t first = memory->next % readers.size();
  bool has_time = true;
  for (std::size_t i = 0; i < readers.size(); ++i) {
    co_await runtime::maybe_yield();
    const std::size_t index = (first + i) % readers.size();
    const auto& [id, position, leader_end, leader_timestamp] = readers[index];
    const std::string labels = label_text({{"consumergroup", position.group},
                                           {"topic", position.partition.topic},
                                           {"partition", std::to_string(position.partition.partition)}});
    out.put(Metric::kGroupOffset, labels, position.offset);
    const auto replica = current_replica(*shard, id);
    if (!replica && !leader_end) continue;
    const std::int64_t end = replica ? replica->high_watermark().value() : *leader_end;
    const std::int64_t lag = std::max<std::int64_t>(end - position.offset, 0);
    out.put(Metric::kGroupLag, labels, lag);
    out.add(Metric::kGroupLagSum, label_text({{"consumergroup", position.group}, {"topic", position.partition.topic}}),
            static_cast<double>(lag));
    const auto drains_in = memory->seconds_to_drain(labels, lag, static_cast<double>(began.ms()) / 1000);
    if (drains_in) out.put_real(Metric::kGroupDrain, labels, *drains_in);
    if (lag == 0) {
      out.put(Metric::kGroupAge, labels, 0);
      continue;
    }
    auto written = leader_timestamp;
    if (replica) {
      storage::Log& log = replica->log();
      const Offset unread = std::max(Offset(position.offset), log.local_log_start());  // remote records are older
      written = memory->timestamp(id, unread);
      if (!written && has_time && clock.now() - began >= kLookUpTime) {
        has_time = false;
        memory->next = index;
      }
      if (!written && has_time) {
        if (const auto found = co_await storage::timestamp_at(log, unread)) written = *found;
        if (written) memory->remember(id, unread, *written);
      }
      if (!written) written = memory->timestamp_before(id, unread);
    }
    if (!written || *written < 0) continue;
    const std::int64_t age_ms = std::max<std::int64_t>(shard->settled_clock().wall_ms() - *written, 0);
    out.put_real(Metric::kGroupAge, labels, static_cast<double>(age_ms) / 1000);
  }
  co_return out;
}

}  // namespace

Task<Samples> group_lag_samples(Broker& broker, const runtime::PerShard<ShardGroups>& groups,
                                std::vector<LagMemory>& memories) {
  std::vector<std::vector<Reader>> by_shard(broker.shard_count());
  std::set<TopicIdPartition> elsewhere;
  memories.resize(broker.shard_count() + 1);
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    BrokerShard& shard = broker.at(i);
    auto positions =
        co_await runtime::submit_to(shard.shard(), [&groups, i] { return groups.at(i).committed_positions(); });
    const auto image = broker.at(0).image();
    for (auto& position : positions) {
      co_await runtime::maybe_yield();
      const auto* topic = image->topics().find(position.partition.topic);
      if (topic == nullptr) continue;
      const TopicIdPartition id{topic->id, position.partition.partition};
      const auto* registration = image->topics().find(id);
      if (registration != nullptr && !registration->is_in_sync(broker.id().value())) elsewhere.insert(id);
      by_shard[broker.shard_of(id)].push_back({id, std::move(position)});
    }
  }
  const auto ends = co_await groups.at(0).end_offsets().look_up(to_vector(elsewhere), kLeaderTimeout);
  for (Reader& reader : std::views::join(by_shard)) {
    if (const auto end = ends.find(reader.partition); end != ends.end() && end->second) reader.leader_end = *end->second;
  }
  co_await add_leader_timestamps(groups.at(0).end_offsets(), memories.back(), by_shard);
  Samples out;
  for (std::size_t i = 0; i < by_shard.size(); ++i) {
    if (by_shard[i].empty()) continue;
    BrokerShard& shard = broker.at(i);
    out.merge(co_await runtime::submit_to(shard.shard(),
                                          [&shard, memory = &memories[i], mine = std::move(by_shard[i])]() mutable {
                                            return lag_on(&shard, memory, std::move(mine));
                                          }));
  }
  co_return out;
}

runtime::Task<Samples> share_lag_samples(Broker& broker, const runtime::PerShard<ShardShareCoordinator>& coordinators,
                                         EndOffsets& end_offsets) {
  std::vector<coordinator::ShareProgress> all;
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    BrokerShard& shard = broker.at(i);
    auto part =
        co_await runtime::submit_to(shard.shard(), [&coordinators, i] { return coordinators.at(i).progress(); });
    std::ranges::move(part, std::back_inserter(all));
  }
  std::set<TopicIdPartition> partitions;
  for (const auto& progress : all) partitions.insert({TopicId{progress.key.topic_id}, progress.key.partition});
  BrokerShard& here = broker.at(0);
  const auto ends = co_await end_offsets.look_up(to_vector(partitions), kLeaderTimeout);

  Samples out;
  for (const auto& [key, start_offset, delivery_complete_count] : all) {
    const auto* topic = here.image()->topics().find(TopicId{key.topic_id});
    if (topic == nullptr) continue;
    const std::string labels =
        label_text({{"group", key.group_id}, {"topic", topic->name}, {"partition", std::to_string(key.partition)}});
    out.put(Metric::kShareStartOffset, labels, start_offset);
    const auto& end = ends.at({topic->id, key.partition});
    if (!end) continue;
    const std::int64_t remaining = std::max<std::int64_t>(*end - start_offset, 0);
    out.put(Metric::kShareLag, labels, std::max<std::int64_t>(remaining - delivery_complete_count, 0));
  }
  co_return out;
}

}  // namespace dohle::broker
