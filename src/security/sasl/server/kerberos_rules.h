// `sasl.kerberos.principal.to.local.rules`: from a Kerberos principal to a user name. The first rule that applies wins.
//   DEFAULT                                        the first component, for principals of the default realm
//   RULE:[n:format](regex)s/pattern/text/g/L       for principals with n components; all after ']' is optional
// In the format, $0 is the realm, and $1 and $2 are the components.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/java_regex.h>
#include <base/result.h>

namespace dohle::security {

class KerberosRules {
 public:
  // Fails with kInvalidConfig.
  [[nodiscard]] static Result<KerberosRules> parse(const std::vector<std::string>& rules);
  // Fails with kPermissionDenied, or with kInvalidConfig or kMalformed if a rule is faulty or exceeds a limit.
  [[nodiscard]] Result<std::string> short_name(std::string_view principal, std::string_view default_realm) const;

 private:
  struct Rule {
    bool is_default = false;
    std::size_t components = 0;
    std::string format;
    std::optional<JavaRegex> filter;
    std::optional<JavaRegex> pattern;
    std::string replacement;
    bool replaces_all = false;
    bool to_lower = false;
    bool to_upper = false;
  };
  [[nodiscard]] static Result<Rule> parse_rule(std::string_view text);
  // `parts` are the realm and the components. Nothing if the rule does not apply.
  [[nodiscard]] static Result<std::optional<std::string>> apply(const Rule& rule,
                                                                const std::vector<std::string_view>& parts);

  std::vector<Rule> rules_;
};

}  // namespace dohle::security
