// Shows the JSON of a command as tables and lines, so that both forms have the same facts. No I/O.
#pragma once

#include <string>
#include <string_view>

#include <base/json.h>

namespace dohle::app {

// An array of objects with the same members is a table, and an object has a line or a table for each member. Each
// string passes through `escape`.
[[nodiscard]] std::string json_as_text(const Json& json, std::string (*escape)(std::string_view));

}  // namespace dohle::app
