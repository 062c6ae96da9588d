// FollowerPace: the brokers for which the leaders of one shard do not wait, where enough other replicas have a record.
// No I/O.
//
// These are the brokers that the controller has demoted, and those that have held up a commit here. A leader knows the
// latter first, and also without a controller that demotes. InSyncSet applies the result to each partition.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>

#include <base/ids.h>
#include <metadata/demotion.h>
#include <metadata/probation.h>
#include <runtime/clock.h>
#include <runtime/duration_histogram.h>

namespace dohle::replication {

// What a broker knows about demotions. Each shard has a copy.
struct DemotionView {
  metadata::DemotionVerdicts verdicts;
  // The epochs, by id, of the unfenced brokers that take part. The others have replica.lag.time.max.ms.
  std::map<std::int32_t, std::int64_t> participants;
  bool is_leaving = false;  // this broker stops, or gives up its session
  friend bool operator==(const DemotionView&, const DemotionView&) = default;
};

class FollowerPace {
 public:
  // With a replica.lag.time.max.ms above Kafka's default, no follower is excluded.
  explicit FollowerPace(runtime::Duration lag_time_max);

  void update(DemotionView view, runtime::MonotonicTime now);
  // Ends the probations that are over.
  void expire(runtime::MonotonicTime now);
  // Commits have waited for `broker` alone for this long. With the leader's own id, for all the replicas they need.
  void record(BrokerId broker, runtime::Duration delay, runtime::MonotonicTime now);
  // Whether such a wait is too long, both in itself and beside the recent waits for other brokers.
  [[nodiscard]] bool is_overdue(BrokerId broker, runtime::Duration waited, runtime::MonotonicTime now) const;
  // Excludes `broker`, and returns for how long.
  runtime::Duration suspend(BrokerId broker, runtime::MonotonicTime now);
  // Restarts the probation of a suspended broker that still has a symptom. That is no relapse.
  void prolong(BrokerId broker, runtime::MonotonicTime now);

  [[nodiscard]] bool is_excluded(BrokerId broker) const { return excluded_.contains(broker); }
  [[nodiscard]] const std::set<BrokerId>& excluded() const { return excluded_; }
  [[nodiscard]] const metadata::Demotions& demotions() const { return view_.verdicts.demotions; }
  [[nodiscard]] const DemotionView& view() const { return view_; }
  // Calls `visit` with each broker and its recorded delays.
  void for_each_histogram(const auto& visit) const {
    for (const auto& [broker, delays] : delays_) visit(broker, delays.histogram);
  }

 private:
  struct Delays {
    runtime::DurationHistogram histogram;
    std::array<runtime::Duration, 2> peaks;  // of `period`, and of the one before
    std::int64_t period = 0;
  };
  [[nodiscard]] bool is_enabled() const { return may_exclude_ && view_.verdicts.limits.is_enabled(); }

  bool may_exclude_;
  DemotionView view_;
  std::map<BrokerId, Delays> delays_;
  std::map<BrokerId, metadata::Probation> probations_;
  std::set<BrokerId> excluded_;
};

}  // namespace dohle::replication
