// Scope: the owners whose resources may be pruned, or are exported. No I/O.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::apply {

class Scope {
 public:
  // Each pattern is "all", an owner or a setting_name() of state.h, or a prefix of one with a final *.
  // "all" does not include connectors and subjects.
  [[nodiscard]] static Result<Scope> parse(const std::vector<std::string>& patterns);

  // A topic that begins with _ needs a pattern that has the _. A pattern for user:NAME also matches user:CN=NAME.
  [[nodiscard]] bool contains(std::string_view owner) const;
  [[nodiscard]] bool names_exactly(std::string_view owner) const { return names_.contains(owner); }
  // A kind is the beginning of an owner, such as "user:".
  [[nodiscard]] bool has_any(std::string_view kind) const;
  [[nodiscard]] bool has_all(std::string_view kind) const;

 private:
  std::set<std::string, std::less<>> names_;
  std::vector<std::string> prefixes_;
};

}  // namespace dohle::apply
