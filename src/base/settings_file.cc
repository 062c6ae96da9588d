#include <base/settings_file.h>

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle {
namespace {

constexpr std::string_view kLineBlanks = " \t\f";

bool is_lower_alphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

bool is_section_header(std::string_view line) {
  const std::string_view text = trimmed(line, kLineBlanks);
  return text.starts_with('[') && text.ends_with(']') && !text.contains('{');
}

// The format that `line` suggests, or empty. `previous` is the last line that is neither blank nor a comment.
std::string_view foreign_format(std::string_view line, std::string_view previous) {
  const std::string_view text = trimmed(line, kLineBlanks);
  if (is_section_header(line)) return "";
  if (previous.empty() && text.starts_with("{\\rtf")) return "RTF";
  if (previous.empty() && (text.starts_with('{') || text.starts_with('['))) return "JSON";
  if (previous.empty() && text.starts_with('<')) return "XML";
  const std::string_view parent = trimmed(previous, kLineBlanks);
  const bool is_nested =
      text.starts_with("- ") || line.find_first_not_of(kLineBlanks) > previous.find_first_not_of(kLineBlanks);
  return is_nested && parent.ends_with(':') && !parent.contains('=') ? "YAML" : "";
}

// Lower case and reversed, so that the end of a key comes first.
std::string reversed_letters(std::string_view key) {
  std::string letters = ascii_lower(key);
  std::erase_if(letters, [](char c) { return !is_lower_alphanumeric(c); });
  std::ranges::reverse(letters);
  return letters;
}

}  // namespace

std::string utf8_or_latin1(std::string_view bytes) {
  if (looks_like_utf8(bytes)) return std::string(bytes);
  std::string text;
  for (const char c : bytes) append_utf8(text, static_cast<unsigned char>(c));
  return text;
}

std::optional<std::string> misread_utf8_warning(std::string_view bytes) {
  const PropertyMap as_read = parse_java_properties(bytes).value_or(PropertyMap());
  std::vector<std::string> keys;
  for (const auto& [key, value] : parse_java_properties(bytes, PropertiesEncoding::kUtf8).value_or(PropertyMap())) {
    const auto read = as_read.find(key);
    if (read != as_read.end() && read->second != value && looks_like_utf8(value)) keys.push_back(key);
  }
  if (keys.empty()) return std::nullopt;
  return fmt::format(
      "The file is read as Latin-1, as in Java, but has UTF-8 text in {}. Write characters other than ASCII as "
      "\\uXXXX.",
      fmt::join(keys, ", "));
}

Result<PropertyMap> parse_settings_file(std::string_view bytes, std::vector<std::string>* replaced) {
  const std::string text = plain_text(bytes);
  if (text.contains('\0')) {
    return fail(Errc::kInvalidConfig, "it is binary, UTF-32, or UTF-16 without a byte order mark; save it as UTF-8");
  }
  PropertyMap settings;
  std::string entry;  // the lines of one setting
  std::string_view previous;
  bool has_sections = false;  // harmless, as in Java, unless they are meant to give a name several values
  int number = 0;
  const auto invalid = [&number](std::string_view why) {
    return fail(Errc::kInvalidConfig, fmt::format("line {}: {}", number, why));
  };
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = take_text_line(rest);
    ++number;
    if (entry.empty()) {
      const std::string_view content = trimmed(line, kLineBlanks);
      if (content.empty() || content.starts_with('#') || content.starts_with('!')) continue;
      has_sections = has_sections || is_section_header(line);
      if (const auto format = foreign_format(line, std::exchange(previous, line)); !format.empty()) {
        return invalid(fmt::format("this looks like {}; expected one name=value on each line", format));
      }
    }
    entry += utf8_or_latin1(line) + '\n';
    if (is_continued_line(line) && !rest.empty()) continue;
    const auto parsed = parse_java_properties(std::exchange(entry, ""), PropertiesEncoding::kUtf8);
    if (!parsed) return invalid("\\u must be followed by four hexadecimal digits");
    for (const auto& [key, value] : *parsed) {
      std::string& stored = settings.try_emplace(key, value).first->second;
      if (std::exchange(stored, value) == value) continue;
      if (has_sections) return invalid("this looks like INI or TOML, but a name cannot have a value for each section");
      if (replaced != nullptr) replaced->push_back(key);
    }
  }
  return settings;
}

bool resembles_setting(std::string_view key, std::string_view name) {
  const std::string key_letters = reversed_letters(key);
  const std::string name_letters = reversed_letters(name);
  const auto [in_key, in_name] = std::ranges::mismatch(key_letters, name_letters);
  const std::string_view given(in_key, key_letters.end());
  const std::string_view wanted(in_name, name_letters.end());
  if (wanted.size() <= 1) return true;
  if (given.empty()) return false;
  const bool is_swapped = given.starts_with(std::string{wanted[1], wanted[0]}.append(wanted.substr(2)));
  return is_swapped || given.starts_with(wanted.substr(1)) || given.substr(1).starts_with(wanted) ||
         given.substr(1).starts_with(wanted.substr(1));
}

}  // namespace dohle
