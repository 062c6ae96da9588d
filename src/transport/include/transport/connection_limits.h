// ConnectionLimits: how many connections there are, in all and by address, and whether one more may come. No I/O.
// Kafka's max.connections, max.connections.per.ip and max.connections.per.ip.overrides.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>

namespace dohle::transport {

struct ConnectionLimitOptions {
  std::int32_t max_connections = std::numeric_limits<std::int32_t>::max();
  std::int32_t max_per_address = std::numeric_limits<std::int32_t>::max();
  std::map<std::string, std::int32_t> max_per_address_overrides;  // by IpAddress::to_string()
  // By listener name. The others have max_connections as their own limit.
  std::map<std::string, std::int32_t> max_per_listener;
  // This listener, like a privileged one, is bound only by its own limit, so that clients cannot lock replicas out.
  std::string inter_broker_listener;
};

class ConnectionLimits {
 public:
  explicit ConnectionLimits(ConnectionLimitOptions options) : initial_(options), options_(std::move(options)) {}
  // Never lowers a limit below its initial value for `privileged` connections: the node needs them to start, and an
  // operator to undo the change.
  void update(ConnectionLimitOptions options) { options_ = std::move(options); }
  // Whether the total and the listener's limit allow one more: if not, the next connection waits to be accepted.
  [[nodiscard]] bool has_room(const std::string& listener, bool privileged = false) const;
  // Counts a connection from `address`; false, and not counted, when that address has too many.
  [[nodiscard]] bool add(const std::string& listener, const std::string& address, bool privileged = false);
  void remove(const std::string& listener, const std::string& address);
  [[nodiscard]] std::int32_t total() const { return total_; }
  [[nodiscard]] std::int32_t limit_of(const std::string& address, bool privileged = false) const;

 private:
  struct ListenerCount {
    std::int32_t open = 0;
    bool is_privileged = false;  // its connections do not count toward max_connections of the others
  };

  ConnectionLimitOptions initial_;
  ConnectionLimitOptions options_;
  std::int32_t total_ = 0;
  std::map<std::string, std::int32_t> by_address_;
  std::map<std::string, ListenerCount> by_listener_;
};

}  // namespace dohle::transport
