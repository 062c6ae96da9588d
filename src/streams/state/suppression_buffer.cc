#include "state/suppression_buffer.h"

#include <optional>
#include <utility>

namespace dohle::v1::streams::detail {
namespace {
constexpr Header kFormatHeader = {"v", std::string_view("\3")};
}  // namespace

SuppressionBuffer::~SuppressionBuffer() { task().budget.charge(-charged_bytes_); }

void SuppressionBuffer::account(const Entries::value_type& entry, int sign) {
  constexpr std::size_t kNodeBytes = 256;
  const auto bytes = sign * static_cast<std::int64_t>(kNodeBytes + entry.first.size() + entry.second.encoded.size());
  accounted_bytes_ += sign * entry.second.accounted_bytes;
  charged_bytes_ += bytes;
  if (bytes != 0) task().budget.charge(bytes);
  if (!timestamps_) return;
  sign > 0 ? timestamps_->insert(entry.second.timestamp_ms)
           : timestamps_->erase(timestamps_->find(entry.second.timestamp_ms));
}

std::int64_t SuppressionBuffer::oldest_timestamp_ms() {
  if (!timestamps_) {
    timestamps_.emplace();
    for (const auto& [key, entry] : entries_) timestamps_->insert(entry.timestamp_ms);
  }
  return timestamps_->empty() ? kEndOfTimeMs : *timestamps_->begin();
}

void SuppressionBuffer::mark_dirty(std::string_view key) {
  if (definition().logging && !dirty_keys_.contains(key)) dirty_keys_.emplace(key);
}

// `record` may view the entry that it replaces.
void SuppressionBuffer::insert(std::string_view key, const BufferedRecord& record) {
  const Scratch encoded;
  record.encode(*encoded);
  auto entry = entries_.find(key);
  if (entry == entries_.end()) {
    entry = entries_.emplace(key, Entry{.time_ms = record.buffer_time_ms}).first;
    order_.emplace(record.buffer_time_ms, entry->first);
  } else {
    account(*entry, -1);
  }
  entry->second.accounted_bytes =
      static_cast<std::int64_t>(sizeof(std::int64_t) + key.size()) + record.accounted_bytes();
  entry->second.timestamp_ms = record.timestamp_ms;
  entry->second.encoded = *encoded;
  account(*entry, 1);
}

void SuppressionBuffer::add(std::string_view key, BufferedRecord record) {
  const std::optional<BufferedRecord> earlier = find(key);
  record.prior_value = earlier ? earlier->prior_value : record.old_value;
  if (earlier) record.buffer_time_ms = earlier->buffer_time_ms;
  insert(key, record);
  mark_dirty(key);
}

std::optional<BufferedRecord> SuppressionBuffer::find(std::string_view key) const {
  const auto entry = entries_.find(key);
  if (entry == entries_.end()) return std::nullopt;
  return BufferedRecord::decode(entry->second.encoded);
}

std::pair<std::string, std::string> SuppressionBuffer::extract(Entries::iterator entry) {
  account(*entry, -1);
  order_.erase({entry->second.time_ms, entry->first});
  Entries::node_type node = entries_.extract(entry);
  return {std::move(node.key()), std::move(node.mapped().encoded)};
}

std::pair<std::string, std::string> SuppressionBuffer::take_oldest() {
  mark_dirty(order_.begin()->second);
  return extract(entries_.find(order_.begin()->second));
}

void SuppressionBuffer::restore(const ConsumerRecord& record) {
  if (const auto entry = entries_.find(record.key.text()); entry != entries_.end()) extract(entry);
  if (record.value.is_null()) return;
  if (record.header(kFormatHeader.key) != kFormatHeader.value) fail_record("The record is not in buffer format 3");
  insert(record.key.text(), BufferedRecord::decode(record.value.text()));
}

void SuppressionBuffer::flush() {
  for (const std::string& key : dirty_keys_) {
    const auto entry = entries_.find(key);
    if (entry == entries_.end()) {
      log(key, {}, kNoTimeMs);
      continue;
    }
    const ScopedValue origin(task().origin, BufferedRecord::decode(entry->second.encoded).origin(task()));
    log(key, entry->second.encoded, kNoTimeMs, {&kFormatHeader, 1});
  }
  dirty_keys_.clear();
}

}  // namespace dohle::v1::streams::detail
