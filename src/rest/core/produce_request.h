// Parses the bodies of produce requests. The results view the text. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <serde/subject_name.h>

#include "core/outcome.h"
#include "core/record_format.h"

namespace dohle::rest {

inline constexpr std::size_t kMaxRecordsPerRequest = 100'000;

// What a request says about the encoding of a key or value.
struct EncodingSpec {
  std::optional<Format> format;
  std::string subject;
  std::optional<serde::SubjectNameStrategy> strategy;
  std::optional<std::int32_t> schema_id;
  std::optional<std::int32_t> schema_version;
  std::string schema;

  friend auto operator<=>(const EncodingSpec&, const EncodingSpec&) = default;
};

struct RecordHeader {
  std::string name;
  std::optional<std::string> value;
};

struct RecordInput {
  std::optional<std::int32_t> partition;
  std::optional<std::int64_t> timestamp_ms;
  std::vector<RecordHeader> headers;
  std::string_view key;  // JSON; empty for null
  std::string_view value;
  bool is_compact = true;  // both are, as JsonCursor defines it
};

struct V2Produce {
  EncodingSpec key;  // its format is that of key_format, if there is one
  EncodingSpec value;
  std::vector<RecordInput> records;
};

struct V3Record {
  EncodingSpec key;
  EncodingSpec value;
  RecordInput record;
};

struct BatchEntry {
  std::string id;
  std::string_view json;  // for parse_v3_record()
};

// `max_field_bytes` limits the JSON of each key and value. Unknown members are rejected: data in the wrong place would
// otherwise be stored as a null value.
[[nodiscard]] Outcome<V2Produce> parse_v2_produce(std::string_view body, std::size_t max_field_bytes);
[[nodiscard]] Outcome<V3Record> parse_v3_record(std::string_view json, std::size_t max_field_bytes,
                                                bool is_batch_entry);
[[nodiscard]] Outcome<std::vector<BatchEntry>> parse_v3_batch(std::string_view body, std::size_t max_entries);

}  // namespace dohle::rest
