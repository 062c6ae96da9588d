#include "segment/segment.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <base/check.h>
#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <records/reader.h>

#include "files/log_files.h"
#include "segment/reused_file.h"
#include "segment/sound_batches.h"

namespace dohle::storage {

namespace {

// Beyond it, the second copy costs as much as the saved system call.
constexpr std::size_t kMaxBufferedAppendBytes = 8U << 10U;

std::string path_of(const SegmentSetup& setup, std::string_view suffix) {
  return runtime::join_path(setup.directory, file_name(setup.base, suffix));
}

std::int64_t max_segment_ms(const LogConfig& config) {
  if (config.cleanup_compact && config.max_compaction_lag_ms > 0) {
    return std::min(config.max_compaction_lag_ms, config.segment_ms);
  }
  return config.segment_ms;
}

// The larger of `max` and the timestamps of the remaining batches, up to the first corrupt header.
Result<TimeIndexEntry> max_timestamp_in(BatchHeaderScanner scanner, TimeIndexEntry max) {
  for (;;) {
    DOHLE_ASSIGN(const auto batch, scanner.next_intact());
    if (!batch) return max;
    if (batch->max_timestamp > max.timestamp) max = {batch->max_timestamp, batch->last_offset};
  }
}

}  // namespace

Segment::Segment(const SegmentSetup& setup)
    : base_(setup.base),
      created_ms_(setup.created_ms),
      roll_jitter_ms_(setup.roll_jitter_ms),
      log_(setup.files, setup.pool, path_of(setup, kLogSuffix)),
      index_(setup.files, setup.pool, path_of(setup, kIndexSuffix), setup.base),
      time_index_(setup.files, setup.pool, path_of(setup, kTimeIndexSuffix), setup.base),
      txn_index_(setup.files, setup.pool, path_of(setup, kTxnIndexSuffix)),
      files_(setup.files) {}

std::unique_ptr<Segment> Segment::to_create(const SegmentSetup& setup) {
  std::unique_ptr<Segment> segment(new Segment(setup));
  segment->max_timestamp_ = TimeIndexEntry{-1, setup.base};
  return segment;
}

SegmentFiles Segment::prepare_create() {
  return {.log = {&log_.path(), nullptr},
          .offset_index = {&index_.file().path(), nullptr},
          .time_index = {&time_index_.file().path(), nullptr},
          .transaction_index = &txn_index_.lazy().path()};
}

void Segment::finish_create(const SegmentFiles& files) {
  log_.adopt(files.log.file);
  index_.file().lazy().adopt(files.offset_index.file);
  time_index_.file().lazy().adopt(files.time_index.file);
}

Result<std::unique_ptr<Segment>> Segment::open(const SegmentSetup& setup, const SegmentSizes& sizes) {
  std::unique_ptr<Segment> segment(new Segment(setup));
  segment->size_ = sizes.log;
  if (segment->size_ > std::numeric_limits<std::int32_t>::max()) {
    return fail(Errc::kCorrupt, fmt::format("{} is larger than a segment can be", segment->log_.path()));
  }
  segment->tail_.allocated = segment->tail_.asked = segment->size_;
  return segment;
}

Result<> Segment::load_indexes(const SegmentSizes& sizes, bool verify) {
  if (!sizes.offset_index) return fail(Errc::kNotFound, fmt::format("{} is missing", index_.file().path()));
  DOHLE_TRY(index_.load(*sizes.offset_index, verify));
  if (sizes.time_index) {
    DOHLE_TRY(time_index_.load(*sizes.time_index, verify));
  } else {
    DOHLE_TRY(time_index_.reset());
  }
  return sizes.transaction_index ? txn_index_.load(base_) : Result<>{};
}

Result<SegmentWrite> Segment::prepare_append(Bytes bytes, Probe probe, WriteBuffers* buffers) {
  // Known from here on, so that the end of the append reads nothing.
  DOHLE_TRY(time_index_.last(probe));
  DOHLE_TRY(max_timestamp(probe));
  BufferedFile* buffered = nullptr;
  if (buffers != nullptr && (bytes.size() <= kMaxBufferedAppendBytes || log_.buffered_bytes() > 0)) {
    if (DOHLE_ODD("storage.early_buffering")) appends_until_buffered_ = 0;
    if (appends_until_buffered_ > 0) {
      --appends_until_buffered_;
    } else {
      buffered = log_.buffered(*buffers);
    }
  }
  return SegmentWrite{.log = log_.for_work(),
                      .offset_index = index_.file().prepare_write(false),
                      .time_index = time_index_.file().prepare_write(false),
                      .bytes = bytes,
                      .size = size_,
                      .tail = tail_,
                      .buffered = buffered};
}

void Segment::finish_append(const SegmentWrite& write, std::span<const BatchPlace> batches,
                            std::int32_t index_interval_bytes) {
  log_.adopt(write.log.file);
  index_.file().finish_write(write.offset_index);
  time_index_.file().finish_write(write.time_index);
  tail_ = write.tail;
  if (!write.done) return;
  if (!first_timestamp_ && size_ == 0 && !batches.empty()) first_timestamp_ = batches.front().max_timestamp;
  std::uint64_t position = size_;
  size_ += write.bytes.size();
  for (const auto& batch : batches) {
    if (batch.max_timestamp > max_timestamp_->timestamp)
      max_timestamp_ = TimeIndexEntry{batch.max_timestamp, batch.last_offset};
    if (bytes_since_index_entry_ > static_cast<std::uint64_t>(index_interval_bytes)) {
      index_.append(batch.last_offset, static_cast<std::uint32_t>(position));
      DOHLE_CHECK(time_index_.maybe_append(max_timestamp_->timestamp, max_timestamp_->offset).has_value());
      bytes_since_index_entry_ = 0;
    }
    if (split_headers_ && is_header_split(position)) note_split_header(position);
    position += batch.size;
    bytes_since_index_entry_ += batch.size;
  }
}

// Each one costs the write of a block. The limit is reached with batches of less than about 2.5 KiB.
void Segment::note_split_header(std::uint64_t position) {
  constexpr std::uint64_t kAlwaysTracked = 64;
  constexpr std::uint64_t kMinBytesForEach = 64U << 10U;
  split_headers_->push_back(static_cast<std::uint32_t>(position));
  if (split_headers_->size() > kAlwaysTracked + (size_ / kMinBytesForEach)) split_headers_.reset();
}

Result<> Segment::add_index_entry(Offset offset, std::uint64_t position) {
  if (std::exchange(time_entry_is_doubtful_, false)) DOHLE_TRY(time_index_.reset());
  index_.append(offset, static_cast<std::uint32_t>(position));
  DOHLE_ASSIGN(const TimeIndexEntry max, max_timestamp());
  DOHLE_TRY(time_index_.maybe_append(max.timestamp, max.offset));
  DOHLE_TRY(index_.file().write_out(false));
  return time_index_.file().write_out(false);
}

Result<std::int64_t> Segment::first_batch_timestamp(Probe probe) {
  if (!first_timestamp_ && size_ > 0) {
    DOHLE_ASSIGN(const auto file, log_.get(probe));
    DOHLE_ASSIGN(const auto first, BatchHeaderScanner(file, 0, size_, probe).next_intact());
    first_timestamp_ = first ? first->max_timestamp : -1;
  }
  return first_timestamp_.value_or(-1);
}

bool Segment::must_roll(const RollQuestion& question, const LogConfig& config) {
  const std::int64_t relative = question.last_offset - base_;
  if (relative < 0 || relative > std::numeric_limits<std::int32_t>::max()) return true;
  if (size_ == 0) return false;
  if (size_ + question.bytes > static_cast<std::uint64_t>(config.segment_bytes)) return true;
  return index_.is_full(config.segment_index_bytes) || time_index_.is_full(config.segment_index_bytes);
}

Result<bool> Segment::should_roll(const RollQuestion& question, const LogConfig& config, Probe probe) {
  if (must_roll(question, config)) return true;
  if (size_ == 0) return false;
  DOHLE_ASSIGN(const std::int64_t first, first_batch_timestamp(probe));
  const std::int64_t waited = first >= 0 ? question.max_timestamp - first : question.clock.wall_ms() - created_ms_;
  return waited > max_segment_ms(config) - roll_jitter_ms_;
}

Result<std::optional<BatchPlace>> Segment::find(Offset offset, Probe probe) {
  OffsetIndex::Window window;
  return find(offset, window, probe);
}

Result<std::optional<BatchPlace>> Segment::find(Offset offset, OffsetIndex::Window& window, Probe probe) {
  DOHLE_ASSIGN(BatchHeaderScanner scanner, scan_towards(offset, window, probe));
  DOHLE_ASSIGN(const auto file, log_.get(probe));
  std::optional<BatchPlace> before;
  for (;;) {
    DOHLE_ASSIGN(const auto batch, scanner.next_intact());
    const bool at_end = !batch && scanner.position() == size_;
    bool follows = at_end || (batch && (!before || may_follow(*before, *batch)));
    if (follows && before && before->last_offset < offset && (at_end || offset < batch->base_offset)) {
      // Offsets are missing after the batch: compaction removed them, or its length is corrupt and hides whole batches.
      DOHLE_ASSIGN(const auto sound, BatchFileReader(file, before->position, before->end(), probe).next_sound());
      follows = sound.has_value();
    }
    if (at_end && follows) return std::optional<BatchPlace>{};
    if (!follows) {
      // Whole batches were written: what cannot be followed has rotted, and is not the end of the log.
      auto behind = place_behind(file, before, scanner.position(), probe);
      if (at_end && !behind && behind.error().code == Errc::kCorrupt) return std::optional<BatchPlace>{};
      DOHLE_ASSIGN(before, std::move(behind));
      const bool hid_nothing = batch && before->position == batch->position;
      if (before->base_offset > offset && !hid_nothing) return damaged_at(scanner.position());
      scanner = BatchHeaderScanner(file, before->end(), size_, probe);
    } else {
      before = batch;
    }
    if (before->base_offset < offset && before->last_offset >= offset) {
      // Unless its header has rotted: a batch that ends behind the beginning of the next may hide it.
      DOHLE_ASSIGN(const auto behind, BatchHeaderScanner(file, scanner.position(), size_, probe).next_intact());
      if (behind && may_follow(*before, *behind) && behind->base_offset <= offset) continue;
    }
    if (before->last_offset >= offset) return before;
  }
}

// Or is it what a length that rotted points at?
bool Segment::may_follow(const BatchPlace& before, const BatchPlace& batch) const {
  return batch.base_offset > before.base_offset &&
         batch.base_offset - base_ <= std::numeric_limits<std::int32_t>::max();
}

// The next batch that can be used, behind one that cannot be followed: its own length may be what has rotted.
Result<BatchPlace> Segment::place_behind(const runtime::FileRef& file, const std::optional<BatchPlace>& before,
                                         std::uint64_t position, Probe probe) {
  const std::uint64_t from = before ? before->position : position;
  BatchFileReader reader(file, from, size_, probe);
  DOHLE_ASSIGN(const bool more, reader.skip_damage(from, before ? before->base_offset.next() : base_));
  if (!more) return damaged_at(position);
  BatchHeaderScanner behind(file, reader.position(), size_, probe);
  DOHLE_ASSIGN(const auto place, behind.next());
  if (!place) return damaged_at(position);
  return *place;
}

std::unexpected<Error> Segment::damaged_at(std::uint64_t position) const {
  return fail(Errc::kCorrupt, fmt::format("{}: no complete batch at position {}", path(), position));
}

// From where the index says, if a batch begins there that is not beyond what is looked for; an entry that rotted may
// point anywhere, and the search begins with the segment then.
Result<BatchHeaderScanner> Segment::scan_towards(Offset offset, OffsetIndex::Window& window, Probe probe) {
  DOHLE_ASSIGN(const OffsetIndex::Around around, index_.find(offset, window, probe));
  const OffsetIndexEntry entry = around.last;
  DOHLE_ASSIGN(const auto file, log_.get(probe));
  if (around.next && around.next->position - entry.position >= 2 * BatchHeaderScanner::kLargeBatch) {
    // Entries this far apart are those of large batches, which have one each; a reader goes on where one begins.
    BatchHeaderScanner scanner(file, around.next->position, size_, probe, true);
    const auto there = scanner.next();
    scanner.go_to(around.next->position);
    if (there && *there && (*there)->base_offset == offset) return scanner;
  }
  BatchHeaderScanner scanner(file, entry.position, size_, probe);
  if (entry.position == 0) return scanner;
  DOHLE_ASSIGN(const auto there, scanner.next_intact());
  scanner.go_to(entry.position);
  if (there && there->base_offset >= base_ && there->base_offset <= offset) return scanner;
  DOHLE_MARK("storage.index_entry_refused");
  scanner.go_to(0);
  if (std::exchange(index_damage_told_, true)) return scanner;
  log::error("storage", "{}: no batch at {}, where the offset index says that offset {} may be: searching without it",
             path(), entry.position, offset.value());
  return scanner;
}

Result<Offset> Segment::read_next_offset() {
  if (size_ == 0) return base_;
  DOHLE_ASSIGN(const OffsetIndexEntry last, index_.last());
  OffsetIndex::Window window;
  DOHLE_ASSIGN(BatchHeaderScanner scanner, scan_towards(std::max(last.offset, base_), window));
  Offset next = base_;
  for (;;) {
    DOHLE_ASSIGN(const auto batch, scanner.next_intact());
    if (!batch && scanner.position() < size_) return damaged_at(scanner.position());
    if (!batch) return next;
    next = batch->last_offset.next();
  }
}

Result<Offset> Segment::indexed_end(Offset limit, Probe probe) {
  DOHLE_ASSIGN(const OffsetIndexEntry by_offset, index_.last(probe));
  DOHLE_ASSIGN(const TimeIndexEntry by_time, time_index_.last(probe));
  Offset end = base_;
  if (index_.file().entries() > 0 && by_offset.offset < limit) end = std::max(end, by_offset.offset.next());
  if (by_time.timestamp > 0 && by_time.offset < limit) end = std::max(end, by_time.offset.next());
  return end;
}

Result<> Segment::check_tail(Offset limit, Probe probe) {
  const auto indexed = indexed_end(limit, probe);
  if (!indexed && indexed.error().code != Errc::kCorrupt) return fail(indexed.error());
  const Offset end = indexed.value_or(base_);
  if (end == base_) return {};
  const auto batch = find(end.prev(), probe);
  if (!batch && batch.error().code != Errc::kCorrupt) return fail(batch.error());
  if (!batch || *batch) return {};  // other damage is reported by the reads that reach it
  return fail(Errc::kCorrupt, fmt::format("{} ends before offset {}, which it contained", path(), end.prev().value()));
}

Result<> Segment::note_missing_tail(Offset end) {
  if (end.prev() - base_ > std::numeric_limits<std::int32_t>::max()) return {};
  DOHLE_ASSIGN(const OffsetIndexEntry last, index_.last());
  const bool is_known = index_.file().entries() > 0 && last.offset >= end.prev();
  if (!is_known) index_.append(end.prev(), static_cast<std::uint32_t>(size_));
  note_skipped_damage();
  return {};
}

bool Segment::is_stub() {
  if (size_ > 0 || index_.file().entries() != 1) return false;
  const auto entry = index_.last();
  return entry && entry->position == 0;
}

void Segment::list_files(std::vector<ExpectedFile>& into, bool with_descriptors) {
  const auto add = [&](const LazyFile& file, std::uint64_t size) {
    into.push_back(
        {.path = file.path(), .min_size = size, .segment = base_, .open = with_descriptors ? file.if_open() : nullptr});
  };
  add(log_, size_ - std::min<std::uint64_t>(size_, log_.buffered_bytes()));
  add(index_.file().lazy(), index_.file().written_bytes());
  add(time_index_.file().lazy(), time_index_.file().written_bytes());
  if (txn_index_.written_bytes() > 0) add(txn_index_.lazy(), txn_index_.written_bytes());
}

Result<> Segment::reopen(const ExpectedFile& file) {
  for (LazyFile* each : all_files()) {
    if (each->path() == file.path) each->drop();
  }
  if (file.path == log_.path()) split_headers_.reset();
  tail_.is_unknown |= file.path == log_.path() && tail_.allocated > size_;  // the blocks beyond its end are gone
  if (file.is_restored()) return {};
  if (file.path == index_.file().path()) return index_.file().reset();
  if (file.path == time_index_.file().path()) return time_index_.reset();
  if (file.path == txn_index_.lazy().path()) return txn_index_.write_again();
  return {};
}

// A time index that has lost entries looks valid, and would let retention delete the segment early. So the last batches
// are consulted too.
Result<TimeIndexEntry> Segment::max_timestamp(Probe probe) {
  if (max_timestamp_) return *max_timestamp_;
  DOHLE_ASSIGN(TimeIndexEntry max, time_index_.last(probe));
  if (size_ == 0) return max_timestamp_.emplace(max);
  OffsetIndex::Window window;
  const auto last = index_.last(probe);
  if (!last && last.error().code != Errc::kCorrupt) return fail(last.error());
  auto tail = scan_towards(last ? std::max(last->offset, base_) : base_, window, probe);
  if (!tail && tail.error().code != Errc::kCorrupt && tail.error().code != Errc::kNotFound) return fail(tail.error());
  if (tail) {
    DOHLE_ASSIGN(max, max_timestamp_in(std::move(*tail), max));
  }
  return max_timestamp_.emplace(max);
}

Result<std::int64_t> Segment::retention_timestamp(Probe probe) {
  DOHLE_ASSIGN(const TimeIndexEntry max, max_timestamp(probe));
  if (max.timestamp >= 0) return max.timestamp;
  return written_ms();
}

Result<std::int64_t> Segment::written_ms() {
  if (!written_ms_) {
    DOHLE_ASSIGN(written_ms_, files_.modified_ms(log_.path()));
  }
  return *written_ms_;
}

Result<TimeIndexEntry> Segment::scan_max_timestamp() {
  DOHLE_ASSIGN(TimeIndexEntry max, time_index_.last());
  // Both indexes get their entries together: the time index covers all batches before the last offset index entry.
  DOHLE_ASSIGN(const OffsetIndexEntry start, max.timestamp >= 0 ? index_.last() : index_.lookup(max.offset));
  DOHLE_ASSIGN(const auto file, log_.get());
  return max_timestamp_in(BatchHeaderScanner(file, start.position, size_), max);
}

Result<std::optional<TimestampOffset>> Segment::find_by_timestamp(std::int64_t timestamp, Offset from, Probe probe) {
  DOHLE_ASSIGN(const TimeIndexEntry lower, time_index_.lookup(timestamp, probe));
  OffsetIndex::Window window;
  DOHLE_ASSIGN(BatchHeaderScanner scanner, scan_towards(std::max(lower.offset, from), window, probe));
  DOHLE_ASSIGN(const auto file, log_.get(probe));
  for (;;) {
    DOHLE_ASSIGN(const auto place, scanner.next());
    if (!place) return std::nullopt;
    if (place->max_timestamp < timestamp || place->last_offset < from) continue;
    BatchFileReader reader(file, place->position, place->end(), probe);
    DOHLE_ASSIGN(const auto batch, reader.next());
    if (!batch) return std::nullopt;
    records::RecordReader records(*batch);
    for (;;) {
      DOHLE_ASSIGN(const bool more, records.next());
      if (!more) break;
      const auto& record = records.record();
      if (record.timestamp_ms < timestamp || record.offset < from) continue;
      return TimestampOffset{record.timestamp_ms, record.offset, place->leader_epoch};
    }
  }
}

// Like find(); where damage begins exactly at `offset`, its position.
Result<std::optional<BatchPlace>> Segment::find_truncation(Offset offset) {
  auto found = find(offset);
  if (found || found.error().code != Errc::kCorrupt) return found;
  DOHLE_ASSIGN(const OffsetIndexEntry start, index_.lookup(offset.prev()));
  DOHLE_TRY(each_sound_batch(
      *this, start.position,
      [offset](const records::BatchView& batch) { return Result<bool>(batch.base_offset() < offset); },
      [&](std::uint64_t at, Offset next, bool /*more*/) {
        if (next == offset && !found) found = BatchPlace{.position = at};
      }));
  return found;
}

Result<std::uint64_t> Segment::truncate_to(Offset offset, std::int64_t now_ms) {
  DOHLE_ASSIGN(const auto batch, find_truncation(offset));
  DOHLE_TRY(index_.truncate_to(offset));
  DOHLE_TRY(time_index_.truncate_to(offset));
  DOHLE_TRY(txn_index_.truncate_to(offset));
  std::uint64_t cut = 0;
  if (batch) {
    cut = size_ - batch->position;
    DOHLE_TRY(cut_to(batch->position));
  }
  if (size_ == 0) {
    created_ms_ = now_ms;
    first_timestamp_.reset();
  }
  bytes_since_index_entry_ = 0;
  DOHLE_ASSIGN(max_timestamp_, scan_max_timestamp());
  return cut;
}

Result<> Segment::cut_to(std::uint64_t bytes) {
  DOHLE_ASSIGN(const auto file, log_.get());
  DOHLE_TRY(file->truncate(bytes));
  size_ = bytes;
  tail_.end_at(size_);
  return {};
}

void Segment::finish_fit(const WorkFile& file, bool is_done) {
  log_.adopt(file.file);
  if (is_done) tail_.end_at(size_);
}

Result<> Segment::put_back(std::uint64_t position, Bytes bytes) {
  DOHLE_ASSIGN(const auto file, log_.get());
  DOHLE_TRY(file->write_at(position, bytes));
  written_ms_.reset();  // a power loss may have lost the modification time together with these bytes
  size_ = std::max(size_, position + bytes.size());
  tail_.allocated = std::max(tail_.allocated, size_);
  tail_.asked = std::max(tail_.asked, size_);
  return {};
}

Result<> Segment::write_again(Offset offset) {
  constexpr std::size_t kPiece = 256 * 1024;
  const auto first = find(offset);
  if (!first && first.error().code != Errc::kCorrupt) return fail(first.error());
  if (first && !*first) return {};
  DOHLE_ASSIGN(const auto file, log_.get());
  std::vector<std::uint8_t> piece;
  for (std::uint64_t at = first ? (*first)->position : 0; at < size_; at += piece.size()) {
    piece.resize(std::min<std::uint64_t>(kPiece, size_ - at));
    DOHLE_ASSIGN(const std::size_t read, file->read_at(at, piece));
    if (read < piece.size()) return fail(Errc::kIo, fmt::format("{}: shorter than it was", path()));
    DOHLE_TRY(file->write_at(at, Bytes(piece)));
  }
  return {};
}

Result<> Segment::seal() {
  DOHLE_ASSIGN(SegmentSeal seal, prepare_seal());
  auto sealed = seal.run(files_);
  finish_seal(seal);
  return sealed;
}

Result<SegmentSeal> Segment::prepare_seal(Probe probe) {
  DOHLE_TRY(txn_index_.flush());
  DOHLE_TRY(time_index_.last(probe));
  DOHLE_ASSIGN(const TimeIndexEntry max, max_timestamp(probe));
  DOHLE_TRY(time_index_.maybe_append(max.timestamp, max.offset));
  SegmentSeal seal{.log = log_.for_work(),
                   .offset_index = index_.file().prepare_write(true),
                   .time_index = time_index_.file().prepare_write(true),
                   .size = size_,
                   .cut = tail_.allocated > size_ || tail_.is_unknown || log_.buffered_bytes() > 0};
  // Open all the same: they are to be synced.
  if (seal.offset_index.entries.empty()) seal.offset_index.file = index_.file().lazy().for_work();
  if (seal.time_index.entries.empty()) seal.time_index.file = time_index_.file().lazy().for_work();
  return seal;
}

void Segment::finish_seal(const SegmentSeal& seal) {
  log_.adopt(seal.log.file);
  index_.file().finish_write(seal.offset_index);
  time_index_.file().finish_write(seal.time_index);
  if (!seal.done || !seal.cut) return;
  tail_.end_at(size_);
  tail_.is_unknown = false;
}

runtime::FileRef Segment::transaction_file() {
  if (!txn_index_.exists()) return nullptr;
  return txn_index_.lazy().get().value_or(nullptr);
}

Result<> Segment::collect_files(std::vector<runtime::FileRef>& into, bool indexes) {
  DOHLE_ASSIGN(auto log_file, log_.get());
  into.push_back(std::move(log_file));
  if (!indexes) return {};
  for (IndexFile* index : {&index_.file(), &time_index_.file()}) {
    DOHLE_ASSIGN(auto file, index->lazy().get(true));
    into.push_back(std::move(file));
  }
  if (txn_index_.exists()) {
    DOHLE_ASSIGN(auto txn_file, txn_index_.lazy().get());
    into.push_back(std::move(txn_file));
  }
  return {};
}

Result<std::vector<std::string>> Segment::rename_to_deleted() {
  std::vector<std::string> renamed;
  for (LazyFile* file : all_files()) {
    std::string path = file->path() + std::string(kDeletedSuffix);
    auto done = file->rename(path);
    if (!done && done.error().code == Errc::kNotFound) continue;
    if (!done) return fail(done.error());
    renamed.push_back(std::move(path));
  }
  return renamed;
}

std::array<LazyFile*, 4> Segment::all_files() {
  return {&log_, &index_.file().lazy(), &time_index_.file().lazy(), &txn_index_.lazy()};
}

void Segment::move_to(OpenFiles& pool) {
  for (LazyFile* file : all_files()) file->move_to(pool);
}

Result<> Segment::reset_indexes() {
  max_timestamp_ = TimeIndexEntry{-1, base_};
  DOHLE_TRY(index_.file().reset());
  time_entry_is_doubtful_ = time_index_.file().entries() == 1;
  if (!time_entry_is_doubtful_) DOHLE_TRY(time_index_.reset());
  return txn_index_.reset();
}

Result<> Segment::settle_time_index() {
  if (!std::exchange(time_entry_is_doubtful_, false)) return {};
  const auto there = time_index_.last();
  return there && *there == max_timestamp_ ? Result<>{} : time_index_.reset();
}

void Segment::note_recovered(const TimeIndexEntry& batch) {
  if (!max_timestamp_ || batch.timestamp > max_timestamp_->timestamp) max_timestamp_ = batch;
}

}  // namespace dohle::storage
