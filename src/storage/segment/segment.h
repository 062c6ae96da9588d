// Segment: a stretch of a log in one file, with its indexes. Positions are bytes in the file.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/file_system.h>
#include <storage/log_config.h>

#include <storage/batch_scan.h>
#include <storage/log_types.h>

#include "segment/file_work.h"
#include "segment/offset_index.h"
#include "segment/open_files.h"
#include "segment/time_index.h"
#include "segment/transaction_index.h"

namespace dohle::storage {

struct SegmentSetup {
  runtime::FileSystem& files;
  OpenFiles& pool;
  const std::string& directory;
  Offset base;
  std::int64_t created_ms = 0;  // wall clock
  std::int64_t roll_jitter_ms = 0;
};

// What a directory listing says of a segment's files.
struct SegmentSizes {
  std::uint64_t log = 0;
  std::optional<std::uint64_t> offset_index;
  std::optional<std::uint64_t> time_index;
  bool transaction_index = false;
};

// A file that a running log relies on.
struct ExpectedFile {
  std::string path;
  std::uint64_t min_size = 0;
  Offset segment = kNoOffset;  // none: it belongs to the whole log
  runtime::FileRef open;       // null unless it is open
  bool is_missing = false;
  bool is_recreated = false;
  [[nodiscard]] bool is_restored() const { return is_recreated && open != nullptr; }
};

// What an append is about to bring, as far as rolling is concerned.
struct RollQuestion {
  std::uint64_t bytes = 0;
  Offset last_offset;
  std::int64_t max_timestamp = -1;
  const runtime::Clock& clock;  // asked where records have no timestamps
};

class Segment {
 public:
  // A new, empty segment; existing files are emptied. It must not be used before finish_create().
  [[nodiscard]] static std::unique_ptr<Segment> to_create(const SegmentSetup& setup);
  [[nodiscard]] SegmentFiles prepare_create();
  void finish_create(const SegmentFiles& files);
  // An existing one, as it is: reads nothing. Missing or damaged indexes show in load_indexes().
  [[nodiscard]] static Result<std::unique_ptr<Segment>> open(const SegmentSetup& setup, const SegmentSizes& sizes);
  // kNotFound without an offset index, kCorrupt with a damaged one. A missing time index is created. Looks into the
  // files only when asked to `verify`: after a clean stop their sizes are enough.
  [[nodiscard]] Result<> load_indexes(const SegmentSizes& sizes, bool verify);

  [[nodiscard]] Offset base() const { return base_; }
  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  // For so many bytes more, blocks for MiBs to come have to be found, or given back behind a file that is full: the
  // file system may have to read from the disk for it.
  [[nodiscard]] bool grows_by_much(std::uint64_t bytes, std::int32_t segment_bytes) const {
    constexpr std::uint64_t kMuch = 1U << 20U;
    return size_ >= kMuch && size_ + bytes > std::min(tail_.asked, static_cast<std::uint64_t>(segment_bytes));
  }
  // An append is prepared, run, and finished however it went. `batches` describe its bytes, one after the other. All or
  // nothing: a short write is cut off.
  // With `buffers`, small appends to a busy segment stay in memory for a while.
  [[nodiscard]] Result<SegmentWrite> prepare_append(Bytes bytes, Probe probe = nullptr,
                                                    WriteBuffers* buffers = nullptr);
  void finish_append(const SegmentWrite& write, std::span<const BatchPlace> batches, std::int32_t index_interval_bytes);
  // Whether the append needs a new segment whatever the age of this one.
  [[nodiscard]] bool must_roll(const RollQuestion& question, const LogConfig& config);
  [[nodiscard]] Result<bool> should_roll(const RollQuestion& question, const LogConfig& config, Probe probe = nullptr);

  // The first batch that ends at or after `offset`, looked for from its index entry on. Nothing beyond the last batch;
  // kCorrupt when it lay where the headers have rotted, and not when it lies behind that.
  [[nodiscard]] Result<std::optional<BatchPlace>> find(Offset offset, Probe probe = nullptr);
  [[nodiscard]] Result<std::optional<BatchPlace>> find(Offset offset, OffsetIndex::Window& window, Probe probe);
  // After the last record; the base offset when empty.
  [[nodiscard]] Result<Offset> read_next_offset();
  // After the highest offset below `limit` that the last entry of an index names; the base offset when there is none.
  [[nodiscard]] Result<Offset> indexed_end(Offset limit, Probe probe = nullptr);
  // kCorrupt when the file ends before a batch that its indexes name. Compaction rewrites the indexes, so its gaps do
  // not count. `limit` is the base offset of the next segment.
  [[nodiscard]] Result<> check_tail(Offset limit, Probe probe);
  // Adds an index entry from which check_tail() learns, also after a restart, that batches up to `end` are missing.
  [[nodiscard]] Result<> note_missing_tail(Offset end);
  // It stands for a segment that has lost all its batches: it is empty, and its offset index has one entry, for
  // position 0. No append makes such an entry.
  [[nodiscard]] bool is_stub();
  void list_files(std::vector<ExpectedFile>& into, bool with_descriptors);
  // One of those was found missing or short. An index whose content is lost is emptied, or written again from memory.
  [[nodiscard]] Result<> reopen(const ExpectedFile& file);
  // The largest timestamp and its batch's last offset; (-1, base) when there is none.
  [[nodiscard]] Result<TimeIndexEntry> max_timestamp(Probe probe = nullptr);
  // Wall clock of the last append. For a segment of an earlier run it is the file's modification time, read once.
  [[nodiscard]] Result<std::int64_t> written_ms();
  void set_written_ms(std::int64_t written_ms) { written_ms_ = written_ms; }
  // Wall clock of its creation, or of its load.
  [[nodiscard]] std::int64_t created_ms() const { return created_ms_; }
  // For retention: written_ms() when no record has a timestamp.
  [[nodiscard]] Result<std::int64_t> retention_timestamp(Probe probe = nullptr);
  // -1 when it has none, or the segment no batch.
  [[nodiscard]] Result<std::int64_t> first_batch_timestamp(Probe probe);
  // The first record at or after both; nothing when there is none.
  [[nodiscard]] Result<std::optional<TimestampOffset>> find_by_timestamp(std::int64_t timestamp, Offset from,
                                                                         Probe probe);
  [[nodiscard]] Result<runtime::FileRef> file(Probe probe = nullptr) { return log_.get(probe); }
  // Whoever opens path() must first write this buffer, unless it is null.
  [[nodiscard]] std::shared_ptr<BufferedFile> buffer() const { return log_.if_buffered(); }

  // Cuts what begins at or above `offset`; returns the bytes cut.
  [[nodiscard]] Result<std::uint64_t> truncate_to(Offset offset, std::int64_t now_ms);
  // No more appends: the time index gets the maximum, indexes are written out, spare blocks given back.
  [[nodiscard]] Result<> seal();
  // In three steps, as an append.
  [[nodiscard]] Result<SegmentSeal> prepare_seal(Probe probe = nullptr);
  void finish_seal(const SegmentSeal& seal);
  // The file goes on beyond the last batch, for small appends to come.
  [[nodiscard]] bool grew_ahead() const { return tail_.length > size_; }
  // The file is a reused one, and still has data of its previous segment.
  [[nodiscard]] bool has_stale_tail() const { return tail_.stale_end > size_; }
  // For a new segment whose file may be reused later, which needs the positions for scrub_for_reuse().
  void track_split_headers() { split_headers_ = std::make_unique<std::vector<std::uint32_t>>(); }
  // Null if they are not known, or if there are so many that reuse does not pay.
  [[nodiscard]] std::unique_ptr<std::vector<std::uint32_t>> take_split_headers() { return std::move(split_headers_); }
  // For a caller that truncates the file to size() on another thread.
  [[nodiscard]] WorkFile prepare_fit() { return log_.for_work(); }
  void finish_fit(const WorkFile& file, bool is_done);
  // Of the transaction index, when there is one.
  [[nodiscard]] runtime::FileRef transaction_file();
  // Files to sync so that data, or with `indexes` everything, is durable.
  [[nodiscard]] Result<> collect_files(std::vector<runtime::FileRef>& into, bool indexes);

  // Renames all files to .deleted; absent ones are skipped. Returns the new paths.
  [[nodiscard]] Result<std::vector<std::string>> rename_to_deleted();
  void move_to(OpenFiles& pool);

  [[nodiscard]] OffsetIndex& offset_index() { return index_; }
  [[nodiscard]] TransactionIndex& transaction_index() { return txn_index_; }
  [[nodiscard]] const std::string& path() const { return log_.path(); }

  // A walk over its batches has passed a damaged one; the log asks after a start.
  void note_skipped_damage() { skipped_damage_ = true; }
  [[nodiscard]] bool take_skipped_damage() { return std::exchange(skipped_damage_, false); }

  // Starts the indexes anew; for recovery, which appends to them as it reads.
  [[nodiscard]] Result<> reset_indexes();
  // At the end of that. The one entry that a clean stop left of a small segment stays when it is right: to free its
  // block takes longer than all else of such a recovery.
  [[nodiscard]] Result<> settle_time_index();
  void note_recovered(const TimeIndexEntry& batch);
  [[nodiscard]] Result<> add_index_entry(Offset offset, std::uint64_t position);
  [[nodiscard]] Result<> cut_to(std::uint64_t bytes);
  // These bytes at `position`, which is no further than the end.
  [[nodiscard]] Result<> put_back(std::uint64_t position, Bytes bytes);
  // Writes what is there from `offset` on once more, so that the next sync cannot but write it.
  [[nodiscard]] Result<> write_again(Offset offset);

 private:
  [[nodiscard]] bool may_follow(const BatchPlace& before, const BatchPlace& batch) const;
  [[nodiscard]] std::array<LazyFile*, 4> all_files();
  [[nodiscard]] Result<BatchPlace> place_behind(const runtime::FileRef& file, const std::optional<BatchPlace>& before,
                                                std::uint64_t position, Probe probe);
  [[nodiscard]] std::unexpected<Error> damaged_at(std::uint64_t position) const;
  [[nodiscard]] Result<BatchHeaderScanner> scan_towards(Offset offset, OffsetIndex::Window& window,
                                                        Probe probe = nullptr);
  Segment(const SegmentSetup& setup);
  void note_split_header(std::uint64_t position);
  [[nodiscard]] Result<TimeIndexEntry> scan_max_timestamp();
  [[nodiscard]] Result<std::optional<BatchPlace>> find_truncation(Offset offset);

  // First what each append looks at: side by side.
  Offset base_;
  std::uint64_t size_ = 0;
  FileTail tail_;
  std::unique_ptr<std::vector<std::uint32_t>> split_headers_;
  std::uint32_t appends_until_buffered_ = 64;  // the few records of a quiet log are in its file at once
  bool index_damage_told_ = false;
  bool skipped_damage_ = false;
  bool time_entry_is_doubtful_ = false;  // between reset_indexes() and settle_time_index()
  std::uint64_t bytes_since_index_entry_ = 0;
  std::int64_t created_ms_;
  std::int64_t roll_jitter_ms_;
  std::optional<std::int64_t> first_timestamp_;
  std::optional<std::int64_t> written_ms_;       // nothing: not read yet
  std::optional<TimeIndexEntry> max_timestamp_;  // nothing: not read yet
  LazyFile log_;
  OffsetIndex index_;
  TimeIndex time_index_;
  TransactionIndex txn_index_;
  runtime::FileSystem& files_;
};

}  // namespace dohle::storage
