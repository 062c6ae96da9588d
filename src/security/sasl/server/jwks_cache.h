// The identity provider's keys on one shard. They are loaded again when a login finds them old or lacks its key.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include <runtime/sync.h>

#include "sasl/oauth/endpoint.h"
#include "sasl/oauth/json_web_key.h"

namespace dohle::security {

// Tokens with made-up key ids cause at most one request in this time.
inline constexpr runtime::Duration kMinJwksReloadInterval = std::chrono::seconds(5);

struct JwksSettings {
  OAuthEndpoint endpoint;
  runtime::Duration refresh_interval{};
  runtime::Duration max_age{};  // keys that could not be reloaded for this long are not used
  runtime::Duration min_reload_interval = kMinJwksReloadInterval;
  KeyUse key_use = KeyUse::kSignatureOrUnstated;
  bool is_needed_at_start = true;
  runtime::Duration retry_backoff{};      // at the start; doubles
  runtime::Duration max_retry_backoff{};  // the total wait at the start
};

// Its arguments must outlive it. While the endpoint is unavailable, the last keys stay in use until `max_age`.
class JwksCache {
 public:
  JwksCache(const JwksSettings& settings, const SaslRuntime& runtime);

  // The first load, with retries.
  [[nodiscard]] runtime::Task<Result<>> start();
  void cancel();
  // kClosed if the last load failed, and the token's key is unknown or expired. `jwt` must outlive the task.
  [[nodiscard]] runtime::Task<Result<>> verify(const Jwt& jwt);

 private:
  // Waits for a load in progress, then loads unless the last attempt is more recent than `min_age`.
  [[nodiscard]] runtime::Task<void> reload(runtime::Duration min_age);

  const JwksSettings& settings_;
  runtime::Clock& clock_;
  BlockingCalls blocking_;
  OAuthEndpointClient client_;
  runtime::Mutex loading_;
  runtime::StopSource stop_;
  std::vector<JsonWebKey> keys_;
  runtime::MonotonicTime loaded_at_;
  std::optional<runtime::MonotonicTime> attempted_at_;
  Result<> last_attempt_;
};

}  // namespace dohle::security
