// Reads the bearer token of a request (RFC 6750). It verifies nothing: the brokers do. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/outcome.h"

namespace dohle::rest {

struct BearerToken {
  std::string text;
  std::string user;  // for the audit log
  // Equal for the JWTs of one issuer and user; without a user claim, only if their other lasting claims agree too.
  // Any other token is its own owner, so never log this.
  std::string owner;
  std::int64_t expires_ms = INT64_MAX;  // since 1970
};

// `text` follows the scheme in the Authorization header. Fails with kNotAuthenticated.
[[nodiscard]] Outcome<BearerToken> parse_bearer_token(std::string_view text, std::string_view user_claim);

}  // namespace dohle::rest
