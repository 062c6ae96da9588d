// Names of topics by a regular expression, as the tools' options have them.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "cli/tool.h"

namespace dohle::app {

using NameMatcher = std::function<bool(std::string_view name)>;

// Escapes the dots in each item that is a valid topic name, so that orders.v1 does not match orders-v1. Items are
// separated by commas or bars.
[[nodiscard]] std::string with_literal_names(std::string_view patterns);
// The whole name has to match, and names are literal. A name on which the pattern exceeds a limit of JavaRegex is logged and not selected.
[[nodiscard]] Checked<NameMatcher> name_matcher(const std::string& pattern);
// For Kafka's include pattern, in which a comma also means "or".
[[nodiscard]] Checked<NameMatcher> topic_matcher(std::string_view pattern);

}  // namespace dohle::app
