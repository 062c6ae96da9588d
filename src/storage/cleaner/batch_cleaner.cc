#include "cleaner/batch_cleaner.h"

#include <records/builder.h>
#include <records/reader.h>

namespace dohle::storage {

bool BatchCleaner::tells_of_producer(const records::BatchView& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto at = setup_.producers.find(batch.producer_id());
  if (at == setup_.producers.end()) return false;
  const ProducerEntry& producer = at->second;
  if (!producer.has_batches()) return batch.is_control() && batch.producer_epoch() == producer.epoch;
  const auto* known = producer.find_duplicate(batch.producer_epoch(), batch.base_sequence(), batch.last_sequence());
  return known != nullptr && known->last_offset == batch.last_offset();
}

bool BatchCleaner::is_past_horizon(const records::BatchView& batch) const {
  const auto horizon = batch.delete_horizon_ms();
  return horizon && *horizon <= setup_.now_ms && batch.last_offset() < setup_.keeps_tombstones_from;
}

bool BatchCleaner::keeps(const records::BatchView& batch, const Facts& record) const {
  if (record.offset >= setup_.mapped_end) return true;
  if (!record.key) return true;  // written before the topic was compacted; no later record replaces it
  const auto latest = setup_.latest.find(*record.key);
  if (latest && *latest > record.offset) return false;
  return !record.is_tombstone || !is_past_horizon(batch);
}

Result<BatchCleaner::Verdict> BatchCleaner::judge(const records::BatchView& batch) {
  Verdict out;
  if (batch.is_control()) {
    DOHLE_ASSIGN(const bool is_needless, transactions_.is_needless(batch));
    const bool goes = is_needless && is_past_horizon(batch);
    out.kept.assign(static_cast<std::size_t>(batch.record_count().value_or(0)), !goes);
    out.count = goes ? 0 : out.kept.size();
    out.needs_horizon = is_needless && !batch.has_delete_horizon() && out.count > 0;
    return out;
  }
  const bool is_aborted = transactions_.is_aborted(batch);
  facts_.clear();
  DOHLE_TRY(records::for_each(
      batch,
      [&](const records::RecordView& record) -> Result<> {
        Facts& facts = facts_.emplace_back(Facts{.offset = record.offset, .key = {}, .is_tombstone = !record.value});
        if (record.key && !is_aborted) facts.key = setup_.latest.digest(*record.key);
        return {};
      },
      &decompressor_));
  for (const Facts& record : facts_) {
    const bool kept = !is_aborted && keeps(batch, record);
    has_kept_tombstones_ |= kept && record.key && record.is_tombstone;
    out.kept.push_back(kept);
    out.count += kept ? 1 : 0;
    out.needs_horizon |= kept && record.key && record.is_tombstone && !batch.has_delete_horizon();
  }
  return out;
}

Result<> BatchCleaner::clean(const records::BatchView& batch, std::vector<std::uint8_t>& out) {
  DOHLE_ASSIGN(const Verdict verdict, judge(batch));
  if (verdict.count == 0 && !tells_of_producer(batch)) return {};
  if (verdict.count == verdict.kept.size() && !verdict.needs_horizon) {
    out.insert(out.end(), batch.bytes().begin(), batch.bytes().end());
    return {};
  }
  return rebuild(batch, verdict, out);
}

Result<> BatchCleaner::rebuild(const records::BatchView& batch, const Verdict& verdict,
                               std::vector<std::uint8_t>& out) {
  DOHLE_ASSIGN(const auto codec, batch.compression());
  const bool has_append_time = batch.timestamp_type() == records::TimestampType::kLogAppendTime;
  records::BuilderOptions options{
      .compression = {.type = verdict.count == 0 ? records::CompressionType::kNone : codec},
      .base_offset = batch.base_offset(),
      .timestamp_type = has_append_time ? records::TimestampType::kLogAppendTime : records::TimestampType::kCreateTime,
      .log_append_time_ms = has_append_time ? batch.max_timestamp() : records::kNoTimestamp,
      .producer_id = batch.producer_id(),
      .producer_epoch = batch.producer_epoch(),
      .base_sequence = batch.base_sequence(),
      .transactional = batch.is_transactional(),
      .control = batch.is_control(),
      .leader_epoch = batch.leader_epoch(),
      .delete_horizon_ms = batch.delete_horizon_ms()};
  if (verdict.needs_horizon) options.delete_horizon_ms = setup_.now_ms + setup_.delete_retention_ms;
  std::optional<records::BatchBuilder> builder;
  if (batch.is_v2()) builder.emplace(options);
  std::size_t index = 0;
  DOHLE_TRY(records::for_each(
      batch,
      [&](const records::RecordView& record) -> Result<> {
        if (!verdict.kept[index++]) return {};
        // The header of an old batch does not tell its first offset.
        if (!builder) {
          options.base_offset = record.offset;
          builder.emplace(options);
        }
        builder->append_at(record.offset, record.timestamp_ms, record.key, record.value, record.headers);
        return {};
      },
      &decompressor_));
  if (!builder) return {};
  // The last sequence number follows from the last offset.
  builder->override_last_offset(batch.last_offset());
  if (verdict.count == 0) builder->set_max_timestamp_ms(batch.max_timestamp());
  builder->build_onto(out);
  return {};
}

}  // namespace dohle::storage
