// The network traffic of the clients in this process, by client id, which is how Kafka's metrics identify a client.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace dohle::transport {

// Bytes are those of Kafka's protocol, without TLS.
struct ClientTraffic {
  std::atomic<std::uint64_t> connections = 0;  // that are open
  std::atomic<std::uint64_t> requests = 0;
  std::atomic<std::uint64_t> responses = 0;
  std::atomic<std::uint64_t> outgoing_bytes = 0;
  std::atomic<std::uint64_t> incoming_bytes = 0;
  std::atomic<std::uint64_t> authentications = 0;
  std::atomic<std::uint64_t> failed_authentications = 0;
};

// Counts the connections that are opened with this client id while the result is held. Thread-safe.
[[nodiscard]] std::shared_ptr<const ClientTraffic> watch_traffic(const std::string& client_id);
// For a new connection. Null if the client id is not watched. Thread-safe.
[[nodiscard]] std::shared_ptr<ClientTraffic> watched_traffic(const std::string& client_id);

}  // namespace dohle::transport
