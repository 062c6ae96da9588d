// A segment in remote storage, and the records of __remote_log_metadata that describe it (KIP-405).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/inlined_vector.h>
#include <base/bytes.h>
#include <base/ids.h>
#include <base/result.h>
#include <storage/log_types.h>

namespace dohle::tiering {

using storage::EpochEntry;

inline constexpr std::string_view kMetadataTopic = "__remote_log_metadata";

// Kafka's numbers. A segment only moves forward, and may skip kCopyFinished.
enum class SegmentState : std::int8_t { kCopyStarted, kCopyFinished, kDeleteStarted, kDeleteFinished };

struct RemoteSegment {
  Uuid id = {};  // of one attempt to upload
  Offset start{0};
  Offset end{0};  // exclusive, unlike in the record
  std::int64_t max_timestamp = -1;
  std::uint32_t size = 0;  // of the log file, before compression
  SegmentState state = SegmentState::kCopyStarted;
  bool is_txn_index_empty = false;                 // false: unknown
  absl::InlinedVector<EpochEntry, 1> epochs = {};  // at least one; both columns ascend
  std::string custom_metadata = {};
  // The broker that recorded kCopyStarted, and so had the objects in its store. RemotePartition sets it from the event.
  // kNoBroker if the segment comes from a snapshot of version 2.
  BrokerId uploader = kNoBroker;
  // The time of that event; -1 if the segment comes from a snapshot of version 2 or 3.
  std::int64_t uploaded_ms = -1;

  [[nodiscard]] LeaderEpoch last_epoch() const { return epochs.back().epoch; }
  // After `start` and `end`. Takes Kafka's entries in any order, and drops those without records in the segment.
  void set_epochs(std::vector<EpochEntry> entries);
  [[nodiscard]] bool is_valid() const;
  friend bool operator==(const RemoteSegment&, const RemoteSegment&) = default;
};

struct SegmentEvent {
  TopicIdPartition partition = {};
  std::string topic = {};
  BrokerId broker = kNoBroker;
  std::int64_t time_ms = 0;
  // Complete in the state kCopyStarted. Later states carry only the id and the custom metadata.
  RemoteSegment segment = {};
};

// The value of a record. On a shard.
[[nodiscard]] std::vector<std::uint8_t> encode_event(const SegmentEvent& event);
// Nothing for the record types that no broker writes. kMalformed also for a segment that is not valid.
[[nodiscard]] Result<std::optional<SegmentEvent>> decode_event(Bytes value);

// The partition of the metadata topic that has all records of `partition`.
[[nodiscard]] std::int32_t metadata_partition_of(const TopicIdPartition& partition, std::int32_t partition_count);

}  // namespace dohle::tiering
