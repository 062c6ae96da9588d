#include <algorithm>

#include <base/collections.h>
#include <client/consumer.h>

namespace dohle::client {

namespace {
constexpr std::size_t kBlockBytes = std::size_t{64} << 10U;
}

ConsumerPosition ConsumerRecords::position_before(const ConsumerRecord& record) const {
  const auto index = static_cast<std::size_t>(&record - records_.data());
  if (const ConsumerPosition* start = find_or_null(starts_, index)) return *start;
  return {records_[index - 1].offset + 1, records_[index - 1].leader_epoch};
}

Bytes ConsumerRecords::keep(Bytes bytes) {
  if (blocks_.empty() || blocks_.back().capacity() - blocks_.back().size() < bytes.size()) {
    blocks_.emplace_back().reserve(std::max(kBlockBytes, bytes.size()));
  }
  auto& block = blocks_.back();  // never grows beyond what it reserved: views stay valid
  const std::size_t at = block.size();
  bytes_ += bytes.size();
  block.insert(block.end(), bytes.begin(), bytes.end());
  return Bytes(block).subspan(at);
}

template <typename Headers>
void ConsumerRecords::keep_record(ConsumerRecord record, const Headers& headers) {
  if (topics_.empty() || topics_.back() != record.topic) topics_.emplace_back(record.topic);
  record.topic = topics_.back();
  if (record.key) record.key = keep(*record.key);
  if (record.value) record.value = keep(*record.value);
  if (!headers.empty()) {
    auto& kept = headers_.emplace_back();
    for (const auto& header : headers) {
      kept.push_back({as_text(keep(as_bytes(header.key))), std::nullopt});
      if (header.value) kept.back().value = keep(*header.value);
    }
    record.headers = kept;
  }
  records_.push_back(record);
}

void ConsumerRecords::add(std::string_view topic, std::int32_t partition, std::int32_t leader_epoch,
                          const records::RecordView& record, std::int16_t delivery_count) {
  keep_record({.topic = topic,
               .partition = partition,
               .offset = record.offset.value(),
               .timestamp_ms = record.timestamp_ms,
               .timestamp_type = record.timestamp_type,
               .leader_epoch = leader_epoch,
               .key = record.key,
               .value = record.value,
               .headers = {},
               .delivery_count = delivery_count},
              record.headers);
}

void ConsumerRecords::add(const ConsumerRecord& record) { keep_record(record, record.headers); }

}  // namespace dohle::client
