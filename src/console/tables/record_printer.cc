#include "tables/record_printer.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include <base/base64.h>
#include <base/crc32c.h>
#include <base/trim.h>
#include <console/terminal_text.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

namespace dohle::console {
namespace {

// Nothing if the value would be too deep as a member of a line.
std::optional<Json> embeddable_json(std::string_view text) {
  auto json = read_json_tree(text, {.max_depth = kMaxJsonDepth - 1});
  if (!json) return std::nullopt;
  return std::move(*json);
}

// Whether `text` can be a member of a line as it is. The bytes of a key identify it, so they must also survive a tool
// that reformats the line.
bool is_embeddable(std::string_view text, RecordPart part) {
  if (text.empty() || trimmed(text) != text || text.starts_with('\xEF') || text.contains('\t') ||
      printable(text) != text)
    return false;
  const auto json = embeddable_json(text);
  return json && (part == RecordPart::kValue || json->dump() == text);
}

// The line has no second copy of the content, so a field that a user removes is gone.
void append_line_member(std::string& out, std::string_view name, std::string_view json, std::string_view format) {
  fmt::format_to(std::back_inserter(out), R"({}"{}":)", out.back() == '{' ? "" : ",", name);
  append_printable(out, json);
  if (!format.empty()) fmt::format_to(std::back_inserter(out), R"(,"{}_format":"{}")", name, format);
}

// A format is always named, except for the text of a header.
void append_undecoded(std::string& out, RecordPart part, Bytes bytes, bool is_header) {
  const std::string_view text = as_text(bytes);
  const std::string_view name = part_name(part);
  if (!is_text(bytes, SIZE_MAX)) return append_line_member(out, name, Json(base64_encode(bytes)).dump(), "base64");
  if (!is_header && looks_like_json(text) && is_embeddable(text, part))
    return append_line_member(out, name, text, "json");
  append_line_member(out, name, Json(text).dump(), is_header ? "" : "text");
}

std::string record_time_text(std::int64_t time_ms) {
  constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;
  if (time_ms < 0 || time_ms >= kYear10000Ms) return std::to_string(time_ms);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(time_ms / 1000), time_ms % 1000);
}

}  // namespace

std::string schema_checksum(const registry::ParsedSchema& schema) {
  return fmt::format("{:08x}", crc32c(as_bytes(schema.text(false))));
}

DecodedPart RecordPrinter::decode(const client::ConsumerRecord& record, RecordPart part) {
  DecodedPart decoded = view_->decode_part(record, part);
  if (!decoded.value.error.empty() && first_error_.empty()) {
    first_error_ = fmt::format("Cannot decode the {} at offset {} of partition {}. {}", part_name(part), record.offset,
                               record.partition, decoded.value.error);
  }
  return decoded;
}

void RecordPrinter::append_text(const client::ConsumerRecord& record, RecordPart part, std::string& out) {
  const std::optional<Bytes>& bytes = part == RecordPart::kKey ? record.key : record.value;
  if (!bytes) {
    out += "null";
    return;
  }
  const DecodedPart decoded = decode(record, part);
  const std::string_view text = decoded.format.empty() ? as_text(*bytes) : decoded.value.text;
  // Indented JSON would no longer be JSON with escaped line breaks.
  const bool is_indented = text.contains('\n') && looks_like_json(text) && !text.contains('\0');
  if (const auto json = is_indented ? embeddable_json(text) : std::nullopt) return append_printable(out, json->dump());
  append_printable(out, text);
}

void RecordPrinter::append_with_schema(const DecodedPart& decoded, Bytes bytes, std::string& out) {
  const RecordPart part = decoded.tag.part;
  const registry::ParsedSchema& schema = *decoded.schema->parsed;
  std::vector<std::uint8_t> buffer;
  const auto text = decoded.has_masks ? decoded.value.text
                                      : lossless_text(schema, decoded.tag.body(schema, bytes, buffer), decoded.value,
                                                      part == RecordPart::kKey);
  // An encoded null would be read as a tombstone.
  if (decoded.has_masks || (text && text != "null" && (schema.type() != "JSON" || is_embeddable(*text, part)))) {
    const bool is_indented = text->contains('\n') || text->contains('\r');
    append_line_member(out, part_name(part), is_indented ? parse_json(*text).value_or(Json()).dump() : *text, "schema");
  } else {
    append_line_member(out, part_name(part), Json(base64_encode(bytes)).dump(), "base64");
  }
  std::string& checksum = checksums_[decoded.schema->id];
  if (checksum.empty()) checksum = schema_checksum(schema);
  Json identity = Json::object({{"id", decoded.schema->id}, {"checksum", checksum}});
  if (!decoded.value.message.empty()) identity.add("message", decoded.value.message);
  append_line_member(out, fmt::format("{}_schema", part_name(part)), identity.dump(), "");
}

void RecordPrinter::append_member(const client::ConsumerRecord& record, RecordPart part, std::string& out) {
  const std::string_view name = part_name(part);
  const std::optional<Bytes>& bytes = part == RecordPart::kKey ? record.key : record.value;
  if (!bytes) return append_line_member(out, name, "null", "");
  const DecodedPart decoded = decode(record, part);
  if (decoded.schema != nullptr) return append_with_schema(decoded, *bytes, out);
  const std::string& text = decoded.value.text;
  const bool is_number = decoded.format == "integer" || decoded.format == "float";
  const bool is_lossy = is_number ? !parse_json(text) : decoded.format == "text" && text != as_text(*bytes);
  if (decoded.format.empty() || (is_lossy && !decoded.has_masks)) return append_undecoded(out, part, *bytes, false);
  const bool is_string = decoded.format == "text" || decoded.format == "hex";
  append_line_member(out, name, is_string ? Json(text).dump() : text, decoded.format);
  if (is_number) append_line_member(out, fmt::format("{}_size", name), std::to_string(bytes->size()), "");
}

void RecordPrinter::append_json(const client::ConsumerRecord& record, std::string& out) {
  fmt::format_to(std::back_inserter(out), R"({{"topic":"{}","partition":{},"offset":{},"timestamp":{})", record.topic,
                 record.partition, record.offset,
                 record.timestamp_ms < 0 ? "null" : std::to_string(record.timestamp_ms));
  append_member(record, RecordPart::kKey, out);
  append_member(record, RecordPart::kValue, out);
  out += R"(,"headers":[)";
  for (const records::Header& header : record.headers) {
    out += out.back() == '[' ? "{" : ",{";
    append_undecoded(out, RecordPart::kKey, as_bytes(header.key), true);
    if (const auto masked = view_->masked_header(header, record); header.value) {
      append_undecoded(out, RecordPart::kValue, masked ? as_bytes(*masked) : *header.value, true);
    } else {
      append_line_member(out, "value", "null", "");
    }
    out += '}';
  }
  out += "]}\n";
}

void RecordPrinter::append(const client::ConsumerRecord& record, std::string& out) {
  if (layout_ == LineLayout::kJson) return append_json(record, out);
  const bool is_verbose = layout_ == LineLayout::kVerbose;
  if (is_verbose)
    out += fmt::format("{}\t{}:{}\t", record_time_text(record.timestamp_ms), record.partition, record.offset);
  if (layout_ != LineLayout::kValue) {
    append_text(record, RecordPart::kKey, out);
    out += '\t';
  }
  append_text(record, RecordPart::kValue, out);
  if (is_verbose) {
    for (const records::Header& header : record.headers) {
      const auto masked = view_->masked_header(header, record);
      const std::string_view value = header.value ? as_text(*header.value) : "null";
      append_printable(out, fmt::format("\t{}={}", header.key, masked ? *masked : value));
    }
  }
  out += '\n';
}

}  // namespace dohle::console
