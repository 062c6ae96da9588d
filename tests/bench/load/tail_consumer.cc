#include "tail_consumer.h"

#include <algorithm>

namespace dohle::load {
namespace {

// The default of max.partition.fetch.bytes.
constexpr std::int32_t kMaxPartitionFetchBytes = 1 << 20;

}  // namespace

TailConsumer::TailConsumer(const Endpoint& leader, const std::string& topic, std::int32_t partition, int batch_records)
    : start_offset_(end_offset(leader, topic, partition)),
      acknowledged_end_(start_offset_),
      batch_records_(batch_records),
      reader_(topic, partition, kMaxPartitionFetchBytes, start_offset_) {}

void TailConsumer::on_response(Bytes response) {
  if (reader_.take(response).records > 0) received_.resize(batch_at(reader_.offset()), now());
}

void TailConsumer::on_acknowledged(std::int64_t base_offset, Time intended) {
  acknowledged_.push_back({batch_at(base_offset), intended});
  acknowledged_end_ = std::max(acknowledged_end_, base_offset + batch_records_);
}

std::vector<Duration> TailConsumer::take_latencies() {
  std::vector<Duration> latencies;
  latencies.reserve(acknowledged_.size());
  for (const auto& [batch, intended] : acknowledged_) latencies.push_back(received_.at(batch) - intended);
  acknowledged_.clear();
  return latencies;
}

std::size_t TailConsumer::batch_at(std::int64_t offset) const {
  if (offset < start_offset_ || (offset - start_offset_) % batch_records_ != 0) {
    give_up("the partition has records that this load did not produce");
  }
  return static_cast<std::size_t>((offset - start_offset_) / batch_records_);
}

}  // namespace dohle::load
