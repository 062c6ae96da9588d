#include "runtime/task_health.h"

#include <algorithm>
#include <utility>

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
  switch (health) {
    case Health::kHealthy:
      return "HEALTHY";
    case Health::kStalled:
      return "STALLED";
    case Health::kWaiting:
      return "WAITING";
    case Health::kFailing:
      return "FAILING";
    case Health::kUnknown:
      return "UNKNOWN";
  }
  std::unreachable();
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
  if (!recovery_ || may_fail_again) return;
  const bool has_passed_probation = attempt_.first_progress && attempt_.checkpoint &&
                                    *attempt_.checkpoint - *attempt_.first_progress >= recovery_->probation;
  if (is_caught_up || (has_passed_probation && is_past_failed_records(*recovery_))) recovery_.reset();
}

void TaskHealth::note_failure() {
  runtime::Duration replay{0};
  if (attempt_.first_progress && attempt_.last_progress) {
    replay = *attempt_.last_progress - attempt_.checkpoint.value_or(*attempt_.first_progress);
  }
  // A failure on the way to an earlier one does not replace it.
  const Recovery earlier = recovery_.value_or(Recovery{.probation = kMinProbation});
  const std::uint64_t to_earlier =
      is_past_failed_records(earlier) ? 0 : earlier.records_to_failure - attempt_.unrepeated;
  recovery_ = Recovery{.probation = std::max(2 * replay, earlier.probation),
                       .records_to_failure = std::max(attempt_.polled - attempt_.unrepeated, to_earlier)};
  attempt_ = {};
}

runtime::Duration TaskHealth::time_without_progress(Time now) const {
  return now - std::min(holding_since_.value_or(now), behind_since_.value_or(now));
}

TaskHealth::State TaskHealth::state(Time now, bool has_trouble) const {
  if (recovery_) return State::kRecovering;
  if (time_without_progress(now) >= stall_timeout_) return State::kStalled;
  if (has_trouble) return State::kWaiting;
  if (!report_.incomplete_because.empty()) return State::kIncomplete;
  if (skipped_in_a_row_ >= kMaxSkippedInARow) return State::kSkipping;
  if (!attempt_.observed_at || !report_.measured_at) return State::kStarting;
  if (!report_.unknown_because.empty()) return State::kUnmeasurable;
  if (is_expired(*report_.measured_at, now)) return State::kReportExpired;
  if (report_.backlog == Backlog::kNone) return State::kCaughtUp;
  if (attempt_.last_progress && !is_expired(*attempt_.last_progress, now)) return State::kProgressing;
  if (report_.backlog == Backlog::kUnknown) return State::kSilent;
  return attempt_.was_caught_up ? State::kNewBacklog : State::kInitialBacklog;
}

HealthVerdict TaskHealth::describe_state(Time now, std::string_view trouble) const {
  switch (state(now, !trouble.empty())) {
    case State::kRecovering:
      return {Health::kFailing, "The task has failed, and has not got past the failure yet"};
    case State::kStalled:
      return {Health::kStalled,
              fmt::format("The task has work, but has made no progress for {} s{}{}",
                          whole_seconds(time_without_progress(now)), trouble.empty() ? "" : ": ", trouble)};
    case State::kWaiting:
      return {Health::kWaiting, std::string(trouble)};
    case State::kIncomplete:
      return {Health::kFailing, report_.incomplete_because};
    case State::kSkipping:
      return {Health::kFailing,
              fmt::format("The task has skipped its last {} records; see errors.log.enable", skipped_in_a_row_)};
    case State::kStarting:
      return {Health::kUnknown, "The task is starting"};
    case State::kUnmeasurable:
      return {Health::kUnknown, report_.unknown_because};
    case State::kReportExpired:
      return {Health::kUnknown, fmt::format("The source has not reported for {} s whether it has new data",
                                            whole_seconds(now - report_.measured_at.value_or(now)))};
    case State::kSilent:
      return {Health::kUnknown, "No records flow, and the source does not report whether it has any"};
    case State::kInitialBacklog:
      return {Health::kUnknown, "The task has not made progress yet"};
    case State::kCaughtUp:
    case State::kProgressing:
    case State::kNewBacklog:
      return {Health::kHealthy};
  }
  std::unreachable();
}

HealthVerdict TaskHealth::verdict(Time now, std::string_view trouble) const {
  HealthVerdict out = describe_state(now, trouble);
  out.position = report_.position;
  // An old measurement is a lower bound, which says nothing if it is zero.
  const bool is_current = attempt_.observed_at && report_.measured_at && !is_expired(*report_.measured_at, now);
  const auto shown = [&](std::optional<std::int64_t> lag) { return is_current || lag > 0 ? lag : std::nullopt; };
  const bool is_caught_up = report_.backlog == Backlog::kNone && !holding_since_;
  out.lag = shown(is_caught_up ? report_.lag.value_or(0) : report_.lag);
  out.lag_ms = shown(is_caught_up ? report_.lag_ms.value_or(0) : report_.lag_ms);
  out.lag_bytes = shown(report_.lag_bytes);

  const runtime::Duration without_progress = time_without_progress(now);
  if (without_progress >= stall_timeout_) {
    out.stalled_for = without_progress;
    out.lag_ms = std::max(out.lag_ms.value_or(0), without_progress.ms());
    if (out.lag == 0) out.lag.reset();
  }
  return out;
}

}  // namespace dohle::connect
