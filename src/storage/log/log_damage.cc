// Batches that have rotted, as a start meets them. What was durable is never cut: it stays where it is, the log says
// where, a fetch of it fails, and the log goes on behind it.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <storage/catch_up_file.h>

#include "files/log_files.h"
#include "log/log_loader.h"
#include "segment/sound_batches.h"

namespace dohle::storage {

namespace {
// A sync takes less: what was followed by a batch that is so much younger was durable. Between two batches somebody may
// have set the clock, so that no gap counts for more than the longest that an idle controller leaves.
constexpr std::int64_t kSyncedSinceMs = 10'000;
constexpr std::int64_t kLongestGapMs = 2'000;
}  // namespace

// The recovery point, and what the checkpoint of high watermarks adds to it: a leader counts itself into them with what
// it has flushed.
Offset LogLoader::durable_before() const {
  return log_.config.flush_before_ack() ? checkpointed_end() : stored_.recovery_point;
}

// True: the reader stands behind it. False: here the segment ends, or is to be cut.
Result<bool> LogLoader::pass_damage(const Segment& segment, BatchFileReader& reader, const Damage& damage) {
  if (damage.at >= segment.size()) return false;
  if (setup_.refuse_rot) {
    DOHLE_TRY(refuse_rot(segment, reader, damage));
    return false;
  }
  if (damage.next >= durable_before()) return false;
  DOHLE_MARK("storage.rot_kept");
  log_.suspects.add(segment.base(), true);
  DOHLE_ASSIGN(const bool more, reader.skip_damage(damage.at, damage.next));
  log::error("storage", "{}: the batch of offset {} at position {} is damaged: {} bytes cannot be read", segment.path(),
             damage.next.value(), damage.at, reader.position() - damage.at);
  if (!more) rotten_tail_ = RottenTail{segment.base(), std::max(durable_before(), damage.next.next())};
  return true;
}

std::optional<Offset> LogLoader::base_after(const Segment& segment) const {
  const auto next = std::next(log_.segments.floor(segment.base()));
  return next == log_.segments.end() ? std::nullopt : std::optional(next->first);
}

// No checksum covers a batch's base offset. For a batch that skips offsets after `next` and ends at `end_position`:
// whether its base offset is corrupt, rather than the gap being compaction's.
Result<bool> LogLoader::is_misplaced(Segment& segment, const records::BatchView& batch, Offset next,
                                     std::uint64_t end_position) const {
  if (!batch.is_v2() || batch.base_offset() == next) return false;
  DOHLE_ASSIGN(const auto file, segment.file());
  DOHLE_ASSIGN(const auto header, BatchHeaderScanner(file, end_position, segment.size(), nullptr, true).next_intact());
  const auto following = header ? std::optional(header->base_offset) : base_after(segment);
  if (following) return next < *following && *following < batch.next_offset();
  // A topic that was compacted earlier has gaps too. Unless a checkpoint covers its last batch, this is a follower that
  // was still copying them, and it fetches the batch again. In a compacted topic that is common, so the batch is kept
  // as an unverified gap.
  if (log_.config.cleanup_compact || batch.next_offset() <= checkpointed_end()) return false;
  DOHLE_TRY(mark_metadata_incomplete());
  return true;
}

// Whether a later leader had written before it. The checkpoint of epochs may say so for having rotted: the batch before
// tells, if it can be read.
bool LogLoader::is_outdated(const records::BatchView& batch) {
  const auto latest = log_.epochs.latest();
  if (!latest || !batch.is_v2() || batch.leader_epoch() >= latest->epoch) return false;
  const Offset before(batch.base_offset().value() - 1);
  if (before < log_.segments.first().base()) return false;
  const auto place = log_.segments.holding(before).find(before);
  return place && *place && (*place)->leader_epoch > batch.leader_epoch();
}

// What a crash took of the log's own file, or what has rotted there since. True: it is there again, and the reader
// stands before it.
Result<bool> LogLoader::restore_from_journal(Segment& segment, BatchFileReader& reader, const Damage& damage) {
  if (!setup_.journal || !log_.topic_id) return false;
  const Bytes kept = setup_.journal->at(log_.journaled_log->partition, *log_.topic_id, segment.base(), damage.at);
  records::BatchCursor cursor(kept);
  const auto batch = cursor.next();
  if (!is_sound(batch, segment, damage.next)) return false;
  if (is_outdated(**batch)) return false;
  DOHLE_MARK("storage.restored_from_journal");
  if (!std::exchange(has_restored_, true)) {
    log::info("storage", "{}: batches from offset {} on come from the journal", segment.path(), damage.next.value());
  }
  DOHLE_TRY(segment.put_back(damage.at, kept));
  DOHLE_ASSIGN(const auto file, segment.file());
  reader = BatchFileReader(file, damage.at, segment.size());
  return true;
}

// The metadata log has no checkpoint of what was committed. Cut in the middle it would forget topics, and their records
// with them.
Result<> LogLoader::refuse_rot(const Segment& segment, BatchFileReader& reader, const Damage& damage) const {
  DOHLE_ASSIGN(const bool more, reader.skip_damage(damage.at, damage.next));
  bool durable = setup_.directory_was_clean;
  std::int64_t before = damage.timestamp;
  std::int64_t lived_on = 0;
  Offset next = damage.next;
  while (more && !durable) {
    const auto behind = reader.next();
    if (!is_sound(behind, segment, next)) break;
    if (before < 0) before = (*behind)->max_timestamp();
    lived_on += std::clamp<std::int64_t>((*behind)->max_timestamp() - before, 0, kLongestGapMs);
    before = (*behind)->max_timestamp();
    durable = lived_on >= kSyncedSinceMs;
    next = (*behind)->next_offset();
  }
  if (!durable) return more ? mark_metadata_incomplete() : Result<>{};
  return fail(Errc::kCorrupt,
              fmt::format("{} is damaged at position {}, offset {}: restore the file from a backup. Or wait until the "
                          "other controllers have a leader, and then remove the directory {} to fetch the log again",
                          segment.path(), damage.at, damage.next.value(), log_.path));
}

// The batches may have been committed with this voter's help. The file is durable before they are discarded, so that a
// crash in between cannot hide the loss.
Result<> LogLoader::mark_metadata_incomplete() const {
  if (!setup_.refuse_rot) return {};
  log::warn("storage", "{}: the log loses batches that may have been committed", log_.path);
  DOHLE_TRY(log_.services.files.open(runtime::join_path(log_.path, kCatchUpFile), runtime::OpenMode::kTruncate));
  return log_.services.files.sync_directory(log_.path);
}

// A clean stop left two that say where the log ended: its recovery point, and the name of its newest snapshot. Where
// they agree there may be very many logs, most of which rest: the end of one is read when something is to follow it.
Result<Offset> LogLoader::find_log_end() {
  const Offset snapshot = newest_snapshot();
  log_.end_is_unread =
      setup_.summary && !rotten_tail_ && stored_.recovery_point == snapshot && snapshot > log_.segments.active().base();
  return log_.end_is_unread ? snapshot : read_log_end();
}

// The end of the last segment is what a scan from its last index entry says, unless something there has rotted. Then a
// new segment begins, so that nothing new lies behind damage.
Result<Offset> LogLoader::read_log_end() {
  Segment& last = log_.segments.active();
  Offset end{0};
  if (rotten_tail_ && rotten_tail_->base == last.base()) {
    end = rotten_tail_->end;
  } else {
    auto scanned = last.read_next_offset();
    if (!scanned && scanned.error().code != Errc::kCorrupt) return scanned;
    const bool is_plausible = scanned && *scanned >= last.base();  // no checksum covers a base offset
    if (is_plausible && (!setup_.had_clean_shutdown || *scanned == stored_.recovery_point)) return scanned;
    DOHLE_ASSIGN(const SoundEnd sound, sound_end(last));
    end = end_by_witnesses(sound, last.base());
    if (end == sound.next) return end;
    if (end > sound.next && !sound.damaged && (setup_.is_replicated || !log_.config.cleanup_compact)) {
      DOHLE_TRY(last.note_missing_tail(end));
      DOHLE_TRY(last.seal());
    }
  }
  DOHLE_MARK("storage.rotten_end");
  last.note_skipped_damage();
  log::error("storage", "{}: its end is damaged; the log continues at offset {} in a new segment", last.path(),
             end.value());
  DOHLE_TRY(log_.add_empty_segment(end));
  return end;
}

Offset LogLoader::newest_snapshot() const {
  return log_.snapshots.offsets().empty() ? Offset(0) : *log_.snapshots.offsets().rbegin();
}

// Either witness may have rotted as well, or be older than the log when it was another's clean stop.
Offset LogLoader::end_by_witnesses(const SoundEnd& sound, Offset base) const {
  const Offset snapshot = newest_snapshot();
  if (stored_.recovery_point == snapshot && snapshot > base) return snapshot;
  if (!sound.damaged && snapshot <= sound.next) return sound.next;
  if (snapshot > sound.next) return snapshot;
  return std::max(stored_.recovery_point, sound.next.next());
}

// After the last batch that can be used, and whether others follow.
Result<LogLoader::SoundEnd> LogLoader::sound_end(Segment& segment) {
  SoundEnd out{.next = segment.base()};
  DOHLE_TRY(each_sound_batch(
      segment, 0,
      [&](const records::BatchView& batch) -> Result<bool> {
        out.next = batch.next_offset();
        return true;
      },
      [&](std::uint64_t at, Offset next, bool more) {
        tell_damaged_batch(segment, at, next);
        out.damaged = !more;
      }));
  return out;
}

}  // namespace dohle::storage
