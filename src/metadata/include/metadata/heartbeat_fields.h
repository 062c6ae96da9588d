// Dohle's tagged fields of BrokerHeartbeat, by which the active controller learns about brokers without connecting to
// them. Apache Kafka ignores the fields. docs/development/PROTOCOL.md has the bytes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include <base/blob.h>
#include <base/ids.h>
#include <protocol/message.h>
#include <protocol/writer.h>

namespace dohle::metadata {

inline constexpr std::uint32_t kEndedBrokersTag = 10'004;
inline constexpr std::uint32_t kCallTag = 10'005;

// The epochs, by broker id, of the incarnations whose process the sender has seen end. Every heartbeat has the field,
// and its response an empty one: that is how both sides know that the other supports calls.
using EndedBrokers = std::map<std::int32_t, std::int64_t>;
void add_ended_brokers(protocol::UnknownTags& tags, const EndedBrokers& ended = {});
// Empty if the field is missing or malformed.
[[nodiscard]] std::optional<EndedBrokers> read_ended_brokers(const protocol::UnknownTags& tags);

// How long the controller holds a poll for which it has no call. Less than the broker's request timeout.
inline constexpr std::chrono::seconds kMaxCallPollWait{3};
// Of the Kafka messages in the body of a call.
inline constexpr std::int16_t kDescribeLogDirsCallVersion = 5;
inline constexpr std::int16_t kAlterReplicaLogDirsCallVersion = 2;
template <typename Message>
[[nodiscard]] Blob encode_call_body(const Message& message, std::int16_t version) {
  protocol::Writer writer;
  message.encode(writer, version);
  return Blob::copy_of(writer.bytes());
}

// A broker responds to a kind that it does not know with an empty body.
enum class CallKind : std::uint8_t { kNone, kReplicaLogs, kDescribeLogDirs, kAlterReplicaLogDirs };

// In a response, a call from the controller, or kNone. In a request, the result of the call `id`; or with kNone, a poll
// for the first call after `id`. Such a request is not a heartbeat. It leaves BrokerEpoch at -1, so that a controller
// that does not know the field rejects it.
struct CallFrame {
  std::int64_t broker_epoch = -1;
  std::int64_t id = 0;  // increases, also from one controller to the next
  CallKind kind = CallKind::kNone;
  Blob body;
  friend bool operator==(const CallFrame&, const CallFrame&) = default;
};
void add_call_frame(protocol::UnknownTags& tags, const CallFrame& frame);
// Empty if the field is missing or malformed. The frame owns its body.
[[nodiscard]] std::optional<CallFrame> read_call_frame(const protocol::UnknownTags& tags);

// The broker reports its log only if the partition has this leader epoch, so the log no longer changes.
struct ReplicaLogRequest {
  TopicIdPartition id;
  LeaderEpoch current_leader_epoch;
};

// What a broker reported about its replica.
struct ReplicaLog {
  std::int64_t end_offset = 0;
  std::optional<std::int32_t> last_epoch;  // of the last record; Apache Kafka does not report it
  bool flushes = false;                    // flush.messages is 1 for this topic on this broker
  bool is_doubtful = false;                // recovery has truncated it at a torn write or at corruption
  // Apache Kafka does not report it. After a crash it is that of the last checkpoint.
  std::optional<std::int64_t> high_watermark;
  // The latest leader epochs that have records, by their first offset. Apache Kafka reports none.
  std::map<std::int64_t, std::int32_t> epoch_starts;
  friend bool operator==(const ReplicaLog&, const ReplicaLog&) = default;
};
inline constexpr std::size_t kMaxReportedEpochs = 16;
// One for each request, in order; none where the broker has no such log, or another leader epoch.
using ReplicaLogs = std::vector<std::optional<ReplicaLog>>;

// The bodies of a kReplicaLogs call and of its result. Decoding returns an empty list for malformed bytes.
[[nodiscard]] Blob encode_log_requests(std::span<const ReplicaLogRequest> requests);
[[nodiscard]] std::vector<ReplicaLogRequest> decode_log_requests(Bytes body);
[[nodiscard]] Blob encode_replica_logs(std::span<const std::optional<ReplicaLog>> logs);
[[nodiscard]] ReplicaLogs decode_replica_logs(Bytes body);

}  // namespace dohle::metadata
