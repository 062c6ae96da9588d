// MetadataView: what groups ask of the cluster's metadata. It does not change during a turn.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>

namespace dohle::coordinator {

struct GroupTopic {
  Uuid id;
  std::string_view name;  // lives as long as the turn
  std::int32_t partitions = 0;
};

struct DeletedTopic {
  std::string name;
  TopicId id;
};

// Partitions `first` to `end` - 1 were added to an existing topic. Times are of the controller's wall clock.
struct TopicGrowth {
  Uuid topic_id;
  std::int32_t first = 0;
  std::int32_t end = 0;
  std::int64_t at_ms = 0;
};

// A partition may have lost committed records, in an unclean election or a restore of disks. From `leader_epoch` on,
// their offsets belong to other records.
struct LogTruncation {
  std::int32_t leader_epoch = 0;
  std::int64_t at_ms = 0;
};

// What is set for one group; GroupConfig holds where nothing is.
struct GroupOverrides {
  std::optional<std::int32_t> consumer_session_timeout_ms;      // consumer.session.timeout.ms
  std::optional<std::int32_t> consumer_heartbeat_interval_ms;   // consumer.heartbeat.interval.ms
  std::optional<std::int32_t> consumer_assignment_interval_ms;  // consumer.assignment.interval.ms

  std::optional<std::int32_t> streams_session_timeout_ms;           // streams.session.timeout.ms
  std::optional<std::int32_t> streams_heartbeat_interval_ms;        // streams.heartbeat.interval.ms
  std::optional<std::int32_t> streams_assignment_interval_ms;       // streams.assignment.interval.ms
  std::optional<std::int32_t> streams_initial_rebalance_delay_ms;   // streams.initial.rebalance.delay.ms
  std::optional<std::int32_t> streams_standby_replicas;             // streams.num.standby.replicas
  std::optional<std::int32_t> streams_task_offset_interval_ms;      // streams.task.offset.interval.ms
  std::optional<std::int64_t> streams_acceptable_recovery_lag;      // streams.acceptable.recovery.lag
  std::optional<std::vector<std::string>> streams_rack_aware_tags;  // streams.rack.aware.assignment.tags

  std::optional<std::int32_t> share_session_timeout_ms;      // share.session.timeout.ms
  std::optional<std::int32_t> share_heartbeat_interval_ms;   // share.heartbeat.interval.ms
  std::optional<std::int32_t> share_assignment_interval_ms;  // share.assignment.interval.ms
};

class MetadataView {
 public:
  virtual ~MetadataView() = default;
  // Nothing when there is no such topic.
  [[nodiscard]] virtual std::optional<GroupTopic> find_topic(std::string_view name) const = 0;
  [[nodiscard]] virtual std::optional<GroupTopic> find_topic(const Uuid& id) const = 0;
  virtual void for_each_topic(const std::function<void(std::string_view name)>& visit) const = 0;
  // Of the brokers that hold the partition, as far as they have one.
  [[nodiscard]] virtual std::vector<std::string> racks(const Uuid& topic, std::int32_t partition) const = 0;
  // Offsets of the metadata log: up to where this view goes, when a topic was last created, and when anything of topics
  // or brokers last changed.
  [[nodiscard]] virtual std::int64_t version() const = 0;
  [[nodiscard]] virtual std::int64_t topics_created_at() const = 0;
  [[nodiscard]] virtual std::int64_t topics_changed_at() const = 0;
  [[nodiscard]] virtual GroupOverrides overrides(std::string_view group_id) const = 0;
  // Those that this broker has seen since its start.
  [[nodiscard]] virtual std::span<const TopicGrowth> growths() const = 0;
  // The partition's latest known truncation.
  [[nodiscard]] virtual std::optional<LogTruncation> truncation(const TopicIdPartition& partition) const = 0;
};

}  // namespace dohle::coordinator
