#include "core/bearer_token.h"

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/base64.h>

namespace dohle::rest {
namespace {

// Null unless the token is a JWT.
Json unverified_claims(std::string_view token) {
  if (std::ranges::count(token, '.') != 2) return {};
  const std::size_t start = token.find('.') + 1;
  const auto json = base64url_decode(token.substr(start, token.rfind('.') - start));
  return json ? parse_json(as_text(*json)).value_or(Json()) : Json();
}

// The brokers may take the user from any claim, except for those that change when a token is renewed.
std::string lasting_claims(const Json& claims) {
  constexpr auto kRenewed = std::to_array<std::string_view>(
      {"exp", "iat", "nbf", "jti", "auth_time", "nonce", "sid", "session_state", "at_hash", "aio", "rh", "uti"});
  Json lasting = Json::object();
  for (const auto& [name, value] : claims.members()) {
    if (std::ranges::count(kRenewed, name) == 0) lasting.add(name, value);
  }
  return lasting.dump();
}

}  // namespace

Outcome<BearerToken> parse_bearer_token(std::string_view text, std::string_view user_claim) {
  constexpr std::string_view kAlphabet = "abcdefghijklmnopqrstuvwxyz0123456789-._~+/=";
  if (text.empty() || ascii_lower(text).find_first_not_of(kAlphabet) != std::string::npos) {
    return reject(kNotAuthenticated, "The bearer token is empty or has invalid characters");
  }
  const Json claims = unverified_claims(text);
  BearerToken token{
      .text = std::string(text), .user = claims.text_of(user_claim.empty() ? "sub" : user_claim), .owner = ""};
  const std::string identity =
      user_claim.empty() ? lasting_claims(claims) : Json(claims.text_of("iss")).dump() + token.user;
  // The user of a basic login has no colon.
  token.owner = token.user.empty() ? "token:" + token.text : "jwt:" + identity;
  if (token.user.empty()) token.user = "unnamed-token";
  if (const auto seconds = parse_number<double>(claims.member("exp").dump())) {
    token.expires_ms = static_cast<std::int64_t>(std::clamp(*seconds, 0.0, 1e12) * 1000);
  }
  return token;
}

}  // namespace dohle::rest
