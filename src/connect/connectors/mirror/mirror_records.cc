#include "connectors/mirror/mirror_records.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <base/ascii.h>
#include <base/bytes.h>

#include "data/json_members.h"

namespace dohle::connect::mm2 {
namespace {

// Larger offsets are taken for damage, which keeps sums of two in range.
constexpr std::int64_t kMaxOffset = INT64_MAX / 2;

void put_field(std::vector<std::uint8_t>& out, std::integral auto number) { append_be(out, number); }
void put_field(std::vector<std::uint8_t>& out, std::string_view text) {
  text = text.substr(0, INT16_MAX);
  append_be(out, static_cast<std::int16_t>(text.size()));
  out.insert(out.end(), text.begin(), text.end());
}

std::string packed(const auto&... fields) {
  std::vector<std::uint8_t> out;
  (put_field(out, fields), ...);
  return std::string(as_text(out));
}

template <std::integral T>
bool take_field(std::string_view& in, T& number) {
  if (in.size() < sizeof(T)) return false;
  number = load_be<T>(as_bytes(in).data());
  in.remove_prefix(sizeof(T));
  return number >= 0 && number <= kMaxOffset;
}
bool take_field(std::string_view& in, std::string& text) {
  std::int16_t size = 0;
  if (!take_field(in, size) || std::ssize(in) < size) return false;
  text = in.substr(0, static_cast<std::size_t>(size));
  in.remove_prefix(text.size());
  return true;
}

bool unpack(std::string_view in, auto&... fields) { return (take_field(in, fields) && ...); }

}  // namespace

SourceRecord internal_record(std::string topic, KeyAndValue content, std::int64_t timestamp_ms) {
  return {.topic = std::move(topic),
          .timestamp_ms = timestamp_ms,
          .key = {schema_of(Type::kBytes), Value::Octets{std::move(content.key)}},
          .value = {schema_of(Type::kBytes), Value::Octets{std::move(content.value)}},
          .topic_partition = 0};
}

KeyAndValue encode(const OffsetSync& sync) {
  return {packed(sync.partition.topic, sync.partition.partition), packed(sync.run.upstream, sync.run.downstream)};
}

std::optional<OffsetSync> decode_offset_sync(std::string_view key, std::string_view value,
                                             std::string_view run_length) {
  OffsetSync sync;
  mirror::OffsetRun& run = sync.run;
  if (!unpack(key, sync.partition.topic, sync.partition.partition) || !unpack(value, run.upstream, run.downstream))
    return std::nullopt;
  std::from_chars(run_length.begin(), run_length.end(), run.length);
  if (run.length < 1 || run.length - 1 > std::min(run.upstream, run.downstream)) run.length = 1;
  return sync;
}

KeyAndValue encode(const Checkpoint& checkpoint) {
  return {packed(checkpoint.group, checkpoint.partition.topic, checkpoint.partition.partition),
          packed(std::int16_t{0}, checkpoint.upstream, checkpoint.downstream, checkpoint.metadata)};
}

std::optional<Checkpoint> decode_checkpoint(std::string_view key, std::string_view value) {
  Checkpoint checkpoint;
  std::int16_t version = 0;
  const bool is_valid = unpack(key, checkpoint.group, checkpoint.partition.topic, checkpoint.partition.partition) &&
                        unpack(value, version, checkpoint.upstream, checkpoint.downstream, checkpoint.metadata);
  return is_valid && version == 0 ? std::optional(std::move(checkpoint)) : std::nullopt;
}

std::string encode(const mirror::ForeignRange& range) {
  return range.empty() ? "" : std::to_string(range.first) + "-" + std::to_string(range.end);
}

mirror::ForeignRange decode_foreign_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return {};
  const auto first = parse_number<std::int64_t>(text.substr(0, dash));
  const auto end = parse_number<std::int64_t>(text.substr(dash + 1));
  return first && end && *end <= kMaxOffset ? mirror::ForeignRange{*first, *end} : mirror::ForeignRange{};
}

Value encode(const StoredWarning& warning, std::string_view cluster) {
  return object({{"cluster", std::string(cluster)}, {"warning", warning.text}, {"warning_topic", warning.topic}});
}

std::optional<StoredWarning> decode_warning(const Value& partition) {
  const std::string_view text = partition.text_at("warning");
  if (text.empty()) return std::nullopt;
  return StoredWarning{std::string(partition.text_at("warning_topic")), std::string(text)};
}

Value encode(const security::Acl& acl, std::string_view cluster) {
  return object({{"acl_host", acl.host},
                 {"acl_name", acl.name},
                 {"acl_operation", static_cast<std::int32_t>(acl.operation)},
                 {"acl_pattern", static_cast<std::int32_t>(acl.pattern)},
                 {"acl_permission", static_cast<std::int32_t>(acl.permission)},
                 {"acl_principal", acl.principal},
                 {"acl_resource", static_cast<std::int32_t>(acl.resource)},
                 {"cluster", std::string(cluster)}});
}

std::optional<security::Acl> decode_acl(const Value& partition) {
  const auto code = [&partition](std::string_view key) {
    return static_cast<std::int8_t>(json_integer(partition, key).value_or(0));
  };
  security::Acl acl{security::AclResource{code("acl_resource")},    std::string(partition.text_at("acl_name")),
                    security::AclPattern{code("acl_pattern")},      std::string(partition.text_at("acl_principal")),
                    std::string(partition.text_at("acl_host")),     security::AclOperation{code("acl_operation")},
                    security::AclPermission{code("acl_permission")}};
  // As a filter, an entry with the code for "any" would delete other ACLs.
  return acl.problem() ? std::nullopt : std::optional(std::move(acl));
}

Value encode(const SourcePosition& position) {
  Value::Map fields{{"offset", position.next - 1},
                    {"leader_epoch", position.leader_epoch},
                    {"topic_id", position.source_id.to_string()},
                    {"target_topic_id", position.target_id.to_string()}};
  if (position.replaces) fields.push_back({"replaces", true});
  if (position.target_end >= 0) fields.push_back({"target_end", position.target_end});
  if (!position.foreign.empty()) fields.push_back({"foreign_offsets", encode(position.foreign)});
  if (position.acknowledged >= 0) fields.push_back({"acknowledged", position.acknowledged});
  if (!position.inherited.empty()) fields.push_back({"inherited_offsets", encode(position.inherited)});
  if (!position.unchecked_gap.empty()) fields.push_back({"unchecked_gap", encode(position.unchecked_gap)});
  if (position.last.offset >= 0) {
    fields.push_back({"last_offset", position.last.offset});
    fields.push_back({"last_timestamp", position.last.timestamp_ms});
  }
  return object(std::move(fields));
}

SourcePosition decode_source_position(const Value& offset) {
  const std::int64_t last = json_integer(offset, "offset").value_or(-1);
  const std::int64_t epoch = json_integer(offset, "leader_epoch").value_or(-1);
  // For Java, -1 means that there is no offset. With a topic ID it is the position before offset 0.
  if (last < (offset.find("topic_id") == nullptr ? 0 : -1) || last > kMaxOffset) return {};
  return {last + 1,
          epoch >= 0 && epoch <= INT32_MAX ? static_cast<std::int32_t>(epoch) : -1,
          Uuid::parse(offset.text_at("topic_id")).value_or(Uuid{}),
          Uuid::parse(offset.text_at("target_topic_id")).value_or(Uuid{}),
          offset.find("replaces") != nullptr,
          std::min(json_integer(offset, "target_end").value_or(-1), kMaxOffset),
          decode_foreign_range(offset.text_at("foreign_offsets")),
          std::min(json_integer(offset, "acknowledged").value_or(-1), kMaxOffset),
          decode_foreign_range(offset.text_at("inherited_offsets")),
          decode_foreign_range(offset.text_at("unchecked_gap")),
          {json_integer(offset, "last_offset").value_or(-1), json_integer(offset, "last_timestamp").value_or(-1)}};
}

KeyAndValue encode_heartbeat(std::string_view source, std::string_view target, std::int64_t time_ms) {
  return {packed(source, target), packed(std::int16_t{0}, time_ms)};
}

}  // namespace dohle::connect::mm2
