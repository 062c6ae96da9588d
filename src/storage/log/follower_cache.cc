#include "log/follower_cache.h"

#include <algorithm>
#include <utility>

namespace dohle::storage {
namespace {

std::uint64_t bytes_between_marks(const FollowerCache::End& end) {
  constexpr std::uint64_t kUsualBytes = std::uint64_t{1} << 20U;
  constexpr std::uint64_t kMarksPerSmallSegment = 8;
  // Keeps the cost of copying the producers small beside that of writing the bytes.
  constexpr std::uint64_t kBytesPerProducer = std::uint64_t{16} << 10U;
  const std::uint64_t usual = std::max(kUsualBytes, kBytesPerProducer * end.producers.size());
  return std::min(usual, end.segment_bytes / kMarksPerSmallSegment);
}

}  // namespace

std::optional<FollowerCache::Range> FollowerCache::advance(const End& end) {
  if (end.position < (next_ ? next_->position : 0) + bytes_between_marks(end)) return std::nullopt;
  if (next_ && next_->offset > end.high_watermark) return std::nullopt;
  const std::uint64_t previous = committed_ ? committed_->position : 0;
  committed_ = std::exchange(next_, Mark{end.offset, end.position, end.producers});
  if (std::exchange(was_read_, false)) drop_from_ = end.position;
  if (!committed_ || committed_->position <= drop_from_) return std::nullopt;
  // Each range is dropped twice: the first time only starts the writeback of pages that are durable in the journal.
  const std::uint64_t from = std::exchange(drop_from_, std::max(drop_from_, previous));
  return Range{from, committed_->position - from};
}

}  // namespace dohle::storage
