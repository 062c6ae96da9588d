// JSON Web Tokens in compact form (RFC 7519), and the checks of their claims. Signatures are in json_web_key.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <base/result.h>

namespace dohle::security {

inline constexpr std::size_t kMaxJwtBytes = 1U << 20U;

struct Jwt {
  Json header;
  Json claims;
  std::string signing_input;  // "header.claims" as it was sent
  std::string signature;      // decoded
};

// Verifies nothing. Fails with kMalformed.
[[nodiscard]] Result<Jwt> parse_jwt(std::string_view token);
[[nodiscard]] std::string jwt_signing_input(const Json& header, const Json& claims);
// A NumericDate claim in milliseconds. Nothing if it is absent, not a number, negative or itself in milliseconds.
[[nodiscard]] std::optional<std::int64_t> time_claim_ms(const Json& claims, std::string_view name);

struct ClaimRules {
  std::string subject_claim = "sub";
  std::vector<std::string> audiences;  // one of them must be in "aud"; empty: not checked
  std::string issuer;                  // empty: not checked
  std::int64_t clock_skew_ms = 0;
  bool requires_issued_at = false;
  bool requires_distinct_scopes = false;  // and none that is blank
  std::string scope_claim = "scope";
  std::vector<std::string> required_scopes;
};

struct TokenSubject {
  std::string name;
  std::int64_t expires_at_ms = 0;
};

// A claim for a message: its JSON, shortened, or "missing".
[[nodiscard]] std::string describe_claim(const Json& claims, std::string_view name);
// Fails with kPermissionDenied. Does not check the required scopes.
[[nodiscard]] Result<TokenSubject> check_claims(const Json& claims, const ClaimRules& rules, std::int64_t now_ms);
[[nodiscard]] bool has_required_scopes(const Json& claims, const ClaimRules& rules);

}  // namespace dohle::security
