// Validation of access tokens on one shard, for OAUTHBEARER and for OAuth over PLAIN.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <runtime/task.h>

#include "sasl/oauth/jwt.h"
#include "sasl/oauth/strimzi_options.h"
#include "sasl/server/jwks_cache.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {

struct ValidToken {
  TokenSubject subject;
  std::vector<std::string> lacking_scopes;  // not empty: the listener requires these, and the token does not admit
};

// As a mechanism, it is OAUTHBEARER. Its arguments must outlive it.
class TokenValidator : public ServerMechanism {
 public:
  TokenValidator(const std::optional<JwksSettings>& jwks, const SaslRuntime& runtime)
      : keys_(jwks ? std::make_unique<JwksCache>(*jwks, runtime) : nullptr) {}

  [[nodiscard]] runtime::Task<Result<>> start() final { return keys_ ? keys_->start() : ServerMechanism::start(); }
  void cancel() override {
    if (keys_) keys_->cancel();
  }
  [[nodiscard]] JwksCache* key_set() final { return keys_.get(); }
  [[nodiscard]] std::unique_ptr<SaslServerExchange> begin() final;
  // An error for which is_unavailable() holds says nothing about the token. Messages do not contain it.
  [[nodiscard]] virtual runtime::Task<Result<ValidToken>> validate(std::string token) = 0;

 protected:
  std::unique_ptr<JwksCache> keys_;  // null if it verifies no signatures
};

// Holds the validator's settings, and outlives what it makes.
using TokenValidatorFactory = std::function<std::unique_ptr<TokenValidator>(const SaslRuntime&)>;

[[nodiscard]] Result<ServerMechanismFactory> configure_kafka_validator(const MechanismSettings& settings);
[[nodiscard]] Result<TokenValidatorFactory> configure_strimzi_validator(const StrimziOptions& options);

}  // namespace dohle::security
