#include "cli/name_matcher.h"

#include <algorithm>

#include <base/java_regex.h>
#include <base/property_lists.h>
#include <base/topic_name.h>

namespace dohle::app {

std::string with_literal_names(std::string_view patterns) {
  std::string out;
  while (!patterns.empty()) {
    const std::string_view item = patterns.substr(0, patterns.find_first_of(",|"));
    const bool is_name = is_valid_topic_name(trimmed_setting(item));
    for (const char c : patterns.substr(0, item.size() + 1)) {
      if (is_name && c == '.') out += '\\';
      out += c;
    }
    patterns.remove_prefix(std::min(item.size() + 1, patterns.size()));
  }
  return out;
}

Checked<NameMatcher> name_matcher(const std::string& pattern) {
  if (const auto regex = JavaRegex::compile(with_literal_names(pattern))) {
    return [regex = *regex](std::string_view name) { return regex.matches_name(name); };
  }
  return complain(pattern + " is an invalid regex.");
}

Checked<NameMatcher> topic_matcher(std::string_view pattern) {
  std::string text;
  for (const char c : trimmed_setting(pattern)) {
    if (c != ' ') text += c == ',' ? '|' : c;
  }
  return name_matcher(std::string(trimmed(text, "\"'")));
}

}  // namespace dohle::app
