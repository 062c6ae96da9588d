#include "core/produce_request.h"

#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "core/json_cursor.h"
#include "core/shape.h"

namespace dohle::rest {
namespace {

constexpr std::size_t kMaxMemberBytes = 1U << 20U;  // of those that are parsed into a tree, such as a schema

std::unexpected<ApiError> invalid_member(std::string_view name, std::string_view expected) {
  return reject(kInvalidBody, fmt::format("{} must be {}", name, expected));
}

Outcome<> reject_unless_null(std::string_view name, std::string_view json, int code, std::string_view hint) {
  if (json.empty()) return {};
  return reject(code, fmt::format("Unknown member {:.100}; {}", name, hint));
}

Outcome<> enter_or_reject(JsonCursor& cursor, char bracket, std::string_view name) {
  if (cursor.enter(bracket)) return {};
  return invalid_member(name, bracket == '{' ? "an object" : "an array");
}

Outcome<Json> parse_member(std::string_view json, std::string_view name) {
  if (json.size() > kMaxMemberBytes) return reject(kTooLarge, fmt::format("{} is larger than 1 MiB", name));
  auto value = parse_json(json);
  if (!value) return reject(kBadRequest, fmt::format("{}: {}", name, value.error().message));
  return std::move(*value);
}

Outcome<> read_text_member(std::string_view json, std::string_view name, std::string& out) {
  if (json.empty()) return {};
  DOHLE_ASSIGN(const Json value, parse_member(json, name));
  if (!value.is_string()) return invalid_member(name, "a string");
  out = value.as_string();
  return {};
}

Outcome<> read_index_member(std::string_view json, std::string_view name, std::optional<std::int32_t>& out) {
  if (json.empty()) return {};
  auto index = parse_number<std::int64_t>(json);
  if (!index) index = lenient_integer(parse_member(json, name).value_or(Json()));
  if (!index || *index < 0 || *index > INT32_MAX) return invalid_member(name, "an integer from 0 to 2147483647");
  out = static_cast<std::int32_t>(*index);
  return {};
}

Outcome<> read_format_member(std::string_view json, std::string_view name, std::optional<Format>& out) {
  if (json.empty()) return {};
  out = json.starts_with('"') ? parse_format(json.substr(1, json.size() - 2)) : std::nullopt;
  if (!out) return invalid_member(name, "one of " DOHLE_REST_FORMATS);
  return {};
}

Outcome<> read_strategy_member(std::string_view json, std::optional<serde::SubjectNameStrategy>& out) {
  using enum serde::SubjectNameStrategy;
  if (json == R"("TOPIC_NAME")") out = kTopicName;
  if (json == R"("RECORD_NAME")") out = kRecordName;
  if (json == R"("TOPIC_RECORD_NAME")") out = kTopicRecordName;
  if (json.empty() || out) return {};
  return invalid_member("subject_name_strategy", "TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME");
}

Outcome<> read_data_member(std::string_view json, std::size_t max_bytes, std::string_view& out) {
  if (json.size() > max_bytes) {
    return reject(kTooLarge, fmt::format("A key or value is larger than {} bytes of JSON", max_bytes));
  }
  out = json;
  return {};
}

Outcome<> read_headers_member(std::string_view json, std::vector<RecordHeader>& out) {
  static const Json shape = parse_shape(R"([{"name": "string", "value?": "any"}])");
  DOHLE_ASSIGN(const Json headers, parse_member(json, "headers"));
  DOHLE_TRY(check_shape(headers, shape, "headers"));
  for (const Json& header : headers.items()) {
    out.push_back({header.text_of("name"), std::nullopt});
    const Json& value = header.member("value");
    if (value.is_null()) continue;
    auto bytes = decode_binary(value.as_string());
    if (!value.is_string() || !bytes) return invalid_member("The value of a header", "base64");
    out.back().value = std::move(bytes);
  }
  return {};
}

// The members that are the same in v2 and v3.
Outcome<> read_record_member(std::string_view name, std::string_view json, int unknown_code, RecordInput& record) {
  if (json.empty()) return {};
  if (name == "partition" || name == "partition_id") return read_index_member(json, name, record.partition);
  if (name == "headers") return read_headers_member(json, record.headers);
  if (name != "timestamp") return reject_unless_null(name, json, unknown_code, "a record has a key and a value");
  DOHLE_ASSIGN(const Json timestamp, parse_member(json, name));
  record.timestamp_ms = parse_timestamp_ms(timestamp);
  if (!record.timestamp_ms) return invalid_member(name, "an RFC 3339 time or milliseconds, from 1970 to 9999");
  return {};
}

Outcome<> read_v2_records(JsonCursor& cursor, std::size_t max_field_bytes, std::vector<RecordInput>& out) {
  DOHLE_TRY(enter_or_reject(cursor, '[', "records"));
  while (cursor.next_item()) {
    if (out.size() == kMaxRecordsPerRequest) {
      return reject(kTooLarge, fmt::format("A request may have at most {} records", kMaxRecordsPerRequest));
    }
    DOHLE_TRY(enter_or_reject(cursor, '{', "Each record"));
    RecordInput& record = out.emplace_back();
    while (const auto name = cursor.next_member()) {
      const std::string_view json = cursor.take_value();
      if (name == "key" || name == "value") {
        DOHLE_TRY(read_data_member(json, max_field_bytes, name == "key" ? record.key : record.value));
        record.is_compact = record.is_compact && cursor.was_compact();
      } else {
        DOHLE_TRY(read_record_member(*name, json, kInvalidBody, record));
      }
    }
  }
  return {};
}

Outcome<> read_v2_member(std::string_view name, std::string_view json, V2Produce& out) {
  if (name == "key_format") return read_format_member(json, name, out.key.format);
  if (name == "key_schema") return read_text_member(json, name, out.key.schema);
  if (name == "value_schema") return read_text_member(json, name, out.value.schema);
  if (name == "key_schema_id") return read_index_member(json, name, out.key.schema_id);
  if (name == "value_schema_id") return read_index_member(json, name, out.value.schema_id);
  return reject_unless_null(name, json, kInvalidBody, "the body has records and their schemas");
}

Outcome<> read_spec_member(std::string_view name, std::string_view json, EncodingSpec& spec) {
  if (name == "type") return read_format_member(json, name, spec.format);
  if (name == "subject") return read_text_member(json, name, spec.subject);
  if (name == "subject_name_strategy") return read_strategy_member(json, spec.strategy);
  if (name == "schema") return read_text_member(json, name, spec.schema);
  if (name == "schema_id") return read_index_member(json, name, spec.schema_id);
  if (name == "schema_version") return read_index_member(json, name, spec.schema_version);
  return reject_unless_null(name, json, kBadRequest, "a key or value has a type and data");
}

Outcome<> read_v3_field(JsonCursor& cursor, std::size_t max_bytes, EncodingSpec& spec, std::string_view& data,
                        bool& is_compact) {
  if (!cursor.enter('{')) {
    return cursor.take_value().empty() ? Outcome<>() : invalid_member("A key or value", "an object with type and data");
  }
  while (const auto name = cursor.next_member()) {
    const std::string_view json = cursor.take_value();
    if (name == "data") is_compact = is_compact && cursor.was_compact();
    DOHLE_TRY(name == "data" ? read_data_member(json, max_bytes, data) : read_spec_member(*name, json, spec));
  }
  const int sources = (spec.schema_id ? 1 : 0) + (spec.schema_version ? 1 : 0) + (spec.schema.empty() ? 0 : 1);
  if (sources > 1) return reject(kBadRequest, "Only one of schema, schema_id and schema_version may be set");
  if (!spec.schema.empty() && !spec.format) return reject(kBadRequest, "A schema needs a type");
  const bool needs_record_name = spec.strategy && spec.strategy != serde::SubjectNameStrategy::kTopicName;
  if (needs_record_name && !data.empty() && spec.subject.empty() && !spec.schema_id && spec.schema.empty()) {
    return reject(kBadRequest, "This subject_name_strategy needs a schema or schema_id");
  }
  if (spec.format && !has_schema(*spec.format) && (sources > 0 || !spec.subject.empty() || spec.strategy)) {
    return reject(kBadRequest, fmt::format("The type {} has no schema or subject", format_name(*spec.format)));
  }
  return {};
}

Outcome<BatchEntry> read_batch_entry(std::string_view json) {
  constexpr std::size_t kMaxIdSize = 80;
  BatchEntry entry{"", json};
  JsonCursor cursor(json);
  DOHLE_TRY(enter_or_reject(cursor, '{', "Each entry"));
  while (const auto name = cursor.next_member()) {
    const std::string_view value = cursor.take_value();
    if (name == "id" && value.starts_with('"')) DOHLE_TRY(read_text_member(value, "id", entry.id));
  }
  if (!entry.id.empty() && entry.id.size() <= kMaxIdSize) return entry;
  return reject(kInvalidBatch, fmt::format("Each entry needs an id, a string of 1 to {} bytes", kMaxIdSize));
}

}  // namespace

Outcome<V2Produce> parse_v2_produce(std::string_view body, std::size_t max_field_bytes) {
  V2Produce out;
  JsonCursor cursor(skip_byte_order_mark(body));
  if (!cursor.enter('{')) return reject(kInvalidPayload, "The body must be a JSON object with records, in UTF-8");
  while (const auto name = cursor.next_member()) {
    DOHLE_TRY(name == "records" ? read_v2_records(cursor, max_field_bytes, out.records)
                                : read_v2_member(*name, cursor.take_value(), out));
  }
  DOHLE_TRY(cursor.finish());
  if (out.records.empty()) return reject(kInvalidBody, "records must not be empty");
  return out;
}

Outcome<V3Record> parse_v3_record(std::string_view json, std::size_t max_field_bytes, bool is_batch_entry) {
  V3Record out;
  JsonCursor cursor(json);
  DOHLE_TRY(enter_or_reject(cursor, '{', "A record"));
  while (const auto name = cursor.next_member()) {
    if (name == "key") {
      DOHLE_TRY(read_v3_field(cursor, max_field_bytes, out.key, out.record.key, out.record.is_compact));
    } else if (name == "value") {
      DOHLE_TRY(read_v3_field(cursor, max_field_bytes, out.value, out.record.value, out.record.is_compact));
    } else if (name == "id" && is_batch_entry) {
      cursor.take_value();
    } else {
      DOHLE_TRY(read_record_member(*name, cursor.take_value(), kBadRequest, out.record));
    }
  }
  DOHLE_TRY(cursor.finish());
  return out;
}

Outcome<std::vector<BatchEntry>> parse_v3_batch(std::string_view body, std::size_t max_entries) {
  std::vector<BatchEntry> entries;
  std::set<std::string> ids;
  Outcome<> unknown_member;
  JsonCursor cursor(skip_byte_order_mark(body));
  if (!cursor.enter('{')) return reject(kInvalidBatch, "The body must be a JSON object with entries, in UTF-8");
  while (const auto name = cursor.next_member()) {
    if (name != "entries" || !cursor.enter('[')) {
      const std::string_view json = cursor.take_value();
      if (name != "entries" && unknown_member) {
        unknown_member = reject_unless_null(*name, json, kInvalidBody, "a batch has entries");
      }
      continue;
    }
    while (cursor.next_item()) {
      if (entries.size() == max_entries) {
        return reject(kInvalidBatch, fmt::format("A batch may have at most {} entries", max_entries));
      }
      DOHLE_ASSIGN(BatchEntry entry, read_batch_entry(cursor.take_value()));
      if (!ids.insert(entry.id).second) return reject(kInvalidBatch, "The ids of the entries must be distinct");
      entries.push_back(std::move(entry));
    }
  }
  DOHLE_TRY(cursor.finish());
  if (!entries.empty()) return entries;
  DOHLE_TRY(unknown_member);
  return reject(kInvalidBatch, "The batch has no entries");
}

}  // namespace dohle::rest
