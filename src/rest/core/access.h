// Decides which routes are served, and applies the rate limits. No I/O.
//
// A route has Confluent's name for it, such as api.v3.topics.list, and belongs to a family, such as api.v3.topics.*.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <rest/proxy_config.h>

#include "core/outcome.h"

namespace dohle::rest {

[[nodiscard]] std::string route_family(std::string_view name);

// Refills continuously, and holds the permits of one second.
class TokenBucket {
 public:
  explicit TokenBucket(std::int64_t permits_per_second)
      : rate_(static_cast<double>(permits_per_second)), permits_(rate_) {}
  // A cost above the rate is admitted when the bucket is full, and is paid off later.
  [[nodiscard]] bool try_take(std::int64_t cost, std::int64_t now_ms);

 private:
  double rate_;
  double permits_;
  std::int64_t refilled_ms_ = 0;
};

class Access {
 public:
  // `config` outlives this object.
  explicit Access(const AccessConfig& config);

  [[nodiscard]] bool is_served(std::string_view name) const;
  // Both fail with kTooManyRequests. The routes of v3 produce have only the second limit.
  [[nodiscard]] Outcome<> admit_request(std::string_view name, std::int64_t now_ms);
  [[nodiscard]] Outcome<> admit_v3_record(std::size_t bytes, std::int64_t now_ms);

 private:
  const AccessConfig& config_;
  TokenBucket requests_;
  TokenBucket v3_requests_;
  TokenBucket v3_records_;
  TokenBucket v3_bytes_;
};

}  // namespace dohle::rest
