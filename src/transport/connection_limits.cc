#include <transport/connection_limits.h>

#include <algorithm>

#include <base/check.h>

namespace dohle::transport {

std::int32_t ConnectionLimits::limit_of(const std::string& address, bool privileged) const {
  const auto limit_in = [&address](const ConnectionLimitOptions& options) {
    const auto at = options.max_per_address_overrides.find(address);
    return at == options.max_per_address_overrides.end() ? options.max_per_address : at->second;
  };
  return privileged ? std::max(limit_in(options_), limit_in(initial_)) : limit_in(options_);
}

bool ConnectionLimits::has_room(const std::string& listener, bool privileged) const {
  const auto counted = by_listener_.find(listener);
  const std::int32_t open = counted == by_listener_.end() ? 0 : counted->second;
  const auto has_room_in = [&](const ConnectionLimitOptions& options) {
    const auto at = options.max_per_listener.find(listener);
    return open < (at == options.max_per_listener.end() ? options.max_connections : at->second);
  };
  if (privileged) return has_room_in(options_) || has_room_in(initial_);
  return has_room_in(options_) && (total_ < options_.max_connections || listener == options_.inter_broker_listener);
}

bool ConnectionLimits::add(const std::string& listener, const std::string& address, bool privileged) {
  const auto at = by_address_.find(address);
  const std::int32_t have = at == by_address_.end() ? 0 : at->second;
  if (have >= limit_of(address, privileged)) return false;
  ++by_address_[address];
  ++by_listener_[listener];
  ++total_;
  return true;
}

void ConnectionLimits::remove(const std::string& listener, const std::string& address) {
  const auto at = by_address_.find(address);
  DOHLE_CHECK(at != by_address_.end());
  if (--at->second == 0) by_address_.erase(at);
  --by_listener_[listener];
  --total_;
}

}  // namespace dohle::transport
