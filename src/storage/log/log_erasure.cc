// Removes the records below the log start offset that share a segment with later ones, which retention does not.
#include <algorithm>
#include <iterator>
#include <utility>

#include <base/log.h>

#include "cleaner/segment_erasure.h"
#include "durability/look_until_warm.h"
#include "files/log_files.h"
#include "log/log_state.h"

namespace dohle::storage {

runtime::Task<Result<>> Log::erase_deleted_records(std::int64_t delay_ms, runtime::StopSource& stop) {
  return state_->erase_deleted_records(delay_ms, stop);
}

runtime::Task<Result<>> Log::State::erase_deleted_records(std::int64_t delay_ms, runtime::StopSource& stop) {
  const auto self = shared_from_this();
  remove_damaged_files();
  if (!is_erasure_due(delay_ms)) co_return Result<>{};
  DOHLE_CO_TRY(co_await roll_for_erasure());
  const auto done = co_await rewrite_first_segment(stop);
  // After a failure too the delay begins again, so that a damaged segment is not copied at every retention check.
  if (!done || *done) erasure.segment = kNoOffset;
  if (!done && !abandoned) co_return fail(done.error());
  co_return Result<>{};
}

void Log::State::remove_damaged_files() {
  std::erase_if(damaged_files, [this](Offset first) {
    if (first >= log_start) return false;
    deletes.add({runtime::join_path(path, file_name(first, kDamagedSuffix))}, services.clock.now().ms());
    return true;
  });
}

// The delay spares a busy log the copy: its first segment is soon deleted as a whole. A tiered log's segments must stay
// as they were uploaded.
bool Log::State::is_erasure_due(std::int64_t delay_ms) {
  if (erasure.erased_end > log_start) erasure.erased_end = Offset(0);  // the log was truncated
  const Offset first = segments.first().base();
  if (delay_ms < 0 || config.tiering.enabled || log_start <= std::max(first, erasure.erased_end)) {
    erasure.segment = kNoOffset;
    return false;
  }
  const std::int64_t now_ms = services.clock.now().ms();
  if (std::exchange(erasure.segment, first) != first) erasure.since_ms = now_ms;
  return now_ms - erasure.since_ms >= delay_ms;
}

runtime::Task<Result<>> Log::State::roll_for_erasure() {
  const auto turn = co_await door.lock();
  if (abandoned || segments.size() > 1) co_return Result<>{};
  DOHLE_CO_TRY(check_online());
  // A roll would free the rest of the file on the shard.
  if (segments.active().has_stale_tail()) DOHLE_CO_TRY(co_await fit_file_in_turn());
  if (abandoned) co_return Result<>{};
  DOHLE_CO_TRY(guard(roll()));
  commit_in_background();
  co_return Result<>{};
}

// False: it is to be tried again after the next retention check.
runtime::Task<Result<bool>> Log::State::rewrite_first_segment(runtime::StopSource& stop) {
  const auto no_repair = co_await rewriting.lock();
  // The copy would hide a missing tail from the repair.
  DOHLE_CO_TRY(co_await look_until_warm(services.disk, [this](Probe probe) -> Result<> {
    if (abandoned || segments.size() == 1) return {};
    return segments.first().check_tail(std::next(segments.begin())->first, probe);
  }));
  if (abandoned || segments.size() == 1 || !left_behind.empty() || services.disk.space().is_full()) co_return false;
  const Offset end = std::next(segments.begin())->first;
  // The journal's entries name positions in the old file. A segment below the log start offset is left to retention.
  if (end <= log_start || end > std::min(durable.flushed(), first_in_journal())) co_return false;
  Segment& segment = segments.first();
  const std::vector<CleanableSegment> original{{.base = segment.base(), .size = segment.size()}};
  const std::uint64_t cuts = journaled_log->cuts;
  const Offset start = log_start;
  SegmentErasure work({.files = services.files,
                       .directory = path,
                       .segment = original.front(),
                       .end = end,
                       .log_start = start,
                       .index_interval_bytes = config.index_interval_bytes,
                       .aborted = segment.transaction_index().entries()});
  // Otherwise a crash could bring back the offsets without their records.
  DOHLE_CO_TRY(co_await store_log_start());
  Result<bool> done = false;
  while (done && !*done && !stop.stopped() && !abandoned) {
    done = guard(co_await run_cleaner_step([&work] { return work.step(); }));
  }
  if (done && *done && work.has_found_records()) done = co_await take_in_cleaned(work.copy(), original, cuts);
  if (!done || !*done) {
    co_await discard_cleaned(work.copy());
    co_return done;
  }
  if (work.has_found_records()) log::info("storage", "{}: erased the records below offset {}", path, start.value());
  erasure.erased_end = start;
  co_return true;
}

}  // namespace dohle::storage
