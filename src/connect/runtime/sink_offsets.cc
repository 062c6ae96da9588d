#include "runtime/sink_offsets.h"

#include <iterator>
#include <utility>

#include <base/collections.h>

namespace dohle::connect {

void SinkOffsets::update(const BufferedOffsets& buffered) {
  for (auto at = accepted_.begin(); at != accepted_.end();) {
    const auto& [partition, next_offset] = *at;
    const auto first = buffered.find({partition.topic, partition.partition});
    const std::int64_t offset = first == buffered.end() ? next_offset : first->second;
    if (find_or(confirmed_, partition) != offset) committable_[partition] = {.offset = offset};
    at = first == buffered.end() ? accepted_.erase(at) : std::next(at);
  }
}

void SinkOffsets::set_metadata(const kafka::TopicPartition& partition, const std::string& metadata) {
  if (std::exchange(metadata_[partition], metadata) != metadata) confirmed_.erase(partition);
}

kafka::Offsets SinkOffsets::with_metadata(kafka::Offsets offsets) const {
  for (auto& [partition, position] : offsets) {
    if (const auto at = metadata_.find(partition); at != metadata_.end()) position.metadata = at->second;
    if (const auto at = epochs_.find(partition); at != epochs_.end()) position.leader_epoch = at->second;
  }
  return offsets;
}

void SinkOffsets::mark_committed(const kafka::Offsets& committed) {
  for (const auto& [partition, position] : committed) {
    const auto at = committable_.find(partition);
    if (at != committable_.end() && at->second.offset == position.offset) committable_.erase(at);
  }
}

kafka::Offsets SinkOffsets::unconfirmed(const BufferedOffsets& buffered) const {
  kafka::Offsets out;
  for (const auto& [source, offset] : buffered) {
    const kafka::TopicPartition partition{source.first, source.second};
    if (find_or(confirmed_, partition) != offset) out[partition] = {.offset = offset};
  }
  return with_metadata(std::move(out));
}

void SinkOffsets::confirm(const kafka::Offsets& committed) {
  for (const auto& [partition, position] : committed) {
    confirmed_[partition] = position.offset;
    committable_.erase(partition);
  }
}

std::int64_t SinkOffsets::count(const BufferedOffsets& buffered) const {
  std::int64_t out = 0;
  for (const auto& [source, first] : buffered) {
    out += find_or(accepted_, {source.first, source.second}, first) - first;
  }
  return out;
}

void SinkOffsets::forget(const kafka::TopicPartition& partition) {
  metadata_.erase(partition);
  epochs_.erase(partition);
  accepted_.erase(partition);
  confirmed_.erase(partition);
  committable_.erase(partition);
}

}  // namespace dohle::connect
