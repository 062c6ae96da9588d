#include "log/log_loader.h"

#include <algorithm>
#include <map>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <storage/invariant.h>

#include "files/ignoring.h"
#include "files/log_files.h"
#include "files/log_summaries.h"
#include "files/partition_metadata.h"
#include "segment/sound_batches.h"

namespace dohle::storage {

namespace {

constexpr std::string_view kSnapshotDeleted = ".checkpoint.deleted";  // of raft, which removes them itself

// Of work that its process did not come to the end of.
bool is_temporary(const runtime::DirectoryEntry& entry) {
  return entry.name.ends_with(kDeletedSuffix) || entry.name.ends_with(kCleanedSuffix) ||
         entry.name.ends_with(kSwapSuffix);
}

std::map<Offset, SegmentSizes> log_file_sizes(const std::vector<runtime::DirectoryEntry>& entries) {
  std::map<Offset, SegmentSizes> sizes;
  for (const auto& entry : entries) {
    if (const auto base = offset_in_name(entry.name, kLogSuffix)) sizes[*base].log = entry.size;
  }
  return sizes;
}

bool missing_or_damaged(const Error& error) { return error.code == Errc::kNotFound || error.code == Errc::kCorrupt; }

// Whether no batch was ever flushed in this range at the end of a segment. Zeros at its start do not show that: they may
// be filler that never reached the disk, or batches that the disk has lost.
Result<bool> is_unused_space(const runtime::FileRef& file, std::uint64_t start, std::uint64_t end) {
  if (start == end) return true;
  std::uint8_t first = 0;
  DOHLE_TRY(file->read_at(start, MutableBytes(&first, 1)));
  if (first == 0) return false;
  return BatchFileReader(file, start, end).skip_filler();
}

}  // namespace

Result<std::vector<runtime::DirectoryEntry>> LogLoader::list_or_create() {
  auto entries = log_.services.files.list(log_.path, begins_with_an_offset);
  if (entries || entries.error().code != Errc::kNotFound) return entries;
  DOHLE_TRY(log_.services.files.create_directories(log_.path));
  log_.unsynced.parent = true;
  return {};
}

Result<> LogLoader::load() {
  if (!setup_.summary && !setup_.entries) {
    DOHLE_ASSIGN(setup_.entries, list_or_create());
  }
  auto metadata = setup_.topic_id_was_read ? log_.topic_id : read_partition_metadata(log_.services.files, log_.path);
  if (!metadata && (metadata.error().code != Errc::kMalformed || setup_.had_clean_shutdown))
    return fail(metadata.error());
  // Torn by a power loss before the first commit made it durable: nothing was acknowledged under it.
  const auto on_disk = metadata.value_or(std::nullopt);
  if (on_disk && log_.topic_id && *on_disk != *log_.topic_id) {
    return fail(Errc::kInconsistentTopicId, fmt::format("{} belongs to topic id {}, not {}", log_.path,
                                                        on_disk->uuid.to_string(), log_.topic_id->uuid.to_string()));
  }
  if (on_disk) log_.topic_id = on_disk;
  log_.metadata_written = on_disk.has_value();
  DOHLE_TRY(load_files(setup_.summary ? setup_.summary->files : *setup_.entries));
  setup_.entries.reset();
  DOHLE_TRY(find_short_segments());
  DOHLE_TRY(settle_offsets());
  find_lost_end();
  DOHLE_TRY(settle_producers());
  DOHLE_TRY(settle_recovered());
  log_.check_invariants();
  DOHLE_INVARIANT(log_.epochs.empty() || log_.epochs.latest()->start <= log_.log_end);
  log_.collect_damage();
  setup_.journal.reset();
  setup_.summary.reset();
  // It may have been here before, and gone.
  if (log_.unsynced.parent) log_.durable.note_cut({log_.segments.first().base(), 0});
  return {};
}

Result<> LogLoader::load_files(const std::vector<runtime::DirectoryEntry>& entries) {
  if (std::ranges::any_of(entries, is_temporary)) {
    DOHLE_TRY(clean_temporary_files(entries));
    DOHLE_TRY(finish_swaps(entries));
    DOHLE_ASSIGN(const auto left, log_.services.files.list(log_.path, begins_with_an_offset));
    return load_whole_files(left);
  }
  return load_whole_files(entries);
}

Result<> LogLoader::load_whole_files(const std::vector<runtime::DirectoryEntry>& entries) {
  for (const auto& entry : entries) {
    if (entry.name.ends_with(kDoubtfulSuffix)) log_.is_doubtful = true;
    if (const auto first = offset_in_name(entry.name, kDamagedSuffix)) log_.damaged_files.push_back(*first);
    const auto offset = offset_in_name(entry.name, kSnapshotSuffix);
    if (!offset) continue;
    log_.snapshots.add_existing(*offset);
    if (setup_.had_clean_shutdown && entry.size == kEmptyProducerSnapshotBytes) log_.snapshots.note_empty(*offset);
  }
  DOHLE_TRY(load_epochs(entries));
  DOHLE_TRY(load_segments(entries));
  return setup_.had_clean_shutdown ? Result<>{} : recover_from_recovery_point();
}

Result<> LogLoader::clean_temporary_files(const std::vector<runtime::DirectoryEntry>& entries) {
  std::optional<Offset> first_cleaned;
  for (const auto& entry : entries) {
    if (!entry.name.ends_with(kCleanedSuffix)) continue;
    const auto offset = leading_offset(entry.name);
    if (offset && (!first_cleaned || *offset < *first_cleaned)) first_cleaned = offset;
  }
  for (const auto& entry : entries) {
    const auto offset = leading_offset(entry.name);
    if (entry.is_directory || !offset) continue;
    // A swap file above a half-written cleaned one belongs to a split that did not finish.
    const bool half_split = entry.name.ends_with(kSwapSuffix) && first_cleaned && *offset >= *first_cleaned;
    const bool deleted = entry.name.ends_with(kDeletedSuffix) && !entry.name.ends_with(kSnapshotDeleted);
    if (deleted || half_split || entry.name.ends_with(kCleanedSuffix)) {
      DOHLE_TRY(log_.services.files.remove_file(runtime::join_path(log_.path, entry.name)));
    }
  }
  return {};
}

// Compaction output that was complete when the process died takes the place of what it was made from.
Result<> LogLoader::finish_swaps(const std::vector<runtime::DirectoryEntry>& entries) {
  std::optional<Offset> low;
  Offset high{0};
  const std::string swap_log = std::string(kLogSuffix).append(kSwapSuffix);
  for (const auto& entry : entries) {
    const auto base = offset_in_name(entry.name, swap_log);
    if (!base || !log_.services.files.exists(runtime::join_path(log_.path, entry.name))) continue;
    low = std::min(low.value_or(*base), *base);
    high = std::max(high, base->next());
    DOHLE_ASSIGN(const auto file,
                 log_.services.files.open(runtime::join_path(log_.path, entry.name), runtime::OpenMode::kRead));
    BatchHeaderScanner scanner(file, 0, entry.size);
    for (;;) {
      DOHLE_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      high = std::max(high, batch->last_offset.next());
    }
  }
  for (const auto& entry : entries) {
    const auto offset = leading_offset(entry.name);
    const std::string from = runtime::join_path(log_.path, entry.name);
    if (!offset || !log_.services.files.exists(from)) continue;
    if (entry.name.ends_with(kSwapSuffix) || entry.name.ends_with(kDoubtfulSuffix)) continue;
    if (low && *offset >= *low && *offset < high && !entry.name.ends_with(".checkpoint")) {
      DOHLE_TRY(log_.services.files.remove_file(from));
    }
  }
  for (const auto& entry : entries) {
    const std::string from = runtime::join_path(log_.path, entry.name);
    if (!entry.name.ends_with(kSwapSuffix) || !log_.services.files.exists(from)) continue;
    DOHLE_TRY(log_.services.files.rename(from, from.substr(0, from.size() - kSwapSuffix.size())));
  }
  return {};
}

Result<> LogLoader::load_epochs(const Entries& files) {
  if (setup_.summary) {
    log_.epochs = LeaderEpochCache(setup_.summary->epochs);
    epochs_on_disk_ = setup_.summary->epochs;
    return {};
  }
  const auto text = runtime::read_file(log_.services.files, runtime::join_path(log_.path, kLeaderEpochFile));
  if (!text && text.error().code != Errc::kNotFound) return fail(text.error());
  // Without its epochs a replica could not detect where its log diverges from another.
  const auto has_batches = [](const auto& file) { return file.size > 0 && file.name.ends_with(kLogSuffix); };
  if (!text && !(setup_.is_replicated && std::ranges::any_of(files, has_batches))) return {};
  const auto entries = parse_epoch_checkpoint(text.value_or(""));
  const bool torn = !text || (text->empty() && (!setup_.had_clean_shutdown || setup_.is_replicated));
  if (entries && !torn) {
    log_.epochs = LeaderEpochCache(*entries);
    epochs_on_disk_ = log_.epochs.entries();
    return {};
  }
  // Every batch carries its epoch: reading the log again restores the checkpoint.
  DOHLE_MARK("storage.epochs_rebuilt");
  log::warn("storage", "{}/{}: {}; rebuilding it from the log", log_.path, kLeaderEpochFile,
            torn ? "the file is missing or empty" : entries.error().message);
  setup_.had_clean_shutdown = false;
  stored_.recovery_point = Offset(0);
  log_.epochs.set_unwritten(true);
  return {};
}

Result<> LogLoader::load_segments(const std::vector<runtime::DirectoryEntry>& entries) {
  auto sizes = log_file_sizes(entries);
  load_local_start(sizes);
  load_segment_list(sizes);
  DOHLE_ASSIGN(const bool has_created, recreate_missing_segments(entries, sizes));
  if (!has_created) return open_segments(entries, std::move(sizes));
  setup_.summary.reset();
  DOHLE_ASSIGN(const auto all, log_.services.files.list(log_.path, begins_with_an_offset));
  return open_segments(all, log_file_sizes(all));
}

Result<> LogLoader::open_segments(const Entries& entries, std::map<Offset, SegmentSizes> sizes) {
  for (const auto& entry : entries) {
    for (const auto suffix : {kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
      const auto base = offset_in_name(entry.name, suffix);
      if (!base) continue;
      const auto segment = sizes.find(*base);
      if (segment == sizes.end()) {
        log::warn("storage", "{}: {} has no log file; removing it", log_.path, entry.name);
        DOHLE_TRY(log_.services.files.remove_file(runtime::join_path(log_.path, entry.name)));
      } else if (suffix == kIndexSuffix) {
        segment->second.offset_index = entry.size;
      } else if (suffix == kTimeIndexSuffix) {
        segment->second.time_index = entry.size;
      } else {
        segment->second.transaction_index = log_.may_have_aborted = true;
      }
    }
  }
  std::vector<Offset> damaged;
  for (const auto& [base, of_files] : sizes) {
    DOHLE_ASSIGN(auto opened, Segment::open(log_.segment_setup(base), of_files));
    Segment& segment = log_.segments.add(std::move(opened));
    const bool may_be_stub = of_files.log == 0 && of_files.offset_index == kOffsetIndexEntryBytes;
    auto indexes = segment.load_indexes(of_files, !setup_.had_clean_shutdown && !may_be_stub);
    if (segment.is_stub()) segment.note_skipped_damage();
    if (indexes && !has_lost_transaction_index(base, of_files) && !has_changed_transaction_index(segment)) continue;
    if (!indexes && !missing_or_damaged(indexes.error())) return indexes;
    damaged.push_back(base);
  }
  const Offset recovered_anyway = setup_.had_clean_shutdown || log_.segments.empty()
                                      ? Offset(kMaxLong)
                                      : log_.segments.floor(stored_.recovery_point)->first;
  for (const Offset base : damaged) {
    if (base >= recovered_anyway) break;
    DOHLE_MARK("storage.sealed_index_rebuilt");
    log::warn("storage", "{}: rebuilding the indexes of the segment at offset {}", log_.path, base.value());
    std::uint64_t cut = 0;
    Offset next;
    Segment& segment = log_.segments.holding(base);
    DOHLE_ASSIGN(ProducerState state, log_.rebuild_producers(base, false));
    DOHLE_TRY(recover_segment(segment, state, cut, next));
  }
  return {};
}

// Reads the segment from its start, rebuilds its indexes, cuts it at the first bad batch unless that has rotted.
// `state`: at its start, then at its end.
Result<> LogLoader::recover_segment(Segment& segment, ProducerState& state, std::uint64_t& cut, Offset& next) {
  // The old indexes, which may be missing, are the only evidence that a closed segment has lost its tail.
  const auto limit = base_after(segment);
  const Offset indexed_end = limit ? segment.indexed_end(*limit).value_or(segment.base()) : segment.base();
  DOHLE_TRY(segment.reset_indexes());
  DOHLE_TRY(recover_batches(segment, state, cut, next));
  if (next < indexed_end && next < durable_before()) {
    log::error("storage", "{}: the batches from offset {} on are missing or damaged", segment.path(), next.value());
    DOHLE_TRY(segment.note_missing_tail(indexed_end));
  }
  return finish_recovered(segment, state);
}

Result<> LogLoader::recover_batches(Segment& segment, ProducerState& state, std::uint64_t& cut, Offset& next) {
  DOHLE_ASSIGN(const auto file, segment.file());
  BatchFileReader reader(file, 0, segment.size());
  std::uint64_t indexed_at = 0;
  std::uint64_t valid = 0;
  std::int64_t timestamp = -1;
  std::optional<std::uint64_t> restored_at;
  bool index_next = false;    // what lies behind damage is found by the index only
  std::optional<Offset> gap;  // directly before the last batch, whose base offset no later batch confirms
  next = segment.base();
  for (;;) {
    const std::uint64_t at = reader.position();
    const auto batch = reader.next();
    if (!batch && batch.error().code == Errc::kIo) return fail(batch.error());
    const bool sound = is_sound(batch, segment, next);
    DOHLE_ASSIGN(const bool misplaced, sound ? is_misplaced(segment, **batch, next, reader.position()) : false);
    if (!sound || misplaced) {
      const Damage damage{.at = at, .next = next, .timestamp = timestamp};
      if (std::exchange(restored_at, at) != at) {
        DOHLE_ASSIGN(const bool restored, restore_from_journal(segment, reader, damage));
        if (restored) continue;
      }
      // A follower may have cut its log since the checkpoints were written: behind its end lies room, and no damage.
      if (&segment == &log_.segments.active() && !setup_.refuse_rot) {
        DOHLE_ASSIGN(const bool is_room, BatchFileReader(file, at, segment.size()).skip_filler());
        if (is_room) break;
      }
      DOHLE_ASSIGN(const bool passed, pass_damage(segment, reader, damage));
      if (!passed) break;
      index_next = true;
      valid = reader.position();
      continue;
    }
    const auto& view = **batch;
    segment.note_recovered({view.max_timestamp(), view.last_offset()});
    if (index_next || at - indexed_at > static_cast<std::uint64_t>(log_.config.index_interval_bytes)) {
      DOHLE_TRY(segment.add_index_entry(view.last_offset(), at));
      indexed_at = at;
      index_next = false;
    }
    DOHLE_TRY(note_recovered(view, segment, state));
    valid = reader.position();
    timestamp = view.max_timestamp();
    gap = view.is_v2() && view.base_offset() > next ? std::optional(next) : std::nullopt;
    next = view.next_offset();
    state.set_end(next);
    if (setup_.on_recovered_bytes) setup_.on_recovered_bytes(view.size_bytes());
  }
  const bool is_unconfirmed = setup_.is_replicated && next > checkpointed_end();
  if (is_unconfirmed && !base_after(segment) && !log_.unverified_gap) log_.unverified_gap = gap;
  cut = segment.size() - valid;
  DOHLE_ASSIGN(const bool grew_ahead, is_unused_space(file, valid, segment.size()));
  if (cut > 0) DOHLE_MARK("storage.tail_cut");
  if (cut > 0 && !grew_ahead) {
    log::warn("storage", "{}: truncating {} bytes after offset {}: no complete valid batch follows", segment.path(),
              cut, next.value());
    if (base_after(segment) != next) DOHLE_TRY(prepare_to_discard(segment, valid, next));
  }
  if (cut > 0) DOHLE_TRY(segment.cut_to(valid));
  return {};
}

// A full disk keeps indexes and snapshots in memory; neither holds what the log does not. The last segment goes on: its
// files are written as they fill up, and at a clean stop.
Result<> LogLoader::finish_recovered(Segment& segment, const ProducerState& state) {
  DOHLE_TRY(segment.settle_time_index());
  if (&segment == &log_.segments.active()) {
    log_.touched = true;
    return {};
  }
  DOHLE_TRY(segment.transaction_index().flush());  // unlike the other indexes, it must be complete
  const auto sealed = segment.seal();
  if (!sealed && sealed.error().code != Errc::kNoSpace) return sealed;
  if (!sealed) {
    DOHLE_MARK("storage.indexes_left_behind");
    log_.left_behind.insert(segment.base());
    log::warn("storage", "{}: no space for its indexes; they are written when there is", segment.path());
  }
  if (!setup_.synced_together) DOHLE_TRY(segment.collect_files(log_.unsynced.files, sealed.has_value()));
  // So that the next segment's recovery need not read this one again.
  return write_snapshot(state);
}

Result<> LogLoader::write_snapshot(const ProducerState& state) {
  DOHLE_ASSIGN(const auto snapshot, ignoring(Errc::kNoSpace, log_.snapshots.write(state)));
  if (snapshot) log_.unsynced.files.push_back(snapshot);
  return {};
}

// What a recovered batch says of epochs and producers.
Result<> LogLoader::note_recovered(const records::BatchView& view, Segment& segment, ProducerState& state) {
  if (view.is_v2() && view.leader_epoch().value() >= 0 &&
      (!log_.epochs.latest() || view.leader_epoch() > log_.epochs.latest()->epoch)) {
    // Compaction may have removed the first batches of this epoch, and whole epochs before it. A checkpoint that has
    // this epoch is of the same history.
    if (state.end() < view.base_offset() && epochs_on_disk_ &&
        std::ranges::count(*epochs_on_disk_, view.leader_epoch(), &EpochEntry::epoch) > 0) {
      for (const auto& [epoch, start] : *epochs_on_disk_) {
        const bool is_in_gap = state.end() <= start && start < view.base_offset();
        const bool is_new = !log_.epochs.latest() || epoch > log_.epochs.latest()->epoch;
        if (is_in_gap && is_new && epoch <= view.leader_epoch()) log_.epochs.assign(epoch, start);
      }
    }
    log_.epochs.assign(view.leader_epoch(), view.base_offset());
  }
  if (!view.has_producer_id()) return {};
  DOHLE_ASSIGN(const auto aborted, state.replay(view, segment.written_ms().value_or(-1)));
  if (!aborted) return {};
  log_.may_have_aborted = true;
  return segment.transaction_index().append(*aborted);
}

Result<> LogLoader::recover_from_recovery_point() {
  const Offset clean_end = setup_.directory_was_clean ? newest_snapshot() : Offset(0);
  std::vector<Offset> unflushed;
  for (auto at = log_.segments.floor(stored_.recovery_point); at != log_.segments.end(); ++at)
    unflushed.push_back(at->first);
  // The batches tell their epochs again; a checkpoint older than the last truncation would hide some of them.
  if (!unflushed.empty()) log_.epochs.truncate_from_end(unflushed.front());
  std::size_t good = 0;
  Offset next = unflushed.empty() ? Offset(0) : unflushed.front();
  if (!unflushed.empty()) {
    DOHLE_ASSIGN(log_.producers, log_.rebuild_producers(next, false));
  }
  for (bool whole = true; whole && good < unflushed.size(); ++good) {
    Segment& segment = log_.segments.holding(unflushed[good]);
    // A power loss may take the end of one file and leave the next, or bring back what was truncated: what follows a
    // hole, or lies beside other records, was never committed.
    const bool hole = segment.base() > next && next >= durable_before();
    if (segment.base() < next || (hole && setup_.cut_at_holes && !log_.config.cleanup_compact)) break;
    if (hole && !log_.unverified_gap) log_.unverified_gap = next;
    if (segment.is_stub() && good + 1 < unflushed.size()) {
      pass_stub(segment, next);
      continue;
    }
    // Snapshots above an unverified segment may tell of records that are not there. That of a clean stop often stays:
    // in many logs nothing was written since.
    const bool may_stay = &segment == &log_.segments.active() && setup_.synced_together;
    if (!may_stay) DOHLE_TRY(log_.snapshots.remove_outside(Offset(-1), segment.base()));
    std::uint64_t cut = 0;
    DOHLE_TRY(recover_segment(segment, log_.producers, cut, next));
    if (may_stay) DOHLE_TRY(log_.snapshots.remove_unconfirmed(segment.base(), log_.producers));
    // A sync may have failed before the stop: what it should have written is still read, and no later sync writes it.
    DOHLE_TRY(segment.write_again(stored_.recovery_point));
    // What is cut may have been room that was made ahead: where the next segment goes on there is no hole.
    whole = cut == 0 || (good + 1 < unflushed.size() && unflushed[good + 1] == next);
  }
  const bool discards_batches = good < unflushed.size() && !log_.segments.holding(unflushed[good]).empty();
  if (discards_batches || next < clean_end) DOHLE_TRY(mark_metadata_incomplete());
  if (discards_batches) DOHLE_TRY(prepare_to_discard(log_.segments.holding(unflushed[good]), std::nullopt, next));
  for (std::size_t later = good; later < unflushed.size(); ++later) {
    DOHLE_MARK("storage.segment_after_a_hole");
    log::warn("storage", "{}: deleting the segment at offset {}, which is after the truncation point {}", log_.path,
              unflushed[later].value(), next.value());
    DOHLE_TRY(log_.retire_segment(unflushed[later]));
  }
  return {};
}

Result<> LogLoader::settle_offsets() {
  log_.log_start = std::max(stored_.log_start, Offset(0));
  if (!log_.segments.empty()) {
    DOHLE_ASSIGN(log_.log_end, find_log_end());
    if (log_.log_end < log_.segments.first().base()) {
      return fail(Errc::kCorrupt,
                  fmt::format("{} ends at offset {}, before its first segment", log_.path, log_.log_end.value()));
    }
    // No clean stop leaves that, nor does a log whose records are durable before they can be deleted.
    const bool impossible =
        setup_.had_clean_shutdown || (log_.config.flush_before_ack() && log_.log_start > durable_before());
    if (log_.log_end < log_.log_start && impossible) {
      DOHLE_MARK("storage.log_start_refused");
      log::error("storage",
                 "{}: the checkpoint says that the log starts at {}, and it ends at {}: the checkpoint is damaged",
                 log_.path, log_.log_start.value(), log_.log_end.value());
      log_.log_start = Offset(0);
    }
    if (log_.log_end < log_.log_start) {
      log::warn("storage", "{}: the log ends at {}, below its start {}: deleting all segments", log_.path,
                log_.log_end.value(), log_.log_start.value());
      while (!log_.segments.empty()) DOHLE_TRY(log_.retire_segment(log_.segments.active().base()));
      log_.epochs.clear();
      DOHLE_TRY(log_.snapshots.remove_outside(Offset(kMaxLong), Offset(kMaxLong)));
    }
  }
  if (log_.segments.empty()) {
    DOHLE_TRY(log_.add_empty_segment(log_.log_start));
    log_.log_end = log_.log_start;
  }
  if (!log_.config.tiering.enabled) log_.log_start = std::max(log_.log_start, log_.segments.first().base());
  log_.size_bytes = log_.segments.size_bytes();
  log_.epochs.truncate_from_end(log_.log_end);
  log_.epochs.truncate_from_start(log_.log_start);
  log_.durable.set_flushed(setup_.had_clean_shutdown ? log_.log_end : std::min(stored_.recovery_point, log_.log_end));
  log_.set_high_watermark(std::max(stored_.high_watermark, log_.local_log_start()));
  // The records that will replace the missing ones have not been compacted.
  if (log_.cleaned_end > log_.log_end) log_.cleaned_end = Offset(0);
  return {};
}

Result<> LogLoader::settle_producers() {
  DOHLE_TRY(log_.snapshots.remove_strays(log_.segments.bases()));
  DOHLE_TRY(log_.snapshots.remove_outside(Offset(-1), log_.log_end));
  const bool recovered = !setup_.had_clean_shutdown && log_.producers.end() == log_.log_end;
  if (!recovered) {
    DOHLE_ASSIGN(log_.producers, log_.rebuild_producers(log_.log_end, setup_.had_clean_shutdown));
  }
  log_.producers.on_high_watermark(log_.high_watermark);
  if (log_.log_end <= log_.segments.first().base() || !setup_.had_clean_shutdown) return {};
  return write_snapshot(log_.producers);
}

// After a recovery everything that was read is made durable once, so that it counts as flushed.
Result<> LogLoader::settle_recovered() {
  if (setup_.had_clean_shutdown) {
    log_.note_recovery_synced();
    return {};
  }
  if (epochs_on_disk_ == log_.epochs.entries()) {
    // As they were found, which may be in the page cache alone.
    log_.epochs.set_unwritten(false);
    log_.unsynced.small_files.insert(runtime::join_path(log_.path, kLeaderEpochFile));
  }
  // Without space the next commit writes them; what the checkpoint says so far is as old as what it is about.
  DOHLE_TRY(ignoring(Errc::kNoSpace, log_.write_epochs()));
  if (setup_.synced_together) return {};
  DOHLE_TRY(sync_recovered());
  log_.note_recovery_synced();
  return {};
}

Result<> LogLoader::sync_recovered() {
  for (auto at = log_.segments.floor(log_.durable.flushed()); at != log_.segments.end(); ++at) {
    DOHLE_TRY(at->second->collect_files(log_.unsynced.files, !log_.left_behind.contains(at->first)));
  }
  for (const auto& file : log_.unsynced.files) DOHLE_TRY(file->sync());
  for (const auto& small : log_.unsynced.small_files) {
    DOHLE_ASSIGN(const auto file, log_.services.files.open(small, runtime::OpenMode::kRead));
    DOHLE_TRY(file->sync());
  }
  // The process that made the directory may have been killed before it synced it.
  DOHLE_TRY(log_.services.files.sync_directory(log_.path));
  return log_.services.files.sync_directory(parent_of(log_.path));
}

}  // namespace dohle::storage
