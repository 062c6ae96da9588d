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
  return name_matcher(std::string(trimmed(text, "\"'")));
}

}  // namespace dohle::app
