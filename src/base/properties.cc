#include <base/properties.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle {
namespace {

bool blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

std::string_view without_leading_blanks(std::string_view text) {
  return {std::ranges::find_if_not(text, blank), text.end()};
}

// Escapes resolved. None when a \u is not followed by four hexadecimal digits.
std::optional<std::string> unescape(std::string_view text, PropertiesEncoding encoding) {
  std::string out;
  std::u16string units;  // of consecutive \u escapes, which may form surrogate pairs
  const auto put_byte = [&](char c) {
    if (!units.empty()) out += utf8_of(std::exchange(units, {}), "\uFFFD");
    if (encoding == PropertiesEncoding::kLatin1) return append_utf8(out, static_cast<unsigned char>(c));
    out += c;
  };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      if (text[i] != '\\') put_byte(text[i]);
      continue;
    }
    const char c = text[++i];
    if (c == 'u') {
      unsigned unit = 0;
      const auto hex = text.substr(i + 1, 4);
      const auto [end, error] = std::from_chars(hex.data(), hex.data() + hex.size(), unit, 16);
      if (hex.size() != 4 || error != std::errc{} || end != hex.data() + 4) return std::nullopt;
      units += static_cast<char16_t>(unit);
      i += 4;
      continue;
    }
    put_byte(c == 't' ? '\t' : c == 'n' ? '\n' : c == 'r' ? '\r' : c == 'f' ? '\f' : c);
  }
  return out + utf8_of(units, "\uFFFD");
}

struct Split {
  std::string_view key;
  std::string_view value;
};

// The key ends at the first bare `=`, `:` or blank; blanks around one separator belong to nobody.
Split split(std::string_view line) {
  std::size_t end = 0;
  while (end < line.size() && line[end] != '=' && line[end] != ':' && !blank(line[end]))
    end += line[end] == '\\' ? 2 : 1;
  end = std::min(end, line.size());
  std::string_view value = without_leading_blanks(line.substr(end));
  if (value.starts_with('=') || value.starts_with(':')) value = without_leading_blanks(value.substr(1));
  return {line.substr(0, end), value};
}

}  // namespace

Result<PropertyMap> parse_java_properties(std::string_view text, PropertiesEncoding encoding) {
  // Java would read a byte order mark as a part of the first key. UTF-16, with or without a mark, is rejected below.
  if (text.starts_with(kByteOrderMark) || text.contains('\0')) encoding = PropertiesEncoding::kUtf8;
  if (encoding == PropertiesEncoding::kUtf8) {
    DOHLE_ASSIGN(text, utf8_text(text));
  }
  PropertyMap out;
  int number = 0;
  for (std::string_view rest = text; !rest.empty();) {
    std::string line(without_leading_blanks(take_text_line(rest)));
    ++number;
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    while (is_continued_line(line)) {
      line.pop_back();
      if (!rest.empty()) ++number;
      line += without_leading_blanks(take_text_line(rest));
    }
    const Split parts = split(line);
    auto key = unescape(parts.key, encoding);
    auto value = unescape(parts.value, encoding);
    if (!key || !value) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("line {}: \\u must be followed by four hexadecimal digits", number));
    }
    out.insert_or_assign(std::move(*key), std::move(*value));
  }
  return out;
}

std::string_view take_text_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
  return line;
}

bool is_continued_line(std::string_view line) { return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1; }

}  // namespace dohle
