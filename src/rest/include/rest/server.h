// Server: a REST proxy, from its listeners to its Kafka clients.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <base/result.h>
#include <rest/proxy_config.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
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
  // and outlives stop(). `on_bound` is called when it listens.
  [[nodiscard]] runtime::Task<Result<>> start(runtime::StopSource& stopped, security::AuditLog* audit_log,
                                              std::function<void()> on_bound);
  // Gives the requests in progress a few seconds. Consumer instances leave their groups.
  [[nodiscard]] runtime::Task<void> stop();
  // Of the first listener, after start().
  [[nodiscard]] std::uint16_t port() const { return urls_.front().port; }

 private:
  std::unique_ptr<Proxy> proxy_;
  std::vector<http::Url> urls_;
};

}  // namespace dohle::rest
