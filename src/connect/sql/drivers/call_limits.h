// Time-outs and cancellation of blocking database calls.
#pragma once

#include <cstdint>
#include <optional>

#include <runtime/live/cancellation.h>

namespace dohle::connect {

struct CallLimits {
  std::int64_t timeout_ms = 0;                    // the longest silence of the server during a call; 0: no limit
  runtime::Cancellation* cancellation = nullptr;  // must outlive the connection
  bool is_fixed = false;                          // the URL cannot change the time-out

  // With the URL's socketTimeout, if it has one.
  [[nodiscard]] CallLimits with_timeout(std::optional<std::int64_t> socket_timeout_ms) const {
    return {is_fixed ? timeout_ms : socket_timeout_ms.value_or(timeout_ms), cancellation, is_fixed};
  }
};

}  // namespace dohle::connect
