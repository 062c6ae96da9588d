// EndOffsets: looks up the high watermarks of partitions, or the starts of their leader epochs, at their leaders, on
// this broker or another. One per shard.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <protocol/error_code.h>
#include <replication/broker_peers.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "shard/broker_shard.h"

namespace dohle::broker {

class EndOffsets {
 public:
  using Found = std::map<TopicIdPartition, std::expected<std::int64_t, protocol::ErrorCode>>;
  using Epochs = std::map<TopicIdPartition, std::int32_t>;

  // `here` must outlive this object.
  explicit EndOffsets(BrokerShard& here) : here_(here), peers_(here, "end-offsets") {}

  // Returns an entry for every partition. Each leader is asked once, within `timeout`. The errors are those of
  // ListOffsets, LEADER_NOT_AVAILABLE and NETWORK_EXCEPTION.
  [[nodiscard]] runtime::Task<Found> look_up(std::vector<TopicIdPartition> partitions, runtime::Duration timeout);
  // The first offset of each partition that was written in the given leader epoch or a later one. Partitions whose
  // leader does not respond within 2 s are omitted.
  [[nodiscard]] runtime::Task<std::map<TopicIdPartition, std::int64_t>> look_up_epoch_starts(Epochs epochs);
  [[nodiscard]] runtime::Task<std::optional<std::int64_t>> look_up_epoch_start(TopicIdPartition id, std::int32_t epoch);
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
