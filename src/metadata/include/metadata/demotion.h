// What brokers measure about their disks and each other, and the controller's verdicts on it. Both travel in a tagged
// field of BrokerHeartbeat. See docs/decisions/030-demotion.md, and for the bytes docs/development/PROTOCOL.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <metadata/early_ack_topics.h>
#include <protocol/message.h>
#include <runtime/clock.h>

namespace dohle::metadata {

// Also in ApiVersions, without a value: a broker that returns it takes part in demotions.
inline constexpr std::uint32_t kDemotionTag = 10'008;
// Of a broker's measurements and of its reports.
inline constexpr std::chrono::milliseconds kDelayReportInterval{250};

// The limits that follow from broker.demotion.threshold.ms.
struct DemotionLimits {
  runtime::Duration stall;  // the setting itself; zero turns demotions off

  [[nodiscard]] bool is_enabled() const { return stall > runtime::Duration(0); }
  [[nodiscard]] runtime::Duration slow_flush() const { return stall / 10; }
  [[nodiscard]] runtime::Duration slow_round_trip() const { return stall / 5; }
  [[nodiscard]] runtime::Duration hung_disk() const { return stall * 3; }
  [[nodiscard]] runtime::Duration silence() const { return stall * 4; }
  // The more lenient of the two.
  [[nodiscard]] DemotionLimits relaxed_by(DemotionLimits other) const {
    return is_enabled() && (!other.is_enabled() || other.stall > stall) ? other : *this;
  }
  friend bool operator==(const DemotionLimits&, const DemotionLimits&) = default;
};

// The recent durations of a repeated operation: a flush, or a round trip to a peer.
struct Delay {
  std::optional<runtime::Duration> typical;  // the lower quartile; empty until there are enough samples
  runtime::Duration peak;                    // including `waiting`
  runtime::Duration waiting;                 // for an operation that has not completed
  std::uint8_t stalls = 0;                   // operations of the last 30 s that took DemotionLimits::stall
  bool has_completed = false;                // any operation at all
  friend bool operator==(const Delay&, const Delay&) = default;
};

enum class DemotionCause : std::uint8_t {
  kDisk,
  kLink,
  kSilence,
  kUnreachable,  // it reaches its peers, but they do not reach it: it can follow, and only must not lead
};
// For metrics.
[[nodiscard]] std::string_view cause_name(DemotionCause cause);

struct Demotion {
  std::int64_t broker_epoch = -1;
  DemotionCause cause = DemotionCause::kDisk;
  bool is_on_probation = false;  // the symptom has ended
  std::uint8_t count = 1;        // of this broker's recent demotions
  std::string evidence;          // a clause for people, without a full stop

  [[nodiscard]] bool leaves_isrs() const { return cause != DemotionCause::kUnreachable; }
  [[nodiscard]] bool is_unresponsive() const { return cause >= DemotionCause::kSilence && !is_on_probation; }
  // The detail of the health condition `degraded`.
  [[nodiscard]] std::string describe() const;
  friend bool operator==(const Demotion&, const Demotion&) = default;
};
using Demotions = std::map<std::int32_t, Demotion>;  // by broker id

// Logs the demotions that have begun or ended.
void log_demotions(const Demotions& before, const Demotions& after);

struct PeerDelay {
  std::int64_t broker_epoch = -1;
  Delay round_trip;
  friend bool operator==(const PeerDelay&, const PeerDelay&) = default;
};

// A request with a report is not a heartbeat. It leaves BrokerEpoch at -1, so that a controller that does not know the
// field rejects it.
struct DelayReport {
  static constexpr std::size_t kMaxOffers = 10'000;

  std::int64_t broker_epoch = -1;
  DemotionLimits limits;
  bool is_catching_up = false;              // it copies a backlog, which loads its disks and its link
  bool has_early_acks = false;              // makes a controller of release 1.3 postpone the handover
  std::map<std::string, Delay> flushes;     // by log directory; empty if commits do not wait for flushes
  std::map<std::int32_t, PeerDelay> peers;  // by broker id
  Demotions demotions;                      // as last received, for a new controller
  EarlyAckTopics early_ack_topics;          // with `is_all` in place of the topics once the metadata has this version
  std::vector<TopicIdPartition> offers;     // drained partitions, sorted; void once the metadata has a later version
  friend bool operator==(const DelayReport&, const DelayReport&) = default;
};

// The response to a report.
struct DemotionVerdicts {
  DemotionLimits limits;  // the most lenient of all brokers'
  Demotions demotions;
  bool logs_early_acks = false;                    // false from a controller of release 1.3
  std::vector<TopicIdPartition> requested_offers;  // of the receiver, for preferred elections; sorted
  friend bool operator==(const DemotionVerdicts&, const DemotionVerdicts&) = default;
};

// Each reader returns nothing if the field is missing or malformed.
void add_delay_report(protocol::UnknownTags& tags, const DelayReport& report);
[[nodiscard]] std::optional<DelayReport> read_delay_report(const protocol::UnknownTags& tags);
void add_demotion_verdicts(protocol::UnknownTags& tags, const DemotionVerdicts& verdicts);
[[nodiscard]] std::optional<DemotionVerdicts> read_demotion_verdicts(const protocol::UnknownTags& tags);
[[nodiscard]] bool has_demotion_tag(const protocol::UnknownTags& tags);

}  // namespace dohle::metadata
