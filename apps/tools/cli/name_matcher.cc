#include "cli/name_matcher.h"

#include <base/java_regex.h>

namespace dohle::app {

Checked<NameMatcher> name_matcher(const std::string& pattern) {
  if (const auto regex = JavaRegex::compile(pattern)) {
    return [regex = *regex](std::string_view name) { return regex.matches_name(name); };
  }
  return complain(pattern + " is an invalid regex.");
}

}  // namespace dohle::app
