// A client's OAuth token on one shard. It is replaced when a login finds that its refresh time has passed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <base/expiry.h>
#include <runtime/sync.h>

#include "sasl/client/oauth_login_settings.h"

namespace dohle::security {

// How long to use a token that is valid for another `lifetime_ms` (KIP-255). `random` is in [0, 1).
[[nodiscard]] std::int64_t token_refresh_delay_ms(const TokenRefreshSettings& settings, std::int64_t lifetime_ms,
                                                  double random);

// Its arguments must outlive it.
class TokenSource {
 public:
  TokenSource(const OAuthLoginSettings& settings, const SaslRuntime& runtime);

  // If a refresh fails, the previous token is returned until it expires.
  [[nodiscard]] runtime::Task<Result<std::string>> get();
  // The server rejected `token`: the next login gets a new one.
  void invalidate(const std::string& token);
  void cancel() { client_.cancel(); }

 private:
  struct Token {
    std::string value;
    std::int64_t expires_at_ms = 0;
  };
  [[nodiscard]] runtime::Task<Result<Token>> retrieve();
  [[nodiscard]] runtime::Task<Result<Token>> request_from_server();
  [[nodiscard]] runtime::Task<void> refresh();
  [[nodiscard]] std::int64_t now_ms() const;

  const OAuthLoginSettings& settings_;
  const SaslRuntime& runtime_;
  BlockingCalls blocking_;
  OAuthEndpointClient client_;
  runtime::Mutex refreshing_;
  Token token_;
  ExpiryWatch expiry_;  // of a token that cannot be renewed
  std::int64_t refresh_at_ms_ = 0;
  std::optional<Error> failure_;  // of the last attempt; repeated until retry_at_
  runtime::MonotonicTime retry_at_;
  std::int64_t retries_ = 0;
};

}  // namespace dohle::security
