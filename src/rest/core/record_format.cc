#include "core/record_format.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/time/time.h>
#include <base/ascii.h>
#include <base/base64.h>
#include <base/exact_number.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <serde/json_decoder.h>

#include "core/json_cursor.h"

namespace dohle::rest {
namespace {

constexpr std::array<std::string_view, 6> kFormatNames{"binary", "json", "string", "avro", "jsonschema", "protobuf"};
constexpr std::string_view kMediaTypePrefix = "application/vnd.kafka.";
constexpr std::string_view kMediaTypeSuffix = ".v2+json";

Result<std::string> encode_text(Format format, std::string_view json) {
  if (!json.starts_with('"')) return fail(Errc::kMalformed, "a string is expected");
  std::string text(json.substr(1, json.size() - 2));
  if (text.contains('\\')) {
    DOHLE_ASSIGN(const Json unescaped, parse_json(json));
    text = unescaped.as_string();
  }
  if (format == Format::kString) return text;
  auto bytes = decode_binary(text);
  if (!bytes) return fail(Errc::kMalformed, "it is not valid base64");
  return std::move(*bytes);
}

Result<std::string> encode_with_schema(const Encoding& encoding, std::string_view json) {
  DOHLE_ASSIGN(const Json value, parse_json(json));
  DOHLE_ASSIGN(const auto bytes, encoding.schema->encode(value));
  return serde::id_prefix(encoding.schema_id).append(as_text(bytes));
}

Result<> check_utf8(std::string_view text) {
  if (valid_utf8_size(text) == text.size()) return {};
  return fail(Errc::kMalformed, "it has text that is not valid UTF-8");
}

// As milliseconds, the numbers that count as seconds would be in the first four months of 1970.
std::optional<std::int64_t> numeric_timestamp_ms(std::string_view text) {
  auto number = ExactNumber::parse(text);
  if (!number || number->is_negative) return std::nullopt;
  if (number->magnitude() <= 10 && (number->magnitude() >= 9 || text.contains('.'))) number->exponent += 3;
  if (number->exponent < 0) {  // a fraction of a millisecond
    number->digits.resize(static_cast<std::size_t>(std::max<std::int64_t>(number->magnitude(), 0)));
    number->exponent = 0;
  }
  return parse_number<std::int64_t>(number->integer_text().value_or(""));
}

}  // namespace

std::optional<std::string> decode_binary(std::string_view text) {
  const auto bytes = base64_decode(text);
  if (!bytes || text.substr(0, text.find('=')).size() % 4 == 1) return std::nullopt;
  return std::string(as_text(*bytes));
}

std::string_view format_name(Format format) { return kFormatNames.at(std::to_underlying(format)); }

std::optional<Format> parse_format(std::string_view name) {
  const auto* found = std::ranges::find(kFormatNames, ascii_lower(name));
  if (found == kFormatNames.end()) return std::nullopt;
  return static_cast<Format>(found - kFormatNames.begin());
}

std::string media_type_of(Format format) {
  return fmt::format("{}{}{}", kMediaTypePrefix, format_name(format), kMediaTypeSuffix);
}

std::optional<Format> format_in_header(const std::string* header) {
  const std::string text = header == nullptr ? "" : ascii_lower(*header);
  for (std::size_t at = 0; (at = text.find(kMediaTypePrefix, at)) != std::string::npos;) {
    at += kMediaTypePrefix.size();
    const std::string_view name = std::string_view(text).substr(at, text.find(kMediaTypeSuffix, at) - at);
    if (const auto format = parse_format(name)) return format;
  }
  return std::nullopt;
}

std::string_view schema_type_of(Format format) {
  if (format == Format::kAvro) return "AVRO";
  return format == Format::kProtobuf ? "PROTOBUF" : "JSON";
}

Outcome<std::optional<std::string>> encode_field(const Encoding& encoding, serde::RecordPart part,
                                                 std::string_view json) {
  if (json.empty()) return std::nullopt;
  if (encoding.format == Format::kJson) {
    std::string compact;
    compact.reserve(json.size());
    append_compact_json(compact, json);
    return compact;
  }
  const bool is_key = part == serde::RecordPart::kKey;
  const std::string_view name = is_key ? "key" : "value";
  if (has_schema(encoding.format) && encoding.schema == nullptr) {
    return reject(is_key ? kKeySchemaMissing : kValueSchemaMissing,
                  fmt::format("A record has a {0}, but the request has no {0}_schema or {0}_schema_id", name));
  }
  auto bytes = has_schema(encoding.format) ? encode_with_schema(encoding, json) : encode_text(encoding.format, json);
  if (bytes) return std::move(*bytes);
  return reject(has_schema(encoding.format) ? kConversionFailed : kBadRequest,
                fmt::format("Invalid {} {}: {}", format_name(encoding.format), name, bytes.error().message));
}

Result<> append_plain_field(std::string& out, Format format, Bytes field) {
  const std::string_view text = as_text(field);
  if (format == Format::kBinary) {
    out.append("\"").append(base64_encode(field)).append("\"");
  } else if (format == Format::kString) {
    DOHLE_TRY(check_utf8(text));
    append_quoted(out, text);
  } else {
    JsonCursor cursor(text);
    cursor.take_value();
    if (!cursor.finish()) return fail(Errc::kMalformed, "it is not valid JSON");
    append_compact_json(out, text);
  }
  return {};
}

Result<> append_schema_field(std::string& out, const registry::ParsedSchema& schema, const serde::SchemaTag& tag,
                             Bytes field) {
  DOHLE_ASSIGN(const Json value, serde::decode(schema, tag, field, {.validates_json = false}));
  const std::string json = value.dump();
  DOHLE_TRY(check_utf8(json));
  out += json;
  return {};
}

std::optional<std::int64_t> parse_timestamp_ms(const Json& value) {
  std::int64_t timestamp_ms = numeric_timestamp_ms(value.is_integer() ? value.dump() : value.as_string()).value_or(-1);
  absl::Time time;
  if (value.is_string() && absl::ParseTime("%Y-%m-%dT%H:%M:%E*S%Ez", value.as_string(), &time, nullptr)) {
    timestamp_ms = absl::ToUnixMillis(time);
  }
  constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;
  if (timestamp_ms < 0 || timestamp_ms >= kYear10000Ms) return std::nullopt;
  return timestamp_ms;
}

std::string format_timestamp(std::int64_t timestamp_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(timestamp_ms), absl::UTCTimeZone());
}

}  // namespace dohle::rest
