// SavedRecords: reads a file of truncated records (storage/truncated_file.h), and decides which batches a consumer of
// committed records would have seen. Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <runtime/file_system.h>
#include <storage/batch_scan.h>
#include <storage/truncated_file.h>

namespace dohle::app {

class SavedRecords {
 public:
  struct Counts {
    std::int64_t complete = 0;  // records outside transactions, or of committed ones
    std::int64_t aborted = 0;
    std::int64_t open = 0;  // of transactions whose marker is not in the file
  };

  // Checks every batch. kMalformed for another kind of file, kCorrupt for a damaged one.
  [[nodiscard]] static Result<SavedRecords> open(runtime::FileSystem& files, const std::string& path);

  [[nodiscard]] const storage::TruncatedHeader& header() const { return header_; }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] bool has_markers() const { return !markers_.empty(); }
  // After the last batch: below header().end if the size limit was reached.
  [[nodiscard]] Offset end() const { return end_; }
  // The next batch to restore, valid until the next call; nothing at the end.
  [[nodiscard]] Result<std::optional<records::BatchView>> next(bool with_open_transactions);

 private:
  SavedRecords(storage::TruncatedHeader header, const storage::BatchFileReader& reader)
      : header_(std::move(header)), end_(header_.first), reader_(reader) {}
  [[nodiscard]] Result<> survey(std::uint64_t size);

  storage::TruncatedHeader header_;
  Offset end_;
  storage::BatchFileReader reader_;
  Counts counts_;
  std::map<std::pair<ProducerId, Offset>, bool> markers_;  // by producer and offset: whether it commits
};

}  // namespace dohle::app
