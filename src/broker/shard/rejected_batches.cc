#include "shard/rejected_batches.h"

#include <base/collections.h>
#include <records/batch.h>

namespace dohle::broker {

BatchSequence BatchSequence::of(Bytes batch) {
  namespace layout = records::layout;
  if (batch.size() < records::kBatchHeaderBytes) return {};
  return {.producer_id = load_be<std::int64_t>(&batch[layout::kProducerId]),
          .epoch = load_be<std::int16_t>(&batch[layout::kProducerEpoch]),
          .first = load_be<std::int32_t>(&batch[layout::kBaseSequence]),
          .record_count = load_be<std::int32_t>(&batch[layout::kRecordCount])};
}

protocol::ErrorCode RejectedBatches::error_for(const TopicIdPartition& partition, const BatchSequence& batch,
                                               protocol::ErrorCode error) {
  if (batch.producer_id < 0 || batch.first < 0 || batch.record_count <= 0) return error;
  const std::pair key(partition, batch.producer_id);
  if (error == protocol::ErrorCode::kOutOfOrderSequenceNumber) {
    const Rejection* last = find_or_null(rejections_, key);
    if (last != nullptr && last->epoch == batch.epoch && last->next_sequence == batch.first) error = last->error;
  }
  if (!protocol::is_retriable(error)) return error;
  if (rejections_.size() >= kMaxEntries) rejections_.clear();
  rejections_[key] = {batch.epoch, records::increment_sequence(batch.first, batch.record_count), error};
  return error;
}

}  // namespace dohle::broker
