// Subscriptions: the client-metrics resources, and what they ask of a client. Sans-I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/java_regex.h>
#include <base/uuid.h>
#include <metadata/image.h>

namespace dohle::broker {

// Who asks, as far as a subscription may look at it.
struct TelemetryClient {
  Uuid instance;
  std::string client_id;
  std::string software_name;
  std::string software_version;
  std::string address;
  std::uint16_t port = 0;
};

// What one client is to send.
struct Subscription {
  std::int32_t id = 0;  // changes with the rest
  std::int32_t interval_ms = 0;
  std::set<std::string> metrics;  // prefixes of names; "*" alone: all
};

class Subscriptions {
 public:
  Subscriptions() = default;
  explicit Subscriptions(const metadata::ConfigsImage& configs);
  // All that match the client, in one.
  [[nodiscard]] Subscription of(const TelemetryClient& client) const;

 private:
  struct Row {
    std::set<std::string> metrics;
    std::int32_t interval_ms = 0;
    // By attribute; no value for an invalid pattern, which matches no client.
    std::map<std::string, std::optional<JavaRegex>> match;
  };
  [[nodiscard]] static bool matches(const Row& row, const TelemetryClient& client);
  std::vector<Row> rows_;
};

}  // namespace dohle::broker
