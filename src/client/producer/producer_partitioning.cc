// Chooses the partition of a producer's record.
#include <client/partitioner.h>

#include "producer/producer_impl.h"

namespace dohle::client {

Producer::Impl::Choice Producer::Impl::choose_partition(const TopicInfo& topic, const ProducerRecord& record) {
  if (record.partition) return {*record.partition};
  if (partitioner_) {
    if (const auto chosen = partitioner_(record, topic)) return {*chosen, topic.partition(*chosen) != nullptr};
  }
  if (config_.partitioner_round_robin) return {next_in_turn(topic)};
  if (record.key && !config_.partitioner_ignore_keys) return {partition_for_key(*record.key, topic.partitions.size())};
  StickyPartitioner& stays =
      sticky_.try_emplace(topic.name, config_.batch_size, cluster_.shard().random()).first->second;
  return {stays.partition(topic), true, &stays};
}

// Each partition that has a leader after the other; any where none has.
std::int32_t Producer::Impl::next_in_turn(const TopicInfo& topic) {
  std::size_t& turn = turns_[topic.name];
  const std::size_t count = topic.partitions.size();
  for (std::size_t tried = 0; tried < count; ++tried) {
    const PartitionInfo& partition = topic.partitions[turn++ % count];
    if (partition.leader != kNoNode) return partition.index;
  }
  return topic.partitions[turn++ % count].index;
}

}  // namespace dohle::client
