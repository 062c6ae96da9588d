// The consumer's settings, by Kafka's names; times in ms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <client/admin.h>
#include <client/assignor.h>
#include <client/client_config.h>
#include <client/group_protocol.h>

namespace dohle::client {

// Where to begin without a committed offset, or when it is out of range. kDefault, without
// auto.offset.reset, starts at the end like kLatest, but never skips a later record (consumer/group_starts.h).
enum class OffsetReset : std::uint8_t { kDefault, kLatest, kEarliest, kNone, kByDuration };

struct ConsumerConfig {
  std::optional<std::string> group_id;
  // group.protocol=consumer (KIP-848): the coordinator assigns, and members follow one by one.
  bool uses_consumer_protocol = false;
  std::optional<std::string> group_remote_assignor;  // with it; none: the coordinator's first
  std::optional<std::string> group_instance_id;
  std::vector<Assignor> partition_assignment_strategy = {Assignor::kRange, Assignor::kCooperativeSticky};
  OffsetReset auto_offset_reset = OffsetReset::kDefault;
  std::int64_t auto_offset_reset_duration_ms = 0;  // kByDuration: at the first record that is at most so old (KIP-1106)
  bool enable_auto_commit = true;
  std::int64_t auto_commit_interval_ms = 5'000;
  std::int32_t fetch_min_bytes = 1;
  std::int64_t fetch_max_wait_ms = 500;
  std::int32_t fetch_max_bytes = 52'428'800;
  std::int32_t max_partition_fetch_bytes = 1'048'576;
  std::size_t max_poll_records = 500;
  std::int64_t max_poll_interval_ms = 300'000;
  std::int64_t session_timeout_ms = 45'000;
  std::int64_t heartbeat_interval_ms = 3'000;
  IsolationLevel isolation_level = IsolationLevel::kReadUncommitted;
  bool check_crcs = true;
  bool allow_auto_create_topics = true;
  // Not a Kafka setting. Replaces kMaxPollBytes: a poll ends once its decompressed records have this size.
  std::optional<std::size_t> max_poll_bytes = {};
  // False: automatic commits use the offsets of Consumer::store_offsets() instead of the positions.
  bool enable_auto_offset_store = true;

  // With group_id.
  [[nodiscard]] GroupConfig group() const {
    return {*group_id, group_instance_id, session_timeout_ms, heartbeat_interval_ms, max_poll_interval_ms};
  }

  // Takes the keys it knows. kInvalidConfig names what is wrong.
  [[nodiscard]] static Result<ConsumerConfig> from(const Properties& properties);
};

}  // namespace dohle::client
