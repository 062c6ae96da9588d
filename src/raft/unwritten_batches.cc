#include "unwritten_batches.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <records/batch.h>

namespace dohle::raft {

Result<> UnwrittenBatches::append(Bytes batches, Offset log_end, LeaderEpoch epoch) {
  if (bytes_ >= kMaxBytes) return fail(Errc::kNoSpace, "the disk is full, and so is the buffer for unwritten metadata");
  std::vector<Batch> added;
  records::BatchCursor cursor(batches);
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch || batch->leader_epoch() > epoch) break;
    if (!batch->crc_ok() || batch->base_offset() != log_end || batch->next_offset() <= log_end) {
      return fail(Errc::kCorrupt, fmt::format("the batch at offset {} is damaged", log_end.value()));
    }
    log_end = batch->next_offset();
    added.push_back({.end = {log_end, batch->leader_epoch()}, .bytes = {batch->bytes().begin(), batch->bytes().end()}});
  }
  for (Batch& batch : added) {
    bytes_ += batch.bytes.size();
    batches_.push_back(std::move(batch));
  }
  return {};
}

void UnwrittenBatches::truncate_to(Offset offset) {
  while (!batches_.empty() && batches_.back().end.offset > offset) {
    bytes_ -= batches_.back().bytes.size();
    batches_.pop_back();
  }
}

void UnwrittenBatches::pop_front() {
  bytes_ -= batches_.front().bytes.size();
  batches_.pop_front();
}

std::optional<OffsetAndEpoch> UnwrittenBatches::end_offset_for_epoch(LeaderEpoch epoch) const {
  const auto later =
      std::ranges::partition_point(batches_, [epoch](const Batch& batch) { return batch.end.epoch <= epoch; });
  return later == batches_.begin() ? std::nullopt : std::optional(std::prev(later)->end);
}

const UnwrittenBatches::Batch* UnwrittenBatches::find(Offset offset) const {
  const auto at =
      std::ranges::partition_point(batches_, [offset](const Batch& batch) { return batch.end.offset <= offset; });
  return at == batches_.end() ? nullptr : &*at;
}

}  // namespace dohle::raft
