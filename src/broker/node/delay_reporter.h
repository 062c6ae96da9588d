// DelayReporter: sends this broker's flush times, round trips and offers to the active controller, and passes the
// verdicts on to the shards (docs/decisions/030-demotion.md). The Watchdog drives it. On shard 0.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <metadata/broker_lifecycle.h>
#include <metadata/demotion.h>
#include <replication/follower_pace.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "node/dynamic_config.h"

namespace dohle::broker {

class BrokerPart;
class QuorumPart;

class DelayReporter {
 public:
  // All of them outlive the reporter.
  struct Parts {
    const runtime::Clock& clock;
    QuorumPart& quorum;
    BrokerPart& broker;
    const metadata::BrokerLifecycle& lifecycle;
  };
  explicit DelayReporter(const Parts& parts);

  // Call it once in each kDelayReportInterval, with the flush times by log directory. `paused_for` is the time for
  // which the process has not run since the last call.
  void report(std::map<std::string, metadata::Delay> flushes, runtime::Duration paused_for);
  // While set, all partitions are drained.
  void set_leaving(bool is_leaving);
  // After QuorumPart::begin_stop(), which ends a report that is in flight.
  [[nodiscard]] runtime::Task<void> stop();

  // The more lenient of this broker's and the controller's.
  [[nodiscard]] metadata::DemotionLimits limits() const { return limits_.relaxed_by(published_.verdicts.limits); }
  // Behind unflushed records, even a healthy disk can take seconds for a flush.
  [[nodiscard]] bool compares_disks() const { return commits_wait_for_flush_; }
  // When a silence that begins at `from` can have cost this broker its leaderships. Empty if it cannot.
  [[nodiscard]] std::optional<runtime::MonotonicTime> silence_deadline(runtime::MonotonicTime from) const;
  [[nodiscard]] bool has_peers() const;

 private:
  void configure(const config::ServerConfig& current);
  runtime::Task<void> send(metadata::DelayReport report);
  // Null if the active controller does not demote.
  void set_verdicts(const metadata::DemotionVerdicts* verdicts, runtime::MonotonicTime sent_at);
  void publish();

  Parts parts_;
  metadata::DemotionLimits limits_;
  bool commits_wait_for_flush_ = true;
  bool is_leaving_ = false;
  std::optional<metadata::DemotionVerdicts> verdicts_;
  runtime::MonotonicTime verdicts_at_;
  runtime::MonotonicTime next_report_at_;
  bool is_sending_ = false;
  bool is_stopped_ = false;
  replication::DemotionView published_;
  runtime::Gate gate_;
  DynamicConfig config_;  // last, since it calls configure() at once
};

}  // namespace dohle::broker
