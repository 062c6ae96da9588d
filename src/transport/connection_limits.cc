#include <transport/connection_limits.h>

#include <algorithm>

#include <base/check.h>
#include <base/collections.h>
#include <security/ip_address.h>

namespace dohle::transport {

std::int32_t ConnectionLimits::limit_of(const std::string& address, bool privileged) const {
  const auto parsed = security::IpAddress::parse(address);
  const std::string key = parsed ? parsed->to_string() : address;
  const auto limit_in = [&key](const ConnectionLimitOptions& options) {
    return find_or(options.max_per_address_overrides, key, options.max_per_address);
  };
  return privileged ? std::max(limit_in(options_), limit_in(initial_)) : limit_in(options_);
}

bool ConnectionLimits::has_room(const std::string& listener, bool privileged) const {
  const std::int32_t open = find_or(by_listener_, listener).open;
  const auto has_room_in = [&](const ConnectionLimitOptions& options) {
    return open < find_or(options.max_per_listener, listener, options.max_connections);
  };
  if (privileged) return has_room_in(options_) || has_room_in(initial_);
  std::int32_t unprivileged = 0;
  for (const auto& [name, count] : by_listener_) unprivileged += count.is_privileged ? 0 : count.open;
  return has_room_in(options_) && (unprivileged < options_.max_connections || listener == options_.inter_broker_listener);
}

bool ConnectionLimits::add(const std::string& listener, const std::string& address, bool privileged) {
  if (find_or(by_address_, address) >= limit_of(address, privileged)) return false;
  ++by_address_[address];
  ListenerCount& count = by_listener_[listener];
  ++count.open;
  count.is_privileged = privileged;
  ++total_;
  return true;
}

void ConnectionLimits::remove(const std::string& listener, const std::string& address) {
  const auto at = by_address_.find(address);
  DOHLE_CHECK(at != by_address_.end());
  if (--at->second == 0) by_address_.erase(at);
  --by_listener_[listener].open;
  --total_;
}

}  // namespace dohle::transport
