// Principals on command lines: User:alice.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.h"

namespace dohle::app {

struct Principal {
  std::string type;
  std::string name;
  [[nodiscard]] std::string text() const { return type + ":" + name; }
  friend auto operator<=>(const Principal&, const Principal&) = default;
};

[[nodiscard]] Checked<std::vector<Principal>> parse_principals(const std::vector<std::string>& texts);
// "[User:alice, User:bob]"
[[nodiscard]] std::string shown(const std::vector<Principal>& principals);

}  // namespace dohle::app
