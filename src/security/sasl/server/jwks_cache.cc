#include "sasl/server/jwks_cache.h"

#include <algorithm>
#include <utility>

#include <base/backoff.h>
#include <base/log.h>
#include <runtime/shard.h>

namespace dohle::security {

JwksCache::JwksCache(const JwksSettings& settings, const SaslRuntime& runtime)
    : settings_(settings), clock_(runtime.shard->clock()), client_(settings.endpoint, runtime, "sasl-jwks") {}

runtime::Task<Result<>> JwksCache::start() {
  const runtime::MonotonicTime deadline = clock_.now() + settings_.max_retry_backoff;
  for (std::int64_t retries = 0;; ++retries) {
    co_await reload({});
    if (!last_attempt_ && !settings_.is_needed_at_start) {
      log::warn("security", "Starting without the JWKS: {}", last_attempt_.error().message);
      co_return Result<>();
    }
    if (last_attempt_ || !is_unavailable(last_attempt_.error()) || clock_.now() >= deadline) break;
    const runtime::Duration backoff = exponential_backoff(settings_.retry_backoff, deadline - clock_.now(), retries);
    if (!co_await client_.pause(backoff)) break;
  }
  co_return last_attempt_;
}

runtime::Task<runtime::Duration> JwksCache::refresh() {
  const auto time_left = [this] {
    return adopted_ == nullptr ? runtime::Duration()
                               : settings_.refresh_interval - (clock_.now() - adopted_->loaded_at);
  };
  adopt_latest();
  if (time_left() <= runtime::Duration()) {
    co_await reload(std::min(settings_.refresh_interval, settings_.min_reload_interval));
  }
  co_return time_left() > runtime::Duration() ? time_left() : kMinJwksReloadInterval;
}

std::optional<Expiry> JwksCache::expiry() const {
  if (adopted_ == nullptr) return std::nullopt;
  const auto after = [this](runtime::Duration age) {
    return adopted_->loaded_at_ms + std::chrono::duration_cast<std::chrono::milliseconds>(age).count();
  };
  // The keys expire only while reloads fail, so a warning waits for the first failure.
  const std::int64_t expires_at_ms = after(settings_.max_age);
  return Expiry{"key set", settings_.endpoint.description, expires_at_ms,
                last_attempt_ ? expires_at_ms : std::min(expires_at_ms, after(settings_.refresh_interval))};
}

void JwksCache::adopt_latest() {
  auto latest = settings_.latest->load();
  if (latest == adopted_) return;
  adopted_ = std::move(latest);
  keys_ = adopted_->keys;
}

runtime::Task<Result<>> JwksCache::verify(const Jwt& jwt) {
  adopt_latest();
  // While the endpoint is failing, only one login waits for it; the others use the present keys.
  if (!keys_.empty() && clock_.now() - adopted_->loaded_at >= settings_.refresh_interval &&
      (last_attempt_ || !loading_.is_held())) {
    co_await reload(std::min(settings_.refresh_interval, settings_.min_reload_interval));
  }
  if (!keys_.empty() && !last_attempt_ && clock_.now() - adopted_->loaded_at >= settings_.max_age) {
    log::error("security", "The keys of the JWKS have expired: {}", last_attempt_.error().message);
    keys_.clear();
  }
  Result<> verified = verify_jwt_signature(jwt, keys_, settings_.needs_same_key_id);
  if (verified || verified.error().code != Errc::kNotFound) co_return verified;
  co_await reload(settings_.min_reload_interval);
  if (!last_attempt_) co_return fail(Errc::kClosed, last_attempt_.error().message);
  co_return verify_jwt_signature(jwt, keys_, settings_.needs_same_key_id);
}

runtime::Task<void> JwksCache::reload(runtime::Duration min_age) {
  const runtime::Mutex::Hold hold = co_await loading_.lock();
  if (attempted_at_ && clock_.now() - *attempted_at_ < min_age) co_return;
  const Result<std::string> text = co_await client_.fetch();
  auto keys = text ? parse_jwks(*text, settings_.key_use) : fail(text.error());
  const bool is_first = !std::exchange(attempted_at_, clock_.now());
  if (keys) {
    if (keys->empty() && (!keys_.empty() || is_first)) {
      log::warn("security",
                "{} has no signature key of type RSA (2048 bits or more), EC or Ed25519; all tokens are rejected",
                settings_.endpoint.description);
    }
    settings_.latest->store(
        std::make_shared<const LoadedJwks>(LoadedJwks{std::move(*keys), clock_.now(), clock_.wall_ms()}));
    adopt_latest();
    last_attempt_ = {};
    co_return;
  }
  if (text) keys.error().message.insert(0, settings_.endpoint.description + ": ");
  if (!keys_.empty() && last_attempt_) log::warn("security", "Keeping the previous JWKS: {}", keys.error().message);
  last_attempt_ = fail(keys.error());
}

}  // namespace dohle::security
