#include "repair/log_repair.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>
#include <string>

#include <base/mark.h>

#include "files/log_files.h"

namespace dohle::storage {

using runtime::Task;

namespace {

std::unexpected<Error> changed_during_repair() { return fail(Errc::kWouldBlock, "the log changed during the repair"); }

bool has_transactional_batch(Bytes batches) {
  records::BatchCursor cursor(batches);
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    if ((*batch)->is_transactional()) return true;
  }
  return false;
}

}  // namespace

void Log::suspect_damage(OffsetSpan offsets) {
  Segments& segments = state_->segments;
  for (auto at = segments.floor(offsets.first); at != segments.end() && at->first < offsets.end; ++at) {
    state_->suspects.add(at->first);
  }
}

bool Log::has_damage() const {
  return std::ranges::any_of(state_->suspects.by_base,
                             [this](const auto& suspect) { return state_->segments.contains(suspect.first); });
}

Offset Log::start_of_damage_at(Offset offset) const {
  for (const auto& [base, suspect] : state_->suspects.by_base) {
    if (suspect.scanned_at != state_->journaled_log->cuts) continue;
    for (const DamagedRange& range : suspect.ranges) {
      if (range.first < offset && offset < range.end) return range.first;
    }
  }
  return offset;
}

void Log::set_damage_listener(std::function<void()> listener) { state_->suspects.listener = std::move(listener); }
bool Log::take_repaired() { return std::exchange(state_->suspects.was_repaired, false); }

Task<Result<std::vector<DamagedRange>>> Log::find_damage(runtime::StopSource& stop) {
  LogRepair repair(state_, stop);
  co_return co_await repair.find_damage();
}

Task<Result<RepairReport>> Log::repair_segment(Offset base, ReplacementSource source, runtime::StopSource& stop) {
  LogRepair repair(state_, stop);
  co_return co_await repair.repair_segment(base, std::move(source));
}

Result<> LogRepair::check_wanted() const {
  if (stop_.stopped() || log_->abandoned) return fail(Errc::kClosed, "the log is being closed");
  return log_->check_online();
}

SegmentScan LogRepair::scan_of(Offset base) const {
  const auto at = log_->segments.floor(base);
  const auto next = std::next(at);
  const auto latest = log_->epochs.latest();
  const Offset end = next == log_->segments.end() ? log_->log_end : next->first;
  return SegmentScan({.files = log_->services.files,
                      .path = at->second->path(),
                      .buffer = at->second->buffer(),
                      .size = at->second->size(),
                      .offsets = {base, end},
                      .latest_epoch = latest ? std::optional(latest->epoch) : std::nullopt,
                      .indexed_end = at->second->indexed_end(end).value_or(base)});
}

// A recovery that skipped the first batch of an epoch has that epoch begin only behind the damage.
DamagedRange LogRepair::range_of(Offset base, const DamagedBytes& damage) const {
  return {.segment = base,
          .first = damage.offsets.first,
          .end = damage.offsets.end,
          .min_epoch = log_->epochs.epoch_at(damage.offsets.first).value_or(kNoLeaderEpoch),
          .max_epoch = log_->epochs.epoch_at(damage.offsets.end).value_or(kNoLeaderEpoch),
          .is_one_batch = damage.is_one_batch};
}

Task<Result<>> LogRepair::in_background(std::function<Result<>()> work) {
  DOHLE_CO_TRY(check_wanted());
  auto done = co_await log_->run_cleaner_step([&work]() -> Result<bool> {
    DOHLE_TRY(work());
    return true;
  });
  DOHLE_CO_TRY(log_->guard(std::move(done)));
  co_return check_wanted();
}

Task<Result<std::optional<DamagedBytes>>> LogRepair::advance(SegmentScan& scan, SegmentScan::Visitor visit) {
  std::optional<DamagedBytes> damage;
  DOHLE_CO_TRY(co_await in_background([&]() -> Result<> {
    DOHLE_ASSIGN(damage, scan.advance(visit));
    return {};
  }));
  co_return damage;
}

Task<Result<std::vector<DamagedRange>>> LogRepair::find_damage() {
  auto& suspects = log_->suspects.by_base;
  for (;;) {
    std::erase_if(suspects, [this](const auto& each) { return !log_->segments.contains(each.first); });
    const auto due = std::ranges::find_if(
        suspects, [this](const auto& each) { return each.second.scanned_at != log_->journaled_log->cuts; });
    if (due == suspects.end()) break;
    DOHLE_CO_TRY(co_await scan_suspect(due->first));
  }
  std::vector<DamagedRange> out;
  for (const auto& [base, suspect] : suspects) out.insert(out.end(), suspect.ranges.begin(), suspect.ranges.end());
  co_return out;
}

Task<Result<>> LogRepair::scan_suspect(Offset base) {
  const auto no_rewrite = co_await log_->rewriting.lock();
  if (!log_->segments.contains(base)) co_return Result<>{};
  const std::uint64_t cuts = log_->journaled_log->cuts;
  SegmentScan scan = scan_of(base);
  std::vector<DamagedRange> ranges;
  while (!scan.is_done()) {
    DOHLE_CO_ASSIGN(const auto damage, co_await advance(scan, {}));
    if (damage) ranges.push_back(range_of(base, *damage));
  }
  if (cuts != log_->journaled_log->cuts) co_return changed_during_repair();
  if (ranges.empty()) {
    log_->suspects.by_base.erase(base);
    co_return Result<>{};
  }
  SuspectSegments::Suspect& suspect = log_->suspects.by_base[base];
  suspect.ranges = std::move(ranges);
  suspect.scanned_at = cuts;
  co_return Result<>{};
}

Task<Result<RepairReport>> LogRepair::repair_segment(Offset base, ReplacementSource source) {
  source_ = std::move(source);
  const auto no_rewrite = co_await log_->rewriting.lock();
  const std::uint64_t cuts = log_->journaled_log->cuts;
  DOHLE_CO_TRY(co_await seal(base));
  if (cuts != log_->journaled_log->cuts || !log_->segments.contains(base)) co_return changed_during_repair();
  SegmentScan scan = scan_of(base);
  const std::vector<CleanableSegment> old{{.base = base, .size = scan.setup().size}};
  CleanedSegment repaired(log_->services.files, log_->path, base, log_->config.index_interval_bytes);
  repaired.add_aborted(log_->segments.holding(base).transaction_index().entries());
  Result<> done = co_await rewrite(scan, repaired);
  if (done) {
    const auto taken = co_await log_->take_in_cleaned(repaired, old, cuts);
    if (!taken) done = fail(taken.error());
    if (taken && !*taken) done = changed_during_repair();
  }
  if (!done) {
    co_await log_->discard_cleaned(repaired);
    co_return fail(done.error());
  }
  DOHLE_MARK("storage.segment_repaired");
  // The other replica may have compacted less than this one.
  log_->cleaned_end = std::min(log_->cleaned_end, base);
  log_->suspects.was_repaired = true;
  bool& producers_are_stale = log_->suspects.by_base[base].skipped_at_start;
  producers_are_stale |= changes_producers_;
  if (producers_are_stale) DOHLE_CO_TRY(co_await replay_producers(base));
  log_->suspects.by_base.erase(base);
  DOHLE_CO_TRY(co_await log_->services.disk.commit_log().commit_names(log_->path));
  co_return std::move(report_);
}

// Only a sealed segment that the journal is done with can be replaced: the journal knows batches by their positions.
Task<Result<>> LogRepair::seal(Offset base) {
  {
    const auto turn = co_await log_->door.lock();
    DOHLE_CO_TRY(check_wanted());
    if (log_->segments.active().base() == base && log_->segments.active().has_stale_tail()) {
      DOHLE_CO_TRY(co_await log_->fit_file_in_turn());  // off the shard
      DOHLE_CO_TRY(check_wanted());
    }
    if (log_->segments.active().base() == base) DOHLE_CO_TRY(log_->guard(log_->roll()));
    if (log_->segments.active().base() <= base) co_return changed_during_repair();
  }
  DOHLE_CO_TRY(co_await log_->commit(log_->log_end));
  // This may need the checkpoint that is running, and another one.
  constexpr int kMaxTries = 600;
  for (int tries = 0; log_->first_in_journal() <= base; ++tries) {
    if (tries == kMaxTries) co_return fail(Errc::kWouldBlock, "the journal still holds batches of the segment");
    DOHLE_CO_TRY(check_wanted());
    log_->services.disk.commit_log().settle_journal();  // has no effect during a checkpoint
    co_await runtime::sleep_for(std::chrono::milliseconds(50));
  }
  co_return check_wanted();
}

Task<Result<>> LogRepair::rewrite(SegmentScan& scan, CleanedSegment& into) {
  const SegmentScan::Visitor copy = [&into](const records::BatchView& batch) { return into.append(batch.bytes()); };
  while (!scan.is_done()) {
    DOHLE_CO_ASSIGN(const auto damage, co_await advance(scan, copy));
    if (damage) DOHLE_CO_TRY(co_await replace(scan, *damage, into));
  }
  const Offset end = scan.setup().offsets.end;
  const LeaderEpoch last_epoch = log_->epochs.epoch_at(end.prev()).value_or(kNoLeaderEpoch);
  co_return co_await in_background([&] { return into.finish(end, {.epoch = last_epoch}); });
}

Task<Result<>> LogRepair::replace(SegmentScan& scan, DamagedBytes damage, CleanedSegment& into) {
  DamagedRange rest = range_of(scan.setup().offsets.first, damage);
  if (rest.first < rest.end) report_.damaged.push_back(damage.offsets);
  const std::size_t losses_before = report_.lost.size();
  Offset lost_from = rest.first;  // up to rest.first, and without a placeholder so far
  while (rest.first < rest.end) {
    DOHLE_CO_TRY(check_wanted());
    DOHLE_CO_ASSIGN(const Replacement next, co_await source_(rest));
    if (next.end <= rest.first || next.end > rest.end) co_return fail(Errc::kInternal, "a replacement does not fit");
    const OffsetSpan lost{lost_from, next.is_lost ? next.end : rest.first};
    rest.first = next.end;
    if (next.is_lost && rest.first < rest.end) continue;
    lost_from = rest.first;
    if (lost.first < lost.end) report_.lost.push_back(lost);
    // The retry of a lost batch must not be acknowledged as a duplicate.
    const bool is_uncommitted_loss = lost.first < lost.end && lost.end > log_->high_watermark;
    changes_producers_ |= is_uncommitted_loss || has_transactional_batch(next.batches);
    std::vector<std::uint8_t> batches = placeholders_for(lost);
    batches.insert(batches.end(), next.batches.begin(), next.batches.end());
    if (into.sizes().log + batches.size() > std::numeric_limits<std::int32_t>::max()) {
      co_return fail(Errc::kCorrupt,
                     "the missing batches exceed one segment: stop the node and remove this replica's directory");
    }
    DOHLE_CO_TRY(co_await in_background([&] { return into.append(batches); }));
  }
  if (report_.lost.size() == losses_before) co_return Result<>{};
  // These bytes are the only trace of the lost records, and a person may be able to salvage some.
  const std::string path = runtime::join_path(log_->path, file_name(damage.offsets.first, kDamagedSuffix));
  log_->damaged_files.push_back(damage.offsets.first);
  co_return co_await in_background([&] { return scan.save(damage, path); });
}

// One for each leader epoch: followers learn from the batches where epochs begin.
std::vector<std::uint8_t> LogRepair::placeholders_for(OffsetSpan lost) const {
  std::vector<std::uint8_t> out;
  for (const EpochEntry& entry : log_->epochs.entries()) {
    if (entry.start <= lost.first || entry.start >= lost.end) continue;
    append_placeholder({lost.first, entry.start}, log_->epochs.epoch_at(lost.first).value_or(kNoLeaderEpoch), out);
    lost.first = entry.start;
  }
  if (lost.first < lost.end) append_placeholder(lost, log_->epochs.epoch_at(lost.first).value_or(kNoLeaderEpoch), out);
  return out;
}

// This start, an earlier one or a truncation may have built producer state and transaction indexes without the damaged
// batches: a skipped marker would leave its transaction open for ever. Appends wait meanwhile.
Task<Result<>> LogRepair::replay_producers(Offset base) {
  const auto turn = co_await log_->door.lock();
  DOHLE_CO_TRY(check_wanted());
  if (!log_->segments.contains(base)) co_return Result<>{};
  DOHLE_CO_ASSIGN(ProducerState state, log_->guard(log_->rebuild_producers(base, false)));
  std::vector<AbortedTxn> aborted;
  std::int64_t written_ms = -1;
  const SegmentScan::Visitor replay = [&](const records::BatchView& batch) -> Result<> {
    DOHLE_ASSIGN(const auto txn, state.replay(batch, written_ms));
    if (txn) aborted.push_back(*txn);
    return {};
  };
  for (auto at = log_->segments.floor(base); at != log_->segments.end(); ++at) {
    SegmentScan scan = scan_of(at->first);
    written_ms = at->second->written_ms().value_or(-1);
    while (!scan.is_done()) DOHLE_CO_TRY(co_await advance(scan, replay));
    TransactionIndex& index = at->second->transaction_index();
    DOHLE_CO_TRY(log_->guard(index.flush()));
    if (index.entries() != aborted) {
      log_->may_have_aborted = true;
      DOHLE_CO_TRY(log_->guard(index.reset()));
      for (const AbortedTxn& txn : aborted) DOHLE_CO_TRY(log_->guard(index.append(txn)));
      DOHLE_CO_TRY(log_->guard(index.flush()));
      if (auto file = at->second->transaction_file()) log_->unsynced.files.push_back(std::move(file));
    }
    aborted.clear();
  }
  DOHLE_CO_TRY(log_->guard(log_->snapshots.remove_outside(Offset(-1), base)));
  state.set_end(log_->log_end);
  state.on_log_start(log_->log_start);
  state.on_high_watermark(log_->high_watermark);
  log_->producers = std::move(state);
  log_->follower_cache.reset();
  log_->unsynced.directory = true;
  log_->commit_in_background();
  co_return Result<>{};
}

}  // namespace dohle::storage
