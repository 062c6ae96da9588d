#include "core/access.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace dohle::rest {

std::string route_family(std::string_view name) {
  if (name == "api.v3.partitions.list.offsets") return "api.v3.partition-offsets.*";
  return std::string(name.substr(0, name.rfind('.'))) + ".*";
}

bool TokenBucket::try_take(std::int64_t cost, std::int64_t now_ms) {
  const auto elapsed_ms = static_cast<double>(now_ms - std::exchange(refilled_ms_, now_ms));
  permits_ = std::min(rate_, permits_ + rate_ * elapsed_ms / 1000);
  if (cost > 0 && permits_ < std::min(static_cast<double>(cost), rate_)) return false;
  permits_ -= static_cast<double>(cost);
  return true;
}

Access::Access(const AccessConfig& config)
    : config_(config),
      requests_(config.permits_per_second),
      v3_requests_(config.v3_permits_per_second),
      v3_records_(config.v3_records_per_second),
      v3_bytes_(config.v3_bytes_per_second) {}

bool Access::is_served(std::string_view name) const {
  if (!(name.starts_with("api.v2.") ? config_.serves_v2 : config_.serves_v3)) return false;
  const auto is_in = [name](const std::vector<std::string>& list) {
    return std::ranges::any_of(list, [name](const auto& item) { return item == name || item == route_family(name); });
  };
  return (config_.allowlist.empty() || is_in(config_.allowlist)) && !is_in(config_.blocklist);
}

Outcome<> Access::admit_request(std::string_view name, std::int64_t now_ms) {
  const bool is_v3 = name.starts_with("api.v3.");
  if (!config_.limits_requests || (is_v3 && name.ends_with(".produce-to-topic"))) return {};
  auto own = config_.costs.find(name);
  if (own == config_.costs.end()) own = config_.costs.find(route_family(name));
  const std::int32_t cost = own == config_.costs.end() ? config_.default_cost : own->second;
  if ((!is_v3 || v3_requests_.try_take(cost, now_ms)) && requests_.try_take(cost, now_ms)) return {};
  return reject(kTooManyRequests, "The rate limit of requests is exceeded");
}

Outcome<> Access::admit_v3_record(std::size_t bytes, std::int64_t now_ms) {
  if (!config_.limits_v3_produce) return {};
  if (v3_records_.try_take(1, now_ms) && v3_bytes_.try_take(static_cast<std::int64_t>(bytes), now_ms)) return {};
  return reject(kTooManyRequests, "The rate limit of records or bytes is exceeded");
}

}  // namespace dohle::rest
