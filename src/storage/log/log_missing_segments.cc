// Segments that were removed or shortened while the node was stopped.
//
// Three things show that a segment existed: its indexes, the list of the log's files, and the first leader epoch, which
// starts at the log start offset. A missing segment is replaced by a stub (Segment::is_stub()), so that the log keeps
// its offsets and the records are repaired like any other damage. The evidence can be out of date after a crash; the
// repair then finds that the other replicas have deleted or compacted those offsets too.
#include <algorithm>
#include <iterator>
#include <limits>
#include <set>

#include <base/log.h>
#include <base/mark.h>

#include "files/local_start_file.h"
#include "files/log_files.h"
#include "files/segment_list.h"
#include "log/log_loader.h"

namespace dohle::storage {

// Tiering may have been disabled while the node was stopped, so the file counts for every log that seems to lack its
// oldest segment.
void LogLoader::load_local_start(const std::map<Offset, SegmentSizes>& sizes) {
  const Offset first = sizes.empty() ? Offset(0) : sizes.begin()->first;
  if (!log_.config.tiering.enabled && (!log_.epochs.earliest() || expected_log_start() >= first)) return;
  local_start_ = log_.saved_local_start = read_local_start(log_.services.files, log_.path);
  // Either nothing has changed since a clean stop, or that stop was Apache Kafka's, which does not update the file.
  if (log_.config.tiering.enabled && setup_.had_clean_shutdown && setup_.files_at_stop.empty()) local_start_ = first;
}

void LogLoader::load_segment_list(const std::map<Offset, SegmentSizes>& sizes) {
  if (setup_.summary) return load_checksums(setup_.summary->files);  // no file has come or gone since a clean stop
  const bool is_of_clean_stop = !setup_.files_at_stop.empty();
  const auto files =
      is_of_clean_stop ? std::exchange(setup_.files_at_stop, {}) : read_segment_list(log_.services.files, log_.path);
  for (const auto& file : files) {
    if (const auto base = offset_in_name(file.name, kLogSuffix)) listed_[*base].log = file.size;
    if (const auto base = offset_in_name(file.name, kTxnIndexSuffix)) listed_[*base].transaction_index = file.size;
  }
  load_checksums(files);
  const bool is_outdated = !listed_.empty() && !sizes.empty() && listed_.rbegin()->first < sizes.rbegin()->first;
  // Segments that a clean stop did not leave: its marker was copied over the files of a later run.
  if (is_outdated && is_of_clean_stop && setup_.is_replicated) setup_.had_clean_shutdown = false;
  // A clean stop without a summary was Apache Kafka's. Its compaction leaves gaps between segments, and ours does not.
  if (is_outdated && !is_of_clean_stop && setup_.had_clean_shutdown && log_.config.cleanup_compact) listed_.clear();
}

void LogLoader::load_checksums(const Entries& listed) {
  for (const auto& entry : listed) {
    if (const auto base = offset_in_name(entry.name, kTxnIndexChecksumSuffix)) txn_index_checksums_[*base] = entry.size;
  }
}

// The checksum of a segment that was rewritten since it was listed is out of date, which only costs a rebuild.
bool LogLoader::has_changed_transaction_index(Segment& segment) const {
  const auto listed = txn_index_checksums_.find(segment.base());
  if (listed == txn_index_checksums_.end() || listed->second == segment.transaction_index().checksum()) return false;
  const auto sizes = listed_.find(segment.base());
  return setup_.summary || (sizes != listed_.end() && sizes->second.log == segment.size());
}

bool LogLoader::has_lost_transaction_index(Offset base, const SegmentSizes& sizes) const {
  const auto listed = listed_.find(base);
  if (listed == listed_.end() || listed->second.transaction_index == 0 || listed->second.log != sizes.log) return false;
  const std::string path = runtime::join_path(log_.path, file_name(base, kTxnIndexSuffix));
  return log_.services.files.file_size(path).value_or(0) < listed->second.transaction_index;
}

// Without other replicas, removing the oldest segments is how an operator frees space, and a doubtful gap could never
// be resolved. Only indexes in a gap count then.
std::set<Offset> LogLoader::find_absent_segments(const Entries& entries,
                                                 const std::map<Offset, SegmentSizes>& sizes) const {
  std::set<Offset> absent;
  for (const auto& entry : entries) {
    const auto base = offset_in_name(entry.name, kTimeIndexSuffix);
    if (!base || sizes.contains(*base)) continue;
    const bool is_inside = !sizes.empty() && sizes.begin()->first < *base && *base < sizes.rbegin()->first;
    if (setup_.is_replicated || (is_inside && entry.size > 0 && !log_.config.cleanup_compact)) absent.insert(*base);
  }
  if (!setup_.is_replicated) return absent;
  for (const auto& [base, listed] : listed_) {
    if (!sizes.contains(base)) absent.insert(base);
  }
  const Offset start = expected_log_start();
  const bool is_start_in_no_segment =
      !sizes.empty() && start < sizes.begin()->first && (absent.empty() || start < *absent.begin());
  // With neither epochs nor a list, nothing shows that retention has deleted those offsets: the other replicas decide.
  const bool is_start_unexplained = !epochs_on_disk_ && listed_.empty();
  if ((log_.epochs.earliest() || is_start_unexplained) && is_start_in_no_segment) absent.insert(start);
  return absent;
}

Offset LogLoader::expected_log_start() const {
  const auto earliest = log_.epochs.earliest();
  return std::max({stored_.log_start, local_start_, earliest ? earliest->start : Offset(0)});
}

Result<Offset> LogLoader::scan_segment_end(Offset base, std::uint64_t size) const {
  DOHLE_ASSIGN(const auto file, log_.services.files.open(runtime::join_path(log_.path, file_name(base, kLogSuffix)),
                                                         runtime::OpenMode::kRead));
  BatchHeaderScanner scanner(file, 0, size);
  Offset end = base;
  for (auto batch = scanner.next(); batch && *batch; batch = scanner.next()) end = (*batch)->last_offset.next();
  return end;
}

// True if files were created.
Result<bool> LogLoader::recreate_missing_segments(const Entries& entries, const std::map<Offset, SegmentSizes>& sizes) {
  const std::set<Offset> absent = find_absent_segments(entries, sizes);
  std::map<Offset, Offset> ends;  // of the segments that were scanned
  bool has_created = false;
  for (const Offset base : absent) {
    const auto after = sizes.upper_bound(base);
    if (after != sizes.begin()) {
      const auto& [previous, previous_sizes] = *std::prev(after);
      if (!ends.contains(previous)) {
        DOHLE_ASSIGN(ends[previous], scan_segment_end(previous, previous_sizes.log));
      }
      if (ends[previous] > base) continue;  // merged by compaction, or left by a truncation
    }
    const auto next_absent = absent.upper_bound(base);
    std::optional<Offset> end = after == sizes.end() ? std::nullopt : std::optional(after->first);
    if (next_absent != absent.end()) end = std::min(end.value_or(*next_absent), *next_absent);
    if (end && *end <= expected_log_start()) continue;  // deleted by retention
    // After a crash the log's end is unknown, and what follows a hole may never have been committed.
    const bool is_first = after == sizes.begin() && after != sizes.end();
    if (!setup_.had_clean_shutdown && !is_first && (after == sizes.end() || base >= durable_before())) {
      log_.has_lost_records = true;
      continue;
    }
    DOHLE_TRY(create_stub(base, end));
    has_created = true;
  }
  if (has_created) DOHLE_TRY(log_.services.files.sync_directory(log_.path));
  return has_created;
}

// Without `end` it is the last segment, and read_log_end() finds where it ended. The index is durable before the empty
// log file exists, which alone would look like a gap.
Result<> LogLoader::create_stub(Offset base, std::optional<Offset> end) const {
  auto& files = log_.services.files;
  const auto path_of = [&](std::string_view suffix) { return runtime::join_path(log_.path, file_name(base, suffix)); };
  DOHLE_MARK("storage.missing_segment_recreated");
  log::warn("storage", "{} is missing", path_of(kLogSuffix));
  DOHLE_ASSIGN(const auto index, files.open(path_of(kIndexSuffix), runtime::OpenMode::kTruncate));
  if (end) {
    const auto last = std::min<std::int64_t>(end->prev() - base, std::numeric_limits<std::int32_t>::max());
    const auto entry = OffsetIndexEntry{base + last, 0}.encode(base);
    DOHLE_TRY(index->write_at(0, Bytes(entry)));
    DOHLE_TRY(index->sync());
  }
  DOHLE_TRY(files.open(path_of(kTimeIndexSuffix), runtime::OpenMode::kTruncate));
  DOHLE_TRY(files.open(path_of(kLogSuffix), runtime::OpenMode::kTruncate));
  return {};
}

// Recovery takes leader epochs from the batches, and a stub has none.
void LogLoader::pass_stub(const Segment& stub, Offset& next) {
  next = base_after(stub).value_or(stub.base());
  log_.producers.set_end(next);
  if (!epochs_on_disk_) return;
  for (const EpochEntry& entry : *epochs_on_disk_) {
    if (entry.start >= stub.base() && entry.start < next) log_.epochs.assign(entry.epoch, entry.start);
  }
}

// A closed segment that is shorter than it was has lost its tail, unless it still reaches the next one. Where no list
// says what it was, only compaction explains a gap.
Result<> LogLoader::find_short_segments() {
  if (!setup_.is_replicated || setup_.summary) return {};
  for (auto& [base, segment] : log_.segments) {
    const auto next = base_after(*segment);
    if (!next || segment->is_stub() || *next <= stored_.log_start) continue;
    const std::uint64_t listed_size = listed_.contains(base) ? listed_.at(base).log : 0;
    const bool is_accounted_for = listed_size > 0 && listed_.contains(*next);
    const bool may_have_gap = log_.config.cleanup_compact || base < stored_.cleaned_end || log_.unverified_gap;
    if (segment->size() >= listed_size && (is_accounted_for || may_have_gap)) continue;
    const auto end = segment->read_next_offset();
    if (!end && end.error().code != Errc::kCorrupt) return fail(end.error());
    if (end && *end >= *next) continue;
    log::warn("storage", "{} ends before the next segment, which starts at offset {}", segment->path(), next->value());
    DOHLE_TRY(segment->note_missing_tail(*next));
    DOHLE_TRY(segment->seal());
    DOHLE_TRY(segment->collect_files(log_.unsynced.files, true));
  }
  return {};
}

// Damage inside the log is repaired, but nothing says how far a lost end reached.
void LogLoader::find_lost_end() {
  Offset durable_end = std::min(stored_.high_watermark, durable_before());
  if (!setup_.had_clean_shutdown) {
    for (auto at = listed_.begin(); at != listed_.end() && std::next(at) != listed_.end(); ++at) {
      if (at->second.log > 0) durable_end = std::max(durable_end, std::next(at)->first);
    }
    if (rotten_tail_ && rotten_tail_->end >= log_.log_end) log_.has_lost_records = true;
  }
  log_.has_lost_records = setup_.is_replicated && (log_.has_lost_records || log_.log_end < durable_end);
  if (!log_.has_lost_records) return;
  DOHLE_MARK("storage.log_lost_its_end");
  log::warn("storage", "{} ends at offset {}, and may have lost committed records after it", log_.path,
            log_.log_end.value());
}

}  // namespace dohle::storage
