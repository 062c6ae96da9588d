#include "connectors/debezium/column_masks.h"

#include <algorithm>
#include <optional>

#include <base/ascii.h>
#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <security/digest.h>

#include "data/text_syntax.h"

namespace dohle::connect::debezium {
namespace {

// "with.5.chars" between "with." and ".chars" as 5
std::optional<std::size_t> number_between(std::string_view text, std::string_view before, std::string_view after) {
  if (!take_prefix(text, before) || !text.ends_with(after)) return {};
  return parse_number<std::size_t>(text.substr(0, text.size() - after.size()));
}

// How many bytes the first `characters` have, counted as Java does: those beyond 16 bits are two.
std::size_t size_of(std::string_view text, std::size_t characters) {
  std::size_t at = 0;
  while (at < text.size()) {
    const auto lead = static_cast<std::uint8_t>(text[at]);
    const std::size_t counts = lead >= 0xF0 ? 2 : 1;
    if (counts > characters) break;
    characters -= counts;
    at += lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC0 ? 2 : 1;
  }
  return std::min(at, text.size());
}

// A text as Java writes an object: a head, its size, and characters beyond 16 bits as two of three bytes each.
std::string java_object(std::string_view text) {
  std::string characters;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto lead = static_cast<std::uint8_t>(text[at]);
    if (lead < 0xF0 || at + 3 >= text.size()) {
      characters += text[at];
      continue;
    }
    const std::uint32_t code = decode_utf8_unchecked(text.substr(at)).code - 0x10000;
    at += 3;
    append_utf8(characters, 0xD800U | (code >> 10U));
    append_utf8(characters, 0xDC00U | (code & 0x3FFU));
  }
  const bool is_short = characters.size() <= 0xFFFF;
  std::string out = {'\xAC', '\xED', '\0', '\5', is_short ? 't' : '|'};
  for (int byte = is_short ? 1 : 7; byte >= 0; --byte) {
    out += static_cast<char>(static_cast<std::uint64_t>(characters.size()) >> (8U * static_cast<unsigned>(byte)));
  }
  return out + characters;
}

}  // namespace

bool is_mask(std::string_view setting) {
  return setting.starts_with("column.mask.") || setting.starts_with("column.truncate.");
}

Result<ColumnMask> ColumnMask::parse(std::string_view setting) {
  ColumnMask out;
  if (const auto length = number_between(setting, "column.mask.with.", ".chars")) {
    out.size_ = *length;
    return out;
  }
  if (const auto length = number_between(setting, "column.truncate.to.", ".chars")) {
    out.kind_ = Kind::kCut;
    out.size_ = *length;
    return out;
  }
  constexpr std::string_view kSalt = ".with.salt.";
  const auto salt = setting.find(kSalt);
  std::string_view name = setting.substr(0, salt);
  if (salt == std::string_view::npos || !take_prefix(name, "column.mask.hash.")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{} is none of column.mask.with.5.chars, column.mask.hash.v2.SHA-256.with.salt.abc and "
                            "column.truncate.to.5.chars",
                            setting));
  }
  out.kind_ = take_prefix(name, "v2.") ? Kind::kDigest : Kind::kDigestOfObject;
  if (name != "SHA-256" && name != "SHA-512") {
    return fail(Errc::kInvalidConfig, fmt::format("{}: digests are SHA-256 and SHA-512", setting));
  }
  out.is_long_ = name == "SHA-512";
  out.salt_ = setting.substr(salt + kSalt.size());
  return out;
}

void ColumnMask::mark(Schema& schema, std::size_t longest) const {
  if (kind_ == Kind::kCut) {
    if (size_ < longest) schema.parameters.emplace_back("truncateLength", std::to_string(size_));
  } else {
    schema.parameters.emplace_back("masked", "true");
  }
}

Value ColumnMask::apply(Value value, std::size_t longest) const {
  if (kind_ == Kind::kStars) return std::string(size_, '*');
  if (const auto* octets = value.as<Value::Octets>(); octets != nullptr && kind_ == Kind::kCut) {
    return Value::Octets{octets->bytes.substr(0, size_)};
  }
  const auto* text = value.as<std::string>();
  if (text == nullptr) return value;
  if (kind_ == Kind::kCut) return text->substr(0, size_of(*text, size_));
  const auto algorithm = is_long_ ? security::HashAlgorithm::kSha512 : security::HashAlgorithm::kSha256;
  const std::string digest = hash_of(algorithm, salt_ + (kind_ == Kind::kDigest ? *text : java_object(*text)));
  return hex_encode(digest).substr(0, longest);
}

}  // namespace dohle::connect::debezium
