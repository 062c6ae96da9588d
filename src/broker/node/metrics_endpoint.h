// metrics.listener: GET /metrics and /health/* over HTTP, on shard 0.
#pragma once

#include <cstdint>

#include <base/result.h>
#include <http/server.h>
#include <runtime/network.h>
#include <runtime/sync.h>

#include "node/node_health.h"
#include "scrape/scrape.h"

namespace dohle::broker {

class MetricsEndpoint {
 public:
  // With keys it serves HTTPS. `health` outlives this.
  MetricsEndpoint(ScrapeSources sources, NodeHealth& health, const http::ServerSecurity& security);

  // Returns the port.
  [[nodiscard]] Result<std::uint16_t> listen(const runtime::Endpoint& endpoint) {
    return server_.listen(endpoint, is_https_);
  }
  // Waits for the scrape that runs. Before anything it reads from is stopped.
  [[nodiscard]] runtime::Task<void> stop() { return server_.stop(); }

 private:
  [[nodiscard]] http::Routes routes(NodeHealth& health);
  [[nodiscard]] runtime::Task<http::Response> answer();

  ScrapeSources sources_;
  bool is_https_;
  runtime::Mutex one_at_a_time_;
  http::Server server_;
};

}  // namespace dohle::broker
