#include "records/field_text.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>

#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "records/json_text.h"

namespace dohle::console {
namespace {

bool is_control_byte(std::uint8_t c) { return (c < ' ' && c != '\t' && c != '\n' && c != '\r') || c == 0x7F; }

// The length of the character at the start; 0 if a browser would not give the same bytes back.
std::size_t character_length(Bytes bytes) {
  if (bytes[0] < 0x80) return is_control_byte(bytes[0]) ? 0 : 1;
  const std::size_t size = decode_utf8(as_text(bytes)).size;
  return size > 1 ? size : 0;
}

constexpr std::array<std::string_view, 5> kFormatNames{"auto", "text", "hex", "integer", "float"};

std::string lossy_text(Bytes bytes) {
  std::string text(as_text(bytes));
  std::ranges::replace_if(text, is_control_byte, '\xFF');  // never valid in UTF-8
  return replace_invalid_utf8(text);
}

std::optional<std::string> integer_text(Bytes bytes) {
  if (bytes.size() > sizeof(std::int64_t) || !std::has_single_bit(bytes.size())) return std::nullopt;
  std::uint64_t bits = bytes[0] < 0x80 ? 0 : UINT64_MAX;
  for (const std::uint8_t byte : bytes) bits = bits << 8U | byte;
  return std::to_string(static_cast<std::int64_t>(bits));
}

std::optional<std::string> float_text(Bytes bytes) {
  if (bytes.size() == 4) return fmt::format("{}", std::bit_cast<float>(load_be<std::uint32_t>(bytes.data())));
  if (bytes.size() == 8) return fmt::format("{}", std::bit_cast<double>(load_be<std::uint64_t>(bytes.data())));
  return std::nullopt;
}

Json field(std::string_view format, std::string text, std::size_t size, bool is_truncated) {
  Json out = Json::object();
  out.add("format", format).add("text", std::move(text));
  out.add("size", static_cast<std::int64_t>(size)).add("truncated", is_truncated);
  return out;
}

}  // namespace

bool is_text(Bytes bytes, std::size_t max_bytes) {
  const std::size_t size = std::min(bytes.size(), max_bytes);
  // The last character may end up to three bytes after the limit.
  return std::ranges::none_of(bytes.first(size), is_control_byte) &&
         valid_utf8_size(as_text(bytes).substr(0, size + 3)) >= size;
}

bool is_mostly_text(Bytes bytes, std::size_t max_bytes) {
  const std::size_t size = std::min(bytes.size(), max_bytes);
  std::size_t invalid = 0;
  for (std::size_t at = 0; at < size && invalid <= size / 10;) {
    const std::size_t length = character_length(bytes.subspan(at));
    invalid += length == 0 ? 1 : 0;
    at += std::max<std::size_t>(length, 1);
  }
  return size >= 10 && invalid <= size / 10;
}

std::string valid_utf8(std::string_view text) { return replace_invalid_utf8(text); }

std::optional<std::vector<std::uint8_t>> parse_hex(std::string hex) {
  std::erase_if(hex, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  const auto bytes = hex_decode(hex);
  if (!bytes) return std::nullopt;
  return std::vector<std::uint8_t>(bytes->begin(), bytes->end());
}

std::optional<FieldFormat> parse_field_format(std::string_view name) {
  const auto* const found = std::ranges::find(kFormatNames, name);
  if (found == kFormatNames.end()) return std::nullopt;
  return static_cast<FieldFormat>(found - kFormatNames.begin());
}

std::string_view format_name(FieldFormat format) { return kFormatNames.at(static_cast<std::size_t>(format)); }

std::optional<std::string> format_field(Bytes bytes, FieldFormat format) {
  switch (format) {
    case FieldFormat::kText:
      return lossy_text(bytes);
    case FieldFormat::kHex:
      return hex_encode(bytes);
    case FieldFormat::kInteger:
      return integer_text(bytes);
    case FieldFormat::kFloat:
      return float_text(bytes);
    case FieldFormat::kAuto:
      break;
  }
  return std::nullopt;
}

Json describe_text(std::string_view format, std::string_view text, std::size_t size, std::size_t max_bytes) {
  const std::size_t shown = truncate_utf8(text, max_bytes).size();
  return field(format, std::string(text.substr(0, shown)), size, shown < text.size());
}

Json describe_bytes(Bytes bytes, std::size_t max_bytes) {
  if (is_text(bytes, max_bytes)) {
    const std::string_view text = as_text(bytes);
    const bool is_json = looks_like_json(text) && text.size() <= max_bytes && parse_json(text).has_value();
    return describe_text(is_json ? "json" : "text", text, bytes.size(), max_bytes);
  }
  return field("hex", hex_encode(bytes.first(std::min(bytes.size(), max_bytes))), bytes.size(),
               bytes.size() > max_bytes);
}

Json describe_readable(Bytes bytes, std::size_t max_bytes) {
  Json exact = describe_bytes(bytes, max_bytes);
  const std::string format = exact.text_of("format");
  const bool is_damaged = format == "hex" && is_mostly_text(bytes, max_bytes);
  const bool has_escapes = (format == "json" || (format == "text" && bytes.size() > max_bytes)) &&
                           looks_like_json(as_text(bytes)) && as_text(bytes).contains('\\');
  if (!is_damaged && !has_escapes) return exact;
  const std::string text = has_escapes ? unescaped_json(as_text(bytes)) : lossy_text(bytes);
  if (text == as_text(bytes)) return exact;
  Json out = describe_text(is_damaged ? "text" : format, text, bytes.size(), max_bytes);
  if (is_damaged) out.add("error", "Bytes that are control characters or not valid UTF-8 are shown as \uFFFD.");
  out.add("editable", std::move(exact));
  return out;
}

}  // namespace dohle::console
