// Truncation.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/io_thread.h>
#include <storage/invariant.h>

#include "log/log_state.h"
#include "producers/producer_replay.h"
#include "segment/buffered_file.h"

namespace dohle::storage {

Result<bool> Log::truncate_to(Offset offset) {
  DOHLE_TRY(state_->check_free());
  return state_->cut_to(offset, std::nullopt);
}

runtime::Task<Result<bool>> Log::State::truncate_to_waiting(Offset offset, std::function<bool()> still_wanted) {
  const auto self = shared_from_this();
  const auto turn = co_await door.lock();
  DOHLE_CO_TRY(check_turn(still_wanted, "the log was truncated"));
  if (offset < log_end && segments.active().has_stale_tail()) {
    // Freeing the rest of a reused file can take too long for the shard.
    DOHLE_CO_TRY(co_await fit_file_in_turn());
    DOHLE_CO_TRY(check_turn(still_wanted, "the log was truncated"));
  }
  std::optional<ProducerState> replayed;
  if (offset < log_end && offset >= segments.first().base() && !producers.empty()) {
    DOHLE_CO_ASSIGN(replayed, co_await replay_producers(offset));
    DOHLE_CO_TRY(check_turn(still_wanted, "the log was truncated"));
  }
  DOHLE_CO_ASSIGN(const bool truncated, cut_to(offset, std::move(replayed)));
  if (truncated) DOHLE_CO_TRY(co_await lower_checkpoints());
  co_return truncated;
}

// Reads from the follower's mark, or else from the newest snapshot on, which may be a whole segment. In steps, so that
// other logs' appends that need the write thread do not wait for all of it.
runtime::Task<Result<ProducerState>> Log::State::replay_producers(Offset end) {
  DOHLE_CO_TRY(guard(snapshots.remove_outside(log_start, Offset(kMaxLong))));
  ProducerReplay::Setup work{.files = services.files,
                             .directory = path,
                             .segments = {},
                             .snapshots = snapshots,
                             .from = std::max(log_start, segments.first().base()),
                             .upto = end,
                             .now_ms = made_ms,
                             .expiration_ms = config.producer_id_expiration_ms};
  if (const auto* mark = follower_cache ? follower_cache->mark_before(end) : nullptr) {
    DOHLE_MARK("storage.replay_from_follower_mark");
    work.start.emplace(config.producer_id_expiration_ms).load(mark->producers, mark->offset, std::nullopt);
    // The replay finds the mark through the index file. Without its newest entries the search only takes longer.
    static_cast<void>(segments.active().offset_index().file().write_out(true));
  }
  if (const auto buffer = segments.active().buffer()) {
    DOHLE_CO_TRY(guard(co_await runtime::run_on(services.disk.writes(), [&buffer] { return buffer->write_buffer(); })));
  }
  for (auto& [base, segment] : segments) work.segments.emplace_back(base, segment->size());
  ProducerReplay replay(std::move(work));
  Result<bool> done = false;
  while (done && !*done) {
    done = co_await runtime::run_on(services.disk.writes(), [&replay] { return replay.step(); });
  }
  snapshots.forget_removed_by(replay.snapshots());
  DOHLE_CO_TRY(guard(std::move(done)));
  co_return replay.take_state();
}

Result<bool> Log::State::cut_to(Offset offset, std::optional<ProducerState> replayed) {
  if (offset >= log_end) {
    // An epoch may have been noted at the log end without a record under it.
    epochs.truncate_from_end(log_end);
    return false;
  }
  DOHLE_TRY(read_end_once());
  if (offset < high_watermark) {
    log::warn("storage", "{}: truncating to {} below the high watermark {}", path, offset.value(),
              high_watermark.value());
  }
  if (offset < segments.first().base()) {
    DOHLE_TRY(start_anew_at(std::min(offset, log_start), std::nullopt));
    return true;
  }
  ++journaled_log->cuts;
  commits_may_overlap = false;
  touched = true;
  tail.clear();
  follower_cache.reset();
  while (segments.active().base() > offset) DOHLE_TRY(guard(retire_segment(segments.active().base())));
  DOHLE_ASSIGN(const std::uint64_t cut, guard(segments.active().truncate_to(offset, services.clock.wall_ms())));
  size_bytes -= cut;
  DOHLE_TRY(guard(cut_producers(offset, std::move(replayed))));
  log_end = offset;
  log_start = std::min(log_start, offset);
  cleaned_end = std::min(cleaned_end, offset);
  tiered_end = std::min(tiered_end, offset);
  if (unverified_gap >= offset) unverified_gap.reset();
  durable.cut_to(offset, active_end(), services.disk.commit_log().journal_cleared());
  epochs.truncate_from_end(offset);
  set_high_watermark(high_watermark);
  DOHLE_INVARIANT(epochs.empty() || epochs.latest()->start < log_end);
  commit_in_background();
  return true;
}

Result<> Log::truncate_fully_and_start_at(Offset offset, std::optional<Offset> log_start) {
  DOHLE_TRY(state_->check_free());
  return state_->start_anew_at(offset, log_start);
}

runtime::Task<Result<>> Log::truncate_fully_and_start_at_waiting(Offset offset, std::optional<Offset> log_start,
                                                                 std::function<bool()> still_wanted) {
  const auto state = state_;
  const auto turn = co_await state->door.lock();
  DOHLE_CO_TRY(state->check_turn(still_wanted, "the log was truncated"));
  DOHLE_CO_TRY(state->start_anew_at(offset, log_start));
  co_return co_await state->lower_checkpoints();
}

Result<> Log::State::start_anew_at(Offset offset, std::optional<Offset> new_start) {
  const Offset start = new_start.value_or(offset);
  if (start < Offset(0) || start > offset) {
    return fail(Errc::kOffsetOutOfRange,
                fmt::format("a log cannot start at offset {} and end at {}", start.value(), offset.value()));
  }
  DOHLE_TRY(guard(write_partition_metadata()));  // a later topic of this name must not inherit the offset
  ++journaled_log->cuts;
  commits_may_overlap = false;
  touched = true;
  tail.clear();
  follower_cache.reset();
  give_up_reuse();  // the offsets in the spares may come again
  Result<> replaced;
  while (replaced && !segments.empty()) replaced = retire_segment(segments.active().base());
  if (replaced) replaced = add_empty_segment(offset);
  if (segments.empty()) {
    // A log always has an active segment. This one has no files, so even a full disk takes the directory offline.
    segments.add(Segment::to_create(segment_setup(log_end)));
    replaced = fail(Errc::kIo, replaced.error().message);
  }
  DOHLE_TRY(guard(std::move(replaced)));
  end_is_unread = false;
  epochs.clear();
  epochs.set_unwritten(true);  // without that file, the next start would take the earlier offsets for lost
  producers.clear();
  producers.set_end(offset);
  DOHLE_TRY(guard(snapshots.remove_outside(Offset(kMaxLong), Offset(kMaxLong))));
  log_end = offset;
  log_start = start;
  cleaned_end = Offset(0);
  tiered_end = Offset(0);
  unverified_gap.reset();
  durable.start_anew_at(offset);
  size_bytes = 0;
  set_high_watermark(log_end);
  commit_in_background();
  return {};
}

Result<> Log::State::cut_producers(Offset end, std::optional<ProducerState> replayed) {
  DOHLE_TRY(snapshots.remove_outside(log_start, end));
  if (replayed) {
    producers = std::move(*replayed);
    return {};
  }
  if (producers.empty()) {
    producers.set_end(end);
    return {};
  }
  DOHLE_ASSIGN(producers, rebuild_producers(end, false));
  return {};
}

}  // namespace dohle::storage
