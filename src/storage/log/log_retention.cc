// What goes from the beginning of a log: records by request, segments by the rules of retention.h.
#include <algorithm>

#include <base/check.h>
#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>

#include "durability/look_until_warm.h"
#include "log/log_state.h"

namespace dohle::storage {

Result<bool> Log::delete_records_before(Offset offset) {
  DOHLE_TRY(state_->check_online());
  if (offset > high_watermark()) {
    return fail(Errc::kOffsetOutOfRange,
                fmt::format("offset {} is above the high watermark {}", offset.value(), high_watermark().value()));
  }
  if (offset <= log_start()) return false;
  state_->stored_log_start = stored_log_start();
  state_->advance_log_start(offset);
  return true;
}

void Log::State::advance_log_start(Offset offset) {
  if (offset <= log_start) return;
  log_start = offset;
  epochs.truncate_from_start(log_start);
  producers.on_log_start(log_start);
  check_invariants();
}

// Takes the segment and its producer snapshot out of the log: renamed now, removed later.
Result<> Log::State::retire_segment(Offset base, Retired reason) {
  auto segment = segments.take(base);
  DOHLE_CHECK(segment != nullptr);
  size_bytes -= segment->size();
  DOHLE_ASSIGN(auto paths, segment->rename_to_deleted());
  if (reason != Retired::kReplaced) {
    DOHLE_ASSIGN(auto snapshot, snapshots.retire(base));
    if (!snapshot.empty()) paths.push_back(std::move(snapshot));
  }
  // Otherwise a power loss would bring the file back beside what takes its place.
  unsynced.directory = true;
  if (reason == Retired::kExpired) keep_as_spare(*segment, paths);
  deletes.add(std::move(paths), services.clock.now().ms() + config.file_delete_delay_ms);
  return {};
}

Result<std::vector<LocalSegment>> Log::State::describe_segments(Probe probe) {
  std::vector<LocalSegment> facts;
  facts.reserve(segments.size());
  const std::int64_t now_ms = services.settled_clock.stamp_ms();
  for (auto& [base, segment] : segments) {
    DOHLE_ASSIGN(const std::int64_t timestamp, segment->retention_timestamp(probe));
    // A clock that was ahead must not extend the grace period.
    const std::int64_t written_ms = std::min(segment->written_ms().value_or(-1), now_ms);
    if (written_ms >= 0) segment->set_written_ms(written_ms);
    if (!facts.empty()) facts.back().end = base;
    facts.push_back({.base = base,
                     .end = log_end,
                     .size = segment->size(),
                     .largest_timestamp = timestamp,
                     .is_damaged = suspects.by_base.contains(base),
                     .written_ms = written_ms});
    if (written_ms >= 0 && timestamp > services.clock.wall_ms()) facts.back().modified_ms = written_ms;
  }
  return facts;
}

Result<int> Log::delete_old_segments(std::int64_t now_ms) {
  DOHLE_TRY(state_->check_free());
  DOHLE_ASSIGN(const auto facts, state_->describe_segments(nullptr));
  return state_->delete_by_plan(facts, state_->plan_deletion(facts, now_ms));
}

Result<bool> Log::State::is_active_overdue(std::int64_t now_ms, Probe probe) {
  if (segments.active().empty()) return false;
  if (config.cleanup_compact && segments.active().written_ms().value_or(now_ms) < now_ms - config.max_dirty_ms) {
    return true;
  }
  if (config.cleanup_delete && config.retention_ms >= 0) {
    // Timestamps that do not advance never cause a roll, and each append would extend the grace period of all records.
    // A backfill, in turn, would expire with the records that are in the segment already.
    DOHLE_ASSIGN(const std::int64_t largest, segments.active().retention_timestamp(probe));
    const std::int64_t quiet_since_ms = now_ms - LocalSegment::min_grace_ms(config.retention_ms);
    // created_ms() starts again when the segment is loaded.
    const std::int64_t since_ms = std::min(segments.active().created_ms(), segments.active().written_ms().value_or(now_ms));
    if (since_ms < quiet_since_ms && largest < quiet_since_ms) return true;
  }
  const std::int64_t max_age_ms = max_active_age_ms(config);
  if (max_age_ms == kMaxLong) return false;
  DOHLE_ASSIGN(const std::int64_t first, segments.active().first_batch_timestamp(probe));
  return first > 0 && first < now_ms - max_age_ms;
}

runtime::Task<Result<int>> Log::State::delete_old_segments_waiting(std::int64_t now_ms) {
  const auto self = shared_from_this();
  const auto turn = co_await door.lock();
  DOHLE_CO_TRY(check_online());
  if (abandoned) co_return fail(Errc::kClosed, "the log was removed");
  auto facts = co_await look_until_warm(services.disk, [this](Probe probe) { return describe_segments(probe); });
  if (!facts) co_return std::unexpected(facts.error());
  DOHLE_CO_ASSIGN(const bool is_overdue, co_await look_until_warm(services.disk, [this, now_ms](Probe probe) {
                    return is_active_overdue(now_ms, probe);
                  }));
  if (segments.active().has_stale_tail()) {
    const RetentionPlan expected = plan_deletion(*facts, now_ms);
    // A roll would free the rest of the file on the shard.
    if (is_overdue || expected.rolls || expected.delete_count == facts->size())
      DOHLE_CO_TRY(co_await fit_file_in_turn());
    if (abandoned) co_return 0;
  }
  RetentionPlan plan = plan_deletion(*facts, now_ms);
  plan.rolls |= is_overdue;
  if (config.tiering.enabled && plan.delete_count < facts->size() && (*facts)[plan.delete_count].base > log_start) {
    DOHLE_CO_TRY(co_await save_local_start((*facts)[plan.delete_count].base));
    if (!config.tiering.enabled || abandoned) co_return 0;
  }
  co_return delete_by_plan(*facts, plan);
}

RetentionPlan Log::State::plan_deletion(const std::vector<LocalSegment>& facts, std::int64_t now_ms) const {
  const RetentionInput input{.log_start = log_start, .high_watermark = high_watermark, .now_ms = now_ms};
  if (!config.tiering.enabled) return plan_retention(facts, input, config);
  // The producer snapshot and the leader epochs that replace a segment are durable once its end is.
  return plan_tiered_retention(facts, input, config, std::min(tiered_end, durable.flushed()));
}

Result<int> Log::State::delete_by_plan(const std::vector<LocalSegment>& facts, const RetentionPlan& plan) {
  if (plan.rolls) DOHLE_TRY(guard(roll()));
  if (plan.delete_count == 0) return 0;
  // The whole log goes: something empty must stay behind, at the log end.
  if (plan.delete_count == segments.size()) DOHLE_TRY(guard(roll()));
  // A file that goes only because of DeleteRecords is not kept for reuse.
  const RetentionInput limits_only{
      .log_start = kNoOffset, .high_watermark = high_watermark, .now_ms = services.settled_clock.wall_ms()};
  const std::size_t beyond_limits = plan_retention(facts, limits_only, config).delete_count;
  for (std::size_t i = 0; i < plan.delete_count; ++i) {
    const bool is_reusable = i < beyond_limits || i + plan.tiered_count >= plan.delete_count;
    DOHLE_MARK("storage.old_segment_deleted");
    log::info("storage", "{}: deleting the segment at offset {}: {}", path, facts[i].base.value(), plan.reason);
    DOHLE_TRY(guard(retire_segment(facts[i].base, is_reusable ? Retired::kExpired : Retired::kDiscarded)));
  }
  const std::size_t expired_count = plan.delete_count - plan.tiered_count;
  if (expired_count > 0) advance_log_start(plan.tiered_count > 0 ? facts[expired_count].base : segments.first().base());
  // Renames reach the disk in order; soon they are there for good.
  commit_in_background();
  return static_cast<int>(plan.delete_count);
}

}  // namespace dohle::storage
