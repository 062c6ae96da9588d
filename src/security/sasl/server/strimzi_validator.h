// Token validation as Strimzi's JaasServerOauthValidatorCallbackHandler does it: by signature, or by introspection
// (RFC 7662).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sasl/oauth/strimzi_options.h"
#include "sasl/server/claim_query.h"
#include "sasl/server/jwks_cache.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {

struct UserNameClaim {
  ClaimPath path;
  bool is_trimmed = false;
  std::string prefix;
};

struct StrimziValidatorSettings {
  std::optional<JwksSettings> jwks;  // either this or the next
  std::optional<OAuthEndpoint> introspection;
  std::string token_parameter;
  std::optional<OAuthEndpoint> user_info;

  std::optional<std::string> issuer;
  std::optional<std::string> audience;
  std::optional<std::string> token_type;
  std::optional<ClaimFilter> custom_check;
  std::vector<UserNameClaim> user_names;  // the first that is present counts; empty: "sub"
};

[[nodiscard]] Result<StrimziValidatorSettings> read_strimzi_validator(const StrimziOptions& options);
// The arguments must outlive the validator.
[[nodiscard]] std::unique_ptr<TokenValidator> make_strimzi_validator(const StrimziValidatorSettings& settings,
                                                                     const SaslRuntime& runtime);

}  // namespace dohle::security
