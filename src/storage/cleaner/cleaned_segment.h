// CleanedSegment: what neighbouring segments become, in files named .cleaned beside them until it takes their place.
// Blocks; any thread, one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>

#include "segment/segment.h"
#include "segment/transaction_index.h"

namespace dohle::storage {

class CleanedSegment {
 public:
  CleanedSegment(runtime::FileSystem& files, std::string directory, Offset base, std::int32_t index_interval_bytes);

  // Whole batches in order.
  [[nodiscard]] Result<> append(Bytes batches);
  void add_aborted(const std::vector<AbortedTxn>& transactions);
  // It ends at `end`, with an empty batch in place of the last one, if that is gone. Then its files are whole and
  // durable.
  struct LastBatch {
    Offset base = kNoOffset;
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  [[nodiscard]] Result<> finish(Offset end, LastBatch last);
  // Of the log file, after finish(). A failure is only logged.
  void set_modified_ms(std::int64_t wall_ms);
  void remove();
  // Gives all its files another suffix. The log's own is the last to leave .cleaned and the first to leave .swap: a
  // start takes over what has a log named .swap.
  [[nodiscard]] Result<> rename(std::string_view from, std::string_view to, bool log_first);

  [[nodiscard]] Offset base() const { return base_; }
  [[nodiscard]] const SegmentSizes& sizes() const { return sizes_; }

 private:
  void index(const records::BatchView& batch);
  [[nodiscard]] Result<> write_out();
  [[nodiscard]] std::string path(std::string_view suffix, std::string_view state) const;
  [[nodiscard]] Result<> write_file(std::string_view suffix, std::string_view content);

  runtime::FileSystem& files_;
  std::string directory_;
  Offset base_;
  std::uint64_t index_interval_bytes_;
  runtime::FileRef log_;
  std::vector<std::uint8_t> pending_;  // of the log
  std::uint64_t written_ = 0;
  Offset next_;
  std::uint64_t bytes_since_entry_ = 0;
  TimeIndexEntry largest_;
  TimeIndexEntry last_time_entry_;
  std::string offset_index_;
  std::string time_index_;
  std::string transaction_index_;
  SegmentSizes sizes_;
};

}  // namespace dohle::storage
