// PrincipalMapper: turns the subject of a client certificate into a user name, by ssl.principal.mapping.rules
// (KIP-371).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::security {

// Immutable; any thread may use it.
class PrincipalMapper {
 public:
  // A comma-separated list of DEFAULT and RULE:pattern/replacement/[LU]. See JavaRegex for the syntax.
  // kInvalidConfig names the rule.
  [[nodiscard]] static Result<PrincipalMapper> parse(std::string_view rules);
  // Applies the first rule whose pattern matches the whole of `subject`. kAuthenticationFailed if none does.
  [[nodiscard]] Result<std::string> map(std::string_view subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;
};

}  // namespace dohle::security
