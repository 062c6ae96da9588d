// Server: a REST proxy, from its listeners to its Kafka clients.
#pragma once

#include <memory>
#include <vector>

#include <base/result.h>
#include <rest/proxy_config.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <security/audit_log.h>

namespace dohle::rest {

struct Proxy;

class Server {
 public:
  // On `shard`, which runs everything.
  Server(runtime::Shard& shard, ProxyConfig config);
  ~Server();  // after stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Listens, without waiting for Kafka. Blocks while it reads key stores and password files. `audit_log` may be null,
  // and outlives stop().
  [[nodiscard]] Result<> start(security::AuditLog* audit_log);
  // Gives the requests in progress a few seconds. Consumer instances leave their groups.
  [[nodiscard]] runtime::Task<void> stop();
  // The listeners, with their real ports.
  [[nodiscard]] const std::vector<http::Url>& urls() const { return urls_; }

 private:
  std::unique_ptr<Proxy> proxy_;
  std::vector<http::Url> urls_;
};

}  // namespace dohle::rest
