// SegmentWalk: the batches of neighbouring segments, from file to file. For the cleaner, which must drop nothing for
// being damaged: that ends the walk with an error. Blocks; any thread, one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <runtime/file_system.h>
#include <storage/batch_scan.h>

#include "cleaner/clean_plan.h"

namespace dohle::storage {

class SegmentWalk {
 public:
  SegmentWalk(runtime::FileSystem& files, std::string directory) : files_(files), directory_(std::move(directory)) {}
  // Abandons the previous segments. bytes_read() keeps counting.
  void start(std::vector<CleanableSegment> segments);
  // Valid until the next call; nothing at the end. kCorrupt for a damaged batch, kNotFound for a file that is gone.
  [[nodiscard]] Result<std::optional<records::BatchView>> next();
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  runtime::FileSystem& files_;
  std::string directory_;
  std::vector<CleanableSegment> segments_;
  std::size_t opened_ = 0;
  std::optional<BatchFileReader> reader_;  // of the last that was opened
  Offset next_{0};
  std::uint64_t bytes_read_ = 0;
};

}  // namespace dohle::storage
