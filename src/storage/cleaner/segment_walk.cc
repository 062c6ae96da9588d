#include "cleaner/segment_walk.h"

#include <fmt/format.h>

#include "files/log_files.h"

namespace dohle::storage {

void SegmentWalk::start(std::vector<CleanableSegment> segments) {
  segments_ = std::move(segments);
  opened_ = 0;
  reader_.reset();
}

Result<std::optional<records::BatchView>> SegmentWalk::next() {
  const auto path = [&] { return runtime::join_path(directory_, file_name(segments_[opened_ - 1].base, kLogSuffix)); };
  while (!reader_ || reader_->position() == segments_[opened_ - 1].size) {
    reader_.reset();
    if (opened_ == segments_.size()) return std::nullopt;
    const CleanableSegment& segment = segments_[opened_++];
    DOHLE_ASSIGN(auto file, files_.open(path(), runtime::OpenMode::kRead));
    reader_.emplace(std::move(file), 0, segment.size);
    next_ = segment.base;
  }
  const std::uint64_t position = reader_->position();
  DOHLE_ASSIGN(const auto batch, reader_->next_sound());
  if (!batch || batch->last_offset() < next_) {
    return fail(Errc::kCorrupt, fmt::format("{} is damaged at position {}", path(), position));
  }
  next_ = batch->next_offset();
  bytes_read_ += batch->size_bytes();
  return batch;
}

}  // namespace dohle::storage
