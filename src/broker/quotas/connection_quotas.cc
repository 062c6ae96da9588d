#include "quotas/connection_quotas.h"

#include <algorithm>
#include <chrono>

#include <broker/config/module_settings.h>

#include "config/listener_prefix.h"

namespace dohle::broker {

runtime::Duration ConnectionQuotas::refusal(const std::string& address, runtime::MonotonicTime now) {
  constexpr std::size_t kManyAddresses = 1000;
  const auto rate = metadata::connection_rate(metadata_.image()->security(), address);
  if (!rate) return runtime::Duration(0);
  if (uses_.size() > kManyAddresses) std::erase_if(uses_, [now](const auto& row) { return row.second.is_paid(now); });
  metadata::QuotaUse& use = uses_[address];
  const auto excess = use.excess(now, burst_);
  if (excess.count() == 0) use.add(1, *rate, now);
  return excess;
}

void ConnectionQuotas::set_rates(const config::ServerConfig& config) {
  constexpr std::string_view kRate = "max.connection.creation.rate";
  node_rate_ = config.values().get_int(kRate);
  listener_rates_ = config::integers_by_listener(config, kRate).value();  // ServerConfig has checked them
  inter_broker_listener_ = config::connection_limits(config).inter_broker_listener;
}

runtime::Duration ConnectionQuotas::accept_delay(const std::string& listener, bool privileged,
                                                 runtime::MonotonicTime now) {
  // As in Kafka, a listener accepts a connection each second whatever the rate.
  constexpr runtime::Duration kMaxDelay = std::chrono::seconds(1);
  const auto charge = [&](metadata::QuotaUse& use, std::int32_t rate) {
    if (rate == std::numeric_limits<std::int32_t>::max()) return runtime::Duration(0);
    if (rate == 0) return kMaxDelay;
    use.add(1, rate, now);
    return std::min(use.excess(now, burst_), kMaxDelay);
  };
  runtime::Duration delay(0);
  if (!privileged && listener != inter_broker_listener_) delay = charge(node_use_, node_rate_);
  const auto own = listener_rates_.find(listener);
  return own == listener_rates_.end() ? delay : std::max(delay, charge(listener_uses_[listener], own->second));
}

}  // namespace dohle::broker
