#include "dohle/mirror_progress.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dohle::app {

namespace {

std::string totals(const connect::Verification& result) {
  return fmt::format("{} records in {} partitions, and {} groups", result.records, result.partitions, result.groups);
}

std::string findings_of(const connect::Verification& result) {
  std::string text;
  for (const std::string& line : result.differences) text += "DIFFERENT: " + line + "\n";
  for (const std::string& line : result.unknowns) text += "UNKNOWN: " + line + "\n";
  for (const std::string& line : result.warnings) text += "LOST: " + line + "\n";
  for (const std::string& line : result.deferred) text += "AT THE SWITCH: " + line + "\n";
  for (const std::string& line : result.notes) text += "Note: " + line + "\n";
  return text;
}

}  // namespace

std::int64_t mirror_round_seconds(std::size_t source_topics) {
  constexpr std::size_t kTopicsPerSecond = 150;
  constexpr std::size_t kMaxSeconds = 8;
  return static_cast<std::int64_t>(std::clamp<std::size_t>(source_topics / kTopicsPerSecond, 1, kMaxSeconds));
}

std::string plan_report(const connect::MigrationPlan& plan) {
  std::string text;
  for (const std::string& step : plan.steps) text += step + "\n";
  const connect::Verification& remaining = plan.remaining;
  text += findings_of(remaining);
  text += fmt::format("To copy: {} in {} partitions, and {} groups. Nothing was written.\n",
                      plan.bytes ? fmt::format("{} bytes", *plan.bytes) : "an unknown number of bytes",
                      remaining.partitions, remaining.groups);
  if (!remaining.deferred.empty()) text += "--promote makes the changes that are due at the switch.\n";
  if (!remaining.differences.empty())
    text += "Fix each difference before the switch, or accept it with --accept NAME.\n";
  return text;
}

std::string verification_report(const connect::Verification& result) {
  const std::string text = findings_of(result);
  if (!result.differences.empty()) return text + "The target differs from the source.\n";
  if (!result.warnings.empty()) return text + "The mirror has warnings. --acknowledge deletes them.\n";
  if (!result.unknowns.empty()) return text + "The comparison is incomplete.\n";
  if (!result.is_source_unchanged) return text + "The source changed during the comparison. Stop its clients.\n";
  return text + fmt::format("Verified {}: {}.\n", totals(result),
                            result.deferred.empty() ? "no difference" : "only the settings that --promote sets differ");
}

void MirrorProgress::end_verification(connect::Verification result, std::int64_t pause_s) {
  constexpr std::int64_t kMinValidSeconds = 9;  // beyond the pause
  // After a long pass, the next one reads only what is new.
  constexpr std::int64_t kMaxValidSeconds = 60;
  verified_ = std::move(result);
  verified_from_ = verification_began_;
  verified_until_ = seconds_ + std::min(pause_s + kMinValidSeconds + 2 * (seconds_ - verified_from_), kMaxValidSeconds);
}

bool MirrorProgress::awaits_verification() const {
  return unsettled_at_ < seconds_ && verification_began_ < unsettled_at_;
}

std::string MirrorProgress::verdict(const std::string& warning) const {
  const bool is_current = verified_ && seconds_ <= verified_until_ && verified_from_ >= unsettled_at_;
  std::string findings = warning;
  if (is_current) {
    if (!verified_->warnings.empty()) {
      const std::string& first = verified_->warnings.front();
      if (!findings.contains(first)) findings += (findings.empty() ? "" : ". ") + first;
      findings += " (see --acknowledge)";
    }
    for (const auto* texts : {&verified_->differences, &verified_->unknowns}) {
      if (texts->empty()) continue;
      const std::string& first = texts->front();
      findings += (findings.empty() ? "" : ". ") + first.substr(0, first.find('\n'));
      if (texts->size() > 1) findings += fmt::format(" (and {} more, which --verify lists)", texts->size() - 1);
      if (texts->size() == 1 && first.contains('\n')) findings += " (--verify prints the command that fixes it)";
    }
    if (findings.empty() && verified_->is_complete() && !verified_->deferred.empty())
      findings = "all is copied and verified; stop the mirror, and run --promote for " + verified_->deferred.front();
  }
  if (!findings.empty()) return ". The source is quiet, but check this before you switch clients: " + findings;
  if (!is_current || !verified_->is_complete()) return "; caught up. Comparing both clusters.";
  return fmt::format(". Verified {} on both clusters, and the source is quiet: it is safe to switch clients{}.",
                     totals(*verified_), needs_promotion_ ? ", after --promote has made the copies writable" : "");
}

std::string MirrorProgress::update(const std::vector<connect::TaskReport>& tasks) {
  // Longer than it takes to find a new topic, measure it, and write its offset syncs.
  constexpr int kQuietSecondsBeforeSwitch = 5;
  // A round over all groups can take any time, and the first may have begun before the last change.
  constexpr int kQuietRoundsBeforeSwitch = 2;
  ++seconds_;
  std::int64_t rounds = 0;
  std::int64_t copied = 0;
  std::int64_t lag = 0;
  bool is_measured = tasks.size() >= 2;
  bool groups_are_moving = false;
  std::string trouble;
  std::string warning;
  for (const connect::TaskReport& task : tasks) {
    const bool copies_records = task.connector == "MirrorSourceConnector";
    copied += copies_records ? task.records : 0;
    lag += copies_records ? task.lag.value_or(0) : 0;
    rounds += copies_records ? 0 : task.polls;
    groups_are_moving |= !copies_records && task.lag != 0;
    is_measured &= task.lag.has_value();
    if (trouble.empty()) trouble = task.trouble;
    if (!warning.contains(task.warning)) warning += (warning.empty() ? "" : ". ") + task.warning;
  }
  const std::int64_t rate = copied - std::exchange(copied_, copied);
  const auto gain = static_cast<double>(std::exchange(lag_, is_measured ? lag : -1) - lag);
  if (gain >= static_cast<double>(-lag)) gain_per_second_ += (gain - gain_per_second_) / 4;
  quiet_seconds_ =
      is_measured && trouble.empty() && lag == 0 && rate == 0 && !groups_are_moving ? quiet_seconds_ + 1 : 0;
  const std::int64_t new_rounds = std::max<std::int64_t>(rounds - std::exchange(rounds_, rounds), 0);
  quiet_rounds_ = quiet_seconds_ >= kQuietSecondsBeforeSwitch ? quiet_rounds_ + new_rounds : 0;
  if (quiet_rounds_ < kQuietRoundsBeforeSwitch) unsettled_at_ = seconds_;

  std::string line = fmt::format("Copied {} records", copied);
  if (!trouble.empty()) {
    line += ". Waiting: " + trouble;
    if (!warning.empty()) line += ". Warning: " + warning;
  } else if (!is_measured) {
    line += "; looking for topics and groups";
  } else if (quiet_rounds_ >= kQuietRoundsBeforeSwitch) {
    line += verdict(warning);
  } else if (lag <= rate) {
    line += "; caught up. Stop the producers and consumers of the source before you switch them.";
    if (!warning.empty()) line += " Warning: " + warning;
  } else {
    // Not all offsets have records: compaction, transactions and a fail-over leave gaps.
    line += fmt::format(", {} a second; {} offsets to go", rate, lag);
    if (gain_per_second_ >= 1) line += fmt::format(", about {:.0f} s", static_cast<double>(lag) / gain_per_second_);
  }
  return std::exchange(last_line_, line) == line ? "" : line;
}

}  // namespace dohle::app
