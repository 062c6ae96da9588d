// What every client is told, by Kafka's names (`bootstrap.servers` is bootstrap_servers, and so on); times in ms.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/network.h>
#include <runtime/sync.h>

namespace dohle::client {

// A client's properties, as a .properties file or --command-property gives them.
using Properties = std::map<std::string, std::string, std::less<>>;

// "host:port,host:port", IPv6 in brackets. kInvalidConfig names what is wrong.
[[nodiscard]] Result<std::vector<runtime::Endpoint>> parse_servers(std::string_view text);

struct SecurityConfig;

struct ClientConfig {
  std::vector<runtime::Endpoint> bootstrap_servers;
  // KIP-919: the servers are controllers, and only controllers are spoken to (bootstrap.controllers).
  bool bootstrap_controllers = false;
  std::string client_id;
  std::string client_rack;
  std::int64_t metadata_max_age_ms = 300'000;
  // KIP-899: when no known node can be reached, or none has answered for so long, the bootstrap servers are asked
  // again.
  bool metadata_recovery_rebootstrap = true;
  std::int64_t metadata_recovery_rebootstrap_trigger_ms = 300'000;
  std::int64_t request_timeout_ms = 30'000;
  std::int64_t default_api_timeout_ms = 60'000;
  std::int64_t socket_connection_setup_timeout_ms = 10'000;
  std::int64_t retry_backoff_ms = 100;
  std::int64_t retry_backoff_max_ms = 1'000;
  std::int64_t reconnect_backoff_ms = 50;
  std::int64_t reconnect_backoff_max_ms = 1'000;
  std::shared_ptr<const SecurityConfig> security;  // null: PLAINTEXT
  // Replaces the log line for each node that cannot be reached. Called on the client's shard after each attempt to
  // connect, with the monotonic time.
  std::function<void(const runtime::Endpoint&, bool is_connected, std::int64_t now_ms)> on_connect_attempt = {};
  // Limits the memory of responses that many clients receive at once; see transport::ClientOptions.
  std::function<runtime::Task<std::shared_ptr<void>>(std::size_t bytes, const runtime::StopSource& closed)>
      admit_fetch_response = {};

  // Takes the keys it knows; others are left to whoever reads them. kInvalidConfig names the key, the value and what is
  // allowed. With TLS or SASL it reads files, and blocks meanwhile.
  [[nodiscard]] static Result<ClientConfig> from(const Properties& properties);
};

}  // namespace dohle::client
