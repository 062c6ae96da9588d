#include "cleaner/segment_erasure.h"

#include <records/builder.h>
#include <records/reader.h>

namespace dohle::storage {
namespace {

constexpr std::uint64_t kErasureStepBytes = std::uint64_t{4} << 20U;

records::BuilderOptions options_like(const records::BatchView& batch, records::CompressionType codec) {
  const bool has_append_time = batch.timestamp_type() == records::TimestampType::kLogAppendTime;
  return {.compression = {.type = codec},
          .base_offset = batch.base_offset(),
          .timestamp_type = batch.timestamp_type(),
          .log_append_time_ms = has_append_time ? batch.max_timestamp() : records::kNoTimestamp,
          .producer_id = batch.producer_id(),
          .producer_epoch = batch.producer_epoch(),
          .base_sequence = batch.base_sequence(),
          .transactional = batch.is_transactional(),
          .leader_epoch = batch.leader_epoch(),
          .delete_horizon_ms = batch.delete_horizon_ms()};
}

}  // namespace

SegmentErasure::SegmentErasure(const Setup& setup)
    : segment_(setup.segment),
      end_(setup.end),
      log_start_(setup.log_start),
      walk_(setup.files, setup.directory),
      copy_(setup.files, setup.directory, setup.segment.base, setup.index_interval_bytes) {
  walk_.start({segment_});
  copy_.add_aborted(setup.aborted);
}

// It searches first, because an earlier run may have erased the same records.
Result<bool> SegmentErasure::step() {
  for (const std::uint64_t until = walk_.bytes_read() + kErasureStepBytes; walk_.bytes_read() < until;) {
    DOHLE_ASSIGN(const auto batch, walk_.next());
    if (!batch) {
      if (has_found_records_) DOHLE_TRY(copy_.finish(end_, last_));
      return true;
    }
    if (has_found_records_) {
      DOHLE_TRY(copy_batch(*batch));
      continue;
    }
    DOHLE_ASSIGN(has_found_records_, has_deleted_records(*batch));
    if (!has_found_records_ && batch->next_offset() >= log_start_) return true;
    if (has_found_records_) walk_.start({segment_});
  }
  return false;
}

// A batch of format 0 or 1 can be removed only as a whole.
Result<bool> SegmentErasure::has_deleted_records(const records::BatchView& batch) {
  if (!batch.is_v2()) return batch.last_offset() < log_start_;
  if (batch.is_control() || batch.base_offset() >= log_start_) return false;
  if (batch.last_offset() < log_start_) return batch.record_count() != 0;
  bool has_any = false;
  const auto look = [&](const records::RecordView& record) -> Result<> {
    has_any |= record.offset < log_start_;
    return {};
  };
  DOHLE_TRY(records::for_each(batch, look, &decompressor_));
  return has_any;
}

Result<> SegmentErasure::copy_batch(const records::BatchView& batch) {
  last_ = {.base = batch.base_offset(), .epoch = batch.leader_epoch()};
  DOHLE_ASSIGN(const bool has_deleted, has_deleted_records(batch));
  if (!has_deleted) return copy_.append(batch.bytes());
  if (!batch.is_v2()) return {};
  const bool is_all_deleted = batch.last_offset() < log_start_;
  DOHLE_ASSIGN(const auto codec, batch.compression());
  records::BatchBuilder builder(options_like(batch, is_all_deleted ? records::CompressionType::kNone : codec));
  bool is_empty = true;
  const auto keep = [&](const records::RecordView& record) -> Result<> {
    if (record.offset < log_start_) return {};
    builder.append_at(record.offset, record.timestamp_ms, record.key, record.value, record.headers);
    is_empty = false;
    return {};
  };
  if (!is_all_deleted) DOHLE_TRY(records::for_each(batch, keep, &decompressor_));
  builder.override_last_offset(batch.last_offset());
  if (is_empty) builder.set_max_timestamp_ms(batch.max_timestamp());
  rebuilt_.clear();
  builder.build_onto(rebuilt_);
  return copy_.append(rebuilt_);
}

}  // namespace dohle::storage
