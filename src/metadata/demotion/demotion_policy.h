// DemotionPolicy: which brokers the active controller has demoted, and when they return. No I/O.
//
// The state is not in the metadata log. It only influences choices that are safe either way, and a new controller takes
// it over from the brokers' reports.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <demotion/outliers.h>
#include <metadata/demotion.h>
#include <metadata/image.h>
#include <metadata/probation.h>
#include <runtime/clock.h>

namespace dohle::metadata {

class DemotionPolicy {
 public:
  // A broker.session.timeout.ms above Kafka's default is also the time for which a broker may be entirely silent.
  explicit DemotionPolicy(runtime::Duration session_timeout);

  // `report` is from the incarnation of `broker` that `cluster` has.
  void on_report(std::int32_t broker, DelayReport report, const ClusterImage& cluster, runtime::MonotonicTime now);

  [[nodiscard]] const DemotionVerdicts& verdicts() const { return verdicts_; }
  // Whether `broker` should lead only where no other replica can.
  [[nodiscard]] bool is_avoided(std::int32_t broker) const {
    return verdicts_.demotions.contains(broker) || unconfirmed_.contains(broker);
  }
  // The same for a new partition. A broker whose first ping is only on its way may lead it, or the topics that are
  // created as a cluster starts would all get the same leader.
  [[nodiscard]] bool is_avoided_for_new_partitions(std::int32_t broker) const {
    return verdicts_.demotions.contains(broker) || overdue_.contains(broker);
  }
  // The demoted brokers whose leaderships are to move now. Each is returned about once a second, since its partitions
  // may gain a successor later.
  [[nodiscard]] std::vector<std::int32_t> take_due_handovers(runtime::MonotonicTime now);

 private:
  struct Broker {
    std::int64_t epoch = -1;
    std::optional<DelayReport> report;
    runtime::MonotonicTime first_report_at;
    runtime::MonotonicTime last_report_at;
    Probation probation;
    runtime::MonotonicTime symptom_at;
    runtime::MonotonicTime handover_at;
  };

  // Starts over with each incarnation, so a restart ends a probation.
  Broker& state_of(const BrokerRegistration& registration);
  void adopt(const Demotions& earlier, const ClusterImage& cluster, runtime::MonotonicTime now);
  [[nodiscard]] OutlierInput collect(const ClusterImage& cluster, runtime::MonotonicTime now) const;
  void review(const ClusterImage& cluster, runtime::MonotonicTime now);
  // Whether a demoted broker has lost the same symptom, which then came from the load of its leaderships.
  [[nodiscard]] bool has_followed_leaderships(const Symptom& symptom) const;
  void on_symptom(const BrokerRegistration& registration, Symptom symptom, runtime::MonotonicTime now);

  runtime::Duration min_silence_;
  std::map<std::int32_t, Broker> brokers_;
  DemotionVerdicts verdicts_;
  std::set<std::int32_t> unconfirmed_;
  std::set<std::int32_t> overdue_;
  runtime::MonotonicTime review_at_;
  runtime::MonotonicTime paused_until_;
};

}  // namespace dohle::metadata
