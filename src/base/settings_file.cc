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

// JSON, XML, INI and nested YAML would be read as settings that have no effect.
bool is_foreign_line(std::string_view line) {
  return std::string_view("{[<").contains(line.front()) ||
         (line.ends_with(':') && line.find_first_of("=:") == line.size() - 1);
}

// Lower case and reversed, so that the end of a key comes first.
std::string reversed_letters(std::string_view key) {
  std::string letters = ascii_lower(key);
  std::erase_if(letters, [](char c) { return !is_lower_alphanumeric(c); });
  std::ranges::reverse(letters);
  return letters;
}

}  // namespace

std::optional<std::string> misread_utf8_warning(std::string_view bytes) {
  const PropertyMap as_read = parse_java_properties(bytes).value_or(PropertyMap());
  std::vector<std::string> keys;
  const auto as_utf8 = parse_java_properties(replace_invalid_utf8(bytes), PropertiesEncoding::kUtf8);
  for (const auto& [key, value] : as_utf8.value_or(PropertyMap())) {
    const auto read = as_read.find(key);
    if (read != as_read.end() && read->second != value && !value.contains("\uFFFD")) keys.push_back(key);
  }
  if (keys.empty()) return std::nullopt;
  return fmt::format(
      "The file is read as Latin-1, as in Java, but has UTF-8 text in {}. Write characters other than ASCII as "
      "\\uXXXX.",
      fmt::join(keys, ", "));
}

Result<PropertyMap> parse_settings_file(std::string_view bytes, std::vector<std::string>* replaced) {
  DOHLE_ASSIGN(std::string_view rest, utf8_text(bytes));
  PropertyMap settings;
  std::string entry;  // the lines of one setting
  int number = 0;
  const auto invalid = [&number](std::string_view why) {
    return fail(Errc::kInvalidConfig, fmt::format("line {}: {}", number, why));
  };
  while (!rest.empty()) {
    const std::string_view line = take_text_line(rest);
    ++number;
    if (entry.empty()) {
      const std::string_view content = trimmed(line, kLineBlanks);
      if (content.empty() || content.starts_with('#') || content.starts_with('!')) continue;
      if (is_foreign_line(content)) return invalid("expected name=value; YAML, JSON, XML and INI are not supported");
    }
    entry.append(line) += '\n';
    if (is_continued_line(line) && !rest.empty()) continue;
    const auto parsed = parse_java_properties(std::exchange(entry, ""), PropertiesEncoding::kUtf8);
    if (!parsed) return invalid("\\u must be followed by four hexadecimal digits");
    for (const auto& [key, value] : *parsed) {
      std::string& stored = settings.try_emplace(key, value).first->second;
      if (std::exchange(stored, value) != value && replaced != nullptr) replaced->push_back(key);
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
