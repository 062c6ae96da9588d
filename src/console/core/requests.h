// Shared parts of the console's requests to Kafka.
#pragma once

#include <algorithm>
#include <cstdint>

#include <client/admin_results.h>
#include <client/requests.h>
#include <protocol/admin_requests.h>

namespace dohle::console {

using client::outcome_of;
using protocol::ConfigScope;

// A person is waiting for each request, so the console's timeouts are short. A slow cluster needs longer ones.
inline constexpr std::int64_t kDefaultRequestTimeoutMs = 8'000;

// `default_ms`, which is at most kDefaultRequestTimeoutMs, grown in proportion to a longer request.timeout.ms.
[[nodiscard]] inline std::int32_t scaled_timeout_ms(const client::ClientConfig& config, std::int64_t default_ms) {
  return static_cast<std::int32_t>(
      std::max(default_ms, default_ms * config.request_timeout_ms / kDefaultRequestTimeoutMs));
}

}  // namespace dohle::console
