#include "segment/file_work.h"

#include <algorithm>

#include <base/mark.h>

#include "segment/buffered_file.h"
#include "segment/reused_file.h"

namespace dohle::storage {

namespace {

constexpr std::uint64_t kMinStep = 32U << 10U;
constexpr std::uint64_t kMaxStep = 8U << 20U;

Result<> make_empty(WorkFile& file, runtime::FileSystem& fs) {
  if (file.file) return file.file->truncate(0);
  DOHLE_ASSIGN(file.file, fs.open(*file.path, runtime::OpenMode::kTruncate));
  return {};
}

}  // namespace

Result<> WorkFile::open(runtime::FileSystem& fs) {
  if (file) return {};
  DOHLE_ASSIGN(file, fs.open(*path, runtime::OpenMode::kCreate));
  return {};
}

Result<> WorkFile::truncate(runtime::FileSystem& fs, std::uint64_t size) {
  DOHLE_TRY(open(fs));
  return file->truncate(size);
}

Result<> IndexWrite::run(runtime::FileSystem& fs) {
  if (entries.empty()) return {};
  DOHLE_TRY(file.open(fs));
  auto written = file.file->write_at(at, entries);
  done = written.has_value();
  return !written && written.error().code == Errc::kNoSpace && !all ? Result<>{} : written;
}

Result<> SegmentWrite::reserve() {
  const std::uint64_t needed = size + bytes.size();
  if (needed <= tail.asked) return {};
  const std::uint64_t step =
      std::max<std::uint64_t>(bytes.size(), follows_large ? kMaxStep : std::clamp(size, kMinStep, kMaxStep));
  auto reserved = log.file->allocate(size, step);
  if (!reserved && reserved.error().code == Errc::kNoSpace && step > bytes.size()) {
    reserved = log.file->allocate(size, bytes.size());
    if (reserved) tail.allocated = tail.asked = needed;
    return reserved;
  }
  if (!reserved && reserved.error().code != Errc::kUnsupported) return reserved;
  tail.asked = size + step;
  if (reserved) tail.allocated = tail.asked;
  return {};
}

// Only where the file has blocks, because a full disk must reject the append.
bool SegmentWrite::may_buffer() const {
  return buffered != nullptr && !tail.is_unknown && size >= tail.stale_end && size + bytes.size() <= tail.allocated;
}

bool SegmentWrite::run_in_memory() {
  if (!may_buffer() || !offset_index.entries.empty() || !time_index.entries.empty()) return false;
  done = buffered->try_collect(size, bytes);
  return done;
}

Result<> SegmentWrite::write() {
  if (size < tail.stale_end) return append_over_stale(*log.file, size, bytes, tail.stale_end);
  if (exact) return log.file->write_at(size, bytes);
  if (may_buffer() && buffered->buffered_bytes() > 0) return buffered->collect(size, bytes);
  if (may_buffer() && buffered->try_collect(size, bytes)) return {};
  DOHLE_ASSIGN(const std::uint64_t reaches, log.file->append_at(size, bytes, tail.allocated));
  tail.length = std::max(tail.length, reaches);
  return {};
}

Result<> SegmentWrite::run(runtime::FileSystem& fs) {
  DOHLE_TRY(log.open(fs));
  if (tail.is_unknown) {
    DOHLE_TRY(log.file->truncate(size));
    tail.is_unknown = false;
    tail.allocated = tail.asked = tail.stale_end = size;
  }
  // The entries are those of earlier batches. They come first, so that a failure leaves nothing appended.
  DOHLE_TRY(offset_index.run(fs));
  DOHLE_TRY(time_index.run(fs));
  DOHLE_TRY(reserve());
  if (auto written = write(); !written) {
    DOHLE_MARK("storage.failed_write_cut");
    tail.is_unknown = !log.file->truncate(size).has_value();
    tail.allocated = tail.asked = tail.stale_end = size;
    return written;
  }
  done = true;
  return {};
}

Result<> SegmentSeal::run(runtime::FileSystem& fs) {
  DOHLE_TRY(log.open(fs));
  DOHLE_TRY(time_index.file.open(fs));
  DOHLE_TRY(offset_index.file.open(fs));
  DOHLE_TRY(time_index.run(fs));
  DOHLE_TRY(offset_index.run(fs));
  if (cut) DOHLE_TRY(log.file->truncate(size));
  done = true;
  return {};
}

Result<> SegmentFiles::run(runtime::FileSystem& fs) {
  DOHLE_TRY(make_empty(log, fs));
  DOHLE_TRY(make_empty(offset_index, fs));
  DOHLE_TRY(make_empty(time_index, fs));
  if (auto gone = fs.remove_file(*transaction_index); !gone && gone.error().code != Errc::kNotFound) return gone;
  done = true;
  if (!spare.empty()) reuse_spare(fs);
  return {};
}

// The last step, so that no failure leaves a stale file in a segment that the log does not know.
void SegmentFiles::reuse_spare(runtime::FileSystem& fs) {
  const auto size = fs.file_size(spare);
  if (!size || !fs.is_reusable(spare) || !fs.rename(spare, *log.path)) return;
  DOHLE_MARK("storage.segment_file_reused");
  log.file = nullptr;
  stale_end = *size;
}

Result<> WholeFile::run(runtime::FileSystem& fs) {
  const std::string first = replaces ? path + ".tmp" : path;
  DOHLE_ASSIGN(auto opened, fs.open(first, runtime::OpenMode::kTruncate));
  DOHLE_TRY(opened->write_at(0, as_bytes(content)));
  if (replaces) DOHLE_TRY(fs.rename(first, path));
  file = std::move(opened);
  return {};
}

}  // namespace dohle::storage
