// EndOffsets: looks up the high watermarks of partitions, the starts of their leader epochs, or the timestamps of their
// records, at their leaders. One per shard.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <protocol/error_code.h>
#include <replication/broker_peers.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "shard/broker_shard.h"

namespace dohle::broker {

// ListOffsets timestamps of Dohle's own, for replica id -2. This one plus an offset asks for the timestamp of the batch
// at that offset, and the response repeats the offset. Apache Kafka rejects them with UNSUPPORTED_VERSION.
inline constexpr std::int64_t kTimestampAtOffsetZero = INT64_MIN;
[[nodiscard]] constexpr bool is_timestamp_at_offset(std::int64_t timestamp) { return timestamp < INT64_MIN / 2; }

class EndOffsets {
 public:
  using Found = std::map<TopicIdPartition, std::expected<std::int64_t, protocol::ErrorCode>>;
  using Epochs = std::map<TopicIdPartition, std::int32_t>;
  using Position = std::pair<TopicIdPartition, std::int64_t>;
  using Timestamps = std::map<Position, std::int64_t>;

  // `here` must outlive this object.
  explicit EndOffsets(BrokerShard& here) : here_(here), peers_(here, "end-offsets") {}

  // Returns an entry for every partition. Each leader is asked once, within `timeout`. The errors are those of
  // ListOffsets, LEADER_NOT_AVAILABLE and NETWORK_EXCEPTION.
  [[nodiscard]] runtime::Task<Found> look_up(std::vector<TopicIdPartition> partitions, runtime::Duration timeout);
  // The first offset of each partition that was written in the given leader epoch or a later one. Partitions whose
  // leader does not respond within 2 s are omitted.
  [[nodiscard]] runtime::Task<std::map<TopicIdPartition, std::int64_t>> look_up_epoch_starts(Epochs epochs);
  [[nodiscard]] runtime::Task<std::optional<std::int64_t>> look_up_epoch_start(TopicIdPartition id, std::int32_t epoch);
  // For partitions that other brokers lead. Omits those whose leader fails, or does not respond within `timeout`.
  [[nodiscard]] runtime::Task<Timestamps> look_up_timestamps(std::set<Position> positions, runtime::Duration timeout);
  // Fails the running lookups and waits for them.
  [[nodiscard]] runtime::Task<void> close();

 private:
  [[nodiscard]] runtime::Task<Found> look_up_here(std::vector<TopicIdPartition> partitions);
  [[nodiscard]] runtime::Task<Found> look_up_at(std::int32_t leader, std::vector<TopicIdPartition> partitions,
                                                runtime::Duration timeout);

  BrokerShard& here_;
  replication::BrokerPeers peers_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
