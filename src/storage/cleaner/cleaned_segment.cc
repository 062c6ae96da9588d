#include "cleaner/cleaned_segment.h"

#include <utility>

#include <base/log.h>
#include <records/builder.h>

#include "files/log_files.h"

namespace dohle::storage {

namespace {

constexpr std::size_t kWriteBytes = std::size_t{1} << 20U;

}  // namespace

CleanedSegment::CleanedSegment(runtime::FileSystem& files, std::string directory, Offset base,
                               std::int32_t index_interval_bytes)
    : files_(files),
      directory_(std::move(directory)),
      base_(base),
      index_interval_bytes_(static_cast<std::uint64_t>(index_interval_bytes)),
      next_(base),
      largest_{-1, base},
      last_time_entry_{-1, base} {}

std::string CleanedSegment::path(std::string_view suffix, std::string_view state) const {
  return runtime::join_path(directory_, file_name(base_, suffix)).append(state);
}

// As an append fills the indexes of a segment.
void CleanedSegment::index(const records::BatchView& batch) {
  if (batch.max_timestamp() > largest_.timestamp) largest_ = {batch.max_timestamp(), batch.last_offset()};
  if (bytes_since_entry_ > index_interval_bytes_) {
    const OffsetIndexEntry entry{batch.last_offset(), static_cast<std::uint32_t>(sizes_.log)};
    offset_index_ += as_text(entry.encode(base_));
    if (largest_.timestamp > last_time_entry_.timestamp) {
      time_index_ += as_text(largest_.encode(base_));
      last_time_entry_ = largest_;
    }
    bytes_since_entry_ = 0;
  }
  bytes_since_entry_ += batch.size_bytes();
  sizes_.log += batch.size_bytes();
  next_ = batch.next_offset();
}

Result<> CleanedSegment::append(Bytes batches) {
  records::BatchCursor cursor(batches);
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch) break;
    index(*batch);
  }
  pending_.insert(pending_.end(), batches.begin(), batches.end());
  return pending_.size() < kWriteBytes ? Result<>{} : write_out();
}

Result<> CleanedSegment::write_out() {
  if (log_ == nullptr) {
    DOHLE_ASSIGN(log_, files_.open(path(kLogSuffix, kCleanedSuffix), runtime::OpenMode::kTruncate));
  }
  DOHLE_TRY(log_->write_at(written_, Bytes(pending_)));
  written_ += pending_.size();
  pending_.clear();
  return {};
}

void CleanedSegment::add_aborted(const std::vector<AbortedTxn>& transactions) {
  for (const AbortedTxn& txn : transactions) transaction_index_ += as_text(encode_transaction(txn));
}

Result<> CleanedSegment::write_file(std::string_view suffix, std::string_view content) {
  DOHLE_ASSIGN(const auto file, files_.open(path(suffix, kCleanedSuffix), runtime::OpenMode::kTruncate));
  if (!content.empty()) DOHLE_TRY(file->write_at(0, as_bytes(content)));
  return file->sync();
}

Result<> CleanedSegment::finish(Offset end, LastBatch last) {
  // With the place and the epoch of the one that was there: followers end where batches ended, and would cut what has
  // an older epoch than the leader knows of this place, again and again.
  if (next_ < end) {
    std::vector<std::uint8_t> empty;
    records::BatchBuilder builder({.base_offset = std::max(next_, last.base), .leader_epoch = last.epoch});
    builder.override_last_offset(end.prev());
    builder.build_onto(empty);
    DOHLE_TRY(append(empty));
  }
  DOHLE_TRY(write_out());
  DOHLE_TRY(log_->sync());
  log_.reset();
  // Retention reads the largest timestamp there.
  if (largest_.timestamp > last_time_entry_.timestamp) time_index_ += as_text(largest_.encode(base_));
  DOHLE_TRY(write_file(kIndexSuffix, offset_index_));
  DOHLE_TRY(write_file(kTimeIndexSuffix, time_index_));
  sizes_.offset_index = offset_index_.size();
  sizes_.time_index = time_index_.size();
  sizes_.transaction_index = !transaction_index_.empty();
  return sizes_.transaction_index ? write_file(kTxnIndexSuffix, transaction_index_) : Result<>{};
}

void CleanedSegment::set_modified_ms(std::int64_t wall_ms) {
  const auto done = files_.set_modified_ms(path(kLogSuffix, kCleanedSuffix), wall_ms);
  if (!done) log::warn("storage", "{}", done.error().message);
}

void CleanedSegment::remove() {
  log_.reset();
  for (const auto suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
    const auto removed = files_.remove_file(path(suffix, kCleanedSuffix));
    if (!removed && removed.error().code != Errc::kNotFound) log::warn("storage", "{}", removed.error().message);
  }
}

Result<> CleanedSegment::rename(std::string_view from, std::string_view to, bool log_first) {
  std::vector<std::string_view> suffixes{kIndexSuffix, kTimeIndexSuffix};
  if (sizes_.transaction_index) suffixes.push_back(kTxnIndexSuffix);
  suffixes.insert(log_first ? suffixes.begin() : suffixes.end(), kLogSuffix);
  for (const auto suffix : suffixes) DOHLE_TRY(files_.rename(path(suffix, from), path(suffix, to)));
  return {};
}

}  // namespace dohle::storage
