#include <console/terminal_text.h>

#include <cstdint>

#include <base/properties.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "records/json_text.h"

namespace dohle::console {
namespace {

// Has no early exit, so that the compiler vectorizes it.
bool is_visible_ascii(std::string_view text) {
  std::uint8_t others = 0;
  for (const char c : text) others |= static_cast<std::uint8_t>(static_cast<std::uint8_t>(c - ' ') > '~' - ' ');
  return others == 0;
}

bool controls_terminal(std::uint32_t code) {
  return (code < ' ' && code != '\t') || (code >= 0x7F && code <= 0x9F) || (code >= 0x2028 && code <= 0x202E) ||
         (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

void append_printable(std::string& out, std::string_view text) {
  std::size_t copied = 0;
  for (std::size_t at = is_visible_ascii(text) ? text.size() : 0; at < text.size();) {
    const auto byte = static_cast<std::uint8_t>(text[at]);
    const Utf8Character next = byte < 0x80 ? Utf8Character{.code = byte} : decode_utf8(text.substr(at));
    const bool is_invalid = byte >= 0x80 && next.size == 1;
    if (is_invalid || controls_terminal(next.code)) {
      out += text.substr(copied, at - copied);
      copied = at + next.size;
      if (byte == '\n' || byte == '\r') {
        out += byte == '\n' ? "\\n" : "\\r";
      } else {
        out += is_invalid ? fmt::format("\\x{:02x}", byte) : fmt::format("\\u{:04x}", next.code);
      }
    }
    at += next.size;
  }
  out += text.substr(copied);
}

std::string printable(std::string_view text) {
  std::string out;
  append_printable(out, text);
  return out;
}

std::string printable_lines(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    append_printable(out, take_text_line(text));
    if (!text.empty()) out += '\n';
  }
  return out;
}

std::string printable_json(std::string_view json) { return printable_lines(indented_json(json)); }

}  // namespace dohle::console
