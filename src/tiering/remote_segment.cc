#include <tiering/remote_segment.h>

#include <algorithm>
#include <limits>

#include <base/collections.h>
#include <base/murmur2.h>
#include <base/reader.h>
#include <base/topic_name.h>
#include <protocol/messages/remote_log_segment_metadata_record.h>
#include <protocol/messages/remote_log_segment_metadata_update_record.h>
#include <protocol/metadata_record.h>
#include <protocol/writer.h>

namespace dohle::tiering {
namespace {

using SegmentRecord = protocol::RemoteLogSegmentMetadataRecord;
using UpdateRecord = protocol::RemoteLogSegmentMetadataUpdateRecord;

template <typename Record>
Record record_of(const SegmentEvent& event) {
  Record record;
  record.remote_log_segment_id.topic_id_partition.name = Text::view(event.topic);
  record.remote_log_segment_id.topic_id_partition.id = event.partition.topic.uuid;
  record.remote_log_segment_id.topic_id_partition.partition = event.partition.partition;
  record.remote_log_segment_id.id = event.segment.id;
  record.broker_id = event.broker.value();
  record.event_timestamp_ms = event.time_ms;
  record.remote_log_segment_state = static_cast<std::int8_t>(event.segment.state);
  const Bytes custom = as_bytes(event.segment.custom_metadata);
  if (!custom.empty()) record.custom_metadata = Blob::view(custom);
  return record;
}

template <typename Record>
SegmentEvent event_of(const Record& record) {
  const auto& partition = record.remote_log_segment_id.topic_id_partition;
  SegmentEvent event{.partition = {TopicId{partition.id}, partition.partition},
                     .topic = partition.name.str(),
                     .broker = BrokerId(record.broker_id),
                     .time_ms = record.event_timestamp_ms};
  event.segment.id = record.remote_log_segment_id.id;
  event.segment.state = static_cast<SegmentState>(record.remote_log_segment_state);
  if (record.custom_metadata) event.segment.custom_metadata = as_text(record.custom_metadata->get());
  return event;
}

Result<std::optional<SegmentEvent>> decode_started(Reader& reader) {
  DOHLE_ASSIGN(const auto record, SegmentRecord::decode(reader, 0));
  SegmentEvent event = event_of(record);
  RemoteSegment& segment = event.segment;
  segment.start = Offset(record.start_offset);
  segment.end = Offset(record.end_offset).next();
  segment.max_timestamp = record.max_timestamp_ms;
  segment.size = static_cast<std::uint32_t>(record.segment_size_in_bytes);
  segment.is_txn_index_empty = record.txn_index_empty;
  segment.set_epochs(to_vector(record.segment_leader_epochs, [](const auto& entry) {
    return EpochEntry{LeaderEpoch(entry.leader_epoch), Offset(entry.offset)};
  }));
  if (segment.state != SegmentState::kCopyStarted || !segment.is_valid() || !is_valid_topic_name(event.topic)) {
    return fail(Errc::kMalformed, "the record does not describe a valid new segment");
  }
  return event;
}

Result<std::optional<SegmentEvent>> decode_update(Reader& reader) {
  DOHLE_ASSIGN(const auto record, UpdateRecord::decode(reader, 0));
  SegmentEvent event = event_of(record);
  if (event.segment.state < SegmentState::kCopyFinished || event.segment.state > SegmentState::kDeleteFinished) {
    return fail(Errc::kMalformed, "the record has an invalid segment state");
  }
  return event;
}

// Java's Long.hashCode().
std::uint32_t hash_of_long(std::uint64_t value) { return static_cast<std::uint32_t>(value ^ (value >> 32U)); }

}  // namespace

void RemoteSegment::set_epochs(std::vector<EpochEntry> entries) {
  std::ranges::sort(entries, {}, &EpochEntry::epoch);
  epochs.clear();
  for (const EpochEntry& entry : entries) {
    const Offset first = std::max(entry.start, start);
    if (!epochs.empty() && epochs.back().start == first) epochs.pop_back();
    if (first < end) epochs.push_back({entry.epoch, first});
  }
}

bool RemoteSegment::is_valid() const {
  const auto is_out_of_order = [](const EpochEntry& a, const EpochEntry& b) {
    return a.epoch >= b.epoch || a.start >= b.start;
  };
  return start >= Offset(0) && end > start && size <= std::numeric_limits<std::int32_t>::max() && !epochs.empty() &&
         epochs.front().start >= start && epochs.back().start < end &&
         std::ranges::adjacent_find(epochs, is_out_of_order) == epochs.end();
}

std::vector<std::uint8_t> encode_event(const SegmentEvent& event) {
  const RemoteSegment& segment = event.segment;
  protocol::Writer writer;
  if (segment.state == SegmentState::kCopyStarted) {
    auto record = record_of<SegmentRecord>(event);
    record.start_offset = segment.start.value();
    record.end_offset = segment.end.prev().value();
    record.max_timestamp_ms = segment.max_timestamp;
    record.segment_size_in_bytes = static_cast<std::int32_t>(segment.size);
    record.txn_index_empty = segment.is_txn_index_empty;
    for (const EpochEntry& entry : segment.epochs) {
      record.segment_leader_epochs.push_back({entry.epoch.value(), entry.start.value(), {}});
    }
    protocol::encode_metadata_record(writer, record, 0);
  } else {
    protocol::encode_metadata_record(writer, record_of<UpdateRecord>(event), 0);
  }
  return {writer.bytes().begin(), writer.bytes().end()};
}

Result<std::optional<SegmentEvent>> decode_event(Bytes value) {
  Reader reader(value);
  const std::uint32_t frame = reader.read_uvarint();
  const std::uint32_t type = reader.read_uvarint();
  const std::uint32_t version = reader.read_uvarint();
  if (!reader.ok() || frame != 1 || version != 0) return fail(Errc::kMalformed, "the record has an unknown version");
  if (type != SegmentRecord::kType && type != UpdateRecord::kType) return std::nullopt;
  return type == SegmentRecord::kType ? decode_started(reader) : decode_update(reader);
}

// The key is Java's Objects.hash() of the topic id's halves and the partition.
std::int32_t metadata_partition_of(const TopicIdPartition& partition, std::int32_t partition_count) {
  std::uint32_t hash = 1;
  for (const std::uint32_t part : {hash_of_long(partition.topic.uuid.low), hash_of_long(partition.topic.uuid.high),
                                   static_cast<std::uint32_t>(partition.partition)}) {
    hash = (hash * 31) + part;
  }
  std::vector<std::uint8_t> key;
  append_be(key, hash);
  return static_cast<std::int32_t>(murmur2(key) & 0x7fffffffU) % partition_count;
}

}  // namespace dohle::tiering
