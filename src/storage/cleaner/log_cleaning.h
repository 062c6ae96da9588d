// LogCleaning: the work of cleaning one log, in steps that a thread takes while the log's shard goes on: first the keys
// of the dirty part are noted, then each group of segments is written anew. Blocks; any thread, one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/log_config.h>

#include "cleaner/batch_cleaner.h"
#include "cleaner/clean_plan.h"
#include "cleaner/cleaned_segment.h"
#include "cleaner/cleaned_transactions.h"
#include "cleaner/key_offsets.h"
#include "cleaner/segment_walk.h"

namespace dohle::storage {

class LogCleaning {
 public:
  struct Setup {
    runtime::FileSystem& files;
    std::string directory;  // the partition's
    LogConfig config;
    std::vector<CleanableSegment> segments;
    CleaningPlan plan;
    std::vector<AbortedTxn> aborted;
    ActiveProducers producers;
    std::int64_t now_ms = 0;
    std::size_t most_keys = 0;
    double load_factor = 1;
    std::uint64_t seed = 0;
    Offset keeps_tombstones_from{kMaxLong};  // and markers: a replica may still need them
  };
  explicit LogCleaning(Setup setup);

  // Notes keys, a few MiB of log at a time. True: it is done, or the table is full.
  [[nodiscard]] Result<bool> note_keys();
  // Up to here the log is clean once all groups are.
  [[nodiscard]] Offset mapped_end() const { return mapped_end_; }

  // Once keys are noted: which segments are cleaned together.
  [[nodiscard]] std::vector<std::vector<CleanableSegment>> groups() const;
  void begin(const std::vector<CleanableSegment>& group);
  // Cleans a few MiB of the group. True: its segment is whole and durable.
  [[nodiscard]] Result<bool> clean_some();
  [[nodiscard]] CleanedSegment& cleaned() { return *cleaned_; }

  [[nodiscard]] std::uint64_t bytes_read() const { return walk_.bytes_read(); }
  [[nodiscard]] double table_use() const;
  [[nodiscard]] bool has_kept_tombstones() const { return cleaner_ && cleaner_->has_kept_tombstones(); }

 private:
  [[nodiscard]] Result<bool> note_keys_of(const records::BatchView& batch);

  Setup setup_;
  std::optional<KeyOffsets> latest_;  // allocated by the first step, off the shard
  std::vector<std::pair<KeyOffsets::Digest, Offset>> keys_;  // of a batch
  Offset mapped_end_;
  SegmentWalk walk_;
  records::Decompressor decompressor_;
  std::optional<CleanedTransactions> transactions_;
  std::optional<BatchCleaner> cleaner_;
  std::optional<CleanedSegment> cleaned_;
  Offset group_end_;
  CleanedSegment::LastBatch last_;  // that was read to be cleaned
  std::vector<std::uint8_t> left_;  // of a batch
};

}  // namespace dohle::storage
