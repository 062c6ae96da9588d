// The identity provider's keys on one shard. They are loaded again by refresh(), and when a login finds them old or
// lacks its key. The shards of a listener share what any of them has loaded.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include <base/expiry.h>
#include <runtime/sync.h>

#include "sasl/oauth/endpoint.h"
#include "sasl/oauth/json_web_key.h"

namespace dohle::security {

// Tokens with made-up key ids cause at most one request in this time.
inline constexpr runtime::Duration kMinJwksReloadInterval = std::chrono::seconds(5);

struct LoadedJwks {
  std::vector<JsonWebKey> keys;
  runtime::MonotonicTime loaded_at;
  std::int64_t loaded_at_ms = 0;  // the same on the wall clock
};

struct JwksSettings {
  OAuthEndpoint endpoint;
  runtime::Duration refresh_interval{};
  runtime::Duration max_age{};  // keys that could not be reloaded for this long are not used
  runtime::Duration min_reload_interval = kMinJwksReloadInterval;
  KeyUse key_use = KeyUse::kSignatureOrUnstated;
  bool needs_same_key_id = false;  // see verify_jwt_signature()
  bool is_needed_at_start = true;
  runtime::Duration retry_backoff{};      // at the start; doubles
  runtime::Duration max_retry_backoff{};  // the total wait at the start
  // The last successful load of any cache with these settings; holds null before the first.
  std::shared_ptr<std::atomic<std::shared_ptr<const LoadedJwks>>> latest =
      std::make_shared<std::atomic<std::shared_ptr<const LoadedJwks>>>();
};

// Its arguments must outlive it. While the endpoint is unavailable, the last keys stay in use until `max_age`.
class JwksCache {
 public:
  JwksCache(const JwksSettings& settings, const SaslRuntime& runtime);

  // The first load, with retries.
  [[nodiscard]] runtime::Task<Result<>> start();
  void cancel() { client_.cancel(); }
  // Reloads the keys if that is due, and returns the time until it is due again.
  [[nodiscard]] runtime::Task<runtime::Duration> refresh();
  // When the keys stop counting unless a reload succeeds; nothing before the first load.
  [[nodiscard]] std::optional<Expiry> expiry() const;
  // kClosed if the last load failed, and the token's key is unknown or expired. `jwt` must outlive the task.
  [[nodiscard]] runtime::Task<Result<>> verify(const Jwt& jwt);

 private:
  // Waits for a load in progress, then loads unless the last attempt is more recent than `min_age`.
  [[nodiscard]] runtime::Task<void> reload(runtime::Duration min_age);
  void adopt_latest();

  const JwksSettings& settings_;
  runtime::Clock& clock_;
  OAuthEndpointClient client_;
  runtime::Mutex loading_;
  std::shared_ptr<const LoadedJwks> adopted_;
  std::vector<JsonWebKey> keys_;  // those of adopted_, until they expire
  std::optional<runtime::MonotonicTime> attempted_at_;
  Result<> last_attempt_;
};

}  // namespace dohle::security
