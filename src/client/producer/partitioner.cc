#include <client/partitioner.h>

#include <vector>

#include <base/murmur2.h>

namespace dohle::client {

std::int32_t partition_for_key(Bytes key, std::size_t partitions) {
  return static_cast<std::int32_t>((murmur2(key) & 0x7fffffffU) % partitions);
}

std::int32_t StickyPartitioner::partition(const TopicInfo& topic) {
  if (current_ >= 0 && topic.partition(current_) != nullptr && topic.partition(current_)->leader != kNoNode) {
    return current_;
  }
  std::vector<std::int32_t> led;
  for (const auto& partition : topic.partitions) {
    if (partition.leader != kNoNode) led.push_back(partition.index);
  }
  const std::size_t choices = led.empty() ? topic.partitions.size() : led.size();
  const std::uint64_t drawn = random_->below(choices);
  current_ = led.empty() ? static_cast<std::int32_t>(drawn) : led[drawn];
  produced_ = 0;
  return current_;
}

void StickyPartitioner::count(std::size_t bytes, bool batch_is_full) {
  produced_ += bytes;
  // A move at a batch's end leaves no batch half full; past twice the size it is time all the same.
  if ((produced_ >= batch_bytes_ && batch_is_full) || produced_ >= 2 * batch_bytes_) current_ = -1;
}

}  // namespace dohle::client
