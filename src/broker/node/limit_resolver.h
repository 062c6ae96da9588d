// LimitResolver: gives the server its connection limits, with the addresses of the host names in
// max.connections.per.ip.overrides. Names are resolved off the shards, each time the node's settings change. On shard
// 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <transport/server.h>

namespace dohle::broker {

class LimitResolver {
 public:
  using LookUp = std::function<Result<std::vector<std::string>>(const std::string& host)>;

  // `shards` and `server` outlive the resolver. `look_up` blocks; without it, host names are ignored.
  LimitResolver(runtime::Shards& shards, transport::Server& server, LookUp look_up);

  // Takes effect at once. Until its lookup has ended, a host name has the addresses that it had before.
  void apply(const config::ServerConfig& current);
  // Waits for the lookups that are running. The last call.
  [[nodiscard]] runtime::Task<void> stop();

 private:
  runtime::Task<void> resolve(std::string host, runtime::Gate::Pass pass);
  void update_server();

  runtime::Shards& shards_;
  transport::Server& server_;
  LookUp look_up_;
  transport::ConnectionLimitOptions limits_;  // without the host names
  std::map<std::string, std::int32_t> limits_by_host_;
  std::map<std::string, std::vector<std::string>> addresses_;  // by host name
  std::unique_ptr<runtime::IoThread> thread_;                  // null until there is a host name
  runtime::Gate gate_;
};

}  // namespace dohle::broker
