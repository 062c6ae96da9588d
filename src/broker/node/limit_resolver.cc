#include "node/limit_resolver.h"

#include <utility>

#include <base/log.h>
#include <broker/config/module_settings.h>
#include <security/ip_address.h>

namespace dohle::broker {

LimitResolver::LimitResolver(runtime::Shards& shards, transport::Server& server, LookUp look_up)
    : shards_(shards), server_(server), look_up_(std::move(look_up)) {}

void LimitResolver::apply(const config::ServerConfig& current) {
  limits_ = config::connection_limits(current);
  limits_by_host_ = config::address_overrides(current).by_host;
  std::erase_if(addresses_, [this](const auto& entry) { return !limits_by_host_.contains(entry.first); });
  update_server();
  if (limits_by_host_.empty() || !look_up_) return;
  if (thread_ == nullptr) thread_ = shards_.make_io_thread("resolve");
  for (const auto& [host, limit] : limits_by_host_) runtime::spawn(resolve(host, gate_.enter()));
}

runtime::Task<void> LimitResolver::resolve(std::string host, [[maybe_unused]] runtime::Gate::Pass pass) {
  auto found = co_await runtime::run_on(*thread_, [this, &host] { return look_up_(host); });
  if (!found) {
    log::warn("broker", "Cannot resolve an entry of max.connections.per.ip.overrides: {}", found.error().message);
    co_return;
  }
  addresses_.insert_or_assign(std::move(host), std::move(*found));
  update_server();
}

// An entry for an address overrides one for its host name.
void LimitResolver::update_server() {
  transport::ConnectionLimitOptions limits = limits_;
  for (const auto& [host, limit] : limits_by_host_) {
    for (const std::string& text : addresses_[host]) {
      const auto address = security::IpAddress::parse(text);
      if (address) limits.max_per_address_overrides.emplace(address->to_string(), limit);
    }
  }
  server_.update_limits(std::move(limits));
}

runtime::Task<void> LimitResolver::stop() { co_await gate_.wait_empty(); }

}  // namespace dohle::broker
