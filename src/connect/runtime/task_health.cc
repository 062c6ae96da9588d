#include "runtime/task_health.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include <fmt/format.h>

namespace dohle::connect {
namespace {

std::int64_t whole_seconds(runtime::Duration duration) { return duration / std::chrono::seconds(1); }

Backlog backlog_of(const SourceHealth& report) {
  if (!report.unknown_because.empty() && report.backlog != Backlog::kSome) return Backlog::kUnknown;
  if (report.backlog != Backlog::kUnknown || !report.lag) return report.backlog;
  return *report.lag > 0 ? Backlog::kSome : Backlog::kNone;
}

}  // namespace

std::string_view to_string(Health health) {
  constexpr std::array<std::string_view, 5> kNames{"HEALTHY", "STALLED", "WAITING", "FAILING", "UNKNOWN"};
  return kNames[static_cast<std::size_t>(health)];
}

void TaskHealth::begin_work(Time now) {
  if (!holding_since_) holding_since_ = now;
}

void TaskHealth::end_work(Time now, bool has_more) { holding_since_ = has_more ? std::optional(now) : std::nullopt; }

void TaskHealth::note_records(Time now) {
  if (report_.position.empty()) note_progress(now);
}

void TaskHealth::note_checkpoint(Time now) { attempt_.checkpoint = now; }

void TaskHealth::note_stored(std::uint64_t records, bool has_new_offset) {
  attempt_.stored += records;
  if (has_new_offset) attempt_.unrepeated = attempt_.stored;
}

void TaskHealth::note_progress(Time now) {
  if (!attempt_.first_progress) attempt_.first_progress = now;
  attempt_.last_progress = now;
  behind_since_.reset();
}

void TaskHealth::observe(const SourceHealth& report, Time now, bool may_fail_again) {
  if (attempt_.observed_at && !report.position.empty() && report.position != report_.position) note_progress(now);
  if (report_.measured_at && is_expired(*report_.measured_at, now)) attempt_.was_caught_up = false;
  report_ = report;
  report_.backlog = backlog_of(report);
  report_.measured_at = report.measured_at.value_or(now);
  attempt_.observed_at = now;
  if (report_.backlog == Backlog::kSome && !behind_since_) behind_since_ = now;
  if (report_.backlog == Backlog::kNone) behind_since_.reset();
  if (!report.trouble.empty()) return;

  const bool is_caught_up = report_.backlog == Backlog::kNone && !is_expired(*report_.measured_at, now);
  if (is_caught_up) {
    attempt_.was_caught_up = true;
    attempt_.checkpoint = now;
    attempt_.unrepeated = attempt_.stored;
  }
  if (!probation_ || may_fail_again) return;
  const bool has_passed_probation =
      attempt_.first_progress && attempt_.checkpoint && *attempt_.checkpoint - *attempt_.first_progress >= *probation_;
  if (is_caught_up || (has_passed_probation && is_past_failed_records())) probation_.reset();
}

void TaskHealth::note_failure() {
  runtime::Duration replay{0};
  if (attempt_.first_progress && attempt_.last_progress) {
    replay = *attempt_.last_progress - attempt_.checkpoint.value_or(*attempt_.first_progress);
  }
  // A failure on the way to an earlier one does not replace it.
  const bool is_earlier_ahead = probation_ && !is_past_failed_records();
  records_to_failure_ =
      std::max(attempt_.polled - attempt_.unrepeated, is_earlier_ahead ? records_to_failure_ - attempt_.unrepeated : 0);
  probation_ = std::max({kMinProbation, 2 * replay, probation_.value_or(kMinProbation)});
  attempt_ = {};
}

std::string TaskHealth::missing_evidence(Time now) const {
  if (!attempt_.observed_at || !report_.measured_at) return "The task is starting";
  if (!report_.unknown_because.empty()) return report_.unknown_because;
  if (is_expired(*report_.measured_at, now)) {
    return fmt::format("The source has not reported for {} s whether it has new data",
                       whole_seconds(now - *report_.measured_at));
  }
  if (report_.backlog == Backlog::kNone) return {};
  if (attempt_.last_progress && !is_expired(*attempt_.last_progress, now)) return {};
  if (report_.backlog == Backlog::kUnknown) return "No records flow, and the source does not report whether it has any";
  return attempt_.was_caught_up ? "" : "The task has not made progress yet";
}

HealthVerdict TaskHealth::verdict(Time now, std::string_view trouble) const {
  HealthVerdict out{.position = report_.position};
  // An old measurement is a lower bound, which says nothing if it is zero.
  const bool is_current = attempt_.observed_at && report_.measured_at && !is_expired(*report_.measured_at, now);
  const auto shown = [&](std::optional<std::int64_t> lag) { return is_current || lag > 0 ? lag : std::nullopt; };
  const bool is_caught_up = report_.backlog == Backlog::kNone && !holding_since_;
  out.lag = shown(is_caught_up ? report_.lag.value_or(0) : report_.lag);
  out.lag_ms = shown(is_caught_up ? report_.lag_ms.value_or(0) : report_.lag_ms);
  out.lag_bytes = shown(report_.lag_bytes);

  const runtime::Duration without_progress = now - std::min(holding_since_.value_or(now), behind_since_.value_or(now));
  if (without_progress >= stall_timeout_) {
    out.stalled_for = without_progress;
    const std::int64_t stalled_ms = std::chrono::duration_cast<std::chrono::milliseconds>(without_progress).count();
    out.lag_ms = std::max(out.lag_ms.value_or(0), stalled_ms);
    if (out.lag == 0) out.lag.reset();
  }

  if (probation_) {
    out.health = Health::kFailing;
    out.reason = "The task has failed, and has not got past the failure yet";
  } else if (out.stalled_for) {
    out.health = Health::kStalled;
    out.reason = fmt::format("The task has work, but has made no progress for {} s{}{}",
                             whole_seconds(without_progress), trouble.empty() ? "" : ": ", trouble);
  } else if (!trouble.empty()) {
    out.health = Health::kWaiting;
    out.reason = trouble;
  } else if (!report_.incomplete_because.empty()) {
    out.health = Health::kFailing;
    out.reason = report_.incomplete_because;
  } else if (skipped_in_a_row_ >= kMaxSkippedInARow) {
    out.health = Health::kFailing;
    out.reason = fmt::format("The task has skipped its last {} records; see errors.log.enable", skipped_in_a_row_);
  } else {
    out.reason = missing_evidence(now);
    out.health = out.reason.empty() ? Health::kHealthy : Health::kUnknown;
  }
  return out;
}

}  // namespace dohle::connect
