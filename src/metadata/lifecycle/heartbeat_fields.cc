#include <metadata/heartbeat_fields.h>

#include <algorithm>
#include <utility>

#include <base/reader.h>
#include <protocol/writer.h>

namespace dohle::metadata {
namespace {

std::optional<Reader> open_heartbeat_field(const protocol::UnknownTags& tags, std::uint32_t tag) {
  const auto field = std::ranges::find(tags, tag, &protocol::UnknownTag::tag);
  return field == tags.end() ? std::nullopt : std::optional(Reader(field->data.get()));
}

enum class LogDurability : std::uint8_t { kUnflushed, kFlushed, kFlushedButDoubtful };

LogDurability durability_of(const ReplicaLog& log) {
  if (!log.flushes) return LogDurability::kUnflushed;
  return log.is_doubtful ? LogDurability::kFlushedButDoubtful : LogDurability::kFlushed;
}

std::optional<ReplicaLog> read_replica_log(Reader& reader) {
  if (!reader.read_bool()) return std::nullopt;
  ReplicaLog log;
  log.end_offset = reader.read<std::int64_t>();
  const auto high_watermark = reader.read<std::int64_t>();
  log.high_watermark = high_watermark;
  const auto durability = static_cast<LogDurability>(reader.read<std::uint8_t>());
  log.flushes = durability != LogDurability::kUnflushed;
  log.is_doubtful = durability >= LogDurability::kFlushedButDoubtful;
  if (high_watermark < 0 || high_watermark > log.end_offset) reader.set_failed();
  for (auto left = reader.read<std::uint8_t>(); left > 0 && reader.ok(); --left) {
    const auto start = reader.read<std::int64_t>();
    const auto epoch = reader.read<std::int32_t>();
    if (start < 0 || start >= log.end_offset || epoch < 0) reader.set_failed();
    log.epoch_starts[start] = epoch;
  }
  if (!log.epoch_starts.empty()) log.last_epoch = log.epoch_starts.rbegin()->second;
  return log;
}

}  // namespace

void add_ended_brokers(protocol::UnknownTags& tags, const EndedBrokers& ended) {
  protocol::Writer writer;
  for (const auto& [id, epoch] : ended) {
    writer.write(id);
    writer.write(epoch);
  }
  tags.push_back({kEndedBrokersTag, Blob::copy_of(writer.bytes())});
}

std::optional<EndedBrokers> read_ended_brokers(const protocol::UnknownTags& tags) {
  auto reader = open_heartbeat_field(tags, kEndedBrokersTag);
  if (!reader) return std::nullopt;
  EndedBrokers ended;
  while (reader->remaining() > 0) {
    const auto id = reader->read<std::int32_t>();
    ended[id] = reader->read<std::int64_t>();
  }
  if (!reader->ok()) return std::nullopt;
  return ended;
}

void add_call_frame(protocol::UnknownTags& tags, const CallFrame& frame) {
  protocol::Writer writer;
  writer.write(frame.broker_epoch);
  writer.write(frame.id);
  writer.write(std::to_underlying(frame.kind));
  writer.write_raw(frame.body.get());
  tags.push_back({kCallTag, Blob::copy_of(writer.bytes())});
}

std::optional<CallFrame> read_call_frame(const protocol::UnknownTags& tags) {
  auto reader = open_heartbeat_field(tags, kCallTag);
  if (!reader) return std::nullopt;
  CallFrame frame;
  frame.broker_epoch = reader->read<std::int64_t>();
  frame.id = reader->read<std::int64_t>();
  frame.kind = static_cast<CallKind>(reader->read<std::uint8_t>());
  frame.body = Blob::copy_of(reader->rest());
  if (!reader->ok()) return std::nullopt;
  return frame;
}

Blob encode_log_requests(std::span<const ReplicaLogRequest> requests) {
  protocol::Writer writer;
  for (const auto& [id, epoch] : requests) {
    writer.write_uuid(id.topic.uuid);
    writer.write(id.partition);
    writer.write(epoch.value());
  }
  return Blob::copy_of(writer.bytes());
}

std::vector<ReplicaLogRequest> decode_log_requests(Bytes body) {
  std::vector<ReplicaLogRequest> requests;
  Reader reader(body);
  while (reader.remaining() > 0) {
    ReplicaLogRequest& request = requests.emplace_back();
    request.id.topic.uuid = reader.read_uuid();
    request.id.partition = reader.read<std::int32_t>();
    request.current_leader_epoch = LeaderEpoch(reader.read<std::int32_t>());
  }
  if (!reader.ok()) requests.clear();
  return requests;
}

Blob encode_replica_logs(std::span<const std::optional<ReplicaLog>> logs) {
  protocol::Writer writer;
  for (const std::optional<ReplicaLog>& log : logs) {
    writer.write_bool(log.has_value());
    if (!log) continue;
    writer.write(log->end_offset);
    writer.write(log->high_watermark.value_or(0));
    writer.write(static_cast<std::uint8_t>(durability_of(*log)));
    writer.write(static_cast<std::uint8_t>(log->epoch_starts.size()));
    for (const auto& [start, epoch] : log->epoch_starts) {
      writer.write(start);
      writer.write(epoch);
    }
  }
  return Blob::copy_of(writer.bytes());
}

ReplicaLogs decode_replica_logs(Bytes body) {
  ReplicaLogs logs;
  Reader reader(body);
  while (reader.remaining() > 0 && reader.claim(sizeof(std::optional<ReplicaLog>))) {
    logs.push_back(read_replica_log(reader));
  }
  if (!reader.ok()) logs.clear();
  return logs;
}

}  // namespace dohle::metadata
