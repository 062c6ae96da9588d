// How a listener validates OAuth tokens with Kafka's own callback handlers.
#pragma once

#include <optional>

#include "sasl/mechanism_settings.h"
#include "sasl/oauth/jwt.h"
#include "sasl/server/jwks_cache.h"

namespace dohle::security {

struct OAuthValidatorSettings {
  std::optional<JwksSettings> jwks;  // absent only if Kafka's unsecured validator was configured by name
  ClaimRules rules;
};

[[nodiscard]] Result<OAuthValidatorSettings> read_oauth_validator_settings(const MechanismSettings& settings);

}  // namespace dohle::security
