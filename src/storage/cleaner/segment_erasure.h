// SegmentErasure: copies a segment without its records below the log start offset. Every batch keeps its offsets and
// its producer, and transaction markers stay, so the copy has no gap and gives the same producer state.
// Blocks; any thread, one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <records/codec.h>
#include <runtime/file_system.h>

#include "cleaner/cleaned_segment.h"
#include "cleaner/segment_walk.h"

namespace dohle::storage {

class SegmentErasure {
 public:
  struct Setup {
    runtime::FileSystem& files;
    std::string directory;  // the partition's
    CleanableSegment segment;
    Offset end;  // where the next segment begins
    Offset log_start;
    std::int32_t index_interval_bytes = 0;
    std::vector<AbortedTxn> aborted;  // the segment's transaction index
  };
  explicit SegmentErasure(const Setup& setup);

  // Reads or copies a few MiB. True: it is done, and the copy is whole and durable unless nothing had to be erased.
  // kCorrupt for a damaged batch.
  [[nodiscard]] Result<bool> step();
  [[nodiscard]] bool has_found_records() const { return has_found_records_; }
  [[nodiscard]] CleanedSegment& copy() { return copy_; }

 private:
  [[nodiscard]] Result<bool> has_deleted_records(const records::BatchView& batch);
  [[nodiscard]] Result<> copy_batch(const records::BatchView& batch);

  CleanableSegment segment_;
  Offset end_;
  Offset log_start_;
  SegmentWalk walk_;
  CleanedSegment copy_;
  CleanedSegment::LastBatch last_;
  records::Decompressor decompressor_;
  std::vector<std::uint8_t> rebuilt_;
  bool has_found_records_ = false;
};

}  // namespace dohle::storage
