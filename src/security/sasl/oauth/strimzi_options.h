// The `oauth.*` options of Strimzi's callback handlers. A system property overrides an environment variable, which
// overrides the JAAS entry.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>

#include "sasl/mechanism_settings.h"
#include "sasl/oauth/endpoint.h"

namespace dohle::security {

// Refers to `settings`. All errors are kInvalidConfig and name the option.
class StrimziOptions {
 public:
  enum class Use : std::uint8_t { kValidation, kLogin };
  StrimziOptions(const MechanismSettings& settings, const JaasEntry& login, Use use = Use::kValidation);

  // An empty value counts as set.
  [[nodiscard]] bool has(std::string_view name) const { return options_.contains(name); }
  [[nodiscard]] std::string text(std::string_view name, std::string_view default_value = {}) const;
  // true, yes, y or 1, or their opposites.
  [[nodiscard]] Result<bool> flag(std::string_view name, bool default_value) const;
  // The same, where `inverse` is a deprecated option with the opposite meaning.
  [[nodiscard]] Result<bool> flag(std::string_view name, std::string_view inverse, bool default_value) const;
  [[nodiscard]] Result<std::int64_t> number(std::string_view name, std::int32_t default_value) const;
  // A path; empty if it is not set.
  [[nodiscard]] Result<std::string> file(std::string_view name) const;
  // The URL in `name`, with the options for TLS, timeouts and retries. Unlike Kafka's handlers, Strimzi's need no list
  // of allowed URLs; see restrict_strimzi_logins() for the exception.
  [[nodiscard]] Result<OAuthEndpoint> endpoint(std::string_view name) const;
  // The start of a token request, with the scope and the audience. The default grant is the client credentials grant.
  [[nodiscard]] std::string token_form(std::string_view grant_type = {}) const;
  [[nodiscard]] std::unexpected<Error> error(std::string_view problem) const { return settings_.login_error(problem); }

 private:
  const MechanismSettings& settings_;
  PropertyMap options_;
  PropertyMap untrusted_;  // the options that somebody other than the operator may have supplied
};

// Client authentication at a token endpoint (RFC 6749, section 2.3.1).
[[nodiscard]] std::string strimzi_authorization(std::string_view id, std::string_view secret);

}  // namespace dohle::security
