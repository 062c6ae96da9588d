// LedPartitions: what a coordinator writes to and loads from: the partitions of its internal topic that live on this
// shard and are led here.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <coordinator/group/router.h>
#include <coordinator/partition_writer.h>

#include "shard/broker_shard.h"

namespace dohle::broker {

class LedPartitions final : public coordinator::PartitionWriter {
 public:
  // `default_partitions`: how many there will be, while the topic does not exist.
  LedPartitions(BrokerShard& here, std::string_view topic, std::int32_t default_partitions)
      : here_(here), topic_(topic), default_partitions_(default_partitions) {}

  // False when it is of another topic.
  bool add(const PartitionRef& partition);
  void remove(std::int32_t partition) { led_.erase(partition); }
  [[nodiscard]] bool contains(std::int32_t partition) const { return led_.contains(partition); }
  [[nodiscard]] const std::string& topic() const { return topic_; }
  // Nobody waits for a commit any more.
  void stop() { stopping_ = true; }

  // Of the topic, as this shard knows it.
  [[nodiscard]] std::int32_t count() const;
  // This shard when nobody knows: the coordinator here then says NOT_COORDINATOR.
  [[nodiscard]] std::size_t shard_of(std::int32_t partition) const;
  [[nodiscard]] coordinator::Placement placement() const;

  // Advances the log start offset to `offset`, which is committed. Followers learn of it with their next fetch.
  [[nodiscard]] Result<> delete_records(std::int32_t partition, Offset offset);

  // coordinator::PartitionWriter
  [[nodiscard]] runtime::Task<Result<Offset>> append(std::int32_t partition, LeaderEpoch epoch, Slice batch,
                                                     coordinator::TransactionCheck check) override;
  [[nodiscard]] Result<> check(std::int32_t partition, const Slice& batch,
                               coordinator::TransactionCheck check) override;
  [[nodiscard]] runtime::Task<Result<>> wait_committed(std::int32_t partition, Offset last) override;
  [[nodiscard]] runtime::Task<Result<Chunk>> read(std::int32_t partition, Offset from, std::size_t max_bytes) override;
  [[nodiscard]] std::optional<std::size_t> max_batch_bytes(std::int32_t partition) const override;

 private:
  [[nodiscard]] runtime::Task<Result<Chunk>> read_once(PartitionRef leader, Offset from, std::size_t max_bytes);
  [[nodiscard]] Result<PartitionRef> led(std::int32_t partition) const;

  BrokerShard& here_;
  const std::string topic_;
  const std::int32_t default_partitions_;
  std::map<std::int32_t, PartitionRef> led_;
  bool stopping_ = false;
};

}  // namespace dohle::broker
