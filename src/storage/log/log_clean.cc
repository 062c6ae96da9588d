// Compaction of a log that serves: the work is done beside it, and each cleaned segment takes its place at once.
#include <algorithm>
#include <chrono>
#include <utility>

#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/io_thread.h>

#include "cleaner/log_cleaning.h"
#include "durability/look_until_warm.h"
#include "files/log_files.h"
#include "log/log_state.h"

namespace dohle::storage {

namespace {

using runtime::Task;

// Waits as long as it takes for `bytes`, read or written since `began`, not to be too many.
Task<void> throttle(runtime::Clock& clock, runtime::MonotonicTime began, std::uint64_t bytes, double per_second,
                    runtime::StopSource& stop) {
  if (per_second <= 0) co_return;
  const auto due = std::chrono::duration<double>(static_cast<double>(bytes) / per_second);
  const auto ahead = due - (clock.now() - began);
  if (ahead.count() > 0) co_await runtime::sleep_for(runtime::Duration(ahead), &stop);
}

// All segments, and the transactions that were aborted: also those whose marker lies behind what is cleaned.
void describe(auto& segments, LogCleaning::Setup& work) {
  for (auto& [base, segment] : segments) {
    work.segments.push_back({.base = base, .size = segment->size()});
    for (const AbortedTxn& aborted : segment->transaction_index().entries()) {
      if (aborted.first_offset < work.plan.end) work.aborted.push_back(aborted);
    }
  }
}

// Compaction would make the missing tail of a segment look like a gap of its own.
Task<Result<>> check_segment_tails(Segments& segments, Disk& directory) {
  return look_until_warm(directory, [&segments, from = Offset(0)](Probe probe) mutable -> Result<> {
    for (auto at = segments.floor(from); std::next(at) != segments.end(); ++at) {
      from = at->first;  // where to resume after a cold read
      DOHLE_TRY(at->second->check_tail(std::next(at)->first, probe));
    }
    return {};
  });
}

// A replica that has a key's value would keep it for ever if it missed the tombstone; one that has a transaction's
// records and missed the marker would keep the transaction open.
bool may_remove_tombstones(const CleaningLimits& limits) {
  return !limits.is_fully_replicated || limits.is_fully_replicated();
}

}  // namespace

Result<std::vector<CleanableSegment>> Log::State::describe_cleanable(Probe probe) {
  std::vector<CleanableSegment> out;
  for (auto& [base, segment] : segments) {
    CleanableSegment& facts = out.emplace_back(CleanableSegment{.base = base, .size = segment->size()});
    if (segment.get() == &segments.active()) break;
    facts.written_ms = segment->written_ms().value_or(kMaxLong);
    if (config.min_compaction_lag_ms > 0) {
      DOHLE_ASSIGN(facts.largest_timestamp, segment->retention_timestamp(probe));
    }
    if (config.max_compaction_lag_ms < kMaxLong) {
      DOHLE_ASSIGN(facts.first_timestamp, segment->first_batch_timestamp(probe));
    }
  }
  return out;
}

// After a power loss the journal puts back what is missing behind the end of a segment. What is cleaned must not come
// back that way: the journal has to be done with it.
Task<Result<CleaningPlan>> Log::State::plan_cleaning(std::int64_t now_ms, bool despite_journal) {
  const auto self = shared_from_this();
  DOHLE_CO_TRY(check_online());
  DOHLE_CO_ASSIGN(const auto facts,
                  co_await look_until_warm(services.disk, [this](Probe probe) { return describe_cleanable(probe); }));
  Offset settled = std::min(last_stable_offset(), durable.flushed());
  if (!despite_journal) settled = std::min(settled, first_in_journal());
  if (!tombstones_kept_ms) tombstones_kept_ms = now_ms;  // an earlier run may have kept some
  co_return storage::plan_cleaning(facts,
                                   {.log_start = log_start,
                                    .log_end = log_end,
                                    .cleaned_end = cleaned_end,
                                    .settled_end = settled,
                                    .now_ms = now_ms,
                                    .tombstones_kept_ms = *tombstones_kept_ms},
                                   config);
}

Task<Result<CleaningNeed>> Log::needs_cleaning(std::int64_t now_ms) {
  const auto state = state_;
  DOHLE_CO_ASSIGN(const CleaningPlan whole, co_await state->plan_cleaning(now_ms, true));
  CleaningNeed need{.dirty_ratio = whole.dirty_ratio(), .is_due = whole.is_due(state->config)};
  if (!need.is_due || state->first_in_journal() >= whole.end) co_return need;
  DOHLE_CO_ASSIGN(const CleaningPlan settled, co_await state->plan_cleaning(now_ms));
  need.is_due = settled.is_due(state->config);
  need.awaits_checkpoint = !need.is_due;
  co_return need;
}

Offset Log::State::first_in_journal() const {
  return journaled_segments.first_held(services.disk.commit_log().journal_cleared());
}

Task<Result<CleaningReport>> Log::State::clean(CleaningLimits limits, std::int64_t now_ms, runtime::StopSource& stop) {
  const auto self = shared_from_this();
  const auto no_repair = co_await rewriting.lock();
  DOHLE_CO_TRY(co_await check_segment_tails(segments, services.disk));
  DOHLE_CO_ASSIGN(const CleaningPlan plan, co_await plan_cleaning(now_ms));
  CleaningReport report{.end = cleaned_end};
  // The cleanup policy can change at any wait, also while this log waited for its turn.
  const auto is_wanted = [&] { return config.cleanup_compact && !abandoned; };
  if ((plan.dirty_bytes == 0 && !plan.has_expired_tombstones) || !is_wanted() || !left_behind.empty()) co_return report;
  const std::uint64_t cuts = journaled_log->cuts;
  const bool keeps_tombstones = !may_remove_tombstones(limits);
  LogCleaning::Setup work{.files = services.files,
                          .directory = path,
                          .config = config,
                          .segments = {},
                          .plan = plan,
                          .aborted = {},
                          .producers = producers.producers(),
                          .now_ms = now_ms,
                          .most_keys = limits.most_keys,
                          .load_factor = limits.load_factor,
                          .seed = services.random.next(),
                          .keeps_tombstones_from = keeps_tombstones ? Offset(0) : limits.replicas_cleaned_end};
  describe(segments, work);
  const Offset known_end = log_end;
  LogCleaning cleaning(std::move(work));
  const auto began = services.clock.now();
  std::uint64_t written = 0;
  const auto in_steps = [&](Result<bool> (LogCleaning::*step)()) -> Task<Result<bool>> {
    for (;;) {
      if (stop.stopped() || !is_wanted()) co_return false;
      auto did = co_await run_cleaner_step([&] { return (cleaning.*step)(); });
      DOHLE_CO_ASSIGN(const bool done, guard(std::move(did)));
      if (done) co_return is_wanted();
      co_await throttle(services.clock, began, cleaning.bytes_read() + written, limits.bytes_per_second, stop);
    }
  };
  DOHLE_CO_ASSIGN(const bool noted, co_await in_steps(&LogCleaning::note_keys));
  if (!noted) co_return report;
  if (plan.dirty_bytes > 0 && cleaning.mapped_end() == plan.first_dirty) {
    co_return fail(Errc::kInvalidConfig,
                   fmt::format("log.cleaner.dedupe.buffer.size has no room for the keys of the batch at offset {}",
                               plan.first_dirty.value()));
  }
  report.table_use = cleaning.table_use();
  // What is kept for retries are the last batches of each producer: they must not be lost once those before them are
  // gone.
  DOHLE_CO_TRY(co_await commit(known_end));
  for (const auto& together : cleaning.groups()) {
    cleaning.begin(together);
    auto done = co_await in_steps(&LogCleaning::clean_some);
    // A replica that was added meanwhile may have copied a value whose tombstone is about to go.
    if (done && !keeps_tombstones && !may_remove_tombstones(limits)) done = false;
    auto taken = done && *done ? co_await take_in_cleaned(cleaning.cleaned(), together, cuts) : done;
    if (!taken || !*taken) {
      co_await discard_cleaned(cleaning.cleaned());
      if (!taken) co_return std::unexpected(taken.error());
      co_return report;
    }
    written += cleaning.cleaned().sizes().log;
    for (const CleanableSegment& segment : together) report.bytes_before += segment.size;
    report.bytes_after += cleaning.cleaned().sizes().log;
  }
  // Only now may a checkpoint tell of it: the names have to be durable first.
  DOHLE_CO_TRY(co_await services.disk.commit_log().commit_names(path));
  if (journaled_log->cuts == cuts) cleaned_end = cleaning.mapped_end();
  tombstones_kept_ms = cleaning.has_kept_tombstones() ? now_ms : kMaxLong;
  report.end = cleaned_end;
  co_return report;
}

// Not once the log is removed: its paths may belong to another log then.
Task<Result<bool>> Log::State::run_cleaner_step(std::function<Result<bool>()> step) {
  const auto hold = co_await cleaner_step.lock();
  if (abandoned) co_return false;
  co_return co_await runtime::run_on(services.disk.background(), std::move(step));
}

Task<void> Log::State::discard_cleaned(CleanedSegment& cleaned) {
  static_cast<void>(co_await run_cleaner_step([&cleaned]() -> Result<bool> {
    cleaned.remove();
    return true;
  }));
}

// False: the log has changed where the segments were, and goes on without.
Task<Result<bool>> Log::State::take_in_cleaned(CleanedSegment& cleaned, const std::vector<CleanableSegment>& from,
                                               std::uint64_t cuts) {
  const auto turn = co_await door.lock();
  DOHLE_CO_TRY(check_online());
  const bool is_as_it_was = std::ranges::all_of(from, [&](const CleanableSegment& each) {
    return segments.contains(each.base) && segments.holding(each.base).size() == each.size;
  });
  if (abandoned || journaled_log->cuts != cuts || !is_as_it_was) {
    DOHLE_MARK("storage.cleaned_in_vain");
    co_return false;
  }
  DOHLE_CO_TRY(guard(replace_segments(cleaned, from)));
  DOHLE_MARK("storage.segments_cleaned");
  commit_in_background();
  co_return true;
}

// A crash leaves the old segments, or a log named .swap, which takes their place at the next start.
Result<> Log::State::replace_segments(CleanedSegment& cleaned, const std::vector<CleanableSegment>& from) {
  // Otherwise each compaction would restart the grace period of retention.
  std::int64_t written_ms = 0;
  for (const CleanableSegment& each : from) {
    written_ms = std::max(written_ms, segments.holding(each.base).written_ms().value_or(services.clock.wall_ms()));
  }
  cleaned.set_modified_ms(written_ms);
  DOHLE_TRY(cleaned.rename(kCleanedSuffix, kSwapSuffix, false));
  for (const CleanableSegment& each : from) {
    DOHLE_TRY(retire_segment(each.base, each.base == cleaned.base() ? Retired::kReplaced : Retired::kDiscarded));
  }
  DOHLE_TRY(cleaned.rename(kSwapSuffix, "", true));
  DOHLE_ASSIGN(auto fresh, Segment::open(segment_setup(cleaned.base()), cleaned.sizes()));
  DOHLE_TRY(fresh->load_indexes(cleaned.sizes(), false));
  size_bytes += fresh->size();
  segments.add(std::move(fresh));
  tail.clear();  // it knows positions in the old files
  touched = true;
  unsynced.directory = true;
  return {};
}

}  // namespace dohle::storage
