#include "sasl/oauth/jwt.h"

#include <algorithm>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "ascii.h"

namespace dohle::security {
namespace {

bool has_repeated_name(const Json& json) {
  std::set<std::string_view> names;
  const auto is_repeated = [&names](const Json::Member& member) {
    return !names.insert(member.name).second || has_repeated_name(member.value);
  };
  return std::ranges::any_of(json.members(), is_repeated) || std::ranges::any_of(json.items(), has_repeated_name);
}

std::optional<Json> decode_jwt_object(std::string_view part) {
  const auto bytes = base64url_decode(part);
  if (!bytes) return std::nullopt;
  auto json = read_json_tree(as_text(*bytes), {}, RepeatedKeys::kKeepAll);
  if (!json || !json->is_object() || has_repeated_name(*json)) return std::nullopt;
  return std::move(*json);
}

// Whether the claim is `value`, or an array that holds it.
bool claim_contains(const Json* claim, const std::string& value) {
  if (claim == nullptr) return false;
  const auto is_value = [&value](const Json& item) { return item.is_string() && item.as_string() == value; };
  return is_value(*claim) || std::ranges::any_of(claim->items(), is_value);
}

// As in Kafka, a string is one scope, and a claim that is neither a string nor an array is ignored.
bool has_distinct_scopes(const Json* claim) {
  if (claim == nullptr) return true;
  if (claim->is_string()) return !trimmed(claim->as_string()).empty();
  std::set<std::string_view> seen = {""};
  return std::ranges::all_of(claim->items(), [&seen](const Json& scope) {
    return scope.is_string() && seen.insert(trimmed(scope.as_string())).second;
  });
}

Result<std::int64_t> check_validity_period(const Json& claims, const ClaimRules& rules, std::int64_t now_ms) {
  for (const std::string_view name : {"exp", "nbf", "iat"}) {
    const bool is_required = name == "exp" || (name == "iat" && rules.requires_issued_at);
    const Json* claim = claims.find(name);
    if ((is_required || (claim != nullptr && !claim->is_null())) && !time_claim_ms(claims, name)) {
      return fail(Errc::kPermissionDenied,
                  fmt::format("the token has no valid '{}' claim, which is a time in seconds", name));
    }
  }
  const std::int64_t expires_at_ms = *time_claim_ms(claims, "exp");
  if (now_ms - rules.clock_skew_ms >= expires_at_ms) {
    return fail(Errc::kPermissionDenied, fmt::format("the token expired {} s ago", (now_ms - expires_at_ms) / 1000));
  }
  for (const std::string_view name : {"iat", "nbf"}) {
    if (time_claim_ms(claims, name).value_or(0) <= expires_at_ms) continue;
    return fail(Errc::kPermissionDenied, fmt::format("the token's '{}' claim is after its expiry", name));
  }
  if (const std::int64_t from_ms = time_claim_ms(claims, "nbf").value_or(0); now_ms + rules.clock_skew_ms < from_ms) {
    return fail(Errc::kPermissionDenied, fmt::format("the token becomes valid in {} s", (from_ms - now_ms) / 1000));
  }
  return expires_at_ms;
}

}  // namespace

Result<Jwt> parse_jwt(std::string_view token) {
  if (token.size() > kMaxJwtBytes) {
    return fail(Errc::kMalformed, fmt::format("the token is longer than {} bytes", kMaxJwtBytes));
  }
  std::string_view rest = token;
  auto header = decode_jwt_object(consume_until(rest, '.').value_or(""));
  auto claims = decode_jwt_object(consume_until(rest, '.').value_or(""));
  const auto signature = base64url_decode(rest);
  if (!header || !claims || !signature) return fail(Errc::kMalformed, "the token is not a JWT, or repeats a name");
  return Jwt{.header = std::move(*header),
             .claims = std::move(*claims),
             .signing_input = std::string(token.substr(0, token.rfind('.'))),
             .signature = std::string(as_text(*signature))};
}

std::string jwt_signing_input(const Json& header, const Json& claims) {
  return base64url_encode(as_bytes(header.dump())) + '.' + base64url_encode(as_bytes(claims.dump()));
}

std::optional<std::int64_t> time_claim_ms(const Json& claims, std::string_view name) {
  constexpr double kMaxSeconds = 9e9;  // the year 2255: the difference to now still fits into 64 bits of nanoseconds
  constexpr double kMinMilliseconds = 1e12;  // the year 2001, or in seconds 33658
  const Json* claim = claims.find(name);
  if (claim == nullptr || (!claim->is_integer() && claim->kind() != Json::Kind::kNumber)) return std::nullopt;
  const auto seconds = parse_number<double>(claim->dump());
  if (!seconds || *seconds < 0 || *seconds >= kMinMilliseconds) return std::nullopt;
  return static_cast<std::int64_t>(std::min(*seconds, kMaxSeconds) * 1000);
}

std::string describe_claim(const Json& claims, std::string_view name) {
  const Json* claim = claims.find(name);
  return claim == nullptr ? "missing" : claim->dump().substr(0, 200);
}

Result<TokenSubject> check_claims(const Json& claims, const ClaimRules& rules, std::int64_t now_ms) {
  DOHLE_ASSIGN(const std::int64_t expires_at_ms, check_validity_period(claims, rules, now_ms));
  if (!rules.issuer.empty() && claims.text_of("iss") != rules.issuer) {
    return fail(Errc::kPermissionDenied,
                fmt::format("the token's issuer is {}, expected \"{}\"", describe_claim(claims, "iss"), rules.issuer));
  }
  const auto is_audience = [&claims](const std::string& name) { return claim_contains(claims.find("aud"), name); };
  if (!rules.audiences.empty() && std::ranges::none_of(rules.audiences, is_audience)) {
    return fail(Errc::kPermissionDenied, fmt::format("the token's audience is {}, expected one of: {}",
                                                     describe_claim(claims, "aud"), fmt::join(rules.audiences, ", ")));
  }
  if (rules.requires_distinct_scopes && !has_distinct_scopes(claims.find(rules.scope_claim))) {
    return fail(Errc::kPermissionDenied,
                fmt::format("the token's '{}' claim has an empty or repeated value", rules.scope_claim));
  }
  // The library that Kafka uses checks the types of the registered claims, even of those that are not needed.
  const auto is_text = [](const Json* claim) { return claim == nullptr || claim->is_null() || claim->is_string(); };
  const Json* audience = claims.find("aud");
  if (!is_text(claims.find("sub")) || !is_text(claims.find("jti")) || !is_text(claims.find("iss")) ||
      (!rules.audiences.empty() && !std::ranges::all_of(audience->items(), &Json::is_string))) {
    return fail(Errc::kPermissionDenied, "the token's 'sub', 'jti', 'iss' or 'aud' claim is not a string");
  }
  std::string subject(trimmed(claims.text_of(rules.subject_claim)));
  if (subject.empty()) {
    return fail(Errc::kPermissionDenied, fmt::format("the token has no valid '{}' claim", rules.subject_claim));
  }
  return TokenSubject{std::move(subject), expires_at_ms};
}

bool has_required_scopes(const Json& claims, const ClaimRules& rules) {
  const std::string words = fmt::format(" {} ", claims.text_of(rules.scope_claim));
  return std::ranges::all_of(rules.required_scopes, [&](const std::string& scope) {
    return claim_contains(claims.find(rules.scope_claim), scope) || words.contains(fmt::format(" {} ", scope));
  });
}

}  // namespace dohle::security
