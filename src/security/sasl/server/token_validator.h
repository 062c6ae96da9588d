// Validation of access tokens on one shard, for OAUTHBEARER and for OAuth over PLAIN.
#pragma once

#include <string>
#include <vector>

#include <base/result.h>
#include <runtime/task.h>

#include "sasl/oauth/jwt.h"

namespace dohle::security {

class JwksCache;

struct ValidToken {
  TokenSubject subject;
  std::vector<std::string> lacking_scopes;  // not empty: the listener requires these, and the token does not admit
};

class TokenValidator {
 public:
  virtual ~TokenValidator() = default;
  [[nodiscard]] virtual runtime::Task<Result<>> start() = 0;
  virtual void cancel() = 0;
  // Null if it verifies no signatures.
  [[nodiscard]] virtual JwksCache* key_set() = 0;
  // An error for which is_unavailable() holds says nothing about the token. Messages do not contain it.
  [[nodiscard]] virtual runtime::Task<Result<ValidToken>> validate(std::string token) = 0;
};

}  // namespace dohle::security
