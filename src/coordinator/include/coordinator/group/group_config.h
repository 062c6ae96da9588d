// What of server.properties concerns groups and their offsets, with Kafka's names and defaults.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include <records/compression.h>

namespace dohle::coordinator {

// Groups of the consumer protocol (KIP-848).
struct ConsumerGroupConfig {
  bool enabled = true;                          // group.coordinator.rebalance.protocols has "consumer"
  std::int32_t session_timeout_ms = 45'000;     // group.consumer.session.timeout.ms
  std::int32_t heartbeat_interval_ms = 5'000;   // group.consumer.heartbeat.interval.ms
  std::int32_t assignment_interval_ms = 1'000;  // group.consumer.assignment.interval.ms
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();  // group.consumer.max.size
  std::vector<std::string> assignors = {"uniform", "range"};  // group.consumer.assignors; the first is the default
  bool may_upgrade = true;                                    // group.consumer.migration.policy: from classic
  bool may_downgrade = true;                                  // and back
  std::int32_t regex_refresh_interval_ms = 600'000;           // group.consumer.regex.refresh.interval.ms
};

// Streams groups (KIP-1071). Each comment names a setting without its prefix `group.streams.`.
struct StreamsGroupConfig {
  bool enabled = true;                              // group.coordinator.rebalance.protocols has "streams"
  std::int32_t session_timeout_ms = 45'000;         // session.timeout.ms
  std::int32_t heartbeat_interval_ms = 5'000;       // heartbeat.interval.ms
  std::int32_t assignment_interval_ms = 1'000;      // assignment.interval.ms
  std::int32_t initial_rebalance_delay_ms = 3'000;  // initial.rebalance.delay.ms
  std::int32_t standby_replicas = 0;                // num.standby.replicas
  std::int32_t task_offset_interval_ms = 60'000;    // task.offset.interval.ms
  std::int64_t acceptable_recovery_lag = 10'000;    // acceptable.recovery.lag
  std::vector<std::string> rack_aware_tags;         // rack.aware.assignment.tags
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();  // max.size
};

// Share groups (KIP-932). Each comment names a setting without its prefix `group.share.`.
struct ShareGroupConfig {
  std::int32_t session_timeout_ms = 45'000;            // session.timeout.ms
  std::int32_t heartbeat_interval_ms = 5'000;          // heartbeat.interval.ms
  std::int32_t assignment_interval_ms = 1'000;         // assignment.interval.ms
  std::int32_t initialize_retry_interval_ms = 30'000;  // initialize.retry.interval.ms; at least the commit time-out
  std::int32_t max_size = 200;                         // max.size
};

struct GroupConfig {
  std::int32_t min_session_timeout_ms = 6'000;                       // group.min.session.timeout.ms
  std::int32_t max_session_timeout_ms = 1'800'000;                   // group.max.session.timeout.ms
  std::int32_t initial_rebalance_delay_ms = 3'000;                   // group.initial.rebalance.delay.ms
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();  // group.max.size
  std::int32_t append_linger_ms = -1;                                // group.coordinator.append.linger.ms
  ConsumerGroupConfig consumer;
  StreamsGroupConfig streams;
  ShareGroupConfig share;
  std::int32_t new_member_join_timeout_ms = 5 * 60 * 1000;  // not a setting: how long a new member may be parked

  std::int32_t offset_metadata_max_bytes = 4'096;  // offset.metadata.max.bytes; UTF-16 units, as Kafka counts
  std::int64_t offsets_retention_ms = 30LL * 24 * 3'600'000;      // offsets.retention.minutes
  std::int64_t offsets_retention_check_interval_ms = 600'000;     // offsets.retention.check.interval.ms
  bool adjusts_offsets = true;                                    // offsets.adjustment.enable
  std::int32_t offsets_commit_timeout_ms = 5'000;                 // offsets.commit.timeout.ms
  std::int32_t offsets_load_buffer_bytes = 5 * 1024 * 1024;       // offsets.load.buffer.size
  std::int32_t offsets_topic_partitions = 50;                     // offsets.topic.num.partitions
  std::int32_t max_batch_bytes = 1'048'588;                       // max.message.bytes of __consumer_offsets
  records::Compression offsets_compression;                       // offsets.topic.compression.codec
};

}  // namespace dohle::coordinator
