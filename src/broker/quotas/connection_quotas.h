// ConnectionQuotas: how many connections a second an address may open, and a listener or the node may accept (KIP-612).
// On shard 0, where they are accepted.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>

#include <broker/config/server_config.h>
#include <metadata/client_quotas.h>
#include <metadata/publisher.h>
#include <runtime/clock.h>

namespace dohle::broker {

class ConnectionQuotas {
 public:
  // `metadata` outlives this.
  ConnectionQuotas(const metadata::ShardMetadata& metadata, runtime::Duration burst)
      : metadata_(metadata), burst_(burst) {}

  // Zero for a connection that is welcome. Else it is closed, but only after this time, or its client would be back at
  // once.
  [[nodiscard]] runtime::Duration refusal(const std::string& address, runtime::MonotonicTime now);

  // Reads max.connection.creation.rate, also with the prefix of a listener.
  void set_rates(const config::ServerConfig& config);
  // Counts a new connection, and returns how long its listener waits before it serves it. The inter-broker listener
  // and a `privileged` one have only their own rate, so that clients cannot delay replicas.
  [[nodiscard]] runtime::Duration accept_delay(const std::string& listener, bool privileged,
                                               runtime::MonotonicTime now);

 private:
  const metadata::ShardMetadata& metadata_;
  runtime::Duration burst_;
  std::map<std::string, metadata::QuotaUse> uses_;
  std::int32_t node_rate_ = std::numeric_limits<std::int32_t>::max();
  metadata::QuotaUse node_use_;
  std::map<std::string, std::int32_t> listener_rates_;
  std::map<std::string, metadata::QuotaUse> listener_uses_;
  std::string inter_broker_listener_;  // empty if it is the only listener
};

}  // namespace dohle::broker
