// MirrorProgress: what `dohle mirror` prints. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <connect/mirror_verifier.h>
#include <connect/worker.h>

namespace dohle::app {

class MirrorProgress {
 public:
  explicit MirrorProgress(bool needs_promotion = false) : needs_promotion_(needs_promotion) {}

  // Called every second. Returns the line to print; empty if there is nothing new.
  [[nodiscard]] std::string update(const std::vector<connect::TaskReport>& tasks);
  // A verification begins, and ends. Only one that began once the source was known to be quiet allows "safe to switch".
  void begin_verification() { verification_began_ = seconds_; }
  // The next one begins after `pause_s`.
  void end_verification(connect::Verification result, std::int64_t pause_s = 1);
  // Whether the verdict waits for a verification that has not begun. It should then begin without a pause.
  [[nodiscard]] bool awaits_verification() const;

 private:
  [[nodiscard]] std::string verdict(const std::string& warning) const;

  bool needs_promotion_;
  std::int64_t seconds_ = 0;  // calls of update()
  std::int64_t verification_began_ = 0;
  std::optional<connect::Verification> verified_;
  std::int64_t verified_from_ = 0;   // when that one began
  std::int64_t verified_until_ = 0;  // when it becomes too old
  std::int64_t copied_ = 0;
  std::int64_t lag_ = -1;
  double gain_per_second_ = 0;  // on the source, smoothed
  int quiet_seconds_ = 0;
  std::int64_t rounds_ = 0;        // of the checkpoint task
  std::int64_t quiet_rounds_ = 0;  // those that have ended since the source became quiet
  std::int64_t unsettled_at_ = 0;  // the last second with too few of them for a verdict
  std::string last_line_;
};

// The pause between two rounds over all topics and groups. It grows with their cost, so that an idle mirror of a large
// cluster does not keep itself and both clusters busy.
[[nodiscard]] std::int64_t mirror_round_seconds(std::size_t source_topics);

// The output of `dohle mirror --verify`, and of --promote before it promotes.
[[nodiscard]] std::string verification_report(const connect::Verification& result);
// The output of `dohle mirror --plan`.
[[nodiscard]] std::string plan_report(const connect::MigrationPlan& plan);

}  // namespace dohle::app
