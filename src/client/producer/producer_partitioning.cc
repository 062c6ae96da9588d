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
  if (const auto keyed = keyed_partition(config_, record.key, topic.partitions.size())) {
    return {.partition = *keyed, .is_by_key = true};
  }
  StickyPartitioner& stays =
      sticky_.try_emplace(topic.name, config_.batch_size, cluster_.shard().random()).first->second;
  const auto rack = config_.partitioner_rack_aware ? std::string_view(cluster_.config().client_rack) : "";
  return {stays.partition(topic, cluster_.metadata(), rack), true, &stays};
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
