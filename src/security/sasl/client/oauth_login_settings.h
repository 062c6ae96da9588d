// Where a client gets its OAuth token (KIP-768, KIP-1139), and when it gets a new one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <base/json.h>

#include "sasl/mechanism_settings.h"
#include "sasl/oauth/endpoint.h"

namespace dohle::security {

// A JWT that stands in for the client's secret (RFC 7523): read from `file`, or signed with the private key.
struct AssertionSettings {
  std::string file;
  std::string private_key_file;
  std::string passphrase;
  std::string template_file;
  std::string algorithm = "RS256";
  Json claims = Json::object();
  std::int64_t lifetime_seconds = 300;
  std::int64_t not_before_seconds = 60;
  bool includes_id = false;
};

struct TokenRefreshSettings {
  double window_factor = 0.8;
  double window_jitter = 0.05;
  std::int64_t min_period_seconds = 60;
  std::int64_t buffer_seconds = 300;
  std::int64_t retry_backoff_ms = 100;
  std::int64_t max_retry_backoff_ms = 10'000;
};

struct OAuthLoginSettings {
  enum class Source : std::uint8_t { kEndpoint, kFixed, kUnsigned };
  Source source = Source::kEndpoint;

  OAuthEndpoint endpoint;     // a file holds the token itself
  std::string authorization;  // the value of the header; empty if there is none
  std::string form;           // the request's body; an assertion is appended to it
  std::optional<AssertionSettings> assertion;

  std::int64_t max_lifetime_seconds = 0;  // a token is replaced as if it expired by then; 0: no limit

  std::string fixed_token;
  std::function<std::string()> given_token;  // overrides `source`; its owner obtains and renews the token

  Json unsigned_claims = Json::object();
  std::int64_t unsigned_lifetime_seconds = 0;

  PropertyMap extensions;
  TokenRefreshSettings refresh;
};

[[nodiscard]] Result<OAuthLoginSettings> read_oauth_login_settings(const MechanismSettings& settings);

}  // namespace dohle::security
