// The records of MirrorMaker's own topics. Big-endian; a string has an int16 length. No I/O.
//
//   offset sync   key: topic, int32 partition           value: int64 upstream, int64 downstream
//   checkpoint    key: group, topic, int32 partition    value: int16 0, int64 upstream, int64 downstream, metadata
//   heartbeat     key: source alias, target alias       value: int16 0, int64 time
//
// Source offsets are Connect's: {"offset": the last one copied}. Java ignores the other fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/ids.h>
#include <connect/connector.h>
#include <connect/value.h>
#include <mirror/copying/partition_copy.h>
#include <security/acl.h>

namespace dohle::connect::mm2 {

// Headers of our offset syncs, which Java ignores.
inline constexpr std::string_view kRunLengthHeader = "dohle.run.length";         // in decimal
inline constexpr std::string_view kTargetIdHeader = "dohle.target.topic.id";     // of the copy that the run is in
inline constexpr std::string_view kReplacesHeader = "dohle.run.replaces";        // without a value; see OffsetRun
inline constexpr std::string_view kForeignHeader = "dohle.foreign.offsets";      // a ForeignRange; empty for none
inline constexpr std::string_view kInheritedHeader = "dohle.inherited.offsets";  // the same; see SourcePosition

// "FIRST-END". Anything else is decoded as an empty range.
[[nodiscard]] std::string encode(const mirror::ForeignRange& range);
[[nodiscard]] mirror::ForeignRange decode_foreign_range(std::string_view text);

[[nodiscard]] inline std::string_view text_or_empty(const std::optional<Bytes>& bytes) {
  return as_text(bytes.value_or(Bytes{}));
}

struct KeyAndValue {
  std::string key;
  std::string value;
};

// For a topic with one partition.
[[nodiscard]] SourceRecord internal_record(std::string topic, KeyAndValue content, std::int64_t timestamp_ms);

struct OffsetSync {
  TopicPartition partition;  // under its name on the source
  mirror::OffsetRun run;
};
[[nodiscard]] KeyAndValue encode(const OffsetSync& sync);
// `run_length` is empty without the header.
[[nodiscard]] std::optional<OffsetSync> decode_offset_sync(std::string_view key, std::string_view value,
                                                           std::string_view run_length);

struct Checkpoint {
  std::string group;
  TopicPartition partition;  // under its name on the target
  std::int64_t upstream = 0;
  std::int64_t downstream = 0;
  std::string metadata;
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};
[[nodiscard]] KeyAndValue encode(const Checkpoint& checkpoint);
[[nodiscard]] std::optional<Checkpoint> decode_checkpoint(std::string_view key, std::string_view value);

using mirror::SourcePosition;
[[nodiscard]] Value encode(const SourcePosition& position);
[[nodiscard]] SourcePosition decode_source_position(const Value& offset);

// A warning about lost records. It is stored as a source offset, until a tombstone acknowledges it.
struct StoredWarning {
  std::string topic;  // on the source
  std::string text;
  friend auto operator<=>(const StoredWarning&, const StoredWarning&) = default;
};
// Its source partition.
[[nodiscard]] Value encode(const StoredWarning& warning, std::string_view cluster);
[[nodiscard]] std::optional<StoredWarning> decode_warning(const Value& partition);

// The source partition under which a mirror stores that it has created this ACL, which has the source's names.
[[nodiscard]] Value encode(const security::Acl& acl, std::string_view cluster);
[[nodiscard]] std::optional<security::Acl> decode_acl(const Value& partition);

[[nodiscard]] KeyAndValue encode_heartbeat(std::string_view source, std::string_view target, std::int64_t time_ms);

}  // namespace dohle::connect::mm2
