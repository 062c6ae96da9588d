#include "cli/name_matcher.h"

#include <base/java_regex.h>
#include <base/property_lists.h>

namespace dohle::app {

Checked<NameMatcher> name_matcher(const std::string& pattern) {
  if (const auto regex = JavaRegex::compile(pattern)) {
    return [regex = *regex](std::string_view name) { return regex.matches_name(name); };
  }
  return complain(pattern + " is an invalid regex.");
}

Checked<NameMatcher> topic_matcher(std::string_view pattern) {
  std::string text;
  for (const char c : trimmed_setting(pattern)) {
    if (c != ' ') text += c == ',' ? '|' : c;
  }
  const auto unquoted = text.find_first_not_of("\"'");
  text = unquoted == std::string::npos ? "" : text.substr(unquoted, text.find_last_not_of("\"'") - unquoted + 1);
  return name_matcher(text);
}

}  // namespace dohle::app
