#include "produce/mirrored_batches.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include <protocol/mirror_produce.h>

namespace dohle::broker {
namespace {

// Leaves room for every later sum of offsets.
constexpr std::int64_t kMaxMirroredOffset = std::int64_t{1} << 62;

std::unexpected<Error> invalid_batch(Offset offset, std::string_view problem) {
  return fail(Errc::kInvalidRecord, fmt::format("The batch at offset {} {}", offset.value(), problem));
}

}  // namespace

MutableBytes MirroredBatches::writable(const records::BatchView& batch) const {
  return batches_.subspan(static_cast<std::size_t>(batch.bytes().data() - batches_.data()), batch.size_bytes());
}

Result<> MirroredBatches::begin_batch(const records::BatchView& batch) {
  const Offset base = batch.base_offset();
  if (!batch.is_v2()) return invalid_batch(base, "does not have magic 2");
  if (!batch.crc_ok()) return fail(Errc::kCorrupt, fmt::format("The batch at offset {} is corrupt", base.value()));
  if (base.value() < 0 || base.value() > kMaxMirroredOffset || batch.last_offset_delta() < 0) {
    return invalid_batch(base, "has offsets that are out of range");
  }
  if (batch.is_control()) return invalid_batch(base, "is a control batch");
  if (*batch.record_count() < 0) return invalid_batch(base, "has a negative record count");
  if (first_ == kNoOffset) first_ = end_ = base;
  if (base != end_) return invalid_batch(base, fmt::format("follows one that ends before offset {}", end_.value()));
  next_record_ = base;
  end_ = batch.next_offset();
  if (end_ - first_ > protocol::kMaxMirrorSpan) return invalid_batch(base, "ends too far from the first batch");
  if (batch.producer_id() != kNoProducerId || batch.is_transactional()) {
    const MutableBytes bytes = writable(batch);
    const auto bits = static_cast<std::int16_t>(batch.attribute_bits() & ~records::attributes::kTransactional);
    store_be<std::int16_t>(bytes.data() + records::layout::kAttributes, bits);
    records::set_producer_state(bytes, kNoProducerId, records::kNoProducerEpoch, records::kNoSequence);
  }
  reader_.emplace(batch, &decompressor_);
  return {};
}

Result<bool> MirroredBatches::advance(std::size_t budget_bytes) {
  for (std::size_t walked = 0; walked < budget_bytes;) {
    if (!reader_) {
      DOHLE_ASSIGN(const auto batch, cursor_.next());
      if (!batch && (first_ == kNoOffset || cursor_.consumed() < batches_.size())) {
        return fail(Errc::kCorrupt, "The records do not end with a complete batch");
      }
      if (!batch) return true;
      DOHLE_TRY(begin_batch(*batch));
      walked += records::kBatchHeaderBytes;
    }
    const auto has_record = reader_->next();
    if (!has_record) {
      return fail(Errc::kInvalidRecord, fmt::format("The record at or after offset {} cannot be read: {}",
                                                    next_record_.value(), has_record.error().message));
    }
    if (!*has_record) {
      reader_.reset();
      continue;
    }
    const records::RecordView& record = reader_->record();
    if (record.offset < next_record_ || record.offset >= end_) {
      return fail(Errc::kInvalidRecord, fmt::format("The record at offset {} is out of order", record.offset.value()));
    }
    next_record_ = record.offset.next();
    walked += std::max<std::size_t>(record.size_bytes, 1);
  }
  return false;
}

void MirroredBatches::set_leader_epoch(LeaderEpoch epoch) {
  records::BatchCursor cursor(batches_);
  while (const auto batch = cursor.next().value_or(std::nullopt)) records::set_leader_epoch(writable(*batch), epoch);
}

}  // namespace dohle::broker
